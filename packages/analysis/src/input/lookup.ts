// Finds the items of a list by key, so that a simulated request need not scan every route, host or Service.

import { memoizeByIdentity } from '@kubewire/kube-model/internal'

/** Returns the items that have any of the keys, each once and in their original order. */
export type Lookup<T> = (items: Iterable<T> & object, keys: readonly string[]) => readonly T[]

/** Creates a lookup that indexes each list on first use. The list must not be mutated afterwards. */
export function createLookup<T>(keysOf: (item: T) => readonly string[]): Lookup<T> {
  const indexOf = memoizeByIdentity((items: Iterable<T> & object) =>
    Map.groupBy(
      [...items].flatMap((item, order) => {
        const entry = { item, order }
        return keysOf(item).map((key) => ({ key, entry }))
      }),
      ({ key }) => key,
    ),
  )
  return (items, keys) => {
    const index = indexOf(items)
    const entries = new Set(keys.flatMap((key) => index.get(key) ?? []).map(({ entry }) => entry))
    return [...entries].sort((a, b) => a.order - b.order).map(({ item }) => item)
  }
}
