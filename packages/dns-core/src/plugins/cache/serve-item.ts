// Answers a query from a cached item, for cache.ts. Implements `prefetch`, which refreshes a popular item before it
// expires, and `serve_stale`, which serves an expired item while it is refreshed.

import type { Context } from '../../chain/plugin.ts'
import { type Eventually, type Outcome, replyOutcome, whenResolved } from '../../message/outcome.ts'
import type { Query } from '../../message/query.ts'
import type { Reply } from '../../message/reply.ts'
import { type CacheItem, countHit, isNearExpiry, remainingTtlSeconds } from './cache-item.ts'
import { type CacheState, cacheMetricLabels } from './cache-state.ts'
import { allowResend } from './item-resend-permit.ts'
import { queryAndStore } from './query-and-store.ts'
import { replacesStale, withUniformTtl } from './reply-rules.ts'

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
  const isFresh = secondsLeft > 0
  if (!isFresh) {
    if (config.serveStale?.mode === 'verify') return verifyThenServe(state, item, query, context, serveStored)
    refreshInBackground(state, item, query, context, 'stale')
    return serveStored()
  }
  countHit(config, item, nowMs)
  if (!isNearExpiry(config, item, secondsLeft)) {
    // The server may resend this response without running the plugins. Near the expiry it may not, because a hit must
    // then pass through this function to start the prefetch.
    allowResend(state, item, context)
    return serveStored()
  }
  const isPopular = item.recentHitCount >= (config.prefetch?.minHits ?? 0)
  if (isPopular) refreshInBackground(state, item, query, context, 'prefetch')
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
