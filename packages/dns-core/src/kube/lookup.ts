// Answers a query in a cluster zone with records, NODATA or NXDOMAIN, for the kubernetes plugin (CoreDNS
// plugin/kubernetes/handler.go and plugin/backend_lookup.go). It does no I/O, except that CNAME targets outside the
// zone are resolved through `ZoneLookupContext.lookupOutsideZone`.
//
// A name is first resolved to "entries", its hosts and ports, from which the records of the queried type are built. An
// entry's `family` is `A` or `AAAA` if its host is an IP address, and `name` if it is a host name. The result `nameNotFound`
// means that the name does not exist, and `nameWithoutEntries` that it exists but has no entries.
//
// `Eventually<T>` is a `T` or a promise of one. `whenReady(value, f)` calls `f` at once, or when the promise resolves.

import { absoluteName, foldName, isUnder, labelsOf, type Name } from '../message/name.ts'
import { type Eventually, whenResolved } from '../message/outcome.ts'
import { type Query, withQuestion } from '../message/query.ts'
import { addressRecord, type DnsRecord, nameRecord, srvRecord, textRecord } from '../message/record.ts'
import { rrClass, rrType } from '../message/record-types.ts'
import type { Reply } from '../message/reply.ts'
import { noPort } from './cluster-objects.ts'
import { type EntryLookupResult, type HostPortEntry, nameNotFound, nameWithoutEntries } from './entries.ts'
import { findNameServers } from './name-servers.ts'
import { findPodEntries } from './pod-records.ts'
import { parseQueryName } from './request-name.ts'
import { addressOfReverseName, findPtrTargets } from './reverse.ts'
import { findServiceEntries } from './service-records.ts'
import { clusterSoaRecord } from './soa.ts'
import type { ZoneIndex } from './zone-index.ts'
import { isMulticlusterZone, isNamespaceExposed, isReverseName, type ZoneOptions } from './zone-options.ts'

/** The result of a lookup. `refused` is returned for AXFR and IXFR, which the transfer plugin handles. */
export type ZoneLookupResult =
  | {
      readonly kind: 'records'
      readonly answer: readonly DnsRecord[]
      readonly additional: readonly DnsRecord[]
      readonly truncated: boolean
    }
  | { readonly kind: 'nodata' }
  | { readonly kind: 'nxdomain' }
  | { readonly kind: 'refused' }

/** The zone of a query, and everything else that a lookup needs. */
export interface ZoneLookupContext {
  readonly index: ZoneIndex
  readonly options: ZoneOptions
  /** This DNS server's own IP addresses. They determine the zone's name servers. */
  readonly localAddresses: readonly string[]
  /** The zone that contains the query name, in lower case. */
  readonly zone: Name
  /** The same zone in the letter case of the query. */
  readonly zoneInQueryCase: Name
  /** Resolves a name outside the zone through the whole server. */
  readonly lookupOutsideZone: (query: Query) => Eventually<Reply | undefined>
  /**
   * Called with each CNAME target that is followed, whether it exists or not, so that the cache can evict the reply
   * when that name changes.
   */
  readonly onCnameTarget?: (target: Name) => void
}

const nodata: ZoneLookupResult = { kind: 'nodata' }
const nxdomain: ZoneLookupResult = { kind: 'nxdomain' }

/** The version of the Kubernetes DNS specification that the `dns-version` TXT record reports, and that record's TTL. */
const schemaVersion = { text: '1.1.0', ttlSeconds: 28800 }

/** A CNAME is not followed if more than this many precede it in the chain. */
const maxCnameChain = 10

