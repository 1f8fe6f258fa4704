// A snapshot of objects that have been read. A kind whose objects are the same as before keeps its collection, so one
// comparison tells that nothing of it has changed.

import { groupBy } from '../group-by.ts'
import { type KubeObject, keyOf, objectKey } from '../objects/meta.ts'
import { type ClusterSnapshot, type ObjectCollection, snapshotKinds } from '../snapshot.ts'

/** No two objects of a kind may have the same name. Gateway API objects are left out. */
export function indexObjects(objects: readonly KubeObject[], before?: ClusterSnapshot): ClusterSnapshot {
  const byKind = groupBy(objects, ({ kind }) => kind)
  const entries = Object.entries(snapshotKinds).map(([kind, name]) => {
    const list = byKind.get(kind) ?? []
    const known = before?.[name]
    const isSame = known?.size === list.length && [...known].every((object, at) => object === list[at])
    return [name, isSame ? known : collectionOf(list)]
  })
  return Object.fromEntries(entries)
}

/** It is an array, which is copied many times faster than another iterable. */
function collectionOf(list: readonly KubeObject[]): ObjectCollection<KubeObject> {
  let byKey: ReadonlyMap<string, KubeObject> | undefined
  return Object.assign([...list], {
    size: list.length,
    get(name: string, namespace?: string) {
      byKey ??= new Map(list.map((object) => [keyOf(object), object]))
      return byKey.get(objectKey(namespace, name))
    },
  })
}

/** The objects that only one of two collections has, by identity. A changed object is in both lists. */
export function changedObjects<T>(
  before: Iterable<T>,
  after: Iterable<T>,
): { readonly gone: T[]; readonly added: T[] } {
  if (before === after) return { gone: [], added: [] }
  const [old, now] = [[...before], [...after]]
  const [gone, arrived] = [new Set<T>(), [] as T[]]
  for (let at = 0; at < old.length || at < now.length; at++) {
    if (old[at] === now[at]) continue
    if (at < old.length) gone.add(old[at] as T)
    if (at < now.length) arrived.push(now[at] as T)
  }
  const added = arrived.filter((object) => !gone.delete(object))
  return { gone: [...gone], added }
}
