// The storage of the cache plugin: a success cache and a denial cache (NXDOMAIN, NODATA and failures). A stored reply
// is an *item*, which is found by two kinds of key:
// - Its cache key identifies the DNS question. Both caches may have an item for the same key.
// - Its eviction keys name the Services or addresses that it depends on, so that a cluster change evicts only the
//   affected items. For example, the reply for `web.shop.svc.cluster.local` has the eviction key `shop/web`.

import type { ChangedNames } from '../../kube/apply-change.ts'
import { evictionKeyOf, evictionKeysOfChange, externalEvictionKeyOf } from '../../kube/eviction-keys.ts'
import type { ZoneOptions } from '../../kube/zone-options.ts'
import { foldName, longestMatchingZone, type Name } from '../../message/name.ts'
import { rcode } from '../../message/record-types.ts'
import type { KubernetesPlugin } from '../kubernetes/kubernetes.ts'
import type { CacheConfig } from './cache-config.ts'
import { type CacheItem, markSuperseded, remainingTtlSeconds } from './cache-item.ts'
import { ItemQueue } from './item-queue.ts'
import { RecentChanges } from './recent-changes.ts'

type CacheType = 'success' | 'denial'

/** Returns which of the two caches stores a kind of reply. */
export function cacheTypeOf(replyKind: CacheItem['replyKind']): CacheType {
  return replyKind === 'success' || replyKind === 'delegation' ? 'success' : 'denial'
}

/** The cached replies by key. As in CoreDNS, successes and denials are stored separately. */
export class CacheStore {
  private readonly queues: { readonly [cacheType in CacheType]: ItemQueue } = {
    success: new ItemQueue(),
    denial: new ItemQueue(),
  }
  private readonly config: CacheConfig
  private readonly cacheKeysByEvictionKey = new Map<string, Set<string>>()
  /** The zones of the kubernetes and k8s_external plugins. `evictOnClusterChanges` sets them. */
  private clusterZones: { readonly options: ZoneOptions; readonly externalZones: readonly Name[] } | undefined
  /** The recent cluster changes, so that a reply that became outdated while it was in flight is not stored. */
  readonly recentChanges: RecentChanges = new RecentChanges()

  /** The memory limit of each of the two caches. */
  private readonly maxQueueBytes: number

  constructor(config: CacheConfig, maxBytes: number = Number.POSITIVE_INFINITY) {
    this.maxQueueBytes = maxBytes / 2
    this.config = config
  }

  size(cacheType: CacheType): number {
    return this.queues[cacheType].size
  }

  /** Reports whether the name is outside the zones for which `disable` turns off caching of this kind of reply. */
  isCachingEnabled(replyKind: CacheItem['replyKind'], name: Name): boolean {
    return longestMatchingZone(this.config[cacheTypeOf(replyKind)].disabledZones, foldName(name)) === undefined
  }

  /** Returns the item of a cache key even if it has expired, preferring a denial. */
  peek(cacheKey: string): CacheItem | undefined {
    return this.queues.denial.get(cacheKey) ?? this.queues.success.get(cacheKey)
  }

  /**
   * Returns the item to serve: one that is fresh, or that expired less than `maxStaleMs` ago (`serve_stale`). If both
   * caches have such an item, the denial wins, except in two cases: it is a SERVFAIL, or stale items are allowed
   * and `prefersPositive` is set (`serve_stale_policy prefer_positive`).
   */
  get(cacheKey: string, nowMs: number, maxStaleMs: number, prefersPositive: boolean): CacheItem | undefined {
    const unlessTooStale = (item: CacheItem | undefined): CacheItem | undefined => {
      if (item === undefined) return undefined
      const secondsLeft = remainingTtlSeconds(item, nowMs)
      if (secondsLeft > 0) return item
      const staleSeconds = -secondsLeft
      return staleSeconds < maxStaleMs / 1000 ? item : undefined
    }
    const success = unlessTooStale(this.queues.success.get(cacheKey))
    const denial = unlessTooStale(this.queues.denial.get(cacheKey))
    if (success === undefined || denial === undefined) return success ?? denial
    if (prefersPositive && maxStaleMs > 0) return success
    return denial.rcode === rcode.SERVFAIL ? success : denial
  }

  /** Returns the eviction keys that the answers for these names depend on. */
  evictionKeysOfNames(names: readonly (Name | undefined)[]): string[] {
    if (this.clusterZones === undefined) return []
    const { options, externalZones } = this.clusterZones
    const evictionKeys: string[] = []
    for (const name of names) {
      if (name === undefined) continue
      const clusterKey = evictionKeyOf(name, options)
      const externalKey = externalEvictionKeyOf(name, externalZones)
      if (clusterKey !== undefined) evictionKeys.push(clusterKey)
      if (externalKey !== undefined) evictionKeys.push(externalKey)
    }
    return evictionKeys
  }

