// Answers a query from a zone file, for the `file` and `auto` plugins (RFC 1034 §4.3.2, RFC 4592, RFC 6672; CoreDNS
// plugin/file/lookup.go). If the DO bit is set, the RRSIG and NSEC records of a pre-signed zone are included (RFC 4035
// §3.1). Zones are never signed here.
//
// `zone.origin` is the name of the apex. `zone.recordsByOwner` has all records except the apex's SOA and NS records.
// `zone.existingNames` also has the empty non-terminals: names without records of their own that have names below them.

import { foldName, isUnder, joinName, labelsOf, type Name, parentName } from '../message/name.ts'
import { type Eventually, whenResolved } from '../message/outcome.ts'
import { type DnsRecord, nameRecord, targetOf } from '../message/record.ts'
import { rcode, rrType } from '../message/record-types.ts'
import type { Reply } from '../message/reply.ts'
import { recordsOf, signaturesOf, type ZoneData } from './zone-data.ts'
import {
  apexNsRecords,
  apexSoaRecords,
  buildAdditionalSection,
  dnssecRecords,
  glueOf,
  nsecCovering,
  nxdomainProof,
  recordsWithSignatures,
  type ZoneQuery,
} from './zone-sections.ts'

/** The kind of result of a lookup. */
export type ZoneResultKind = 'success' | 'nodata' | 'nxdomain' | 'delegation' | 'servfail'

/** The result of a lookup, with the records of each section. */
export interface ZoneResult {
  readonly kind: ZoneResultKind
  readonly answer: readonly DnsRecord[]
  readonly authority: readonly DnsRecord[]
  readonly additional: readonly DnsRecord[]
}

const servfailResult: ZoneResult = { kind: 'servfail', answer: [], authority: [], additional: [] }

/** Looks up a name, which must be in lower case and inside the zone. */
export function lookupZoneData(query: ZoneQuery, name: Name): Eventually<ZoneResult> {
  const { zone, type } = query
  if (name === zone.origin) {
    if (type === rrType.SOA)
      return { kind: 'success', answer: apexSoaRecords(query), authority: apexNsRecords(query), additional: [] }
    if (type === rrType.NS)
      return { kind: 'success', answer: apexNsRecords(query), authority: [], additional: glueOf(query, zone.apexNs) }
  }
  // Going down from the apex, a DNAME or a delegation takes precedence over all names below it.
  for (const ancestor of ownersDownTo(zone, name)) {
    const dname = recordsOf(zone, ancestor, rrType.DNAME)[0]
    if (dname !== undefined && ancestor !== name) return followDname(query, name, ancestor, dname)
    const referral = delegationAt(query, ancestor, name)
    if (referral !== undefined) return referral
  }
  if (zone.recordsByOwner.has(name)) return answerFromOwner(query, name, name)
  // COMPAT: `*.example.org` also answers for `b.example.org` if that is an empty non-terminal, contrary to RFC 4592
  // §2.2.2 (CoreDNS plugin/file).
  const wildcard = `*.${closestEncloser(zone, name)}`
  if (zone.recordsByOwner.has(wildcard)) return answerFromOwner(query, name, wildcard)
  // The wildcard is itself an empty non-terminal, so it matches but has no records.
  if (zone.existingNames.has(wildcard))
    return { kind: 'nodata', answer: [], authority: apexSoaRecords(query), additional: [] }
  // COMPAT: an empty non-terminal gives an empty `success` rather than `nodata`. The response is the same, but the
  // Corefile's `fallthrough` option passes only the former to the next plugin.
  if (zone.existingNames.has(name))
    return {
      kind: 'success',
      answer: [],
      authority: [...apexSoaRecords(query), ...nsecCovering(query, name)],
      additional: [],
    }
  return {
    kind: 'nxdomain',
    answer: [],
    authority: [...apexSoaRecords(query), ...nxdomainProof(query, name)],
    additional: [],
  }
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
  const matchingRecords = withQueryName(recordsOf(zone, owner, type))
  if (matchingRecords.length === 0)
    return {
      kind: 'nodata',
      answer: [],
      authority: [...apexSoaRecords(query), ...dnssecRecords(query, owner, rrType.NSEC)],
      additional: [],
    }
  const signatures = query.dnssecOk ? withQueryName(signaturesOf(zone, owner, type)) : []
  // A wildcard answer must prove that there is no closer match (RFC 4035 §3.1.3.3).
  const denial = owner === name ? [] : nsecCovering(query, name)
  return {
    kind: 'success',
    answer: [...matchingRecords, ...signatures],
    authority: [...apexNsRecords(query), ...denial],
    additional: buildAdditionalSection(query, matchingRecords),
  }
}

const maxCnameSteps = 9

