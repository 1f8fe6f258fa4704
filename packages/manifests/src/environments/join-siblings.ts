// Decides which sources of plain manifests `kubewire init` proposes as one environment: those of which one refers to
// another's objects. Siblings are joined before their cousins, so `dev/services` joins `dev/workloads` first.

import { printObjectRef } from '@kubewire/analysis/internal'
import { deepEqual, type KubeObject } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { pathOfSource } from './config.ts'
import type { EnvironmentSource } from './config-schema.ts'
import { isReferredTo, type Reference, referencesOf } from './references.ts'

export interface PlainSource {
  readonly source: EnvironmentSource
  readonly objects: readonly KubeObject[]
}

/** Sources that are deployed together. */
type Group = readonly PlainSource[]

/** Returns the groups. A source is in several if its siblings define one object differently. */
export function joinSiblings<Source extends PlainSource>(
  sources: readonly Source[],
  depth = 0,
): readonly (readonly Source[])[] {
  if (sources.length <= 1) return sources.map((source) => [source])
  const segmentOf = ({ source }: PlainSource): string | undefined => pathOfSource(source).split('/')[depth]
  const groups = [...Map.groupBy(sources, segmentOf)].flatMap(([segment, below]) =>
    segment === undefined ? below.map((source) => [source]) : joinSiblings(below, depth + 1),
  )
  const graph = buildGraph(groups)
  const joinedByGroup = new Map<Group, readonly Source[]>()
  for (const start of groups) {
    if (joinedByGroup.has(start)) continue
    const members = deployedWith(start, graph)
    const sourcesOfAll = [...new Set(groups.filter((group) => members.has(group)).flat())]
    // Without a conflict, every member gives the same result.
    for (const member of graph.conflicts.get(start)?.size ? [start] : members)
      if (!joinedByGroup.has(member)) joinedByGroup.set(member, sourcesOfAll)
  }
  const joined = [...new Set(groups.map((group) => joinedByGroup.get(group) ?? group))]
  const sets = joined.map((group) => new Set(group))
  // Of equal groups, the first stays.
  const isRedundant = (group: readonly Source[], index: number): boolean =>
    sets.some((other, at) => (other.size > group.length || at < index) && group.every((one) => other.has(one)))
  return joined.filter((group, index) => !isRedundant(group, index))
}

interface Graph {
  /** The groups that a group refers to, or that refer to it. */
  readonly neighbours: ReadonlyMap<Group, ReadonlySet<Group>>
  /** The groups that define one of a group's objects differently. */
  readonly conflicts: ReadonlyMap<Group, ReadonlySet<Group>>
}

function buildGraph(groups: readonly Group[]): Graph {
  const definitions = groups.flatMap((group) => [...objectsOf(group)].map(([key, object]) => ({ group, key, object })))
  const byKey = Map.groupBy(definitions, ({ key }) => key)
  const byName = Map.groupBy(definitions, ({ object }) => object.metadata?.name ?? '')
  const byNamespace = Map.groupBy(definitions, ({ object }) => object.metadata?.namespace || 'default')
  const byKind = Map.groupBy(definitions, ({ object }) => object.kind)
  const candidatesFor = ({ name, namespace, kind }: Reference): Readonly<typeof definitions> | undefined => {
    if (name !== undefined) return byName.get(name)
    if (namespace !== undefined) return byNamespace.get(namespace)
    return kind === undefined ? definitions : byKind.get(kind)
  }
  const neighbours = new Map(groups.map((group) => [group, new Set<Group>()]))
  const conflicts = new Map(groups.map((group) => [group, new Set<Group>()]))
  for (const { group, key, object } of definitions) {
    for (const other of byKey.get(key) ?? [])
      if (!deepEqual(other.object, object)) conflicts.get(group)?.add(other.group)
    for (const reference of referencesOf(object))
      for (const other of candidatesFor(reference) ?? []) {
        // A reference does not count if the group itself defines that object.
        if (objectsOf(group).has(other.key) || !isReferredTo(other.object, reference)) continue
        neighbours.get(group)?.add(other.group)
        neighbours.get(other.group)?.add(group)
      }
  }
  return { neighbours, conflicts }
}

/** Returns `start` and the groups that are connected to it, except those among which a choice would be needed. */
function deployedWith(start: Group, { neighbours, conflicts }: Graph): ReadonlySet<Group> {
  const connectedThrough = (isIncluded: (group: Group) => boolean): ReadonlySet<Group> => {
    const found = new Set([start])
    for (const group of found) for (const other of neighbours.get(group) ?? []) if (isIncluded(other)) found.add(other)
    return found
  }
  const compatible = connectedThrough((group) => !conflicts.get(start)?.has(group))
  return connectedThrough(
    (group) => compatible.has(group) && ![...(conflicts.get(group) ?? [])].some((other) => compatible.has(other)),
  )
}

const objectsOf = memoizeByIdentity(
  (group: Group) => new Map(group.flatMap(({ objects }) => objects).map((object) => [printObjectRef(object), object])),
)
