// The order in which the ingress controller takes Ingresses.

import { creationTimeMs, type Ingress, type ObjectCollection, sortedObjects } from '@kubewire/kube-model'
import { compareIngresses } from '@kubewire/nginx-gen/internal'

/** Oldest first; objects of files have no creation time and keep the order of their names. */
export function oldestFirst(ingresses: ObjectCollection<Ingress>): Ingress[] {
  return sortedObjects(ingresses).sort((a, b) => (creationTimeMs(a) || creationTimeMs(b) ? compareIngresses(a, b) : 0))
}
