// Memoization by object identity. It caches indexes and printed text for immutable values, such as chains.

/**
 * Wraps `compute` so that it runs once for each key object, unless it returns `undefined`. A result is kept
 * until its key is garbage-collected.
 */
export function memoizeByIdentity<K extends object, V>(compute: (key: K) => V): (key: K) => V {
  const values = new WeakMap<K, V>()
  return (key) => {
    const cached = values.get(key)
    if (cached !== undefined) return cached
    const value = compute(key)
    values.set(key, value)
    return value
  }
}
