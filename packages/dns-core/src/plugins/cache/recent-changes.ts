// Records recent cluster changes, so that the cache does not store a reply that became outdated while it was in flight.
// A *subject* names something that cached replies depend on, such as `NAMESPACE/SERVICE`.

const maxSubjects = 4096

/** Remembers the last change of a bounded number of subjects. On overflow, all subjects count as changed. */
export class RecentChanges {
  /** A logical clock that is incremented on every change. */
  count = 0
  private readonly changedAt = new Map<string, number>()
  private allChangedAt = 0

  add(subject: string): void {
    if (this.changedAt.size === maxSubjects) this.addAll()
    else this.changedAt.set(subject, ++this.count)
  }

  addAll(): void {
    this.changedAt.clear()
    this.allChangedAt = ++this.count
  }

  /** Reports whether a subject may have changed since `count` was `since`. */
  hasChanged(subject: string, since: number): boolean {
    return (this.changedAt.get(subject) ?? this.allChangedAt) > since
  }
}
