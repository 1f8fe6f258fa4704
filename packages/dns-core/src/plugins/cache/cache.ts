// Keeps replies of later plugins. Beyond the original, entries of a cluster's zones leave the moment an object changes
// that they were made from.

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
  createItem,
  isStorable,
  lifetimeSeconds,
  remainingSeconds,
  replacesStale,
  type SortedReply,
  sortReply,
  withoutOpt,
  withUniformTtl,
} from './cache-item.ts'
import { CacheStore, sideOf } from './cache-store.ts'
import { type ClusterReader, followReaders } from './cluster-readers.ts'
import { packReply, unpackReply } from './packed-reply.ts'

export const cache: PluginDefinition<CacheConfig> = definePlugin({
  name: 'cache',
  summary: 'Caches the responses of later plugins for their TTL.',
  syntax: '[TTL] [ZONES...]',
  args: { min: 0, max: Number.POSITIVE_INFINITY },
  properties: cacheProperties,
  isOnce: true,
  hasPlainProblems: true,
  // COMPAT: the original knows no other words for it.
  unknownProperty: "Wrong argument count or unexpected line ending after '%'",
  configure: configureCache,
  create: (config, ports) => createCache(config, ports),
})

function createCache(config: CacheConfig, ports: Ports): Plugin {
  const store = new CacheStore(config, ports.cacheBytes)
  const cached: Caching = { config, ports, store, zonesLabel: config.zones.join(','), readers: [] }
  return {
    handle(query, context) {
      const name = foldName(query.name)
      if (query.opcode !== opcode.QUERY || longestZone(config.zones, name) === undefined) return next
      const labels = metricLabels(cached, context)
      ports.metrics.add('coredns_cache_requests_total', labels)
      const key = cacheKey(query, name)
      // Search lists make endless names below a few absent ones. They would only push useful denials out.
      const source = context.server.hot ?? context.server.searched
      const isSearchMiss = source !== undefined && coveringAncestorOf(name, query.type, source) !== undefined
      const staleMs = config.stale?.upToMs ?? 0
      const item = isSearchMiss ? undefined : store.get(key, ports.nowMs(), staleMs, config.prefersPositive)
      const reply = item && unpackReply(item.packed)
      if (item === undefined || reply === undefined) {
        ports.metrics.add('coredns_cache_misses_total', labels)
        return refresh(cached, query, key, context, isSearchMiss ? 'pass' : 'first')
      }
      context.answeredBy.isCacheable = true
      ports.metrics.add('coredns_cache_hits_total', sideLabels(cached, context, sideOf(item.sort)))
      return serveItem(cached, item, reply, query, context)
    },
    // What is not stored only gets its TTL here, the same each time; the rest is marked `isCacheable`.
    isTransparent: true,
    acceptsEncoded: true,
    treatsAlike: (suffix) => !hasZoneUnder(suffix, config.zones),
    join(plugins) {
      const report = (count: number): void => ports.metrics.add('kubewire_cache_changes_total', [], count)
      const externalZones = plugins.flatMap(({ plugin }) => (isExternal(plugin) ? plugin.externalZones : []))
      for (const { plugin } of plugins) if (isKubernetes(plugin)) store.follow(plugin, externalZones, report)
      cached.readers = followReaders(plugins, (subject) => report(store.drop([subject])))
    },
  }
}

interface Caching {
  readonly config: CacheConfig
  readonly ports: Ports
  readonly store: CacheStore
  readonly zonesLabel: string
  readers: readonly ClusterReader[]
}

function serveItem(
  caching: Caching,
  item: CacheItem,
  reply: Reply,
  query: Query,
  context: Context,
): Eventually<Outcome> {
  const { config, ports } = caching
  const { key } = item
  const nowMs = ports.nowMs()
  const left = remainingSeconds(item, nowMs)
  const stored = (): Outcome => {
    const staleTtl = config.stale?.ttlSeconds ?? 0
    const ttl = config.keepsTtl ? item.ttlSeconds : left > 0 ? left : staleTtl
    if (left <= 0) ports.metrics.add('coredns_cache_served_stale_total', metricLabels(caching, context))
    return replied(withUniformTtl(query, reply, ttl))
  }
  if (left > 0) {
    countHit(config, item, nowMs)
    if (!isNearEnd(config, item, left)) offerRepeat(caching, item, context)
    else if (item.hits >= (config.prefetch?.hits ?? 0)) refreshBehind(caching, item, query, key, context, 'prefetch')
    return stored()
  }
  if (config.stale?.mode !== 'verify') {
    refreshBehind(caching, item, query, key, context, 'stale')
    return stored()
  }
  return verifyFirst(caching, item, query, key, context, stored)
}

