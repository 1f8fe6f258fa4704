// Computes the settings ("features") for one target (a backend with its filters) of a Gateway API rule, by combining
// those of the rule's own filters with those of its Gateway.
//
// A route can add to its Gateway's access rules but cannot override them. If nginx cannot apply both together, the
// target denies all requests. Redirects and ACME challenges are exempt from some rules; see `withoutAuthentication` and
// `withAcmeExemptions`.
//
// Features are the parsed values of Ingress annotations, by *family* (a group of related annotations). They include
// what the controller's ConfigMap sets, so `isSetExplicitly` tests whether a filter or policy names a key itself. A
// Gateway's *policy* is the annotations that its `parametersRef` applies to all its routes.
//
// `memoizeByIdentity` caches a function of one object. Functions of two objects are therefore curried, as in
// `underPolicy(policy)(features)`.

import { type Cidr, deepEqual } from '@kubewire/kube-model'
import type { ResolvedRule, RuleTarget } from '@kubewire/kube-model/gateway'
import { parseRanges } from '../../read/annotations/access-requirements.ts'
import { basicAuth } from '../../read/annotations/basic-auth.ts'
import { externalAuth } from '../../read/annotations/external-auth.ts'
import { type SourceRanges, sourceRanges } from '../../read/annotations/source-ranges.ts'
import { acmeChallengePath } from '../../read/claims/claims.ts'
import type { Settings } from '../../read/config-map/registry.ts'
import { type Family, featureOf } from '../../read/model/annotation.ts'
import { extensionRefKey, type GatewayModel, type GatewayPolicy, isSetExplicitly } from '../../read/model/gateway.ts'
import type { FeatureValues } from '../../read/model/location.ts'
import { memoizeByIdentity } from '../../read/model/once-per-object.ts'
import { explicitlyDeniedRanges, snippetConflictsWithAuth } from './gateway-snippets.ts'

/** The inputs of a target's settings that do not come from its route. */
export interface TargetContext extends Pick<GatewayModel, 'features'> {
  readonly policy: GatewayPolicy | undefined
  readonly settings: Settings
}

/** A rule's target, with the settings that it has on one Gateway. */
export interface EffectiveTarget {
  /** Has a `failure` if the access rules of the target and the Gateway cannot be combined. */
  readonly target: RuleTarget
  readonly features: FeatureValues
  /** Whether the target is exempt from an access rule because it only answers ACME challenges. */
  readonly isExempt: boolean
}

const allowKeys = ['allowlist-source-range', 'whitelist-source-range']
const accessKeys = [...allowKeys, 'denylist-source-range', 'auth-url', 'auth-type']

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

/**
 * Returns the reason why the access rules of a target and its Gateway cannot all be applied, or `undefined` if they
 * can. An nginx location supports only one check of each kind.
 */
export function findAccessRuleConflict(
  context: TargetContext,
  namespace: string | undefined,
  target: RuleTarget,
): string | undefined {
  const { policy, settings } = context
  const routeFeatures = routeFeaturesOf(context, namespace, target)
  const hasAuthFilter = target.filters.externalAuth !== undefined
  const routeExcludesFilter = isSetExplicitly(routeFeatures, 'auth-url') || satisfiesAny(routeFeatures)
  if (hasAuthFilter && routeExcludesFilter)
    return 'an ExternalAuth filter cannot be combined with auth-url or satisfy: any'
  if (hasAuthFilter && snippetConflictsWithAuth(settings))
    return "an ExternalAuth filter cannot be combined with satisfy, auth_request or access_by_lua in a snippet of the controller's ConfigMap"
  if (policy === undefined || !isSetExplicitly(policy.features, ...accessKeys)) return undefined
  return conflictWithPolicy(policy, routeFeatures, hasAuthFilter)
}

/** Returns how a route would replace or weaken the access rules of its Gateway, or `undefined` if it would not. */
function conflictWithPolicy(
  { source, features: gatewayFeatures }: GatewayPolicy,
  routeFeatures: FeatureValues,
  hasAuthFilter: boolean,
): string | undefined {
  const differs = (key: string, family: Family<unknown>): boolean =>
    isSetExplicitly(gatewayFeatures, key) &&
    isSetExplicitly(routeFeatures, key) &&
    !deepEqual(featureOf(gatewayFeatures, family), featureOf(routeFeatures, family))
  const filterConflicts = hasAuthFilter && isSetExplicitly(gatewayFeatures, 'auth-url')
  if (differs('auth-url', externalAuth) || filterConflicts)
    return `the Gateway has auth-url in ${source}, so a rule cannot have another external authentication`
  if (differs('auth-type', basicAuth))
    return `the Gateway has auth-type in ${source}, so a rule cannot have another basic authentication`
  const routeHasAccessRules = hasAuthFilter || isSetExplicitly(routeFeatures, ...accessKeys)
  if (satisfiesAny(gatewayFeatures) && routeHasAccessRules)
    return `the Gateway has satisfy: any in ${source}, which would let requests pass the access rules of the route`
  if (satisfiesAny(routeFeatures) && !satisfiesAny(gatewayFeatures))
    return `satisfy: any would let requests pass the Gateway's access rules in ${source}`
  return undefined
}

/** Returns the settings that the target's own ExtensionRef filters give, without the Gateway's policy. */
function routeFeaturesOf(
  { features }: TargetContext,
  namespace: string | undefined,
  { filters }: RuleTarget,
): FeatureValues {
  return features[extensionRefKey(namespace, filters.extensions)] as FeatureValues
}

function satisfiesAny(features: FeatureValues): boolean {
  return featureOf(features, sourceRanges).satisfy === 'any'
}

