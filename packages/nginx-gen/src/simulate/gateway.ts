// Simulates a request to a Gateway, using the Lua routing table and nginx.conf that ingress-ts would generate. It
// selects the listener, finds the matching rules, and traces the request once for each weighted backendRef ("target")
// of the first rule.

import { type ObjectRef, printRef } from '@kubewire/kube-model'
import type { ResolvedListener, ResolvedRule, RuleTarget } from '@kubewire/kube-model/gateway'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import type { MatchEntry } from '../generate/routing/gateway-entries/gateway-entry.ts'
import { resolveEffectiveTarget } from '../generate/routing/gateway-entries/target-features.ts'
import { acmeChallengePath } from '../read/claims/claims.ts'
import type { GatewayModel, GatewayPort } from '../read/model/gateway.ts'
import type { FeatureValues } from '../read/model/location.ts'
import type { Model } from '../read/model/model.ts'
import { decideRequest } from './decide.ts'
import {
  ingressesTakePrecedence,
  ingressOwnsRequest,
  isTakenByTlsPassthrough,
  rankListeners,
  reachablePorts,
} from './gateway-listener.ts'
import { traceTarget } from './gateway-target.ts'
import { traceIngressRequest } from './ingress.ts'
import { normalizeHostHeader, normalizeTarget, type SimulatedRequest, withRequestDefaults } from './request.ts'
import { simulatedConfigOf } from './running-config.ts'
import type { Trace } from './trace.ts'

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
 * @param gatewayKey - the Gateway whose address the client connects to, as `namespace/name`. By default, Gateways and
 * Ingresses are assumed to share an address: an Ingress gets the requests for its hosts, and otherwise the Gateway with
 * the most specific hostname is chosen.
 */
export function simulateGateway(
  model: Model,
  request: SimulatedRequest,
  gatewayKey?: string,
): GatewayTrace | undefined {
  if (!model.gateway?.ports.length) return undefined
  const withDefaults = withRequestDefaults(request)
  const pathAndQuery = normalizeTarget(withDefaults.target)
  if (pathAndQuery === undefined) return undefined
  const host = normalizeHostHeader(withDefaults.host)
  const isOnSharedAddress =
    gatewayKey === undefined && withDefaults.port === (withDefaults.scheme === 'https' ? 443 : 80)
  const isIngressHost = isOnSharedAddress && ingressOwnsRequest(model, host, pathAndQuery.uri)
  // On the host of an Ingress, a route can serve only ACME challenges.
  const isChallenge = isIngressHost && acmeChallengePath.test(pathAndQuery.uri)
  if (isIngressHost && !isChallenge) return undefined
  const { table } = simulatedConfigOf(model)
  const normalized = { ...withDefaults, ...pathAndQuery, host }
  const ports = reachablePorts(model.gateway, normalized, { gatewayKey, isChallenge })
  const [best, ...otherCandidates] = rankListeners(ports, table, normalized, isChallenge).filter(
    ({ port }) => !isTakenByTlsPassthrough(model, port, host),
  )
  if (best === undefined) return undefined
  const { port, listener, gatewayMatch } = best
  if (isOnSharedAddress && ingressesTakePrecedence(model, table, normalized, gatewayMatch)) return undefined
  const goesToCatchAll = isOnSharedAddress && port.localPort === undefined && gatewayMatch.routeHostnames.length === 0
  if (goesToCatchAll && !isPlainNotFound(model, request)) return undefined
  const rules = matchedRules(model.gateway, gatewayMatch.matches)
  const branches = traceBranches(model, model.gateway, request, port, rules[0], isChallenge)
  const others = otherCandidates
    .filter((other) => other.gatewayMatch.matches.length > 0)
    .map((other) => other.port.gateway)
  return { port, listener, rules, branches, others, isUncertain: gatewayMatch.isUncertain }
}

/** Reports whether the catch-all server of the Ingresses answers as a listener without routes does. */
function isPlainNotFound(model: Model, request: SimulatedRequest): boolean {
  const decision = decideRequest(model, request, traceIngressRequest(model, request))
  const { settings } = model
  const hasSnippet = settings['http-snippet'] || settings['server-snippet'] || settings['location-snippet']
  return !hasSnippet && decision.kind === 'denied' && (decision.by === 'no-rule' || decision.by === 'listener')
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
