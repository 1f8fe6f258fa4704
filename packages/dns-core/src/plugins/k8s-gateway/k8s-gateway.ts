// The `k8s_gateway` plugin: answers the hostnames of Ingresses, Gateway API routes and LoadBalancer Services, like
// github.com/k8s-gateway/k8s_gateway. It is written against the public API for custom plugins.
// docs/dns-ingress-hostnames.md lists the differences from that project.
//
// A *source* finds the objects of one resource kind by hostname, and returns their *targets*: the IP addresses, load
// balancer hostnames and TXT values that the hostname resolves to. For example, an Ingress with the host
// `shop.example.org` gives that name the addresses in its status. `dns` has the helpers that build replies and records,
// and `whenReady` is `then` for a value that may not be a promise.

import type { PluginDefinition } from '../../chain/plugin-definition.ts'
import { definePlugin } from '../../extension/define-plugin.ts'
import { pluginKit as dns } from '../../extension/plugin-kit.ts'
import { parseGoIp } from '../../kube/go-ip.ts'
import { foldName, isUnder, joinName, labelsOf, longestZone, type Name } from '../../message/name.ts'
import { type Eventually, type Outcome, whenReady } from '../../message/outcome.ts'
import { type Query, withQuestion } from '../../message/query.ts'
import type { DnsRecord } from '../../message/record.ts'
import { rcode, rrClass, rrType } from '../../message/record-types.ts'
import { fallsThrough } from '../shared/zone-arguments.ts'
import { configureGateway, type GatewayBlock, type GatewayConfig, gatewayProperties } from './gateway-config.ts'
import { gatewayWatches } from './gateway-objects.ts'
import { type HostnameSource, type HostnameTarget, sourceKinds } from './gateway-sources.ts'
import { allReady, type DnsTargetContext, resolveTargets } from './resolve-targets.ts'

export const k8sGateway: PluginDefinition<GatewayBlock> = definePlugin<GatewayBlock>({
  name: 'k8s_gateway',
  before: 'file',
  summary: 'Answers [the hostnames of Ingresses, routes and LoadBalancer Services](../dns-ingress-hostnames.md).',
  syntax: '[ZONES...]',
  properties: gatewayProperties,
  configure: configureGateway,
  watch: ({ directives }) => gatewayWatches(directives),
  kubeconfig: ({ kubeconfig }) => kubeconfig,
  create({ directives, zones }, { cluster, log, resolveHost }) {
    const servedZones = new Map<Name, ServedZone>()
    for (const config of directives) {
      const sources = config.resources.flatMap((kind) => {
        if (!sourceKinds.has(kind)) log('warning', `plugin/k8s_gateway: ignoring the unknown resource ${kind}`)
        return sourceKinds.get(kind)?.(cluster, config, kind) ?? []
      })
      for (const zone of config.zones) servedZones.set(zone, { config, sources, zone })
    }
    const zoneOf = (name: Name): ServedZone | undefined => {
      const zone = longestZone(zones, foldName(name))
      return zone === undefined ? undefined : servedZones.get(zone)
    }
    // Returns the targets of a name, or `undefined` outside the plugin's zones. `resolveTargets` uses it to avoid a
    // loop when a load balancer's hostname is itself in one of those zones.
    const ownTargets = (name: Name): readonly HostnameTarget[] | undefined => {
      const served = zoneOf(name)
      return served && targetsOf(served, name)
    }
    return {
      handle(query, context) {
        const served = zoneOf(query.name)
        return served === undefined ? dns.next : answerInZone({ ...served, query, context, ownTargets, resolveHost })
      },
      // For names outside the zones, the server may resend a stored response without calling this plugin.
      ignores: (query) => zoneOf(query.name) === undefined,
    }
  },
})

/** A zone with the settings of its directive, and the hostname lookups for the resource kinds that it serves. */
interface ServedZone {
  readonly config: GatewayConfig
  readonly sources: readonly HostnameSource[]
  readonly zone: Name
}

/** A query, the zone that contains its name, and the functions with which load balancer hostnames are resolved. */
type GatewayQuery = ServedZone & DnsTargetContext

/** The TTL of SOA and NS records and of the name servers' addresses, regardless of the `ttl` setting. */
const apexTtlSeconds = 60
const addressTypes: readonly number[] = [rrType.A, rrType.AAAA]

