// What only coredns-ts provides to the built-in plugins.

import type { CacheMemory } from '../limits/cache-memory.ts'
import type { Ports } from './ports.ts'

export interface DaemonPorts extends Ports {
  /** The memory that the `cache` plugins of all server blocks share. It takes precedence over `cacheBytes`. */
  readonly cacheMemory?: CacheMemory
  /**
   * Like `exchange`, but waits until this configuration is being served, because a secondary queries the zone at once.
   * Without it, no NOTIFY is sent.
   */
  readonly exchangeNotify?: Ports['exchange']
  /** Takes a function that reports whether the plugin's last reload of a file failed. It is called for each scrape. */
  readonly addReloadCheck?: (isFailing: () => boolean) => void
}
