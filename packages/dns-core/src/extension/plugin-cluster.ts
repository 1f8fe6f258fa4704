// Stores and indexes the Kubernetes objects that a custom DNS plugin watches. The plugin lists the kinds in its `watch`
// setting, defines indexes in its `create` function, and reads objects in `handle`, which answers a query.
// start-plugin.ts creates one store for each plugin instance. An object's `id` is its `namespace/name`.
//
// The DNS server caches responses and must drop them when they may be outdated. The store therefore notifies its
// listeners when an object changes, but only if the plugin has read the kind or index that changed.
//
// A kind with `onlyFor: { kind, when }` is watched on demand: only while some object of that other kind satisfies
// `when`.

import { type KubeObject, objectKey } from '@kubewire/kube-model'
import type { ClusterInputs } from '../chain/plugin.ts'
import type { ObjectSink } from '../chain/ports.ts'
import type { WatchedResource } from '../kube/cluster-view.ts'
import { type ObjectIndex, updateIndex } from './object-index.ts'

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
export interface PluginObjectStore extends ClusterInputs {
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
  readonly requiringObjectIds: Set<string>
  watch?: { close(): void } | undefined
  hasSynced: boolean
  /** Whether the server stays unready until the initial list of this kind has arrived. */
  blocksReadiness: boolean
  /** Whether the plugin has called `get` or `list`. If so, a change to any object may affect its answers. */
  wasRead: boolean
}

/** The state of one `PluginObjectStore`. */
interface ObjectStoreState {
  readonly stores: readonly KindStore[]
  readonly listeners: (() => void)[]
  readonly onError: (objectLabel: string, cause: unknown) => void
  /** Set by `start`, after the plugin's `create` has returned. */
  startWatch: StartWatch | undefined
}

/**
 * Creates the store for one plugin. `onError` receives the exceptions of index functions, and the object is then
 * omitted from that index.
 */
export function createPluginObjectStore(
  resources: readonly WatchedResource[],
  onError: (objectLabel: string, cause: unknown) => void,
): PluginObjectStore {
  const stores = resources.map(createKindStore)
  const state: ObjectStoreState = { stores, listeners: [], onError, startWatch: undefined }
  return {
    cluster: createPluginCluster(state),
    start(watch) {
      state.startWatch = watch
      for (const store of stores) {
        if (!store.resource.onlyFor) store.watch = watch(store.resource, createSink(state, store))
      }
    },
    hasSynced: () => isReady(state),
    onChange: (listener) => void state.listeners.push(listener),
    close() {
      for (const { watch } of stores) watch?.close()
    },
  }
}

function createKindStore(resource: WatchedResource): KindStore {
  return {
    resource,
    objects: new Map(),
    indexes: [],
    requiringObjectIds: new Set(),
    hasSynced: false,
    blocksReadiness: !resource.onlyFor,
    wasRead: false,
  }
}

function isReady({ stores }: ObjectStoreState): boolean {
  return stores.every((store) => store.hasSynced || !store.blocksReadiness)
}

/** Returns the functions with which the plugin reads the objects. */
function createPluginCluster(state: ObjectStoreState): PluginCluster {
  return {
    get: <T>(kind: string, name: string, namespace?: string) =>
      beginRead(state, storeOf(state, kind)).objects.get(objectKey(namespace, name)) as T | undefined,
    list: <T>(kind: string) => [...beginRead(state, storeOf(state, kind)).objects.values()] as T[],
    index<T>(kind: string, keysOf: (object: T) => readonly string[]) {
      if (state.startWatch !== undefined) throw new Error('an index can only be made in create')
      const store = storeOf(state, kind)
      const index = { keysOf, keysByObject: new Map(), objectsByKey: new Map(), wasRead: false } as ObjectIndex
      store.indexes.push(index)
      return (key: string) => {
        beginRead(state, store, index)
        return [...(index.objectsByKey.get(key)?.values() ?? [])] as T[]
      }
    },
  }
}

