// The `cache` plugin: caches the replies of later plugins, with prefetch and serve-stale. Unlike in CoreDNS:
// - An entry is evicted as soon as cluster data that it depends on changes. An *eviction key*, such as
//   `NAMESPACE/SERVICE`, names such data.
// - The server may keep the bytes of a response (a *pre-encoded response*) and resend them without running the plugin
//   chain. It does so for the kubernetes plugin's answers, and for cache hits while an `ItemResendPermit` allows it.
//
// `ports` is the plugin's interface to the clock, timers and metrics. `context.answeredBy` carries information about
// the current reply between the plugins and the server. `whenReady` is `then` for a value that may not be a promise.

import { coveringAncestorOf } from '../../chain/covering-ancestor.ts'
import type { Context, Plugin, ResendPermit } from '../../chain/plugin.ts'
import { definePlugin, type PluginDefinition } from '../../chain/plugin-definition.ts'
import type { Ports } from '../../chain/ports.ts'
import { foldName, hasZoneUnder, longestZone, type Name } from '../../message/name.ts'
import { type Eventually, failed, next, type Outcome, replied, whenReady } from '../../message/outcome.ts'
import type { Query } from '../../message/query.ts'
import { targetOf } from '../../message/record.ts'
import { opcode, rcode } from '../../message/record-types.ts'
import { emptyReply, type Reply } from '../../message/reply.ts'
import { isExternal } from '../k8s-external.ts'
import { isKubernetes } from '../kubernetes/kubernetes.ts'
import { type CacheConfig, cacheProperties, configureCache } from './cache-config.ts'
import {
  type CacheItem,
  type ClassifiedReply,
  classifyReply,
  createItem,
  isDefinitiveAnswer,
  isPositiveAnswer,
  isStorable,
  lifetimeSeconds,
  remainingSeconds,
  replacesStale,
  withoutOpt,
  withUniformTtl,
} from './cache-item.ts'
import { CacheStore, cacheTypeOf } from './cache-store.ts'
import { packReply, unpackReply } from './packed-reply.ts'
import { subscribeToWatchingPlugins, type WatchingPlugin } from './watching-plugins.ts'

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

interface CacheState {
  readonly config: CacheConfig
  readonly ports: Ports
  readonly store: CacheStore
  readonly zonesLabel: string
  /** The plugins of the block whose answers depend on cluster objects that they watch themselves. */
  watchingPlugins: readonly WatchingPlugin[]
}

/** Answers from a cached item, and starts a refresh if it is stale or due for a prefetch. */
function serveItem(
  state: CacheState,
  item: CacheItem,
  reply: Reply,
  query: Query,
  context: Context,
): Eventually<Outcome> {
  const { config, ports } = state
  const nowMs = ports.nowMs()
  const secondsLeft = remainingSeconds(item, nowMs)
  const serveStored = (): Outcome => {
    const isStale = secondsLeft <= 0
    if (isStale) ports.metrics.add('coredns_cache_served_stale_total', metricLabels(state, context))
    const remainingTtl = isStale ? (config.stale?.ttlSeconds ?? 0) : secondsLeft
    return replied(withUniformTtl(query, reply, config.keepsTtl ? item.ttlSeconds : remainingTtl))
  }
  if (secondsLeft > 0) {
    countHit(config, item, nowMs)
    // Near its expiry, an item's hits must pass through this function, so that one can start the prefetch.
    if (!isNearExpiry(config, item, secondsLeft)) allowResend(state, item, context)
    else if (item.hits >= (config.prefetch?.hits ?? 0)) refreshInBackground(state, item, query, context, 'prefetch')
    return serveStored()
  }
  if (config.stale?.mode === 'verify') return verifyFirst(state, item, query, context, serveStored)
  refreshInBackground(state, item, query, context, 'stale')
  return serveStored()
}

