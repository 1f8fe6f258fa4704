// The way of a request through an nginx configuration, read from the configuration alone. Both sides of
// `ingress compare` are read by this code, so neither is favoured by what only a model knows.

import {
  defaultBackendName,
  type LuaPort,
  printOutcome,
  type SimulatedRequest,
  type SourceNode,
  simulateSource,
  type Trace,
} from '@kubewire/nginx-gen'
import { httpLevel, inForce } from '@kubewire/nginx-gen/internal'
import { type Answer, notServed, type Way } from '../diff/answers/answer.ts'
import { backendTlsGuards } from '../diff/answers/protections.ts'
import { ownAnswer } from '../diff/answers/simulated-ways.ts'
import type { Demand } from '../engine/client.ts'
import { isKnownScript, serversOf } from './read-nginx-conf.ts'

/** The way of one request, and why it may not be the true one. */
export interface ConfigWay {
  readonly way: Way
  readonly doubt: string | undefined
  /** The `if` blocks of snippets on its way that can end or divert a request, whether or not they took this one. */
  readonly snippetRules: readonly SnippetRule[]
}

/** The text may hold a token, so only the variable is printed. */
interface SnippetRule {
  readonly variable: string
  readonly text: string
}

type Levels = readonly (readonly SourceNode[])[]

/** The port on which the default server takes a scheme. It need not be the one that clients use. */
export function listenPort(nodes: readonly SourceNode[], scheme: 'http' | 'https'): number {
  const fallback = serversOf(nodes).find(({ children }) => inForce([children], 'server_name')[0]?.args[0] === '_')
  const listen = inForce([fallback?.children ?? []], 'listen').find(
    ({ args }) => args.includes('ssl') === (scheme === 'https'),
  )
  return Number(/(?:^|:)(\d+)$/.exec(listen?.args[0] ?? '')?.[1] ?? (scheme === 'https' ? 443 : 80))
}

/** Asks a configuration as a client that has every credential; the way says which of them it needed. */
export function configAsker(written: readonly SourceNode[], lua: LuaPort): (request: SimulatedRequest) => ConfigWay {
  const http = httpLevel(written).map((node) => ({ ...node, children: node.children.map(withoutNameCheck) }))
  const nodes = inForce([written], 'http').map((node) => ({ ...node, children: http }))
  const ports = { http: listenPort(nodes, 'http'), https: listenPort(nodes, 'https') }
  return (request) => {
    const headers = { ...request.headers, authorization: 'Basic any' }
    const trace = simulateSource(nodes, { ...request, headers, port: ports[request.scheme ?? 'http'] }, { lua })
    const levels = [http, trace.server?.children ?? [], ...trace.location.map(({ children }) => children)]
    const rules =
      levels.findLast((level) => inForce([level], 'allow').length + inForce([level], 'deny').length > 0) ?? []
    const ranges = (name: string): readonly string[] =>
      inForce([rules], name).flatMap(({ args }) => args.filter((range) => range !== 'all'))
    const simulatedFilter = { allowed: ranges('allow'), denied: ranges('deny') }
    const satisfiesAny = argumentOf(levels, 'satisfy') === 'any'
    const way = {
      answer: answerOf(request, trace, levels),
      demands: [...certificateDemands(request, levels), ...loginDemands(trace, levels, satisfiesAny)],
      simulatedFilter,
      satisfiesAny,
    }
    return { way, doubt: doubtOf(trace, levels), snippetRules: snippetRules(levels) }
  }
}

/** Not a directive of nginx: the simulator passes it, and `certificateDemands` reads it. */
const nameCheck = 'certificate_name'

function withoutNameCheck(node: SourceNode): SourceNode {
  const [variable, operator, pattern = ''] = node.args
  const isCheck = node.name === 'if' && variable === '$ssl_client_s_dn' && operator === '!~'
  return isCheck ? { ...node, name: nameCheck, args: [pattern], children: [] } : node
}

function argumentOf(levels: Levels, name: string): string | undefined {
  return inForce(levels, name)[0]?.args[0]
}

function answerOf(request: SimulatedRequest, trace: Trace, levels: Levels): Answer {
  const { outcome, steps, responseHeaders } = trace
  if (outcome.kind !== 'proxy') return ownAnswer(request, trace, true)
  const errorPage = steps.find(({ phase }) => phase === 'error-page')
  if (errorPage !== undefined)
    return { outcome: 'out', text: `answers ${Number.parseInt(errorPage.what, 10)} with a page of ${outcome.upstream}` }
  if (outcome.upstream === defaultBackendName) return notServed
  const signIn = inForce(levels, 'error_page')
    .find(({ args }) => args[0] === '401')
    ?.args.at(-1)
  return {
    outcome: 'in',
    text: printOutcome(outcome),
    guards: backendTlsGuards(trace),
    details: {
      protocol: outcome.by,
      'sign-in page': withoutPassword(inForce([locationNamed(levels, signIn)], 'return')[0]?.args[1]),
      'client certificates': argumentOf(levels, 'ssl_verify_client')?.replace(/^off$/, ''),
      'allowed origin': request.headers?.['origin'] && responseHeaders['access-control-allow-origin'],
    },
  }
}

