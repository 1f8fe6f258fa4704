// Tracks which cached replies depend on a plugin that watches its own cluster objects, such as k8s_gateway or a custom
// plugin. cache.ts evicts those replies when the objects change.

import type { NamedPlugin } from '../../chain/chain.ts'
import type { Name } from '../../message/name.ts'
import type { Query } from '../../message/query.ts'

/** A plugin in the cache's server block that watches cluster objects. */
export interface WatchingPlugin {
  /** The tag on the cache entries that depend on this plugin, by which they are evicted together. */
  readonly evictionKey: string
  /** Reports whether the plugin may have handled the query, or the lookup of one of its CNAME targets (`aliases`). */
  mayAffect(query: Query, aliases: readonly Name[]): boolean
}

/**
 * Returns the block's plugins that watch objects, and calls `drop` with a plugin's eviction key whenever its answers
 * may have changed. `plugins` must be in the order in which they handle a query.
 */
export function subscribeToWatchingPlugins(
  plugins: readonly NamedPlugin[],
  drop: (evictionKey: string) => void,
): readonly WatchingPlugin[] {
  const cacheAt = plugins.findIndex(({ name }) => name === 'cache')
  return plugins.flatMap(({ name, plugin }, at): WatchingPlugin[] => {
    // Only a plugin that watches objects has `inputs`.
    if (plugin.inputs === undefined) return []
    const isAfterCache = at > cacheAt
    const mayHandle = (query: Query): boolean => !plugin.ignores?.(query)
    const watchingPlugin: WatchingPlugin = {
      evictionKey: `plugin ${name}`,
      // The cache stores what later plugins return, so only those can have answered the query itself. Any plugin can
      // have answered for a CNAME target, because that lookup starts again at the first plugin.
      mayAffect: (query, aliases) =>
        (isAfterCache && mayHandle(query)) || aliases.some((name) => mayHandle({ ...query, name })),
    }
    plugin.inputs.onChange(() => drop(watchingPlugin.evictionKey))
    return [watchingPlugin]
  })
}
