// The `metadata` plugin: collects the labels that other plugins provide for each query, such as
// `kubernetes/client-namespace`, so that `log`, `rewrite`, `template` and `view` can read them.

import { anyArguments } from '../chain/arity.ts'
import type { MetadataLabels, Plugin } from '../chain/plugin.ts'
import { definePlugin, type PluginDefinition } from '../chain/plugin-definition.ts'
import { foldName, longestZone, type Name } from '../message/name.ts'
import type { Query } from '../message/query.ts'
import { zonesOrBlock } from './shared/zone-arguments.ts'

export const metadata: PluginDefinition<{ readonly zones: readonly Name[] }> = definePlugin({
  name: 'metadata',
  summary: 'Makes labels of other plugins available to log, rewrite and template.',
  syntax: '[ZONES...]',
  args: anyArguments,
  properties: {},
  isOnce: true,
  configure: (input) => ({ zones: zonesOrBlock(input, input.directives[0]?.args ?? []) }),
  create({ zones }) {
    let labelProviders: readonly Plugin[] = []
    const collect = (query: Query, labels: MetadataLabels): void => {
      if (longestZone(zones, foldName(query.name)) === undefined) return
      for (const provider of labelProviders) provider.metadata?.(query, labels)
    }
    return {
      // Once all plugins of the block exist, remember those that provide labels.
      join(plugins) {
        const others = plugins.filter(({ name }) => name !== 'metadata')
        labelProviders = others.flatMap(({ plugin }) => (plugin.metadata === undefined ? [] : [plugin]))
      },
      // The server calls this while it chooses a server block, so that `view` can read labels before `handle` runs.
      metadata: collect,
      // The server can answer a repeated query with stored response bytes, without running the plugins. This plugin
      // allows that, because it changes neither the query nor the reply.
      isTransparent: true,
      // `handle` always calls the next plugin and returns its result.
      isWrapper: true,
      // No name gets special treatment, so one stored NXDOMAIN may answer for all names below a suffix.
      treatsAlike: () => true,
      handle(query, context) {
        collect(query, context.metadata)
        return context.next(query)
      },
    }
  },
})