function locationNamed(levels: Levels, name: string | undefined): readonly SourceNode[] {
  return (name && inForce(levels.slice(1, 2), 'location').find(({ args }) => args.at(-1) === name)?.children) || []
}

function withoutPassword(url: string | undefined): string | undefined {
  return url?.replace(/(?<=:\/\/)[^/]*@/, '…@')
}

function certificateDemands({ scheme }: SimulatedRequest, levels: Levels): readonly Demand[] {
  const name = argumentOf(levels, nameCheck)
  if (name !== undefined) return [{ kind: 'client certificate', accepts: [name] }]
  const isRequired = scheme === 'https' && argumentOf(levels, 'ssl_verify_client') === 'on'
  return isRequired ? [{ kind: 'client certificate', accepts: ['a certificate'] }] : []
}

function loginDemands({ steps, variables }: Trace, levels: Levels, satisfiesAny: boolean): readonly Demand[] {
  const checks = steps.filter(({ phase }) => phase === 'access')
  if (satisfiesAny && checks.some(({ node }) => node?.name === 'allow')) return []
  const checkOf = (...names: readonly string[]) => checks.find(({ node }) => names.includes(node?.name ?? ''))?.node
  const needsPassword = checkOf('auth_basic') !== undefined || (argumentOf(levels, 'auth_digest') ?? 'off') !== 'off'
  const subrequest = checkOf('auth_request', 'access_by_lua_block')
  const demands: Demand[] = needsPassword ? [{ kind: 'basic authentication', accepts: ['a password'] }] : []
  if (subrequest === undefined) return demands
  const url = authUrl(levels, subrequest.name === 'auth_request' ? subrequest.args[0] : variables['auth_path'])
  return [...demands, { kind: 'external authentication', accepts: [url] }]
}

/** With `auth-keepalive`, the URL names an upstream block in place of the host. */
function authUrl(levels: Levels, path: string | undefined): string {
  const location = locationNamed(levels, path)
  const target = inForce([location], 'set').findLast(({ args }) => args[0] === '$target' || args[0] === '$auth_target')
  const url = withoutPassword(target?.args[1] ?? argumentOf([location], 'proxy_pass')) ?? path ?? ''
  return url
    .replace(/(?<=:\/\/)[^/?]+/, (host) => {
      const upstream = inForce(levels.slice(0, 1), 'upstream').find(({ args }) => args[0] === host)
      return argumentOf([upstream?.children ?? []], 'server') ?? host
    })
    .replace(/^(http:\/\/[^/]+):80\b|^(https:\/\/[^/]+):443\b/, '$1$2')
}

/** The conditions that the template of ingress-nginx writes by itself. */
const templateCondition = /^\$(?:block_ua|block_ref|cors = \w+|uri = \/)$/

/** The `http` level can have no `if`, and is as long as there are hosts. */
function snippetRules([_http, ...levels]: Levels): readonly SnippetRule[] {
  return levels.flat().flatMap(({ name, args, children }) => {
    if (name !== 'if' || templateCondition.test(args.join(' '))) return []
    const actions = children.filter((child) => ['return', 'rewrite', 'proxy_pass'].includes(child.name))
    const variable = args.find((word) => word.startsWith('$')) ?? 'a file'
    return actions.map((action) => ({ variable, text: JSON.stringify([args, action.name, action.args]) }))
  })
}

function doubtOf({ outcome, steps, unknownVariables }: Trace, levels: Levels): string | undefined {
  if (steps.some(({ fact }) => fact === 'unknown-regex')) return 'a regular expression cannot be evaluated'
  const scripts = ['rewrite', 'access'].flatMap((phase) =>
    ['', '_block', '_file'].flatMap((kind) => inForce(levels, `${phase}_by_lua${kind}`)),
  )
  if (outcome.kind === 'other' || !scripts.every(isKnownScript)) return 'Lua code or a file decides'
  const isUnknownUrl =
    outcome.kind === 'answer' && outcome.location !== undefined && unknownVariables.includes('redirect_to')
  return isUnknownUrl ? 'Lua code or a file decides' : undefined
}
