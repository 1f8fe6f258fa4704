// The garbage collector, which the server runs in place of kube-controller-manager's. An object's dependents are the
// objects that name it in `metadata.ownerReferences`. What happens to them depends on how the owner is deleted:
//
// - By default, they are deleted after it, unless they have another owner.
// - With `Orphan` propagation, only their references are removed.
// - With `Foreground`, they are deleted first, even if they have another owner. The owner remains until all of them are
//   gone, whatever their `blockOwnerDeletion`.
//
// References to owners that never existed do not cause a deletion.

import { type ApiObject, type JsonObject, storageKey, storageKeyOf, textAt } from '@kubewire/kube-model/internal/api'
import type { ApiKind } from '../kinds/define-kind.ts'
import type { ServerState } from '../server-state.ts'
import { deleteObject, foregroundFinalizer, orphanFinalizer, removeFromStorage } from '../verbs/delete.ts'
import { createOwnerIndex, type StorageRef } from './owner-index.ts'

/** Starts the garbage collector and returns a function that stops it. */
export function runGarbageCollector(state: ServerState): () => void {
  // The uids of the deleted or terminating owners that are waiting to be processed. A zero-delay timer processes them.
  const queuedOwners = new Set<string>()
  let cancelTimer: (() => void) | undefined

  const processOwner = (uid: string): void => {
    const dependentRefs = owners.dependentsOf(uid)
    const owner = owners.findTerminatingOwner(uid)
    if (owner) finalizeOwner(state, owner, uid, dependentRefs)
    // A queued owner that is not waiting for its dependents is treated as deleted.
    else for (const ref of dependentRefs) deleteUnlessStillOwned(state, ref, uid)
  }
  const enqueueOwner = (uid: string): void => {
    queuedOwners.add(uid)
    cancelTimer ??= state.clock.after(0, () => {
      cancelTimer = undefined
      const uids = [...queuedOwners]
      queuedOwners.clear()
      for (const ownerUid of uids) processOwner(ownerUid)
    })
  }
  const owners = createOwnerIndex(enqueueOwner)
  // Rebuilds the index from the stored objects, at startup and after a simulated etcd restore (a rollback).
  const rebuildIndex = (): void => {
    owners.clear()
    for (const resource of new Set(state.kinds.all().map(({ collectionName }) => collectionName))) {
      const objects = state.storage.collection(resource).list()
      for (const object of objects) owners.trackChange(resource, { key: storageKeyOf(object), after: object })
    }
  }
  rebuildIndex()
  const stops = [state.storage.subscribe(owners.trackChange), state.storage.onRollBack(rebuildIndex)]
  return () => {
    cancelTimer?.()
    for (const stop of stops) stop()
  }
}

// Orphans or deletes the dependents of a terminating owner. Once none remain, it removes the owner's orphan or
// foreground finalizer.
function finalizeOwner(state: ServerState, owner: StorageRef, uid: string, dependentRefs: readonly StorageRef[]): void {
  const found = findObject(state, owner)
  if (!found) return
  const { kind, object } = found
  const finalizers = object.metadata.finalizers ?? []
  const isOrphaning = finalizers.includes(orphanFinalizer)
  for (const ref of dependentRefs) {
    if (isOrphaning) filterOwnerReferences(state, ref, (reference) => reference['uid'] !== uid)
    else deleteDependent(state, ref)
  }
  const hasDependents = !isOrphaning && dependentRefs.some((ref) => findObject(state, ref) !== undefined)
  if (hasDependents) return
  const { finalizers: _, ...metadata } = object.metadata
  const kept = finalizers.filter((finalizer) => finalizer !== orphanFinalizer && finalizer !== foregroundFinalizer)
  storeOrRemove(state, kind, { ...object, metadata: { ...metadata, ...(kept.length > 0 ? { finalizers: kept } : {}) } })
}

// Deletes a dependent of the deleted owner `uid`. A dependent that has another existing owner is kept, and only loses
// its references to owners that do not exist.
function deleteUnlessStillOwned(state: ServerState, ref: StorageRef, uid: string): void {
  const references = findObject(state, ref)?.object.metadata.ownerReferences ?? []
  // A storage key is `namespace/name`, or only the name for a cluster-scoped object.
  const namespace = ref.key.includes('/') ? (ref.key.split('/')[0] ?? '') : ''
  const isExistingOwner = (reference: JsonObject): boolean => {
    const kind = state.kinds.findByKind(textAt(reference, 'apiVersion'), textAt(reference, 'kind'))
    const key = storageKey(kind?.isNamespaced ? namespace : '', textAt(reference, 'name'))
    const owner = kind && state.storage.collection(kind.collectionName).get(key)
    return reference['uid'] !== uid && owner?.metadata.uid === reference['uid']
  }
  if (references.some(isExistingOwner)) filterOwnerReferences(state, ref, isExistingOwner)
  else deleteDependent(state, ref)
}

/** Removes an object's owner references, except those that `shouldKeep` accepts. */
function filterOwnerReferences(
  state: ServerState,
  ref: StorageRef,
  shouldKeep: (reference: JsonObject) => boolean,
): void {
  const found = findObject(state, ref)
  if (!found) return
  const { kind, object } = found
  const { ownerReferences = [], ...metadata } = object.metadata
  const kept = ownerReferences.filter(shouldKeep)
  storeOrRemove(state, kind, {
    ...object,
    metadata: { ...metadata, ...(kept.length > 0 ? { ownerReferences: kept } : {}) },
  })
}

function deleteDependent(state: ServerState, ref: StorageRef): void {
  const found = findObject(state, ref)
  if (!found || found.object.metadata.deletionTimestamp !== undefined) return
  const unsetOptions = { gracePeriodSeconds: undefined, uid: undefined, resourceVersion: undefined }
  deleteObject(state, found.kind, found.object, { ...unsetOptions, isDryRun: false, propagationPolicy: 'Background' })
}

function findObject(
  state: ServerState,
  { resource, key }: StorageRef,
): { readonly kind: ApiKind; readonly object: ApiObject } | undefined {
  const stored = state.storage.collection(resource).get(key)
  const kind = state.kinds.all().find(({ collectionName }) => collectionName === resource)
  return stored && kind && { kind, object: kind.fromStorage(stored) }
}

// Writes directly to storage without validation, so that an invalid object cannot block garbage collection. A
// terminating object without finalizers or grace period is removed.
function storeOrRemove(state: ServerState, kind: ApiKind, next: ApiObject): void {
  const { finalizers = [], deletionTimestamp, deletionGracePeriodSeconds = 0 } = next.metadata
  const isGone = deletionTimestamp !== undefined && finalizers.length === 0 && deletionGracePeriodSeconds === 0
  if (isGone) removeFromStorage(state, kind, next)
  else state.storage.put(kind.collectionName, kind.toStorage(next))
}
