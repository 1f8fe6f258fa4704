// Pairs a workload that only the new side has with its *predecessor*: a workload that only the old side has, and that
// was behind the same Service or had the same name or labels. Failing that, it had the same name in another namespace.
// So a workload is compared across a rename, a change of kind or a move.

import { keyOf, printRef } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { digestOf, leafDigests } from '../../input/digest.ts'
import type { Input } from '../../input/input.ts'
import type { KnownPod } from '../../input/known-pods.ts'
import { podIndex } from '../../input/pod-index.ts'
import type { WorkloadSides } from './pod-classes.ts'
import { workloadIndexOf } from './workloads.ts'

const specDigestsOf = memoizeByIdentity((spec: object) => leafDigests(spec))

/** Maps the name of each workload that has a predecessor, such as `StatefulSet shop/web`, to the predecessor's. */
export const predecessorsOf: (before: Input) => (after: Input) => ReadonlyMap<string, string> = memoizeByIdentity(
  (before: Input) =>
    memoizeByIdentity((after: Input) => {
      const oldPlaces = placesOfWorkloadsOnlyIn(before, after)
      const removed = Map.groupBy(oldPlaces, ({ place }) => place)
      const moved = Map.groupBy(oldPlaces, ({ pod }): string | undefined => pod.ref.name)
      const added = Map.groupBy(placesOfWorkloadsOnlyIn(after, before), ({ name }) => name)
      return new Map(
        [...added].flatMap(([name, places]) => {
          const labels = Object.entries(places[0]?.pod.labels ?? {})
          const fields = Object.entries(specDigestsOf(places[0]?.pod.spec ?? {}))
          const neighbours = places.flatMap(({ place }) => removed.get(place) ?? [])
          const candidates = (neighbours.length > 0 ? neighbours : (moved.get(places[0]?.pod.ref.name) ?? [])).map(
            ({ name, pod }) => ({
              name,
              equalLabels: labels.filter(([key, value]) => pod.labels[key] === value).length,
              equalFields: fields.filter(([path, digest]) => specDigestsOf(pod.spec)[path] === digest).length,
            }),
          )
          const [closest] = candidates.sort((a, b) => b.equalLabels - a.equalLabels || b.equalFields - a.equalFields)
          return closest ? [[name, closest.name] as const] : []
        }),
      )
    }),
)

/** Returns the workloads of both sides. The old side lists a predecessor under the name of its successor. */
export function workloadSidesOf([before, after]: readonly [Input, Input]): WorkloadSides {
  const oldIndex = workloadIndexOf(before)
  const podsByWorkload = new Map(oldIndex.podsByWorkload)
  for (const [name, predecessor] of predecessorsOf(before)(after)) {
    const pod = podsByWorkload.get(predecessor)
    if (pod !== undefined) podsByWorkload.set(name, pod)
  }
  return [{ ...oldIndex, podsByWorkload }, workloadIndexOf(after)]
}

/** A workload, with its `namespace/name`, its labels or a Service that selects it. */
interface Place {
  readonly place: string
  readonly name: string
  readonly pod: KnownPod
}

function placesOfWorkloadsOnlyIn({ objects, snapshot }: Input, other: Input): readonly Place[] {
  const otherNames = new Set(podIndex(other.objects).all.map(({ ref }) => printRef(ref)))
  const placesOf = (pods: readonly KnownPod[], place?: string): readonly Place[] =>
    pods
      .filter(({ ref }) => ref.kind !== 'Pod' && !otherNames.has(printRef(ref)))
      .map((pod) => ({ place: place ?? keyOf(pod.object), name: printRef(pod.ref), pod }))
  const pods = podIndex(objects)
  const byOwnName = placesOf(pods.all)
  if (byOwnName.length === 0) return []
  const byService = [...snapshot.services].flatMap((service) => {
    const matchLabels = service.spec?.selector ?? {}
    if (Object.keys(matchLabels).length === 0) return []
    return placesOf(pods.select(service.metadata?.namespace, { matchLabels }), `Service ${keyOf(service)}`)
  })
  const byLabels = byOwnName
    .filter(({ pod }) => Object.keys(pod.labels).length > 0)
    .map((one) => ({ ...one, place: digestOf([one.pod.namespace, one.pod.labels]) }))
  return [...byOwnName, ...byLabels, ...byService]
}