function storeOf({ stores }: ObjectStoreState, kind: string): KindStore {
  const store = stores.find(({ resource }) => resource.kind === kind)
  if (store === undefined) throw new Error(`expected a kind that is listed in watch, got ${JSON.stringify(kind)}`)
  return store
}

/** Checks that a store can be read, and marks the store or index as read, so that its changes notify the listeners. */
function beginRead(state: ObjectStoreState, store: KindStore, readTarget: KindStore | ObjectIndex = store): KindStore {
  if (state.startWatch === undefined) throw new Error('objects cannot be read in create; read them in handle')
  readTarget.wasRead = true
  if (!store.hasSynced) throw new NotSyncedError(`the ${store.resource.kind} objects have not been loaded`)
  return store
}

/** Returns the callbacks through which a watch updates a store. */
function createSink(state: ObjectStoreState, store: KindStore): ObjectSink {
  return {
    apply: (id, object) => applyWatchEvent(state, store, id, object),
    // An on-demand kind that cannot be listed does not keep the server unready.
    markFailed() {
      if (store.resource.onlyFor) store.blocksReadiness = false
    },
    markSynced() {
      if (store.hasSynced) return
      store.hasSynced = true
      notifyListeners(state)
    },
  }
}

/** Stores an object, or deletes it if `object` is `undefined`. The indexes, listeners and on-demand watches follow. */
function applyWatchEvent(state: ObjectStoreState, store: KindStore, id: string, object: KubeObject | undefined): void {
  if (object === undefined) store.objects.delete(id)
  else store.objects.set(id, deepFreeze(object))
  const reportError = (cause: unknown): void => state.onError(`${store.resource.kind} ${id}`, cause)
  const affectedIndexes = store.indexes.filter((index) => updateIndex(index, id, object, reportError))
  if (store.wasRead || affectedIndexes.some(({ wasRead }) => wasRead)) notifyListeners(state)
  // This object may start or stop requiring a kind that is watched on demand.
  for (const onDemandStore of state.stores) {
    if (onDemandStore.resource.onlyFor?.kind !== store.resource.kind) continue
    if (isRequiredByObject(onDemandStore, object, reportError)) onDemandStore.requiringObjectIds.add(id)
    else onDemandStore.requiringObjectIds.delete(id)
    updateOnDemandWatch(state, onDemandStore)
  }
}

function notifyListeners({ listeners }: ObjectStoreState): void {
  for (const listener of listeners) listener()
}

/** Starts or stops the watch of an `onlyFor` kind, depending on whether any object still requires it. */
function updateOnDemandWatch(state: ObjectStoreState, store: KindStore): void {
  const isNeeded = store.requiringObjectIds.size > 0
  const isWatching = store.watch !== undefined
  if (isNeeded === isWatching) return
  store.watch?.close()
  for (const id of store.objects.keys()) applyWatchEvent(state, store, id, undefined)
  // An on-demand watch delays readiness only during startup. A new object must not make a running server unready.
  store.blocksReadiness = isNeeded && !isReady(state)
  store.hasSynced = false
  store.watch = isNeeded ? state.startWatch?.(store.resource, createSink(state, store)) : undefined
}

/** Reports whether `object` requires the on-demand kind of this store. An exception is reported, and counts as no. */
function isRequiredByObject(
  { resource }: KindStore,
  object: KubeObject | undefined,
  reportError: (cause: unknown) => void,
): boolean {
  try {
    return object !== undefined && resource.onlyFor?.when(object) === true
  } catch (cause) {
    reportError(cause)
    return false
  }
}

/** Freezes an object recursively, because plugins share the objects, even across reloads of the Corefile. */
function deepFreeze<T>(value: T): T {
  if (typeof value !== 'object' || value === null || Object.isFrozen(value)) return value
  for (const member of Object.values(value)) deepFreeze(member)
  return Object.freeze(value)
}
