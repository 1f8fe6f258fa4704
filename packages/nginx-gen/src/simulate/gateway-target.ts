// Traces a request to a Gateway through nginx.conf for one "target": one weighted backendRef of the rule that matched.
// The target's `action` holds its filters.
//
// In nginx, a Lua router looks the request up in the routing table, picks a target, sets its variables, and jumps to a
// named location that all routes with equal settings share. Here a TypeScript function stands in for that Lua code.

import { earlyResponseVariables } from '../generate/routing/classes/settings-class.ts'
import type { TargetEntry } from '../generate/routing/gateway-entries/gateway-entry.ts'
import { computeRouteVariables } from '../generate/routing/table/match.ts'
import { lookupIn } from '../generate/routing/table/table.ts'
import type { GatewayPort } from '../read/model/gateway.ts'
import type { Model } from '../read/model/model.ts'
import { applyFiltersBeforeProxy, applyFiltersToTrace } from './gateway-action.ts'
import { type LuaPort, routerInputOf } from './lua-port.ts'
import { modelLua } from './model-lua.ts'
import { normalizeHostHeader, type SimulatedRequest, withRequestDefaults } from './request.ts'
import { applyRouteData } from './route-data.ts'
import { simulateSource } from './run.ts'
import { simulatedConfigOf } from './running-config.ts'
import type { Trace } from './trace.ts'
import { type RequestState, variableValue } from './variables.ts'

/**
 * Simulates the request in nginx.conf, with a stand-in for the Lua router that always chooses `target`, or answers 404
 * if there is none. `prefix` is the path prefix that the rule matched.
 */
export function traceTarget(
  model: Model,
  request: SimulatedRequest,
  port: GatewayPort,
  target: TargetEntry | undefined,
  prefix: string,
): Trace {
  let identityHeaders: Record<string, string> = {}
  // Stands in for each Lua block that the request runs: first the router, then the hook of the named location.
  const lua: LuaPort = (code, state) => {
    if (target === undefined) return { kind: 'answer', status: 404, what: 'no rule matches' }
    // A port has no `localPort` if the Gateway shares its address with the Ingresses.
    if (port.localPort === undefined && model.settings['use-forwarded-headers']) applyForwardedOrigin(state)
    const clientPort = clientPortOf(port, state)
    const isRouter = code.includes('kubewire.route_')
    if (!isRouter) {
      const filterResponse = target.action && applyFiltersBeforeProxy(target.action, prefix, clientPort, state)
      return filterResponse ?? modelLua(model)('kubewire.rewrite()', state)
    }
    setRouteVariables(target, normalizeHostHeader(request.host), clientPort, state)
    identityHeaders = identityHeadersOf(target, state)
    applyRouteData(target.data, lookupIn(simulatedConfigOf(model).table), state)
    // `target.class` is the named location.
    return { kind: 'enter', location: target.class, what: `the rule enters ${target.class}` }
  }
  const { httpPort, httpsPort } = model.options
  const nginxPort = port.localPort ?? (request.scheme === 'https' ? httpsPort : httpPort)
  const trace = {
    ...simulateSource(simulatedConfigOf(model).nodes, { ...request, port: nginxPort }, { lua }),
    isGateway: true,
  }
  const requestWithIdentity = withRequestDefaults({ ...request, headers: { ...request.headers, ...identityHeaders } })
  const finished = target?.action === undefined ? trace : applyFiltersToTrace(target.action, requestWithIdentity, trace)
  const { outcome } = finished
  if (outcome.kind !== 'proxy') return finished
  return { ...finished, outcome: { ...outcome, headers: { ...identityHeaders, ...outcome.headers } } }
}

/** Returns the port that the client connected to, which a trusted proxy may have reported. */
function clientPortOf(port: GatewayPort, { request, values }: RequestState): number {
  // The schemes differ only for an ACME challenge that arrives over HTTPS.
  const listenerPort = request.scheme === port.scheme ? port.port : 443
  return Number(values.get('gateway_forwarded_port') || listenerPort)
}

/** Sets the nginx variables that the router sets for a target. */
function setRouteVariables(target: TargetEntry, host: string, clientPort: number, state: RequestState): void {
  const routeVariables = computeRouteVariables(
    { name: host },
    { route: target, lacksSlash: false },
    routerInputOf(state),
  )
  // `earlyResponseVariables` names the variables that trigger a trailing-slash redirect and a 413. Both are off by
  // default.
  const variables = {
    [earlyResponseVariables.slash]: '',
    [earlyResponseVariables.tooLarge]: '',
    ...routeVariables,
    pass_port: String(clientPort),
  }
  for (const [name, value] of Object.entries(variables)) state.values.set(name, value)
}

/** Returns the `ssl-client-*` headers that the router sets for the backend. An empty value removes the header. */
function identityHeadersOf({ identity }: TargetEntry, state: RequestState): Record<string, string> {
  const headers: Record<string, string> = {}
  for (const [header, name] of Object.entries(identity ?? {})) headers[header] = name && variableValue(name, state)
  return headers
}

/**
 * On an address shared with Ingresses, takes the client's scheme and port from the `gateway_*_shared` variables. A
 * TypeScript copy of `apply_shared_origin` in lua/kubewire/route.lua.
 */
function applyForwardedOrigin(state: RequestState): void {
  const scheme = variableValue('gateway_scheme_shared', state)
  state.values.set('pass_access_scheme', scheme)
  state.values.set('gateway_forwarded_scheme', scheme)
  state.values.set('gateway_forwarded_port', variableValue('gateway_port_shared', state))
}
