// Simulates a request to a Gateway, using the routing table and nginx.conf that ingress-ts would generate. Called by
// `simulateController`, and exported from `@kubewire/nginx-gen/gateway`.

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
import { matchRoute, variablesOf } from '../generate/routing/match.ts'
import { earlyResponses } from '../generate/routing/settings-class.ts'
import { solverPaths } from '../generate/routing/solver-paths.ts'
import { lookupIn, type RouteTable } from '../generate/routing/table.ts'
import { serveTarget } from '../generate/routing/target-features.ts'
import { challengePath } from '../read/claims/claims.ts'
import { aliasPatterns, matchesHost } from '../read/claims/name-pattern.ts'
import { type GatewayModel, type GatewayPort, socketName } from '../read/model/gateway.ts'
import type { FeatureValues } from '../read/model/location.ts'
import type { Model } from '../read/model/model.ts'
import { oncePerObject } from '../read/model/once-per-object.ts'
import { catchAllHost } from '../read/model/server.ts'
import { beginAction, finishAction } from './gateway-action.ts'
import { type LuaPort, routedRequest } from './lua-port.ts'
import { modelLua } from './model-lua.ts'
import { type FullRequest, fullRequest, hostName, normalizeTarget, type SimulatedRequest } from './request.ts'
import { applyRouteData } from './route-data.ts'
import { simulateSource } from './run.ts'
import { runningConfig } from './running-config.ts'
import type { Trace } from './trace.ts'
import { type RequestState, variable } from './variables.ts'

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

const routesByName = oncePerObject(
  (gateway: GatewayModel) => new Map(gateway.resolution.routes.map((route) => [printRef(route.ref), route])),
)

/**
 * Simulates a request to the model's Gateways. Returns `undefined` if an Ingress serves the request, or if no listener
 * matches it.
 *
 * @param gateway - the Gateway whose address the client connects to, as `namespace/name`. By default, Gateways and
 * Ingresses are assumed to share an address: an Ingress gets the requests for its hosts, and otherwise the Gateway with
 * the most specific hostname is chosen.
 */
export function simulateGateway(model: Model, request: SimulatedRequest, gateway?: string): GatewayTrace | undefined {
  if (!model.gateway?.ports.length) return undefined
  const full = fullRequest(request)
  const target = normalizeTarget(full.target)
  const host = hostName(full.host)
  const isOnSharedAddress = gateway === undefined && full.port === (full.scheme === 'https' ? 443 : 80)
  if (target === undefined) return undefined
  const isIngressHost = isOnSharedAddress && isForIngress(model, host, target.uri)
  // On the host of an Ingress, a route can serve only ACME challenges.
  if (isIngressHost && !challengePath.test(target.uri)) return undefined
  const { table } = runningConfig(model)
  const routes = routesByName(model.gateway)
  const normalized = { ...full, ...target, host }
  const [best, ...otherCandidates] = candidates(model.gateway, table, normalized, gateway, isIngressHost).filter(
    ({ port }) => !isPassedThrough(model, port, host),
  )
  if (best === undefined) return undefined
  const { port, listener, found } = best
  const rejectsUnknown = full.scheme === 'https' && model.settings['ssl-reject-handshake']
  if (isOnSharedAddress && rejectsUnknown && found.hostnames.length === 0) return undefined
  // No listener or route names this host, so an Ingress's alias or an Ingress without a host takes precedence.
  if (
    isOnSharedAddress &&
    (found.hostnames.length === 0 || [found.listener, ...found.hostnames].every((name) => name === anyHostname))
  ) {
    const aliases = model.servers.flatMap((server) => server.aliases).flatMap(aliasPatterns)
    if (aliases.some((alias) => matchesHost(alias, host))) return undefined
    // If the host's Ingress has only ACME challenge paths, look its other paths up on the catch-all host.
    const hasSolverIngress = found.hostnames.length > 0 && solversOf(model).get(host) !== undefined
    const ingressMatch = matchRoute(lookupIn(table), {
      ...normalized,
      host: hasSolverIngress ? catchAllHost : host,
      variable: () => '',
    })
    // `class` means that the routing table has a match, and `ingress_name` is set if it belongs to an Ingress. If there
    // is no match, an Ingress has the default server as a server block, which is not in the table.
    if (ingressMatch.kind !== 'class' || ingressMatch.set['ingress_name']) return undefined
  }
  // A GRPCRoute match that wins a tie with an HTTPRoute is in the routing table twice: once more for gRPC calls only.
  const isRepeated = (match: MatchEntry, at: number): boolean =>
    match.source[0] === 'GRPCRoute' && found.matches.findIndex(({ source }) => source === match.source) < at
  const distinct = found.matches.filter((match, at) => !isRepeated(match, at))
  const rules = distinct.flatMap((match) => {
    const [kind, namespace, name, index] = match.source
    const route = routes.get(printRef({ kind, namespace, name }))
    const rule = route?.rules.find((one) => one.index === index)
    return route && rule ? { route: route.ref, rule, match } : []
  })
  const [winner] = rules
  const context = { features: model.gateway.features, policy: port.policy, settings: model.settings }
  const targetEntryAt = (at: number): TargetEntry | undefined => {
    const entry = winner?.match.targets[at]
    return entry && isIngressHost ? { ...entry, action: { ...entry.action, isChallenge: true } } : entry
  }
  const total = winner?.rule.targets.reduce((sum, { weight }) => sum + weight, 0) ?? 1
  const [first = { probability: 1, trace: traceTarget(model, request, port, undefined, '') }, ...more] =
    winner?.rule.targets.map(
      (one, at): GatewayBranch => ({
        probability: one.weight / total,
        trace: traceTarget(model, request, port, targetEntryAt(at), winner.match.prefix ?? ''),
        ...serveTarget(context, winner.route.namespace, winner.rule, one),
      }),
    ) ?? []
  const others = otherCandidates.filter((one) => one.found.matches.length > 0).map((one) => one.port.gateway)
  return { port, listener, rules, branches: [first, ...more], others, isUncertain: found.isUncertain }
}

