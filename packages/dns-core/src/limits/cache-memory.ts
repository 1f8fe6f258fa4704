// Divides a memory limit among caches by their use. Any cache may fill all of it. Once it is full, the largest cache
// gives way, so each can keep an equal share of the limit, and an idle one needs none.

/** One success cache or one denial cache. */
export interface MemoryUser {
  bytes(): number
  /** Reports whether its oldest item can no longer be served, not even as stale. */
  isOldestDead(nowMs: number): boolean
  evictOldest(): void
}

/** The memory that several caches share. */
export class CacheMemory {
  private readonly maxBytes: number
  private usedBytes = 0
  /** The users that hold items. */
  private readonly users = new Set<MemoryUser>()

  constructor(maxBytes: number = Number.POSITIVE_INFINITY) {
    this.maxBytes = maxBytes
  }

  /** Records that a user has grown, or shrunk by a negative amount. */
  account(user: MemoryUser, addedBytes: number): void {
    this.usedBytes += addedBytes
    if (user.bytes() > 0) this.users.add(user)
    else this.users.delete(user)
  }

  /** Evicts items until the rest fits in the limit. */
  shrink(nowMs: number): void {
    while (this.usedBytes > this.maxBytes && this.users.size > 0) this.chooseVictim(nowMs)?.evictOldest()
  }

  private chooseVictim(nowMs: number): MemoryUser | undefined {
    let largest: MemoryUser | undefined
    for (const user of this.users) {
      // Nothing else removes expired items, so a cache that has become idle would keep its share.
      if (user.isOldestDead(nowMs)) return user
      if (largest === undefined || user.bytes() > largest.bytes()) largest = user
    }
    return largest
  }
}
