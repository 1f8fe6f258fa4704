// Defines the CustomResourceDefinition kind. A new CRD gets its defaults and is marked Established immediately. The
// kinds that it defines are built in `custom/`.

import {
  type ApiObject,
  copyJson,
  type JsonObject,
  objectAt,
  objectsAt,
  printApiTimestamp,
  textAt,
  textsAt,
} from '@kubewire/kube-model/internal/api'
import { nameColumn, type TableColumn } from './columns.ts'
import { type ApiKind, defineKind } from './define-kind.ts'
import type { WriteContext } from './write-context.ts'

function setDefaults(crd: ApiObject): void {
  const spec = objectAt(crd, 'spec')
  const names = objectAt(spec, 'names')
  // `objectAt` returns a new object if the field is missing, so attach it.
  spec['names'] = names
  const kind = textAt(names, 'kind')
  if (textAt(names, 'singular') === '') names['singular'] = kind.toLowerCase()
  if (textAt(names, 'listKind') === '') names['listKind'] = `${kind}List`
  spec['conversion'] ??= { strategy: 'None' }
}

/** Fills in the defaults and replaces the status with that of an Established CRD. Name conflicts are not checked. */
function markEstablished(crd: ApiObject, context: WriteContext): void {
  setDefaults(crd)
  const spec = objectAt(crd, 'spec')
  const stamp = printApiTimestamp(context.nowMs)
  const condition = (type: string, reason: string, message: string): JsonObject => ({
    type,
    status: 'True',
    lastTransitionTime: stamp,
    reason,
    message,
  })
  const storageVersion = objectsAt(spec, 'versions').find((version) => version['storage'] === true)
  crd['status'] = {
    conditions: [
      condition('NamesAccepted', 'NoConflicts', 'no conflicts found'),
      condition('Established', 'InitialNamesAccepted', 'the initial names have been accepted'),
    ],
    acceptedNames: copyJson(objectAt(spec, 'names')),
    storedVersions: storageVersion ? [textAt(storageVersion, 'name')] : [],
  }
}

/**
 * Refreshes the status when a CRD is updated, by accepting the names in its spec. A CRD without `storedVersions` is
 * treated as new, and gets a whole new status.
 */
function refreshStatus(crd: ApiObject, _old: ApiObject, context: WriteContext): void {
  const status = objectAt(crd, 'status')
  if (textsAt(status, 'storedVersions').length === 0) markEstablished(crd, context)
  else status['acceptedNames'] = copyJson(objectAt(objectAt(crd, 'spec'), 'names'))
}

const createdColumn: TableColumn = {
  name: 'Created At',
  type: 'date',
  cell: (object) => object.metadata.creationTimestamp ?? '',
}

/** CustomResourceDefinition (apiextensions.k8s.io/v1). */
export const customResourceDefinition: ApiKind = defineKind({
  group: 'apiextensions.k8s.io',
  kind: 'CustomResourceDefinition',
  plural: 'customresourcedefinitions',
  shortNames: ['crd', 'crds'],
  categories: ['api-extensions'],
  isNamespaced: false,
  goTypeName: 'apiext.CustomResourceDefinition',
  hasStatusSubresource: true,
  hasGeneration: true,
  columns: [nameColumn, createdColumn],
  strategy: { prepareCreate: markEstablished, prepareUpdate: refreshStatus, setDefaults },
})