// Implements `serve_stale verify`: queries the later plugins first, and serves the stale entry if that fails. With a
// timeout or recheck interval, only one verification runs at a time (CoreDNS 1.15).
function verifyFirst(
  state: CacheState,
  item: CacheItem,
  query: Query,
  context: Context,
  serveStored: () => Outcome,
): Eventually<Outcome> {
  const { config, ports } = state
  const { verifyTimeoutMs = 0, recheckMs = 0 } = config.stale ?? {}
  if (verifyTimeoutMs > 0 || recheckMs > 0) {
    if (item.isRefreshing || ports.nowMs() < item.retryAfterMs) return serveStored()
    item.isRefreshing = true
  }
  const verifiedOutcome = whenReady(queryAndStore(state, query, item.key, context, 'verify'), (outcome) => {
    const isReplaced = endRefresh(state, item, query, outcome, recheckMs)
    return isReplaced ? outcome : serveStored()
  })
  if (verifyTimeoutMs === 0 || !(verifiedOutcome instanceof Promise)) return verifiedOutcome
  return new Promise((resolve, reject) => {
    const cancel = ports.schedule(verifyTimeoutMs, () => resolve(serveStored()))
    verifiedOutcome.finally(cancel).then(resolve, reject)
  })
}

/** Refreshes an item in the background, unless a refresh is running or must wait for the recheck interval. */
function refreshInBackground(
  state: CacheState,
  item: CacheItem,
  query: Query,
  context: Context,
  reason: 'prefetch' | 'stale',
): void {
  const { config, ports } = state
  const recheckMs = reason === 'stale' ? (config.stale?.recheckMs ?? 0) : 0
  if (item.isRefreshing) return
  if (recheckMs > 0 && ports.nowMs() < item.retryAfterMs) return
  item.isRefreshing = true
  // COMPAT: a background refresh uses TCP, so that its reply is not truncated (CoreDNS newPrefetchResponseWriter).
  const refreshQuery: Query = { ...query, transport: 'tcp' }
  ports.metrics.add('coredns_cache_prefetch_total', metricLabels(state, context))
  ports.schedule(0, () => {
    void whenReady(queryAndStore(state, refreshQuery, item.key, context, reason), (outcome) => {
      endRefresh(state, item, query, outcome, recheckMs)
      const renewed = state.store.peek(item.key)
      // The new item inherits the hit count, so that a popular name keeps being prefetched.
      if (renewed !== undefined && renewed !== item) renewed.hits = item.hits
    })
  })
}

/** Ends an item's refresh, and reports whether the outcome replaces it. If not, the next refresh waits `recheckMs`. */
function endRefresh(state: CacheState, item: CacheItem, query: Query, outcome: Outcome, recheckMs: number): boolean {
  item.isRefreshing = false
  const isReplaced = outcome.kind === 'reply' && replacesStale(query, outcome.reply, state.config.prefersPositive)
  if (!isReplaced && recheckMs > 0) item.retryAfterMs = state.ports.nowMs() + recheckMs
  return isReplaced
}

/**
 * The reason for querying the later plugins:
 * - `bypass`: the reply will not be stored.
 * - `miss`: the cache has no entry.
 * - `verify`: a stale entry is verified before it is served.
 * - `prefetch`, `stale`: an entry is refreshed in the background.
 */
type QueryReason = 'bypass' | 'miss' | 'verify' | 'prefetch' | 'stale'

/**
 * Reports whether a new reply may be stored. When a stale entry is refreshed, a failure is not stored. With
 * `prefer_positive` it is, because the stale success is still served in preference to it.
 */
function shouldStore({ prefersPositive }: CacheConfig, reason: QueryReason, query: Query, reply: Reply): boolean {
  if (reason === 'bypass') return false
  if (reason === 'miss' || reason === 'prefetch' || prefersPositive) return true
  return isDefinitiveAnswer(query, reply)
}

