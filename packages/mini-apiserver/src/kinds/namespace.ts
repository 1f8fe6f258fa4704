// Defines the Namespace kind. A deleted Namespace stays Terminating until controllers/namespaces.ts has emptied it, or
// a client clears its finalizers through the `finalize` subresource.

import { type ApiObject, copyJson, dnsLabelProblem, objectAt, textAt, textsAt } from '@kubewire/kube-model/internal/api'
import { ageColumn, nameColumn } from './columns.ts'
import { type ApiKind, allVerbs, defineKind, statusSubresource } from './define-kind.ts'

const phase = (object: ApiObject) => textAt(objectAt(object, 'status'), 'phase')

function setNameLabel({ metadata }: ApiObject): void {
  metadata.labels = { ...metadata.labels, 'kubernetes.io/metadata.name': metadata.name ?? '' }
}

/** Reports whether `spec.finalizers` or `metadata.finalizers` keeps a terminating Namespace from being removed. */
export function hasNamespaceFinalizers(object: ApiObject): boolean {
  return textsAt(objectAt(object, 'spec'), 'finalizers').length > 0 || (object.metadata.finalizers ?? []).length > 0
}

/** Namespace (v1). */
export const namespace: ApiKind = defineKind({
  kind: 'Namespace',
  plural: 'namespaces',
  shortNames: ['ns'],
  goTypeName: 'core.Namespace',
  isNamespaced: false,
  verbs: allVerbs.filter((verb) => verb !== 'deletecollection'),
  subresources: [{ name: 'finalize', verbs: ['update'] }, statusSubresource],
  selectableFields: { 'status.phase': phase },
  // A field selector can use `status.phase` and `metadata.name`, but not `metadata.namespace`.
  isNamespaceSelectable: false,
  columns: [nameColumn, { name: 'Status', type: 'string', cell: phase }, ageColumn],
  strategy: {
    prepareCreate: (object) => {
      object['spec'] = { finalizers: ['kubernetes'] }
      object['status'] = { phase: 'Active' }
    },
    // An ordinary update cannot change `spec.finalizers`. Clients must use the `finalize` subresource for that.
    prepareUpdate: (object, old) => {
      object['spec'] = copyJson(objectAt(old, 'spec'))
    },
    setDefaults: setNameLabel,
    validateName: dnsLabelProblem,
  },
})
