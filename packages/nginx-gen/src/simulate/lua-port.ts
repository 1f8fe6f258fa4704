// The simulator predicts how an nginx configuration handles a request, without running nginx. It cannot execute Lua, so
// its caller supplies a function that models the Lua blocks: a `LuaPort`. `kubewireLua` creates one for this project's
// Lua code. It is a TypeScript copy of the rewrite phase (lua/kubewire/redirect.lua, canary.lua).
//
// nginx.conf and the Lua code communicate through nginx variables. The main ones are:
//
//   $proxy_upstream_name   the backend that gets the request; Lua may replace it
//   $substitute_backend    the backend of the `default-backend` annotation, for a backend without endpoints
//   $substitute_for        the backend that it may replace
//   $ssl_redirect          when to redirect to HTTPS
//   $redirect_code, $redirect_port, $redirect_slash   the status, port and trailing slash of that redirect
//   $pass_access_scheme    the scheme that the client used
//   $best_http_host        the host that the client used, possibly with a port
//   $route_host            the entry of the routing table that the router chose
//   $route_data            the key of another entry, with further settings of the route

import { earlyResponseVariables } from '../generate/routing/classes/settings-class.ts'
import { matchRoute, type RoutedRequest, type RouteLookup } from '../generate/routing/table/match.ts'
import { backendLabel, defaultBackendName, qualifiedBackendName } from '../read/model/backend.ts'
import { normalizeHostHeader } from './request.ts'
import { applyRouteData } from './route-data.ts'
import type { TraceStep } from './trace.ts'
import { type RequestState, variableValue } from './variables.ts'

/**
 * The effect of a Lua block: it sends a response (`answer`), jumps to a named location (`enter`), or only adds a step
 * to the trace (`note`). `what` is the text of that step, and `fact` its machine-readable tag.
 */
export type LuaEffect =
  | {
      readonly kind: 'answer'
      readonly what: string
      readonly status: number
      readonly location?: string
      /** Whether the response is sent only after the request has passed the access checks. */
      readonly followsAccess?: boolean
      readonly fact?: TraceStep['fact']
    }
  | { readonly kind: 'enter'; readonly what: string; readonly location: string }
  | { readonly kind: 'note'; readonly what: string }

/**
 * Models a Lua block. It receives the block's code and the request's state, whose variables it may set. It returns
 * `undefined` if the block has no effect to report.
 */
export type LuaPort = (code: string, state: RequestState) => LuaEffect | undefined

/** The contents of a running nginx's shared dictionaries, as `kubewireLua` needs them. */
export interface DataPlaneFacts {
  /** Reports whether a certificate is registered for this host or wildcard. */
  readonly hasCertificate: (host: string) => boolean
  /**
   * Reports whether the host must not use the wildcard certificate that matches it, because the wildcard is only a
   * `server-alias` of another host.
   */
  readonly isUnderAlias?: (host: string) => boolean
  /** Returns the number of endpoints of a backend, or `undefined` for an unknown backend. */
  readonly endpointCount: (backend: string) => number | undefined
  /**
   * Reports whether a backend exists under a name from `qualifiedBackendName`. Such longer names are used when several
   * Services would get the same `namespace-service-port` name.
   */
  readonly isQualified?: (backend: string) => boolean
  /** Returns the probability that a backend's canary gets a request with these headers. */
  readonly canaryShare?: (backend: string, headers: ReadonlyMap<string, string>) => number
  /** The routing table, if dynamic routing is used. */
  readonly routes?: RouteLookup
}

/**
 * Creates a `LuaPort` for the Lua code that the controller (ingress-ts) runs in the rewrite phase: the router, the
 * redirect to HTTPS, and 503 for a backend without endpoints. `modelLua` creates one from translated Ingresses instead.
 */
export function kubewireLua(dataPlane: DataPlaneFacts): LuaPort {
  return (code, state) => {
    // Only Ingress routes are handled here. `simulateGateway` simulates the requests to Gateways.
    if (isRouterCall(code)) return runRouter(dataPlane.routes ?? (() => undefined), state)
    const call = code.trim()
    // The hook of every location that proxies for a rule.
    if (call === 'kubewire.rewrite()') return httpsRedirect(dataPlane, state) ?? chooseBackend(dataPlane, state)
    // The hook of an error page's location. If the page's backend has no endpoints, the default backend serves it.
    if (call === 'kubewire.count_hop()' && dataPlane.endpointCount(state.values.get('proxy_upstream_name') ?? '') === 0)
      state.values.set('proxy_upstream_name', defaultBackendName)
    return undefined
  }
}

/**
 * Leaves the name of the backend that serves the request in `$proxy_upstream_name`. Returns an effect only if the
 * location's own backend has no endpoints.
 */
