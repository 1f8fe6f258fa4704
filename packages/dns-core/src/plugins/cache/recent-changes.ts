// Records recent cluster changes, so that the cache does not store a reply that became outdated while it was in flight.
// An eviction key names something that cached replies depend on, such as `NAMESPACE/SERVICE`.

const maxKeys = 4096

/**
 * Remembers when each eviction key last changed. The cache reads `count` before it passes a query on, and gives that
 * value to `hasChanged` when the reply arrives.
 */
export class RecentChanges {
  /** A logical clock that is incremented on every change. */
  count = 0
  private readonly changedAt = new Map<string, number>()
  private allChangedAt = 0

  /** Records a change of one key. If the map is full, it records a change of all keys instead, which bounds memory. */
  add(evictionKey: string): void {
    if (this.changedAt.size === maxKeys) this.addAll()
    else this.changedAt.set(evictionKey, ++this.count)
  }

  /** Records a change of every key, including those that were never added. */
  addAll(): void {
    this.changedAt.clear()
    this.allChangedAt = ++this.count
  }

  /** Reports whether the data behind a key may have changed since the clock had the value `sinceCount`. */
  hasChanged(evictionKey: string, sinceCount: number): boolean {
    return (this.changedAt.get(evictionKey) ?? this.allChangedAt) > sinceCount
  }
}
