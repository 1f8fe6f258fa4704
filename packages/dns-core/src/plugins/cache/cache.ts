// The `cache` plugin: caches the replies of later plugins, with prefetch and serve-stale. Unlike CoreDNS, it evicts an
// entry as soon as a cluster object that it depends on changes. It also lets the server resend a hit as a pre-encoded
// response, without running the plugin chain (`ItemRepeat`).

import { coveringAncestorOf } from '../../chain/covering-ancestor.ts'
import {
  type Context,
  definePlugin,
  type Plugin,
  type PluginDefinition,
  type Ports,
  type Repeat,
} from '../../chain/plugin.ts'
import { foldName, hasZoneUnder, longestZone } from '../../message/name.ts'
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
  isStorable,
  lifetimeSeconds,
  remainingSeconds,
  replacesStale,
  withoutOpt,
  withUniformTtl,
} from './cache-item.ts'
import { CacheStore, sideOf } from './cache-store.ts'
import { followReaders, type WatchingPlugin } from './cluster-readers.ts'
import { packReply, unpackReply } from './packed-reply.ts'

export const cache: PluginDefinition<CacheConfig> = definePlugin({
  name: 'cache',
  summary: 'Caches the responses of later plugins for their TTL.',
  syntax: '[TTL] [ZONES...]',
  args: { min: 0, max: Number.POSITIVE_INFINITY },
  properties: cacheProperties,
  isOnce: true,
  hasPlainProblems: true,
  // COMPAT: CoreDNS reports an unknown cache property with this message.
  unknownProperty: "Wrong argument count or unexpected line ending after '%'",
  configure: configureCache,
  create: (config, ports) => createCache(config, ports),
})

function createCache(config: CacheConfig, ports: Ports): Plugin {
  const store = new CacheStore(config, ports.cacheBytes)
  const caching: CacheState = { config, ports, store, zonesLabel: config.zones.join(','), readers: [] }
  return {
    handle(query, context) {
      const name = foldName(query.name)
      if (query.opcode !== opcode.QUERY || longestZone(config.zones, name) === undefined) return next
      const labels = metricLabels(caching, context)
      ports.metrics.add('coredns_cache_requests_total', labels)
      const key = cacheKey(query, name)
      // A Pod's search list produces unlimited names below a few nonexistent ones, such as `com.svc.cluster.local`.
      // Caching them would only evict useful denials. `source` is the cluster index that can recognize such names.
      const source = context.server.hot ?? context.server.searched
      const isSearchMiss = source !== undefined && coveringAncestorOf(name, query.type, source) !== undefined
      const staleMs = config.stale?.upToMs ?? 0
      const item = isSearchMiss ? undefined : store.get(key, ports.nowMs(), staleMs, config.prefersPositive)
      const reply = item && unpackReply(item.packed)
      if (item === undefined || reply === undefined) {
        ports.metrics.add('coredns_cache_misses_total', labels)
        return refresh(caching, query, key, context, isSearchMiss ? 'pass' : 'first')
      }
      context.answeredBy.isCacheable = true
      ports.metrics.add('coredns_cache_hits_total', sideLabels(caching, context, sideOf(item.replyClass)))
      return serveItem(caching, item, reply, query, context)
    },
    // The server may bypass the cache with the kubernetes plugin's pre-encoded responses. For a reply that is not
    // stored, the cache only sets the TTL, to the same value each time. Stored replies are marked `isCacheable`, and
    // the cache decides how long they are resent.
    isTransparent: true,
    acceptsEncoded: true,
    // Names below `suffix` are handled alike unless one of the cache's zones begins there or further down.
    treatsAlike: (suffix) => !hasZoneUnder(suffix, config.zones),
    join(plugins) {
      const report = (count: number): void => ports.metrics.add('kubewire_cache_changes_total', [], count)
      const externalZones = plugins.flatMap(({ plugin }) => (isExternal(plugin) ? plugin.externalZones : []))
      for (const { plugin } of plugins) if (isKubernetes(plugin)) store.follow(plugin, externalZones, report)
      caching.readers = followReaders(plugins, (subject) => report(store.drop([subject])))
    },
  }
}

