// Answers a query in a cluster zone with records, NODATA or NXDOMAIN, for the kubernetes plugin (CoreDNS
// plugin/kubernetes/handler.go and plugin/backend_lookup.go). It does no I/O, except that CNAME targets outside the
// zone are resolved through `ZoneLookupContext.lookupOutsideZone`.
//
// `findEntries` first resolves a name to "entries", its hosts and ports, or reports it as `missing`. The records of the
// queried type are built from those. An entry's `family` is `A` or `AAAA` if its host is an IP address, and `name` if
// it is a host name.
//
// `Eventually<T>` is a `T` or a promise of one, and `whenResolved` is `then` for such a value.

import { absoluteName, foldName, labelsOf, type Name } from '../message/name.ts'
import { type Eventually, whenResolved } from '../message/outcome.ts'
import { type Query, withQuestion } from '../message/query.ts'
import { addressRecord, type DnsRecord, nameRecord, srvRecord, textRecord } from '../message/record.ts'
import { rrType } from '../message/record-types.ts'
import { noPort } from './cluster-objects.ts'
import { findEntries, isDefaultNameServer, type ZoneLookupContext } from './find-entries.ts'
import { addressRecordOfType, type ChainRecords, resolveAddressRecords } from './follow-cname.ts'
import { findNameServers } from './name-servers.ts'
import { addressOfReverseName, findPtrTargets } from './reverse.ts'
import { clusterSoaRecord } from './soa.ts'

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

const nodata: ZoneLookupResult = { kind: 'nodata' }
const nxdomain: ZoneLookupResult = { kind: 'nxdomain' }

/** The version of the Kubernetes DNS specification that the `dns-version` TXT record reports, and that record's TTL. */
const schemaVersion = { text: '1.1.0', ttlSeconds: 28800 }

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

function addressAnswer(context: ZoneLookupContext, query: Query, name: Name): Eventually<ZoneLookupResult> {
  const entryLookup = findEntries(context, name)
  return entryLookup.kind === 'missing'
    ? nxdomain
    : whenResolved(resolveAddressRecords(context, query, entryLookup.entries, []), chainResult)
}

function chainResult({ records, truncated }: ChainRecords): ZoneLookupResult {
  return records.length === 0 ? nodata : { kind: 'records', answer: records, additional: [], truncated }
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
