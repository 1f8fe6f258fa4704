// What changed lately, to recognize a response that became outdated while it was awaited.

const maxSubjects = 4096

/** Remembers the last change of a bounded number of subjects. Beyond that, everything counts as changed. */
export class RecentChanges {
  /** Rises with every change. */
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

  /** Whether a subject may have changed since `count` had this value. */
  hasChanged(subject: string, since: number): boolean {
    return (this.changedAt.get(subject) ?? this.allChangedAt) > since
  }
}