// One verification at a time when a timeout or a recheck time is set (CoreDNS 1.15).
function verifyFirst(
  caching: Caching,
  item: CacheItem,
  query: Query,
  key: string,
  context: Context,
  stored: () => Outcome,
): Eventually<Outcome> {
  const { config, ports } = caching
  const { verifyTimeoutMs = 0, recheckMs = 0 } = config.stale ?? {}
  const isTracked = verifyTimeoutMs > 0 || recheckMs > 0
  if (isTracked && (item.isRefreshing || ports.nowMs() < item.retryAfterMs)) return stored()
  if (isTracked) item.isRefreshing = true
  const fresh = whenReady(refresh(caching, query, key, context, 'verify'), (outcome) => {
    item.isRefreshing = false
    const isGood = outcome.kind === 'reply' && replacesStale(query, outcome.reply, config.prefersPositive)
    if (!isGood && recheckMs > 0) item.retryAfterMs = ports.nowMs() + recheckMs
    return isGood ? outcome : stored()
  })
  if (verifyTimeoutMs === 0 || !(fresh instanceof Promise)) return fresh
  return new Promise((resolve, reject) => {
    const cancel = ports.schedule(verifyTimeoutMs, () => resolve(stored()))
    fresh.finally(cancel).then(resolve, reject)
  })
}

function refreshBehind(
  caching: Caching,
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
  // COMPAT: whoever asks for nobody asks over TCP, where nothing is cut short (CoreDNS newPrefetchResponseWriter).
  const asked: Query = { ...query, transport: 'tcp' }
  ports.metrics.add('coredns_cache_prefetch_total', metricLabels(caching, context))
  ports.schedule(0, () => {
    void whenReady(refresh(caching, asked, key, context, mode), (outcome) => {
      item.isRefreshing = false
      const isGood = outcome.kind === 'reply' && replacesStale(query, outcome.reply, config.prefersPositive)
      if (!isGood && recheckMs > 0) item.retryAfterMs = ports.nowMs() + recheckMs
      const renewed = caching.store.peek(key)
      if (renewed !== undefined && renewed !== item) renewed.hits = item.hits
    })
  })
}

/**
 * Why later plugins are asked: nothing will be stored, nothing is stored yet, something stale is verified first, or it is
 * renewed behind an answer.
 */
type RefreshMode = 'pass' | 'first' | 'verify' | 'prefetch' | 'stale'

/** Failures take the place of nothing that is stored; `prefer_positive` keeps them beside it. */
function takesPlace({ prefersPositive }: CacheConfig, mode: RefreshMode, query: Query, reply: Reply): boolean {
  if (mode === 'pass') return false
  if (mode === 'first' || mode === 'prefetch' || prefersPositive) return true
  return replacesStale(query, reply, false)
}

function refresh(
  caching: Caching,
  query: Query,
  key: string,
  context: Context,
  mode: RefreshMode,
): Eventually<Outcome> {
  const askedAt = caching.store.changes.count
  // COMPAT: the refresh asks with AD set, so that the stored entry knows about it (CoreDNS authenticatedRefreshState).
  return whenReady(context.next({ ...query, authenticData: true }), (outcome) => {
    const { config } = caching
    if (outcome.kind === 'fail' && outcome.error !== undefined && outcome.rcode === rcode.SERVFAIL) {
      if (config.failSeconds > 0 && mode === 'first') {
        const reply: Reply = { ...emptyReply, rcode: rcode.SERVFAIL }
        keep(caching, key, query, { reply, sort: 'failure', seconds: config.failSeconds }, mode, context, askedAt)
      }
      return failed(outcome.rcode, outcome.error)
    }
    if (outcome.kind === 'stream') {
      return { kind: 'stream', replies: outcome.replies.map((reply) => limited(caching, query, reply).reply) }
    }
    if (outcome.kind === 'fail') {
      // The server replies to the question as it was before the cache: changes of later plugins do not show.
      if (outcome.recursionDesired === undefined) return outcome
      const { recursionDesired: _rd, ...failure } = outcome
      return failure
    }
    if (outcome.kind !== 'reply') return outcome
    const { reply, seconds, sort } = limited(caching, query, outcome.reply)
    const isTaken = takesPlace(config, mode, query, outcome.reply)
    if (seconds > 0 && isTaken && isStorable(query, sort, outcome.reply)) {
      keep(caching, key, query, { reply: outcome.reply, sort, seconds }, mode, context, askedAt)
    }
    return replied(reply)
  })
}

