// Answers a query from a zone file, for the `file` and `auto` plugins (RFC 1034 §4.3.2, RFC 4592, RFC 6672; CoreDNS
// plugin/file/lookup.go). If the DO bit is set, the RRSIG and NSEC records of a pre-signed zone are included (RFC 4035
// §3.1). Zones are never signed here.
//
// The parsed zone is a `ZoneData`. Its `origin` is the name of the apex. `records` holds the records by owner name,
// except for the apex's SOA and NS records. `existing` is the set of those owner names and of the empty non-terminals,
// which are names without records of their own that have names below them.
// `isUnder(parent, name)` is true for `parent` and the names below it, and `foldName` converts a name to lower case.

import { foldName, isUnder, joinName, labelsOf, type Name, parentName } from '../message/name.ts'
import { type Eventually, whenReady } from '../message/outcome.ts'
import { type DnsRecord, nameRecord, targetOf } from '../message/record.ts'
import { rcode, rrType } from '../message/record-types.ts'
import type { Reply } from '../message/reply.ts'
import { readName } from '../wire/reader.ts'
import { ownerBefore, recordsOf, signaturesOf, type ZoneData } from './zone-data.ts'

/** The kind of result of a lookup. */
export type ZoneResultKind = 'success' | 'nodata' | 'nxdomain' | 'delegation' | 'servfail'

/** The result of a lookup, with the records of each section. */
export interface ZoneResult {
  readonly kind: ZoneResultKind
  readonly answer: readonly DnsRecord[]
  readonly authority: readonly DnsRecord[]
  readonly additional: readonly DnsRecord[]
}

/** The zone, query type and DO bit of a lookup. */
export interface ZoneQuery {
  readonly zone: ZoneData
  readonly type: number
  readonly dnssecOk: boolean
  /** Resolves a CNAME target as a new query through all of the server's plugins. Gives `undefined` if it is dropped. */
  readonly external: (name: Name) => Eventually<Reply | undefined>
}

const failure: ZoneResult = { kind: 'servfail', answer: [], authority: [], additional: [] }

/** Looks up a name, which must be in lower case and inside the zone. */
export function lookupZoneData(query: ZoneQuery, name: Name): Eventually<ZoneResult> {
  const { zone, type } = query
  if (name === zone.origin) {
    if (type === rrType.SOA) return result('success', soaOf(query), nsOf(query))
    if (type === rrType.NS) return result('success', nsOf(query), [], glueOf(query, zone.apexNs))
  }
  // Going down from the apex, a DNAME or a delegation takes precedence over all names below it.
  for (const ancestor of ownersDownTo(zone, name)) {
    const dname = recordsOf(zone, ancestor, rrType.DNAME)[0]
    if (dname !== undefined && ancestor !== name) return followDname(query, name, ancestor, dname)
    const referral = delegationAt(query, ancestor, name)
    if (referral !== undefined) return referral
  }
  if (zone.records.has(name)) return answerFromOwner(query, name, name)
  // COMPAT: `*.example.org` also answers for `b.example.org` if that is an empty non-terminal, contrary to RFC 4592
  // §2.2.2 (CoreDNS plugin/file).
  const wildcard = `*.${closestEncloser(zone, name)}`
  if (zone.records.has(wildcard)) return answerFromOwner(query, name, wildcard)
  // The wildcard is itself an empty non-terminal, so it matches but has no records.
  if (zone.existing.has(wildcard)) return result('nodata', [], soaOf(query))
  // COMPAT: an empty non-terminal gives an empty `success` rather than `nodata`. The response is the same, but the
  // Corefile's `fallthrough` option passes only the former to the next plugin.
  if (zone.existing.has(name)) return result('success', [], [...soaOf(query), ...nsecCovering(query, name)])
  return result('nxdomain', [], [...soaOf(query), ...nxdomainProof(query, name)])
}

/** Answers for `name` with the records of `owner`, which is the name itself or a matching wildcard. */
function answerFromOwner(query: ZoneQuery, name: Name, owner: Name): Eventually<ZoneResult> {
  const { zone, type } = query
  const withQueryName = (records: readonly DnsRecord[]): readonly DnsRecord[] =>
    owner === name ? records : records.map((record) => ({ ...record, name }))
  const [cname] = withQueryName(recordsOf(zone, owner, rrType.CNAME))
  // COMPAT: the signatures of a wildcard CNAME keep the wildcard as their owner (CoreDNS plugin/file).
  if (cname !== undefined && type !== rrType.CNAME) return followCname(query, owner, cname)
  // COMPAT: ANY is looked up like any other type, and so finds no records (CoreDNS plugin/file).
  const found = withQueryName(recordsOf(zone, owner, type))
  if (found.length === 0) return result('nodata', [], [...soaOf(query), ...dnssecRecords(query, owner, rrType.NSEC)])
  const signatures = query.dnssecOk ? withQueryName(signaturesOf(zone, owner, type)) : []
  // A wildcard answer must prove that there is no closer match (RFC 4035 §3.1.3.3).
  const denial = owner === name ? [] : nsecCovering(query, name)
  return result('success', [...found, ...signatures], [...nsOf(query), ...denial], additionalOf(query, found))
}

