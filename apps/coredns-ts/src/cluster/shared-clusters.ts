// Shares API server connections, watches and zone indexes (the DNS records derived from Services and endpoints) across
// Corefile reloads. Each loaded Corefile holds a counted reference to the ones that it uses, called a lease here (it is
// not a Kubernetes Lease). A reload takes its lease before the old one is closed, so if it watches the same objects, it
// starts with the existing data and sends no request to the API server.

import type { ClusterAccess, Ports, WatchRequest, ZoneIndex } from '@kubewire/dns-core'
import { createZoneIndex } from '@kubewire/dns-core/internal'
import { readCredentialFiles } from './credential-files.ts'
import type { ObjectWatch, PluginObjectSink, PluginResource } from './watch-objects.ts'

/** Factories for connections and watches. `C` is the type of a connection. */
export interface ClusterFactories<C> {
  connect(access: ClusterAccess): Promise<C>
  watchIntoIndex(cluster: C, request: WatchRequest, index: ZoneIndex): { close(): void }
  watchObjects(cluster: C, resource: PluginResource): ObjectWatch
}

/**
 * One configuration's reference to the shared connections and watches. Each of them is closed when its last user
 * releases it. `sharedIndex` gives a `kubernetes` plugin its zone index, and `watchObjects` sends the objects of one
 * resource to any other plugin.
 */
export interface ClusterLease extends Required<Pick<Ports, 'sharedIndex'>> {
  /**
   * Opens or reuses a connection. It must resolve before `sharedIndex` or `watchObjects` is called with the same
   * `access`: the Corefile's settings for the API server's address, credentials and rate limits.
   */
  connect(access: ClusterAccess): Promise<void>
  watchObjects(access: ClusterAccess, resource: PluginResource, sink: PluginObjectSink): { close(): void }
  /** Releases the connections only. Each index and watch is released by the `close` that was returned with it. */
  close(): Promise<void>
}

type IndexChangeListener = Parameters<ZoneIndex['onChange']>[0]

interface SharedIndex {
  readonly index: ZoneIndex
  readonly watch: { close(): void }
  /** The change listeners, in one array for each plugin that uses the index. */
  readonly listenerLists: Set<IndexChangeListener[]>
}

interface Connection<C> {
  /** The access settings and the contents of their credential files, as JSON. */
  readonly key: string
  readonly cluster: C
  /** The zone indexes, by what they watch. An index is in use while its `listenerLists` is not empty. */
  readonly indexes: Map<string, SharedIndex>
  /** The watches of other plugins, by resource. A watch is in use while its `sinks` is not empty. */
  readonly objectWatches: Map<string, ObjectWatch>
  /** The number of open leases that use this connection. */
  leaseCount: number
}

/** Returns a function that opens a new lease. Calls to `connect` must not overlap, even on different leases. */
export function createClusterLeaser<C extends { close(): Promise<void> }>(
  factories: ClusterFactories<C>,
): () => ClusterLease {
  // All open connections, keyed by access settings and credentials.
  const connections = new Map<string, Connection<C>>()
  return () => openLease(connections, factories)
}

function openLease<C extends { close(): Promise<void> }>(
  connections: Map<string, Connection<C>>,
  factories: ClusterFactories<C>,
): ClusterLease {
  // The connections of this lease, keyed by access settings only.
  const leasedConnections = new Map<string, Connection<C>>()
  const connectionOf = (access: ClusterAccess): Connection<C> => {
    const connection = leasedConnections.get(JSON.stringify(access))
    // A missing connection is a bug in the caller, which must call `connect` first.
    if (connection === undefined) throw new Error('every plugin was connected before')
    return connection
  }
  return {
    async connect(access) {
      const accessKey = JSON.stringify(access)
      if (leasedConnections.has(accessKey)) return
      // The key includes the credentials, so that a reload reconnects after they have changed.
      const key = JSON.stringify([access, readCredentialFiles(access)])
      const connection = connections.get(key) ?? {
        key,
        cluster: await factories.connect(access),
        indexes: new Map(),
        objectWatches: new Map(),
        leaseCount: 0,
      }
      connection.leaseCount++
      connections.set(key, connection)
      leasedConnections.set(accessKey, connection)
    },
    sharedIndex: (request, keepsZones) =>
      acquireSharedIndex(connectionOf(request.access), request, keepsZones, factories),
    watchObjects: (access, resource, sink) => subscribeToObjects(connectionOf(access), resource, sink, factories),
    async close() {
      for (const connection of leasedConnections.values()) connection.leaseCount--
      const unused = [...leasedConnections.values()].filter(({ leaseCount }) => leaseCount === 0)
      leasedConnections.clear()
      for (const { key } of unused) connections.delete(key)
      await Promise.all(unused.map(({ cluster }) => cluster.close()))
    },
  }
}

/**
 * Returns the connection's zone index for this request, and starts its watch if no other plugin uses the index yet.
 * `keepsZones` says whether the index stores the topology zones of endpoints.
 */
function acquireSharedIndex<C>(
  { cluster, indexes }: Connection<C>,
  request: WatchRequest,
  keepsZones: boolean,
  factories: ClusterFactories<C>,
): ReturnType<ClusterLease['sharedIndex']> {
  const key = JSON.stringify([request.kinds, keepsZones])
  const shared =
    indexes.get(key) ?? startSharedIndex(keepsZones, (index) => factories.watchIntoIndex(cluster, request, index))
  const listeners: IndexChangeListener[] = []
  indexes.set(key, shared)
  shared.listenerLists.add(listeners)
  return {
    // Collect this plugin's listeners separately, so that `close` can remove them from the shared index.
    index: { ...shared.index, onChange: (listener) => void listeners.push(listener) },
    close() {
      const wasOpen = shared.listenerLists.delete(listeners)
      const hasOtherUsers = shared.listenerLists.size > 0
      if (!wasOpen || hasOtherUsers) return
      indexes.delete(key)
      shared.watch.close()
    },
  }
}

// A function of its own, because a closure in `acquireSharedIndex` would keep the first plugin's listeners, and so its
// configuration, for as long as the index lives.
function startSharedIndex(keepsZones: boolean, startWatch: (index: ZoneIndex) => SharedIndex['watch']): SharedIndex {
  const index = createZoneIndex({ keepsZones })
  const listenerLists = new Set<IndexChangeListener[]>()
  index.onChange((changed) => {
    for (const listeners of listenerLists) for (const listener of listeners) listener(changed)
  })
  return { index, listenerLists, watch: startWatch(index) }
}

/**
 * Subscribes `sink` to the connection's watch of a resource, and starts the watch if the sink is its first subscriber.
 */
function subscribeToObjects<C>(
  { cluster, objectWatches }: Connection<C>,
  resource: PluginResource,
  sink: PluginObjectSink,
  factories: ClusterFactories<C>,
): { close(): void } {
  const key = JSON.stringify(resource)
  const watch = objectWatches.get(key) ?? factories.watchObjects(cluster, resource)
  objectWatches.set(key, watch)
  const unsubscribe = watch.subscribe(sink)
  return {
    close() {
      unsubscribe()
      const isOpen = objectWatches.get(key) === watch
      const hasOtherUsers = watch.sinks.size > 0
      if (!isOpen || hasOtherUsers) return
      objectWatches.delete(key)
      watch.close()
    },
  }
}
