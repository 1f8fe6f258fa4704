// Collects the records with which zone-lookup.ts fills the sections of a reply from a zone file: the SOA and NS records
// of the apex (`zone.origin`), glue and other additional addresses, and the RRSIG and NSEC records of a pre-signed zone
// (RFC 4035 §3.1). Those two are included only if the query has the DNSSEC OK (DO) bit.

import { foldName, isUnder, type Name, parentName } from '../message/name.ts'
import type { Eventually } from '../message/outcome.ts'
import { type DnsRecord, targetOf } from '../message/record.ts'
import { rrType } from '../message/record-types.ts'
import type { Reply } from '../message/reply.ts'
import { readName } from '../wire/reader.ts'
import { ownerAtOrBefore, recordsOf, signaturesOf, type ZoneData } from './zone-data.ts'

/** The zone, query type and DO bit of a lookup. */
export interface ZoneQuery {
  readonly zone: ZoneData
  readonly type: number
  readonly dnssecOk: boolean
  /** Resolves a CNAME target as a new query through all of the server's plugins. Gives `undefined` if it is dropped. */
  readonly lookupViaServer: (name: Name) => Eventually<Reply | undefined>
}

/** Returns the records with this owner and type, plus their signatures if DO is set. */
export function recordsWithSignatures(query: ZoneQuery, owner: Name, type: number): readonly DnsRecord[] {
  if (!query.dnssecOk) return recordsOf(query.zone, owner, type)
  return [...recordsOf(query.zone, owner, type), ...signaturesOf(query.zone, owner, type)]
}

/** Like `recordsWithSignatures`, for NSEC and DS records, which are included only if DO is set. */
export function dnssecRecords(query: ZoneQuery, owner: Name, type: number): readonly DnsRecord[] {
  return query.dnssecOk ? recordsWithSignatures(query, owner, type) : []
}

/** Returns the NSEC record that proves that a name does not exist, if DO is set. */
export function nsecCovering(query: ZoneQuery, name: Name): readonly DnsRecord[] {
  const precedingOwner = query.dnssecOk ? ownerAtOrBefore(query.zone, name) : undefined
  return precedingOwner === undefined ? [] : recordsWithSignatures(query, precedingOwner, rrType.NSEC)
}

/** Returns the NSEC records that prove that neither a name nor a matching wildcard exists (RFC 4035 §3.1.3.2). */
export function nxdomainProof(query: ZoneQuery, name: Name): readonly DnsRecord[] {
  const precedingOwner = ownerAtOrBefore(query.zone, name)
  if (!query.dnssecOk || precedingOwner === undefined) return []
  const enclosingOwner = ownerAtOrAbove(query.zone, name)
  const beforeWildcard = enclosingOwner === undefined ? undefined : ownerAtOrBefore(query.zone, `*.${enclosingOwner}`)
  // One NSEC record may prove both.
  const needsSecondProof = beforeWildcard !== undefined && beforeWildcard !== precedingOwner
  const noWildcardProof = needsSecondProof ? recordsWithSignatures(query, beforeWildcard, rrType.NSEC) : []
  return [...recordsWithSignatures(query, precedingOwner, rrType.NSEC), ...noWildcardProof]
}

/** Returns the closest name at or above `name` that has records. */
function ownerAtOrAbove(zone: ZoneData, name: Name): Name | undefined {
  let ancestor = name
  while (ancestor !== zone.origin && !zone.recordsByOwner.has(ancestor)) ancestor = parentName(ancestor)
  return zone.recordsByOwner.has(ancestor) ? ancestor : undefined
}

/** Returns the zone's SOA record, plus its signatures if DO is set. */
export function apexSoaRecords({ zone, dnssecOk }: ZoneQuery): readonly DnsRecord[] {
  return dnssecOk ? [zone.soa, ...zone.soaSignatures] : [zone.soa]
}

/** Returns the NS records of the zone's apex, plus their signatures if DO is set. */
export function apexNsRecords({ zone, dnssecOk }: ZoneQuery): readonly DnsRecord[] {
  return dnssecOk ? [...zone.apexNs, ...zone.apexNsSignatures] : zone.apexNs
}

/**
 * Returns the glue for NS records: the addresses of the name servers. COMPAT: only name servers below the zone cut get
 * glue (CoreDNS plugin/file/tree/glue.go).
 */
export function glueOf(query: ZoneQuery, servers: readonly DnsRecord[]): DnsRecord[] {
  return servers.flatMap((server) => {
    const target = foldName(targetOf(server) ?? '')
    return isUnder(foldName(server.name), target) ? addressesAt(query, target) : []
  })
}

/** Returns the additional section: the zone's addresses for the SRV, MX, SVCB and HTTPS targets in `answer`. */
export function buildAdditionalSection(query: ZoneQuery, answer: readonly DnsRecord[]): DnsRecord[] {
  const targets = answer.flatMap((record) => {
    const target = foldName(additionalTarget(record) ?? '')
    return target !== '' && isUnder(query.zone.origin, target) ? [target] : []
  })
  return [...new Set(targets)].flatMap((target) => addressesAt(query, target))
}

/** Returns the target of an SRV, MX, SVCB or HTTPS record, whose addresses belong in the additional section. */
function additionalTarget(record: DnsRecord): Name | undefined {
  const { type, data } = record
  if (type === rrType.SRV || type === rrType.MX) return targetOf(record)
  const isServiceBinding = type === rrType.SVCB || type === rrType.HTTPS
  // In these records, the target follows a 2-byte priority.
  return isServiceBinding && data.kind === 'opaque' ? readName(data.bytes, 2)?.name : undefined
}

function addressesAt(query: ZoneQuery, name: Name): DnsRecord[] {
  return [...recordsWithSignatures(query, name, rrType.A), ...recordsWithSignatures(query, name, rrType.AAAA)]
}
