// The `bufsize` plugin: caps the UDP size that clients advertise (RFC 6891), to avoid IP fragmentation.

import { optionalArgument } from '../chain/arity.ts'
import { definePlugin, type PluginDefinition } from '../chain/plugin-definition.ts'
import { editReply, whenReady } from '../message/outcome.ts'
import { withMaxUdpSize } from '../message/query.ts'
import { parseIntegerOrError } from './shared/zone-arguments.ts'

/** The largest DNS message that fits the minimum IPv6 MTU: 1280 bytes, less 48 for the IPv6 and UDP headers. */
const defaultBytes = 1232

export const bufsize: PluginDefinition<{ readonly bytes: number }> = definePlugin({
  name: 'bufsize',
  summary: 'Lowers the advertised size of UDP replies.',
  syntax: '[SIZE]',
  args: optionalArgument,
  properties: {},
  configure(input) {
    const token = input.directives[0]?.args[0]
    if (token === undefined) return { bytes: defaultBytes }
    // `Atoi` selects the integer syntax of Go's strconv.Atoi. Invalid text yields an error string.
    const bytes = parseIntegerOrError(token.text, 'Atoi')
    if (typeof bytes === 'number' && bytes >= 512 && bytes <= 4096) return { bytes }
    // `fail` records the error and returns, so a configuration must still be returned.
    input.fail(`Wrong argument count or unexpected line ending after '${token.text}'`, token)
    return { bytes: defaultBytes }
  },
  create: ({ bytes }) => ({
    handle(query, context) {
      const cappedQuery = withMaxUdpSize(query, bytes)
      if (cappedQuery === query) return context.next(query)
      // The reply must also advertise and fit the lower size. So must the error reply that is built from a failure.
      return whenReady(context.next(cappedQuery), (outcome) => {
        if (outcome.kind === 'fail') return { ...outcome, udpSize: bytes }
        return editReply(outcome, (reply) => ({ ...reply, udpSize: bytes }))
      })
    },
    // `handle` always calls the next plugin.
    isWrapper: true,
    // It reads no records, so later plugins may leave them in wire format.
    acceptsEncoded: true,
    // The server can answer a repeated query with stored response bytes, without running the plugins. It then applies
    // `maxUdpBytes` itself, so it may skip this plugin for any query (`ignores`). It may also use one stored NXDOMAIN
    // for many names (`treatsAlike`).
    maxUdpBytes: bytes,
    ignores: () => true,
    treatsAlike: () => true,
  }),
})
