// The seam for Lua in a simulation, and the pure twin of our own rewrite step (lua/kubewire/redirect.lua, canary.lua).
// nginx's rules do not say what Lua does; whoever wrote the code must.

import { matchRoute, type RoutedRequest, type RouteLookup } from '../generate/routing/match.ts'
import { earlyAnswers } from '../generate/routing/settings-class.ts'
import { backendLabel, defaultBackendName, qualifiedBackendName } from '../read/model/backend.ts'
import { hostName } from './request.ts'
import { applyRouteData } from './route-data.ts'
import type { TraceStep } from './trace.ts'
import { type RequestState, variable } from './variables.ts'

/** What a Lua block did: an answer, a named location to go on with, or only a note. `undefined`: nothing worth telling. */
export type LuaEffect =
  | {
      readonly kind: 'answer'
      readonly what: string
      readonly status: number
      readonly location?: string
      /** It is given only to a request that passes the access checks. */
      readonly followsAccess?: boolean
      readonly fact?: TraceStep['fact']
    }
  | { readonly kind: 'enter'; readonly what: string; readonly location: string }
  | { readonly kind: 'note'; readonly what: string }

/** Called with the code of the block and the state of the request, whose variables it may set. */
export type LuaPort = (code: string, state: RequestState) => LuaEffect | undefined

/** What the running nginx would hold in its dictionaries. */
export interface DataPlaneFacts {
  /** Whether a certificate is registered for this host or mask. */
  readonly hasCertificate: (host: string) => boolean
  /** Whether the host is claimed, and its mask belongs to an alias. */
  readonly isUnderAlias?: (host: string) => boolean
  /** Number of endpoints of a backend; `undefined` for an unknown one. */
  readonly endpointCount: (backend: string) => number | undefined
  /** Whether a backend has this qualified name, because several Services share its usual one. */
  readonly isQualified?: (backend: string) => boolean
  /** The probability that the canary of a backend gets a request with these headers. */
  readonly canaryShare?: (backend: string, headers: ReadonlyMap<string, string>) => number
  /** The table of routes, where hosts are data. */
  readonly routes?: RouteLookup
}

/** The twin of our rewrite steps: the router; the redirect to https, and 503 for a backend without endpoints. */
export function kubewireLua(facts: DataPlaneFacts): LuaPort {
  const hasEndpoints = (backend: string): boolean => (facts.endpointCount(backend) ?? 0) > 0
  return (code, state) => {
    const { values } = state
    // `simulateGateway` traces the requests that a Gateway takes.
    if (isRouterCall(code)) return enterRoute(facts.routes ?? (() => undefined), state)
    if (code.trim() === 'kubewire.count_hop()' && facts.endpointCount(values.get('proxy_upstream_name') ?? '') === 0)
      values.set('proxy_upstream_name', defaultBackendName)
    if (code.trim() !== 'kubewire.rewrite()') return undefined
    const redirect = httpsRedirect(facts, state)
    if (redirect !== undefined) return redirect
    const qualified = qualifiedBackendName(
      values.get('proxy_upstream_name') ?? '',
      values.get('namespace') ?? '',
      values.get('service_name') ?? '',
    )
    if (facts.isQualified?.(qualified)) values.set('proxy_upstream_name', qualified)
    const backend = variable('proxy_upstream_name', state)
    if (backend === '' || hasEndpoints(backend)) return undefined
    const substitute = values.get('substitute_backend') ?? ''
    const canaryShare = facts.canaryShare?.(backend, state.request.headers) ?? 0
    if (canaryShare < 1 && values.get('substitute_for') === backendLabel(backend) && hasEndpoints(substitute)) {
      values.set('proxy_upstream_name', substitute)
      return { kind: 'note', what: `backend ${backend} has no endpoints, so ${substitute} answers` }
    }
    if (canaryShare > 0)
      return { kind: 'note', what: `backend ${backend} has no endpoints, so only its canary answers` }
    return { kind: 'answer', status: 503, what: `backend ${backend} has no endpoints`, fact: 'no-endpoints' }
  }
}

/** Whether Lua code calls the router of Ingresses. On an address that Gateways share, the call has arguments. */
export function isRouterCall(code: string): boolean {
  return /^kubewire\.route(_shared)?\([\w,]*\)$/.test(code.trim())
}

/** What the router reads of a request. */
export function routedRequest(state: RequestState): RoutedRequest {
  return {
    host: variable('host', state),
    uri: state.uri,
    args: state.args,
    bodyBytes: Number(variable('content_length', state)),
    variable: (name) => variable(name, state),
  }
}

function enterRoute(lookup: RouteLookup, state: RequestState): LuaEffect {
  const match = matchRoute(lookup, routedRequest(state))
  if (match.kind === 'none') return { kind: 'answer', status: 404, what: 'the table has no route for it' }
  if (match.kind === 'redirect') return { ...match, kind: 'answer', what: 'the host redirects' }
  // nginx checks the body size and the trailing slash before a location sets its variables, and so does the router.
  const isEarly = Object.values(earlyAnswers).some((name) => name in match.set)
  for (const name of Object.values(earlyAnswers)) state.values.set(name, '')
  for (const [name, value] of Object.entries(match.set))
    if (!isEarly || name.startsWith('route_')) state.values.set(name, value)
  if (!applyRouteData(match.set['route_data'], lookup, state))
    return { kind: 'answer', status: 503, what: 'the table lacks the data of the route' }
  return { kind: 'enter', location: match.class, what: `the route of ${match.set['route_host']} enters ${match.class}` }
}

function httpsRedirect(facts: DataPlaneFacts, state: RequestState): LuaEffect | undefined {
  const wish = variable('ssl_redirect', state)
  if (wish === '' || wish === 'off' || variable('pass_access_scheme', state) !== 'http') return undefined
  const host = hostName(state.request.host)
  const mask = host.replace(/^[^.]+/, '*')
  const hasMask = facts.hasCertificate(mask) && !facts.isUnderAlias?.(host)
  if (wish === 'tls' && !facts.hasCertificate(host) && !hasMask) return undefined
  const named = variable('best_http_host', state) || state.request.host
  const target = state.request.target
  const uri = variable('redirect_slash', state) !== 'keep' && target.endsWith('/') ? target.slice(0, -1) : target
  const port = variable('redirect_port', state)
  const bare = /^\[[^\]]*\]|^[^:]*/.exec(named)?.[0] ?? named
  return {
    kind: 'answer',
    status: Number(variable('redirect_code', state) || 308),
    location: `https://${bare}${port === '' ? '' : `:${port}`}${uri}`,
    what: wish === 'tls' ? 'the host has a certificate: redirect to https' : 'redirect to https is forced',
  }
}
