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

function collectionOf(list: readonly KubeObject[]): ObjectCollection<KubeObject> {
  let byKey: ReadonlyMap<string, KubeObject> | undefined
  return {
    size: list.length,
    get(name, namespace) {
      byKey ??= new Map(list.map((object) => [keyOf(object), object]))
      return byKey.get(objectKey(namespace, name))
    },
    [Symbol.iterator]: () => list.values(),
  }
}

/** The objects that only one of two collections has, by identity. A changed object is in both lists. */
export function changedObjects<T>(
  before: Iterable<T>,
  after: Iterable<T>,
): { readonly gone: T[]; readonly added: T[] } {
  if (before === after) return { gone: [], added: [] }
  const [old, now] = [[...before], [...after]]
  const gone = new Set(old.filter((object, at) => object !== now[at]))
  const added = now.filter((object, at) => object !== old[at] && !gone.delete(object))
  return { gone: [...gone], added }
}
