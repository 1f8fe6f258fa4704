// Builds the answer to an A or AAAA query in a cluster zone from the name's "entries" (its hosts and ports), for
// lookup.ts. An entry whose `family` is `A` or `AAAA` has an IP address, and gives an address record. One whose
// `family` is `name` has a host name, and gives a CNAME followed by the records of its target.
//
// A target outside the zone may need I/O, so results are `Eventually<T>`: a `T` or a promise of one.

import { absoluteName, foldName, isUnder, type Name } from '../message/name.ts'
import { type Eventually, whenResolved } from '../message/outcome.ts'
import { type Query, withQuestion } from '../message/query.ts'
import { type DnsRecord, nameRecord } from '../message/record.ts'
import { rrClass, rrType } from '../message/record-types.ts'
import type { HostPortEntry } from './entries.ts'
import { findEntries, type ZoneLookupContext } from './find-entries.ts'

/** The records of a CNAME chain so far, and whether an external lookup in it was truncated. */
export interface ChainRecords {
  readonly records: readonly DnsRecord[]
  readonly truncated: boolean
}

const emptyChain: ChainRecords = { records: [], truncated: false }

/** A CNAME is not followed if more than this many precede it in the chain. */
const maxCnameChain = 10

/**
 * Returns the distinct address records of the entries, and follows those that are host names (ExternalName Services and
 * FQDN endpoints). `precedingCnames` is the CNAME chain so far.
 */
export function resolveAddressRecords(
  context: ZoneLookupContext,
  query: Query,
  entries: readonly HostPortEntry[],
  precedingCnames: readonly DnsRecord[],
): Eventually<ChainRecords> {
  const wantedFamily = query.type === rrType.A ? 'A' : 'AAAA'
  const hosts = new Set(entries.filter(({ family }) => family === wantedFamily).map(({ host }) => host))
  const { ttlSeconds } = context.options
  const records = [...hosts].map((host) => addressRecordOfType(query.name, ttlSeconds, query.type, host))
  // Follow the host names one after another, and append their records to the addresses.
  let chain: Eventually<ChainRecords> = { records, truncated: false }
  for (const { host, family } of entries) {
    if (family !== 'name') continue
    chain = whenResolved(chain, (earlier: ChainRecords) =>
      whenResolved(followCname(context, query, host, precedingCnames), (followed) => ({
        records: [...earlier.records, ...followed.records],
        truncated: earlier.truncated || followed.truncated,
      })),
    )
  }
  return chain
}

/**
 * Returns a CNAME to `host` followed by the target's records. It returns nothing if the target is at or below the query
 * name, if the chain is too long or loops, or if an external lookup gets no reply.
 */
function followCname(
  context: ZoneLookupContext,
  query: Query,
  host: string,
  precedingCnames: readonly DnsRecord[],
): Eventually<ChainRecords> {
  const target = absoluteName(host)
  const cname = nameRecord(query.name, rrType.CNAME, context.options.ttlSeconds, target)
  // `isUnder(parent, name)` reports whether `name` equals `parent` or is below it. `foldName` converts to lower case.
  if (isUnder(foldName(query.name), foldName(target))) return emptyChain
  if (precedingCnames.length > maxCnameChain) return emptyChain
  const isLoop = precedingCnames.some(({ data }) => data.kind === 'name' && foldName(data.target) === foldName(target))
  if (isLoop) return emptyChain
  context.onCnameTarget?.(target)
  if (isUnder(context.zone, foldName(target))) return followCnameInZone(context, query, cname, target, precedingCnames)
  return whenResolved(context.lookupOutsideZone(withQuestion(query, target)), (reply): ChainRecords => {
    if (reply === undefined) return emptyChain
    return { records: [cname, ...reply.answer], truncated: reply.truncated }
  })
}

/** Follows a CNAME whose target is in this zone. The CNAME is omitted if the target yields no records. */
function followCnameInZone(
  context: ZoneLookupContext,
  query: Query,
  cname: DnsRecord,
  target: Name,
  precedingCnames: readonly DnsRecord[],
): Eventually<ChainRecords> {
  const entryLookup = findEntries(context, foldName(target))
  if (entryLookup.kind === 'missing') return emptyChain
  const targetRecords = resolveAddressRecords(context, withQuestion(query, target), entryLookup.entries, [
    ...precedingCnames,
    cname,
  ])
  return whenResolved(targetRecords, ({ records, truncated }): ChainRecords => {
    return records.length === 0 ? { records: [], truncated } : { records: [cname, ...records], truncated }
  })
}

export function addressRecordOfType(name: Name, ttlSeconds: number, type: number, host: string): DnsRecord {
  return { name, type, class: rrClass.IN, ttlSeconds, data: { kind: 'address', address: host } }
}
