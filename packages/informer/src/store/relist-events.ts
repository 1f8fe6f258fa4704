// Compares a completed list with the objects in an informer's cache, to find what was added, updated or deleted while
// no watch was open.

import { deepEqual, type KubeObject, type ObjectKey } from '@kubewire/kube-model'
import type { InformerEvent } from '../api/event.ts'

/**
 * Returns the events of a completed list: deletions first, then additions and updates in list order. `changedKeys` has
 * the keys of the listed objects that are new or changed, so `storedByKey` is scanned only if something was deleted.
 */
export function relistEvents<T extends KubeObject>(
  storedByKey: ReadonlyMap<ObjectKey, T>,
  listedByKey: ReadonlyMap<ObjectKey, T>,
  changedKeys: ReadonlySet<ObjectKey>,
  isInInitialList: boolean,
): InformerEvent<T>[] {
  const changes: InformerEvent<T>[] = []
  let additions = 0
  for (const key of changedKeys) {
    const object = listedByKey.get(key)
    const previous = storedByKey.get(key)
    if (object === undefined || previous === object) continue
    if (previous === undefined) {
      additions++
      changes.push({ type: 'added', key, object, isInInitialList })
    } else {
      const hasNewUid = isReplaced(previous, object)
      changes.push({ type: 'updated', key, object, previous, cause: 'relist', isReplaced: hasNewUid })
    }
  }
  // If the sizes add up, nothing was deleted.
  if (storedByKey.size + additions === listedByKey.size) return changes
  const deletions: InformerEvent<T>[] = []
  for (const [key, object] of storedByKey) {
    if (!listedByKey.has(key)) deletions.push({ type: 'deleted', key, object, isFinalStateUnknown: true })
  }
  return [...deletions, ...changes]
}

/**
 * Reports whether a listed object equals the stored one. `isHistoryUncertain` means that the server may have lost
 * history, as in an etcd restore.
 */
export function isSameState(before: KubeObject, after: KubeObject, isHistoryUncertain: boolean): boolean {
  const version = after.metadata?.resourceVersion
  if (before.metadata?.uid !== after.metadata?.uid || before.metadata?.resourceVersion !== version) return false
  // Compare the content if there are no resourceVersions, or if the server may have reused one after losing history.
  if (version === undefined || isHistoryUncertain) return deepEqual(before, after)
  return true
}

/** Reports whether the object was deleted and recreated under the same name. */
export function isReplaced(before: KubeObject, after: KubeObject): boolean {
  const oldUid = before.metadata?.uid
  const newUid = after.metadata?.uid
  return oldUid !== undefined && newUid !== undefined && oldUid !== newUid
}
