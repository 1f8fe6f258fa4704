// Tracks which cached replies depend on a plugin that watches its own cluster objects, such as k8s_gateway or a custom
// plugin. cache.ts evicts those replies when the objects change.

import type { NamedPlugin } from '../../chain/chain.ts'
import type { Name } from '../../message/name.ts'
import type { Query } from '../../message/query.ts'

/** A plugin in the cache's server block that watches cluster objects. */
export interface WatchingPlugin {
  /** The eviction key of the cache entries that depend on this plugin. */
  readonly evictionKey: string
  /** Reports whether the plugin may have handled the query, or the lookup of one of its CNAME targets. */
  mayAffect(query: Query, aliases: readonly Name[]): boolean
}

/**
 * Returns the block's plugins that watch objects, and calls `drop` with a plugin's eviction key whenever its answers
 * may have changed.
 */
export function subscribeToWatchingPlugins(
  plugins: readonly NamedPlugin[],
  drop: (evictionKey: string) => void,
): readonly WatchingPlugin[] {
  const cacheAt = plugins.findIndex(({ name }) => name === 'cache')
  return plugins.flatMap(({ name, plugin }, at): WatchingPlugin[] => {
    if (plugin.inputs === undefined) return []
    const isAfterCache = at > cacheAt
    const mayHandle = (query: Query): boolean => !plugin.ignores?.(query)
    const watchingPlugin: WatchingPlugin = {
      evictionKey: `plugin ${name}`,
      // Only a plugin after the cache sees the query itself. A CNAME target is looked up through the whole chain.
      mayAffect: (query, aliases) =>
        (isAfterCache && mayHandle(query)) || aliases.some((name) => mayHandle({ ...query, name })),
    }
    plugin.inputs.onChange(() => drop(watchingPlugin.evictionKey))
    return [watchingPlugin]
  })
}
