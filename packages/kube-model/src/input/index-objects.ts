// Builds a snapshot from the result of `readObjects`, for the generators. A kind whose objects are unchanged keeps its
// collection from the previous snapshot, so a caller can detect that with one identity comparison.

import { groupBy } from '../group-by.ts'
import { type KubeObject, keyOf, objectKey } from '../objects/meta.ts'
import { type ClusterSnapshot, type ObjectCollection, snapshotKinds } from '../snapshot.ts'

/**
 * Indexes objects by kind and name, ignoring Gateway API objects. No two objects of a kind may have the same namespace
 * and name.
 *
 * @param before - the previous snapshot, whose unchanged collections are reused
 */
export function indexObjects(objects: readonly KubeObject[], before?: ClusterSnapshot): ClusterSnapshot {
  const byKind = groupBy(objects, ({ kind }) => kind)
  const entries = Object.entries(snapshotKinds).map(([kind, name]) => {
    const list = byKind.get(kind) ?? []
    const previous = before?.[name]
    const isSame = previous?.size === list.length && [...previous].every((object, at) => object === list[at])
    return [name, isSame ? previous : collectionOf(list)]
  })
  return Object.fromEntries(entries)
}

/**
 * Returns an array with `size` and `get` added, because copying an array is many times faster than copying another
 * iterable.
 */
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

/** Compares two collections by object identity. A changed object appears in both `gone` and `added`. */
export function changedObjects<T>(
  before: Iterable<T>,
  after: Iterable<T>,
): { readonly gone: T[]; readonly added: T[] } {
  if (before === after) return { gone: [], added: [] }
  const oldList = [...before]
  const newList = [...after]
  // First compare the lists position by position, which is fast if few objects differ.
  const gone = new Set<T>()
  const candidates: T[] = []
  for (let at = 0; at < oldList.length || at < newList.length; at++) {
    if (oldList[at] === newList[at]) continue
    if (at < oldList.length) gone.add(oldList[at] as T)
    if (at < newList.length) candidates.push(newList[at] as T)
  }
  const added: T[] = []
  for (const object of candidates) {
    // An object that is in both lists has only moved, so it is neither gone nor added.
    const hasMoved = gone.delete(object)
    if (!hasMoved) added.push(object)
  }
  return { gone: [...gone], added }
}
