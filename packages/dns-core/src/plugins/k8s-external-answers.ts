// Builds the answers of the `k8s_external` plugin, for k8s-external.ts (CoreDNS plugin/k8s_external). A zone has three
// kinds of name, each with its function:
// - `ZONE` itself: `answerApex`
// - `ns1.dns.ZONE`, its name server: `answerNameServer`
// - `SERVICE.NAMESPACE.ZONE`, and reverse names: `answerService`
//
// In their arguments, `name` is the query name in lower case, `zone` is the zone that contains it, `addresses` are
// those of this DNS server, and `cluster` gives access to the Services.

import type { Context } from '../chain/plugin.ts'
import {
  type ExternalEntry,
  type ExternalLookupContext,
  externalAddressRecords,
  externalCnameRecords,
  externalSrvRecords,
  findExternalEntries,
} from '../kube/external-entries.ts'
import { addressOfReverseName } from '../kube/reverse.ts'
import { isNamespaceExposed } from '../kube/zone-options.ts'
import { foldName, joinName, labelsOf, type Name } from '../message/name.ts'
import { type Eventually, next, type Outcome, replyOutcome, whenResolved } from '../message/outcome.ts'
import { type Query, withQuestion } from '../message/query.ts'
import { addressRecord, type DnsRecord, nameRecord, targetOf } from '../message/record.ts'
import { rcode, rrClass, rrType } from '../message/record-types.ts'
import { authoritativeReply, type Reply } from '../message/reply.ts'
import { fallsThrough } from './shared/zone-arguments.ts'

/** The settings of the `k8s_external` directive. */
export interface ExternalConfig {
  readonly zones: readonly Name[]
  /** The `apex` option: the label under which each zone's name server lives, such as `dns` in `ns1.dns.ZONE`. */
  readonly nameServerLabel: string
  readonly ttlSeconds: number
  /** The `headless` option: whether a headless Service resolves to its endpoints. */
  readonly resolvesHeadless: boolean
  readonly fallthrough: readonly Name[]
}

/** Returns a zone's SOA record, which negative replies carry too. */
export function soaOf(
  { index }: ExternalLookupContext,
  { nameServerLabel, ttlSeconds }: ExternalConfig,
  zone: Name,
): DnsRecord {
  const data = {
    kind: 'soa',
    mname: joinName(`ns1.${nameServerLabel}`, zone),
    rname: joinName(`hostmaster.${nameServerLabel}`, zone),
    serial: index.serials.external,
    refreshSeconds: 7200,
    retrySeconds: 1800,
    expireSeconds: 86400,
    minimumSeconds: ttlSeconds,
  } as const
  return { name: zone, type: rrType.SOA, class: rrClass.IN, ttlSeconds, data }
}

/** Returns the reply for a name that exists without records of the queried type: only the SOA, as authority. */
function nodata(soa: DnsRecord): Reply {
  return authoritativeReply([], [], [soa])
}

function nxdomain(soa: DnsRecord): Reply {
  return { ...nodata(soa), rcode: rcode.NXDOMAIN }
}

/** Answers a query for the zone's own name, which has only SOA and NS records. */
export function answerApex(
  config: ExternalConfig,
  query: Query,
  zone: Name,
  soa: DnsRecord,
  addresses: readonly string[],
): Outcome {
  const { nameServerLabel, ttlSeconds } = config
  if (query.type === rrType.SOA) return replyOutcome(authoritativeReply([soa]))
  if (query.type !== rrType.NS) return replyOutcome(nodata(soa))
  const server = joinName(`ns1.${nameServerLabel}`, zone)
  // The name server's address records use `query.name`, which is the zone in the letter case of the query.
  const glue = addresses.map((address) =>
    addressRecord(joinName(`ns1.${nameServerLabel}`, query.name), ttlSeconds, address),
  )
  return replyOutcome(authoritativeReply([nameRecord(zone, rrType.NS, ttlSeconds, server)], glue))
}

/**
 * Answers names at or below `dns.ZONE`, where `dns` is `nameServerLabel`. `dns.ZONE` exists but has no records,
 * `ns1.dns.ZONE` has the server's addresses, and all others get NXDOMAIN.
 */