function keep(
  caching: Caching,
  key: string,
  query: Query,
  sorted: SortedReply,
  mode: RefreshMode,
  context: Context,
  askedAt: number,
): void {
  const { config, store, ports } = caching
  const { reply, sort } = sorted
  if (!store.accepts(sort, query.name)) return
  context.answeredBy.isCacheable = true
  const { received, aliases = [] } = context.answeredBy
  const names = [query.name, ...aliases, ...(reply.encoded?.aliases ?? reply.answer.map(targetOf))]
  const readers = caching.readers.filter((reader) => reader.mayAffect(query, aliases))
  const subjects = [...store.subjectsOfNames(names), ...readers.map(({ subject }) => subject)]
  if (subjects.some((subject) => store.changes.hasChanged(subject, askedAt))) return
  const packed = packReply(query, reply, received?.reply === reply ? received.bytes : undefined)
  const isBehind = mode !== 'first' && (mode !== 'verify' || (config.stale?.verifyTimeoutMs ?? 0) > 0)
  // A positive answer beside a denial takes its place where nobody waited for it, or where positive ones are preferred.
  const ousts = config.prefersPositive ? replacesStale(query, reply, true) : isBehind
  const evicted = store.set(createItem(key, packed, sorted, ports.nowMs()), subjects, ousts)
  if (evicted > 0)
    ports.metrics.add('coredns_cache_evictions_total', sideLabels(caching, context, sideOf(sort)), evicted)
  ports.metrics.set('coredns_cache_entries', sideLabels(caching, context, 'success'), store.size('success'))
  ports.metrics.set('coredns_cache_entries', sideLabels(caching, context, 'denial'), store.size('denial'))
}

/** A reply as it leaves the cache for the first time: every record has the TTL it is stored with. */
function limited(caching: Caching, query: Query, reply: Reply): SortedReply {
  const sort = sortReply(query, reply)
  const seconds = lifetimeSeconds(caching.config, sort, reply)
  return { reply: withUniformTtl(query, withoutOpt(reply), Math.floor(seconds)), seconds, sort }
}

function offerRepeat(caching: Caching, item: CacheItem, context: Context): void {
  if (item.isSuperseded) return
  item.repeat ??= new ItemRepeat(caching, item, context)
  context.answeredBy.repeat = item.repeat
}

/** Allows answering from an item without the chain, until it expires, is superseded, or may be due for a prefetch. */
class ItemRepeat implements Repeat {
  private readonly caching: Caching
  private readonly item: CacheItem
  private readonly requests: { value: number }
  private readonly hits: { value: number }
  private listeners: readonly ((repeat: Repeat) => void)[] = []

  constructor(caching: Caching, item: CacheItem, context: Context) {
    const { metrics } = caching.ports
    this.caching = caching
    this.item = item
    this.requests = metrics.counter('coredns_cache_requests_total', metricLabels(caching, context))
    this.hits = metrics.counter('coredns_cache_hits_total', sideLabels(caching, context, sideOf(item.sort)))
  }

  take(): number | undefined {
    const { item } = this
    const { config, ports } = this.caching
    const nowMs = ports.nowMs()
    const left = remainingSeconds(item, nowMs)
    if (left <= 0 || item.isSuperseded || isNearEnd(config, item, left)) return undefined
    countHit(config, item, nowMs)
    this.requests.value++
    this.hits.value++
    return config.keepsTtl ? item.ttlSeconds : left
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

/** Whether an item is so near its end that it is refreshed behind the answer if it is popular. */
function isNearEnd({ prefetch }: CacheConfig, item: CacheItem, left: number): boolean {
  if (prefetch === undefined || prefetch.hits <= 0) return false
  return left <= Math.ceil((prefetch.percent / 100) * item.ttlSeconds)
}

function cacheKey(query: Query, name: string): string {
  const bits = (query.edns?.dnssecOk ? 1 : 0) + (query.checkingDisabled ? 2 : 0)
  return String.fromCharCode(query.type, query.class, bits) + name
}

function metricLabels({ zonesLabel }: Caching, { server }: Context): readonly string[] {
  return [server.server, zonesLabel, server.view]
}

function sideLabels({ zonesLabel }: Caching, { server }: Context, side: string): readonly string[] {
  return [server.server, side, zonesLabel, server.view]
}
