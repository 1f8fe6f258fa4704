// Answers a query in a cluster zone with records, NODATA or NXDOMAIN, for the kubernetes plugin (CoreDNS
// plugin/kubernetes/handler.go and plugin/backend_lookup.go). It does no I/O, except that CNAME targets outside the
// zone are resolved through `ZoneLookup.lookup`.
//
// A name is first resolved to "entries", its hosts and ports, from which the records of the queried type are built. An
// entry's `family` is `A` or `AAAA` if its host is an IP address, and `name` if it is a host name. The result `missing`
// means that the name does not exist, and `noEntries` that it exists but has no entries.
//
// `Eventually<T>` is a `T` or a promise of one. `whenReady(value, f)` calls `f` at once, or when the promise resolves.

import { absoluteName, foldName, isUnder, labelsOf, type Name } from '../message/name.ts'
import { type Eventually, whenReady } from '../message/outcome.ts'
import { type Query, withQuestion } from '../message/query.ts'
import { addressRecord, type DnsRecord, nameRecord, srvRecord, textRecord } from '../message/record.ts'
import { rrClass, rrType } from '../message/record-types.ts'
import type { Reply } from '../message/reply.ts'
import { noPort } from './cluster-objects.ts'
import { type EndpointHostEntry, type EntryLookup, missing, noEntries } from './entries.ts'
import { nameServers } from './name-servers.ts'
import { podEntries } from './pod-records.ts'
import { parseRequestName } from './request-name.ts'
import { addressOfReverseName, reverseTargets } from './reverse.ts'
import { serviceEntries } from './service-records.ts'
import { soaRecord } from './soa.ts'
import type { ZoneIndex } from './zone-index.ts'
import { isExposed, isMulticlusterZone, isReverseName, type ZoneOptions } from './zone-options.ts'

/** The result of a lookup. `refused` is returned for AXFR and IXFR, which the transfer plugin handles. */
export type LookupResult =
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
export interface ZoneLookup {
  readonly index: ZoneIndex
  readonly options: ZoneOptions
  /** This DNS server's own IP addresses. They determine the zone's name servers. */
  readonly localAddresses: readonly string[]
  /** The zone that contains the query name, in lower case. */
  readonly zone: Name
  /** The same zone in the letter case of the query. */
  readonly queryZone: Name
  /** Reports whether later plugins may answer for a name that the zone lacks. */
  readonly fallsThrough: (name: Name) => boolean
  /** Resolves a name that is outside the zone, or falls through, with the whole server. */
  readonly lookup: (query: Query) => Eventually<Reply | undefined>
  /**
   * Called with each CNAME target that is followed, whether it exists or not, so that the cache can evict the reply
   * when that name changes.
   */
  readonly onAlias?: (target: Name) => void
}

const nodata: LookupResult = { kind: 'nodata' }
const nxdomain: LookupResult = { kind: 'nxdomain' }

/** The version of the Kubernetes DNS specification that the `dns-version` TXT record reports, and that record's TTL. */
const schemaVersion = { text: '1.1.0', ttlSeconds: 28800 }

/** A CNAME is not followed if more than this many precede it in the chain. */
const maxCnameChain = 10

/** Looks up a query in the zone. The result is a promise only if a CNAME target needs a network lookup. */
export function lookupZone(zoneLookup: ZoneLookup, query: Query): Eventually<LookupResult> {
  const name = foldName(query.name)
  switch (query.type) {
    case rrType.A:
    case rrType.AAAA:
      return addressAnswer(zoneLookup, query, name)
    case rrType.SRV:
      return srvAnswer(zoneLookup, query, name)
    case rrType.CNAME:
      return cnameAnswer(zoneLookup, query, name)
    case rrType.PTR:
      return reverseAnswer(zoneLookup, query, name)
    case rrType.TXT:
      return textAnswer(zoneLookup, query, name)
    case rrType.MX:
      return findEntries(zoneLookup, name).kind === 'missing' ? nxdomain : nodata
    case rrType.SOA:
      // COMPAT: a SOA query below the apex always gets NODATA, even if the name does not exist.
      return name === zoneLookup.zone
        ? recordsResult([soaRecord(zoneLookup.index, zoneLookup.options, zoneLookup.zone, query.name)])
        : nodata
    case rrType.AXFR:
    case rrType.IXFR:
      return { kind: 'refused' }
    case rrType.NS:
      // Only the apex has NS records.
      return name === zoneLookup.zone ? nameServerAnswer(zoneLookup, query) : negativeAnswer(zoneLookup, query, name)
    default:
      return negativeAnswer(zoneLookup, query, name)
  }
}

/**
 * Answers a query for a type that the name cannot have. COMPAT: the name is looked up as A, so that an existing name
 * gets NODATA and an unknown name NXDOMAIN (CoreDNS plugin/kubernetes/handler.go).
 */
function negativeAnswer(zoneLookup: ZoneLookup, query: Query, name: Name): Eventually<LookupResult> {
  return whenReady(addressAnswer(zoneLookup, withQuestion(query, query.name, rrType.A), name), (result) =>
    result.kind === 'nxdomain' ? nxdomain : nodata,
  )
}

