// Helpers for table-driven tests of `explain`: a one-line summary of a diagnosis, and an input that looks like a live
// cluster.
import { type KubeObject, printRef } from '@kubewire/kube-model'
import { manifestObjects } from '@kubewire/kube-model/infer'
import type { Diagnosis } from '../engine/hop.ts'
import type { Input } from '../input/input.ts'
import { clusterInput } from '../input/to-input.ts'

/**
 * Summarizes a diagnosis as `reaches` with the backends' Services, or as the verdict with the cause's object and field.
 * Omits the namespace `default`.
 */
export function outcomeOf({ verdict, cause, backends = [] }: Diagnosis): string {
  const rest = cause
    ? [cause.object ? printRef(cause.object) : '', cause.field]
    : [...new Set(backends.map(({ service, workload }) => (service ?? workload)?.name))]
  return [verdict, ...rest].join(' ').replace('default/', '').replaceAll(/ +/g, ' ').trim()
}

/**
 * Returns the objects as a live cluster would have them: with addresses and endpoints, but without an inferred
 * IngressClass.
 */
export function runningCluster(objects: readonly KubeObject[]): Input {
  const written = new Set(objects.map(({ kind, metadata }) => `${kind} ${metadata?.name}`))
  return clusterInput(
    manifestObjects(objects).filter(
      ({ kind, metadata }) => kind !== 'IngressClass' || written.has(`${kind} ${metadata?.name}`),
    ),
  )
}
