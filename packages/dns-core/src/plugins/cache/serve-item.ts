// Answers a query from a cached item, for cache.ts. Implements `prefetch` and `serve_stale`, and decides how long the
// server may resend a hit as a pre-encoded response.

import type { Context, ResendPermit } from '../../chain/plugin.ts'
import { type Eventually, type Outcome, replyOutcome, whenResolved } from '../../message/outcome.ts'
import type { Query } from '../../message/query.ts'
import type { Reply } from '../../message/reply.ts'
import type { CacheConfig } from './cache-config.ts'
import { type CacheItem, remainingTtlSeconds, replacesStale, withUniformTtl } from './cache-item.ts'
import { type CacheState, cacheMetricLabels, metricLabelsWithType } from './cache-state.ts'
import { cacheTypeOf } from './cache-store.ts'
import { queryAndStore } from './query-and-store.ts'

/** Answers from a cached item, and starts a refresh if it is stale or due for a prefetch. */
export function serveItem(
  state: CacheState,
  item: CacheItem,
  reply: Reply,
  query: Query,
  context: Context,
): Eventually<Outcome> {
  const { config, ports } = state
  const nowMs = ports.nowMs()
  const secondsLeft = remainingTtlSeconds(item, nowMs)
  const serveStored = (): Outcome => {
    const isStale = secondsLeft <= 0
    if (isStale) ports.metrics.add('coredns_cache_served_stale_total', cacheMetricLabels(state, context))
    const remainingTtl = isStale ? (config.serveStale?.ttlSeconds ?? 0) : secondsLeft
    return replyOutcome(withUniformTtl(query, reply, config.keepsTtl ? item.ttlSeconds : remainingTtl))
  }
  if (secondsLeft > 0) {
    countHit(config, item, nowMs)
    // Near its expiry, an item's hits must pass through this function, so that one can start the prefetch.
    if (!isNearExpiry(config, item, secondsLeft)) allowResend(state, item, context)
    else if (item.recentHitCount >= (config.prefetch?.minHits ?? 0))
      refreshInBackground(state, item, query, context, 'prefetch')
    return serveStored()
  }
  if (config.serveStale?.mode === 'verify') return verifyThenServe(state, item, query, context, serveStored)
  refreshInBackground(state, item, query, context, 'stale')
  return serveStored()
}

// Implements `serve_stale verify`: queries the later plugins first, and serves the stale entry if that fails. With a
// timeout or recheck interval, only one verification runs at a time (CoreDNS 1.15).
function verifyThenServe(
  state: CacheState,
  item: CacheItem,
  query: Query,
  context: Context,
  serveStored: () => Outcome,
): Eventually<Outcome> {
  const { config, ports } = state
  const { verifyTimeoutMs = 0, recheckMs = 0 } = config.serveStale ?? {}
  if (verifyTimeoutMs > 0 || recheckMs > 0) {
    if (item.isRefreshing || ports.nowMs() < item.nextRefreshAtMs) return serveStored()
    item.isRefreshing = true
  }
  const verifiedOutcome = whenResolved(queryAndStore(state, query, item.key, context, 'verify'), (outcome) => {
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
  const recheckMs = reason === 'stale' ? (config.serveStale?.recheckMs ?? 0) : 0
  if (item.isRefreshing) return
  if (recheckMs > 0 && ports.nowMs() < item.nextRefreshAtMs) return
  item.isRefreshing = true
  // COMPAT: a background refresh uses TCP, so that its reply is not truncated (CoreDNS newPrefetchResponseWriter).
  const refreshQuery: Query = { ...query, transport: 'tcp' }
  ports.metrics.add('coredns_cache_prefetch_total', cacheMetricLabels(state, context))
  ports.schedule(0, () => {
    void whenResolved(queryAndStore(state, refreshQuery, item.key, context, reason), (outcome) => {
      endRefresh(state, item, query, outcome, recheckMs)
      const renewed = state.store.peek(item.key)
      // The new item inherits the hit count, so that a popular name keeps being prefetched.
      if (renewed !== undefined && renewed !== item) renewed.recentHitCount = item.recentHitCount
    })
  })
}

/** Ends an item's refresh, and reports whether the outcome replaces it. If not, the next refresh waits `recheckMs`. */
function endRefresh(state: CacheState, item: CacheItem, query: Query, outcome: Outcome, recheckMs: number): boolean {
  item.isRefreshing = false
  const isReplaced = outcome.kind === 'reply' && replacesStale(query, outcome.reply, state.config.prefersPositive)
  if (!isReplaced && recheckMs > 0) item.nextRefreshAtMs = state.ports.nowMs() + recheckMs
  return isReplaced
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
  private readonly requestCounter: { value: number }
  private readonly hitCounter: { value: number }
  private endListeners: readonly ((permit: ResendPermit) => void)[] = []

  constructor(state: CacheState, item: CacheItem, context: Context) {
    const { metrics } = state.ports
    this.state = state
    this.item = item
    this.requestCounter = metrics.counter('coredns_cache_requests_total', cacheMetricLabels(state, context))
    this.hitCounter = metrics.counter(
      'coredns_cache_hits_total',
      metricLabelsWithType(state, context, cacheTypeOf(item.replyKind)),
    )
  }

  /** Counts a hit and returns the TTL to send, or `undefined` if the query must go through the chain. */
  take(): number | undefined {
    const { item } = this
    const { config, ports } = this.state
    const nowMs = ports.nowMs()
    const secondsLeft = remainingTtlSeconds(item, nowMs)
    if (secondsLeft <= 0 || item.isSuperseded || isNearExpiry(config, item, secondsLeft)) return undefined
    countHit(config, item, nowMs)
    this.requestCounter.value++
    this.hitCounter.value++
    return config.keepsTtl ? item.ttlSeconds : secondsLeft
  }

  /** Registers a listener for `end`, which is called when the item is replaced or evicted. */
  onEnd(listener: (permit: ResendPermit) => void): void {
    if (!this.endListeners.includes(listener)) this.endListeners = this.endListeners.concat(listener)
  }

  end(): void {
    for (const listener of this.endListeners) listener(this)
  }
}

/** Counts a hit toward the `prefetch` threshold. The count restarts after more than `maxHitGapMs` without a hit. */
function countHit({ prefetch }: CacheConfig, item: CacheItem, nowMs: number): void {
  if (prefetch === undefined || prefetch.minHits <= 0) return
  item.recentHitCount = nowMs - item.lastHitAtMs > prefetch.maxHitGapMs ? 1 : item.recentHitCount + 1
  item.lastHitAtMs = nowMs
}

/** Reports whether an item's remaining TTL is within the prefetch percentage. */
function isNearExpiry({ prefetch }: CacheConfig, item: CacheItem, secondsLeft: number): boolean {
  if (prefetch === undefined || prefetch.minHits <= 0) return false
  return secondsLeft <= Math.ceil((prefetch.remainingTtlPercent / 100) * item.ttlSeconds)
}
