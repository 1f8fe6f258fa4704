// Sorts Ingresses in the order of precedence that the ingress controller uses, for the lint rule `tls-secret-conflict`.

import { creationTimeMs, type Ingress, type ObjectCollection, sortedObjects } from '@kubewire/kube-model'
import { compareIngresses } from '@kubewire/nginx-gen/internal'

/**
 * Returns the Ingresses, oldest first. Two Ingresses that both lack a creation timestamp, as in manifests, are sorted
 * by name.
 */
export function oldestFirst(ingresses: ObjectCollection<Ingress>): Ingress[] {
  return sortedObjects(ingresses).sort((a, b) => (creationTimeMs(a) || creationTimeMs(b) ? compareIngresses(a, b) : 0))
}
