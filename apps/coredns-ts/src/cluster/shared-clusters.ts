// Connections to API servers and the indexes that they feed. They belong to the process, so a reload that watches the
// same objects starts with all of them and sends the API server nothing.

import { readFileSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { type ClusterAccess, createZoneIndex, type Ports, type WatchRequest, type ZoneIndex } from '@kubewire/dns-core'
import type { ObjectSink, ObjectWatch, WatchedResource } from './watch-objects.ts'

/** How connections and watches are made. */
export interface ClusterMakers<C> {
  connect(access: ClusterAccess): Promise<C>
  watch(cluster: C, request: WatchRequest, index: ZoneIndex): { close(): void }
  watchObjects(cluster: C, resource: WatchedResource): ObjectWatch
}

/** What one configuration uses. A connection or a watch ends with its last lease. */
export interface ClusterLease extends Required<Pick<Ports, 'sharedIndex'>> {
  /** Must have resolved before `sharedIndex` or `watchObjects` is called with this access. */
  connect(access: ClusterAccess): Promise<void>
  watchObjects(access: ClusterAccess, resource: WatchedResource, sink: ObjectSink): { close(): void }
  close(): Promise<void>
}

type Listener = Parameters<ZoneIndex['onChange']>[0]

interface SharedIndex {
  readonly index: ZoneIndex
  readonly watch: { close(): void }
  /** The listeners of each plugin that uses it. */
  readonly users: Set<Listener[]>
}

interface Connection<C> {
  readonly key: string
  readonly cluster: C
  readonly indexes: Map<string, SharedIndex>
  readonly objectWatches: Map<string, ObjectWatch>
  leases: number
}

/** Returns the function that opens a lease. Only one `connect` may be under way at a time. */
export function shareClusters<C extends { close(): Promise<void> }>(makers: ClusterMakers<C>): () => ClusterLease {
  const connections = new Map<string, Connection<C>>()
  return () => {
    const held = new Map<string, Connection<C>>()
    const connectionOf = (access: ClusterAccess): Connection<C> => {
      const connection = held.get(JSON.stringify(access))
      if (connection === undefined) throw new Error('every plugin was connected before')
      return connection
    }
    return {
      async connect(access) {
        if (held.has(JSON.stringify(access))) return
        const key = JSON.stringify([access, credentialsOf(access)])
        const connection = connections.get(key) ?? {
          key,
          cluster: await makers.connect(access),
          indexes: new Map(),
          objectWatches: new Map(),
          leases: 0,
        }
        connection.leases++
        connections.set(key, connection)
        held.set(JSON.stringify(access), connection)
      },
      sharedIndex: (request, keepsZones) => useIndex(connectionOf(request.access), request, keepsZones, makers),
      watchObjects: (access, resource, sink) => useObjects(connectionOf(access), resource, sink, makers),
      async close() {
        const unused = [...held.values()].filter((connection) => --connection.leases === 0)
        held.clear()
        for (const { key } of unused) connections.delete(key)
        await Promise.all(unused.map(({ cluster }) => cluster.close()))
      },
    }
  }
}

function useIndex<C>(
  { cluster, indexes }: Connection<C>,
  request: WatchRequest,
  keepsZones: boolean,
  makers: ClusterMakers<C>,
): ReturnType<ClusterLease['sharedIndex']> {
  const key = JSON.stringify([request.kinds, keepsZones])
  const start = (): SharedIndex => {
    const index = createZoneIndex({ keepsZones })
    const users = new Set<Listener[]>()
    index.onChange((changed) => {
      for (const listeners of users) for (const listener of listeners) listener(changed)
    })
    return { index, users, watch: makers.watch(cluster, request, index) }
  }
  const shared = indexes.get(key) ?? start()
  const listeners: Listener[] = []
  indexes.set(key, shared)
  shared.users.add(listeners)
  return {
    index: { ...shared.index, onChange: (listener) => void listeners.push(listener) },
    close() {
      if (!shared.users.delete(listeners) || shared.users.size > 0) return
      indexes.delete(key)
      shared.watch.close()
    },
  }
}

function useObjects<C>(
  { cluster, objectWatches }: Connection<C>,
  resource: WatchedResource,
  sink: ObjectSink,
  makers: ClusterMakers<C>,
): { close(): void } {
  const key = JSON.stringify(resource)
  const watch = objectWatches.get(key) ?? makers.watchObjects(cluster, resource)
  objectWatches.set(key, watch)
  const unsubscribe = watch.subscribe(sink)
  return {
    close() {
      unsubscribe()
      if (watch.sinks.size > 0 || objectWatches.get(key) !== watch) return
      objectWatches.delete(key)
      watch.close()
    },
  }
}

/** The files that a connection reads only once. A reload after one of them has changed connects again. */
function credentialsOf({ kubeconfig, tls }: ClusterAccess): readonly string[] {
  if (kubeconfig === undefined) return Object.values(tls ?? {}).map(textOf)
  const text = textOf(kubeconfig.file)
  const files = text.match(/(?<=(?:certificate-authority|client-certificate|client-key)"?: *["']?)[^\s"',}]+/g) ?? []
  return [text, ...files.map((file) => textOf(resolve(dirname(kubeconfig.file), file)))]
}

function textOf(path: string): string {
  try {
    return readFileSync(path, 'latin1')
  } catch {
    // Connecting reports it.
    return ''
  }
}
