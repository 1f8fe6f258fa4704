// The `cache` plugin: caches the replies of later plugins, with prefetch and serve-stale. Unlike in CoreDNS:
// - An entry is evicted as soon as cluster data that it depends on changes. An *eviction key*, such as
//   `NAMESPACE/SERVICE`, names such data.
// - The server may keep the bytes of a response (a *pre-encoded response*) and resend them without running the plugin
//   chain. It does so for the kubernetes plugin's answers, and for cache hits while an `ItemResendPermit` allows it.
//
// This file looks up the query. serve-item.ts handles a hit, and query-and-store.ts a miss.
//
// `ports` is the plugin's interface to the clock, timers and metrics. `context.answeredBy` carries information about
// the current reply between the plugins and the server. `whenReady` is `then` for a value that may not be a promise.

import { anyArguments } from '../../chain/arity.ts'
import { coveringAncestorOf } from '../../chain/covering-ancestor.ts'
import type { DaemonPorts } from '../../chain/daemon-ports.ts'
import type { Context, Plugin } from '../../chain/plugin.ts'
import { definePlugin, type PluginDefinition } from '../../chain/plugin-definition.ts'
import { CacheMemory } from '../../limits/cache-memory.ts'
import { foldName, hasZoneUnder, longestZone } from '../../message/name.ts'
import { next } from '../../message/outcome.ts'
import type { Query } from '../../message/query.ts'
import { opcode } from '../../message/record-types.ts'
import { isExternal } from '../k8s-external.ts'
import { isKubernetes } from '../kubernetes/kubernetes.ts'
import { type CacheConfig, cacheProperties, configureCache } from './cache-config.ts'
import { type CacheState, cacheTypeLabels, metricLabels, reportEviction } from './cache-state.ts'
import { CacheStore, cacheTypeOf } from './cache-store.ts'
import { unpackReply } from './packed-reply.ts'
import { queryAndStore } from './query-and-store.ts'
import { serveItem } from './serve-item.ts'
import { subscribeToWatchingPlugins } from './watching-plugins.ts'

export const cache: PluginDefinition<CacheConfig> = definePlugin({
  name: 'cache',
  summary: 'Caches the responses of later plugins for their TTL.',
  syntax: '[TTL] [ZONES...]',
  args: anyArguments,
  properties: cacheProperties,
  isOnce: true,
  // COMPAT: the errors of `configure` are printed without a file position.
  hasPlainProblems: true,
  // COMPAT: CoreDNS reports an unknown cache property with this message. `%` stands for the property's name.
  unknownProperty: "Wrong argument count or unexpected line ending after '%'",
  configure: configureCache,
  create: (config, ports) => createCache(config, ports),
})

function createCache(config: CacheConfig, ports: DaemonPorts): Plugin {
  const memory = ports.cacheMemory ?? new CacheMemory(ports.cacheBytes)
  const store = new CacheStore(config, memory, (cacheType) => reportEviction(state, cacheType))
  const zonesLabel = config.zones.join(',')
  const state: CacheState = { config, ports, store, zonesLabel, watchingPlugins: [], storedBy: undefined }
  return {
    handle(query, context) {
      const name = foldName(query.name)
      if (query.opcode !== opcode.QUERY || longestZone(config.zones, name) === undefined) return next
      const labels = metricLabels(state, context)
      ports.metrics.add('coredns_cache_requests_total', labels)
      const key = cacheKey(query, name)
      // A Pod's search list turns every external name into queries such as `example.com.svc.cluster.local`, whose
      // ancestor `com.svc.cluster.local` does not exist. Caching these countless NXDOMAINs would only evict useful
      // ones.
      const isSearchMiss = isBelowMissingName(name, query.type, context.server)
      const staleMs = config.stale?.upToMs ?? 0
      const item = isSearchMiss ? undefined : store.get(key, ports.nowMs(), staleMs, config.prefersPositive)
      const reply = item && unpackReply(item.packed)
      if (item === undefined || reply === undefined) {
        ports.metrics.add('coredns_cache_misses_total', labels)
        return queryAndStore(state, query, key, context, isSearchMiss ? 'bypass' : 'miss')
      }
      context.answeredBy.isCacheable = true
      ports.metrics.add('coredns_cache_hits_total', cacheTypeLabels(state, context, cacheTypeOf(item.replyClass)))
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
    treatsAlike: (suffix) => !hasZoneUnder(suffix, config.zones),
    // Once all plugins of the block exist, subscribe to the cluster changes that they see.
    join(plugins) {
      const report = (count: number): void => ports.metrics.add('kubewire_cache_changes_total', [], count)
      // The zones of the `k8s_external` plugin, whose answers also depend on Services.
      const externalZones = plugins.flatMap(({ plugin }) => (isExternal(plugin) ? plugin.externalZones : []))
      for (const { plugin } of plugins) if (isKubernetes(plugin)) store.follow(plugin, externalZones, report)
      state.watchingPlugins = subscribeToWatchingPlugins(plugins, (evictionKey) => report(store.drop([evictionKey])))
    },
  }
}

/** Reports whether this is an A or AAAA query below a cluster name that the kubernetes plugin knows not to exist. */
function isBelowMissingName(name: string, type: number, server: Context['server']): boolean {
  // Both fields hold the kubernetes plugin's cluster data, if its responses may be pre-encoded: `hot` for the queries
  // of clients, and `searched` for those that `autopath` generates.
  const cluster = server.hot ?? server.searched
  return cluster !== undefined && coveringAncestorOf(name, type, cluster) !== undefined
}

/** Returns a compact key: one character each for the type, the class, and the DO and CD bits, followed by the name. */
function cacheKey(query: Query, name: string): string {
  const bits = (query.edns?.dnssecOk ? 1 : 0) + (query.checkingDisabled ? 2 : 0)
  return String.fromCharCode(query.type, query.class, bits) + name
}
