// The `k8s_external` plugin: resolves `SERVICE.NAMESPACE.ZONE` to a Service's external and load balancer addresses
// (CoreDNS plugin/k8s_external). It has no watches of its own, and reads the cluster's objects from the `index` of the
// kubernetes plugin in the same server block. COMPAT marks behaviour that exists only to match CoreDNS.

import { anyArguments, noArguments } from '../chain/arity.ts'
import type { Context, Plugin } from '../chain/plugin.ts'
import { type ConfigureInput, definePlugin, type PluginDefinition } from '../chain/plugin-definition.ts'
import type { Ports } from '../chain/ports.ts'
import type { Directive } from '../corefile/directive.ts'
import {
  type ExternalEntry,
  type ExternalSource,
  externalAddresses,
  externalAliases,
  externalEntries,
  externalSrvRecords,
} from '../kube/external-entries.ts'
import { listExternal } from '../kube/external-listing.ts'
import { externalServerAddresses } from '../kube/name-servers.ts'
import { addressOfReverseName } from '../kube/reverse.ts'
import { isExposed } from '../kube/zone-options.ts'
import { foldName, isUnder, joinName, labelsOf, longestZone, type Name } from '../message/name.ts'
import { type Eventually, next, type Outcome, replied, whenReady } from '../message/outcome.ts'
import { type Query, withQuestion } from '../message/query.ts'
import { addressRecord, type DnsRecord, nameRecord, targetOf } from '../message/record.ts'
import { rcode, rrClass, rrType } from '../message/record-types.ts'
import { authoritativeReply, type Reply } from '../message/reply.ts'
import { isKubernetes } from './kubernetes/kubernetes.ts'
import { fallsThrough, fallthroughZones, plainInteger, zonesOrBlock } from './shared/zone-arguments.ts'

interface ExternalConfig {
  readonly zones: readonly Name[]
  /** The `apex` option: the label under which each zone's name server lives, such as `dns` in `ns1.dns.ZONE`. */
  readonly nameServerLabel: string
  readonly ttlSeconds: number
  /** The `headless` option: whether a headless Service resolves to its endpoints. */
  readonly hasHeadless: boolean
  readonly fallthrough: readonly Name[]
}

export const k8sExternal: PluginDefinition<ExternalConfig> = definePlugin({
  name: 'k8s_external',
  summary: 'Resolves Services to their external and load balancer IPs in a separate zone.',
  syntax: '[ZONE...]',
  args: anyArguments,
  properties: {
    apex: { min: 1, max: 99, syntax: 'NAME', summary: 'Label of the name servers, default dns.' },
    ttl: { min: 1, max: 99, syntax: 'TTL', summary: 'TTL of address records in seconds, default 5.' },
    headless: {
      ...noArguments,
      readsExtraArgumentAsProperty: true,
      syntax: '',
      summary: 'Also resolves headless Services.',
    },
    fallthrough: {
      min: 0,
      max: 99,
      syntax: '[ZONES...]',
      summary: 'Passes names that do not exist to the next plugin.',
    },
  },
  configure: configureExternal,
  create: createExternal,
})

/** Reads the settings. If the directive or an option is repeated, the last one wins, but `fallthrough` zones add up. */
function configureExternal(input: ConfigureInput): ExternalConfig {
  const lines = input.directives.flatMap((directive) => directive.block ?? [])
  const last = (name: string): Directive | undefined => lines.filter((line) => line.name.text === name).pop()
  const ttl = last('ttl')
  const ttlSeconds = plainInteger(input, ttl?.args[0]) ?? 5
  if (ttl !== undefined && (ttlSeconds < 0 || ttlSeconds > 3600)) {
    input.fail(`ttl must be in range [0, 3600]: ${ttlSeconds}`, ttl.end)
  }
  return {
    zones: zonesOrBlock(input, input.directives[input.directives.length - 1]?.args ?? []),
    nameServerLabel: last('apex')?.args[0]?.text ?? 'dns',
    ttlSeconds,
    hasHeadless: last('headless') !== undefined,
    fallthrough: lines.filter((line) => line.name.text === 'fallthrough').flatMap((line) => fallthroughZones(line)),
  }
}

