// Holds DNS responses for the `cache` plugin, by key and in insertion order, and estimates their total memory. A cache
// has two such queues: one for successful responses and one for negative ones, such as NXDOMAIN.
//
// The order is a linked list through the items' `older` and `newer` fields. The Map's own order is not used, because
// finding its first key takes time proportional to the number of keys deleted before it.

import type { CacheItem } from './cache-item.ts'

/** The estimated memory of an item, excluding its strings. */
const itemBytes = 256
/** The estimated memory of an eviction key, which names cluster data, such as a Service, that the item depends on. */
const evictionKeyBytes = 512

/** Cached responses from oldest to newest. It has no size limit of its own; the caller evicts items. */
export class ItemQueue {
  bytes = 0
  oldest: CacheItem | undefined
  private newest: CacheItem | undefined
  private readonly items = new Map<string, CacheItem>()

  get size(): number {
    return this.items.size
  }

  get(key: string): CacheItem | undefined {
    return this.items.get(key)
  }

  /** Adds an item. Its key must not be in the queue. */
  add(item: CacheItem): void {
    this.items.set(item.key, item)
    this.bytes += bytesOf(item)
    item.older = this.newest
    if (this.newest === undefined) this.oldest = item
    else this.newest.newer = item
    this.newest = item
  }

  /** Removes an item, which must be in the queue. */
  delete(item: CacheItem): void {
    this.items.delete(item.key)
    this.bytes -= bytesOf(item)
    if (item.older === undefined) this.oldest = item.newer
    else item.older.newer = item.newer
    if (item.newer === undefined) this.newest = item.older
    else item.newer.older = item.older
    item.older = undefined
    item.newer = undefined
  }
}

export function bytesOf({ key, packed, evictionKeys }: CacheItem): number {
  // The key is counted at two bytes per character. `packed` is the response in wire format, one byte per character.
  return itemBytes + 2 * key.length + packed.length + evictionKeyBytes * evictionKeys.length
}
