// Queries a store by namespace and label selector, like client-go's `Lister`. Each informer has one as `lister`.

import { type KubeObject, matchesSelector, objectKey, parseSelector } from '@kubewire/kube-model'
import type { Store } from './store.ts'

/** Lists the objects of a store, or of one namespace in it. */
export interface Lister<T extends KubeObject> {
  /** Returns the objects whose labels match, in no particular order. Throws if the selector is invalid. */
  list(options?: { readonly labelSelector?: string }): readonly T[]
  /**
   * Returns the object with this name in the lister's namespace. Without a namespace, it finds only cluster-scoped
   * objects.
   */
  get(name: string): T | undefined
  /** Returns a lister for one namespace. */
  namespace(namespace: string): Lister<T>
}

/** Creates a lister for the whole store or for one namespace. `list` scans every object in the store. */
export function createLister<T extends KubeObject>(store: Store<T, never>, namespace?: string): Lister<T> {
  return {
    list: ({ labelSelector = '' } = {}) => {
      const selector = parseSelector(labelSelector)
      if (selector === undefined) throw new Error(`expected a label selector, got ${JSON.stringify(labelSelector)}`)
      const found: T[] = []
      for (const object of store) {
        const { metadata } = object
        if (namespace !== undefined && metadata?.namespace !== namespace) continue
        if (matchesSelector(selector, metadata?.labels)) found.push(object)
      }
      return found
    },
    get: (name) => store.getByKey(objectKey(namespace, name)),
    namespace: (name) => createLister(store, name),
  }
}
