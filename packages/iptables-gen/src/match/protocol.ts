// Prints, parses and simulates the iptables match `-p`, which accepts a protocol name or number.

import { defineMatch, type MatchDefinition, negationPrefix } from './define.ts'

/** `[!] -p PROTOCOL`. The protocol is stored in lower case. */
export interface ProtocolMatch {
  readonly kind: 'protocol'
  readonly negated?: boolean
  readonly protocol: string
}

export const protocolDefinition: MatchDefinition<ProtocolMatch> = defineMatch<ProtocolMatch>({
  kind: 'protocol',
  // `-p` tests the IP header and needs no `-m` module.
  syntax: 'header',
  modules: [],
  valueCountByOption: { '-p': 1 },
  print: (match) => `${negationPrefix(match.negated)}-p ${match.protocol}`,
  parse: ([option]) => {
    const name = option?.values[0]?.toLowerCase()
    if (name === undefined) return undefined
    return option?.negated ? { kind: 'protocol', negated: true, protocol: name } : { kind: 'protocol', protocol: name }
  },
  evaluate: (match, packet) => {
    const name = canonicalName(match.protocol)
    const matches = name === 'all' || name === canonicalName(packet.protocol)
    return match.negated ? !matches : matches
  },
  describe: (match) => `${match.negated ? 'not ' : ''}${match.protocol}`,
})

/** Maps IP protocol numbers and alternative names to one name for each protocol. iptables treats 0 as `all`. */
const aliases: ReadonlyMap<string, string> = new Map(
  Object.entries({
    0: 'all',
    ip: 'all',
    1: 'icmp',
    6: 'tcp',
    17: 'udp',
    58: 'ipv6-icmp',
    icmpv6: 'ipv6-icmp',
    132: 'sctp',
  }),
)

function canonicalName(text: string): string {
  return aliases.get(text) ?? text
}
