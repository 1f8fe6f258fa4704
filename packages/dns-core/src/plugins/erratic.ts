// The `erratic` plugin: simulates an unreliable server for testing clients, by dropping, delaying and truncating
// replies (CoreDNS plugin/erratic).

import { anyArguments, noArguments, optionalArgument } from '../chain/arity.ts'
import { type ConfigureInput, definePlugin, type PluginDefinition } from '../chain/plugin-definition.ts'
import type { Directive } from '../corefile/directive.ts'
import { drop, type Eventually, failed, type Outcome, replied, whenReady } from '../message/outcome.ts'
import type { Query } from '../message/query.ts'
import { addressRecord, type DnsRecord, nameRecord } from '../message/record.ts'
import { rcode, rrClass, rrType } from '../message/record-types.ts'
import { authoritativeReply } from '../message/reply.ts'
import { plainDuration, plainInteger } from './shared/zone-arguments.ts'

interface ErraticConfig {
  /** Every Nth query is dropped, starting with the first. Here and in the other `…Every` fields, 0 means never. */
  readonly dropEvery: number
  readonly delayEvery: number
  readonly delayMs: number
  /** Despite its name, this is applied as a bit mask; see `handle`. */
  readonly truncateEvery: number
  readonly isLarge: boolean
}

/** The number of copies of the A record with `large`. */
const largeCount = 30

export const erratic: PluginDefinition<ErraticConfig> = definePlugin({
  name: 'erratic',
  summary: 'Drops, delays and truncates replies, for tests of clients.',
  syntax: '',
  args: anyArguments,
  properties: {
    drop: { ...optionalArgument, syntax: '[AMOUNT]', summary: 'Drops one of this many queries, default 2.' },
    delay: { min: 0, max: 2, syntax: '[AMOUNT [DURATION]]', summary: 'Delays one of this many, default 2 by 100ms.' },
    truncate: { ...optionalArgument, syntax: '[AMOUNT]', summary: 'Truncates one of this many, default 2.' },
    large: {
      ...noArguments,
      readsExtraArgumentAsProperty: true,
      syntax: '',
      summary: 'Repeats the address in answers to A, 30 times.',
    },
  },
  configure(input) {
    const lines = input.directives.flatMap(({ block = [] }) => block)
    const last = (name: string): Directive | undefined => lines.filter((line) => line.name.text === name).pop()
    const delayEvery = amountOf(input, last('delay'))
    const truncateEvery = amountOf(input, last('truncate'))
    const dropLine = last('drop')
    const hasDropAmount = dropLine !== undefined && dropLine.args.length > 0
    // If `drop` is absent or has no amount, every second query is dropped, or none if `delay` or `truncate` is active.
    const defaultDropEvery = delayEvery > 0 || truncateEvery > 0 ? 0 : 2
    const dropEvery = hasDropAmount ? amountOf(input, dropLine) : defaultDropEvery
    const delayMs = plainDuration(input, last('delay')?.args[1]) ?? 100
    return { dropEvery, delayEvery, delayMs, truncateEvery, isLarge: last('large') !== undefined }
  },
  create(config, ports) {
    let count = 0
    const isEveryNth = (queryNumber: number, every: number): boolean => every > 0 && queryNumber % every === 0
    return {
      // A fixed search path, for testing `autopath @erratic`.
      searchPath: () => ['a.example.org.', 'b.example.org.', ''],
      handle(query): Eventually<Outcome> {
        const queryNumber = count++
        if (isEveryNth(queryNumber, config.dropEvery)) return drop
        // `whenReady` below calls back at once if there is no promise to wait for.
        const wait: Eventually<void> = isEveryNth(queryNumber, config.delayEvery)
          ? new Promise((resolve) => ports.schedule(config.delayMs, resolve))
          : undefined
        // COMPAT: CoreDNS uses a bitwise AND here, not the remainder (plugin/erratic). So `truncate 2` truncates the
        // replies to queries 0, 1, 4, 5 and so on.
        const truncated = config.truncateEvery > 0 && (queryNumber & config.truncateEvery) === 0
        return whenReady(wait, () => answerTo(query, truncated, config.isLarge))
      },
    }
  },
})

function answerTo(query: Query, truncated: boolean, isLarge: boolean): Outcome {
  switch (query.type) {
    case rrType.A: {
      const record = addressRecord(query.name, 0, '192.0.2.53')
      const answer = Array.from({ length: isLarge ? largeCount : 1 }, () => record)
      return replied({ ...authoritativeReply(answer), truncated })
    }
    case rrType.AAAA:
      return replied({ ...authoritativeReply([addressRecord(query.name, 0, '2001:db8::53')]), truncated })
    case rrType.AXFR: {
      const zone = smallZone(query.name)
      // A truncated transfer omits the closing SOA.
      return replied(authoritativeReply(truncated ? zone : [...zone, ...zone.slice(0, 1)]))
    }
    default:
      return failed(rcode.SERVFAIL)
  }
}

/** Returns the fixed records that are transferred for any zone name (CoreDNS plugin/erratic/xfr.go). */
function smallZone(zone: string): readonly DnsRecord[] {
  const below = (label: string): string => (zone === '.' ? `${label}.` : `${label}.${zone}`)
  const soa = {
    kind: 'soa',
    mname: 'sns.dns.icann.org.',
    rname: 'noc.dns.icann.org.',
    serial: 2018050825,
    refreshSeconds: 7200,
    retrySeconds: 3600,
    expireSeconds: 1209600,
    minimumSeconds: 3600,
  } as const
  return [
    { name: zone, type: rrType.SOA, class: rrClass.IN, ttlSeconds: 0, data: soa },
    nameRecord(zone, rrType.NS, 0, below('b')),
    nameRecord(zone, rrType.NS, 0, below('a')),
    addressRecord(below('a'), 0, '2001:bd8::53'),
    addressRecord(below('b'), 0, '2001:500::54'),
  ]
}

/** Returns the AMOUNT of a property: 0 if the property is absent, and 2 if it has no number. */
function amountOf(input: ConfigureInput, line: Directive | undefined): number {
  if (line === undefined) return 0
  // The `plain` functions report errors without a Corefile position. `ParseInt` is the Go function that CoreDNS names
  // in its error message.
  const value = plainInteger(input, line.args[0], 'ParseInt') ?? 2
  if (value < 0) input.failPlain(`illegal amount value given ${JSON.stringify(line.args[0]?.text)}`)
  return value
}