export function answerNameServer(
  config: ExternalConfig,
  query: Query,
  name: Name,
  zone: Name,
  soa: DnsRecord,
  addresses: readonly string[],
): Outcome {
  const labels = labelsOf(name.slice(0, name.length - zone.length))
  const isServer = labels.length === 2 && labels[0] === 'ns1'
  if (!isServer) return replyOutcome(labels.length === 1 ? nodata(soa) : nxdomain(soa))
  const answer = addresses
    .map((address) => addressRecord(query.name, config.ttlSeconds, address))
    .filter((record) => record.type === query.type)
  return replyOutcome(answer.length === 0 ? nodata(soa) : authoritativeReply(answer))
}

/** Answers a query for a Service name, or a PTR query for an external address. */
export function answerService(
  cluster: ExternalLookupContext,
  config: ExternalConfig,
  query: Query,
  name: Name,
  zone: Name,
  soa: DnsRecord,
  context: Context,
): Eventually<Outcome> {
  const ptrAddress = query.type === rrType.PTR ? addressOfReverseName(name) : undefined
  if (ptrAddress !== undefined) return answerPtr(cluster, config, query, ptrAddress, soa)
  const entries = findExternalEntries(cluster, name, zone)
  if (entries === undefined && fallsThrough(config.fallthrough, name)) return next
  if (entries === undefined) return replyOutcome(nxdomain(soa))
  return whenResolved(buildServiceReply(cluster, entries, query, context), (reply) =>
    replyOutcome(reply.answer.length === 0 ? nodata(soa) : reply),
  )
}

/** Builds the records of a Service's hosts and ports (`entries`). A load balancer's host name is resolved too. */
function buildServiceReply(
  cluster: ExternalLookupContext,
  entries: readonly ExternalEntry[],
  query: Query,
  context: Context,
): Eventually<Reply> {
  switch (query.type) {
    case rrType.A:
    case rrType.AAAA: {
      const addressRecords = externalAddressRecords(
        cluster,
        entries,
        query.name,
        query.type === rrType.A ? 'A' : 'AAAA',
      )
      const aliases = externalCnameRecords(cluster, entries, query.name)
      const targets = aliases.map((record) => targetOf(record) ?? '.')
      return whenResolved(lookUpAll(targets, [query.type], query, context), (replies) => {
        const aliasRecords = aliases.flatMap((record, i) => [record, ...(replies[i]?.answer ?? [])])
        const truncated = replies.some((reply) => reply?.truncated === true)
        return { ...authoritativeReply([...addressRecords, ...aliasRecords]), truncated }
      })
    }
    case rrType.SRV: {
      const { answer, additional, hostNamesToResolve } = externalSrvRecords(cluster, entries, query.name)
      return whenResolved(lookUpAll(hostNamesToResolve, [rrType.A, rrType.AAAA], query, context), (replies) =>
        authoritativeReply(answer, [...additional, ...replies.flatMap((reply) => reply?.answer ?? [])]),
      )
    }
    default:
      return authoritativeReply([])
  }
}

/**
 * Resolves every combination of name and type through the server, one after another. `Eventually` is a value or a
 * promise, and `whenResolved` chains like `then` but stays synchronous for a value. A dropped query gives `undefined`.
 */
function lookUpAll(
  names: readonly Name[],
  types: readonly number[],
  query: Query,
  context: Context,
): Eventually<readonly (Reply | undefined)[]> {
  const queries = names.flatMap((name) => types.map((type) => withQuestion(query, name, type)))
  let pending: Eventually<readonly (Reply | undefined)[]> = []
  for (const nextQuery of queries) {
    pending = whenResolved(pending, (replies: readonly (Reply | undefined)[]) =>
      whenResolved(context.lookup(nextQuery), (reply) => replies.concat([reply])),
    )
  }
  return pending
}

/**
 * Answers a PTR query with the Services that have the address as an external one. Their names use the plugin's first
 * zone.
 */
function answerPtr(
  { index, kubernetesOptions }: ExternalLookupContext,
  config: ExternalConfig,
  query: Query,
  address: string,
  soa: DnsRecord,
): Outcome {
  const [zone = '.'] = config.zones
  const names = [...index.servicesByExternalAddress(address)]
    .filter(
      ({ namespace }) =>
        kubernetesOptions.namespaces.size === 0 || isNamespaceExposed(index, kubernetesOptions, namespace),
    )
    .map((service) => joinName(`${service.name}.${service.namespace}`, zone))
  if (names.length === 0 && fallsThrough(config.fallthrough, foldName(query.name))) return next
  if (names.length === 0) return replyOutcome(nxdomain(soa))
  const targets = [...new Set(names)]
  return replyOutcome(
    authoritativeReply(targets.map((target) => nameRecord(query.name, rrType.PTR, config.ttlSeconds, target))),
  )
}
