// Builds an `ObjectCollection` from plain objects, for snapshots that contain only part of the cluster.

import { type KubeObject, keyOf, type ObjectCollection, objectKey } from '@kubewire/kube-model'

/** Indexes the objects by namespace and name. Later changes to the iterable do not affect the result. */
export function collectionOf<T extends KubeObject>(objects: Iterable<T>): ObjectCollection<T> {
  const byKey = new Map(Array.from(objects, (object) => [keyOf(object), object] as const))
  return {
    size: byKey.size,
    get: (name, namespace) => byKey.get(objectKey(namespace, name)),
    [Symbol.iterator]: () => byKey.values(),
  }
}
