// An index of objects by namespace and label. It lets the EndpointSlice controller find a Service's Pods and slices
// without scanning all objects.

import { type ApiObject, storageKeyOf } from '@kubewire/kube-model/internal/api'

/** Finds objects by their labels. */
export interface LabelIndex {
  /**
   * Updates the index for a changed object. `before` is `undefined` for a new object, and `after` for a deleted one.
   */
  replace(before: ApiObject | undefined, after: ApiObject | undefined): void
  /** Returns the objects in `namespace` that have all of `labels`, sorted by name. Empty `labels` match nothing. */
  findByLabels(namespace: string, labels: { readonly [key: string]: string }): ApiObject[]
  clear(): void
}

export function createLabelIndex(): LabelIndex {
  // The outer key is a namespace, label name and label value. The inner key is the object's `namespace/name`.
  const byLabel = new Map<string, Map<string, ApiObject>>()
  return {
    replace: (before, after) => {
      if (before) {
        for (const indexKey of indexKeysOf(before)) {
          const objects = byLabel.get(indexKey)
          objects?.delete(storageKeyOf(before))
          if (objects?.size === 0) byLabel.delete(indexKey)
        }
      }
      if (!after) return
      for (const indexKey of indexKeysOf(after)) {
        const objects = byLabel.get(indexKey) ?? new Map<string, ApiObject>()
        byLabel.set(indexKey, objects.set(storageKeyOf(after), after))
      }
    },
    findByLabels: (namespace, labels) => {
      const requiredLabels = Object.entries(labels)
      const sets = requiredLabels.map(([label, value]) => byLabel.get(indexKeyOf(namespace, label, value)))
      // Scan only the objects of the rarest label, and check the other labels on each of them.
      let smallest = sets[0]
      for (const set of sets) {
        // A missing set means that no object in the namespace has that label.
        if (!set || !smallest) return []
        if (set.size < smallest.size) smallest = set
      }
      const found = [...(smallest ?? [])].filter(([, { metadata }]) =>
        requiredLabels.every(([label, value]) => metadata.labels?.[label] === value),
      )
      return found.sort(([a], [b]) => (a < b ? -1 : 1)).map(([, object]) => object)
    },
    clear: () => byLabel.clear(),
  }
}

function indexKeysOf({ metadata: { namespace = '', labels = {} } }: ApiObject): string[] {
  return Object.entries(labels).map(([label, value]) => indexKeyOf(namespace, label, value))
}

/** Returns the index key of a label. The separator is safe because none of the parts can contain a newline. */
function indexKeyOf(namespace: string, label: string, value: string): string {
  return `${namespace}\n${label}\n${value}`
}
