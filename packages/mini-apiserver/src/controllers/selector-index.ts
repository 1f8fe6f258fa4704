// Finds the Services that select a Pod, for the EndpointSlice controller, without testing every Service in the
// namespace. Each Service is indexed under the first label of its selector. A lookup tries each of the Pod's labels,
// and checks the full selector of each candidate.

import { type ApiObject, keyOfObject, objectAt } from '@kubewire/kube-model/internal/api'
import { createLabelIndex } from './label-index.ts'
import { isSelecting } from './plan-slices.ts'

/** An index of Services by their selectors. */
export interface SelectorIndex {
  /** Updates the index for an added, changed or deleted Service. */
  replace(before: ApiObject | undefined, after: ApiObject | undefined): void
  /** Returns the keys of the Services that select the Pod. */
  selecting(pod: ApiObject): string[]
  clear(): void
}

export function createSelectorIndex(): SelectorIndex {
  const index = createLabelIndex()
  // The label index files objects under `metadata.labels`. It is therefore given a copy of the Service whose only label
  // is the first one of its selector.
  const entryOf = (service: ApiObject | undefined): ApiObject | undefined => {
    if (!service || !isSelecting(service)) return undefined
    const labels = Object.fromEntries(Object.entries(serviceSelector(service)).slice(0, 1))
    return { ...service, metadata: { ...service.metadata, labels } }
  }
  return {
    replace: (before, after) => index.replace(entryOf(before), entryOf(after)),
    selecting: ({ metadata: { namespace = '', labels = {} } }) =>
      Object.entries(labels)
        .flatMap(([label, value]) => index.matching(namespace, { [label]: value }))
        .filter((service) => Object.entries(serviceSelector(service)).every(([key, value]) => labels[key] === value))
        .map(keyOfObject),
    clear: index.clear,
  }
}

/** Returns the Service's `spec.selector`, or an empty object. */
export function serviceSelector(service: ApiObject): { readonly [key: string]: string } {
  return objectAt(objectAt(service, 'spec'), 'selector') as { readonly [key: string]: string }
}
