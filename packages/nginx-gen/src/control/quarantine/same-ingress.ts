// When an Ingress counts as changed.

import { deepEqual, type Ingress } from '@kubewire/kube-model'

/** Whether two versions of an Ingress are the same to us: status and bookkeeping do not count. */
export function isSameIngress(a: Ingress, b: Ingress): boolean {
  return deepEqual(a.spec, b.spec) && deepEqual(a.metadata?.annotations, b.metadata?.annotations)
}
