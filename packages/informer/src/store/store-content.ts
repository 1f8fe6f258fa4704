// The data of an informer's store (its local cache): the objects by key, and their indexes. A relist builds a new
// `StoreContent` and swaps it in.

import type { KubeObject, ObjectKey } from '@kubewire/kube-model'
import type { IndexTable } from './index-table.ts'

/** The mutable objects, indexes and resourceVersion of a store. It is never exposed to readers. */
export class StoreContent<T extends KubeObject> {
  readonly objects: Map<ObjectKey, T> = new Map()
  resourceVersion: string | undefined
  readonly #indexes = new Map<string, IndexTable<T>>()

  /** Adds an index and indexes the existing objects. Does nothing if the name is in use. */
  addIndex(name: string, table: IndexTable<T>): void {
    if (this.#indexes.has(name)) return
    this.#indexes.set(name, table)
    for (const [key, object] of this.objects) table.update(key, undefined, object)
  }

  /** Stores an object, or removes it if `object` is `undefined`, and updates the indexes. */
  set(key: ObjectKey, object: T | undefined): void {
    const before = this.objects.get(key)
    if (object === undefined) this.objects.delete(key)
    else this.objects.set(key, object)
    for (const table of this.#indexes.values()) table.update(key, before, object)
  }

  /** Returns the named index, which maps each indexed value to object keys. Throws if there is no such index. */
  index(name: string): IndexTable<T> {
    const table = this.#indexes.get(name)
    if (table === undefined) throw new Error(`expected an index of this store, got "${name}"`)
    return table
  }

  /** Returns the objects that the named index has under `value`, as in `byIndex('node', 'node-1')`. */
  byIndex(name: string, value: string): T[] {
    const found: T[] = []
    for (const key of this.index(name).keys(value)) {
      const object = this.objects.get(key)
      if (object !== undefined) found.push(object)
    }
    return found
  }
}