function answerInZone(zoneQuery: GatewayQuery): Eventually<Outcome> {
  const { config, zone, query } = zoneQuery
  const name = foldName(query.name)
  const [primary] = config.nameServers
  // A name server is configured as the `NAME.NAMESPACE` of its Service. The primary one's DNS name, by default
  // `dns1.kube-system.ZONE`, resolves to that Service, and no name exists below it.
  if (name === joinName(primary, zone)) {
    if (!addressTypes.includes(query.type)) return denial(zoneQuery)
    return whenReady(nameServerAddresses(zoneQuery, primary, query), (records) => recordsOrDenial(zoneQuery, records))
  }
  if (isUnder(joinName(primary, zone), name)) return denial(zoneQuery, rcode.NXDOMAIN)
  const targets = targetsOf(zoneQuery, name)
  if (targets.length === 0 && fallsThrough(config.fallthrough, name)) return dns.next
  // COMPAT: a SOA query gets the zone's SOA even if the name does not exist. From here on, only A, AAAA and TXT queries
  // can get NXDOMAIN; other types get NODATA.
  if (query.type === rrType.SOA) return dns.reply({ answer: [soaRecord(zoneQuery)] })
  if (query.type === rrType.NS && name === zone) return answerNameServers(zoneQuery)
  const isServedType = addressTypes.includes(query.type) || query.type === rrType.TXT
  if (!isServedType) return denial(zoneQuery)
  if (targets.length === 0 && name !== zone) return denial(zoneQuery, rcode.NXDOMAIN)
  if (query.type !== rrType.TXT) return answerAddresses(zoneQuery, targets)
  return recordsOrDenial(
    zoneQuery,
    valuesOf(targets, 'text').map((text) => dns.textRecord(query.name, config.ttlSeconds, [text])),
  )
}

/**
 * Returns the targets of a name: its addresses, load balancer hostnames and TXT values. The exact name is tried first,
 * and then a wildcard. For each, the resource kinds (Ingress, Service, …) are searched in the order of the `resources`
 * setting, and the first kind with a target wins. An object's hostname may omit the zone: `shop` matches `shop.ZONE`.
 */
function targetsOf({ sources, zone }: ServedZone, name: Name): readonly HostnameTarget[] {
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

/** Answers an A or AAAA query. If no target resolves, it may return a CNAME to a load balancer's hostname (`alias`). */
function answerAddresses(zoneQuery: GatewayQuery, targets: readonly HostnameTarget[]): Eventually<Outcome> {
  const { config, query } = zoneQuery
  return whenReady(resolveTargets(zoneQuery, targets), ({ addresses, alias }) =>
    alias === undefined
      ? recordsOrDenial(zoneQuery, addressRecords(query, config.ttlSeconds, addresses))
      : dns.reply({ answer: [dns.nameRecord(query.name, rrType.CNAME, config.ttlSeconds, alias)] }),
  )
}

function answerNameServers(zoneQuery: GatewayQuery): Eventually<Outcome> {
  const { config, zone, query } = zoneQuery
  const answer = config.nameServers.map((relativeName) =>
    dns.nameRecord(query.name, rrType.NS, apexTtlSeconds, joinName(relativeName, zone)),
  )
  const glue = config.nameServers.flatMap((relativeName) =>
    addressTypes.map((type) =>
      nameServerAddresses(zoneQuery, relativeName, withQuestion(query, joinName(relativeName, zone), type)),
    ),
  )
  return whenReady(allReady(glue), (records) => dns.reply({ answer, additional: records.flat() }))
}

/**
 * Returns a name server's address records of `query`'s type. `hostname` is the configured `NAME.NAMESPACE`, which finds
 * the server's Service because that is the default hostname of a Service.
 */
function nameServerAddresses(
  zoneQuery: GatewayQuery,
  hostname: string,
  query: Query,
): Eventually<readonly DnsRecord[]> {
  const targets = zoneQuery.sources.flatMap((source) => source(hostname))
  return whenReady(resolveTargets({ ...zoneQuery, query }, targets), ({ addresses }) =>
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

function valuesOf(targets: readonly HostnameTarget[], kind: HostnameTarget['kind']): readonly string[] {
  return [...new Set(targets.filter((target) => target.kind === kind).map(({ value }) => value))]
}

function recordsOrDenial(zoneQuery: GatewayQuery, answer: readonly DnsRecord[]): Outcome {
  return answer.length > 0 ? dns.reply({ answer }) : denial(zoneQuery)
}

/** Returns a negative response with the zone's SOA: NODATA by default, or NXDOMAIN. */
function denial(zoneQuery: GatewayQuery, code: number = rcode.NOERROR): Outcome {
  return dns.reply({ rcode: code, authority: [soaRecord(zoneQuery)] })
}

function soaRecord({ config, zone }: GatewayQuery): DnsRecord {
  const mname = joinName(config.nameServers[0], zone)
  const times = { refreshSeconds: 7200, retrySeconds: 1800, expireSeconds: 86_400, minimumSeconds: apexTtlSeconds }
  // The serial is a constant, because the zone cannot be transferred.
  const data = { kind: 'soa', mname, rname: `hostmaster.${mname}`, serial: 12_345, ...times } as const
  return { name: zone, type: rrType.SOA, class: rrClass.IN, ttlSeconds: apexTtlSeconds, data }
}
