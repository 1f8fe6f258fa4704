// The `nsid` plugin: adds the server's identifier to the reply if the query has the EDNS NSID option (RFC 5001).
// The identifier is the directive's arguments joined by spaces or, if there are none, the host name.

import { anyArguments } from '../chain/arity.ts'
import { definePlugin, type PluginDefinition } from '../chain/plugin-definition.ts'
import { editReply } from '../message/outcome.ts'

/** The EDNS option code of NSID. */
const nsidOption = 3

export const nsid: PluginDefinition<{ readonly data?: string }> = definePlugin({
  name: 'nsid',
  summary: 'Adds the server identifier when asked for it.',
  syntax: '[DATA]',
  args: anyArguments,
  properties: {},
  isOnce: true,
  configure(input) {
    const texts = input.directives[0]?.args.map((arg) => arg.text) ?? []
    return texts.length === 0 ? {} : { data: texts.join(' ') }
  },
  create(config, ports) {
    const data = new TextEncoder().encode(config.data ?? ports.hostName())
    return {
      handle(query, context) {
        const isRequested = query.edns?.options.some((option) => option.code === nsidOption) ?? false
        if (!isRequested) return context.next(query)
        return editReply(context.next(query), (reply) => ({
          ...reply,
          ednsOptions: [
            ...(reply.ednsOptions ?? []).filter(({ code }) => code !== nsidOption),
            { code: nsidOption, data },
          ],
          // COMPAT: if the reply has no OPT record yet (`ednsOptions` is undefined), the new one has the DO (DNSSEC OK)
          // bit set, as in CoreDNS. An existing OPT record keeps its DO bit.
          saysDnssecOk: reply.ednsOptions === undefined || reply.saysDnssecOk === true,
        }))
      },
    }
  },
})
