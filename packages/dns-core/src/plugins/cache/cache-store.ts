// The storage of the cache plugin: a success cache and a denial cache (NXDOMAIN, NODATA and failures). A stored reply
// is an *item*, which is found by two kinds of key:
// - Its cache key (`key`) identifies the DNS question. Both caches may have an item for the same key.
// - Its eviction keys name the Services or addresses that it depends on, so that a cluster change evicts only the
//   affected items. For example, the reply for `web.shop.svc.cluster.local` has the eviction key `shop/web`.

import { evictionKeyOf, evictionKeysOfChange, externalEvictionKeyOf } from '../../kube/eviction-keys.ts'
import type { ChangedNames } from '../../kube/zone-index.ts'
import type { ZoneOptions } from '../../kube/zone-options.ts'
import type { CacheMemory, MemoryUser } from '../../limits/cache-memory.ts'
import { foldName, longestZone, type Name } from '../../message/name.ts'
import { rcode } from '../../message/record-types.ts'
import type { KubernetesPlugin } from '../kubernetes/kubernetes.ts'
import type { CacheConfig } from './cache-config.ts'
import { type CacheItem, remainingSeconds, supersede } from './cache-item.ts'
import { bytesOf, ItemQueue } from './item-queue.ts'
import { RecentChanges } from './recent-changes.ts'

export type CacheType = 'success' | 'denial'

/** Returns which of the two caches stores a class of replies. */
export function cacheTypeOf(replyClass: CacheItem['replyClass']): CacheType {
  return replyClass === 'success' || replyClass === 'delegation' ? 'success' : 'denial'
}

/** The cached replies by key. As in CoreDNS, successes and denials are stored separately. */
export class CacheStore {
  private readonly queues: { readonly [cacheType in CacheType]: ItemQueue } = {
    success: new ItemQueue(),
    denial: new ItemQueue(),
  }
  private readonly config: CacheConfig
  private readonly cacheKeysByEvictionKey = new Map<string, Set<string>>()
  /** The zones of the kubernetes and k8s_external plugins. `follow` sets them. */
  private clusterZones: { readonly options: ZoneOptions; readonly externalZones: readonly Name[] } | undefined
  /** The recent cluster changes, so that a reply that became outdated while it was in flight is not stored. */
  readonly changes: RecentChanges = new RecentChanges()

  private readonly memory: CacheMemory
  private readonly memoryUsers: { readonly [cacheType in CacheType]: MemoryUser } = {
    success: this.asMemoryUser('success'),
    denial: this.asMemoryUser('denial'),
  }
  private readonly onEvicted: (cacheType: CacheType) => void

  /** `onEvicted` is called for each item that gives way to a new one, which may belong to another store. */
  constructor(config: CacheConfig, memory: CacheMemory, onEvicted: (cacheType: CacheType) => void) {
    this.config = config
    this.memory = memory
    this.onEvicted = onEvicted
  }

  size(cacheType: CacheType): number {
    return this.queues[cacheType].size
  }

  /** Reports whether a reply may be stored. `except` has the zones of the Corefile's `disable` property. */
  accepts(replyClass: CacheItem['replyClass'], name: Name): boolean {
    return longestZone(this.config[cacheTypeOf(replyClass)].except, foldName(name)) === undefined
  }

  /** Returns the item of a key even if it has expired, preferring a denial. */
  peek(key: string): CacheItem | undefined {
    return this.queues.denial.get(key) ?? this.queues.success.get(key)
  }

