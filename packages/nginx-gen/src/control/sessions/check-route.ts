// Checks an open request against the HTTPRoutes and GRPCRoutes of the routing table.

import type { ObjectRef } from '@kubewire/kube-model'
import type { ResolvedRule, RuleTarget } from '@kubewire/kube-model/gateway'
import type { MatchEntry } from '../../generate/routing/gateway-entry.ts'
import { matchGateway } from '../../generate/routing/gateway-match.ts'
import { serveTarget } from '../../generate/routing/target-features.ts'
import { readAdmission } from '../../read/annotations/admission.ts'
import { extensionKey, type GatewayPort, gatewayBackendName, socketName } from '../../read/model/gateway.ts'
import type { FeatureValues } from '../../read/model/location.ts'
import type { RequestSession } from '../../read/model/session.ts'
import { checkRule, findNamedServer, findRule } from './check-ingress.ts'
import { checkAdmission, type Refusal } from './refusal.ts'
import type { SessionRules } from './session-rules.ts'

/** A request of a route: the normalized parts of its target, and the Service that it went to. */
export interface RouteRequest {
  readonly session: RequestSession
  readonly uri: string
  readonly args: string
  readonly service: ObjectRef
}

/** Why a request that a route took would now be refused. */
export function checkRouteRequest(request: RouteRequest, rules: SessionRules): Refusal | undefined {
  const { session, uri, args, service } = request
  const { settings, options, gateway } = rules.frame
  const isShared = [options.httpPort, options.httpsPort, options.passthroughProxyPort].includes(session.port)
  const socket = isShared ? session.protocol : String(session.port)
  const found = matchGateway(rules.table, socket, { ...session, uri, args })
  const port = gateway?.ports.find(
    (one) => socketName(one) === socket && one.listeners.some(({ hostname }) => hostname === found?.listener),
  )
  const isOwn = ({ source: [, namespace, name] }: MatchEntry): boolean =>
    namespace === session.namespace && name === session.name
  const matched = found?.matches.find(isOwn)
  // A snippet may have rewritten the path, or the rule has a regex that cannot be evaluated here.
  const own = matched ?? found?.all().find((match) => isOwn(match) && hasRulePath(match, session.rulePath))
  if (port === undefined || own === undefined)
    return { cause: 'gone', object: { kind: 'route', namespace: session.namespace, name: session.name } }
  if (!rules.permits(routeRef(own), service)) return { cause: 'grant', object: service }
  if (port.clientValidation?.isOptional === false && !session.hasVerifiedCertificate)
    return { cause: 'certificate', object: port.gateway }
  if (matched === undefined || found?.isUncertain) return checkMatch(own, port, request, rules)
  const server = isShared ? findNamedServer(session.host, true, rules) : undefined
  const ofIngress = server && findRule(server, uri)
  if (ofIngress !== undefined) return checkRule(ofIngress, session, settings)
  return checkMatch(found?.matches[0] ?? own, port, request, rules)
}

/** The last variable that a target sets is `$location_path`. */
function hasRulePath({ targets }: MatchEntry, path: string): boolean {
  return targets[0]?.set.at(-1) === path
}

function routeRef({ source: [kind, namespace, name] }: MatchEntry): ObjectRef {
  return { kind, namespace, name }
}

/** The target with the session's backend decides. If the rule has moved on to other backends, any one may admit it. */
function checkMatch(
  match: MatchEntry,
  port: GatewayPort,
  request: RouteRequest,
  rules: SessionRules,
): Refusal | undefined {
  const route = routeRef(match)
  const rule = rules.route(route)?.rules.find(({ index }) => index === match.source[3])
  if (rule === undefined) return { cause: 'gone', object: route }
  const same = rule.targets.filter(({ backend }) => backend && gatewayBackendName(backend) === request.session.backend)
  const refusals = (same.length > 0 ? same : rule.targets).map((target) =>
    checkTarget({ route, rule, target, port }, request, rules),
  )
  return refusals.includes(undefined) ? undefined : refusals[0]
}

interface PlacedTarget {
  readonly route: ObjectRef
  readonly rule: ResolvedRule
  readonly target: RuleTarget
  readonly port: GatewayPort
}

function checkTarget(
  { route, rule, target, port }: PlacedTarget,
  { session, service }: RouteRequest,
  rules: SessionRules,
): Refusal | undefined {
  const { settings, gateway } = rules.frame
  const key = extensionKey(route.namespace, target.filters.extensions)
  const [plain, own] = [rules.features('') as FeatureValues, rules.features(key)]
  if (own === undefined || gateway?.denied !== undefined) return { cause: 'denied', object: route }
  const context = { features: { '': plain, [key]: own }, policy: port.policy, settings }
  const served = serveTarget(context, route.namespace, rule, target)
  // A Service that is deleted takes nobody's access away, like one without endpoints.
  if (served.target.failure !== undefined && rules.hasService(service)) return { cause: 'denied', object: route }
  const admission = readAdmission(served.features, session.rulePath, settings)
  const hasFilter = target.filters.externalAuth !== undefined
  return checkAdmission(
    hasFilter ? { ...admission, logins: [...admission.logins, 'external'] } : admission,
    session,
    route,
  )
}
