// Simulates a request against a parsed nginx.conf, and extracts its outcome, access checks and directives. The command
// `kubewire ingress compare` reads both ingress-nginx's configuration and Kubewire's with this code, so that it
// compares only what the two files say.
//
// `BlockLevels` are the contents of the blocks that apply to a request, outermost first: `http`, `server`, then the matched
// locations. `effectiveDirectives(levels, name)` returns the directives of that name from the innermost level that has
// any, as nginx inherits them. With one level, as in `[children]`, it searches only that block.

import type { ObjectRef } from '@kubewire/kube-model'
import {
  defaultBackendName,
  type LuaPort,
  printOutcome,
  type SimulatedRequest,
  type SourceNode,
  simulateSource,
  type Trace,
} from '@kubewire/nginx-gen'
import { effectiveDirectives, httpDirectives } from '@kubewire/nginx-gen/internal'
import { type AccessAnswer, type AccessPath, type AddressFilter, notFoundAnswer } from '../diff/evaluate/answer.ts'
import { backendTlsGuards } from '../diff/evaluate/protections.ts'
import { answerWithoutBackend } from '../diff/evaluate/simulated-paths.ts'
import type { AuthRequirement } from '../engine/client.ts'
import { type BlockLevels, type DirectiveValues, normalizedDirectivesAt } from './directives.ts'
import { httpServersOf, isControllerLua, luaFieldValue } from './read-nginx-conf.ts'

/** How one nginx configuration handles one request. */
export interface ConfigSimulationResult {
  /**
   * The response to the request, with the authentication and source ranges that guard it, in the form that
   * `kubewire diff` compares.
   */
  readonly accessPath: AccessPath
  readonly outcome: Trace['outcome']
  /** Why the simulation may be wrong, such as custom Lua code. Undefined if the result is reliable. */
  readonly uncertainty: string | undefined
  /** The Ingress that the matched location belongs to. */
  readonly matchedIngress: ObjectRef | undefined
  /** A cache key: requests with the same key have the same `directives`. */
  readonly directivesCacheKey: string
  readonly collectDirectives: () => DirectiveValues
  /**
   * The `if` blocks from snippets in the matched server and locations that can end or divert a request, whether or not
   * this request met their condition.
   */
  readonly snippetRules: readonly SnippetRule[]
}

/** One action of a snippet's `if` block. `text` may contain a secret token, so reports print only `variable`. */
interface SnippetRule {
  readonly variable: string
  readonly text: string
}

/** Returns the port on which the default server listens for a scheme. Clients may reach it through a different port. */
export function defaultServerPort(nodes: readonly SourceNode[], scheme: 'http' | 'https'): number {
  const defaultServer = httpServersOf(nodes).find(
    ({ children }) => effectiveDirectives([children], 'server_name')[0]?.args[0] === '_',
  )
  const listen = effectiveDirectives([defaultServer?.children ?? []], 'listen').find(
    ({ args }) => args.includes('ssl') === (scheme === 'https'),
  )
  const port = /(?:^|:)(\d+)$/.exec(listen?.args[0] ?? '')?.[1]
  if (port !== undefined) return Number(port)
  return scheme === 'https' ? 443 : 80
}

/**
 * Returns a function that simulates requests against a configuration. The simulated client passes every authentication
 * check, and the result lists the credentials that were required. `lua` imitates the configuration's Lua blocks.
 */
