// Stores and indexes the Kubernetes objects that a custom DNS plugin watches. The plugin lists the kinds in its `watch`
// setting, defines indexes in its `create` function, and reads objects in `handle`, which answers a query.
// An object's `id` is its `namespace/name`, whereas a "key" is a value that an index function returned for it.
//
// The DNS server caches responses and must drop them when they may be outdated. The store therefore notifies its
// listeners when an object changes, but only if the plugin has read the kind or index that changed.
//
// A kind with `onlyFor: { kind, when }` is watched on demand: only while some object of that other kind satisfies
// `when`.

import { type KubeObject, objectKey } from '@kubewire/kube-model'
import { expectSynchronous } from '@kubewire/kube-model/internal'
import type { ClusterInputs } from '../chain/plugin.ts'
import type { ObjectSink } from '../chain/ports.ts'
import type { WatchedResource } from '../kube/cluster-view.ts'

/** The objects of the kinds in a plugin's `watch`. They are frozen, and follow the cluster. Read them in `handle`. */
export interface PluginCluster {
  get<T extends KubeObject = KubeObject>(kind: string, name: string, namespace?: string): T | undefined
  list<T extends KubeObject = KubeObject>(kind: string): readonly T[]
  /**
   * Defines an index, and must be called in `create`. The returned function finds the objects for which `keysOf`
   * returned the given key.
   */
  index<T extends KubeObject = KubeObject>(
    kind: string,
    keysOf: (object: T) => readonly string[],
  ): (key: string) => readonly T[]
}

/** Thrown when a plugin reads a kind before its initial list has arrived. */
export class NotSyncedError extends Error {}

type StartWatch = (resource: WatchedResource, sink: ObjectSink) => { close(): void }

/** The `PluginCluster` that a plugin sees, and the methods with which the server controls it. */
export interface PluginClusterReader extends ClusterInputs {
  readonly cluster: PluginCluster
  /** Starts the watches. Until then, indexes can be declared but nothing can be read. */
  start(watch: StartWatch): void
  close(): void
}

/** The objects and indexes of one watched kind. */
interface KindStore {
  readonly resource: WatchedResource
  readonly objects: Map<string, KubeObject>
  readonly indexes: ObjectIndex[]
  /** For a kind that is watched on demand: the IDs of the other kind's objects that satisfy `onlyFor.when`. */
  readonly neededBy: Set<string>
  watch?: { close(): void } | undefined
  hasSynced: boolean
  /** Whether the server stays unready until the initial list of this kind has arrived. */
  blocksReadiness: boolean
  /** Whether the plugin has called `get` or `list`. If so, a change to any object may affect its answers. */
  wasRead: boolean
}

interface ObjectIndex {
  readonly keysOf: (object: KubeObject) => readonly string[]
  readonly keysByObject: Map<string, readonly string[]>
  readonly objectsByKey: Map<string, Map<string, KubeObject>>
  /** Whether the plugin has queried this index. If so, a change to an indexed object may affect its answers. */
  wasRead: boolean
  /** Set once `keysOf` has returned a promise. Reading then throws it, because a block list would look empty. */
  error?: unknown
}

/**
 * Creates the store for one plugin. `onError` receives the exceptions of index functions, and the object is then
 * omitted from that index.
 */
