// Finds the HTTPRoute and GRPCRoute rules that match an open request, such as a gRPC stream, and checks whether each
// would still admit its client.
//
// A *session* is such an open request, as the nginx worker recorded it. Its *owner* is the route that accepted it, and
// its `rulePath` is the path of the route match that nginx chose then. `SessionRules` looks up the current
// configuration. A `MatchEntry` is one item of a rule's `matches`, as the Lua routing table stores it.

import { type ObjectRef, printRef, refOf } from '@kubewire/kube-model'
import { anyHostname, type RuleTarget } from '@kubewire/kube-model/gateway'
import type { MatchEntry } from '../../generate/routing/gateway-entries/gateway-entry.ts'
import { listenerKey } from '../../generate/routing/gateway-entries/gateway-keys.ts'
import { type GatewayMatch, matchGatewayEntries } from '../../generate/routing/gateway-entries/gateway-match.ts'
import type { RequestSession } from '../../read/model/session.ts'
import { isConnectedToService, type MatchingRule } from './candidate.ts'
import type { SessionDenial } from './refusal.ts'
import { checkTarget, type RuleOnPort } from './route-target-access.ts'
import type { SessionRules } from './session-rules.ts'

/**
 * Returns the rules that may match the session's request on a socket (`http`, `https` or a port number).
 * `matchesHostname` is true if the request's host matches a hostname of a listener or route, and false if they only
 * accept every host.
 */
export function findRouteRules(
  session: RequestSession,
  socket: string,
  rules: SessionRules,
): { readonly candidates: readonly MatchingRule[]; readonly matchesHostname: boolean } {
  const { headers } = session
  // The worker records only some header values. A header that was sent but not recorded has the value `undefined`, and
  // a condition on it makes a match uncertain.
  const isUnrecorded = (name: string): boolean => {
    if (headers === undefined) return true
    return headers.has(name) && headers.get(name) === undefined
  }
  const gatewayMatch = matchGatewayEntries(rules, socket, session, isUnrecorded)
  const port = gatewayMatch && rules.gatewayPortOf(listenerKey(socket, gatewayMatch.listenerHostname))
  if (gatewayMatch === undefined || port === undefined) return { candidates: [], matchesHostname: false }
  const uncertain = findUncertainMatches(gatewayMatch, session)
  const candidates = [...uncertain, ...gatewayMatch.matches].flatMap((match) => {
    const route = routeOf(match)
    const [_kind, _namespace, _name, ruleIndex] = match.source
    const rule = rules.rulesOfRoute(printRef(route)).find(({ index }) => index === ruleIndex)
    if (rule === undefined) return []
    const path = match.exact ?? match.prefix ?? match.pattern ?? ''
    const needsUnrecordedHeader = match.headers?.some(({ name }) => isUnrecorded(name))
    const isCertain = !uncertain.includes(match) && !needsUnrecordedHeader
    return toMatchingRule({ route, rule, path, port }, isCertain, session, rules)
  })
  const listenerHasHostname = gatewayMatch.listenerHostname !== anyHostname
  const matchesHostname = gatewayMatch.routeHostnames.some(
    (routeHostname) => listenerHasHostname || routeHostname !== anyHostname,
  )
  return { candidates, matchesHostname }
}

/**
 * Returns the route matches that nginx may have used for the request, although the request does not satisfy them here.
 * These have the session's `rulePath`, and a regex that cannot be evaluated outside nginx (`isUncertain`).
 */
function findUncertainMatches(
  { matches: satisfied, allMatches, isUncertain }: GatewayMatch,
  session: RequestSession,
): readonly MatchEntry[] {
  const hasPath = (match: MatchEntry): boolean => rulePathOf(match) === session.rulePath
  const hasRegex = ({ pattern, headers = [], query = [] }: MatchEntry): boolean =>
    pattern !== undefined || [...headers, ...query].some((condition) => condition.pattern !== undefined)
  if (!isUncertain) return []
  const unmatched = allMatches().filter((match) => !satisfied.includes(match))
  return unmatched.filter((match) => hasPath(match) && hasRegex(match))
}

/** A target (a backend of the rule) has the values of its nginx variables in `set`. The last is the match's path. */
function rulePathOf({ targets }: MatchEntry): string | undefined {
  return targets[0]?.set.at(-1)
}

function routeOf({ source: [kind, namespace, name] }: MatchEntry): ObjectRef {
  return { kind, namespace, name }
}

/**
 * Returns a rule with the function that checks the client against it. The rule admits the client if any of its targets
 * (backends with their filters) that lead to the session's Service does. If the rule no longer has that Service, all
 * its targets are tried.
 */
function toMatchingRule(
  ruleOnPort: RuleOnPort,
  isCertain: boolean,
  session: RequestSession,
  rules: SessionRules,
): MatchingRule {
  const { targets } = ruleOnPort.rule
  const sameServiceTargets = targets.filter((target) => leadsToService(target, session))
  const hasSameService = sameServiceTargets.length > 0
  const whyDenied = (): SessionDenial | undefined => {
    const checkedTargets = hasSameService ? sameServiceTargets : targets
    const denials = checkedTargets.map((target) => checkTarget(ruleOnPort, target, session, rules))
    const isAdmitted = denials.includes(undefined)
    return isAdmitted ? undefined : denials[0]
  }
  return { owner: ruleOnPort.route, isCertain, hasSameService, whyDenied }
}

function leadsToService({ backend }: RuleTarget, session: RequestSession): boolean {
  if (backend === undefined) return false
  const service = refOf(backend.service, 'Service')
  const ports = [backend.port.port, backend.port.name]
  // The last argument is the name that an Ingress gives to this backend, in case the session began on an Ingress.
  return ports.some((port) => isConnectedToService(session, service, `${service.namespace}-${service.name}-${port}`))
}