export function createConfigSimulator(
  config: readonly SourceNode[],
  lua: LuaPort,
): (request: SimulatedRequest) => ConfigSimulationResult {
  // A server's check of the client certificate's subject would reject the simulated client, so disable those checks.
  const http = httpDirectives(config).map((node) => ({ ...node, children: node.children.map(withoutSubjectCheck) }))
  const nodes = effectiveDirectives([config], 'http').map((node) => ({ ...node, children: http }))
  const ports = { http: defaultServerPort(nodes, 'http'), https: defaultServerPort(nodes, 'https') }
  return (request) => {
    // Send a dummy password, so that the simulation continues past basic authentication.
    const headers = { ...request.headers, authorization: 'Basic any' }
    const trace = simulateSource(nodes, { ...request, headers, port: ports[request.scheme ?? 'http'] }, { lua })

    const levels = [http, trace.server?.children ?? [], ...trace.location.map(({ children }) => children)]
    const alreadyAppliedFilter = addressFilterOf(levels)
    const satisfiesAny = firstArgumentOf(levels, 'satisfy') === 'any'
    const accessPath = {
      answer: buildAccessAnswer(request, trace, levels),
      requirements: [...certificateRequirements(request, levels), ...authRequirements(trace, levels, satisfiesAny)],
      alreadyAppliedFilter,
      satisfiesAny,
    }
    // The location of an Ingress sets the nginx variables `$namespace` and `$ingress_name`.
    const { namespace = '', ingress_name: name } = trace.variables
    const matchedIngress = name ? { kind: 'Ingress', namespace, name } : undefined
    return {
      accessPath,
      outcome: trace.outcome,
      uncertainty: uncertaintyOf(trace, levels),
      matchedIngress,
      directivesCacheKey: JSON.stringify([
        firstArgumentOf(levels, 'server_name'),
        trace.location.map(({ args }) => args),
        trace.outcome.kind,
      ]),
      collectDirectives: () => collectRequestDirectives(trace, levels),
      snippetRules: snippetRules(levels),
    }
  }
}

/**
 * A pseudo-directive that replaces the `if` which checks the subject of a client certificate. The simulator ignores it,
 * so the request continues, and `certificateRequirements` reports it as a requirement.
 */
const subjectCheckDirective = 'certificate_name'

function withoutSubjectCheck(node: SourceNode): SourceNode {
  const [variable, operator, pattern = ''] = node.args
  const isCheck = node.name === 'if' && variable === '$ssl_client_s_dn' && operator === '!~'
  return isCheck ? { ...node, name: subjectCheckDirective, args: [pattern], children: [] } : node
}

/** nginx uses only the `allow` and `deny` directives of the innermost block that has any. */
function addressFilterOf(levels: BlockLevels): AddressFilter {
  const hasAccessRules = (level: readonly SourceNode[]): boolean =>
    ['allow', 'deny'].some((name) => effectiveDirectives([level], name).length > 0)
  const innermost = levels.findLast(hasAccessRules) ?? []
  const ranges = (name: string): readonly string[] =>
    effectiveDirectives([innermost], name).flatMap(({ args }) => args.filter((range) => range !== 'all'))
  return { allowed: ranges('allow'), denied: ranges('deny') }
}

/** Returns the directives that affect this request and its auth and mirror subrequests. */
function collectRequestDirectives({ outcome, variables }: Trace, levels: BlockLevels): DirectiveValues {
  const all = [...normalizedDirectivesAt(levels)]
  // If nginx answers the request itself, only the listener, TLS and response header directives matter.
  if (outcome.kind !== 'proxy') return new Map(all.filter(([name]) => /^(?:listen|ssl_|more_set_headers)/.test(name)))
  // Drop the directives of the upstream modules that do not handle this request. `by` is a directive like `grpc_pass`.
  const unusedPrefixes = ['proxy_', 'grpc_', 'fastcgi_'].filter((prefix) => !outcome.by.startsWith(prefix))
  const directives = new Map(all.filter(([name]) => !unusedPrefixes.some((prefix) => name.startsWith(prefix))))
  for (const [name, value] of authSubrequestDirectives(levels, variables))
    directives.set(`auth_request: ${name}`, value)
  const mirror = firstArgumentOf(levels, 'mirror')
  if (mirror !== undefined) directives.set('mirror', subrequestUrl(levels, mirror))
  // Before 1.12, ingress-nginx passes `global-rate-limit` as an argument of its Lua call. 0 means no limit.
  const limit = luaFieldValue(effectiveDirectives(levels, 'rewrite_by_lua_block')[0]?.code, 'limit') ?? '0'
  if (limit !== '0') directives.set('global-rate-limit', limit)
  return directives
}

/** Returns the directives that set the headers, method and caching of the request's auth subrequest. */
function authSubrequestDirectives(levels: BlockLevels, variables: Trace['variables']): readonly [string, string][] {
  // With `auth-keepalive`, Lua code sends the auth subrequest to `$auth_path`, in place of `auth_request`.
  const location = locationNamed(levels, firstArgumentOf(levels, 'auth_request') ?? variables['auth_path'])
  return [...normalizedDirectivesAt([location])].filter(([name]) =>
    /^proxy_(?:set_header|method|cache_valid)/.test(name),
  )
}

