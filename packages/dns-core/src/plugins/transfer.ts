// The `transfer` plugin: serves AXFR and IXFR for the zones of the other plugins in its server block (RFC 5936; CoreDNS
// plugin/transfer). An IXFR client never gets a list of changes: it gets only the SOA if it is up to date, and
// otherwise the full zone. It also notifies the secondaries when a zone file changes. COMPAT marks behaviour that exists only to match CoreDNS.

import { anyArguments, oneArgument, oneOrMoreArguments } from '../chain/arity.ts'
import type { Plugin } from '../chain/plugin.ts'
import { type ConfigureInput, definePlugin, type PluginDefinition } from '../chain/plugin-definition.ts'
import type { Ports, Upstream } from '../chain/ports.ts'
import type { Directive } from '../corefile/directive.ts'
import { parseGoIp } from '../kube/go-ip.ts'
import { foldName, longestZone, type Name } from '../message/name.ts'
import { failed, next, type Outcome, replied } from '../message/outcome.ts'
import type { Query } from '../message/query.ts'
import type { DnsRecord } from '../message/record.ts'
import { rcode, rrType } from '../message/record-types.ts'
import { authoritativeReply, emptyReply } from '../message/reply.ts'
import { writeRecord } from '../wire/write-record.ts'
import { zonesOrBlock } from './shared/zone-arguments.ts'
import { Secondary, type ZoneNotifier } from './shared/zone-notifier.ts'

interface TransferRule {
  readonly zones: readonly Name[]
  /** The client addresses that may request a transfer. `*` allows all. */
  readonly to: readonly string[]
  /** Where NOTIFY messages go. */
  readonly secondaries: readonly Upstream[]
  /** The address that they come from. */
  readonly source: string | undefined
}

/**
 * The maximum size of the records in one message. It leaves room for the header and question within TCP's 64 KiB limit.
 */
const maxMessageBytes = 63_000

export const transfer: PluginDefinition<readonly TransferRule[]> = definePlugin({
  name: 'transfer',
  // The error message for an unknown property, whose name replaces the `%`.
  unknownProperty: 'unknown property "%"',
  summary: 'Serves zone transfers (AXFR and IXFR) to permitted clients.',
  syntax: '[ZONES...]',
  args: anyArguments,
  properties: {
    to: {
      ...oneOrMoreArguments,
      syntax: 'ADDRESS...|*',
      summary:
        'Addresses that may request a transfer. Each is notified, on its port or 53, when a zone of `file` or `auto` is loaded with a new serial.',
    },
    source: { ...oneArgument, syntax: 'ADDRESS', summary: 'Address that notifications come from.' },
  },
  configure: (input) => input.directives.map((directive) => configureRule(input, directive)),
  create: createTransfer,
})

function configureRule(input: ConfigureInput, directive: Directive): TransferRule {
  const lines = directive.block ?? []
  const toArgs = lines.filter((line) => line.name.text === 'to').flatMap((line) => line.args)
  if (toArgs.length === 0) input.fail("'to' is required", directive.end)
  const addresses = toArgs.map(({ text }) => {
    const address = withoutPort(text)
    const canonical = text === '*' ? text : parseGoIp(address)
    if (canonical === undefined) input.failPlain(`must specify an IP address: \`${address}'`)
    return canonical ?? address
  })
  const source = lines.find((line) => line.name.text === 'source')?.args[0]
  if (source !== undefined && parseGoIp(source.text) === undefined) {
    input.fail(`invalid source address ${JSON.stringify(source.text)}`, source)
  }
  const secondaries = toArgs.flatMap(({ text }): Upstream[] => {
    const address = parseGoIp(withoutPort(text))
    return address === undefined ? [] : [{ transport: 'dns', address, port: portOf(text) }]
  })
  const zones = zonesOrBlock(input, directive.args)
  return { zones, to: addresses, secondaries, source: source && parseGoIp(source.text) }
}

/** Removes the port of `192.0.2.1:53`, `192.0.2.1:domain` or `[2001:db8::1]:53`. */
function withoutPort(text: string): string {
  return /^\[(.*)\](?::[0-9]+)?$/.exec(text)?.[1] ?? text.replace(/^([0-9.]+):[0-9a-z]+$/, '$1')
}

/** Returns the port of such an address, or 53 if it has none or names a service. */
function portOf(text: string): number {
  return Number(/^(?:\[.*\]|[0-9.]+):([0-9]+)$/.exec(text)?.[1] ?? 53)
}