/** Looks up a query in the zone. The result is a promise only if a CNAME target needs a network lookup. */
export function lookupInZone(context: ZoneLookupContext, query: Query): Eventually<ZoneLookupResult> {
  const name = foldName(query.name)
  switch (query.type) {
    case rrType.A:
    case rrType.AAAA:
      return addressAnswer(context, query, name)
    case rrType.SRV:
      return srvAnswer(context, query, name)
    case rrType.CNAME:
      return cnameAnswer(context, query, name)
    case rrType.PTR:
      return ptrAnswer(context, query, name)
    case rrType.TXT:
      return txtAnswer(context, query, name)
    case rrType.MX:
      return findEntries(context, name).kind === 'missing' ? nxdomain : nodata
    case rrType.SOA:
      // COMPAT: a SOA query below the apex always gets NODATA, even if the name does not exist.
      return name === context.zone
        ? recordsResult([clusterSoaRecord(context.index, context.options, context.zone, query.name)])
        : nodata
    case rrType.AXFR:
    case rrType.IXFR:
      return { kind: 'refused' }
    case rrType.NS:
      // Only the apex has NS records, and only if the query spells it in lower case.
      return name === context.zone && context.zoneInQueryCase === context.zone
        ? nameServerAnswer(context, query)
        : nodataOrNxdomain(context, query, name)
    default:
      return nodataOrNxdomain(context, query, name)
  }
}

/**
 * Answers a query for a type that the name cannot have. COMPAT: the name is looked up as A, so that an existing name
 * gets NODATA and an unknown name NXDOMAIN (CoreDNS plugin/kubernetes/handler.go).
 */
function nodataOrNxdomain(context: ZoneLookupContext, query: Query, name: Name): Eventually<ZoneLookupResult> {
  return whenResolved(addressAnswer(context, withQuestion(query, query.name, rrType.A), name), (result) =>
    result.kind === 'nxdomain' ? nxdomain : nodata,
  )
}

/** Returns the hosts and ports of a lower-case name in the zone, regardless of the query type. */
function findEntries(context: ZoneLookupContext, name: Name): EntryLookupResult {
  const { index, options, zone, zoneInQueryCase } = context
  if (isDefaultNameServer(context, name)) {
    const entries = findNameServers(index, options, zoneInQueryCase, context.localAddresses).map(
      ({ address }): HostPortEntry => {
        return { host: address, family: address.includes(':') ? 'AAAA' : 'A', port: noPort, target: name }
      },
    )
    return { kind: 'entries', entries }
  }
  const parsedName = parseQueryName(name, zone, {
    isMulticluster: isMulticlusterZone(options, zone),
    hasZonalNames: options.hasZonalNames,
  })
  if (parsedName.kind === 'apex') return nameWithoutEntries
  if (parsedName.kind === 'invalid' || isReverseName(name)) return nameNotFound
  if (!isNamespaceExposed(index, options, parsedName.namespace)) return nameNotFound
  switch (parsedName.kind) {
    case 'namespace':
      // The name is `NAMESPACE.svc.ZONE` or `NAMESPACE.pod.ZONE`, and `kindLabel` is that `svc` or `pod` label.
      return parsedName.kindLabel === 'pod' && options.podMode === 'disabled' ? nameNotFound : nameWithoutEntries
    case 'pod':
      return findPodEntries(index, options, parsedName, zoneInQueryCase)
    case 'service':
      return findServiceEntries(index, options, parsedName, zone, zoneInQueryCase)
  }
}

/** Reports whether the name is `ns.dns.ZONE`, the zone's default name server. */
function isDefaultNameServer(context: ZoneLookupContext, name: Name): boolean {
  // COMPAT: the query must spell the zone in lower case, because CoreDNS's isDefaultNS is case-sensitive.
  return (
    context.zoneInQueryCase === context.zone &&
    name.startsWith('ns.dns.') &&
    name.slice('ns.dns.'.length) === context.zone
  )
}

function addressAnswer(context: ZoneLookupContext, query: Query, name: Name): Eventually<ZoneLookupResult> {
  const entryLookup = findEntries(context, name)
  return entryLookup.kind === 'missing'
    ? nxdomain
    : whenResolved(resolveAddressRecords(context, query, entryLookup.entries, []), chainResult)
}

/** The records of a CNAME chain so far, and whether an external lookup in it was truncated. */
interface ChainRecords {
  readonly records: readonly DnsRecord[]
  readonly truncated: boolean
}

const emptyChain: ChainRecords = { records: [], truncated: false }

function chainResult({ records, truncated }: ChainRecords): ZoneLookupResult {
  return records.length === 0 ? nodata : { kind: 'records', answer: records, additional: [], truncated }
}

/**
 * Returns the distinct address records of the entries, and follows those that are host names (ExternalName Services and
 * FQDN endpoints). `precedingCnames` is the CNAME chain so far.
 */
