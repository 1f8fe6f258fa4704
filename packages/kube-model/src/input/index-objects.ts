// Builds a snapshot, which has one collection of objects for each kind, and finds the objects that differ between two
// collections. A kind whose objects are unchanged keeps its collection from the previous snapshot, so a caller can
// detect that with one identity comparison.

import { type KubeObject, keyOf, objectKey } from '../objects/meta.ts'
import { type ClusterSnapshot, type ObjectCollection, snapshotKinds } from '../snapshot.ts'

/**
 * Indexes objects by kind, namespace and name. `snapshotKinds` names the collection of each kind, such as `services`
 * for Service. Other kinds, including those of the Gateway API, are ignored. No two objects of a kind may have the same
 * namespace and name.
 *
 * @param before - the previous snapshot, whose unchanged collections are reused
 */
export function indexObjects(objects: readonly KubeObject[], before?: ClusterSnapshot): ClusterSnapshot {
  const byKind = Map.groupBy(objects, ({ kind }) => kind)
  const entries = Object.entries(snapshotKinds).map(([kind, name]) => {
    const list = byKind.get(kind) ?? []
    const previous = before?.[name]
    const isSame = previous?.size === list.length && [...previous].every((object, at) => object === list[at])
    return [name, isSame ? previous : buildCollection(list)]
  })
  return Object.fromEntries(entries)
}

/**
 * Builds an iterable collection with `size` and `get`. It is an array underneath, because callers copy collections, and
 * copying an array is many times faster than copying another iterable.
 */
function buildCollection(list: readonly KubeObject[]): ObjectCollection<KubeObject> {
  let byKey: ReadonlyMap<string, KubeObject> | undefined
  return Object.assign([...list], {
    size: list.length,
    get(name: string, namespace?: string) {
      byKey ??= new Map(list.map((object) => [keyOf(object), object]))
      return byKey.get(objectKey(namespace, name))
    },
  })
}

/** Compares two collections by object identity. An update puts the old version in `removed` and the new in `added`. */
export function changedObjects<T>(
  before: Iterable<T>,
  after: Iterable<T>,
): { readonly removed: T[]; readonly added: T[] } {
  if (before === after) return { removed: [], added: [] }
  const oldList = [...before]
  const newList = [...after]
  // First compare the lists position by position, which is fast if few objects differ.
  const removed = new Set<T>()
  const candidates: T[] = []
  for (let at = 0; at < oldList.length || at < newList.length; at++) {
    if (oldList[at] === newList[at]) continue
    if (at < oldList.length) removed.add(oldList[at] as T)
    if (at < newList.length) candidates.push(newList[at] as T)
  }
  const added: T[] = []
  for (const object of candidates) {
    // An object that is in both lists has only moved, so it is neither removed nor added.
    const hasMoved = removed.delete(object)
    if (!hasMoved) added.push(object)
  }
  return { removed: [...removed], added }
}
