// The `minimal` plugin: removes the authority and additional sections from positive answers.

import { definePlugin, type PluginDefinition } from '../chain/plugin-definition.ts'
import { replied, whenReady } from '../message/outcome.ts'
import { classifyReply } from './cache/cache-item.ts'

export const minimal: PluginDefinition<null> = definePlugin({
  name: 'minimal',
  summary: 'Drops authority and additional sections of positive answers.',
  syntax: '',
  args: { min: 0, max: 0 },
  properties: {},
  takesNoBlock: true,
  configure: () => null,
  create: () => ({
    handle(query, context) {
      return whenReady(context.next(query), (outcome) => {
        if (outcome.kind !== 'reply' || classifyReply(query, outcome.reply) !== 'success') return outcome
        // COMPAT: the reply's own OPT record is an additional record, so it is removed too.
        const { ednsOptions: _options, saysDnssecOk: _do, ednsSize: _size, ...rest } = outcome.reply
        return replied({ ...rest, authority: [], additional: [] })
      })
    },
  }),
})