/** Queries the later plugins, stores the reply if allowed, and returns it with the cache's TTL. */
function queryAndStore(
  state: CacheState,
  query: Query,
  key: string,
  context: Context,
  reason: QueryReason,
): Eventually<Outcome> {
  const changeCountAtQuery = state.store.changes.count
  // COMPAT: the query is sent with AD set, so that the stored entry records whether the data is authenticated (CoreDNS
  // authenticatedRefreshState).
  return whenReady(context.next({ ...query, authenticData: true }), (outcome) => {
    const { config } = state
    // A `fail` outcome is an rcode without a reply. After a miss, a SERVFAIL with an error, such as an upstream's
    // timeout, is cached for the `servfail` duration.
    if (outcome.kind === 'fail' && outcome.error !== undefined && outcome.rcode === rcode.SERVFAIL) {
      if (config.failSeconds > 0 && reason === 'miss') {
        const reply: Reply = { ...emptyReply, rcode: rcode.SERVFAIL }
        const failure: ClassifiedReply = { reply, replyClass: 'failure', seconds: config.failSeconds }
        storeReply(state, key, query, failure, reason, context, changeCountAtQuery)
      }
      return failed(outcome.rcode, outcome.error)
    }
    // The messages of a zone transfer get the cache's TTL, but are not stored.
    if (outcome.kind === 'stream') {
      return { kind: 'stream', replies: outcome.replies.map((reply) => withCacheTtl(state, query, reply).reply) }
    }
    if (outcome.kind === 'fail') {
      // A later `header` plugin may have overridden the RD flag. Remove that override, so that the error response
      // copies RD from the query as the cache received it.
      if (outcome.recursionDesired === undefined) return outcome
      const { recursionDesired: _rd, ...failure } = outcome
      return failure
    }
    if (outcome.kind !== 'reply') return outcome
    const { reply, seconds, replyClass } = withCacheTtl(state, query, outcome.reply)
    const mayStore = shouldStore(config, reason, query, outcome.reply)
    if (seconds > 0 && mayStore && isStorable(query, replyClass, outcome.reply)) {
      storeReply(state, key, query, { reply: outcome.reply, replyClass, seconds }, reason, context, changeCountAtQuery)
    }
    return replied(reply)
  })
}

/**
 * Stores a reply, unless cluster data that it depends on changed while it was in flight.
 *
 * @param changeCountAtQuery - the value of `store.changes.count` when the later plugins were queried
 */
function storeReply(
  state: CacheState,
  key: string,
  query: Query,
  classified: ClassifiedReply,
  reason: QueryReason,
  context: Context,
  changeCountAtQuery: number,
): void {
  const { config, store, ports } = state
  const { reply, replyClass } = classified
  if (!store.accepts(replyClass, query.name)) return
  context.answeredBy.isCacheable = true
  const { received, aliases = [] } = context.answeredBy
  const evictionKeys = evictionKeysOf(state, query, reply, aliases)
  if (evictionKeys.some((evictionKey) => store.changes.hasChanged(evictionKey, changeCountAtQuery))) return
  // If no plugin has changed the upstream's reply, its original bytes can be stored without encoding it again.
  const packed = packReply(query, reply, received?.reply === reply ? received.bytes : undefined)
  const item = createItem(key, packed, classified, ports.nowMs())
  const evicted = store.set(item, evictionKeys, replacesDenial(config, reason, query, reply))
  if (evicted > 0)
    ports.metrics.add(
      'coredns_cache_evictions_total',
      cacheTypeLabels(state, context, cacheTypeOf(replyClass)),
      evicted,
    )
  ports.metrics.set('coredns_cache_entries', cacheTypeLabels(state, context, 'success'), store.size('success'))
  ports.metrics.set('coredns_cache_entries', cacheTypeLabels(state, context, 'denial'), store.size('denial'))
}

/** Returns the eviction keys of a reply. `aliases` are the names that later plugins looked up to build it. */
function evictionKeysOf(state: CacheState, query: Query, reply: Reply, aliases: readonly Name[]): string[] {
  const names = [query.name, ...aliases, ...(reply.encoded?.aliases ?? reply.answer.map(targetOf))]
  const watchingPlugins = state.watchingPlugins.filter((watchingPlugin) => watchingPlugin.mayAffect(query, aliases))
  return [...state.store.evictionKeysOfNames(names), ...watchingPlugins.map(({ evictionKey }) => evictionKey)]
}

/**
 * Reports whether storing a success removes the denial (such as NXDOMAIN) that is stored for the same question. The two
 * are kept in separate caches, and the denial is normally served first. By default, only a background refresh removes
 * it. With `prefer_positive`, any reply that contains the queried type does.
 */
