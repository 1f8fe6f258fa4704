// The in-memory replacement for etcd: one collection per resource, and a single resourceVersion counter. It does not
// validate objects; the handlers in verbs/ do that before they write.

import { type ApiObject, storageKeyOf } from '@kubewire/kube-model/internal/api'
import { type Collection, createCollection, type StorageChange, type WritableCollection } from './collection.ts'

/** The server's objects. resourceVersions are numbers here, and decimal strings in the API. */
export interface Storage {
  /** Returns the latest resourceVersion. */
  currentVersion(): number
  /**
   * Returns the collection of a resource, such as `services` or `ingresses.networking.k8s.io`, creating it on first
   * use.
   */
  collection(resource: string): Collection
  /** Stores an object under a new version and returns it as stored. */
  put(resource: string, object: ApiObject): ApiObject
  /** Removes an object and returns it with the version of the deletion, or `undefined` if it did not exist. */
  remove(resource: string, key: string): ApiObject | undefined
  /** Deletes all objects of a resource, and then its collection. */
  dropCollection(resource: string): void
  /** Discards the history of changes, so that a watch or list at a version before the current one gets 410 Gone. */
  compact(): void
  /**
   * Restores the objects and the counter of an earlier version and discards the history, like an etcd restore. A
   * collection whose history does not reach back that far keeps its current objects. Subscribers see no changes.
   */
  rollBack(targetVersion: number): void
  /** Calls `listener` for each later change of any resource. Returns a function that unsubscribes. */
  subscribe(listener: (resource: string, change: StorageChange) => void): () => void
  /** Calls `listener` after each `rollBack`, so that it can rebuild state derived from the objects. */
  onRollBack(listener: () => void): () => void
  /**
   * Increments the counter without changing any object, to simulate unrelated writes such as kube-apiserver's own Lease
   * renewals.
   */
  incrementVersion(): void
}

/** Options of `createStorage`. */
export interface StorageOptions {
  /**
   * The initial version. It must exceed the values that have a special meaning to clients, such as 0. Defaults to 1000.
   */
  readonly firstVersion?: number
  /** The minimum number of changes kept for each resource. Defaults to 1000. */
  readonly historySize?: number
}

export function createStorage({ firstVersion = 1000, historySize = 1000 }: StorageOptions = {}): Storage {
  const collections = new Map<string, WritableCollection>()
  const rollBackListeners = new Set<() => void>()
  const listeners = new Set<(resource: string, change: StorageChange) => void>()
  let version = firstVersion
  const collection = (resource: string): WritableCollection => {
    const existing = collections.get(resource)
    if (existing) return existing
    const created = createCollection(version, historySize)
    created.subscribe((change) => {
      for (const listener of [...listeners]) listener(resource, change)
    })
    collections.set(resource, created)
    return created
  }
  return {
    currentVersion: () => version,
    collection,
    put: (resource, object) => {
      const key = storageKeyOf(object)
      const target = collection(resource)
      const before = target.get(key)
      version++
      const after = withResourceVersion(object, version)
      target.commit({ version, key, ...(before ? { before } : {}), after })
      return after
    },
    remove: (resource, key) => {
      const target = collection(resource)
      const before = target.get(key)
      if (!before) return undefined
      version++
      target.commit({ version, key, before })
      return withResourceVersion(before, version)
    },
    dropCollection: (resource) => {
      const target = collections.get(resource)
      for (const object of [...(target?.list() ?? [])]) {
        version++
        target?.commit({ version, key: storageKeyOf(object), before: object })
      }
      collections.delete(resource)
    },
    compact: () => {
      for (const target of collections.values()) target.compact(version)
    },
    rollBack: (targetVersion) => {
      // `listAtVersion` returns `undefined` if the history does not reach back that far.
      for (const target of collections.values())
        target.reset(target.listAtVersion(targetVersion) ?? target.list(), targetVersion)
      version = targetVersion
      for (const listener of [...rollBackListeners]) listener()
    },
    subscribe: (listener) => {
      listeners.add(listener)
      return () => listeners.delete(listener)
    },
    onRollBack: (listener) => {
      rollBackListeners.add(listener)
      return () => rollBackListeners.delete(listener)
    },
    incrementVersion: () => {
      version++
    },
  }
}

/**
 * Returns a copy of the object with the given resourceVersion. If the object had none, the new key is placed after
 * `name`, `namespace` and `uid`, where kube-apiserver prints it, instead of at the end of `metadata`.
 */
export function withResourceVersion(object: ApiObject, version: number): ApiObject {
  const { metadata } = object
  const result: ApiObject = { ...object, metadata: { ...metadata, resourceVersion: String(version) } }
  if (metadata.resourceVersion === undefined) result.metadata = withOrderedMetadataKeys(result.metadata)
  return result
}

const metadataKeyOrder = ['name', 'generateName', 'namespace', 'selfLink', 'uid', 'resourceVersion']

function withOrderedMetadataKeys(metadata: ApiObject['metadata']): ApiObject['metadata'] {
  const first = metadataKeyOrder.filter((key) => metadata[key] !== undefined).map((key) => [key, metadata[key]])
  return { ...Object.fromEntries(first), ...metadata }
}
