// Checks whether one target (a backend with its filters) of an HTTPRoute or GRPCRoute rule still admits the client of a
// *session*: an open request, such as a gRPC stream.

import type { ObjectRef } from '@kubewire/kube-model'
import type { ResolvedRule, RuleTarget } from '@kubewire/kube-model/gateway'
import { resolveEffectiveTarget } from '../../generate/routing/gateway-entries/target-features.ts'
import { extensionRefKey } from '../../read/model/gateway-keys.ts'
import { printOwnerAndServices, type RequestSession } from '../../read/model/session.ts'
import { readProtections } from '../../read/protections/path-protections.ts'
import { checkClientAccess, type SessionDenial } from './refusal.ts'
import type { SessionRules } from './session-rules.ts'

/** A route's rule on one Gateway port, with the path of the match that selected it. */
export interface RuleOnPort {
  readonly route: ObjectRef
  readonly rule: ResolvedRule
  readonly path: string
  readonly port: NonNullable<ReturnType<SessionRules['gatewayPortOf']>>
}

/** The key under which the settings of a rule without ExtensionRef filters are looked up. */
const noFiltersKey = ''

/** Returns why a target would deny the session's client, or `undefined` if it admits the client. */
export function checkTarget(
  { route, rule, path, port }: RuleOnPort,
  target: RuleTarget,
  session: RequestSession,
  rules: SessionRules,
): SessionDenial | undefined {
  const requiresCertificate = port.clientValidation?.isOptional === false
  if (requiresCertificate && !session.hasVerifiedCertificate) return { cause: 'certificate', object: port.gateway }
  const settings = rules.settings()
  // *Features* are parsed settings, such as source ranges, in the same form as the annotations of an Ingress. `key`
  // identifies the target's ExtensionRef filters.
  const key = extensionRefKey(route.namespace, target.filters.extensions)
  const defaultFeatures = rules.extensionRefFeatures(noFiltersKey)
  const ruleFeatures = rules.extensionRefFeatures(key)
  // `deniesAllRoutes` is true if a protection in the main ConfigMap cannot be applied, so that all routes deny
  // requests.
  if (defaultFeatures === undefined || ruleFeatures === undefined || rules.deniesAllRoutes())
    return { cause: 'denied', object: route }
  const context = { features: { [noFiltersKey]: defaultFeatures, [key]: ruleFeatures }, policy: port.policy, settings }
  // `targetResult` has the features that apply to this target, and in `failure` the reason if it cannot be served.
  const targetResult = resolveEffectiveTarget(context, route.namespace, rule, target)
  // Deleting the session's Service also causes a `failure`, but must not end the session, just as losing all endpoints
  // does not. `printOwnerAndServices` formats the route and its Services as the key for `anyServiceExists`.
  if (
    targetResult.target.failure !== undefined &&
    rules.anyServiceExists(printOwnerAndServices(route, session.services))
  )
    return { cause: 'denied', object: route }
  const protections = readProtections({ features: targetResult.features, path, target }, settings)
  const denial = checkClientAccess(protections, session, route)
  if (denial !== undefined || !port.checksPeer) return denial
  return checkClientAccess(protections, { ...session, clientAddress: session.peerAddress }, route)
}
