// Answers a query from a cached item, for cache.ts. Implements `prefetch` and `serve_stale`, and decides how long the
// server may resend a hit as a pre-encoded response.

import type { Context, ResendPermit } from '../../chain/plugin.ts'
import { type Eventually, type Outcome, replied, whenReady } from '../../message/outcome.ts'
import type { Query } from '../../message/query.ts'
import type { Reply } from '../../message/reply.ts'
import type { CacheConfig } from './cache-config.ts'
import { type CacheItem, remainingSeconds, replacesStale, withUniformTtl } from './cache-item.ts'
import { type CacheState, cacheTypeLabels, metricLabels } from './cache-state.ts'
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
