// Parses a zone file and indexes its records, and provides the lookups with which the `file` and `auto` plugins answer
// queries from that index. To "fold" a name is to convert it to lower case.

import { compareNames, foldName, isUnder, type Name, parentName } from '../message/name.ts'
import type { DnsRecord } from '../message/record.ts'
import { rrType } from '../message/record-types.ts'
import { type ReadZoneFile, readZoneRecords } from './zone-records.ts'

/** The records of one zone. The apex's SOA and NS records and their signatures are stored separately. */
export interface ZoneData {
  readonly origin: Name
  readonly soa: DnsRecord
  readonly soaSignatures: readonly DnsRecord[]
  readonly apexNs: readonly DnsRecord[]
  readonly apexNsSignatures: readonly DnsRecord[]
  /** All other records, by lower-case owner name. */
  readonly records: ReadonlyMap<Name, readonly DnsRecord[]>
  /** The lower-case names that exist, including empty non-terminals. */
  readonly existing: ReadonlySet<Name>
  /** The owner names of `records` in canonical order (RFC 4034 §6.1), for NSEC proofs that a name does not exist. */
  readonly sortedOwners: readonly Name[]
}

/** A zone, or the reason why the file is invalid. */
export type ParsedZone = { readonly zone: ZoneData } | { readonly error: string }

/** Parses and validates a zone file. `zoneName` must be in lower case. `readFile` reads the files of `$INCLUDE`. */
export function parseZoneFile(
  text: string,
  fileName: string,
  zoneName: Name,
  readFile: ReadZoneFile = () => undefined,
): ParsedZone {
  const parsed = readZoneRecords(text, fileName, zoneName, readFile)
  if ('error' in parsed) {
    return { error: `failed to parse file "${fileName}" for origin ${zoneName} with error ${parsed.error}` }
  }
  for (const { name, type } of parsed.records) {
    if (type === rrType.SOA && foldName(name) !== zoneName) {
      return { error: `file "${fileName}" has SOA owner ${name} that does not match origin ${zoneName}` }
    }
    if (type === rrType.NSEC3 || type === rrType.NSEC3PARAM) {
      return { error: `NSEC3 zone is not supported, dropping RR: ${foldName(name)} for zone: ${zoneName}` }
    }
  }
  // If there are several SOA records, the last one is used.
  const soa = parsed.records.filter((record) => record.type === rrType.SOA).pop()
  if (soa === undefined) return { error: `file "${fileName}" has no SOA record for origin ${zoneName}` }
  // Records outside the zone are accepted but ignored.
  const inZone = parsed.records.filter((record) => isUnder(zoneName, foldName(record.name)))
  return { zone: zoneOf(zoneName, foldRecord(soa), inZone.map(foldRecord)) }
}

/** Indexes the records of a zone. */
function zoneOf(origin: Name, soa: DnsRecord, list: readonly DnsRecord[]): ZoneData {
  const records = new Map<Name, DnsRecord[]>()
  const existing = new Set<Name>([origin])
  const apexNs: DnsRecord[] = []
  const soaSignatures: DnsRecord[] = []
  const apexNsSignatures: DnsRecord[] = []
  for (const record of list) {
    const name = foldName(record.name)
    const covered = coveredType(record)
    // COMPAT: as in CoreDNS plugin/file, the apex's SOA and NS records stay out of `records`, so an apex without other
    // records has no entry there. The SOA record is already in `soa`.
    if (record.type === rrType.SOA) continue
    if (covered === rrType.SOA) soaSignatures.push(record)
    else if (name === origin && record.type === rrType.NS) apexNs.push(record)
    else if (name === origin && covered === rrType.NS) apexNsSignatures.push(record)
    else {
      const ownerRecords = records.get(name)
      if (ownerRecords === undefined) records.set(name, [record])
      else ownerRecords.push(record)
      // The name exists, and so do its ancestors in the zone, even if they have no records (empty non-terminals).
      for (let at = name; isUnder(origin, at) && at !== origin; at = parentName(at)) existing.add(at)
    }
  }
  const sortedOwners = [...records.keys()].sort(compareNames)
  return { origin, soa, soaSignatures, apexNs, apexNsSignatures, records, existing, sortedOwners }
}

/**
 * Converts the owner name, and the names in SOA, NS, CNAME and MX data, to lower case.
 * COMPAT: an SRV record is left unchanged, including its owner name (CoreDNS file/zone.go).
 */
function foldRecord(record: DnsRecord): DnsRecord {
  const { type, data } = record
  if (type === rrType.SRV) return record
  const folded = { ...record, name: foldName(record.name) }
  if (data.kind === 'soa') {
    return { ...folded, data: { ...data, mname: foldName(data.mname), rname: foldName(data.rname) } }
  }
  const foldsTarget = type === rrType.NS || type === rrType.CNAME || type === rrType.MX
  return foldsTarget && 'target' in data ? { ...folded, data: { ...data, target: foldName(data.target) } } : folded
}

/** Returns the type that an RRSIG covers, or `undefined` for other records. */
function coveredType({ type, data }: DnsRecord): number | undefined {
  if (type !== rrType.RRSIG || data.kind !== 'opaque') return undefined
  // RRSIG data is kept as raw bytes. The first two are the Type Covered field (RFC 4034 §3.1).
  const [high = 0, low = 0] = data.bytes
  return high * 256 + low
}

/** Returns the records with this lower-case owner and type, except the apex's SOA and NS records. */
export function recordsOf(zone: ZoneData, name: Name, type: number): readonly DnsRecord[] {
  return (zone.records.get(name) ?? []).filter((record) => record.type === type)
}

/** Returns the RRSIGs that cover the records that `recordsOf` returns. */
export function signaturesOf(zone: ZoneData, name: Name, type: number): readonly DnsRecord[] {
  return (zone.records.get(name) ?? []).filter((record) => coveredType(record) === type)
}

/** Returns the last owner name that is at or before `name` in canonical order. */
export function ownerBefore({ sortedOwners }: ZoneData, name: Name): Name | undefined {
  let [low, high] = [0, sortedOwners.length]
  while (low < high) {
    const middle = (low + high) >> 1
    if (compareNames(sortedOwners[middle] ?? '', name) <= 0) low = middle + 1
    else high = middle
  }
  return sortedOwners[low - 1]
}

/** Returns the zone's SOA serial. */
export function zoneSerial({ soa }: ZoneData): number {
  return soa.data.kind === 'soa' ? soa.data.serial : 0
}
