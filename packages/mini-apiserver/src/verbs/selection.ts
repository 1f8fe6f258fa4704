// Filters the objects of a list, watch or deletecollection request by namespace, name, label selector and field
// selector.

import { matchesSelector, type Selector } from '@kubewire/kube-model'
import type { ApiObject } from '@kubewire/kube-model/internal/api'
import type { ApiKind } from '../kinds/define-kind.ts'
import { type FieldRequirement, matchesFieldSelector, parseFieldSelector } from '../request/field-selector.ts'
import { parseLabelSelector } from '../request/label-selector.ts'

/** The parsed filters of a request. */
export interface ObjectSelection {
  /** The namespace in the path, or `''` for all namespaces. */
  readonly namespace: string
  /** The name in a deprecated watch path such as `/api/v1/watch/nodes/NAME`, or `''` for all names. */
  readonly name: string
  readonly labels: Selector
  readonly fields: readonly FieldRequirement[]
  /** True if there is a label or field selector. Lists then omit `remainingItemCount`. */
  readonly hasSelector: boolean
}

/** Parses the selectors of a request, or throws a 400 error. */
export function parseSelection(
  kind: ApiKind,
  pathFilter: { readonly namespace: string; readonly name: string },
  labelSelector: string,
  fieldSelector: string,
): ObjectSelection {
  const labels = parseLabelSelector(labelSelector)
  const fields = parseFieldSelector(fieldSelector, kind)
  return { ...pathFilter, labels, fields, hasSelector: labels.length + fields.length > 0 }
}

/**
 * Reports whether an object matches the selection. Field names can differ between API versions, so a stored object must
 * first be converted to the requested version, with `kind.fromStorage`.
 */
export function isSelected(selection: ObjectSelection, object: ApiObject, kind: ApiKind): boolean {
  const { metadata } = object
  if (selection.namespace !== '' && metadata.namespace !== selection.namespace) return false
  if (selection.name !== '' && metadata.name !== selection.name) return false
  return matchesSelector(selection.labels, metadata.labels) && matchesFieldSelector(selection.fields, object, kind)
}