function resolveAddressRecords(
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

// Returns a CNAME to `host` followed by the target's records. It returns nothing if the target is at or below the query
// name, if the chain is too long or loops, or if an external lookup gets no reply.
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

function srvAnswer(context: ZoneLookupContext, query: Query, name: Name): ZoneLookupResult {
  const entryLookup = findEntries(context, name)
  if (entryLookup.kind === 'missing') return nxdomain
  const entries = entryLookup.entries.filter((entry) => entry.family !== 'name')
  // The entries share a total weight of 100, but each gets at least 1. COMPAT: all address entries count, including
  // duplicates and those without a port.
  const weight = Math.max(1, Math.floor(100 / entries.length))
  const { ttlSeconds } = context.options
  const records = new Map<string, DnsRecord>()
  const glue = new Map<string, DnsRecord>()
  for (const { host, family, port, target } of entries) {
    if (port === noPort) continue
    const key = `${target} ${port}`
    if (!records.has(key)) records.set(key, srvRecord(query.name, ttlSeconds, weight, port, target))
    const type = family === 'A' ? rrType.A : rrType.AAAA
    glue.set(`${target} ${host}`, addressRecordOfType(target, ttlSeconds, type, host))
  }
  return recordsResult([...records.values()], [...glue.values()])
}

function cnameAnswer(context: ZoneLookupContext, query: Query, name: Name): ZoneLookupResult {
  const entryLookup = findEntries(context, name)
  if (entryLookup.kind === 'missing') return nxdomain
  const [first] = entryLookup.entries
  if (first === undefined || first.family !== 'name') return nodata
  return recordsResult([nameRecord(query.name, rrType.CNAME, context.options.ttlSeconds, absoluteName(first.host))])
}

function ptrAnswer(context: ZoneLookupContext, query: Query, name: Name): ZoneLookupResult {
  const address = addressOfReverseName(name)
  // COMPAT: a PTR query for `ns.dns.ZONE` gets NXDOMAIN, because CoreDNS's Reverse considers only Service and Pod
  // records.
  if (address === undefined && isDefaultNameServer(context, name)) return nxdomain
  if (address === undefined) return findEntries(context, name).kind === 'missing' ? nxdomain : nodata
  const { ttlSeconds } = context.options
  const targets = findPtrTargets(context.index, context.options, address)
  return targets.length === 0
    ? nxdomain
    : recordsResult(targets.map((target) => nameRecord(query.name, rrType.PTR, ttlSeconds, target)))
}

function txtAnswer(context: ZoneLookupContext, query: Query, name: Name): ZoneLookupResult {
  // The labels before the zone.
  const labels = labelsOf(context.zone === '.' ? name : name.slice(0, name.length - context.zone.length))
  if (labels.length === 1 && labels[0] === 'dns-version') {
    return recordsResult([textRecord(query.name, schemaVersion.ttlSeconds, [schemaVersion.text])])
  }
  if (isDefaultNameServer(context, name)) return nxdomain
  const entryLookup = findEntries(context, name)
  if (entryLookup.kind === 'missing') return nxdomain
  // COMPAT: for TXT, a name that exists without entries gets NXDOMAIN instead of NODATA. The exception is a name with a
  // `_zone` label, which selects a Service's endpoints in one topology zone.
  return entryLookup.entries.length > 0 || name.includes('._zone.') ? nodata : nxdomain
}

function nameServerAnswer(context: ZoneLookupContext, query: Query): ZoneLookupResult {
  const { ttlSeconds } = context.options
  const servers = findNameServers(context.index, context.options, context.zoneInQueryCase, context.localAddresses)
  const names = [...new Set(servers.map((server) => server.name))]
  return recordsResult(
    names.map((target) => nameRecord(query.name, rrType.NS, ttlSeconds, target)),
    servers.map(({ name, address }) => addressRecord(name, ttlSeconds, address)),
  )
}

function recordsResult(answer: readonly DnsRecord[], additional: readonly DnsRecord[] = []): ZoneLookupResult {
  return answer.length === 0 ? nodata : { kind: 'records', answer, additional, truncated: false }
}

function addressRecordOfType(name: Name, ttlSeconds: number, type: number, host: string): DnsRecord {
  return { name, type, class: rrClass.IN, ttlSeconds, data: { kind: 'address', address: host } }
}
