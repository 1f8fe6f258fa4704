// Memoizes functions by object identity, for as long as the object lives. The object must not be mutated. That is true
// of Kubernetes objects here, because an update replaces the object. So when one of 5,000 Ingresses changes, only the
// result for that one is recomputed.

import { deepEqual } from './deep-equal.ts'

/** Memoizes `compute`, which must depend only on its argument. */
export function memoizeByIdentity<K extends object, V>(compute: (object: K) => V): (object: K) => V {
  const cache = new WeakMap<K, V>()
  return (object) => {
    const cached = cache.get(object)
    if (cached !== undefined || cache.has(object)) return cached as V
    const value = compute(object)
    cache.set(object, value)
    return value
  }
}

/**
 * Memoizes `compute` per object, for a function with a second input, `input`, that rarely changes. The result is
 * computed again if `input` is not deeply equal to that of the last call for the same object.
 */
export function memoizeByIdentityAndInput<K extends object, T, V>(
  compute: (object: K, input: T) => V,
): (object: K, input: T) => V {
  const cache = new WeakMap<K, { readonly input: T; readonly value: V }>()
  return (object, input) => {
    const cached = cache.get(object)
    if (cached !== undefined && deepEqual(cached.input, input)) return cached.value
    const value = compute(object, input)
    cache.set(object, { input, value })
    return value
  }
}

/** Returns a function that calls `compute` on first use. */
export function once<T>(compute: () => T): () => T {
  let result: { readonly value: T } | undefined
  return () => {
    result ??= { value: compute() }
    return result.value
  }
}
