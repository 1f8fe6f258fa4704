// Tracks which stored objects own which, for the garbage collector in garbage.ts. An owner's dependents are the objects
// that name its uid in `metadata.ownerReferences`.

import { type ApiObject, textAt } from '@kubewire/kube-model/internal/api'
import type { StorageChange } from '../storage/collection.ts'
import { foregroundFinalizer, orphanFinalizer } from '../verbs/delete.ts'

/** Locates a stored object. `resource` is its collection, such as `pods`. `key` is `namespace/name` or `name`. */
export interface StorageRef {
  readonly resource: string
  readonly key: string
}

/** A change of one object. `before` is absent for a creation, and `after` for a deletion. */
type ObjectChange = Omit<StorageChange, 'version'>

/** The owners and dependents among the stored objects. */
interface OwnerIndex {
  /** Updates the index for a created, changed or deleted object. */
  trackChange(resource: string, change: ObjectChange): void
  dependentsOf(ownerUid: string): readonly StorageRef[]
  /** Returns the owner if it is terminating and has an orphan or foreground finalizer. */
  findTerminatingOwner(uid: string): StorageRef | undefined
  clear(): void
}

/**
 * Creates an empty index. It calls `enqueueOwner` when the garbage collector has work to do: an owner was deleted, or
 * is terminating and waits for its dependents, or one of the dependents that it waits for was deleted.
 */
export function createOwnerIndex(enqueueOwner: (uid: string) => void): OwnerIndex {
  // Maps an owner's uid to its dependents, which are keyed by resource and storage key.
  const dependents = new Map<string, Map<string, StorageRef>>()
  // The terminating owners that have an orphan or foreground finalizer, by uid.
  const terminatingOwners = new Map<string, StorageRef>()

  const trackAsDependent = (resource: string, { key, before, after }: ObjectChange): void => {
    const ref = { resource, key }
    for (const uid of ownerUidsOf(before)) {
      dependents.get(uid)?.delete(`${resource} ${key}`)
      if (dependents.get(uid)?.size === 0) dependents.delete(uid)
      // A terminating owner may have been waiting for this dependent to be deleted.
      if (!after && terminatingOwners.has(uid)) enqueueOwner(uid)
    }
    for (const uid of ownerUidsOf(after)) {
      dependents.set(uid, (dependents.get(uid) ?? new Map<string, StorageRef>()).set(`${resource} ${key}`, ref))
    }
  }

  const trackAsOwner = (resource: string, { key, before, after }: ObjectChange): void => {
    const { uid = '', finalizers = [], deletionTimestamp } = (after ?? before)?.metadata ?? {}
    const waitsForDependents = finalizers.includes(orphanFinalizer) || finalizers.includes(foregroundFinalizer)
    if (after && deletionTimestamp !== undefined && waitsForDependents) {
      terminatingOwners.set(uid, { resource, key })
      enqueueOwner(uid)
    } else terminatingOwners.delete(uid)
    if (!after && dependents.has(uid)) enqueueOwner(uid)
  }

  const trackChange = (resource: string, change: ObjectChange): void => {
    trackAsDependent(resource, change)
    trackAsOwner(resource, change)
  }

  return {
    trackChange,
    dependentsOf: (ownerUid) => [...(dependents.get(ownerUid)?.values() ?? [])],
    findTerminatingOwner: (uid) => terminatingOwners.get(uid),
    clear: () => {
      dependents.clear()
      terminatingOwners.clear()
    },
  }
}

function ownerUidsOf(object: ApiObject | undefined): string[] {
  return (object?.metadata.ownerReferences ?? []).map((owner) => textAt(owner, 'uid'))
}
