// Decides which sources of plain manifests `kubewire init` proposes as one environment: those of which one refers to
// another's objects. Siblings are joined before their cousins, so `dev/services` joins `dev/workloads` first.

import { printObjectRef } from '@kubewire/analysis/internal'
import { deepEqual, groupBy, type KubeObject } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { pathOfSource } from './config.ts'
import type { EnvironmentSource } from './config-schema.ts'
import { isReferredTo, referencesOf } from './references.ts'

export interface PlainSource {
  readonly source: EnvironmentSource
  readonly objects: readonly KubeObject[]
}

/** Sources that are deployed together. */
type Group = readonly PlainSource[]

/** Returns the groups. A source is in several if its siblings define one object differently. */
export function joinSiblings(sources: readonly PlainSource[], depth = 0): readonly Group[] {
  if (sources.length <= 1) return sources.map((source) => [source])
  const segmentOf = ({ source }: PlainSource): string | undefined => pathOfSource(source).split('/')[depth]
  const groups = [...groupBy(sources, segmentOf)].flatMap(([segment, below]) =>
    segment === undefined ? below.map((source) => [source]) : joinSiblings(below, depth + 1),
  )
  const joined = groups.map((group) => [...new Set(deployedWith(group, groups).flat())])
  // Of equal groups, the first stays.
  const isRedundant = (group: Group, index: number): boolean =>
    joined.some((other, at) => (other.length > group.length || at < index) && group.every((one) => other.includes(one)))
  return joined.filter((group, index) => !isRedundant(group, index))
}

/** Returns `start` and the groups that are connected to it, except those among which a choice would be needed. */
function deployedWith(start: Group, groups: readonly Group[]): readonly Group[] {
  const compatible = connectedTo(
    start,
    groups.filter((other) => !conflicts(start)(other)),
  )
  return connectedTo(
    start,
    compatible.filter((group) => !compatible.some(conflicts(group))),
  )
}

function connectedTo(start: Group, groups: readonly Group[]): readonly Group[] {
  const found = new Set([start])
  for (const group of found)
    for (const other of groups)
      if (!found.has(other) && (refersTo(group)(other) || refersTo(other)(group))) found.add(other)
  return [...found]
}

const objectsOf = memoizeByIdentity(
  (group: Group) => new Map(group.flatMap(({ objects }) => objects).map((object) => [printObjectRef(object), object])),
)

const conflicts = memoizeByIdentity((group: Group) =>
  memoizeByIdentity((other: Group) =>
    [...objectsOf(group)].some(([key, object]) => !deepEqual(objectsOf(other).get(key) ?? object, object)),
  ),
)

/** A reference does not count if the group itself defines that object. */
const refersTo = memoizeByIdentity((group: Group) => {
  const references = [...objectsOf(group).values()].flatMap(referencesOf)
  const distinct = [...new Map(references.map((reference) => [JSON.stringify(reference), reference])).values()]
  return memoizeByIdentity((other: Group) =>
    [...objectsOf(other)].some(
      ([key, object]) => !objectsOf(group).has(key) && distinct.some((reference) => isReferredTo(object, reference)),
    ),
  )
})