interface CacheState {
  readonly config: CacheConfig
  readonly ports: Ports
  readonly store: CacheStore
  readonly zonesLabel: string
  /** The plugins of the block whose answers depend on cluster objects that they watch themselves. */
  readers: readonly WatchingPlugin[]
}

/** Answers from a cached item, and starts a refresh if it is stale or due for a prefetch. */
function serveItem(
  caching: CacheState,
  item: CacheItem,
  reply: Reply,
  query: Query,
  context: Context,
): Eventually<Outcome> {
  const { config, ports } = caching
  const { key } = item
  const nowMs = ports.nowMs()
  const secondsLeft = remainingSeconds(item, nowMs)
  const serveStored = (): Outcome => {
    const staleTtl = config.stale?.ttlSeconds ?? 0
    const ttl = config.keepsTtl ? item.ttlSeconds : secondsLeft > 0 ? secondsLeft : staleTtl
    if (secondsLeft <= 0) ports.metrics.add('coredns_cache_served_stale_total', metricLabels(caching, context))
    return replied(withUniformTtl(query, reply, ttl))
  }
  if (secondsLeft > 0) {
    countHit(config, item, nowMs)
    if (!isNearExpiry(config, item, secondsLeft)) offerRepeat(caching, item, context)
    else if (item.hits >= (config.prefetch?.hits ?? 0))
      refreshInBackground(caching, item, query, key, context, 'prefetch')
    return serveStored()
  }
  if (config.stale?.mode !== 'verify') {
    refreshInBackground(caching, item, query, key, context, 'stale')
    return serveStored()
  }
  return verifyFirst(caching, item, query, key, context, serveStored)
}

// Implements `serve_stale verify`: queries the later plugins first, and serves the stale entry if that fails. With a
// timeout or recheck interval, only one verification runs at a time (CoreDNS 1.15).
function verifyFirst(
  caching: CacheState,
  item: CacheItem,
  query: Query,
  key: string,
  context: Context,
  serveStored: () => Outcome,
): Eventually<Outcome> {
  const { config, ports } = caching
  const { verifyTimeoutMs = 0, recheckMs = 0 } = config.stale ?? {}
  const isTracked = verifyTimeoutMs > 0 || recheckMs > 0
  if (isTracked && (item.isRefreshing || ports.nowMs() < item.retryAfterMs)) return serveStored()
  if (isTracked) item.isRefreshing = true
  const fresh = whenReady(refresh(caching, query, key, context, 'verify'), (outcome) => {
    item.isRefreshing = false
    const isReplacement = outcome.kind === 'reply' && replacesStale(query, outcome.reply, config.prefersPositive)
    if (!isReplacement && recheckMs > 0) item.retryAfterMs = ports.nowMs() + recheckMs
    return isReplacement ? outcome : serveStored()
  })
  if (verifyTimeoutMs === 0 || !(fresh instanceof Promise)) return fresh
  return new Promise((resolve, reject) => {
    const cancel = ports.schedule(verifyTimeoutMs, () => resolve(serveStored()))
    fresh.finally(cancel).then(resolve, reject)
  })
}

/** Refreshes an item in the background, unless a refresh is running or must wait for the recheck interval. */
function refreshInBackground(
  caching: CacheState,
  item: CacheItem,
  query: Query,
  key: string,
  context: Context,
  mode: 'prefetch' | 'stale',
): void {
  const { config, ports } = caching
  const recheckMs = mode === 'stale' ? (config.stale?.recheckMs ?? 0) : 0
  if (item.isRefreshing || (recheckMs > 0 && ports.nowMs() < item.retryAfterMs)) return
  item.isRefreshing = true
  // COMPAT: a background refresh uses TCP, so that its reply is not truncated (CoreDNS newPrefetchResponseWriter).
  const refreshQuery: Query = { ...query, transport: 'tcp' }
  ports.metrics.add('coredns_cache_prefetch_total', metricLabels(caching, context))
  ports.schedule(0, () => {
    void whenReady(refresh(caching, refreshQuery, key, context, mode), (outcome) => {
      item.isRefreshing = false
      const isReplacement = outcome.kind === 'reply' && replacesStale(query, outcome.reply, config.prefersPositive)
      if (!isReplacement && recheckMs > 0) item.retryAfterMs = ports.nowMs() + recheckMs
      const renewed = caching.store.peek(key)
      // The new item inherits the hit count, so that a popular name keeps being prefetched.
      if (renewed !== undefined && renewed !== item) renewed.hits = item.hits
    })
  })
}

