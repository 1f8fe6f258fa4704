// Simulates a request to a Gateway, using the routing table and nginx.conf that ingress-ts would generate. Called by
// `simulateController`, and exported from `@kubewire/nginx-gen/gateway`.
//
// The routing table is the data in which nginx's Lua router looks up a request. The router then jumps to a named
// location that all routes with equal settings share, called a `class`. A "target" is one weighted backendRef of a
// rule, and the target's "action" holds its filters. A "solver" is an Ingress or route that answers ACME HTTP-01
// challenges.
//
// A Gateway either has its own address, or uses the "shared address" on which the controller serves Ingresses, and
// competes with them for requests. A port on the shared address has no `localPort`.

import { type ObjectRef, objectKey, printRef } from '@kubewire/kube-model'
import {
  anyHostname,
  coveringHostnames,
  type ResolvedListener,
  type ResolvedRule,
  type RuleTarget,
} from '@kubewire/kube-model/gateway'
import { challengeSocket, type MatchEntry, type TargetEntry } from '../generate/routing/gateway-entry.ts'
import { type GatewayMatch, type GatewayRequest, matchGateway } from '../generate/routing/gateway-match.ts'
import { hasIngressHost } from '../generate/routing/gateway-problems.ts'
import { computeRouteVariables, matchRoute } from '../generate/routing/match.ts'
import { earlyResponseVariables } from '../generate/routing/settings-class.ts'
import { acmeSolverPaths } from '../generate/routing/solver-paths.ts'
import { lookupIn, type RouteTable } from '../generate/routing/table.ts'
import { resolveEffectiveTarget } from '../generate/routing/target-features.ts'
import { acmeChallengePath } from '../read/claims/claims.ts'
import { aliasPatterns, matchesHost } from '../read/claims/name-pattern.ts'
import { type GatewayModel, type GatewayPort, routerPortKey } from '../read/model/gateway.ts'
import type { FeatureValues } from '../read/model/location.ts'
import type { Model } from '../read/model/model.ts'
import { memoizeByIdentity } from '../read/model/once-per-object.ts'
import { catchAllHost } from '../read/model/server.ts'
import { applyFiltersBeforeProxy, applyFiltersToTrace } from './gateway-action.ts'
import { type LuaPort, routerInputOf } from './lua-port.ts'
import { modelLua } from './model-lua.ts'
import {
  type FullRequest,
  normalizeHostHeader,
  normalizeTarget,
  type SimulatedRequest,
  withRequestDefaults,
} from './request.ts'
import { applyRouteData } from './route-data.ts'
import { simulateSource } from './run.ts'
import { simulatedConfigOf } from './running-config.ts'
import type { Trace } from './trace.ts'
import { type RequestState, variableValue } from './variables.ts'

/** The result of simulating a request to a Gateway. */
export interface GatewayTrace {
  readonly port: GatewayPort
  readonly listener: ResolvedListener
  /**
   * The matching rules, in order of precedence. The first one serves the request. If there is none, the response is
   * 404.
   */
  readonly rules: readonly { readonly route: ObjectRef; readonly rule: ResolvedRule; readonly match: MatchEntry }[]
  /** One branch for each weighted backend of the first rule, or a single branch if no rule matches. */
  readonly branches: readonly [GatewayBranch, ...GatewayBranch[]]
  /** The other Gateways that also have a rule for the request. */
  readonly others: readonly ObjectRef[]
  /** Whether a regex could not be evaluated, so that nginx may choose another rule. */
  readonly isUncertain: boolean
}

/** The trace for one weighted share of the requests. */
export interface GatewayBranch {
  readonly probability: number
  readonly trace: Trace
  readonly target?: RuleTarget | undefined
  readonly features?: FeatureValues | undefined
  /** Whether the rule is exempt from an access rule because it only answers ACME challenges. */
  readonly isExempt?: boolean
}

const routesByName = memoizeByIdentity(
  (gateway: GatewayModel) => new Map(gateway.resolution.routes.map((route) => [printRef(route.ref), route])),
)

/**
 * Simulates a request to the model's Gateways. Returns `undefined` if an Ingress serves the request, no listener
 * matches it, or its path is malformed.
 *
 * @param gateway - the Gateway whose address the client connects to, as `namespace/name`. By default, Gateways and
 * Ingresses are assumed to share an address: an Ingress gets the requests for its hosts, and otherwise the Gateway with
 * the most specific hostname is chosen.
 */