/** Returns the hosts and ports of a lower-case name in the zone, regardless of the query type. */
function findEntries(zoneLookup: ZoneLookup, name: Name): EntryLookup {
  const { index, options, zone, queryZone } = zoneLookup
  if (isDefaultNameServer(zoneLookup, name)) {
    const entries = nameServers(index, options, queryZone, zoneLookup.localAddresses).map(
      ({ address }): EndpointHostEntry => {
        return { host: address, family: address.includes(':') ? 'AAAA' : 'A', port: noPort, target: name }
      },
    )
    return { kind: 'entries', entries }
  }
  const request = parseRequestName(name, zone, {
    isMulticluster: isMulticlusterZone(options, zone),
    hasZonalNames: options.hasZonalNames,
  })
  if (request.kind === 'apex') return noEntries
  if (request.kind === 'invalid' || isReverseName(name)) return missing
  if (!isExposed(index, options, request.namespace)) return missing
  switch (request.kind) {
    case 'namespace':
      // The name is `NAMESPACE.svc.ZONE` or `NAMESPACE.pod.ZONE`, and `tree` is that `svc` or `pod` label.
      return request.tree === 'pod' && options.podMode === 'disabled' ? missing : noEntries
    case 'pod':
      return podEntries(index, options, request, queryZone)
    case 'service':
      return serviceEntries(index, options, request, zone, queryZone)
  }
}

/** Reports whether the name is `ns.dns.ZONE`, the zone's default name server. */
function isDefaultNameServer(zoneLookup: ZoneLookup, name: Name): boolean {
  return name.startsWith('ns.dns.') && name.slice('ns.dns.'.length) === zoneLookup.zone
}

function addressAnswer(zoneLookup: ZoneLookup, query: Query, name: Name): Eventually<LookupResult> {
  const found = findEntries(zoneLookup, name)
  return found.kind === 'missing' ? nxdomain : whenReady(addressesOf(zoneLookup, query, found.entries, []), chainResult)
}

/** The records of a CNAME chain so far, and whether an external lookup in it was truncated. */
interface ChainRecords {
  readonly records: readonly DnsRecord[]
  readonly truncated: boolean
}

const emptyChain: ChainRecords = { records: [], truncated: false }

function chainResult({ records, truncated }: ChainRecords): LookupResult {
  return records.length === 0 ? nodata : { kind: 'records', answer: records, additional: [], truncated }
}

/**
 * Returns the distinct address records of the entries, and follows those that are host names (ExternalName Services and
 * FQDN endpoints). `previous` is the CNAME chain so far.
 */
function addressesOf(
  zoneLookup: ZoneLookup,
  query: Query,
  entries: readonly EndpointHostEntry[],
  previous: readonly DnsRecord[],
): Eventually<ChainRecords> {
  const wantedFamily = query.type === rrType.A ? 'A' : 'AAAA'
  const hosts = new Set(entries.filter(({ family }) => family === wantedFamily).map(({ host }) => host))
  const { ttlSeconds } = zoneLookup.options
  const records = [...hosts].map((host) => hostRecord(query.name, ttlSeconds, query.type, host))
  // Follow the host names one after another, and append their records to the addresses.
  let chain: Eventually<ChainRecords> = { records, truncated: false }
  for (const { host, family } of entries) {
    if (family !== 'name') continue
    chain = whenReady(chain, (earlier: ChainRecords) =>
      whenReady(followAlias(zoneLookup, query, host, previous), (followed) => ({
        records: [...earlier.records, ...followed.records],
        truncated: earlier.truncated || followed.truncated,
      })),
    )
  }
  return chain
}

// Returns a CNAME to `host` followed by the target's records. It returns nothing if the target is at or below the query
// name, if the chain is too long or loops, or if an external lookup gets no reply.
function followAlias(
  zoneLookup: ZoneLookup,
  query: Query,
  host: string,
  previous: readonly DnsRecord[],
): Eventually<ChainRecords> {
  const target = absoluteName(host)
  const cname = nameRecord(query.name, rrType.CNAME, zoneLookup.options.ttlSeconds, target)
  // `isUnder(parent, name)` reports whether `name` equals `parent` or is below it. `foldName` converts to lower case.
  if (isUnder(foldName(query.name), foldName(target))) return emptyChain
  if (previous.length > maxCnameChain) return emptyChain
  const isLoop = previous.some(({ data }) => data.kind === 'name' && foldName(data.target) === foldName(target))
  if (isLoop) return emptyChain
  zoneLookup.onAlias?.(target)
  const isInside = isUnder(zoneLookup.zone, foldName(target))
  if (isInside) {
    const found = findEntries(zoneLookup, foldName(target))
    if (found.kind !== 'missing')
      return followInside(zoneLookup, withQuestion(query, target), cname, found.entries, previous)
    if (!zoneLookup.fallsThrough(target)) return emptyChain
  }
  return whenReady(zoneLookup.lookup(withQuestion(query, target)), (reply): ChainRecords => {
    if (reply === undefined || (isInside && reply.answer.length === 0)) return emptyChain
    return { records: [cname, ...reply.answer], truncated: reply.truncated }
  })
}