function chooseBackend(dataPlane: DataPlaneFacts, state: RequestState): LuaEffect | undefined {
  const { values } = state
  const hasEndpoints = (backend: string): boolean => (dataPlane.endpointCount(backend) ?? 0) > 0
  // If several Services would get the same backend name, their backends exist under longer, "qualified" names.
  const qualified = qualifiedBackendName(
    values.get('proxy_upstream_name') ?? '',
    values.get('namespace') ?? '',
    values.get('service_name') ?? '',
  )
  if (dataPlane.isQualified?.(qualified)) values.set('proxy_upstream_name', qualified)
  const backend = variableValue('proxy_upstream_name', state)
  if (backend === '' || hasEndpoints(backend)) return undefined
  // The substitute is the Service of the `default-backend` annotation. `$substitute_for` has the unqualified name (the
  // "label") of the backend that it may replace.
  const substitute = values.get('substitute_backend') ?? ''
  const canaryShare = dataPlane.canaryShare?.(backend, state.request.headers) ?? 0
  const hasSubstitute = values.get('substitute_for') === backendLabel(backend) && hasEndpoints(substitute)
  if (canaryShare < 1 && hasSubstitute) {
    values.set('proxy_upstream_name', substitute)
    return { kind: 'note', what: `backend ${backend} has no endpoints, so ${substitute} answers` }
  }
  if (canaryShare > 0) return { kind: 'note', what: `backend ${backend} has no endpoints, so only its canary answers` }
  return { kind: 'answer', status: 503, what: `backend ${backend} has no endpoints`, fact: 'no-endpoints' }
}

/**
 * Reports whether Lua code calls the router for Ingresses. On an address shared with Gateways, the call has arguments.
 */
export function isRouterCall(code: string): boolean {
  return /^kubewire\.route(_shared)?\([\w,]*\)$/.test(code.trim())
}

/** Extracts the parts of a request that the Lua router reads. */
export function routerInputOf(state: RequestState): RoutedRequest {
  return {
    host: variableValue('host', state),
    uri: state.uri,
    args: state.args,
    bodyBytes: Number(variableValue('content_length', state)),
    variable: (name) => variableValue(name, state),
  }
}

/** Models the router: looks the request up in the routing table, sets the route's variables, and jumps. */
function runRouter(lookup: RouteLookup, state: RequestState): LuaEffect {
  const match = matchRoute(lookup, routerInputOf(state))
  if (match.kind === 'none') return { kind: 'answer', status: 404, what: 'the table has no route for it' }
  if (match.kind === 'redirect') return { ...match, kind: 'answer', what: 'the host redirects' }
  // `match.set` has the nginx variables of the route, and `earlyResponseVariables` names those that trigger a 413 or a
  // trailing-slash redirect. With a location for each path, nginx would send these responses before the location sets
  // its variables. To match that, the router sets only its own `route_` variables for such a response.
  const hasEarlyResponse = Object.values(earlyResponseVariables).some((name) => name in match.set)
  for (const name of Object.values(earlyResponseVariables)) state.values.set(name, '')
  for (const [name, value] of Object.entries(match.set))
    if (!hasEarlyResponse || name.startsWith('route_')) state.values.set(name, value)
  // `$route_data` refers to another table entry, with settings of the route such as its source ranges.
  if (!applyRouteData(match.set['route_data'], lookup, state))
    return { kind: 'answer', status: 503, what: 'the table lacks the data of the route' }
  // `match.class` is the route's settings class.
  return { kind: 'enter', location: match.class, what: `the route of ${match.set['route_host']} enters ${match.class}` }
}

/** Models the redirect to HTTPS. `$ssl_redirect` is `always`, `tls` (only if the host has a certificate) or `off`. */
function httpsRedirect(dataPlane: DataPlaneFacts, state: RequestState): LuaEffect | undefined {
  const redirectMode = variableValue('ssl_redirect', state)
  if (redirectMode === '' || redirectMode === 'off') return undefined
  if (variableValue('pass_access_scheme', state) !== 'http') return undefined
  const host = normalizeHostHeader(state.request.host)
  const wildcard = host.replace(/^[^.]+/, '*')
  const hasWildcardCertificate = dataPlane.hasCertificate(wildcard) && !dataPlane.isUnderAlias?.(host)
  const hasCertificate = hasWildcardCertificate || dataPlane.hasCertificate(host)
  if (redirectMode === 'tls' && !hasCertificate) return undefined
  const hostWithPort = variableValue('best_http_host', state) || state.request.host
  const target = state.request.target
  // As in ingress-nginx, the redirect drops a trailing slash unless `preserve-trailing-slash` is set.
  const uri = variableValue('redirect_slash', state) !== 'keep' && target.endsWith('/') ? target.slice(0, -1) : target
  const port = variableValue('redirect_port', state)
  const hostWithoutPort = /^\[[^\]]*\]|^[^:]*/.exec(hostWithPort)?.[0] ?? hostWithPort
  const authority = port === '' ? hostWithoutPort : `${hostWithoutPort}:${port}`
  return {
    kind: 'answer',
    status: Number(variableValue('redirect_code', state) || 308),
    location: `https://${authority}${uri}`,
    what: redirectMode === 'tls' ? 'the host has a certificate: redirect to https' : 'redirect to https is forced',
  }
}
