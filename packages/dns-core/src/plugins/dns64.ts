// The `dns64` plugin: synthesizes AAAA records from A records for IPv6-only clients (RFC 6147, with the address format
// of RFC 6052).

import { type Cidr, contains, ipOf, parseCidr, parseIp } from '@kubewire/kube-model'
import { noArguments, oneArgument, optionalArgument } from '../chain/arity.ts'
import { type ConfigureInput, definePlugin, type PluginDefinition } from '../chain/plugin-definition.ts'
import type { DirectiveToken } from '../corefile/directive.ts'
import { foldName } from '../message/name.ts'
import { failed, replied, whenReady } from '../message/outcome.ts'
import { type Query, withQuestion } from '../message/query.ts'
import type { DnsRecord } from '../message/record.ts'
import { rcode, rrClass, rrType } from '../message/record-types.ts'
import { emptyReply, type Reply } from '../message/reply.ts'

interface Dns64Config {
  readonly prefix: Cidr
  readonly translatesAll: boolean
  readonly allowsIpv4: boolean
}

const wellKnownPrefix = parseCidr('64:ff9b::/96') as Cidr

export const dns64: PluginDefinition<Dns64Config> = definePlugin({
  name: 'dns64',
  summary: 'Synthesizes AAAA records from A records.',
  syntax: '[PREFIX]',
  args: optionalArgument,
  properties: {
    prefix: { ...oneArgument, syntax: 'PREFIX', summary: 'Prefix of the addresses, default 64:ff9b::/96.' },
    translate_all: {
      ...noArguments,
      readsExtraArgumentAsProperty: true,
      syntax: '',
      summary: 'Synthesizes records even where AAAA records exist.',
    },
    allow_ipv4: {
      ...noArguments,
      readsExtraArgumentAsProperty: true,
      syntax: '',
      summary: 'Synthesizes records for IPv4 clients too.',
    },
  },
  configure(input) {
    const [directive] = input.directives
    const [prefixArg] = directive?.args ?? []
    // COMPAT: the block is ignored if the prefix is given as an argument.
    const lines = prefixArg === undefined ? (directive?.block ?? []) : []
    const has = (name: string): boolean => lines.some((line) => line.name.text === name)
    const token = prefixArg ?? lines.find((line) => line.name.text === 'prefix')?.args[0]
    return { prefix: prefixOf(input, token), translatesAll: has('translate_all'), allowsIpv4: has('allow_ipv4') }
  },
  create: (config, ports) => ({
    handle(query, context) {
      const isEligibleClient = config.allowsIpv4 || query.client.address.includes(':')
      if (!isEligibleClient || query.type !== rrType.AAAA || query.class !== rrClass.IN) return context.next(query)
      // `context.next` passes the query to the later plugins. `whenReady` waits for the result if it is a promise.
      return whenReady(context.next(query), (outcome) => {
        if (outcome.kind !== 'reply' || !needsSynthesis(config, outcome.reply)) return outcome
        const aQuery = withQuestion(query, foldName(query.name), rrType.A)
        // Unlike `context.next`, `context.lookup` resolves the query through the whole server.
        return whenReady(context.lookup(aQuery), (aReply) => {
          if (aReply === undefined) return failed(rcode.SERVFAIL, 'dns64: upstream returned no response')
          ports.metrics.add('coredns_dns64_requests_translated_total', [context.server.server])
          return replied(translate(config, query, outcome.reply, aReply))
        })
      })
    },
  }),
})

/** Parses the prefix. `fail` and `failPlain` reject the Corefile but do not throw, so a prefix is still returned. */
function prefixOf(input: ConfigureInput, token: DirectiveToken | undefined): Cidr {
  if (token === undefined) return wellKnownPrefix
  const prefix = parseCidr(token.text)
  if (prefix === undefined) {
    input.failPlain(`invalid CIDR address: ${token.text}`)
    return wellKnownPrefix
  }
  if (prefix.family !== 6) {
    input.fail(`invalid netmask 32 IPv6 address: ${JSON.stringify(token.text)}`, token)
    return wellKnownPrefix
  }
  // These are the only lengths that RFC 6052 §2.2 allows.
  if (![32, 40, 48, 56, 64, 96].includes(prefix.bits)) {
    input.fail(`invalid prefix length ${JSON.stringify(token.text)}`, token)
  }
  return prefix
}

function needsSynthesis(config: Dns64Config, reply: Reply): boolean {
  // A name that does not exist has no A records either.
  if (reply.rcode === rcode.NXDOMAIN && reply.answer.length === 0) return false
  return config.translatesAll || !reply.answer.some((record) => record.type === rrType.AAAA)
}

/**
 * Builds the synthesized reply from `aaaaReply`, the reply to the client's query, and `aReply`, the reply to the
 * internal A query.
 */
function translate(config: Dns64Config, { edns }: Query, aaaaReply: Reply, aReply: Reply): Reply {
  const soa = aaaaReply.authority.findLast((record) => record.type === rrType.SOA)
  // The TTL is capped by that of the negative AAAA response, or at 600 s if it has no SOA (RFC 6147 §5.1.7).
  const maxTtl = soa?.ttlSeconds ?? 600
  return {
    ...emptyReply,
    rcode: aReply.rcode,
    truncated: aReply.truncated,
    answer: aReply.answer.map((record) => translateRecord(config.prefix, record, maxTtl)),
    authority: aReply.authority,
    additional: aReply.additional,
    // COMPAT: for an EDNS query, CoreDNS copies the OPT record of the A reply into the synthesized reply. Its options
    // are the A reply's own (`ednsOptions`), or else those that the A reply echoes from the query (`repeatedOptions`).
    ...(edns === undefined
      ? {}
      : {
          ednsOptions: aReply.ednsOptions ?? aReply.repeatedOptions ?? [],
          saysDnssecOk: edns.dnssecOk || aReply.saysDnssecOk === true,
        }),
    // If a later plugin changed the RD (recursion desired) flag during the AAAA lookup, keep that change, because
    // CoreDNS shares one query message between both lookups.
    ...(aaaaReply.recursionDesired === undefined ? {} : { recursionDesired: aaaaReply.recursionDesired }),
  }
}

function translateRecord(prefix: Cidr, record: DnsRecord, maxTtl: number): DnsRecord {
  if (record.type !== rrType.A || record.data.kind !== 'address') return record
  const ttlSeconds = Math.min(record.ttlSeconds, maxTtl)
  return {
    ...record,
    type: rrType.AAAA,
    ttlSeconds,
    data: { kind: 'address', address: embed(prefix, record.data.address) },
  }
}

/** Embeds an IPv4 address in the prefix. Bits 64 to 71 stay zero (RFC 6052 §2.2). */
function embed(prefix: Cidr, address: string): string {
  const ip = parseIp(address)
  if (ip === undefined || contains(prefix, ip)) return address
  let value = prefix.first
  for (let i = 0; i < 4; i++) {
    const octet = (ip.value >> BigInt(24 - 8 * i)) & 255n
    // The bit offset of this octet in the IPv6 address, skipping bits 64 to 71.
    let position = prefix.bits + 8 * i
    if (prefix.bits <= 64 && position >= 64) position += 8
    value |= octet << BigInt(120 - position)
  }
  return ipOf(6, value).text
}
