// Defines the Deployment, ReplicaSet, StatefulSet and DaemonSet kinds, with their defaults, validation and
// `kubectl get` columns. This server only stores them: it runs no controller that creates their Pods.

import { type LabelSelector, matchesSelector, printSelector, selectorOf } from '@kubewire/kube-model'
import {
  type ApiObject,
  isObject,
  numberAt,
  objectAt,
  objectsAt,
  requiredField,
  textAt,
} from '@kubewire/kube-model/internal/api'
import type { FieldError } from '../api-status.ts'
import { ageColumn, nameColumn, type TableColumn } from './columns.ts'
import { type ApiKind, defineKind, type KindDefinition, type Subresource, statusSubresource } from './define-kind.ts'
import { setPodSpecDefaults } from './pod-defaults.ts'

const scaleSubresource: Subresource = {
  name: 'scale',
  verbs: ['get', 'patch', 'update'],
  responseKind: { group: 'autoscaling', version: 'v1', kind: 'Scale' },
}

const specOf = (object: ApiObject) => objectAt(object, 'spec')
const statusOf = (object: ApiObject) => objectAt(object, 'status')
const countColumn = (name: string, countOf: (object: ApiObject) => number | undefined): TableColumn => ({
  name,
  type: 'integer',
  cell: (object) => countOf(object) ?? 0,
})

const readyColumn: TableColumn = {
  name: 'Ready',
  type: 'string',
  cell: (object) => `${numberAt(statusOf(object), 'readyReplicas') ?? 0}/${numberAt(specOf(object), 'replicas') ?? 0}`,
}

/** The container and image columns, shown with `-o wide`. */
const containerColumns: readonly TableColumn[] = [
  { name: 'Containers', type: 'string', priority: 1, cell: (object) => printContainers(object, 'name') },
  { name: 'Images', type: 'string', priority: 1, cell: (object) => printContainers(object, 'image') },
]
const selectorColumn: TableColumn = {
  name: 'Selector',
  type: 'string',
  priority: 1,
  cell: (object) => {
    const selector = selectorOf(objectAt(specOf(object), 'selector') as LabelSelector)
    return selector && selector.length > 0 ? printSelector(selector) : '<none>'
  },
}

function printContainers(object: ApiObject, field: 'name' | 'image'): string {
  const template = objectAt(specOf(object), 'template')
  return objectsAt(objectAt(template, 'spec'), 'containers')
    .map((container) => textAt(container, field))
    .join(',')
}

function printNodeSelector(object: ApiObject): string {
  const podSpec = objectAt(objectAt(specOf(object), 'template'), 'spec')
  const labels = Object.entries(objectAt(podSpec, 'nodeSelector')).sort(([a], [b]) => (a < b ? -1 : 1))
  return labels.map(([key, value]) => `${key}=${String(value)}`).join(',') || '<none>'
}

function setTemplateDefaults(object: ApiObject): void {
  const template = objectAt(specOf(object), 'template')
  const podSpec = template['spec']
  if (isObject(podSpec)) setPodSpecDefaults(podSpec)
}

function setDeploymentDefaults(object: ApiObject): void {
  const workloadSpec = specOf(object)
  object['spec'] = workloadSpec
  workloadSpec['replicas'] ??= 1
  const strategy = objectAt(workloadSpec, 'strategy')
  workloadSpec['strategy'] = strategy
  strategy['type'] ??= 'RollingUpdate'
  if (strategy['type'] === 'RollingUpdate') {
    const rolling = objectAt(strategy, 'rollingUpdate')
    strategy['rollingUpdate'] = {
      maxUnavailable: rolling['maxUnavailable'] ?? '25%',
      maxSurge: rolling['maxSurge'] ?? '25%',
    }
  }
  workloadSpec['revisionHistoryLimit'] ??= 10
  workloadSpec['progressDeadlineSeconds'] ??= 600
  setTemplateDefaults(object)
}

function validateSelectorAndTemplate(object: ApiObject): FieldError[] {
  const workloadSpec = specOf(object)
  const template = objectAt(workloadSpec, 'template')
  const labels = objectAt(template, 'metadata')['labels'] as { [key: string]: string } | undefined
  const hasSelector = isObject(workloadSpec['selector'])
  const selector = hasSelector ? selectorOf(objectAt(workloadSpec, 'selector') as LabelSelector) : undefined
  const causes: FieldError[] = []
  if (!hasSelector) causes.push(requiredField('spec.selector'))
  // `selector` is a list of requirements. A missing, invalid or empty selector is also reported as a mismatch.
  if (!selector || selector.length === 0 || !matchesSelector(selector, labels)) {
    const detail = '`selector` does not match template `labels`'
    const message = `Invalid value: ${JSON.stringify(labels ?? null)}: ${detail}`
    causes.push({ reason: 'FieldValueInvalid', message, field: 'spec.template.metadata.labels' })
  }
  if (objectsAt(objectAt(template, 'spec'), 'containers').length === 0) {
    causes.push(requiredField('spec.template.spec.containers'))
  }
  return causes
}

