// The `any` plugin: answers ANY queries with a single HINFO record instead of all records (RFC 8482).

import { noArguments } from '../chain/arity.ts'
import { definePlugin, type PluginDefinition } from '../chain/plugin-definition.ts'
import { next, replied } from '../message/outcome.ts'
import { rrClass, rrType } from '../message/record-types.ts'
import { emptyReply } from '../message/reply.ts'

export const any: PluginDefinition<null> = definePlugin({
  name: 'any',
  summary: 'Answers ANY queries with a short HINFO record.',
  syntax: '',
  args: noArguments,
  properties: {},
  takesNoBlock: true,
  configure: () => null,
  create: () => ({
    handle(query) {
      if (query.type !== rrType.ANY) return next
      const strings = ['ANY obsoleted', 'See RFC 8482']
      const data = { kind: 'text', strings } as const
      // The TTL is the number of the RFC.
      const answer = [{ name: query.name, type: rrType.HINFO, class: rrClass.IN, ttlSeconds: 8482, data }]
      return replied({ ...emptyReply, answer })
    },
    // The server may answer a repeated query from a stored response, without running the plugins. These two members say
    // that this plugin is safe to bypass: it never edits the replies of later plugins (`isTransparent`), and it handles
    // all names in the same way (`treatsAlike`).
    isTransparent: true,
    treatsAlike: () => true,
  }),
})