function replacesDenial(config: CacheConfig, reason: QueryReason, query: Query, reply: Reply): boolean {
  if (config.prefersPositive) return isPositiveAnswer(query, reply)
  // A verification with a timeout may finish after the client has been answered, so it counts as background too.
  if (reason === 'verify') return (config.stale?.verifyTimeoutMs ?? 0) > 0
  return reason !== 'miss'
}

/**
 * Prepares a fresh reply for the client: removes its OPT record, and gives every record the TTL that it is cached with.
 */
function withCacheTtl(state: CacheState, query: Query, reply: Reply): ClassifiedReply {
  const replyClass = classifyReply(query, reply)
  const seconds = lifetimeSeconds(state.config, replyClass, reply)
  return { reply: withUniformTtl(query, withoutOpt(reply), Math.floor(seconds)), seconds, replyClass }
}

/** Allows the server to resend this hit as a pre-encoded response. */
function allowResend(state: CacheState, item: CacheItem, context: Context): void {
  if (item.isSuperseded) return
  item.resendPermit ??= new ItemResendPermit(state, item, context)
  context.answeredBy.repeat = item.resendPermit
}

/** Allows answering from an item without the chain, until it expires, is superseded, or may be due for a prefetch. */
class ItemResendPermit implements ResendPermit {
  private readonly state: CacheState
  private readonly item: CacheItem
  private readonly requests: { value: number }
  private readonly hits: { value: number }
  private listeners: readonly ((permit: ResendPermit) => void)[] = []

  constructor(state: CacheState, item: CacheItem, context: Context) {
    const { metrics } = state.ports
    this.state = state
    this.item = item
    this.requests = metrics.counter('coredns_cache_requests_total', metricLabels(state, context))
    this.hits = metrics.counter(
      'coredns_cache_hits_total',
      cacheTypeLabels(state, context, cacheTypeOf(item.replyClass)),
    )
  }

  /** Counts a hit and returns the TTL to send, or `undefined` if the query must go through the chain. */
  take(): number | undefined {
    const { item } = this
    const { config, ports } = this.state
    const nowMs = ports.nowMs()
    const secondsLeft = remainingSeconds(item, nowMs)
    if (secondsLeft <= 0 || item.isSuperseded || isNearExpiry(config, item, secondsLeft)) return undefined
    countHit(config, item, nowMs)
    this.requests.value++
    this.hits.value++
    return config.keepsTtl ? item.ttlSeconds : secondsLeft
  }

  /** Registers a listener for `end`, which is called when the item is replaced or evicted. */
  onEnd(listener: (permit: ResendPermit) => void): void {
    if (!this.listeners.includes(listener)) this.listeners = this.listeners.concat(listener)
  }

  end(): void {
    for (const listener of this.listeners) listener(this)
  }
}

/** Counts a hit toward the `prefetch` threshold. The count restarts after more than `gapMs` without a hit. */
function countHit({ prefetch }: CacheConfig, item: CacheItem, nowMs: number): void {
  if (prefetch === undefined || prefetch.hits <= 0) return
  item.hits = nowMs - item.lastHitMs > prefetch.gapMs ? 1 : item.hits + 1
  item.lastHitMs = nowMs
}

/** Reports whether an item's remaining TTL is within the prefetch percentage. */
function isNearExpiry({ prefetch }: CacheConfig, item: CacheItem, secondsLeft: number): boolean {
  if (prefetch === undefined || prefetch.hits <= 0) return false
  return secondsLeft <= Math.ceil((prefetch.percent / 100) * item.ttlSeconds)
}

/** Returns a compact key: one character each for the type, the class, and the DO and CD bits, followed by the name. */
function cacheKey(query: Query, name: string): string {
  const bits = (query.edns?.dnssecOk ? 1 : 0) + (query.checkingDisabled ? 2 : 0)
  return String.fromCharCode(query.type, query.class, bits) + name
}

function metricLabels({ zonesLabel }: CacheState, { server }: Context): readonly string[] {
  return [server.server, zonesLabel, server.view]
}

function cacheTypeLabels({ zonesLabel }: CacheState, { server }: Context, cacheType: string): readonly string[] {
  return [server.server, cacheType, zonesLabel, server.view]
}
