// The `k8s_gateway` plugin: answers the hostnames of Ingresses, Gateway API routes and LoadBalancer Services, like
// github.com/k8s-gateway/k8s_gateway. It is written against the public API for custom plugins.
// docs/dns-ingress-hostnames.md lists the differences from that project.
//
// A *source* finds the objects of one resource kind by hostname, and returns their *targets*: the IP addresses, load
// balancer hostnames and TXT values that the hostname resolves to. For example, an Ingress with the host
// `shop.example.org` gives that name the addresses in its status. `dns` has the helpers that build replies and records,
// and `whenResolved` is `then` for a value that may not be a promise.

import type { PluginDefinition } from '../../chain/plugin-definition.ts'
import { definePlugin } from '../../extension/define-plugin.ts'
import { pluginKit as dns } from '../../extension/plugin-kit.ts'
import { parseGoIp } from '../../kube/go-ip.ts'
import { foldName, isUnder, joinName, labelsOf, longestMatchingZone, type Name } from '../../message/name.ts'
import { type Eventually, type Outcome, whenResolved } from '../../message/outcome.ts'
import { type Query, withQuestion } from '../../message/query.ts'
import type { DnsRecord } from '../../message/record.ts'
import { rcode, rrClass, rrType } from '../../message/record-types.ts'
import { fallsThrough } from '../shared/zone-arguments.ts'
import {
  configureGateway,
  type GatewayBlockConfig,
  type GatewayDirectiveConfig,
  gatewayProperties,
} from './gateway-config.ts'
import { buildGatewayWatches } from './gateway-objects.ts'
import { type HostnameSource, type HostnameTarget, sourceFactoriesByKind } from './gateway-sources.ts'
import { allResolved, resolveTargets, type TargetResolutionContext } from './resolve-targets.ts'

export const k8sGateway: PluginDefinition<GatewayBlockConfig> = definePlugin<GatewayBlockConfig>({
  name: 'k8s_gateway',
  before: 'file',
  summary: 'Answers [the hostnames of Ingresses, routes and LoadBalancer Services](../dns-ingress-hostnames.md).',
  syntax: '[ZONES...]',
  properties: gatewayProperties,
  configure: configureGateway,
  watch: ({ directives }) => buildGatewayWatches(directives),
  kubeconfig: ({ kubeconfig }) => kubeconfig,
  create({ directives, zones }, { cluster, log, resolveHost }) {
    const servedZones = new Map<Name, PluginZone>()
    for (const config of directives) {
      const sources = config.resourceKinds.flatMap((kind) => {
        if (!sourceFactoriesByKind.has(kind))
          log('warning', `plugin/k8s_gateway: ignoring the unknown resource ${kind}`)
        return sourceFactoriesByKind.get(kind)?.(cluster, config, kind) ?? []
      })
      for (const zone of config.zones) servedZones.set(zone, { config, sources, zone })
    }
    const zoneOf = (name: Name): PluginZone | undefined => {
      const zone = longestMatchingZone(zones, foldName(name))
      return zone === undefined ? undefined : servedZones.get(zone)
    }
    // Returns the targets of a name, or `undefined` outside the plugin's zones. `resolveTargets` uses it to avoid a
    // loop when a load balancer's hostname is itself in one of those zones.
    const targetsInPluginZones = (name: Name): readonly HostnameTarget[] | undefined => {
      const pluginZone = zoneOf(name)
      return pluginZone && findTargets(pluginZone, name)
    }
    return {
      handle(query, context) {
        const pluginZone = zoneOf(query.name)
        return pluginZone === undefined
          ? dns.next
          : answerInZone({ ...pluginZone, query, context, targetsInPluginZones, resolveHost })
      },
      // For names outside the zones, the server may resend a stored response without calling this plugin.
      ignores: (query) => zoneOf(query.name) === undefined,
    }
  },
})

/** A zone with the settings of its directive, and the hostname lookups for the resource kinds that it serves. */
interface PluginZone {
  readonly config: GatewayDirectiveConfig
  readonly sources: readonly HostnameSource[]
  readonly zone: Name
}

/** A query, the zone that contains its name, and the functions with which load balancer hostnames are resolved. */
type PluginZoneQuery = PluginZone & TargetResolutionContext

/** The TTL of SOA and NS records and of the name servers' addresses, regardless of the `ttl` setting. */
const apexTtlSeconds = 60
const addressTypes: readonly number[] = [rrType.A, rrType.AAAA]

/**
 * Answers a query in one of the plugin's zones. The primary name server's name, by default `dns1.kube-system.ZONE`, has
 * only addresses, and no name exists below it. Any other name without targets may fall through to the next plugin.
 * Otherwise the query type decides:
 * - SOA: the zone's SOA. COMPAT: even if the name does not exist.
 * - NS, for the zone itself: its name servers.
 * - A, AAAA and TXT: the name's targets. Without any, a name below the zone gets NXDOMAIN.
 * - Anything else: NODATA.
 */
function answerInZone(zoneQuery: PluginZoneQuery): Eventually<Outcome> {
  const { config, zone, query } = zoneQuery
  const name = foldName(query.name)
  const [primary] = config.nameServers
  if (name === joinName(primary, zone)) return answerPrimaryNameServer(zoneQuery)
  if (isUnder(joinName(primary, zone), name)) return negativeResponse(zoneQuery, rcode.NXDOMAIN)
  const targets = findTargets(zoneQuery, name)
  if (targets.length === 0 && fallsThrough(config.fallthrough, name)) return dns.next
  if (query.type === rrType.SOA) return dns.reply({ answer: [soaRecord(zoneQuery)] })
  if (query.type === rrType.NS && name === zone) return answerNameServers(zoneQuery)
  const isServedType = addressTypes.includes(query.type) || query.type === rrType.TXT
  if (!isServedType) return negativeResponse(zoneQuery)
  if (targets.length === 0 && name !== zone) return negativeResponse(zoneQuery, rcode.NXDOMAIN)
  if (query.type !== rrType.TXT) return answerAddresses(zoneQuery, targets)
  return answerOrNodata(
    zoneQuery,
    distinctTargetValues(targets, 'text').map((text) => dns.textRecord(query.name, config.ttlSeconds, [text])),
  )
}

