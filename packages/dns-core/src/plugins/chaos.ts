// The `chaos` plugin: answers TXT queries of class CH (Chaos) for the server's version, authors and host name, such as
// `dig CH TXT version.bind` (RFC 4892). All other queries go to the next plugin.

import { anyArguments } from '../chain/arity.ts'
import { definePlugin, type PluginDefinition } from '../chain/plugin-definition.ts'
import { foldName } from '../message/name.ts'
import { next, replied } from '../message/outcome.ts'
import { rrClass, rrType } from '../message/record-types.ts'
import { emptyReply } from '../message/reply.ts'
import { Buffer } from '../wire/buffer.ts'

interface ChaosConfig {
  readonly version: string
  readonly authors: readonly string[]
}

export const chaos: PluginDefinition<ChaosConfig> = definePlugin({
  name: 'chaos',
  summary: 'Answers version.bind, authors.bind and hostname.bind in class CH.',
  syntax: '[VERSION] [AUTHORS...]',
  args: anyArguments,
  properties: {},
  configure(input) {
    const [version, ...authors] = input.directives[0]?.args.map((arg) => arg.text) ?? []
    return { version: version ?? 'CoreDNS-1.15.0', authors: authors.length === 0 ? ['kubewire'] : authors }
  },
  create: ({ version, authors }, ports) => ({
    handle(query) {
      if (query.class !== rrClass.CH || query.type !== rrType.TXT) return next
      const texts = textsOf(foldName(query.name), version, authors, ports.hostName())
      if (texts === undefined) return next
      const answer = texts.map((text) => {
        // A string in a TXT record holds at most 255 bytes (RFC 1035 §3.3), stored as one character per byte.
        const data = { kind: 'text', strings: [Buffer.from(text, 'utf8').toString('latin1', 0, 255)] } as const
        return { name: query.name, type: rrType.TXT, class: rrClass.CH, ttlSeconds: 0, data }
      })
      return replied({ ...emptyReply, answer })
    },
    // The server can answer a repeated query of class IN with stored response bytes, without running the plugins. This
    // plugin allows that, because it passes such queries on unchanged (`isTransparent`) for every name (`treatsAlike`).
    isTransparent: true,
    treatsAlike: () => true,
  }),
})

/** Returns the text of each TXT record for a lower-case name, or `undefined` if the plugin does not serve the name. */
function textsOf(
  name: string,
  version: string,
  authors: readonly string[],
  hostName: string,
): readonly string[] | undefined {
  switch (name) {
    case 'version.bind.':
    case 'version.server.':
      return [version]
    case 'authors.bind.':
      return authors
    case 'hostname.bind.':
    case 'id.server.':
      return [hostName]
    default:
      return undefined
  }
}
