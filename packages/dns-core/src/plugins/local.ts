// The `local` plugin: answers `localhost` names and the reverse zones of 0/8, 127/8 and 255/8 (RFC 6761, RFC 6303).

import { noArguments, oneArgument } from '../chain/arity.ts'
import { definePlugin, type PluginDefinition } from '../chain/plugin-definition.ts'
import { foldName, isUnder, type Name } from '../message/name.ts'
import { next, replied } from '../message/outcome.ts'
import { addressRecord, type DnsRecord, nameRecord } from '../message/record.ts'
import { rcode, rrClass, rrType, typeName } from '../message/record-types.ts'
import { emptyReply, type Reply } from '../message/reply.ts'

/** One week. */
const ttlSeconds = 604_800
const localZones = ['localhost.', '0.in-addr.arpa.', '127.in-addr.arpa.', '255.in-addr.arpa.']

export const local: PluginDefinition<{ readonly usesPrefix: boolean }> = definePlugin({
  name: 'local',
  summary: 'Answers localhost and the reverse names of 127.0.0.0/8.',
  syntax: '',
  args: noArguments,
  properties: {
    localhost_prefix: {
      ...oneArgument,
      syntax: 'on|off',
      summary: 'Whether localhost.NAME is one of these names; default on.',
    },
  },
  configure(input) {
    const tokens = input.directives.flatMap(({ block = [] }) => block.flatMap(({ args }) => args))
    for (const token of tokens) {
      if (token.text === 'on' || token.text === 'off') continue
      input.fail(`localhost_prefix expects 'on' or 'off', got ${JSON.stringify(token.text)}`, token)
    }
    return { usesPrefix: tokens.at(-1)?.text !== 'off' }
  },
  create: ({ usesPrefix }, ports) => ({
    handle(query) {
      const name = foldName(query.name)
      const isBelowLocalhost = name !== 'localhost.' && isUnder('localhost.', name)
      const isPrefixed = usesPrefix && name !== 'localhost.' && name.startsWith('localhost.')
      // Names such as `app.localhost.` and `localhost.example.org.` resolve to the loopback address. `localhost.`
      // itself is a zone apex with SOA and NS records, so `zoneReply` answers it.
      if (isBelowLocalhost || isPrefixed) {
        ports.metrics.add('coredns_local_localhost_requests_total', [])
        const { address } = query.client
        ports.log(
          'debug',
          `plugin/local: Intercepting localhost query for "${name}" ${typeName(query.type)}, from ${address}`,
        )
        return replied(localhostReply(query.name, query.type))
      }
      const zone = localZones.find((candidate) => isUnder(candidate, name))
      if (zone === undefined) return next
      const queryZone = query.name.slice(query.name.length - zone.length)
      return replied(zoneReply(query.name, name, zone, queryZone, query.type))
    },
    // This plugin does not change the answers of later plugins, so the server may resend stored copies of those answers
    // without calling it.
    isTransparent: true,
  }),
})

/** Answers A and AAAA with the loopback address, and any other type with NODATA: no answer, and an SOA as authority. */
function localhostReply(owner: Name, type: number): Reply {
  if (type === rrType.A) return { ...emptyReply, answer: [addressRecord(owner, ttlSeconds, '127.0.0.1')] }
  if (type === rrType.AAAA) return { ...emptyReply, answer: [addressRecord(owner, ttlSeconds, '::1')] }
  return { ...emptyReply, authority: [soa(owner)] }
}

/**
 * Answers a name in one of `localZones`. Only the zone apexes and the reverse name of 127.0.0.1 exist.
 *
 * `name` and `zone` are in lower case, for comparisons. `owner` and `queryZone` are the same two names in the letter
 * case of the query, for the records.
 */
function zoneReply(owner: Name, name: Name, zone: Name, queryZone: Name, type: number): Reply {
  if (name === zone) {
    if (type === rrType.SOA) return { ...emptyReply, answer: [soa(owner)] }
    if (type === rrType.NS) {
      return { ...emptyReply, answer: [nameRecord(owner, rrType.NS, ttlSeconds, 'localhost.')] }
    }
    return zone === 'localhost.' ? localhostReply(owner, type) : { ...emptyReply, authority: [soa(owner)] }
  }
  if (name === '1.0.0.127.in-addr.arpa.') {
    if (type !== rrType.PTR) return { ...emptyReply, authority: [soa(queryZone)] }
    return { ...emptyReply, answer: [nameRecord(owner, rrType.PTR, ttlSeconds, 'localhost.')] }
  }
  return { ...emptyReply, rcode: rcode.NXDOMAIN, authority: [soa(queryZone)] }
}

function soa(owner: Name): DnsRecord {
  const times = { serial: 1, refreshSeconds: 0, retrySeconds: 0, expireSeconds: 0, minimumSeconds: ttlSeconds }
  const data = { kind: 'soa', mname: 'localhost.', rname: 'root.localhost.', ...times } as const
  return { name: owner, type: rrType.SOA, class: rrClass.IN, ttlSeconds, data }
}
