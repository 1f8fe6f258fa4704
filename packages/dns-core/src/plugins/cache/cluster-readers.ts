// Which cached responses depend on a plugin that reads the cluster, so that they can be dropped when its objects change.

import type { NamedPlugin } from '../../chain/chain.ts'
import type { Name } from '../../message/name.ts'
import type { Query } from '../../message/query.ts'

/** One such plugin in the cache's server block. */
export interface ClusterReader {
  /** What the cache files its entries under. */
  readonly subject: string
  /** Whether it may have seen the query, or one of the lookups that were made for it. */
  mayAffect(query: Query, aliases: readonly Name[]): boolean
}

/** Calls `drop` with a plugin's subject whenever its answers may have changed. */
export function followReaders(
  plugins: readonly NamedPlugin[],
  drop: (subject: string) => void,
): readonly ClusterReader[] {
  const cacheAt = plugins.findIndex(({ name }) => name === 'cache')
  return plugins.flatMap(({ name, plugin }, at): ClusterReader[] => {
    if (plugin.inputs === undefined) return []
    const sees = (query: Query): boolean => plugin.ignores?.(query) !== true
    const reader: ClusterReader = {
      subject: `plugin ${name}`,
      mayAffect: (query, aliases) => (at > cacheAt && sees(query)) || aliases.some((name) => sees({ ...query, name })),
    }
    plugin.inputs.onChange(() => drop(reader.subject))
    return [reader]
  })
}
