// Lookups that the comparisons of the `diff` command share. An input is the old or the new set of manifests. This file
// lists the workloads and Service ports of one input, and the objects and unrendered charts that differ between two.
// `memoizeByIdentity` caches a function's result by the identity of its argument.

import { deepEqual, type KubeObject, printRef } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { createExplainContext, type ExplainContext } from '../../engine/explain-context.ts'
import { buildCallees, type Callee, indexClientPods } from '../../engine/policy/connections.ts'
import { isAnalysedKind } from '../../input/api-versions.ts'
import { printObjectRef } from '../../input/environments.ts'
import type { Input } from '../../input/input.ts'
import type { KnownPod } from '../../input/known-pods.ts'

/** The workloads and Service ports of one input. */
export interface WorkloadIndex {
  /** The state with which connections in this input are simulated. */
  readonly context: ExplainContext
  /** A Pod that represents each workload, by a name such as `Deployment shop/web`. */
  readonly podsByWorkload: ReadonlyMap<string, KnownPod>
  /** Each Service port with its endpoints, by a key such as `Service shop/web TCP 80`. */
  readonly servicePortsByKey: ReadonlyMap<string, Callee>
}

/** Returns the workloads and Service ports of an input. The result is cached. */
export const workloadIndexOf: (input: Input) => WorkloadIndex = memoizeByIdentity((input: Input) => {
  const context = createExplainContext(input, {})
  return { context, podsByWorkload: indexClientPods(context), servicePortsByKey: buildCallees(context) }
})

/**
 * Returns the workloads behind a Service port, with their target ports. A Pod that is not in the input, but assumed
 * from the Service's selector, has the Service as its `ref`. It is named by its labels instead.
 */
export function workloadPortsOf({
  endpoints,
}: Callee): readonly { readonly workload: string; readonly port: number }[] {
  return endpoints.flatMap(({ peer, port }) => {
    if (peer.kind !== 'pod') return []
    const { ref, namespace, labels } = peer.pod
    const isAssumed = ref.kind === 'Service'
    return { workload: isAssumed ? `Pods in ${namespace} with ${Object.entries(labels).sort()}` : printRef(ref), port }
  })
}

/**
 * Returns the objects of an input, keyed by `Kind namespace/name`. If an object is defined several times, the last
 * definition is used. An object of another API that has the key of an analysed one gets its apiVersion appended.
 */
export const objectsByName: (input: Input) => ReadonlyMap<string, KubeObject> = memoizeByIdentity(
  ({ objects }: Input) => {
    const analysed = new Map(objects.filter(isAnalysedKind).map((one) => [printObjectRef(one), one]))
    const keyOf = (one: KubeObject, name = printObjectRef(one)): string =>
      analysed.has(name) ? `${name} of ${one.apiVersion}` : name
    return new Map([
      ...analysed,
      ...objects.flatMap((one) => (isAnalysedKind(one) ? [] : [[keyOf(one), one] as const])),
    ])
  },
)

const changedBetween = memoizeByIdentity((before: Input) =>
  memoizeByIdentity((after: Input): ReadonlyMap<string, KubeObject> => {
    const [oldObjects, newObjects] = [objectsByName(before), objectsByName(after)]
    return new Map(
      [...oldObjects, ...newObjects].filter(([name]) => !deepEqual(oldObjects.get(name), newObjects.get(name))),
    )
  }),
)

/** Returns the objects that were added, removed or changed (in their new form), keyed by `Kind namespace/name`. */
export function differingObjects([before, after]: readonly [Input, Input]): ReadonlyMap<string, KubeObject> {
  return changedBetween(before)(after)
}

/**
 * Returns the IDs of the unrendered parts, such as remote charts, that `input` has and `other` does not. They may
 * contain Services and routes.
 */
export function unrenderedOnlyIn({ skipped = [] }: Input, other: Input): readonly string[] {
  const idsInOther = new Set(other.skipped?.map(({ name, id = name }) => id))
  // Parts that were skipped for these reasons hide no Service or route. `field` means that only some fields of an
  // object were not rendered. A part without a `digest` cannot affect networking.
  const reasonsHidingNoObject = ['encrypted', 'not-manifest', 'field']
  return skipped
    .filter(({ reason, digest }) => digest !== undefined && !reasonsHidingNoObject.includes(reason))
    .map(({ name, id = name }) => id)
    .filter((id) => !idsInOther.has(id))
}
