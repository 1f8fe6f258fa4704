// Helpers for table-driven tests of `explain`: a one-line summary of a diagnosis, and an input that looks like a live
// cluster.
import { type KubeObject, printRef } from '@kubewire/kube-model'
import { manifestObjects } from '@kubewire/kube-model/infer'
import type { Diagnosis } from '../engine/hop.ts'
import type { Input } from '../input/input.ts'
import { clusterInput } from '../input/to-input.ts'

/**
 * Summarizes a diagnosis as its verdict, such as `reaches`, followed by the object and field of its cause. Without a
 * cause, the names of the backends' Services or workloads follow instead. Omits the first `default/` namespace prefix.
 */
export function outcomeOf({ verdict, cause, backends = [] }: Diagnosis): string {
  const rest = cause
    ? [cause.object ? printRef(cause.object) : '', cause.field]
    : [...new Set(backends.map(({ service, workload }) => (service ?? workload)?.name))]
  return [verdict, ...rest].join(' ').replace('default/', '').replaceAll(/ +/g, ' ').trim()
}

/**
 * Returns the objects as a live cluster would have them. `manifestObjects` infers what manifests lack, such as
 * addresses, endpoints and IngressClasses. The inferred IngressClasses are dropped, because a cluster creates none.
 */
export function runningCluster(objects: readonly KubeObject[]): Input {
  const declaredObjects = new Set(objects.map(({ kind, metadata }) => `${kind} ${metadata?.name}`))
  return clusterInput(
    manifestObjects(objects).filter(
      ({ kind, metadata }) => kind !== 'IngressClass' || declaredObjects.has(`${kind} ${metadata?.name}`),
    ),
  )
}