const maxCnameSteps = 9

/**
 * Follows a CNAME chain inside the zone, starting with `cname`, whose signatures are stored under `owner`. A target
 * without records here is resolved through `external`. After `maxCnameSteps`, the chain so far is returned.
 */
function followCname(query: ZoneQuery, owner: Name, cname: DnsRecord): Eventually<ZoneResult> {
  const { zone, type } = query
  const answer = [cname, ...(query.dnssecOk ? signaturesOf(zone, owner, rrType.CNAME) : [])]
  let target = targetOf(cname) ?? '.'
  for (let steps = 0; steps < maxCnameSteps; steps++) {
    const foldedTarget = foldName(target)
    const referral = referralFor(query, foldedTarget)
    if (referral !== undefined) return { ...referral, answer }
    // The apex's SOA and NS records are not in `records`, so `external` also resolves the target if they might be the
    // answer: for any NS query, and for a SOA query whose target is the apex.
    const mayNeedApexRecords = type === rrType.NS || (type === rrType.SOA && foldedTarget === zone.origin)
    if (!zone.records.has(foldedTarget) || mayNeedApexRecords) return resolveExternally(query, answer, target)
    const nextCnames = recordsOf(zone, foldedTarget, rrType.CNAME)
    if (nextCnames.length === 0) {
      answer.push(...withSignatures(query, foldedTarget, type))
      break
    }
    // COMPAT: a CNAME that points to itself gives SERVFAIL (CoreDNS 1.15).
    if (nextCnames.some((record) => foldName(targetOf(record) ?? '') === foldedTarget)) return failure
    answer.push(...withSignatures(query, foldedTarget, rrType.CNAME))
    target = (nextCnames[0] && targetOf(nextCnames[0])) ?? '.'
  }
  return result('success', answer, nsOf(query), additionalOf(query, answer))
}

/** Completes a CNAME chain by resolving its last target through the whole server. */
function resolveExternally(query: ZoneQuery, answer: readonly DnsRecord[], target: Name): Eventually<ZoneResult> {
  return whenReady(query.external(target), (reply): ZoneResult => {
    const all = [...answer, ...(reply?.answer ?? [])]
    const kind = externalKind(reply)
    const authority = kind === 'nxdomain' || kind === 'nodata' ? soaOf(query) : nsOf(query)
    return { kind, answer: all, authority, additional: additionalOf(query, all) }
  })
}

/** Classifies the reply for a CNAME target. If there is no reply, the CNAME chain alone counts as a success. */
function externalKind(reply: Reply | undefined): ZoneResultKind {
  if (reply === undefined) return 'success'
  if (reply.rcode === rcode.NXDOMAIN) return 'nxdomain'
  if (reply.rcode === rcode.SERVFAIL) return 'servfail'
  return reply.rcode === rcode.NOERROR && reply.answer.length === 0 ? 'nodata' : 'success'
}

/** Answers a name below a DNAME with that record and a synthesized CNAME, which is then followed (RFC 6672). */
function followDname(query: ZoneQuery, name: Name, owner: Name, dname: DnsRecord): Eventually<ZoneResult> {
  const target = targetOf(dname) ?? '.'
  const cnameTarget = joinName(owner === '.' ? name : name.slice(0, name.length - owner.length), target)
  if (foldName(cnameTarget) === name) return failure
  const cname = nameRecord(name, rrType.CNAME, dname.ttlSeconds, cnameTarget)
  const dnameRecords = [dname, ...(query.dnssecOk ? signaturesOf(query.zone, owner, rrType.DNAME) : [])]
  if (query.type === rrType.CNAME) return result('success', [...dnameRecords, cname], nsOf(query))
  return whenReady(followCname(query, owner, cname), (found) => ({
    ...found,
    answer: [...dnameRecords, ...found.answer],
  }))
}

/** Returns the referral of the highest delegation at or above `name`. A name outside the zone has none. */
function referralFor(query: ZoneQuery, name: Name): ZoneResult | undefined {
  if (!isUnder(query.zone.origin, name)) return undefined
  for (const ancestor of ownersDownTo(query.zone, name)) {
    const referral = delegationAt(query, ancestor, name)
    if (referral !== undefined) return referral
  }
  return undefined
}

/** Returns a referral if `ancestor`, which is `name` or a name above it, is delegated to other name servers. */
function delegationAt(query: ZoneQuery, ancestor: Name, name: Name): ZoneResult | undefined {
  if (ancestor === query.zone.origin) return undefined
  const servers = recordsOf(query.zone, ancestor, rrType.NS)
  // The DS records of a zone cut belong to the parent zone, so they are answered here.
  if (servers.length === 0 || (query.type === rrType.DS && ancestor === name)) return undefined
  const authority = [...servers, ...dnssecRecords(query, ancestor, rrType.DS)]
  return { kind: 'delegation', answer: [], authority, additional: glueOf(query, servers) }
}