/** A running k8s_external plugin. The cache reads its zones to invalidate their entries. */
export interface ExternalPlugin extends Plugin {
  readonly externalZones: readonly Name[]
}

export function isExternal(plugin: Plugin): plugin is ExternalPlugin {
  return 'externalZones' in plugin
}

function createExternal(config: ExternalConfig, ports: Ports): ExternalPlugin {
  let source: ExternalSource | undefined
  const localAddresses = ports.localAddresses()
  const serverAddresses = (externalSource: ExternalSource): readonly string[] =>
    externalServerAddresses(externalSource.index, config.hasHeadless, localAddresses)
  return {
    externalZones: config.zones,
    // `join` is called once all plugins of the server block have been created.
    join(plugins) {
      const kubernetes = plugins.map(({ plugin }) => plugin).find(isKubernetes)
      if (kubernetes === undefined) return
      const { hasHeadless, ttlSeconds } = config
      source = { index: kubernetes.index, options: kubernetes.config.options, hasHeadless, ttlSeconds }
    },
    // The server refuses to start if this returns a message.
    get startError() {
      return source === undefined ? 'kubernetes plugin not loaded' : undefined
    },
    handle(query, context) {
      const name = foldName(query.name)
      const zone = longestZone(config.zones, name)
      if (zone === undefined || source === undefined) return next
      const soa = soaOf(source, config, zone)
      if (config.zones.includes(name)) return apexReply(config, query, zone, soa, serverAddresses(source))
      if (isUnder(`${config.nameServerLabel}.${zone}`, name))
        return nameServerReply(config, query, name, zone, soa, serverAddresses(source))
      return serviceReply(source, config, query, name, zone, soa, context)
    },
    // COMPAT: in an incremental zone transfer (IXFR), a client with a newer serial than the zone's is up to date.
    takesLaterSerials: true,
    transfer(zone) {
      if (source === undefined || !config.zones.includes(zone)) return undefined
      const server = joinName(`ns1.${config.nameServerLabel}`, zone)
      return [
        soaOf(source, config, zone),
        nameRecord(zone, rrType.NS, config.ttlSeconds, server),
        ...serverAddresses(source).map((address) => addressRecord(server, config.ttlSeconds, address)),
        ...listExternal(source, zone),
      ]
    },
  }
}

