// Stores the objects of one resource, such as Services, and their recent changes, from which watches and paged lists
// are served. Only storage.ts writes to a collection. Stored objects are frozen.
//
// A key is `namespace/name`, or just the name of a cluster-scoped object. A version is a resourceVersion as a number.
// All collections share one version counter, so the versions within one collection can have gaps.

import { compareText } from '@kubewire/kube-model'
import { type ApiObject, freezeJson, storageKeyOf } from '@kubewire/kube-model/internal/api'
import { createSortedObjects } from './sorted-objects.ts'

/** One change. `after` is absent for a deletion, `before` for a creation. */
export interface StorageChange {
  readonly version: number
  readonly key: string
  readonly before?: ApiObject
  readonly after?: ApiObject
}

/** The read-only view of a resource's objects and history. */
export interface Collection {
  /**
   * The oldest version that can be listed or watched from. Older versions have expired. It starts at the creation of
   * the collection, advances when old changes are discarded, and is set again by `reset`.
   */
  readonly oldestVersion: number
  readonly size: number
  get(key: string): ApiObject | undefined
  /** Returns all objects in key order. The array is the collection's own, so copy it to keep it across a write. */
  list(): readonly ApiObject[]
  /** Returns a new array with the objects of one namespace, in key order. */
  listInNamespace(namespace: string): readonly ApiObject[]
  /**
   * Returns the objects at a past version in key order, or `undefined` if that version has expired. If nothing has
   * changed since then, the array is that of `list`.
   */
  listAtVersion(version: number): readonly ApiObject[] | undefined
  /** Returns the changes after a version, oldest first, or `undefined` if that version has expired. */
  changesAfter(version: number): readonly StorageChange[] | undefined
  /** Calls `listener` for each later change, in order. Returns a function that unsubscribes. */
  subscribe(listener: (change: StorageChange) => void): () => void
}

/** A collection with the write methods that storage.ts uses. */
export interface WritableCollection extends Collection {
  /** Applies a change, records it and notifies the listeners. Its version must exceed those already recorded. */
  commit(change: StorageChange): void
  /** Discards the changes up to and including `version`. */
  compact(version: number): void
  /** Replaces all objects without notifying listeners, and restarts the history at `version`. */
  reset(objects: readonly ApiObject[], version: number): void
}

/**
 * Creates an empty collection.
 *
 * @param startVersion - the current version; older ones count as expired
 * @param historySize - the number of changes to keep; the history is trimmed to this when it exceeds twice as many
 */
export function createCollection(startVersion: number, historySize: number): WritableCollection {
  const objects = new Map<string, ApiObject>()
  const listeners = new Set<(change: StorageChange) => void>()
  let history: StorageChange[] = []
  let oldest = startVersion
  // The same objects as in `objects`, kept in key order so that a list needs no sorting.
  const sorted = createSortedObjects()

  const changesAfter = (version: number): readonly StorageChange[] | undefined =>
    version < oldest ? undefined : history.slice(firstIndexAfter(history, version))

  return {
    get oldestVersion() {
      return oldest
    },
    get size() {
      return objects.size
    },
    get: (key) => objects.get(key),
    list: sorted.all,
    listInNamespace: (namespace) => sorted.startingWith(`${namespace}/`),
    listAtVersion: (version) => {
      const changes = changesAfter(version)
      return changes && (changes.length === 0 ? sorted.all() : sortByKey(objectsBeforeChanges(objects, changes)))
    },
    changesAfter,
    subscribe: (listener) => {
      listeners.add(listener)
      return () => listeners.delete(listener)
    },
    commit: (change) => {
      if (change.after) {
        objects.set(change.key, freezeJson(change.after))
        sorted.set(change.key, change.after)
      } else {
        objects.delete(change.key)
        sorted.delete(change.key)
      }
      history.push(change)
      // Trimming only at twice the size avoids copying the history on every write.
      if (history.length > historySize * 2) {
        history = history.slice(-historySize)
        // The version just before the first kept change can still be reconstructed.
        oldest = Math.max(oldest, (history[0]?.version ?? 1) - 1)
      }
      for (const listener of [...listeners]) listener(change)
    },
    compact: (version) => {
      history = history.filter((change) => change.version > version)
      oldest = Math.max(oldest, version)
    },
    reset: (next, version) => {
      // Copy first, because `next` may be the internal array that `sorted.clear` empties.
      const kept = [...next]
      objects.clear()
      sorted.clear()
      for (const object of kept) {
        objects.set(storageKeyOf(object), freezeJson(object))
        sorted.set(storageKeyOf(object), object)
      }
      history = []
      oldest = version
    },
  }
}

/** Returns the index of the first change that is newer than `version`. */
function firstIndexAfter(history: readonly StorageChange[], version: number): number {
  let low = 0
  let high = history.length
  while (low < high) {
    const middle = (low + high) >> 1
    if ((history[middle]?.version ?? 0) > version) high = middle
    else low = middle + 1
  }
  return low
}

/** Returns the objects as they were before `changes`. */
function objectsBeforeChanges(
  objects: ReadonlyMap<string, ApiObject>,
  changes: readonly StorageChange[],
): Map<string, ApiObject> {
  const earlier = new Map(objects)
  for (const { key, before } of [...changes].reverse()) {
    if (before) earlier.set(key, before)
    else earlier.delete(key)
  }
  return earlier
}

function sortByKey(objects: ReadonlyMap<string, ApiObject>): readonly ApiObject[] {
  const keyed = [...objects.values()].map((object) => [storageKeyOf(object), object] as const)
  return keyed.sort(([a], [b]) => compareText(a, b)).map(([, object]) => object)
}