function firstArgumentOf(levels: BlockLevels, name: string): string | undefined {
  return effectiveDirectives(levels, name)[0]?.args[0]
}

/**
 * Converts a trace to the form that `diff` compares. `admitted` means that the request reaches its backend. `guards`
 * are the protections that still apply to it, and `details` the settings that do not affect access.
 */
function buildAccessAnswer(request: SimulatedRequest, trace: Trace, levels: BlockLevels): AccessAnswer {
  const { outcome, steps, responseHeaders } = trace
  if (outcome.kind !== 'proxy') {
    const isRedirect = outcome.kind === 'answer' && outcome.location !== undefined
    const normalized = isRedirect ? { ...outcome, location: withoutDefaultPort(outcome.location) } : outcome
    // Attribute every `deny` to source ranges. nginx.conf does not say which setting it comes from.
    const hasRanges = true
    return answerWithoutBackend(request, { ...trace, outcome: normalized }, hasRanges)
  }
  // The request was proxied only to fetch an error page if there is an `error-page` step. That step's description
  // (`what`) starts with the status code.
  const errorPage = steps.find(({ phase }) => phase === 'error-page')
  if (errorPage !== undefined)
    return {
      outcome: 'not-admitted',
      text: `answers ${Number.parseInt(errorPage.what, 10)} with a page of ${outcome.upstream}`,
    }
  if (outcome.upstream === defaultBackendName) return notFoundAnswer
  return {
    outcome: 'admitted',
    text: printOutcome(outcome),
    guards: backendTlsGuards(trace),
    details: {
      protocol: outcome.by,
      'sign-in page': signInUrl(levels),
      'client certificates': firstArgumentOf(levels, 'ssl_verify_client')?.replace(/^off$/, ''),
      'allowed origin': request.headers?.['origin'] && responseHeaders['access-control-allow-origin'],
    },
  }
}

/** Returns the URL to which the location named in `error_page 401` redirects, without any password. */
function signInUrl(levels: BlockLevels): string | undefined {
  const errorPage = effectiveDirectives(levels, 'error_page').find(({ args }) => args[0] === '401')
  const location = locationNamed(levels, errorPage?.args.at(-1))
  return withoutPassword(effectiveDirectives([location], 'return')[0]?.args[1])
}

/**
 * Returns the directives of the location with this path or `@name` in the matched `server`, or none if it does not
 * exist.
 */
function locationNamed(levels: BlockLevels, name: string | undefined): readonly SourceNode[] {
  if (!name) return []
  const [_http, server = []] = levels
  return effectiveDirectives([server], 'location').find(({ args }) => args.at(-1) === name)?.children ?? []
}

function withoutPassword(url: string | undefined): string | undefined {
  return url?.replace(/(?<=:\/\/)[^/]*@/, '…@')
}

function certificateRequirements({ scheme }: SimulatedRequest, levels: BlockLevels): readonly AuthRequirement[] {
  const name = firstArgumentOf(levels, subjectCheckDirective)
  if (name !== undefined) return [{ kind: 'client certificate', accepts: [name] }]
  const isRequired = scheme === 'https' && firstArgumentOf(levels, 'ssl_verify_client') === 'on'
  return isRequired ? [{ kind: 'client certificate', accepts: ['a certificate'] }] : []
}

/** Returns the password and external authentication checks that the request had to pass. */
function authRequirements(
  { steps, variables }: Trace,
  levels: BlockLevels,
  satisfiesAny: boolean,
): readonly AuthRequirement[] {
  const accessSteps = steps.filter(({ phase }) => phase === 'access')
  // With `satisfy any`, a client whose address is allowed needs no authentication.
  if (satisfiesAny && accessSteps.some(({ node }) => node?.name === 'allow')) return []
  const accessDirective = (...names: readonly string[]) =>
    accessSteps.find(({ node }) => names.includes(node?.name ?? ''))?.node
  const needsPassword =
    accessDirective('auth_basic') !== undefined || (firstArgumentOf(levels, 'auth_digest') ?? 'off') !== 'off'
  const requirements: AuthRequirement[] = []
  if (needsPassword) requirements.push({ kind: 'basic authentication', accepts: ['a password'] })
  const subrequest = accessDirective('auth_request', 'access_by_lua_block')
  if (subrequest !== undefined) {
    const path = subrequest.name === 'auth_request' ? subrequest.args[0] : variables['auth_path']
    requirements.push({ kind: 'external authentication', accepts: [subrequestUrl(levels, path)] })
  }
  return requirements
}