  /**
   * Returns the item to serve: one that is fresh, or that expired less than `staleMs` ago (`serve_stale`). If both
   * caches have such an item, the denial wins, except in two cases: it is a SERVFAIL, or stale items are allowed
   * and `prefersPositive` is set (`serve_stale_policy prefer_positive`).
   */
  get(key: string, nowMs: number, staleMs: number, prefersPositive: boolean): CacheItem | undefined {
    const success = ifUsable(this.queues.success.get(key), nowMs, staleMs)
    const denial = ifUsable(this.queues.denial.get(key), nowMs, staleMs)
    if (success === undefined || denial === undefined) return success ?? denial
    if (prefersPositive && staleMs > 0) return success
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
   * the same key. Old items are evicted to stay within the capacity and the memory limit.
   */
  set(item: CacheItem, evictionKeys: readonly string[], replacesDenial: boolean): void {
    const { key } = item
    const cacheType = cacheTypeOf(item.replyClass)
    const queue = this.queues[cacheType]
    this.remove(cacheType, key)
    // The other cache may have an item for this key, which `get` might no longer choose. The server can keep a reply's
    // encoded bytes and resend them without calling `get`, so `supersede` tells it to discard those bytes.
    const itemInOtherCache = this.peek(key)
    if (itemInOtherCache !== undefined) supersede(itemInOtherCache)
    if (cacheType === 'success' && replacesDenial) this.remove('denial', key)
    for (const evictionKey of evictionKeys) this.addEvictionKey(item, evictionKey)
    queue.add(item)
    this.memory.account(this.memoryUsers[cacheType], bytesOf(item))
    while (queue.size > this.config[cacheType].capacity) this.evictOldest(cacheType)
    this.memory.shrink(item.storedMs)
  }

  /**
   * Subscribes to the kubernetes plugin's index, and evicts the items that each change affects. `report` receives the
   * number of cache keys removed, if there are any.
   */
  follow(plugin: KubernetesPlugin, externalZones: readonly Name[], report: (dropped: number) => void): void {
    this.clusterZones = { options: plugin.config.options, externalZones }
    plugin.index.onChange((changed) => {
      const dropped = this.dropChanged(changed)
      if (dropped > 0) report(dropped)
    })
  }

  private asMemoryUser(cacheType: CacheType): MemoryUser {
    const queue = this.queues[cacheType]
    return {
      bytes: () => queue.bytes,
      isOldestDead: (nowMs) => ifUsable(queue.oldest, nowMs, this.config.stale?.upToMs ?? 0) === undefined,
      evictOldest: () => this.evictOldest(cacheType),
    }
  }

  private evictOldest(cacheType: CacheType): void {
    const { oldest } = this.queues[cacheType]
    if (oldest !== undefined && this.remove(cacheType, oldest.key)) this.onEvicted(cacheType)
  }

  /** Removes an item from one cache, and reports whether it was there. */
  private remove(cacheType: CacheType, key: string): boolean {
    const item = this.queues[cacheType].get(key)
    if (item === undefined) return false
    supersede(item)
    this.queues[cacheType].delete(item)
    this.memory.account(this.memoryUsers[cacheType], -bytesOf(item))
    for (const evictionKey of item.evictionKeys) {
      // Keep the key in the index if the item in the other cache has the same eviction key.
      if (this.peek(key)?.evictionKeys.includes(evictionKey)) continue
      const keys = this.cacheKeysByEvictionKey.get(evictionKey)
      keys?.delete(key)
      if (keys?.size === 0) this.cacheKeysByEvictionKey.delete(evictionKey)
    }
    return true
  }

  private addEvictionKey(item: CacheItem, evictionKey: string): void {
    if (item.evictionKeys.includes(evictionKey)) return
    item.evictionKeys = [...item.evictionKeys, evictionKey]
    const cacheKeys = this.cacheKeysByEvictionKey.get(evictionKey) ?? new Set<string>()
    this.cacheKeysByEvictionKey.set(evictionKey, cacheKeys.add(item.key))
  }

  private dropChanged(changed: ChangedNames): number {
    const hasClusterItems = this.cacheKeysByEvictionKey.size > 0
    if (hasClusterItems && !changed.isEverything) return this.drop(evictionKeysOfChange(changed))
    // Either everything changed, or no item depends on the cluster yet, as at startup. In both cases, skip computing
    // the change's eviction keys: mark all replies in flight as outdated, and drop all cluster-dependent items.
    this.changes.addAll()
    return this.drop([...this.cacheKeysByEvictionKey.keys()])
  }

  /** Records these eviction keys as changed, and removes their items. Returns the number of cache keys removed. */
  drop(changedKeys: Iterable<string>): number {
    let dropped = 0
    for (const evictionKey of changedKeys) {
      this.changes.add(evictionKey)
      for (const key of this.cacheKeysByEvictionKey.get(evictionKey) ?? []) {
        const removedSuccess = this.remove('success', key)
        const removedDenial = this.remove('denial', key)
        if (removedSuccess || removedDenial) dropped++
      }
      this.cacheKeysByEvictionKey.delete(evictionKey)
    }
    return dropped
  }
}

/** Returns an item if it is fresh, or expired less than `staleMs` ago. */
function ifUsable(item: CacheItem | undefined, nowMs: number, staleMs: number): CacheItem | undefined {
  if (item === undefined) return undefined
  const secondsLeft = remainingSeconds(item, nowMs)
  if (secondsLeft > 0) return item
  const staleSeconds = -secondsLeft
  return staleSeconds < staleMs / 1000 ? item : undefined
}