export function simulateGateway(model: Model, request: SimulatedRequest, gateway?: string): GatewayTrace | undefined {
  if (!model.gateway?.ports.length) return undefined
  const withDefaults = withRequestDefaults(request)
  const pathAndQuery = normalizeTarget(withDefaults.target)
  if (pathAndQuery === undefined) return undefined
  const host = normalizeHostHeader(withDefaults.host)
  const isOnSharedAddress = gateway === undefined && withDefaults.port === (withDefaults.scheme === 'https' ? 443 : 80)
  const isIngressHost = isOnSharedAddress && ingressOwnsRequest(model, host, pathAndQuery.uri)
  // On the host of an Ingress, a route can serve only ACME challenges.
  const isChallenge = isIngressHost && acmeChallengePath.test(pathAndQuery.uri)
  if (isIngressHost && !isChallenge) return undefined
  const { table } = simulatedConfigOf(model)
  const normalized = { ...withDefaults, ...pathAndQuery, host }
  const ports = reachablePorts(model.gateway, normalized, { gateway, isChallenge })
  const [best, ...otherCandidates] = rankListeners(ports, table, normalized, isChallenge).filter(
    ({ port }) => !isTakenByTlsPassthrough(model, port, host),
  )
  if (best === undefined) return undefined
  const { port, listener, gatewayMatch } = best
  if (isOnSharedAddress && ingressesTakePrecedence(model, table, normalized, gatewayMatch)) return undefined
  const rules = matchedRules(model.gateway, gatewayMatch.matches)
  const branches = traceBranches(model, model.gateway, request, port, rules[0], isChallenge)
  const others = otherCandidates
    .filter((other) => other.gatewayMatch.matches.length > 0)
    .map((other) => other.port.gateway)
  return { port, listener, rules, branches, others, isUncertain: gatewayMatch.isUncertain }
}

/**
 * Reports whether a request on the shared address goes to the Ingresses, even though a Gateway listener covers its
 * host.
 */
function ingressesTakePrecedence(
  model: Model,
  table: RouteTable,
  request: GatewayRequest & FullRequest,
  { listenerHostname, routeHostnames }: GatewayMatch,
): boolean {
  const { host } = request
  const hasRoutes = routeHostnames.length > 0
  const rejectsUnknown = request.scheme === 'https' && model.settings['ssl-reject-handshake']
  // With `ssl-reject-handshake`, the catch-all server of the Ingresses rejects a name that has no routes.
  if (rejectsUnknown && !hasRoutes) return true
  const isHostNamed = [listenerHostname, ...routeHostnames].some((name) => name !== anyHostname)
  if (hasRoutes && isHostNamed) return false
  // The host has no routes, or only catch-all ones, so an Ingress's alias or an Ingress without a host takes
  // precedence.
  const aliases = model.servers.flatMap((server) => server.aliases).flatMap(aliasPatterns)
  if (aliases.some((alias) => matchesHost(alias, host))) return true
  // An Ingress that has only ACME challenge paths does not own the rest of its host. Look such a request up on the
  // catch-all host instead.
  const hasSolverIngress = hasRoutes && solverPathsByHost(model).get(host) !== undefined
  const ingressMatch = matchRoute(lookupIn(table), {
    ...request,
    host: hasSolverIngress ? catchAllHost : host,
    variable: () => '',
  })
  // Any result other than a named location (`class`) belongs to an Ingress: `redirect` is an Ingress's redirect, and
  // `none` means that an Ingress's server block is the default server.
  if (ingressMatch.kind !== 'class') return true
  // `set` has the route's nginx variables. `$ingress_name` is empty for a location that no Ingress defines.
  return Boolean(ingressMatch.set['ingress_name'])
}

/** Looks up the route and the rule of each match. */
function matchedRules(gateway: GatewayModel, matches: readonly MatchEntry[]): GatewayTrace['rules'] {
  const routes = routesByName(gateway)
  return matches.flatMap((match, position) => {
    const [kind, namespace, name, ruleIndex] = match.source
    // A GRPCRoute match that wins a tie with an HTTPRoute has a second entry in the routing table, for gRPC calls only.
    // List its rule only once.
    const isRepeated = matches.findIndex(({ source }) => source === match.source) < position
    if (kind === 'GRPCRoute' && isRepeated) return []
    const route = routes.get(printRef({ kind, namespace, name }))
    const rule = route?.rules.find(({ index }) => index === ruleIndex)
    return route && rule ? { route: route.ref, rule, match } : []
  })
}

/**
 * Traces the request once for each weighted backend of the winning rule. `isChallenge` marks an ACME challenge for a
 * host that an Ingress serves.
 */
