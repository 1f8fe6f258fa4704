// One half of a `CacheStore`, either its successful or its negative responses (denials): the items by key and in
// insertion order, with their total size. The order is a linked list, because finding the first key of a Map takes time
// proportional to the keys deleted before it.

import type { CacheItem } from './cache-item.ts'

/** The estimated memory of an item, excluding its strings. */
const itemBytes = 256
/** The estimated memory for each cluster object whose change evicts the item. */
const evictionKeyBytes = 512

/** The successes or the denials of a cache. */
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

function bytesOf({ key, packed, evictionKeys }: CacheItem): number {
  return itemBytes + 2 * key.length + packed.length + evictionKeyBytes * evictionKeys.length
}
