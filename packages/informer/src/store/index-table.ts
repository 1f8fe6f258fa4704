// One index of an informer's object cache. It maps each index value to the keys of the objects that have it: an index
// of Pods by node maps `node-1` to `default/web-0` and `default/web-1`.
//
// A single key is stored as a string, and a Set is allocated only for a second one, so a million unique values take
// 28 MiB instead of 178 MiB. A value is deleted with its last key, because it would otherwise leak memory
// (kubernetes/kubernetes#84959).

import type { KubeObject, ObjectKey } from '@kubewire/kube-model'

/**
 * Returns the values under which an object is indexed. `undefined` or an empty array omits the object from the index.
 */
export type IndexFunction<T> = (object: T) => string | readonly string[] | undefined

/** Index functions by index name. */
export type Indexers<T, Name extends string> = { readonly [N in Name]: IndexFunction<T> }

/** A mutable index, which is private to the store. */
export class IndexTable<T extends KubeObject> {
  readonly #indexFunction: IndexFunction<T>
  readonly #onThrow: (error: unknown, object: T) => void
  readonly #keysByValue = new Map<string, ObjectKey | Set<ObjectKey>>()

  /** If `indexFunction` throws for an object being stored, `onThrow` is called and the object is not indexed. */
  constructor(indexFunction: IndexFunction<T>, onThrow: (error: unknown, object: T) => void) {
    this.#indexFunction = indexFunction
    this.#onThrow = onThrow
  }

  /**
   * Moves `key` from the index values of `before` to those of `after`. Either may be `undefined`, for an addition or a
   * deletion.
   */
  update(key: ObjectKey, before: T | undefined, after: T | undefined): void {
    const oldValues = before === undefined ? noValues : this.#computeValues(before, false)
    const newValues = after === undefined ? noValues : this.#computeValues(after, true)
    if (oldValues.length === 1 && newValues.length === 1 && oldValues[0] === newValues[0]) return
    for (const value of oldValues) this.#remove(value, key)
    for (const value of newValues) this.#add(value, key)
  }

  /** Returns the keys indexed under `value`. */
  keys(value: string): Iterable<ObjectKey> {
    const entry = this.#keysByValue.get(value)
    if (entry === undefined) return []
    return typeof entry === 'string' ? [entry] : entry
  }

  /** Returns all values that have at least one key. */
  values(): Iterable<string> {
    return this.#keysByValue.keys()
  }

  #add(value: string, key: ObjectKey): void {
    const entry = this.#keysByValue.get(value)
    if (entry === undefined || entry === key) this.#keysByValue.set(value, key)
    else if (typeof entry === 'string') this.#keysByValue.set(value, new Set([entry, key]))
    else entry.add(key)
  }

  #remove(value: string, key: ObjectKey): void {
    const entry = this.#keysByValue.get(value)
    if (entry === key) this.#keysByValue.delete(value)
    else if (typeof entry === 'object') {
      entry.delete(key)
      if (entry.size === 0) this.#keysByValue.delete(value)
    }
  }

  #computeValues(object: T, reportsErrors: boolean): readonly string[] {
    try {
      const values = this.#indexFunction(object)
      if (values === undefined) return noValues
      return typeof values === 'string' ? [values] : values
    } catch (error) {
      // Only an error for the new object is reported. An error for the old one was reported when that was stored.
      if (reportsErrors) this.#onThrow(error, object)
      return noValues
    }
  }
}

const noValues: readonly string[] = []