function traceBranches(
  model: Model,
  { features }: GatewayModel,
  request: SimulatedRequest,
  port: GatewayPort,
  winningRule: GatewayTrace['rules'][number] | undefined,
  isChallenge: boolean,
): GatewayTrace['branches'] {
  const notFound = (): GatewayBranch => ({ probability: 1, trace: traceTarget(model, request, port, undefined, '') })
  if (winningRule === undefined) return [notFound()]
  const { route, rule, match } = winningRule
  const context = { features, policy: port.policy, settings: model.settings }
  const totalWeight = rule.targets.reduce((sum, { weight }) => sum + weight, 0)
  const [first, ...rest] = rule.targets.map((target, index): GatewayBranch => {
    const tableEntry = match.targets[index]
    const entry =
      tableEntry && isChallenge ? { ...tableEntry, action: { ...tableEntry.action, isChallenge } } : tableEntry
    return {
      probability: target.weight / totalWeight,
      trace: traceTarget(model, request, port, entry, match.prefix ?? ''),
      ...resolveEffectiveTarget(context, route.namespace, rule, target),
    }
  })
  return first === undefined ? [notFound()] : [first, ...rest]
}

/** Reports whether a TLS passthrough listener takes the connections for a host before they reach this HTTPS port. */
export function isTakenByTlsPassthrough({ gateway }: Model, { scheme, localPort }: GatewayPort, host: string): boolean {
  if (scheme !== 'https') return false
  const names = coveringHostnames(host)
  for (const { own: ownPorts, hosts } of gateway?.passthrough ?? []) {
    // The passthrough must be in front of this port. On the shared address, both sides are `undefined`.
    if (ownPorts?.httpsPort !== localPort) continue
    // The most specific hostname decides, whether it belongs to a passthrough listener or to an HTTPS one.
    for (const name of names) {
      if (hosts.some(({ hostname }) => hostname === name)) return true
      if (ownPorts?.httpsHostnames.includes(name)) break
    }
  }
  return false
}

/** Maps each Ingress host that has only ACME challenge paths to those paths, and every other host to `undefined`. */
const solverPathsByHost = memoizeByIdentity(
  ({ servers }: Model) => new Map(servers.map((server) => [server.host, acmeSolverPaths(server)])),
)

function ingressOwnsRequest(model: Model, host: string, uri: string): boolean {
  return hasIngressHost(model, host) || (solverPathsByHost(model).get(host)?.includes(uri) ?? false)
}

/**
 * Returns the ports that could get the request, of all Gateways or only of `gateway`. An ACME challenge for the host of
 * an Ingress (`isChallenge`) uses the HTTP listeners of the shared address, even if it arrives over HTTPS.
 */
function reachablePorts(
  { ports }: GatewayModel,
  request: FullRequest,
  { gateway, isChallenge }: { readonly gateway: string | undefined; readonly isChallenge: boolean },
): readonly GatewayPort[] {
  return ports
    .filter((port) =>
      isChallenge ? routerPortKey(port) === 'http' : port.port === request.port && port.scheme === request.scheme,
    )
    .filter((port) => gateway === undefined || gateway === objectKey(port.gateway.namespace, port.gateway.name))
}

/** A listener that could get the request, and what the routing table has for the request on its port. */
interface ListenerCandidate {
  readonly port: GatewayPort
  readonly listener: ResolvedListener
  readonly gatewayMatch: GatewayMatch
}

/** Returns each port's listener for the request, best first. With `isChallenge`, omits those that no solver matches. */
function rankListeners(
  ports: readonly GatewayPort[],
  table: RouteTable,
  request: GatewayRequest & FullRequest,
  isChallenge: boolean,
): readonly ListenerCandidate[] {
  const names = coveringHostnames(request.host)
  // Ranks by hostname only, because DNS sends a host to one Gateway regardless of the path. `names` is ordered most
  // specific first, so a lower rank is better. A listener without routes for the host comes last.
  const rank = ({ listenerHostname, routeHostnames: [name] }: GatewayMatch): number =>
    name === undefined ? names.length : Math.min(names.indexOf(listenerHostname), names.indexOf(name))
  const candidates: ListenerCandidate[] = []
  for (const port of ports) {
    // The routing table lists the solver routes separately, under `challengeSocket`.
    const gatewayMatch = matchGateway(table, isChallenge ? challengeSocket : routerPortKey(port), request)
    if (gatewayMatch === undefined || (isChallenge && gatewayMatch.matches.length === 0)) continue
    const listener = port.listeners.find(({ hostname }) => hostname === gatewayMatch.listenerHostname)
    if (listener !== undefined) candidates.push({ port, listener, gatewayMatch })
  }
  return candidates.sort((a, b) => rank(a.gatewayMatch) - rank(b.gatewayMatch))
}

/**
 * Simulates the request in nginx.conf, with a model of the Lua router that always chooses `target`, or answers 404 if
 * there is none. `prefix` is the path prefix that the rule matched.
 */
function traceTarget(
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
  // `earlyResponseVariables` names the variables that trigger a trailing-slash redirect and a 413. Both are off by default.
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