function createTransfer(rules: readonly TransferRule[], ports: Ports): ZoneNotifier {
  let zonePlugins: readonly Plugin[] = []
  const secondariesByRule = new Map(
    rules.map((rule) => [rule, rule.secondaries.map((target) => new Secondary(target, rule.source, ports))]),
  )
  return {
    notifySecondaries(zone) {
      const rule = ruleFor(rules, zone)
      for (const secondary of (rule && secondariesByRule.get(rule)) ?? []) secondary.notify(zone)
    },
    close() {
      for (const secondary of [...secondariesByRule.values()].flat()) secondary.close()
    },
    // Once all plugins of the block exist, remember those that can list a zone.
    join(plugins) {
      zonePlugins = plugins.flatMap(({ plugin }) => (plugin.transfer === undefined ? [] : [plugin]))
    },
    handle(query) {
      if (query.type !== rrType.AXFR && query.type !== rrType.IXFR) return next
      if (query.transport === 'udp') return failed(rcode.REFUSED)
      const name = foldName(query.name)
      const rule = ruleFor(rules, name)
      if (rule === undefined) return next
      if (!rule.to.includes('*') && !rule.to.includes(query.client.address)) {
        return replied({ ...emptyReply, rcode: rcode.REFUSED })
      }
      // An IXFR query must carry the serial of the client's copy of the zone (RFC 1995 §3).
      if (query.type === rrType.IXFR && query.ixfrSerial === undefined) return failed(rcode.SERVFAIL)
      for (const plugin of zonePlugins) {
        const records = plugin.transfer?.(name)
        if (records !== undefined) return sendZone(plugin, records, query, ports)
      }
      return next
    },
  }
}

/** Returns the rule with the longest zone that contains `name`. */
function ruleFor(rules: readonly TransferRule[], name: Name): TransferRule | undefined {
  const zone = longestZone(
    rules.flatMap((rule) => rule.zones),
    name,
  )
  return zone === undefined ? undefined : rules.find((rule) => rule.zones.includes(zone))
}

/** Returns the transfer of the `records` that `plugin` listed. The first of them must be the zone's SOA. */
function sendZone(plugin: Plugin, records: readonly DnsRecord[], query: Query, ports: Ports): Outcome {
  const [soa] = records
  if (soa?.data.kind !== 'soa') return failed(rcode.SERVFAIL, 'zone without SOA')
  const { serial } = soa.data
  const { ixfrSerial: clientSerial = 0 } = query
  // COMPAT: some plugins, such as k8s_external, also count a client with a newer serial as up to date.
  const isUpToDate = plugin.takesLaterSerials === true ? clientSerial >= serial : clientSerial === serial
  // An up-to-date IXFR client gets only the SOA. COMPAT: a client with serial 0 always gets the full zone, even if the
  // zone's serial is 0.
  const mayOmitZone = query.type === rrType.IXFR && clientSerial !== 0
  if (mayOmitZone && isUpToDate) {
    ports.log(
      'info',
      `plugin/transfer: Outgoing noop, incremental transfer for up to date zone "${query.name}" to ${query.client.address} for ${serial} SOA serial`,
    )
    return replied({ ...emptyReply, answer: [soa] })
  }
  // A transfer ends by repeating the SOA (RFC 5936 §2.2).
  const all = [...records, soa]
  ports.log(
    'info',
    `plugin/transfer: Outgoing transfer of ${all.length} records of zone "${query.name}" to ${query.client.address} for ${serial} SOA serial`,
  )
  return { kind: 'stream', replies: splitIntoMessages(all).map((message) => authoritativeReply(message)) }
}

const scratch = new Uint8Array(65_535)

/** Splits records into messages. Each record is encoded into `scratch` only to measure it. */
function splitIntoMessages(records: readonly DnsRecord[]): DnsRecord[][] {
  const fullMessages: DnsRecord[][] = []
  let message: DnsRecord[] = []
  let messageBytes = 0
  for (const record of records) {
    // `offsets: undefined` disables name compression, so this is the most space that the record can need.
    const recordBytes = writeRecord({ bytes: scratch, limit: scratch.length, offsets: undefined }, 0, record)
    if (message.length > 0 && messageBytes + recordBytes > maxMessageBytes) {
      fullMessages.push(message)
      message = []
      messageBytes = 0
    }
    message.push(record)
    messageBytes += recordBytes
  }
  return [...fullMessages, message]
}
