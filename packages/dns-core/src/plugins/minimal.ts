// The `minimal` plugin: removes the authority and additional sections from positive answers.

import { noArguments } from '../chain/arity.ts'
import { definePlugin, type PluginDefinition } from '../chain/plugin-definition.ts'
import { replied, whenReady } from '../message/outcome.ts'
import { classifyReply } from './cache/cache-item.ts'

export const minimal: PluginDefinition<null> = definePlugin({
  name: 'minimal',
  summary: 'Drops authority and additional sections of positive answers.',
  syntax: '',
  args: noArguments,
  properties: {},
  takesNoBlock: true,
  configure: () => null,
  create: () => ({
    handle(query, context) {
      // Run the later plugins, and edit their outcome, which may or may not be a promise.
      return whenReady(context.next(query), (outcome) => {
        // Negative answers, delegations and errors are not of the class `success`, and keep all their sections.
        if (outcome.kind !== 'reply' || classifyReply(query, outcome.reply) !== 'success') return outcome
        // COMPAT: CoreDNS also removes the OPT record that a later plugin attached, since it is in the additional
        // section. Here that record is stored in three separate fields, which are omitted from `rest`.
        const { ednsOptions: _options, saysDnssecOk: _do, ednsSize: _size, ...rest } = outcome.reply
        return replied({ ...rest, authority: [], additional: [] })
      })
    },
  }),
})
