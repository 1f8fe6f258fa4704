// Simulates a request against a parsed nginx.conf, and extracts its outcome, access checks and directives. The command
// `kubewire ingress compare` reads both ingress-nginx's configuration and Kubewire's with this code, so that it
// compares only what the two files say.
//
// `levels` are the contents of the blocks that apply to a request, outermost first: `http`, `server`, then the matched
// locations. `effectiveDirectives(levels, name)` returns the directives of that name from the innermost level that has
// any, as nginx inherits them.

import type { ObjectRef } from '@kubewire/kube-model'
import { type LuaPort, printOutcome, type SimulatedRequest, type SourceNode, type Trace } from '@kubewire/nginx-gen'
import { defaultBackendName, effectiveDirectives, httpDirectives, simulateSource } from '@kubewire/nginx-gen/internal'
import type { AccessPath } from '../diff/evaluate/access-path.ts'
import { type AccessAnswer, notFoundAnswer } from '../diff/evaluate/answer.ts'
import { answerWithoutBackend } from '../diff/evaluate/answer-without-backend.ts'
import { backendTlsGuards } from '../diff/evaluate/protections.ts'
import {
  addressFilterOf,
  authRequirements,
  certificateRequirements,
  withoutSubjectCheck,
} from './access-requirements.ts'
import {
  directivesNamed,
  firstArgumentOf,
  locationNamed,
  withoutDefaultPort,
  withoutPassword,
} from './config-lookup.ts'
import { isControllerLua } from './controller-lua.ts'
import type { BlockLevels, DirectiveValues } from './directives.ts'
import { httpServersOf } from './read-nginx-conf.ts'
import { collectRequestDirectives } from './request-directives.ts'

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
  /** The path of that Ingress's rule. */
  readonly rulePath: string | undefined
  /** Always false for the running nginx.conf, in which snippets are not marked. */
  readonly isSetBySnippet: (directive: string) => boolean
  /** A cache key: requests with the same key have the same result of `collectDirectives`. */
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
    ({ children }) => directivesNamed(children, 'server_name')[0]?.args[0] === '_',
  )
  const listen = directivesNamed(defaultServer?.children ?? [], 'listen').find(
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
  const nodes = directivesNamed(config, 'http').map((node) => ({ ...node, children: http }))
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
      rulePath: trace.variables['location_path'],
      isSetBySnippet: (directive) => effectiveDirectives(levels, directive).some(({ isSnippet }) => isSnippet),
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
  return withoutPassword(directivesNamed(location, 'return')[0]?.args[1])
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