/** Returns the names from the apex down to `name` that have records. */
function ownersDownTo(zone: ZoneData, name: Name): Name[] {
  const names: Name[] = []
  let ancestor = name
  while (ancestor !== zone.origin && ancestor !== '.' && isUnder(zone.origin, ancestor)) {
    if (zone.records.has(ancestor)) names.push(ancestor)
    ancestor = parentName(ancestor)
  }
  if (zone.records.has(zone.origin)) names.push(zone.origin)
  return names.reverse()
}

/** Returns the closest ancestor of `name` that exists, at which a wildcard may apply (RFC 4592 §3.3.1). */
function closestEncloser(zone: ZoneData, name: Name): Name {
  let ancestor = parentName(name)
  while (!zone.existing.has(ancestor) && labelsOf(ancestor).length > labelsOf(zone.origin).length)
    ancestor = parentName(ancestor)
  return ancestor
}

/** Returns the records with this owner and type, plus their signatures if DO is set. */
function withSignatures(query: ZoneQuery, owner: Name, type: number): readonly DnsRecord[] {
  if (!query.dnssecOk) return recordsOf(query.zone, owner, type)
  return [...recordsOf(query.zone, owner, type), ...signaturesOf(query.zone, owner, type)]
}

/** Like `withSignatures`, for NSEC and DS records, which are included only if DO is set. */
function dnssecRecords(query: ZoneQuery, owner: Name, type: number): readonly DnsRecord[] {
  return query.dnssecOk ? withSignatures(query, owner, type) : []
}

/** Returns the NSEC record that proves that a name does not exist, if DO is set. */
function nsecCovering(query: ZoneQuery, name: Name): readonly DnsRecord[] {
  const precedingOwner = query.dnssecOk ? ownerBefore(query.zone, name) : undefined
  return precedingOwner === undefined ? [] : withSignatures(query, precedingOwner, rrType.NSEC)
}

/** Returns the NSEC records that prove that neither a name nor a matching wildcard exists (RFC 4035 §3.1.3.2). */
function nxdomainProof(query: ZoneQuery, name: Name): readonly DnsRecord[] {
  const precedingOwner = ownerBefore(query.zone, name)
  if (!query.dnssecOk || precedingOwner === undefined) return []
  const enclosingOwner = ownerAbove(query.zone, name)
  const beforeWildcard = enclosingOwner === undefined ? undefined : ownerBefore(query.zone, `*.${enclosingOwner}`)
  // One NSEC record may prove both.
  const needsSecondProof = beforeWildcard !== undefined && beforeWildcard !== precedingOwner
  const noWildcardProof = needsSecondProof ? withSignatures(query, beforeWildcard, rrType.NSEC) : []
  return [...withSignatures(query, precedingOwner, rrType.NSEC), ...noWildcardProof]
}

/** Returns the closest name at or above `name` that has records. */
function ownerAbove(zone: ZoneData, name: Name): Name | undefined {
  let ancestor = name
  while (ancestor !== zone.origin && !zone.records.has(ancestor)) ancestor = parentName(ancestor)
  return zone.records.has(ancestor) ? ancestor : undefined
}

function soaOf({ zone, dnssecOk }: ZoneQuery): readonly DnsRecord[] {
  return dnssecOk ? [zone.soa, ...zone.soaSignatures] : [zone.soa]
}

function nsOf({ zone, dnssecOk }: ZoneQuery): readonly DnsRecord[] {
  return dnssecOk ? [...zone.apexNs, ...zone.apexNsSignatures] : zone.apexNs
}

/**
 * Returns the glue for NS records. COMPAT: only name servers below the zone cut get glue (CoreDNS
 * plugin/file/tree/glue.go).
 */
function glueOf(query: ZoneQuery, servers: readonly DnsRecord[]): DnsRecord[] {
  return servers.flatMap((server) => {
    const target = foldName(targetOf(server) ?? '')
    return isUnder(foldName(server.name), target) ? addressesAt(query, target) : []
  })
}

/** Returns the additional section: the zone's addresses for the SRV, MX, SVCB and HTTPS targets in `answer`. */
function additionalOf(query: ZoneQuery, answer: readonly DnsRecord[]): DnsRecord[] {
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
  return [...withSignatures(query, name, rrType.A), ...withSignatures(query, name, rrType.AAAA)]
}

function result(
  kind: ZoneResultKind,
  answer: readonly DnsRecord[],
  authority: readonly DnsRecord[],
  additional: readonly DnsRecord[] = [],
): ZoneResult {
  return { kind, answer, authority, additional }
}