/** Answers for the primary name server. It is configured as the `NAME.NAMESPACE` of a Service, and resolves to it. */
function answerPrimaryNameServer(zoneQuery: PluginZoneQuery): Eventually<Outcome> {
  const { config, query } = zoneQuery
  if (!addressTypes.includes(query.type)) return negativeResponse(zoneQuery)
  return whenResolved(resolveNameServerRecords(zoneQuery, config.nameServers[0], query), (records) =>
    answerOrNodata(zoneQuery, records),
  )
}

/**
 * Returns the targets of a name: its addresses, load balancer hostnames and TXT values. The exact name is tried first,
 * and then a wildcard. For each, the resource kinds (Ingress, Service, …) are searched in the order of the `resources`
 * setting, and the first kind with a target wins. An object's hostname may omit the zone: `shop` matches `shop.ZONE`.
 */
function findTargets({ sources, zone }: PluginZone, name: Name): readonly HostnameTarget[] {
  const zoneLabels = labelsOf(zone)
  const nameLabels = labelsOf(name)
  const labels = nameLabels.slice(0, nameLabels.length - zoneLabels.length)
  // COMPAT: a wildcard matches exactly one label, and `*.ZONE` also matches the zone itself.
  for (const relativeName of [labels, ['*', ...labels.slice(1)]]) {
    const hostnames = [[...relativeName, ...zoneLabels].join('.'), relativeName.join('.')]
    for (const source of sources) {
      const targets = hostnames.flatMap((hostname) => source(hostname))
      if (targets.length > 0) return targets
    }
  }
  return []
}

/** Answers an A or AAAA query. If no target resolves, it may return a CNAME to a load balancer's hostname. */
function answerAddresses(zoneQuery: PluginZoneQuery, targets: readonly HostnameTarget[]): Eventually<Outcome> {
  const { config, query } = zoneQuery
  return whenResolved(resolveTargets(zoneQuery, targets), ({ addresses, fallbackCname }) =>
    fallbackCname === undefined
      ? answerOrNodata(zoneQuery, addressRecords(query, config.ttlSeconds, addresses))
      : dns.reply({ answer: [dns.nameRecord(query.name, rrType.CNAME, config.ttlSeconds, fallbackCname)] }),
  )
}

function answerNameServers(zoneQuery: PluginZoneQuery): Eventually<Outcome> {
  const { config, zone, query } = zoneQuery
  const answer = config.nameServers.map((relativeName) =>
    dns.nameRecord(query.name, rrType.NS, apexTtlSeconds, joinName(relativeName, zone)),
  )
  const glue = config.nameServers.flatMap((relativeName) =>
    addressTypes.map((type) =>
      resolveNameServerRecords(zoneQuery, relativeName, withQuestion(query, joinName(relativeName, zone), type)),
    ),
  )
  return whenResolved(allResolved(glue), (records) => dns.reply({ answer, additional: records.flat() }))
}

/**
 * Returns a name server's address records of `query`'s type. `hostname` is the configured `NAME.NAMESPACE`, which finds
 * the server's Service because that is the default hostname of a Service.
 */
function resolveNameServerRecords(
  zoneQuery: PluginZoneQuery,
  hostname: string,
  query: Query,
): Eventually<readonly DnsRecord[]> {
  const targets = zoneQuery.sources.flatMap((source) => source(hostname))
  return whenResolved(resolveTargets({ ...zoneQuery, query }, targets), ({ addresses }) =>
    addressRecords(query, apexTtlSeconds, addresses),
  )
}

/** Returns records for the distinct addresses that match the query's type (A or AAAA). */
function addressRecords({ name, type }: Query, ttlSeconds: number, texts: readonly string[]): readonly DnsRecord[] {
  const addresses = new Set(texts.flatMap((text) => parseGoIp(text) ?? []))
  return [...addresses]
    .map((address) => dns.addressRecord(name, ttlSeconds, address))
    .filter((record) => record.type === type)
}

function distinctTargetValues(targets: readonly HostnameTarget[], kind: HostnameTarget['kind']): readonly string[] {
  return [...new Set(targets.filter((target) => target.kind === kind).map(({ value }) => value))]
}

function answerOrNodata(zoneQuery: PluginZoneQuery, answer: readonly DnsRecord[]): Outcome {
  return answer.length > 0 ? dns.reply({ answer }) : negativeResponse(zoneQuery)
}

/** Returns a negative response with the zone's SOA: NODATA by default, or NXDOMAIN. */
function negativeResponse(zoneQuery: PluginZoneQuery, code: number = rcode.NOERROR): Outcome {
  return dns.reply({ rcode: code, authority: [soaRecord(zoneQuery)] })
}

function soaRecord({ config, zone }: PluginZoneQuery): DnsRecord {
  const mname = joinName(config.nameServers[0], zone)
  const times = { refreshSeconds: 7200, retrySeconds: 1800, expireSeconds: 86_400, minimumSeconds: apexTtlSeconds }
  // The serial is a constant, because the zone cannot be transferred.
  const data = { kind: 'soa', mname, rname: `hostmaster.${mname}`, serial: 12_345, ...times } as const
  return { name: zone, type: rrType.SOA, class: rrClass.IN, ttlSeconds: apexTtlSeconds, data }
}
