// After a cache hit, the server may keep the bytes of the response and resend them without running any plugin. A
// *permit* tells it whether it still may, and with which TTL, and counts each such hit. serve-item.ts issues permits.

import type { Context, ResendPermit } from '../../chain/plugin.ts'
import { type CacheItem, countHit, isNearExpiry, remainingTtlSeconds } from './cache-item.ts'
import { type CacheState, cacheMetricLabels, metricLabelsWithType } from './cache-state.ts'
import { cacheTypeOf } from './cache-store.ts'

/** Gives the server the item's permit, in `answeredBy.repeat`, unless the item has been replaced or evicted. */
export function allowResend(state: CacheState, item: CacheItem, context: Context): void {
  if (item.isSuperseded) return
  item.resendPermit ??= new ItemResendPermit(state, item, context)
  context.answeredBy.repeat = item.resendPermit
}

/** Is valid until its item expires, is replaced or evicted, or may be due for a prefetch. */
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

  /** Counts a hit and returns the TTL to send, or `undefined` if the query must go through the plugins. */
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