/**
 * The reason for querying the later plugins:
 * - `pass`: the reply will not be stored.
 * - `first`: a cache miss.
 * - `verify`: a stale entry is verified before it is served.
 * - `prefetch`, `stale`: an entry is refreshed in the background.
 */
type RefreshMode = 'pass' | 'first' | 'verify' | 'prefetch' | 'stale'

/**
 * Reports whether a new reply may be stored. When a stale entry is refreshed, a failure is not stored. With
 * `prefer_positive` it is, because the stale success is still served in preference to it.
 */
function shouldStore({ prefersPositive }: CacheConfig, mode: RefreshMode, query: Query, reply: Reply): boolean {
  if (mode === 'pass') return false
  if (mode === 'first' || mode === 'prefetch' || prefersPositive) return true
  return replacesStale(query, reply, false)
}

/** Queries the later plugins, stores the reply if allowed, and returns it with the cache's TTL. */
function refresh(
  caching: CacheState,
  query: Query,
  key: string,
  context: Context,
  mode: RefreshMode,
): Eventually<Outcome> {
  const changeCountAtQuery = caching.store.changes.count
  // COMPAT: the query is sent with AD set, so that the stored entry records whether the data is authenticated (CoreDNS
  // authenticatedRefreshState).
  return whenReady(context.next({ ...query, authenticData: true }), (outcome) => {
    const { config } = caching
    if (outcome.kind === 'fail' && outcome.error !== undefined && outcome.rcode === rcode.SERVFAIL) {
      if (config.failSeconds > 0 && mode === 'first') {
        const reply: Reply = { ...emptyReply, rcode: rcode.SERVFAIL }
        storeReply(
          caching,
          key,
          query,
          { reply, replyClass: 'failure', seconds: config.failSeconds },
          mode,
          context,
          changeCountAtQuery,
        )
      }
      return failed(outcome.rcode, outcome.error)
    }
    if (outcome.kind === 'stream') {
      return { kind: 'stream', replies: outcome.replies.map((reply) => withCacheTtl(caching, query, reply).reply) }
    }
    if (outcome.kind === 'fail') {
      // An error response uses the RD flag that the query had before the cache, so discard any change by later plugins.
      if (outcome.recursionDesired === undefined) return outcome
      const { recursionDesired: _rd, ...failure } = outcome
      return failure
    }
    if (outcome.kind !== 'reply') return outcome
    const { reply, seconds, replyClass } = withCacheTtl(caching, query, outcome.reply)
    const mayStore = shouldStore(config, mode, query, outcome.reply)
    if (seconds > 0 && mayStore && isStorable(query, replyClass, outcome.reply)) {
      storeReply(
        caching,
        key,
        query,
        { reply: outcome.reply, replyClass: replyClass, seconds },
        mode,
        context,
        changeCountAtQuery,
      )
    }
    return replied(reply)
  })
}