/** Follows a CNAME whose target is in this zone. The CNAME is omitted if the target yields no records. */
function followInside(
  zoneLookup: ZoneLookup,
  targetQuery: Query,
  cname: DnsRecord,
  entries: readonly EndpointHostEntry[],
  previous: readonly DnsRecord[],
): Eventually<ChainRecords> {
  const targetRecords = addressesOf(zoneLookup, targetQuery, entries, [...previous, cname])
  return whenReady(targetRecords, ({ records, truncated }): ChainRecords => {
    return records.length === 0 ? { records: [], truncated } : { records: [cname, ...records], truncated }
  })
}

function srvAnswer(zoneLookup: ZoneLookup, query: Query, name: Name): LookupResult {
  const found = findEntries(zoneLookup, name)
  if (found.kind === 'missing') return nxdomain
  const entries = found.entries.filter((entry) => entry.family !== 'name')
  // The entries share a total weight of 100, but each gets at least 1. COMPAT: all address entries count, including
  // duplicates and those without a port.
  const weight = Math.max(1, Math.floor(100 / entries.length))
  const { ttlSeconds } = zoneLookup.options
  const records = new Map<string, DnsRecord>()
  const glue = new Map<string, DnsRecord>()
  for (const { host, family, port, target } of entries) {
    if (port === noPort) continue
    const key = `${target} ${port}`
    if (!records.has(key)) records.set(key, srvRecord(query.name, ttlSeconds, weight, port, target))
    const type = family === 'A' ? rrType.A : rrType.AAAA
    glue.set(`${target} ${host}`, hostRecord(target, ttlSeconds, type, host))
  }
  return recordsResult([...records.values()], [...glue.values()])
}

function cnameAnswer(zoneLookup: ZoneLookup, query: Query, name: Name): LookupResult {
  const found = findEntries(zoneLookup, name)
  if (found.kind === 'missing') return nxdomain
  const [first] = found.entries
  if (first === undefined || first.family !== 'name') return nodata
  return recordsResult([nameRecord(query.name, rrType.CNAME, zoneLookup.options.ttlSeconds, absoluteName(first.host))])
}

function reverseAnswer(zoneLookup: ZoneLookup, query: Query, name: Name): LookupResult {
  const address = addressOfReverseName(name)
  // COMPAT: a PTR query for `ns.dns.ZONE` gets NXDOMAIN, because CoreDNS's Reverse considers only Service and Pod
  // records.
  if (address === undefined && isDefaultNameServer(zoneLookup, name)) return nxdomain
  if (address === undefined) return findEntries(zoneLookup, name).kind === 'missing' ? nxdomain : nodata
  const { ttlSeconds } = zoneLookup.options
  const targets = reverseTargets(zoneLookup.index, zoneLookup.options, address)
  return targets.length === 0
    ? nxdomain
    : recordsResult(targets.map((target) => nameRecord(query.name, rrType.PTR, ttlSeconds, target)))
}

function textAnswer(zoneLookup: ZoneLookup, query: Query, name: Name): LookupResult {
  // The labels before the zone.
  const labels = labelsOf(zoneLookup.zone === '.' ? name : name.slice(0, name.length - zoneLookup.zone.length))
  if (labels.length === 1 && labels[0] === 'dns-version') {
    return recordsResult([textRecord(query.name, schemaVersion.ttlSeconds, [schemaVersion.text])])
  }
  if (isDefaultNameServer(zoneLookup, name)) return nxdomain
  const found = findEntries(zoneLookup, name)
  if (found.kind === 'missing') return nxdomain
  // COMPAT: for TXT, a name that exists without entries gets NXDOMAIN instead of NODATA. The exception is a name with a
  // `_zone` label, which selects a Service's endpoints in one topology zone.
  return found.entries.length > 0 || name.includes('._zone.') ? nodata : nxdomain
}

function nameServerAnswer(zoneLookup: ZoneLookup, query: Query): LookupResult {
  const { ttlSeconds } = zoneLookup.options
  const servers = nameServers(zoneLookup.index, zoneLookup.options, zoneLookup.queryZone, zoneLookup.localAddresses)
  const names = [...new Set(servers.map((server) => server.name))]
  return recordsResult(
    names.map((target) => nameRecord(query.name, rrType.NS, ttlSeconds, target)),
    servers.map(({ name, address }) => addressRecord(name, ttlSeconds, address)),
  )
}

function recordsResult(answer: readonly DnsRecord[], additional: readonly DnsRecord[] = []): LookupResult {
  return answer.length === 0 ? nodata : { kind: 'records', answer, additional, truncated: false }
}

function hostRecord(name: Name, ttlSeconds: number, type: number, host: string): DnsRecord {
  return { name, type, class: rrClass.IN, ttlSeconds, data: { kind: 'address', address: host } }
}
