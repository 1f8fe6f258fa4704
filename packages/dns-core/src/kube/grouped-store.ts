// A map with one secondary index.

/**
 * A map whose values can also be looked up by group. `groupsOf` returns the names of the groups that a value belongs
 * to, such as the IP addresses of a Pod. It must return the same names for as long as the value is stored.
 */
export class GroupedStore<T> {
  private readonly values = new Map<string, T>()
  private readonly groups = new Map<string, Set<T>>()
  private readonly groupsOf: (value: T) => readonly string[]

  constructor(groupsOf: (value: T) => readonly string[]) {
    this.groupsOf = groupsOf
  }

  get(key: string): T | undefined {
    return this.values.get(key)
  }

  all(): Iterable<T> {
    return this.values.values()
  }

  /** Returns the values in a group, which may be empty. */
  group(name: string): Iterable<T> & { readonly size: number } {
    return this.groups.get(name) ?? emptyGroup
  }

  /** Adds or replaces the value of a key. `undefined` removes it. */
  set(key: string, value: T | undefined): void {
    const before = this.values.get(key)
    if (before !== undefined) {
      for (const name of this.groupsOf(before)) {
        const group = this.groups.get(name)
        group?.delete(before)
        if (group?.size === 0) this.groups.delete(name)
      }
      this.values.delete(key)
    }
    if (value === undefined) return
    this.values.set(key, value)
    for (const name of this.groupsOf(value)) {
      const group = this.groups.get(name)
      if (group === undefined) this.groups.set(name, new Set([value]))
      else group.add(value)
    }
  }
}

const emptyGroup: Set<never> = new Set()
