// Keeps the objects of a collection sorted by key as they are added and removed, so that a list request does not have
// to sort them.

import type { ApiObject } from '@kubewire/kube-model/internal/api'

/**
 * A list sorted by key. Keys are compared by code unit, which for the characters allowed in names matches etcd's byte
 * order.
 */
export interface SortedObjects {
  set(key: string, object: ApiObject): void
  delete(key: string): void
  clear(): void
  /** Returns the internal array, which the next write modifies. */
  readonly all: () => readonly ApiObject[]
  /** Returns a new array of the objects whose keys start with `prefix`. */
  startingWith(prefix: string): readonly ApiObject[]
}

export function createSortedObjects(): SortedObjects {
  const keys: string[] = []
  const objects: ApiObject[] = []
  return {
    set: (key, object) => {
      const at = positionOf(keys, key)
      if (keys[at] === key) objects[at] = object
      else {
        keys.splice(at, 0, key)
        objects.splice(at, 0, object)
      }
    },
    delete: (key) => {
      const at = positionOf(keys, key)
      if (keys[at] !== key) return
      keys.splice(at, 1)
      objects.splice(at, 1)
    },
    clear: () => {
      keys.length = 0
      objects.length = 0
    },
    all: () => objects,
    startingWith: (prefix) => {
      const from = positionOf(keys, prefix)
      let to = from
      while (keys[to]?.startsWith(prefix)) to++
      return objects.slice(from, to)
    },
  }
}

// Returns the index of the key, or the index at which to insert it.
function positionOf(keys: readonly string[], key: string): number {
  let low = 0
  let high = keys.length
  while (low < high) {
    const middle = (low + high) >> 1
    if ((keys[middle] ?? '') < key) low = middle + 1
    else high = middle
  }
  return low
}
