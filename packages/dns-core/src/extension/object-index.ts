// An index that a custom DNS plugin defines over the Kubernetes objects that it watches, such as Ingresses by host
// name. plugin-cluster.ts updates it on each watch event. An object's `id` is its `namespace/name`, whereas a "key" is
// a value by which the plugin looks objects up.

import type { KubeObject } from '@kubewire/kube-model'

/**
 * The objects of one kind, by the keys that `keysOf` returns for them. The inner maps and `keysByObject` are keyed by
 * the object's ID.
 */
export interface ObjectIndex {
  readonly keysOf: (object: KubeObject) => readonly string[]
  readonly keysByObject: Map<string, readonly string[]>
  readonly objectsByKey: Map<string, Map<string, KubeObject>>
  /** Whether the plugin has queried this index. If so, a change to an indexed object may affect its answers. */
  wasRead: boolean
}

/**
 * Re-indexes one object, or removes it if `object` is `undefined`. Reports whether it is or was in the index.
 * `reportError` receives an exception of `keysOf`.
 */
export function updateIndex(
  index: ObjectIndex,
  id: string,
  object: KubeObject | undefined,
  reportError: (cause: unknown) => void,
): boolean {
  const { keysByObject, objectsByKey } = index
  for (const key of keysByObject.get(id) ?? []) {
    objectsByKey.get(key)?.delete(id)
    if (objectsByKey.get(key)?.size === 0) objectsByKey.delete(key)
  }
  const wasIndexed = keysByObject.delete(id)
  if (object === undefined) return wasIndexed
  try {
    // A plugin in plain JavaScript may return a single key, or nothing.
    const keys = [index.keysOf(object) ?? []].flat()
    if (keys.length > 0) keysByObject.set(id, keys)
    for (const key of keys) {
      const objects = objectsByKey.get(key) ?? new Map()
      objects.set(id, object)
      objectsByKey.set(key, objects)
    }
  } catch (cause) {
    reportError(cause)
  }
  return wasIndexed || keysByObject.has(id)
}
