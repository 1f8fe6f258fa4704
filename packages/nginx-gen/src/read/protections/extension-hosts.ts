// An extension's protection of whole hosts is rendered with the locations of the Ingress that has the annotation. If it
// cannot be applied, those hosts answer 503, because other Ingresses on them would be served without it.

import type { Annotation } from '../model/annotation.ts'
import type { FeatureValues } from '../model/location.ts'

/** For an annotation of an extension. A misspelt `scope` counts as `ingress`, the stricter one. */
export function protectsHosts({ protective, scope }: Annotation<unknown>): boolean {
  return Boolean(protective) && scope !== 'location'
}

/** A special key in `FeatureValues`. It is `true` if the hosts of the Ingress answer 503. */
export const closesHostsFeature = 'closes-hosts'

export function closesHosts(features: FeatureValues): boolean {
  return features[closesHostsFeature] === true
}
