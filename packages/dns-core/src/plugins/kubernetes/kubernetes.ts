// The `kubernetes` plugin: answers the names of a cluster's Services, endpoints and Pods. This file connects the index
// of cluster objects to the lookup, and handles `fallthrough`. The rules for names and records are in `kube/`.
// `Ports` is the interface through which plugins do I/O, such as reading files and watching the cluster.

import { anyArguments } from '../../chain/arity.ts'
import type { Plugin } from '../../chain/plugin.ts'
import { definePlugin, type PluginDefinition } from '../../chain/plugin-definition.ts'
import type { Ports } from '../../chain/ports.ts'
import { type LookupResult, lookupZone, type ZoneLookup } from '../../kube/lookup.ts'
import { soaRecord } from '../../kube/soa.ts'
import { createZoneIndex, type ZoneIndex } from '../../kube/zone-index.ts'
import { listZone } from '../../kube/zone-listing.ts'
import { foldName, hasZoneUnder, joinName, longestZone, type Name } from '../../message/name.ts'
import { failed, next, type Outcome, replied, whenReady } from '../../message/outcome.ts'
import type { Query } from '../../message/query.ts'
import { rcode } from '../../message/record-types.ts'
import { authoritativeReply, type Reply } from '../../message/reply.ts'
import { searchDomainsOf } from '../shared/resolv-conf.ts'
import { fallsThrough } from '../shared/zone-arguments.ts'
import { configureKubernetes, type KubernetesConfig, kubernetesProperties } from './kubernetes-config.ts'
import { kubernetesMetadata } from './kubernetes-metadata.ts'

export const kubernetes: PluginDefinition<KubernetesConfig> = definePlugin({
  name: 'kubernetes',
  summary: 'Answers the names of a cluster: services, endpoints, pods and their reverse names.',
  syntax: '[ZONES...]',
  args: anyArguments,
  properties: kubernetesProperties,
  isOnce: true,
  configure: configureKubernetes,
  create: (config, ports) => createKubernetes(config, ports),
})

/** A running kubernetes plugin, with its index and settings. */
export interface KubernetesPlugin extends Plugin {
  readonly index: ZoneIndex
  readonly config: KubernetesConfig
}

/** Reports whether a running plugin is the kubernetes plugin, and narrows its type. */
export function isKubernetes(plugin: Plugin): plugin is KubernetesPlugin {
  return 'index' in plugin && 'config' in plugin
}

function createKubernetes(config: KubernetesConfig, ports: Ports): KubernetesPlugin {
  const { options } = config
  // Use the index of cluster objects that the server process maintains, if it offers one. Otherwise fill a new index.
  // `hasZonalNames` enables names that select endpoints by topology zone, so the index must then store those zones.
  const watch = ports.sharedIndex?.(config.watch, options.hasZonalNames) ?? createUnsharedIndex(config, ports)
  const { index } = watch
  // The server's own addresses, for the records of the zone's name server.
  const localAddresses = ports.localAddresses()
  const hostSearchDomains = searchDomainsOf(ports.readFile('/etc/resolv.conf') ?? '')
  const isPassedOn = (name: Name): boolean => fallsThrough(config.fallthrough, name)
  return {
    index,
    config,
    handle(query, context) {
      const zone = longestZone(options.zones, foldName(query.name))
      if (zone === undefined) return next
      // The zone in the letter case of the query, which the names in the reply keep.
      const queryZone = zone === '.' ? '.' : query.name.slice(query.name.length - zone.length)
      const { lookup, answeredBy } = context
      // `lookup` resolves CNAME targets through the whole server. `answeredBy` tells other plugins how the reply was
      // produced. Record the targets there, so that the cache evicts the reply when one of them changes.
      const onAlias = (target: Name): void => {
        answeredBy.aliases = [...(answeredBy.aliases ?? []), target]
      }
      const zoneLookup: ZoneLookup = {
        index,
        options,
        localAddresses,
        zone,
        queryZone,
        lookup,
        onAlias,
        fallsThrough: isPassedOn,
      }
      // The result may be a promise. `whenReady` waits only if it is one.
      return whenReady(lookupZone(zoneLookup, query), (result) => outcomeOf(result, zoneLookup, query))
    },
    isReady: () => index.hasSynced(),
    // For `autopath @kubernetes`: the search path of the client's Pod. The final `''` stands for the bare name.
    searchPath(query) {
      const zone = longestZone(options.zones, foldName(query.name))
      // Only `pods verified` watches Pods, which is needed to find the client's namespace.
      if (zone === undefined || options.podMode !== 'verified') return []
      // If several Pods have the client's address, the first is used.
      for (const pod of index.podsByAddress(query.client.address)) {
        const inCluster = [joinName(`${pod.namespace}.svc`, zone), joinName('svc', zone), zone]
        return [...inCluster, ...hostSearchDomains, '']
      }
      return []
    },
    transfer(zone) {
      // COMPAT: a name below a zone can be transferred as if it were a zone itself (CoreDNS plugin/kubernetes/xfr.go).
      return longestZone(options.zones, zone) === undefined ? undefined : listZone(index, options, zone, localAddresses)
    },
    metadata: (query, labels) => kubernetesMetadata(index, options, query, labels),
    close: () => watch.close(),
    // The server may resend stored responses to repeated queries without calling this plugin.
    isTransparent: true,
    // Whether one stored NXDOMAIN may answer all names at or below `suffix`. It may if none of the plugin's zones
    // begins at or below the suffix, and none of those names falls through.
    treatsAlike: (suffix) =>
      !hasZoneUnder(suffix, options.zones) && !hasZoneUnder(suffix, config.fallthrough) && !isPassedOn(suffix),
  }
}

function createUnsharedIndex(
  { options, watch: request }: KubernetesConfig,
  ports: Ports,
): { index: ZoneIndex; close(): void } {
  const index = createZoneIndex({ keepsZones: options.hasZonalNames })
  const watch = ports.watchCluster(request, index)
  return { index, close: () => watch.close() }
}

function outcomeOf(result: LookupResult, zoneLookup: ZoneLookup, query: Query): Outcome {
  switch (result.kind) {
    case 'records':
      return replied({ ...authoritativeReply(result.answer, result.additional), truncated: result.truncated })
    case 'nodata':
      return replied(negativeReply(zoneLookup))
    case 'nxdomain': {
      if (zoneLookup.fallsThrough(query.name)) return next
      // Until the initial lists have arrived, a name may exist without being in the index yet.
      const code = zoneLookup.index.hasSynced() ? rcode.NXDOMAIN : rcode.SERVFAIL
      return replied({ ...negativeReply(zoneLookup), rcode: code })
    }
    case 'refused':
      return failed(rcode.REFUSED)
  }
}

/** Returns a reply without answers, which has the zone's SOA record in its authority section. */
function negativeReply({ index, options, zone, queryZone }: ZoneLookup): Reply {
  return authoritativeReply([], [], [soaRecord(index, options, zone, queryZone)])
}
