// An entry of the cache plugin: one stored reply, with its expiry and the hit count that decides whether it is
// prefetched (CoreDNS plugin/cache/item.go).

import type { ResendPermit } from '../../chain/plugin.ts'
import type { CacheConfig } from './cache-config.ts'
import type { ClassifiedReply, ReplyKind } from './reply-rules.ts'

/** A cached reply. It expires `ttlSeconds` after `storedAtMs`. */
export interface CacheItem {
  /** Identifies the query that the reply answers. */
  readonly key: string
  /** The reply in wire format, as a string with one character for each byte. */
  readonly packedReply: string
  readonly rcode: number
  /** The item's neighbours in the linked list that decides the order of eviction. */
  older: CacheItem | undefined
  newer: CacheItem | undefined
  readonly replyKind: ReplyKind
  readonly ttlSeconds: number
  readonly storedAtMs: number
  /** The number of recent hits, which decides whether the item is prefetched. */
  recentHitCount: number
  lastHitAtMs: number
  isRefreshing: boolean
  /** After a failed refresh, the time before which no other is started. */
  nextRefreshAtMs: number
  /** Set once the item is evicted, or a newer item is stored under its key. */
  isSuperseded: boolean
  /**
   * Keys for the cluster data that the reply depends on, such as `NAMESPACE/SERVICE`. They are used to invalidate the
   * item when that data changes.
   */
  evictionKeys: readonly string[]
  /**
   * Lets the server resend the reply as a pre-encoded response, without running the plugin chain, until `end` is
   * called. It is created on the first hit.
   */
  resendPermit: (ResendPermit & { end(): void }) | undefined
}

const noEvictionKeys: readonly string[] = []

/** Returns an item's remaining TTL. It is zero or negative if the item is stale. */
export function remainingTtlSeconds(item: CacheItem, nowMs: number): number {
  return item.ttlSeconds - Math.floor((nowMs - item.storedAtMs) / 1000)
}

/** Creates an item with no hits, stored at `nowMs`. */
export function createCacheItem(
  key: string,
  packedReply: string,
  { reply, replyKind, cacheTtlSeconds }: ClassifiedReply,
  nowMs: number,
): CacheItem {
  return {
    key,
    packedReply,
    rcode: reply.rcode,
    older: undefined,
    newer: undefined,
    replyKind,
    ttlSeconds: cacheTtlSeconds,
    storedAtMs: nowMs,
    recentHitCount: 0,
    lastHitAtMs: 0,
    isRefreshing: false,
    nextRefreshAtMs: 0,
    isSuperseded: false,
    evictionKeys: noEvictionKeys,
    resendPermit: undefined,
  }
}

/** Marks an item as replaced or evicted, which evicts the pre-encoded responses that were made from it. */
export function markSuperseded(item: CacheItem): void {
  item.isSuperseded = true
  item.resendPermit?.end()
  item.resendPermit = undefined
}

/** Counts a hit toward the `prefetch` threshold. The count restarts after more than `maxHitGapMs` without a hit. */
export function countHit({ prefetch }: CacheConfig, item: CacheItem, nowMs: number): void {
  if (prefetch === undefined || prefetch.minHits <= 0) return
  item.recentHitCount = nowMs - item.lastHitAtMs > prefetch.maxHitGapMs ? 1 : item.recentHitCount + 1
  item.lastHitAtMs = nowMs
}

/** Reports whether an item's remaining TTL is within the prefetch percentage. */
export function isNearExpiry({ prefetch }: CacheConfig, item: CacheItem, secondsLeft: number): boolean {
  if (prefetch === undefined || prefetch.minHits <= 0) return false
  return secondsLeft <= Math.ceil((prefetch.remainingTtlPercent / 100) * item.ttlSeconds)
}
