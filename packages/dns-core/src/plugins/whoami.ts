// The `whoami` plugin: replies with the client's own address, port and protocol in the additional section.

import { noArguments } from '../chain/arity.ts'
import { definePlugin, type PluginDefinition } from '../chain/plugin-definition.ts'
import { replied } from '../message/outcome.ts'
import { addressRecord, srvRecord } from '../message/record.ts'
import { authoritativeReply } from '../message/reply.ts'

export const whoami: PluginDefinition<null> = definePlugin({
  name: 'whoami',
  summary: 'Tells clients their own address and port.',
  syntax: '',
  args: noArguments,
  properties: {},
  takesNoBlock: true,
  configure: () => null,
  create: () => ({
    handle(query) {
      // The address is reported in an A or AAAA record with TTL 0. Both records repeat the class of the query.
      const address = { ...addressRecord(query.name, 0, query.client.address), class: query.class }
      const transport = query.transport === 'udp' ? 'udp' : 'tcp'
      const owner = query.name === '.' ? `_${transport}.` : `_${transport}.${query.name}`
      // The port is reported in an SRV record named `_udp.NAME` or `_tcp.NAME`, with TTL 0, weight 0 and target `.`.
      const port = { ...srvRecord(owner, 0, 0, query.client.port, '.'), class: query.class }
      // The answer section is empty.
      return replied(authoritativeReply([], [address, port]))
    },
  }),
})