/**
 * Returns the URL that the auth or mirror location at `path` calls. With `auth-keepalive`, the URL names an `upstream`
 * block, which is resolved back to the host.
 */
function subrequestUrl(levels: BlockLevels, path: string | undefined): string {
  const location = locationNamed(levels, path)
  const target = effectiveDirectives([location], 'set').findLast(({ args }) =>
    /^\$(?:auth_|mirror_)?target$/.test(args[0] ?? ''),
  )
  const url = withoutPassword(target?.args[1] ?? firstArgumentOf([location], 'proxy_pass')) ?? path ?? ''
  return withoutDefaultPort(url.replace(/(?<=:\/\/)[^/?]+/, (host) => resolveUpstreamHost(levels, location, host)))
}

/** Resolves the name of an `upstream` block in a subrequest's location to the real host. Other hosts are kept. */
function resolveUpstreamHost([http = []]: BlockLevels, location: readonly SourceNode[], host: string): string {
  // Kubewire names the real host in `$auth_upstream`. ingress-nginx names it in the `upstream` block.
  const assignment = effectiveDirectives([location], 'set').find(({ args }) => args[0] === '$auth_upstream')
  const upstream = effectiveDirectives([http], 'upstream').find(({ args }) => args[0] === host)
  return (
    assignment?.args[1]?.replace('external-auth:', '') ?? firstArgumentOf([upstream?.children ?? []], 'server') ?? host
  )
}

/**
 * Removes the scheme's default port from a URL. Also removes an empty port, which results when nginx takes the port
 * from the PROXY protocol.
 */
function withoutDefaultPort(url: string): string {
  return url.replace(/^(http:\/\/[^/]+):(?:80)?(?=[/?]|$)|^(https:\/\/[^/]+):(?:443)?(?=[/?]|$)/, '$1$2')
}

/** Matches the `if` conditions that come from the ingress-nginx template rather than from a snippet. */
const templateCondition = /^\$(?:block_ua|block_ref|cors = \w+|uri = \/)$/

/**
 * Collects the actions of snippets' `if` blocks. Skips the `http` block, which cannot contain `if` and grows with the
 * number of hosts.
 */
function snippetRules([_http, ...levels]: BlockLevels): readonly SnippetRule[] {
  return levels.flat().flatMap(({ name, args, children }) => {
    if (name !== 'if' || templateCondition.test(args.join(' '))) return []
    const actions = children.filter((child) => ['return', 'rewrite', 'proxy_pass'].includes(child.name))
    const variable = args.find((arg) => arg.startsWith('$')) ?? 'a file'
    return actions.map((action) => ({ variable, text: JSON.stringify([args, action.name, action.args]) }))
  })
}

/**
 * Returns why the simulation of a request is unreliable, or undefined if it is reliable. The only Lua code whose effect
 * is known (`isControllerLua`) is that of ingress-nginx and Kubewire themselves.
 */
function uncertaintyOf({ outcome, steps, unknownVariables }: Trace, levels: BlockLevels): string | undefined {
  if (steps.some(({ fact }) => fact === 'unknown-regex')) return 'a regular expression cannot be evaluated'
  const scripts = ['rewrite', 'access'].flatMap((phase) =>
    ['', '_block', '_file'].flatMap((kind) => effectiveDirectives(levels, `${phase}_by_lua${kind}`)),
  )
  if (outcome.kind === 'other' || !scripts.every(isControllerLua)) return 'Lua code or a file decides'
  // Lua code computes `$redirect_to`, the target of `from-to-www-redirect`.
  const isUnknownUrl =
    outcome.kind === 'answer' && outcome.location !== undefined && unknownVariables.includes('redirect_to')
  return isUnknownUrl ? 'Lua code or a file decides' : undefined
}
