// Finds the Services that select a Pod, for the EndpointSlice controller, without testing every Service in the
// namespace. A Pod must have every label of a selector, so it is enough to index each Service under the first one. A
// lookup tries each of the Pod's labels, and then checks the full selector of each Service that it finds.

import { type ApiObject, objectAt, storageKeyOf } from '@kubewire/kube-model/internal/api'
import { createLabelIndex } from './label-index.ts'
import { hasManagedSlices } from './plan-slices.ts'

/** An index of Services by their selectors. It omits ExternalName Services and those without a selector. */
export interface SelectorIndex {
  /** Updates the index for an added, changed or deleted Service. */
  replace(before: ApiObject | undefined, after: ApiObject | undefined): void
  /** Returns the keys (`namespace/name`) of the Services that select the Pod. */
  findServicesSelecting(pod: ApiObject): string[]
  clear(): void
}

export function createSelectorIndex(): SelectorIndex {
  const index = createLabelIndex()
  // `index` finds objects by their `metadata.labels`, not by their selector. So it is given a copy of the Service
  // whose labels are replaced with the first label of the selector.
  const entryOf = (service: ApiObject | undefined): ApiObject | undefined => {
    if (!service || !hasManagedSlices(service)) return undefined
    const labels = Object.fromEntries(Object.entries(serviceSelector(service)).slice(0, 1))
    return { ...service, metadata: { ...service.metadata, labels } }
  }
  return {
    replace: (before, after) => index.replace(entryOf(before), entryOf(after)),
    findServicesSelecting: ({ metadata: { namespace = '', labels = {} } }) =>
      Object.entries(labels)
        .flatMap(([label, value]) => index.findByLabels(namespace, { [label]: value }))
        .filter((service) => Object.entries(serviceSelector(service)).every(([key, value]) => labels[key] === value))
        .map(storageKeyOf),
    clear: index.clear,
  }
}

/** Returns the Service's `spec.selector`, or an empty object. */
export function serviceSelector(service: ApiObject): { readonly [key: string]: string } {
  return objectAt(objectAt(service, 'spec'), 'selector') as { readonly [key: string]: string }
}
