// The `metadata` plugin: collects the labels that other plugins provide for each query, such as
// `kubernetes/client-namespace`, so that `log`, `rewrite`, `template` and `view` can read them.

import type { MetadataLabels, Plugin } from '../chain/plugin.ts'
import { definePlugin, type PluginDefinition } from '../chain/plugin-definition.ts'
import { foldName, longestZone, type Name } from '../message/name.ts'
import type { Query } from '../message/query.ts'
import { zonesOrBlock } from './shared/zone-arguments.ts'

export const metadata: PluginDefinition<{ readonly zones: readonly Name[] }> = definePlugin({
  name: 'metadata',
  summary: 'Makes labels of other plugins available to log, rewrite and template.',
  syntax: '[ZONES...]',
  args: { min: 0, max: Number.POSITIVE_INFINITY },
  properties: {},
  isOnce: true,
  configure: (input) => ({ zones: zonesOrBlock(input, input.directives[0]?.args ?? []) }),
  create({ zones }) {
    let sources: readonly Plugin[] = []
    const collect = (query: Query, labels: MetadataLabels): void => {
      if (longestZone(zones, foldName(query.name)) === undefined) return
      for (const source of sources) source.metadata?.(query, labels)
    }
    return {
      // Once all plugins of the block exist, remember those that provide labels.
      join(plugins) {
        const others = plugins.filter(({ name }) => name !== 'metadata')
        sources = others.flatMap(({ plugin }) => (plugin.metadata === undefined ? [] : [plugin]))
      },
      // The server calls this when it chooses a block, so that `view` can read labels before the chain runs.
      metadata: collect,
      // The plugin always calls the next one (`isWrapper`), and changes neither query nor reply. So the server may
      // bypass it with pre-encoded responses (`isTransparent`), and one pre-encoded NXDOMAIN may answer all names below
      // a suffix (`treatsAlike`).
      isTransparent: true,
      isWrapper: true,
      treatsAlike: () => true,
      handle(query, context) {
        collect(query, context.metadata)
        return context.next(query)
      },
    }
  },
})