function soaOf({ index }: ExternalSource, { nameServerLabel, ttlSeconds }: ExternalConfig, zone: Name): DnsRecord {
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
function apexReply(
  config: ExternalConfig,
  query: Query,
  zone: Name,
  soa: DnsRecord,
  addresses: readonly string[],
): Outcome {
  const { nameServerLabel, ttlSeconds } = config
  if (query.type === rrType.SOA) return replied(authoritativeReply([soa]))
  if (query.type !== rrType.NS) return replied(nodata(soa))
  const server = joinName(`ns1.${nameServerLabel}`, zone)
  // The name server's address records use `query.name`, which is the zone in the letter case of the query.
  const glue = addresses.map((address) =>
    addressRecord(joinName(`ns1.${nameServerLabel}`, query.name), ttlSeconds, address),
  )
  return replied(authoritativeReply([nameRecord(zone, rrType.NS, ttlSeconds, server)], glue))
}

/**
 * Answers names at or below `dns.ZONE`, where `dns` is `nameServerLabel`. `dns.ZONE` exists but has no records,
 * `ns1.dns.ZONE` has the server's addresses, and all others get NXDOMAIN.
 */
function nameServerReply(
  config: ExternalConfig,
  query: Query,
  name: Name,
  zone: Name,
  soa: DnsRecord,
  addresses: readonly string[],
): Outcome {
  const labels = labelsOf(name.slice(0, name.length - zone.length))
  const isServer = labels.length === 2 && labels[0] === 'ns1'
  if (!isServer) return replied(labels.length === 1 ? nodata(soa) : nxdomain(soa))
  const answer = addresses
    .map((address) => addressRecord(query.name, config.ttlSeconds, address))
    .filter((record) => record.type === query.type)
  return replied(answer.length === 0 ? nodata(soa) : authoritativeReply(answer))
}

/** Answers a query for a Service name, or a PTR query for an external address. */
function serviceReply(
  source: ExternalSource,
  config: ExternalConfig,
  query: Query,
  name: Name,
  zone: Name,
  soa: DnsRecord,
  context: Context,
): Eventually<Outcome> {
  const reverse = query.type === rrType.PTR ? addressOfReverseName(name) : undefined
  if (reverse !== undefined) return reverseReply(source, config, query, reverse, soa)
  const entries = externalEntries(source, name, zone)
  if (entries === undefined && fallsThrough(config.fallthrough, name)) return next
  if (entries === undefined) return replied(nxdomain(soa))
  return whenReady(recordsReply(source, entries, query, context), (reply) =>
    replied(reply.answer.length === 0 ? nodata(soa) : reply),
  )
}

/** Builds the records of a Service's hosts and ports (`entries`). A load balancer's host name is resolved too. */
function recordsReply(
  source: ExternalSource,
  entries: readonly ExternalEntry[],
  query: Query,
  context: Context,
): Eventually<Reply> {
  switch (query.type) {
    case rrType.A:
    case rrType.AAAA: {
      const addressRecords = externalAddresses(source, entries, query.name, query.type === rrType.A ? 'A' : 'AAAA')
      const aliases = externalAliases(source, entries, query.name)
      const targets = aliases.map((record) => targetOf(record) ?? '.')
      return whenReady(lookUpAll(targets, [query.type], query, context), (replies) => {
        const aliasRecords = aliases.flatMap((record, i) => [record, ...(replies[i]?.answer ?? [])])
        const truncated = replies.some((reply) => reply?.truncated === true)
        return { ...authoritativeReply([...addressRecords, ...aliasRecords]), truncated }
      })
    }
    case rrType.SRV: {
      const { answer, additional, hosts } = externalSrvRecords(source, entries, query.name)
      return whenReady(lookUpAll(hosts, [rrType.A, rrType.AAAA], query, context), (replies) =>
        authoritativeReply(answer, [...additional, ...replies.flatMap((reply) => reply?.answer ?? [])]),
      )
    }
    default:
      return authoritativeReply([])
  }
}

/**
 * Resolves every combination of name and type through the server, one after another. `Eventually` is a value or a
 * promise, and `whenReady` chains like `then` but stays synchronous for a value. A dropped query gives `undefined`.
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
    pending = whenReady(pending, (replies: readonly (Reply | undefined)[]) =>
      whenReady(context.lookup(nextQuery), (reply) => replies.concat([reply])),
    )
  }
  return pending
}

/**
 * Answers a PTR query with the Services that have the address as an external one. Their names use the plugin's first
 * zone.
 */
function reverseReply(
  { index, options }: ExternalSource,
  config: ExternalConfig,
  query: Query,
  address: string,
  soa: DnsRecord,
): Outcome {
  const [zone = '.'] = config.zones
  const names = [...index.servicesByExternalAddress(address)]
    .filter(({ namespace }) => options.namespaces.size === 0 || isExposed(index, options, namespace))
    .map((service) => joinName(`${service.name}.${service.namespace}`, zone))
  if (names.length === 0 && fallsThrough(config.fallthrough, foldName(query.name))) return next
  if (names.length === 0) return replied(nxdomain(soa))
  const targets = [...new Set(names)]
  return replied(
    authoritativeReply(targets.map((target) => nameRecord(query.name, rrType.PTR, config.ttlSeconds, target))),
  )
}
