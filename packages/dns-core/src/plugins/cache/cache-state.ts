// The state of one `cache` directive and the labels of its metrics, shared by the files of the plugin.

import type { Context, ServerFacts } from '../../chain/plugin.ts'
import type { Ports } from '../../chain/ports.ts'
import type { CacheConfig } from './cache-config.ts'
import type { CacheStore, CacheType } from './cache-store.ts'
import type { WatchingPlugin } from './watching-plugins.ts'

export interface CacheState {
  readonly config: CacheConfig
  readonly ports: Ports
  readonly store: CacheStore
  readonly zonesLabel: string
  /** The plugins of the block whose answers depend on cluster objects that they watch themselves. */
  watchingPlugins: readonly WatchingPlugin[]
  /** The server that stored the latest item. Its labels are used for the size of the store and for evictions. */
  storedBy: ServerFacts | undefined
}

export function metricLabels({ zonesLabel }: CacheState, { server }: Context): readonly string[] {
  return [server.server, zonesLabel, server.view]
}

export function cacheTypeLabels(
  { zonesLabel }: CacheState,
  { server }: Pick<Context, 'server'>,
  cacheType: string,
): readonly string[] {
  return [server.server, cacheType, zonesLabel, server.view]
}

export function reportSize(state: CacheState, cacheType: CacheType): void {
  if (state.storedBy === undefined) return
  const labels = cacheTypeLabels(state, { server: state.storedBy }, cacheType)
  state.ports.metrics.set('coredns_cache_entries', labels, state.store.size(cacheType))
}

export function reportEviction(state: CacheState, cacheType: CacheType): void {
  if (state.storedBy === undefined) return
  state.ports.metrics.add(
    'coredns_cache_evictions_total',
    cacheTypeLabels(state, { server: state.storedBy }, cacheType),
  )
  reportSize(state, cacheType)
}