/** Reports whether a TLS passthrough listener takes the connections for a host before they reach this HTTPS port. */
export function isPassedThrough({ gateway }: Model, { scheme, localPort }: GatewayPort, host: string): boolean {
  const names = coveringHostnames(host)
  return (scheme === 'https' ? (gateway?.passthrough ?? []) : []).some(({ own, hosts }) => {
    if (own?.httpsPort !== localPort) return false
    const isPassed = (name: string | undefined): boolean => hosts.some(({ hostname }) => hostname === name)
    // The most specific hostname decides, whether it belongs to a passthrough listener or to an HTTPS one.
    return isPassed(names.find((name) => isPassed(name) || own?.httpsHostnames.includes(name)))
  })
}

const solversOf = oncePerObject(
  ({ servers }: Model) => new Map(servers.map((server) => [server.host, solverPaths(server)])),
)

function isForIngress(model: Model, host: string, uri: string): boolean {
  return hasIngressHost(model, host) || (solversOf(model).get(host)?.includes(uri) ?? false)
}

/**
 * Returns the listeners that could get the request, best first. For the host of an Ingress, only an HTTP listener with
 * an ACME solver route qualifies, even for an HTTPS request.
 */
function candidates(
  { ports }: GatewayModel,
  table: RouteTable,
  request: GatewayRequest & FullRequest,
  gateway: string | undefined,
  isIngressHost: boolean,
): readonly { readonly port: GatewayPort; readonly listener: ResolvedListener; readonly found: GatewayMatch }[] {
  const names = coveringHostnames(request.host)
  // Ranks by hostname only, because DNS sends a host to one Gateway regardless of the path.
  const rank = ({ listener, hostnames: [name] }: GatewayMatch): number =>
    name === undefined ? names.length : Math.min(names.indexOf(listener), names.indexOf(name))
  return ports
    .filter(
      (one) =>
        (isIngressHost ? socketName(one) === 'http' : one.port === request.port && one.scheme === request.scheme) &&
        (gateway === undefined || gateway === objectKey(one.gateway.namespace, one.gateway.name)),
    )
    .flatMap((port) => {
      const found = matchGateway(table, isIngressHost ? challengeSocket : socketName(port), request)
      if (isIngressHost && found?.matches.length === 0) return []
      const listener = port.listeners.find(({ hostname }) => hostname === found?.listener)
      return found && listener ? { port, listener, found } : []
    })
    .sort((a, b) => rank(a.found) - rank(b.found))
}

/** Simulates the request in nginx.conf, with a model of the Lua router that always chooses `target`. */
function traceTarget(
  model: Model,
  request: SimulatedRequest,
  port: GatewayPort,
  target: TargetEntry | undefined,
  prefix: string,
): Trace {
  // The `ssl-client-*` headers that the router sets for the backend.
  const identityHeaders: Record<string, string> = {}
  const lua: LuaPort = (code, state) => {
    if (target === undefined) return { kind: 'answer', status: 404, what: 'no rule matches' }
    if (port.localPort === undefined && model.settings['use-forwarded-headers']) takeSharedOrigin(state)
    // The schemes differ only for an ACME challenge that arrives over HTTPS.
    const listenerPort = state.request.scheme === port.scheme ? port.port : 443
    const clientPort = Number(state.values.get('gateway_forwarded_port') || listenerPort)
    // Any Lua block other than the router is the rewrite phase of the rule's named location.
    if (!code.includes('kubewire.route_'))
      return (
        (target.action && beginAction(target.action, prefix, clientPort, state)) ??
        modelLua(model)('kubewire.rewrite()', state)
      )
    const set = variablesOf(
      { name: hostName(request.host) },
      { route: target, lacksSlash: false },
      routedRequest(state),
    )
    const variables = {
      [earlyResponses.slash]: '',
      [earlyResponses.tooLarge]: '',
      ...set,
      pass_port: String(clientPort),
    }
    for (const [name, value] of Object.entries(variables)) state.values.set(name, value)
    for (const [header, name] of Object.entries(target.identity ?? {}))
      identityHeaders[header] = name && variable(name, state)
    applyRouteData(target.data, lookupIn(runningConfig(model).table), state)
    return { kind: 'enter', location: target.class, what: `the rule enters ${target.class}` }
  }
  const { httpPort, httpsPort } = model.options
  const local = port.localPort ?? (request.scheme === 'https' ? httpsPort : httpPort)
  const trace = { ...simulateSource(runningConfig(model).nodes, { ...request, port: local }, { lua }), isGateway: true }
  const requestWithIdentity = fullRequest({ ...request, headers: { ...request.headers, ...identityHeaders } })
  const finished = target?.action === undefined ? trace : finishAction(target.action, requestWithIdentity, trace)
  const { outcome } = finished
  if (outcome.kind !== 'proxy') return finished
  return { ...finished, outcome: { ...outcome, headers: { ...identityHeaders, ...outcome.headers } } }
}

/**
 * On an address shared with Ingresses, takes the client's scheme and port from the `gateway_*_shared` variables. A
 * TypeScript copy of `take_shared_origin` in lua/kubewire/route.lua.
 */
function takeSharedOrigin(state: RequestState): void {
  const scheme = variable('gateway_scheme_shared', state)
  state.values.set('pass_access_scheme', scheme)
  state.values.set('gateway_forwarded_scheme', scheme)
  state.values.set('gateway_forwarded_port', variable('gateway_port_shared', state))
}
