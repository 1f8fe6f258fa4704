// A diagnosis in one line, for tables.
import { type KubeObject, printRef } from '@kubewire/kube-model'
import { manifestObjects } from '@kubewire/kube-model/infer'
import type { Diagnosis } from '../engine/hop.ts'
import type { Input } from '../input/input.ts'
import { clusterInput } from '../input/to-input.ts'

/** `reaches a b` with the backends' Services, or the verdict with the cause; the namespace `default` is omitted. */
export function outcomeOf({ verdict, cause, backends = [] }: Diagnosis): string {
  const rest = cause
    ? [cause.object ? printRef(cause.object) : '', cause.field]
    : [...new Set(backends.map(({ service, workload }) => (service ?? workload)?.name))]
  return [verdict, ...rest].join(' ').replace('default/', '').replaceAll(/ +/g, ' ').trim()
}

/** The objects as a running cluster would have them: with addresses and endpoints, but no assumed class. */
export function runningCluster(objects: readonly KubeObject[]): Input {
  const written = new Set(objects.map(({ kind, metadata }) => `${kind} ${metadata?.name}`))
  return clusterInput(
    manifestObjects(objects).filter(
      ({ kind, metadata }) => kind !== 'IngressClass' || written.has(`${kind} ${metadata?.name}`),
    ),
  )
}