  /**
   * Stores an item that depends on `evictionKeys`. If `replacesDenial` is set, a success also removes the denial with
   * the same key. Returns the number of old items that were evicted to stay within the capacity and the memory limit.
   */
  set(item: CacheItem, evictionKeys: readonly string[], replacesDenial: boolean): number {
    const cacheKey = item.key
    const cacheType = cacheTypeOf(item.replyKind)
    const queue = this.queues[cacheType]
    this.remove(cacheType, cacheKey)
    // The other cache may have an item for this key, which `get` might no longer choose. The server can keep a reply's
    // encoded bytes and resend them without calling `get`, so `markSuperseded` tells it to discard those bytes.
    const itemInOtherCache = this.peek(cacheKey)
    if (itemInOtherCache !== undefined) markSuperseded(itemInOtherCache)
    if (cacheType === 'success' && replacesDenial) this.remove('denial', cacheKey)
    for (const evictionKey of evictionKeys) this.addEvictionKey(item, evictionKey)
    queue.add(item)
    let evicted = 0
    while (queue.oldest !== undefined && this.isOverLimit(cacheType)) {
      this.remove(cacheType, queue.oldest.key)
      evicted++
    }
    return evicted
  }

  /**
   * Subscribes to the kubernetes plugin's index, and evicts the items that each change affects. `onEvicted` receives
   * the number of cache keys removed, if there are any.
   */
  evictOnClusterChanges(
    plugin: KubernetesPlugin,
    externalZones: readonly Name[],
    onEvicted: (evictedKeyCount: number) => void,
  ): void {
    this.clusterZones = { options: plugin.config.options, externalZones }
    plugin.index.onChange((changed) => {
      const evictedKeyCount = this.evictChangedNames(changed)
      if (evictedKeyCount > 0) onEvicted(evictedKeyCount)
    })
  }

  private isOverLimit(cacheType: CacheType): boolean {
    const { size, estimatedBytes } = this.queues[cacheType]
    return size > this.config[cacheType].capacity || estimatedBytes > this.maxQueueBytes
  }

  /** Removes an item from one cache, and reports whether it was there. */
  private remove(cacheType: CacheType, cacheKey: string): boolean {
    const item = this.queues[cacheType].get(cacheKey)
    if (item === undefined) return false
    markSuperseded(item)
    this.queues[cacheType].delete(item)
    for (const evictionKey of item.evictionKeys) {
      // Keep the cache key in the index if the item in the other cache has the same eviction key.
      if (this.peek(cacheKey)?.evictionKeys.includes(evictionKey)) continue
      const cacheKeys = this.cacheKeysByEvictionKey.get(evictionKey)
      cacheKeys?.delete(cacheKey)
      if (cacheKeys?.size === 0) this.cacheKeysByEvictionKey.delete(evictionKey)
    }
    return true
  }

  private addEvictionKey(item: CacheItem, evictionKey: string): void {
    if (item.evictionKeys.includes(evictionKey)) return
    item.evictionKeys = [...item.evictionKeys, evictionKey]
    const cacheKeys = this.cacheKeysByEvictionKey.get(evictionKey) ?? new Set<string>()
    this.cacheKeysByEvictionKey.set(evictionKey, cacheKeys.add(item.key))
  }

  private evictChangedNames(changed: ChangedNames): number {
    const hasClusterItems = this.cacheKeysByEvictionKey.size > 0
    if (hasClusterItems && !changed.isEverything) return this.evictDependents(evictionKeysOfChange(changed))
    // Either everything changed, or no item depends on the cluster yet, as at startup. In both cases, skip computing
    // the change's eviction keys: mark all replies in flight as outdated, and drop all cluster-dependent items.
    this.recentChanges.recordAllChanged()
    return this.evictDependents([...this.cacheKeysByEvictionKey.keys()])
  }

  /** Records these eviction keys as changed, and removes their items. Returns the number of cache keys removed. */
  evictDependents(changedKeys: Iterable<string>): number {
    let evictedKeyCount = 0
    for (const evictionKey of changedKeys) {
      this.recentChanges.recordChange(evictionKey)
      for (const cacheKey of this.cacheKeysByEvictionKey.get(evictionKey) ?? []) {
        const removedSuccess = this.remove('success', cacheKey)
        const removedDenial = this.remove('denial', cacheKey)
        if (removedSuccess || removedDenial) evictedKeyCount++
      }
      this.cacheKeysByEvictionKey.delete(evictionKey)
    }
    return evictedKeyCount
  }
}
