// The `loadbalance` plugin: shuffles the A, AAAA and MX records of replies, to spread the load of clients that use the
// first record.

import { type Cidr, contains, parseCidr, parseIp } from '@kubewire/kube-model'
import { anyArguments, oneArgument } from '../../chain/arity.ts'
import { type ConfigureInput, definePlugin, type PluginDefinition } from '../../chain/plugin-definition.ts'
import type { Directive, DirectiveToken } from '../../corefile/directive.ts'
import { editReply } from '../../message/outcome.ts'
import type { DnsRecord } from '../../message/record.ts'
import { rcode, rrType } from '../../message/record-types.ts'
import { shuffle } from '../shared/shuffle.ts'
import { createWeights, type WeightedSource, weightedSource } from './loadbalance-weights.ts'

interface LoadbalanceConfig {
  /** Addresses inside these prefixes come first, in the order of the prefixes. Ignored if `weighted` is set. */
  readonly preferred: readonly Cidr[]
  /** The settings of the weight file. Set only if the policy is `weighted`. */
  readonly weighted?: WeightedSource
}

export const loadbalance: PluginDefinition<LoadbalanceConfig> = definePlugin({
  name: 'loadbalance',
  summary: 'Shuffles A, AAAA and MX records of replies.',
  syntax: '[round_robin | weighted FILE]',
  args: { min: 0, max: 2 },
  properties: {
    reload: {
      ...oneArgument,
      syntax: 'DURATION',
      summary: 'How often the weight file is checked for changes, default 30s.',
    },
    prefer: { ...anyArguments, syntax: 'CIDR...', summary: 'These addresses come first.' },
  },
  configure: configureLoadbalance,
  create({ preferred, weighted }, ports) {
    const weights = weighted === undefined ? undefined : createWeights(weighted, ports)
    const arrange = (records: readonly DnsRecord[]): readonly DnsRecord[] => {
      if (records.length < 2) return records
      if (weights !== undefined) return weights.arrange(records)
      return arrangeRecords(records, preferred, ports.random)
    }
    const isRoundRobin = weighted === undefined && preferred.length === 0
    return {
      // Two optimizations keep records in wire format ("encoded"), where addresses can be rotated but not sorted. That
      // is enough for round robin, but not for `weighted` or `prefer`:
      // - `isTransparent` lets the server answer a repeated query from a stored response, without calling this plugin.
      // - `acceptsEncoded` lets later plugins return encoded records to this one.
      isTransparent: isRoundRobin,
      acceptsEncoded: isRoundRobin,
      isWrapper: true, // `handle` always calls the later plugins.
      // This plugin handles all names in the same way, so the server may reuse one stored NXDOMAIN for a whole subtree.
      treatsAlike: () => true,
      startError: weights?.startError,
      close: () => weights?.close(),
      handle(query, context) {
        return editReply(context.next(query), (reply) => {
          // Errors and zone transfers are left as they are.
          if (reply.rcode !== rcode.NOERROR || query.type === rrType.AXFR || query.type === rrType.IXFR) return reply
          const { encoded } = reply
          // The records are still in wire format. Choose a random address to write first instead of shuffling.
          if (encoded !== undefined) {
            return {
              ...reply,
              encoded: { ...encoded, firstAddress: Math.floor(ports.random() * encoded.addressCount) },
            }
          }
          return {
            ...reply,
            answer: arrange(reply.answer),
            authority: arrange(reply.authority),
            additional: arrange(reply.additional),
          }
        })
      },
    }
  },
})

function configureLoadbalance(input: ConfigureInput): LoadbalanceConfig {
  const preferred: Cidr[] = []
  let weighted: WeightedSource | undefined
  for (const directive of input.directives) {
    const [policy, file] = directive.args
    const lines = (name: string): Directive[] => (directive.block ?? []).filter((line) => line.name.text === name)
    const argumentsOf = (name: string): DirectiveToken[] => lines(name).flatMap((line) => line.args)
    if (policy?.text === 'weighted') {
      if (file === undefined) input.fail('missing weight file argument', policy)
      else weighted = weightedSource(input, file.text, argumentsOf('reload')[0])
    } else {
      if (policy !== undefined && policy.text !== 'round_robin') input.failPlain(`unknown policy: ${policy.text}`)
      else if (file !== undefined) input.fail('unknown property for round_robin', file)
      for (const line of lines('reload')) input.fail("unknown property 'reload'", line.name)
    }
    for (const arg of argumentsOf('prefer')) {
      const cidr = parseCidr(arg.text)
      if (cidr === undefined)
        input.fail(`invalid CIDR ${JSON.stringify(arg.text)}: invalid CIDR address: ${arg.text}`, arg)
      else preferred.push(cidr)
    }
  }
  return { preferred, ...(weighted === undefined ? {} : { weighted }) }
}

/**
 * Orders records as CNAMEs, other types, addresses and MX, and shuffles the last two groups (CoreDNS
 * plugin/loadbalance/loadbalance.go). Addresses inside the `preferred` prefixes then move ahead of the other addresses.
 */
function arrangeRecords(
  records: readonly DnsRecord[],
  preferred: readonly Cidr[],
  random: () => number,
): readonly DnsRecord[] {
  const aliases: DnsRecord[] = []
  const others: DnsRecord[] = []
  const addresses: DnsRecord[] = []
  const exchangers: DnsRecord[] = []
  for (const record of records) {
    if (record.type === rrType.CNAME) aliases.push(record)
    else if (record.type === rrType.A || record.type === rrType.AAAA) addresses.push(record)
    else if (record.type === rrType.MX) exchangers.push(record)
    else others.push(record)
  }
  shuffle(addresses, random)
  shuffle(exchangers, random)
  if (preferred.length > 0) addresses.sort((a, b) => rank(a, preferred) - rank(b, preferred))
  return addresses.length === records.length ? addresses : [...aliases, ...others, ...addresses, ...exchangers]
}

/** Returns the index of the first prefix that contains the record's address. Other addresses rank last. */
function rank(record: DnsRecord, preferred: readonly Cidr[]): number {
  const ip = record.data.kind === 'address' ? parseIp(record.data.address) : undefined
  const index = ip === undefined ? -1 : preferred.findIndex((cidr) => contains(cidr, ip))
  return index < 0 ? preferred.length : index
}
