// Defines the ConfigMap kind, with its `kubectl get` columns and validation.

import { type ApiObject, objectAt, validateConfigMap } from '@kubewire/kube-model/internal/api'
import { ageColumn, nameColumn } from './columns.ts'
import { type ApiKind, defineKind } from './define-kind.ts'

const countData = (object: ApiObject) =>
  Object.keys(objectAt(object, 'data')).length + Object.keys(objectAt(object, 'binaryData')).length

export const configMap: ApiKind = defineKind({
  kind: 'ConfigMap',
  plural: 'configmaps',
  shortNames: ['cm'],
  goTypeName: 'core.ConfigMap',
  columns: [nameColumn, { name: 'Data', type: 'string', cell: countData }, ageColumn],
  strategy: { validate: validateConfigMap },
})