export function createClusterReader(
  resources: readonly WatchedResource[],
  onError: (where: string, cause: unknown) => void,
): PluginClusterReader {
  const stores = resources.map(
    (resource): KindStore => ({
      resource,
      objects: new Map(),
      indexes: [],
      neededBy: new Set(),
      hasSynced: false,
      blocksReadiness: !resource.onlyFor,
      wasRead: false,
    }),
  )
  const listeners: (() => void)[] = []
  // Set by `start`, after the plugin's `create` has returned.
  let startWatch: StartWatch | undefined
  const isReady = (): boolean => stores.every((store) => store.hasSynced || !store.blocksReadiness)
  const storeOf = (kind: string): KindStore => {
    const store = stores.find(({ resource }) => resource.kind === kind)
    if (store === undefined) throw new Error(`expected a kind that is listed in watch, got ${JSON.stringify(kind)}`)
    return store
  }
  // Checks that a store can be read, and marks the store or index as read, so that its changes notify the listeners.
  const beginRead = (store: KindStore, readTarget: KindStore | ObjectIndex = store): KindStore => {
    if (startWatch === undefined) throw new Error('objects cannot be read in create; read them in handle')
    readTarget.wasRead = true
    if (!store.hasSynced) throw new NotSyncedError(`the ${store.resource.kind} objects have not been loaded`)
    return store
  }
  const notify = (): void => {
    for (const listener of listeners) listener()
  }
  // Starts or stops the watch of an `onlyFor` kind, depending on whether any object still requires it.
  const updateOnDemandWatch = (store: KindStore): void => {
    const isNeeded = store.neededBy.size > 0
    const isWatching = store.watch !== undefined
    if (isNeeded === isWatching) return
    store.watch?.close()
    // Delete the objects through the sink, so that the indexes and listeners follow.
    for (const id of store.objects.keys()) sinkOf(store).apply(id, undefined)
    // An on-demand watch delays readiness only during startup. A new object must not make a running server unready.
    store.blocksReadiness = isNeeded && !isReady()
    store.hasSynced = false
    store.watch = isNeeded ? startWatch?.(store.resource, sinkOf(store)) : undefined
  }
  // Returns the callbacks through which a watch updates a store. `apply` without an object is a deletion.
  const sinkOf = (store: KindStore): ObjectSink => ({
    apply(id, object) {
      if (object === undefined) store.objects.delete(id)
      else store.objects.set(id, deepFreeze(object))
      const report = (cause: unknown): void => onError(`${store.resource.kind} ${id}`, cause)
      const affectedIndexes = store.indexes.filter((index) => updateIndex(index, id, object, report))
      if (store.wasRead || affectedIndexes.some(({ wasRead }) => wasRead)) notify()
      // This object may start or stop requiring a kind that is watched on demand.
      for (const dependent of stores) {
        if (dependent.resource.onlyFor?.kind !== store.resource.kind) continue
        if (isNeededBy(dependent, object, report)) dependent.neededBy.add(id)
        else dependent.neededBy.delete(id)
        updateOnDemandWatch(dependent)
      }
    },
    // An on-demand kind that cannot be listed does not keep the server unready.
    markFailed() {
      if (store.resource.onlyFor) store.blocksReadiness = false
    },
    markSynced() {
      if (store.hasSynced) return
      store.hasSynced = true
      notify()
    },
  })
  return {
    cluster: {
      get: <T>(kind: string, name: string, namespace?: string) =>
        beginRead(storeOf(kind)).objects.get(objectKey(namespace, name)) as T | undefined,
      list: <T>(kind: string) => [...beginRead(storeOf(kind)).objects.values()] as T[],
      index<T>(kind: string, keysOf: (object: T) => readonly string[]) {
        if (startWatch !== undefined) throw new Error('an index can only be made in create')
        const store = storeOf(kind)
        const index = { keysOf, keysByObject: new Map(), objectsByKey: new Map(), wasRead: false } as ObjectIndex
        store.indexes.push(index)
        return (key: string) => {
          beginRead(store, index)
          if (index.error !== undefined) throw index.error
          return [...(index.objectsByKey.get(key)?.values() ?? [])] as T[]
        }
      },
    },
    start(watch) {
      startWatch = watch
      for (const store of stores) if (!store.resource.onlyFor) store.watch = watch(store.resource, sinkOf(store))
    },
    hasSynced: isReady,
    onChange: (listener) => void listeners.push(listener),
    close() {
      for (const { watch } of stores) watch?.close()
    },
  }
}

/** Reports whether `object` requires the on-demand kind of this store. An exception is reported, and counts as no. */
function isNeededBy(
  { resource }: KindStore,
  object: KubeObject | undefined,
  report: (cause: unknown) => void,
): boolean {
  try {
    return object !== undefined && expectSynchronous(resource.onlyFor?.when(object), 'onlyFor.when') === true
  } catch (cause) {
    report(cause)
    return false
  }
}

/** Re-indexes one object, and reports whether it is or was in the index. */
function updateIndex(
  index: ObjectIndex,
  id: string,
  object: KubeObject | undefined,
  report: (cause: unknown) => void,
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
    failIfAsynchronous(index, keys)
    if (keys.length > 0) keysByObject.set(id, keys)
    for (const key of keys) {
      const objects = objectsByKey.get(key) ?? new Map()
      objects.set(id, object)
      objectsByKey.set(key, objects)
    }
  } catch (cause) {
    report(cause)
  }
  return wasIndexed || keysByObject.has(id) || index.error !== undefined
}

function failIfAsynchronous(index: ObjectIndex, keys: readonly string[]): void {
  try {
    expectSynchronous(keys, 'keysOf', keys)
  } catch (error) {
    index.error = error
    throw error
  }
}

/** Freezes an object recursively, because plugins share the objects, even across reloads of the Corefile. */
function deepFreeze<T>(value: T): T {
  if (typeof value !== 'object' || value === null || Object.isFrozen(value)) return value
  for (const member of Object.values(value)) deepFreeze(member)
  return Object.freeze(value)
}
