// Copies a snapshot of the cluster's objects so that it stops changing. The controller's snapshot is a live view of its
// informers. But when nginx rejects a configuration, the controller runs `nginx -t` on subsets of the objects to find
// the faulty ones (../sync/subset-renderer.ts), and all those runs must see the same objects.

import { type ClusterSnapshot, type KubeObject, type ObjectCollection, objectKey } from '@kubewire/kube-model'
import { collectionOf } from './collection-of.ts'

/**
 * Returns a copy of the snapshot that later changes to the cluster do not affect, except for Secrets. Those are fetched
 * on demand, so each is frozen only at its first `get`, and iterating over them shows the live collection.
 */
export function frozenSnapshot({ secrets, ...others }: ClusterSnapshot): ClusterSnapshot {
  const frozen = Object.entries(others).map(([kind, objects]) => [kind, collectionOf<KubeObject>(objects)])
  return { ...(Object.fromEntries(frozen) as typeof others), secrets: withCachedLookups(secrets) }
}

function withCachedLookups<T extends KubeObject>(collection: ObjectCollection<T>): ObjectCollection<T> {
  const cache = new Map<string, T | undefined>()
  return {
    size: collection.size,
    get: (name, namespace) => {
      const key = objectKey(namespace, name)
      if (!cache.has(key)) cache.set(key, collection.get(name, namespace))
      return cache.get(key)
    },
    [Symbol.iterator]: () => collection[Symbol.iterator](),
  }
}