/** Returns a cached function that combines a route's settings with a Gateway's policy. */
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
 * Combines the source ranges of a Gateway and a route. A list on either one replaces that of the controller's
 * ConfigMap. If both have a list, both apply.
 */
function combinedRanges(gatewayFeatures: FeatureValues, routeFeatures: FeatureValues): SourceRanges {
  const gatewayRanges = featureOf(gatewayFeatures, sourceRanges)
  const routeRanges = featureOf(routeFeatures, sourceRanges)
  // `keys` are the annotations that set the list. `merge` is used if both the Gateway and the route set it.
  const combineList = (
    list: 'allowed' | 'denied',
    keys: readonly string[],
    merge: typeof intersectCidrs,
  ): readonly string[] => {
    if (!isSetExplicitly(gatewayFeatures, ...keys)) return routeRanges[list]
    return isSetExplicitly(routeFeatures, ...keys)
      ? [...new Set(merge(gatewayRanges[list], routeRanges[list]))].sort()
      : gatewayRanges[list]
  }
  const allowed = combineList('allowed', allowKeys, intersectCidrs)
  const denied = combineList('denied', ['denylist-source-range'], (a, b) => [...a, ...b])
  // An empty allow list would allow everyone, so an empty intersection must deny all addresses explicitly.
  const deniesAll = allowed.length === 0 && isSetExplicitly(gatewayFeatures, ...allowKeys)
  return {
    allowed,
    denied: deniesAll ? ['0.0.0.0/0', '::/0'] : denied,
    satisfy: isSetExplicitly(gatewayFeatures, ...accessKeys) ? gatewayRanges.satisfy : routeRanges.satisfy,
  }
}

/** Returns the CIDRs that both lists cover. It relies on the fact that two CIDRs are either disjoint or nested. */
function intersectCidrs(a: readonly string[], b: readonly string[]): readonly string[] {
  const ordered = [
    ...parseRanges(a).map((cidr) => ({ cidr, list: 'a', otherList: 'b' })),
    ...parseRanges(b).map((cidr) => ({ cidr, list: 'b', otherList: 'a' })),
  ].sort((x, y) => compareCidrs(x.cidr, y.cidr))
  // In this order, each CIDR comes after all those that contain it. So a CIDR is in the intersection if the current
  // outermost CIDR of the other list contains it.
  const outermost = new Map<string, Cidr>()
  const common: string[] = []
  for (const { cidr, list, otherList } of ordered) {
    // `container` came earlier in the order, so it does not start after `cidr`.
    const isInside = (container: Cidr | undefined): boolean =>
      container?.family === cidr.family && container.last >= cidr.last
    if (!isInside(outermost.get(list))) outermost.set(list, cidr)
    if (isInside(outermost.get(otherList))) common.push(cidr.text)
  }
  return common
}

/** Orders CIDRs by family, then by first address, then widest first. */
function compareCidrs(a: Cidr, b: Cidr): number {
  return a.family - b.family || Number(a.first - b.first) || a.bits - b.bits
}

/**
 * Removes external authentication from the settings, for example because an ExternalAuth filter replaces
 * `global-auth-url`.
 */
export const withoutAuthUrl: (features: FeatureValues) => FeatureValues = memoizeByIdentity(
  (features: FeatureValues): FeatureValues =>
    featureOf(features, externalAuth) === undefined ? features : { ...features, [externalAuth.name]: undefined },
)

/**
 * Reports whether a rule is a *solver*, which only forwards ACME HTTP-01 challenge paths. cert-manager exempts its
 * solver Ingress from source ranges by an annotation, but cannot do that for a route. A solver rule is therefore
 * recognized by its exact challenge paths, and by having no filter that changes or copies the request.
 */
function isAcmeSolverRule({ matches }: ResolvedRule, { filters }: RuleTarget): boolean {
  const { extensions, requestHeaders, mirrors, rewrite, externalAuth: filter } = filters
  if (extensions.length + requestHeaders.length + mirrors.length > 0) return false
  if (rewrite !== undefined || filter !== undefined) return false
  return matches.every(({ pathType, path }) => pathType === 'Exact' && acmeChallengePath.test(path))
}

/**
 * Returns a function that removes allow lists and the Gateway's authentication from a solver's settings. Whether the
 * ConfigMap's authentication applies is left to `no-auth-locations`.
 */
const withAcmeExemptions = memoizeByIdentity((settings: Settings) => {
  // If these snippets have `deny all`, the other ranges that they deny; otherwise `undefined`.
  const snippetDenials = explicitlyDeniedRanges([
    settings['http-snippet'],
    settings['server-snippet'],
    settings['location-snippet'],
  ])
  return memoizeByIdentity((features: FeatureValues): FeatureValues => {
    const { allowed, denied } = featureOf(features, sourceRanges)
    // `withGatewayPolicy` has marked the Gateway's authentication with `isMandatory`.
    const mandatoryAuthFamilies = [externalAuth, basicAuth].filter(
      (family) => featureOf<{ readonly isMandatory?: boolean } | undefined>(features, family)?.isMandatory,
    )
    if (allowed.length + mandatoryAuthFamilies.length === 0 && snippetDenials === undefined) return features
    // Only an explicit allow list overrides the `deny all` of a snippet.
    const ranges =
      snippetDenials === undefined
        ? { allowed: [], denied }
        : { allowed: ['0.0.0.0/0', '::/0'], denied: [...denied, ...snippetDenials] }
    return {
      ...features,
      ...Object.fromEntries(mandatoryAuthFamilies.map(({ name }) => [name, undefined])),
      [sourceRanges.name]: { ...ranges, satisfy: undefined },
    }
  })
})
