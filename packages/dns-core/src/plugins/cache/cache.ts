// The `cache` plugin: caches the replies of later plugins, with prefetch and serve-stale. Unlike in CoreDNS:
// - An entry is evicted as soon as cluster data that it depends on changes. An *eviction key*, such as
//   `NAMESPACE/SERVICE`, names such data.
// - The server may keep the bytes of a response (a *pre-encoded response*) and resend them without running the plugin
//   chain. It does so for the kubernetes plugin's answers, and for cache hits while serve-item.ts permits it.
//
// This file looks up the query. serve-item.ts handles a hit, and query-and-store.ts a miss.
//
// `ports` is the plugin's interface to the clock, timers and metrics. `context.answeredBy` carries information about
// the current reply between the plugins and the server.

import { findCoveringAncestor } from '../../chain/covering-ancestor.ts'
import type { Plugin, ServerFacts } from '../../chain/plugin.ts'
import { definePlugin, type PluginDefinition } from '../../chain/plugin-definition.ts'
import type { Ports } from '../../chain/ports.ts'
import { foldName, isAnyZoneAtOrBelow, longestMatchingZone } from '../../message/name.ts'
import { next } from '../../message/outcome.ts'
import type { Query } from '../../message/query.ts'
import { opcode } from '../../message/record-types.ts'
import { isK8sExternalPlugin } from '../k8s-external.ts'
import { isKubernetes } from '../kubernetes/kubernetes.ts'
import { type CacheConfig, cacheProperties, configureCache } from './cache-config.ts'
import { type CacheState, cacheMetricLabels, metricLabelsWithType } from './cache-state.ts'
import { CacheStore, cacheTypeOf } from './cache-store.ts'
import { unpackReply } from './packed-reply.ts'
import { queryAndStore } from './query-and-store.ts'
import { serveItem } from './serve-item.ts'
import { subscribeToWatchingPlugins } from './watching-plugins.ts'

export const cache: PluginDefinition<CacheConfig> = definePlugin({
  name: 'cache',
  summary: 'Caches the responses of later plugins for their TTL.',
  syntax: '[TTL] [ZONES...]',
  args: { min: 0, max: Number.POSITIVE_INFINITY },
  properties: cacheProperties,
  isOnce: true,
  // COMPAT: the errors of `configure` are printed without a file position.
  hasPlainProblems: true,
  // COMPAT: CoreDNS reports an unknown cache property with this message. `%` stands for the property's name.
  unknownProperty: "Wrong argument count or unexpected line ending after '%'",
  configure: configureCache,
  create: (config, ports) => createCache(config, ports),
})

function createCache(config: CacheConfig, ports: Ports): Plugin {
  const store = new CacheStore(config, ports.cacheBytes)
  const state: CacheState = { config, ports, store, zonesLabel: config.zones.join(','), watchingPlugins: [] }
  return {
    handle(query, context) {
      const name = foldName(query.name)
      if (query.opcode !== opcode.QUERY || longestMatchingZone(config.zones, name) === undefined) return next
      const labels = cacheMetricLabels(state, context)
      ports.metrics.add('coredns_cache_requests_total', labels)
      const key = cacheKey(query, name)
      // A Pod's search list turns every external name into queries such as `example.com.svc.cluster.local`, whose
      // ancestor `com.svc.cluster.local` does not exist. Caching these countless NXDOMAINs would only evict useful
      // ones.
      const isSearchListMiss = isBelowMissingName(name, query.type, context.server)
      const maxStaleMs = config.serveStale?.maxStaleMs ?? 0
      const item = isSearchListMiss ? undefined : store.get(key, ports.nowMs(), maxStaleMs, config.prefersPositive)
      const reply = item && unpackReply(item.packedReply)
      if (item === undefined || reply === undefined) {
        ports.metrics.add('coredns_cache_misses_total', labels)
        return queryAndStore(state, query, key, context, isSearchListMiss ? 'bypass' : 'miss')
      }
      context.answeredBy.isCacheable = true
      ports.metrics.add('coredns_cache_hits_total', metricLabelsWithType(state, context, cacheTypeOf(item.replyKind)))
      return serveItem(state, item, reply, query, context)
    },
    // Lets the server skip this plugin when it has a pre-encoded response of the kubernetes plugin. That is safe if the
    // cache does not store the reply, because it then only sets the TTL, to the same value each time. A reply that the
    // cache does store is marked `answeredBy.isCacheable`, and the cache decides how long it may be resent.
    isTransparent: true,
    // Later plugins may return records in wire format (`Reply.encoded`) instead of decoding them.
    acceptsEncoded: true,
    // One pre-encoded NXDOMAIN may answer for all names below `suffix`, unless one of the cache's zones is at or below
    // `suffix`.
    treatsAlike: (suffix) => !isAnyZoneAtOrBelow(suffix, config.zones),
    // Once all plugins of the block exist, subscribe to the cluster changes that they see.
    join(plugins) {
      const countEvictions = (count: number): void => ports.metrics.add('kubewire_cache_changes_total', [], count)
      // The zones of the `k8s_external` plugin, whose answers also depend on Services.
      const externalZones = plugins.flatMap(({ plugin }) => (isK8sExternalPlugin(plugin) ? plugin.externalZones : []))
      for (const { plugin } of plugins)
        if (isKubernetes(plugin)) store.evictOnClusterChanges(plugin, externalZones, countEvictions)
      state.watchingPlugins = subscribeToWatchingPlugins(plugins, (evictionKey) =>
        countEvictions(store.evictDependents([evictionKey])),
      )
    },
  }
}

/** Reports whether this is an A or AAAA query below a cluster name that the kubernetes plugin knows not to exist. */
function isBelowMissingName(name: string, type: number, server: ServerFacts): boolean {
  const cluster = clusterDataOf(server)
  return cluster !== undefined && findCoveringAncestor(name, type, cluster) !== undefined
}

/**
 * Returns the kubernetes plugin's cluster data, if its responses may be pre-encoded. The server has it in `hot` for the
 * queries of clients, and in `searched` for those that `autopath` generates.
 */
function clusterDataOf(server: ServerFacts): ServerFacts['hot' | 'searched'] {
  return server.hot ?? server.searched
}

/** Returns a compact key: one character each for the type, the class, and the DO and CD bits, followed by the name. */
function cacheKey(query: Query, name: string): string {
  const bits = (query.edns?.dnssecOk ? 1 : 0) + (query.checkingDisabled ? 2 : 0)
  return String.fromCharCode(query.type, query.class, bits) + name
}
