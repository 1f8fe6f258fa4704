// Computes the settings ("features") for one target (a backend with its filters) of a Gateway API rule, by combining
// those of the rule's own filters with those of its Gateway.
//
// A route can add to its Gateway's access rules but cannot override them. If nginx cannot apply both together, the
// target denies all requests. Redirects and ACME challenges are exempt from some rules.
//
// Features are the parsed values of Ingress annotations, by *family* (a group of related annotations). They include
// what the controller's ConfigMap sets, so `isSetExplicitly` tests whether a filter or policy names a key itself. A
// Gateway's *policy* is the annotations that its `parametersRef` applies to all its routes.

import type { ResolvedRule, RuleTarget } from '@kubewire/kube-model/gateway'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { basicAuth } from '../../../read/annotations/basic-auth.ts'
import { externalAuth } from '../../../read/annotations/external-auth.ts'
import { sourceRanges } from '../../../read/annotations/source-ranges.ts'
import { type Family, featureOf } from '../../../read/model/annotation.ts'
import type { GatewayPolicy } from '../../../read/model/gateway.ts'
import { isSetExplicitly } from '../../../read/model/gateway-keys.ts'
import type { FeatureValues } from '../../../read/model/location.ts'
import { isAcmeSolverRule, withAcmeExemptions } from '../acme/acme-exemptions.ts'
import {
  findAccessRuleConflict,
  routeFeaturesOf,
  satisfiesAny,
  type TargetContext,
} from '../conflicts/access-rule-conflicts.ts'
import { combinedRanges } from './combined-ranges.ts'

/** A rule's target, with the settings that it has on one Gateway. */
export interface EffectiveTarget {
  /** Has a `failure` if the access rules of the target and the Gateway cannot be combined. */
  readonly target: RuleTarget
  readonly features: FeatureValues
  /** Whether the target is exempt from an access rule because it only answers ACME challenges. */
  readonly isExempt: boolean
}

/** Combines the settings of a target with those of its Gateway. `namespace` is that of the target's route. */
export function resolveEffectiveTarget(
  context: TargetContext,
  namespace: string | undefined,
  rule: ResolvedRule,
  target: RuleTarget,
): EffectiveTarget {
  const { policy } = context
  const failure = findAccessRuleConflict(context, namespace, target)
  if (failure !== undefined) {
    const denyingTarget = { weight: target.weight, filters: target.filters, failure }
    // `context.features` is keyed by a rule's ExtensionRef filters. The key `''` has the settings of a rule without
    // any.
    return { target: denyingTarget, features: context.features[''] as FeatureValues, isExempt: false }
  }
  const routeFeatures = routeFeaturesOf(context, namespace, target)
  const combinedFeatures = policy === undefined ? routeFeatures : withGatewayPolicy(policy)(routeFeatures)
  const solvesChallenges = isAcmeSolverRule(rule, target)
  if (redirectsAfterAccessCheck(target.filters, combinedFeatures) && !solvesChallenges)
    return { target, features: withoutAuthentication(combinedFeatures), isExempt: false }
  // An ExternalAuth filter replaces the ConfigMap's `global-auth-url`.
  const features = target.filters.externalAuth === undefined ? combinedFeatures : withoutAuthUrl(combinedFeatures)
  if (!solvesChallenges) return { target, features, isExempt: false }
  // `withAcmeExemptions` returns the same object if there is no access rule to remove.
  const solverFeatures = withAcmeExemptions(context.settings)(features)
  return { target, features: solverFeatures, isExempt: solverFeatures !== features }
}

/**
 * Reports whether the target has a redirect that must wait for an access check. The check is either source ranges
 * without `satisfy: any`, or an ExternalAuth filter that precedes the redirect in the rule.
 */
export function redirectsAfterAccessCheck(
  { redirect, externalAuth: filter }: RuleTarget['filters'],
  features: FeatureValues,
): boolean {
  const { allowed, denied } = featureOf(features, sourceRanges)
  const hasRanges = allowed.length + denied.length > 0 && !satisfiesAny(features)
  // `before` has the filters that precede the ExternalAuth filter. A redirect that is not among them comes after it.
  const authenticatesFirst = filter !== undefined && filter.before?.redirect === undefined
  return redirect !== undefined && (hasRanges || authenticatesFirst)
}

/**
 * Removes authentication from a redirect's settings, so that a redirect to HTTPS does not first prompt for a password
 * over HTTP.
 */
const withoutAuthentication = memoizeByIdentity(
  (features: FeatureValues): FeatureValues => ({ ...withoutAuthUrl(features), [basicAuth.name]: undefined }),
)

/** Combines a route's settings with a Gateway's policy. It is curried, because each cache is keyed by one object. */
const withGatewayPolicy = memoizeByIdentity(({ features: gatewayFeatures }: GatewayPolicy) =>
  memoizeByIdentity((routeFeatures: FeatureValues): FeatureValues => {
    // The ConfigMap's `no-auth-locations` exempts paths from authentication. A route's author could match such a path
    // and rewrite it to a protected one, so `isMandatory` makes the Gateway's authentication ignore that setting.
    const mandatoryAuth = (key: string, family: Family<object | undefined>): FeatureValues =>
      isSetExplicitly(gatewayFeatures, key)
        ? { [family.name]: { ...featureOf(gatewayFeatures, family), isMandatory: true } }
        : {}
    // If the Gateway has no external authentication, for example because it opted out of `global-auth-url`, its routes
    // have none either, unless they configure it themselves.
    const dropsGlobalAuth =
      featureOf(gatewayFeatures, externalAuth) === undefined &&
      !isSetExplicitly(routeFeatures, 'auth-url', 'enable-global-auth')
    return {
      ...(dropsGlobalAuth ? withoutAuthUrl(routeFeatures) : routeFeatures),
      ...mandatoryAuth('auth-url', externalAuth),
      ...mandatoryAuth('auth-type', basicAuth),
      [sourceRanges.name]: combinedRanges(gatewayFeatures, routeFeatures),
    }
  }),
)

/**
 * Removes external authentication from the settings, for example because an ExternalAuth filter replaces
 * `global-auth-url`.
 */
export const withoutAuthUrl: (features: FeatureValues) => FeatureValues = memoizeByIdentity(
  (features: FeatureValues): FeatureValues =>
    featureOf(features, externalAuth) === undefined ? features : { ...features, [externalAuth.name]: undefined },
)
