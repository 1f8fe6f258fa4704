// Resolves the annotations of a single Ingress, for tools that need to know which Ingress a setting comes from.

import type { ClusterSnapshot, Ingress } from '@kubewire/kube-model'
import type { FeatureValues } from '../model/location.ts'
import type { Model } from '../model/model.ts'
import { readIngress } from './read-ingress.ts'

/**
 * Resolves the annotations of one Ingress in the same way as the translation that produced `model`.
 *
 * @param snapshot - the Secrets, ConfigMaps and Services that the annotations may refer to
 * @param model - supplies the ConfigMap settings and the options
 * @returns the values by annotation family name, as in `Location.features`
 */
export function ingressFeatures(ingress: Ingress, snapshot: ClusterSnapshot, model: Model): FeatureValues {
  const { settings, options } = model
  return readIngress(ingress, { snapshot, settings, options }).features
}
