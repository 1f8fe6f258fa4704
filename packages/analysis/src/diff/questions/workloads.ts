// The workloads and Service ports of one side, and which objects differ between two.

import { deepEqual, type KubeObject, printRef } from '@kubewire/kube-model'
import { type Callee, calleesOf, clientsOf } from '../../engine/connections.ts'
import { type Scene, sceneOf } from '../../engine/scene.ts'
import { nameOfObject } from '../../input/environments.ts'
import type { Input } from '../../input/input.ts'
import { oncePer } from '../../input/knows.ts'
import type { KnownPod } from '../../input/pod-index.ts'

/** The workloads and Service ports of one side, by name. */
export interface Workloads {
  readonly scene: Scene
  readonly clients: ReadonlyMap<string, KnownPod>
  readonly callees: ReadonlyMap<string, Callee>
}

/** Built once for each input. */
export const workloadsOf: (input: Input) => Workloads = oncePer((input: Input) => {
  const scene = sceneOf(input, {})
  return { scene, clients: clientsOf(scene), callees: calleesOf(scene) }
})

/** The workloads behind a Service port. Pods that are only assumed from its selector are known by their labels. */
export function endsOf({ ends }: Callee): readonly { readonly workload: string; readonly port: number }[] {
  return ends.flatMap(({ peer, port }) => {
    if (peer.kind !== 'pod') return []
    const { ref, namespace, labels } = peer.pod
    const isAssumed = ref.kind === 'Service'
    return { workload: isAssumed ? `Pods in ${namespace} with ${Object.entries(labels).sort()}` : printRef(ref), port }
  })
}

/** The objects of an input by `printRef`; of several definitions, the last. */
export const objectsByName: (input: Input) => ReadonlyMap<string, KubeObject> = oncePer(
  ({ objects }: Input) => new Map(objects.map((one) => [nameOfObject(one), one])),
)

const changedBetween = oncePer((before: Input) =>
  oncePer((after: Input): ReadonlyMap<string, KubeObject> => {
    const [old, now] = [objectsByName(before), objectsByName(after)]
    return new Map([...old, ...now].filter(([name]) => !deepEqual(old.get(name), now.get(name))))
  }),
)

/** The objects that are added, removed or changed, by `printRef`. */
export function differingObjects([before, after]: readonly [Input, Input]): ReadonlyMap<string, KubeObject> {
  return changedBetween(before)(after)
}

/** The parts that may hold Services and routes, and that only `input` has without rendering them. */
export function onlyUnrendered({ skipped = [] }: Input, other: Input): readonly string[] {
  const shared = new Set(other.skipped?.map(({ name, id = name }) => id))
  return skipped
    .filter(({ reason, digest }) => digest !== undefined && !['encrypted', 'not-manifest', 'field'].includes(reason))
    .map(({ name, id = name }) => id)
    .filter((id) => !shared.has(id))
}
