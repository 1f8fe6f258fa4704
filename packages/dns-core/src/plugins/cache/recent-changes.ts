// Records recent cluster changes, so that the cache does not store a reply that became outdated while it was in flight.
// An eviction key names something that cached replies depend on, such as `NAMESPACE/SERVICE`.

const maxKeys = 4096

/** Remembers the last change of a bounded number of eviction keys. On overflow, all keys count as changed. */
export class RecentChanges {
  /** A logical clock that is incremented on every change. */
  count = 0
  private readonly changedAt = new Map<string, number>()
  private allChangedAt = 0

  add(evictionKey: string): void {
    if (this.changedAt.size === maxKeys) this.addAll()
    else this.changedAt.set(evictionKey, ++this.count)
  }

  addAll(): void {
    this.changedAt.clear()
    this.allChangedAt = ++this.count
  }

  /** Reports whether the data behind a key may have changed since the clock had the value `sinceCount`. */
  hasChanged(evictionKey: string, sinceCount: number): boolean {
    return (this.changedAt.get(evictionKey) ?? this.allChangedAt) > sinceCount
  }
}