/** Stores a reply, unless cluster data that it depends on has changed since the change counter was `changeCountAtQuery`. */
function storeReply(
  caching: CacheState,
  key: string,
  query: Query,
  classified: ClassifiedReply,
  mode: RefreshMode,
  context: Context,
  changeCountAtQuery: number,
): void {
  const { config, store, ports } = caching
  const { reply, replyClass } = classified
  if (!store.accepts(replyClass, query.name)) return
  context.answeredBy.isCacheable = true
  const { received, aliases = [] } = context.answeredBy
  const names = [query.name, ...aliases, ...(reply.encoded?.aliases ?? reply.answer.map(targetOf))]
  const readers = caching.readers.filter((reader) => reader.mayAffect(query, aliases))
  // A subject identifies a piece of cluster data whose change evicts the entry.
  const subjects = [...store.subjectsOfNames(names), ...readers.map(({ subject }) => subject)]
  if (subjects.some((subject) => store.changes.hasChanged(subject, changeCountAtQuery))) return
  const packed = packReply(query, reply, received?.reply === reply ? received.bytes : undefined)
  // A verification with a timeout may finish after the client has been answered, so it counts as background too.
  const isBackground = mode !== 'first' && (mode !== 'verify' || (config.stale?.verifyTimeoutMs ?? 0) > 0)
  // A success from a background refresh removes a stored denial, which would otherwise hide it. With `prefer_positive`,
  // any reply that contains the queried type does.
  const replacesDenial = config.prefersPositive ? replacesStale(query, reply, true) : isBackground
  const evicted = store.set(createItem(key, packed, classified, ports.nowMs()), subjects, replacesDenial)
  if (evicted > 0)
    ports.metrics.add('coredns_cache_evictions_total', sideLabels(caching, context, sideOf(replyClass)), evicted)
  ports.metrics.set('coredns_cache_entries', sideLabels(caching, context, 'success'), store.size('success'))
  ports.metrics.set('coredns_cache_entries', sideLabels(caching, context, 'denial'), store.size('denial'))
}

/**
 * Prepares a fresh reply for the client: removes its OPT record, and gives every record the TTL that it is cached with.
 */
function withCacheTtl(caching: CacheState, query: Query, reply: Reply): ClassifiedReply {
  const replyClass = classifyReply(query, reply)
  const seconds = lifetimeSeconds(caching.config, replyClass, reply)
  return { reply: withUniformTtl(query, withoutOpt(reply), Math.floor(seconds)), seconds, replyClass: replyClass }
}

/** Allows the server to resend this hit as a pre-encoded response. */
function offerRepeat(caching: CacheState, item: CacheItem, context: Context): void {
  if (item.isSuperseded) return
  item.repeat ??= new ItemRepeat(caching, item, context)
  context.answeredBy.repeat = item.repeat
}

/** Allows answering from an item without the chain, until it expires, is superseded, or may be due for a prefetch. */
class ItemRepeat implements Repeat {
  private readonly caching: CacheState
  private readonly item: CacheItem
  private readonly requests: { value: number }
  private readonly hits: { value: number }
  private listeners: readonly ((repeat: Repeat) => void)[] = []

  constructor(caching: CacheState, item: CacheItem, context: Context) {
    const { metrics } = caching.ports
    this.caching = caching
    this.item = item
    this.requests = metrics.counter('coredns_cache_requests_total', metricLabels(caching, context))
    this.hits = metrics.counter('coredns_cache_hits_total', sideLabels(caching, context, sideOf(item.replyClass)))
  }

  take(): number | undefined {
    const { item } = this
    const { config, ports } = this.caching
    const nowMs = ports.nowMs()
    const secondsLeft = remainingSeconds(item, nowMs)
    if (secondsLeft <= 0 || item.isSuperseded || isNearExpiry(config, item, secondsLeft)) return undefined
    countHit(config, item, nowMs)
    this.requests.value++
    this.hits.value++
    return config.keepsTtl ? item.ttlSeconds : secondsLeft
  }

  onEnd(listener: (repeat: Repeat) => void): void {
    if (!this.listeners.includes(listener)) this.listeners = this.listeners.concat(listener)
  }

  end(): void {
    for (const listener of this.listeners) listener(this)
  }
}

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

function cacheKey(query: Query, name: string): string {
  const bits = (query.edns?.dnssecOk ? 1 : 0) + (query.checkingDisabled ? 2 : 0)
  return String.fromCharCode(query.type, query.class, bits) + name
}

function metricLabels({ zonesLabel }: CacheState, { server }: Context): readonly string[] {
  return [server.server, zonesLabel, server.view]
}

function sideLabels({ zonesLabel }: CacheState, { server }: Context, side: string): readonly string[] {
  return [server.server, side, zonesLabel, server.view]
}
