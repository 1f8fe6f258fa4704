// Process-wide caches of what is parsed from the text of Kubernetes objects.

/** Inside `withTemporaryCaches`, the functions that remove the new entries. */
let temporary: (() => void)[] | undefined

/** Returns a function that calls `compute` once for each `key`. The cache is emptied beyond `maxEntries`. */
export function createTextCache<T>(maxEntries: number): (key: string, compute: () => T) => T {
  const cache = new Map<string, T>()
  return (key, compute) => {
    const cached = cache.get(key)
    if (cached !== undefined) return cached
    const value = compute()
    if (cache.size > maxEntries) cache.clear()
    cache.set(key, value)
    temporary?.push(() => cache.delete(key))
    return value
  }
}

/**
 * Runs a synchronous check, and removes what it has added to the caches. They limit only the number of their entries,
 * so they must not keep the text of objects that are not stored in the cluster.
 */
export function withTemporaryCaches<T>(check: () => T): T {
  const outer = temporary
  temporary = []
  try {
    return check()
  } finally {
    for (const remove of temporary) remove()
    temporary = outer
  }
}
