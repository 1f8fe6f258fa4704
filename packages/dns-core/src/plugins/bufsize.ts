// The `bufsize` plugin: caps the UDP size that clients advertise (RFC 6891), to avoid IP fragmentation.

import { definePlugin, type PluginDefinition } from '../chain/plugin-definition.ts'
import { editReply, whenReady } from '../message/outcome.ts'
import { withMaxUdpSize } from '../message/query.ts'
import { parseIntegerOrError } from './shared/zone-arguments.ts'

const defaultBytes = 1232

export const bufsize: PluginDefinition<{ readonly bytes: number }> = definePlugin({
  name: 'bufsize',
  summary: 'Lowers the advertised size of UDP replies.',
  syntax: '[SIZE]',
  args: { min: 0, max: 1 },
  properties: {},
  configure(input) {
    const token = input.directives[0]?.args[0]
    if (token === undefined) return { bytes: defaultBytes }
    const bytes = parseIntegerOrError(token.text, 'Atoi')
    if (typeof bytes === 'number' && bytes >= 512 && bytes <= 4096) return { bytes }
    input.fail(`Wrong argument count or unexpected line ending after '${token.text}'`, token)
    return { bytes: defaultBytes }
  },
  create: ({ bytes }) => ({
    handle(query, context) {
      const lowered = withMaxUdpSize(query, bytes)
      if (lowered === query) return context.next(query)
      return whenReady(context.next(lowered), (outcome) => {
        if (outcome.kind === 'fail') return { ...outcome, udpSize: bytes }
        return editReply(outcome, (reply) => ({ ...reply, udpSize: bytes }))
      })
    },
    isWrapper: true,
    acceptsEncoded: true,
    // The server applies `maxUdpBytes` itself when it sends a pre-encoded response. Such a response may therefore
    // bypass this plugin for any query (`ignores`) and any name (`treatsAlike`).
    maxUdpBytes: bytes,
    ignores: () => true,
    treatsAlike: () => true,
  }),
})
