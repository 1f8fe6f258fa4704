// The state of one `cache` directive and the labels of its metrics, shared by the files of the plugin.

import type { Context } from '../../chain/plugin.ts'
import type { Ports } from '../../chain/ports.ts'
import type { CacheConfig } from './cache-config.ts'
import type { CacheStore } from './cache-store.ts'
import type { WatchingPlugin } from './watching-plugins.ts'

export interface CacheState {
  readonly config: CacheConfig
  readonly ports: Ports
  readonly store: CacheStore
  readonly zonesLabel: string
  /** The plugins of the block whose answers depend on cluster objects that they watch themselves. */
  watchingPlugins: readonly WatchingPlugin[]
}

export function metricLabels({ zonesLabel }: CacheState, { server }: Context): readonly string[] {
  return [server.server, zonesLabel, server.view]
}

export function cacheTypeLabels({ zonesLabel }: CacheState, { server }: Context, cacheType: string): readonly string[] {
  return [server.server, cacheType, zonesLabel, server.view]
}
