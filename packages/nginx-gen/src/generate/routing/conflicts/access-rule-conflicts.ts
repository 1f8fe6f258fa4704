// Finds access rules of a Gateway API *target* (a backendRef with its filters) that nginx cannot combine with each
// other or with those of the Gateway. Such a target denies all requests, and its route gets a status condition.
//
// `features` are the parsed values of Ingress annotations, by *family* (a group of related annotations). A route gets
// them from ExtensionRef filters, and a Gateway from its *policy* (`parametersRef`). They include what the controller's
// ConfigMap sets, so `isSetExplicitly` tests whether a filter or policy names a key itself.

import { deepEqual } from '@kubewire/kube-model'
import type { RuleTarget } from '@kubewire/kube-model/gateway'
import { basicAuth } from '../../../read/annotations/basic-auth.ts'
import { externalAuth } from '../../../read/annotations/external-auth.ts'
import { sourceRanges } from '../../../read/annotations/source-ranges.ts'
import type { Settings } from '../../../read/config-map/registry.ts'
import { type Family, featureOf } from '../../../read/model/annotation.ts'
import type { GatewayModel, GatewayPolicy } from '../../../read/model/gateway.ts'
import { extensionRefKey, isSetExplicitly } from '../../../read/model/gateway-keys.ts'
import type { FeatureValues } from '../../../read/model/location.ts'
import { snippetConflictsWithAuth } from '../gateway-conf/gateway-snippets.ts'

/** The inputs of a target's settings that do not come from its route. */
export interface TargetContext extends Pick<GatewayModel, 'features'> {
  readonly policy: GatewayPolicy | undefined
  readonly settings: Settings
}

/** The annotations that set an allow list, and all annotations that restrict access. */
export const allowKeys: readonly string[] = ['allowlist-source-range', 'whitelist-source-range']
export const accessKeys: readonly string[] = [...allowKeys, 'denylist-source-range', 'auth-url', 'auth-type']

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
export function routeFeaturesOf(
  { features }: TargetContext,
  namespace: string | undefined,
  { filters }: RuleTarget,
): FeatureValues {
  return features[extensionRefKey(namespace, filters.extensions)] as FeatureValues
}

/** Reports whether `satisfy: any` is set, with which passing one access check is enough. */
export function satisfiesAny(features: FeatureValues): boolean {
  return featureOf(features, sourceRanges).satisfy === 'any'
}
