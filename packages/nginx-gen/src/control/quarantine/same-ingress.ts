// Decides whether an Ingress has changed.

import { deepEqual, type Ingress } from '@kubewire/kube-model'

/**
 * Reports whether two versions of an Ingress have the same spec and annotations. The status and other metadata are
 * ignored.
 */
export function isSameIngress(a: Ingress, b: Ingress): boolean {
  return deepEqual(a.spec, b.spec) && deepEqual(a.metadata?.annotations, b.metadata?.annotations)
}