/** Defines an apps/v1 kind, which has the `scale` and `status` subresources unless `definition` lists its own. */
function defineWorkloadKind(
  definition: Partial<KindDefinition> & { readonly kind: string; readonly plural: string },
): ApiKind {
  return defineKind({
    group: 'apps',
    categories: ['all'],
    hasGeneration: true,
    goTypeName: `apps.${definition.kind}`,
    subresources: [scaleSubresource, statusSubresource],
    ...definition,
  })
}

/** Deployment (apps/v1). */
export const deployment: ApiKind = defineWorkloadKind({
  kind: 'Deployment',
  plural: 'deployments',
  shortNames: ['deploy'],
  // A change of the annotations increments `metadata.generation`, as a change of the spec does.
  generationAlsoTracks: 'annotations',
  columns: [
    nameColumn,
    readyColumn,
    countColumn('Up-to-date', (object) => numberAt(statusOf(object), 'updatedReplicas')),
    countColumn('Available', (object) => numberAt(statusOf(object), 'availableReplicas')),
    ageColumn,
    ...containerColumns,
    selectorColumn,
  ],
  strategy: { setDefaults: setDeploymentDefaults, validate: validateSelectorAndTemplate },
})

/** ReplicaSet (apps/v1). */
export const replicaSet: ApiKind = defineWorkloadKind({
  kind: 'ReplicaSet',
  plural: 'replicasets',
  shortNames: ['rs'],
  columns: [
    nameColumn,
    countColumn('Desired', (object) => numberAt(specOf(object), 'replicas')),
    countColumn('Current', (object) => numberAt(statusOf(object), 'replicas')),
    countColumn('Ready', (object) => numberAt(statusOf(object), 'readyReplicas')),
    ageColumn,
    ...containerColumns,
    selectorColumn,
  ],
  strategy: {
    setDefaults: (object) => {
      const workloadSpec = specOf(object)
      workloadSpec['replicas'] ??= 1
      setTemplateDefaults(object)
    },
    validate: validateSelectorAndTemplate,
  },
})

/** StatefulSet (apps/v1). */
export const statefulSet: ApiKind = defineWorkloadKind({
  kind: 'StatefulSet',
  plural: 'statefulsets',
  shortNames: ['sts'],
  columns: [nameColumn, readyColumn, ageColumn, ...containerColumns],
  strategy: {
    setDefaults: (object) => {
      const workloadSpec = specOf(object)
      workloadSpec['replicas'] ??= 1
      workloadSpec['podManagementPolicy'] ??= 'OrderedReady'
      workloadSpec['revisionHistoryLimit'] ??= 10
      workloadSpec['persistentVolumeClaimRetentionPolicy'] ??= { whenDeleted: 'Retain', whenScaled: 'Retain' }
      if (textAt(objectAt(workloadSpec, 'updateStrategy'), 'type') === '') {
        workloadSpec['updateStrategy'] = { type: 'RollingUpdate', rollingUpdate: { partition: 0, maxUnavailable: 1 } }
      }
      setTemplateDefaults(object)
    },
    validate: validateSelectorAndTemplate,
  },
})

/** DaemonSet (apps/v1). */
export const daemonSet: ApiKind = defineWorkloadKind({
  kind: 'DaemonSet',
  plural: 'daemonsets',
  shortNames: ['ds'],
  subresources: [statusSubresource],
  columns: [
    nameColumn,
    countColumn('Desired', (object) => numberAt(statusOf(object), 'desiredNumberScheduled')),
    countColumn('Current', (object) => numberAt(statusOf(object), 'currentNumberScheduled')),
    countColumn('Ready', (object) => numberAt(statusOf(object), 'numberReady')),
    countColumn('Up-to-date', (object) => numberAt(statusOf(object), 'updatedNumberScheduled')),
    countColumn('Available', (object) => numberAt(statusOf(object), 'numberAvailable')),
    { name: 'Node Selector', type: 'string', cell: printNodeSelector },
    ageColumn,
    ...containerColumns,
    selectorColumn,
  ],
  strategy: {
    setDefaults: (object) => {
      const workloadSpec = specOf(object)
      workloadSpec['revisionHistoryLimit'] ??= 10
      if (textAt(objectAt(workloadSpec, 'updateStrategy'), 'type') === '') {
        workloadSpec['updateStrategy'] = { type: 'RollingUpdate', rollingUpdate: { maxUnavailable: 1, maxSurge: 0 } }
      }
      setTemplateDefaults(object)
    },
    validate: validateSelectorAndTemplate,
  },
})