/**
 * Follows a CNAME chain inside the zone, starting with `cname`, whose signatures are stored under `owner`. A target
 * without records here is resolved through `lookupViaServer`. After `maxCnameSteps`, the chain so far is returned.
 */
function followCname(query: ZoneQuery, owner: Name, cname: DnsRecord): Eventually<ZoneResult> {
  const { zone, type } = query
  const answer = [cname, ...(query.dnssecOk ? signaturesOf(zone, owner, rrType.CNAME) : [])]
  let target = targetOf(cname) ?? '.'
  for (let steps = 0; steps < maxCnameSteps; steps++) {
    const foldedTarget = foldName(target)
    const referral = referralFor(query, foldedTarget)
    if (referral !== undefined) return { ...referral, answer }
    // The apex's SOA and NS records are not in `recordsByOwner`, so `lookupViaServer` also resolves the target if they
    // might be the answer: for any NS query, and for a SOA query whose target is the apex.
    const mayNeedApexRecords = type === rrType.NS || (type === rrType.SOA && foldedTarget === zone.origin)
    if (!zone.recordsByOwner.has(foldedTarget) || mayNeedApexRecords) return resolveViaServer(query, answer, target)
    const nextCnames = recordsOf(zone, foldedTarget, rrType.CNAME)
    if (nextCnames.length === 0) {
      answer.push(...recordsWithSignatures(query, foldedTarget, type))
      break
    }
    // COMPAT: a CNAME that points to itself gives SERVFAIL (CoreDNS 1.15).
    if (nextCnames.some((record) => foldName(targetOf(record) ?? '') === foldedTarget)) return servfailResult
    answer.push(...recordsWithSignatures(query, foldedTarget, rrType.CNAME))
    target = (nextCnames[0] && targetOf(nextCnames[0])) ?? '.'
  }
  return { kind: 'success', answer, authority: apexNsRecords(query), additional: buildAdditionalSection(query, answer) }
}

/** Completes a CNAME chain by resolving its last target through the whole server. */
function resolveViaServer(query: ZoneQuery, answer: readonly DnsRecord[], target: Name): Eventually<ZoneResult> {
  return whenResolved(query.lookupViaServer(target), (reply): ZoneResult => {
    const all = [...answer, ...(reply?.answer ?? [])]
    const kind = classifyTargetReply(reply)
    const authority = kind === 'nxdomain' || kind === 'nodata' ? apexSoaRecords(query) : apexNsRecords(query)
    return { kind, answer: all, authority, additional: buildAdditionalSection(query, all) }
  })
}

/** Classifies the reply for a CNAME target. If there is no reply, the CNAME chain alone counts as a success. */
function classifyTargetReply(reply: Reply | undefined): ZoneResultKind {
  if (reply === undefined) return 'success'
  if (reply.rcode === rcode.NXDOMAIN) return 'nxdomain'
  if (reply.rcode === rcode.SERVFAIL) return 'servfail'
  return reply.rcode === rcode.NOERROR && reply.answer.length === 0 ? 'nodata' : 'success'
}

/** Answers a name below a DNAME with that record and a synthesized CNAME, which is then followed (RFC 6672). */
function followDname(query: ZoneQuery, name: Name, owner: Name, dname: DnsRecord): Eventually<ZoneResult> {
  const target = targetOf(dname) ?? '.'
  const cnameTarget = joinName(owner === '.' ? name : name.slice(0, name.length - owner.length), target)
  if (foldName(cnameTarget) === name) return servfailResult
  const cname = nameRecord(name, rrType.CNAME, dname.ttlSeconds, cnameTarget)
  const dnameRecords = [dname, ...(query.dnssecOk ? signaturesOf(query.zone, owner, rrType.DNAME) : [])]
  if (query.type === rrType.CNAME)
    return { kind: 'success', answer: [...dnameRecords, cname], authority: apexNsRecords(query), additional: [] }
  return whenResolved(followCname(query, owner, cname), (cnameResult) => ({
    ...cnameResult,
    answer: [...dnameRecords, ...cnameResult.answer],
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
    if (zone.recordsByOwner.has(ancestor)) names.push(ancestor)
    ancestor = parentName(ancestor)
  }
  if (zone.recordsByOwner.has(zone.origin)) names.push(zone.origin)
  return names.reverse()
}

/** Returns the closest ancestor of `name` that exists, at which a wildcard may apply (RFC 4592 §3.3.1). */
function closestEncloser(zone: ZoneData, name: Name): Name {
  let ancestor = parentName(name)
  while (!zone.existingNames.has(ancestor) && labelsOf(ancestor).length > labelsOf(zone.origin).length)
    ancestor = parentName(ancestor)
  return ancestor
}
