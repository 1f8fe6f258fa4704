// Defines the Deployment, ReplicaSet, StatefulSet and DaemonSet kinds, with their defaults, validation and
// `kubectl get` columns. This server only stores them: it runs no controller that creates their Pods.

import { type LabelSelector, matchesSelector, printSelector, selectorOf } from '@kubewire/kube-model'
import {
  type ApiObject,
  isObject,
  numberAt,
  objectAt,
  objectsAt,
  required,
  textAt,
} from '@kubewire/kube-model/internal/api'
import type { FieldError } from '../api-status.ts'
import {
  type ApiKind,
  ageColumn,
  defineKind,
  type KindDefinition,
  nameColumn,
  type Subresource,
  statusSubresource,
  type TableColumn,
} from './define-kind.ts'
import { setPodSpecDefaults } from './pod.ts'

const scaleSubresource: Subresource = {
  name: 'scale',
  verbs: ['get', 'patch', 'update'],
  responseKind: { group: 'autoscaling', version: 'v1', kind: 'Scale' },
}

const spec = (object: ApiObject) => objectAt(object, 'spec')
const status = (object: ApiObject) => objectAt(object, 'status')
const countColumn = (name: string, countOf: (object: ApiObject) => number | undefined): TableColumn => ({
  name,
  type: 'integer',
  cell: (object) => countOf(object) ?? 0,
})

const readyColumn: TableColumn = {
  name: 'Ready',
  type: 'string',
  cell: (object) => `${numberAt(status(object), 'readyReplicas') ?? 0}/${numberAt(spec(object), 'replicas') ?? 0}`,
}

/** The container and image columns, shown with `-o wide`. */
const podColumns: readonly TableColumn[] = [
  { name: 'Containers', type: 'string', priority: 1, cell: (object) => printContainers(object, 'name') },
  { name: 'Images', type: 'string', priority: 1, cell: (object) => printContainers(object, 'image') },
]
const selectorColumn: TableColumn = {
  name: 'Selector',
  type: 'string',
  priority: 1,
  cell: (object) => {
    const selector = selectorOf(objectAt(spec(object), 'selector') as LabelSelector)
    return selector && selector.length > 0 ? printSelector(selector) : '<none>'
  },
}

function printContainers(object: ApiObject, field: 'name' | 'image'): string {
  const template = objectAt(spec(object), 'template')
  return objectsAt(objectAt(template, 'spec'), 'containers')
    .map((container) => textAt(container, field))
    .join(',')
}

function printNodeSelector(object: ApiObject): string {
  const podSpec = objectAt(objectAt(spec(object), 'template'), 'spec')
  const labels = Object.entries(objectAt(podSpec, 'nodeSelector')).sort(([a], [b]) => (a < b ? -1 : 1))
  return labels.map(([key, value]) => `${key}=${String(value)}`).join(',') || '<none>'
}

function setTemplateDefaults(object: ApiObject): void {
  const template = objectAt(spec(object), 'template')
  const podSpec = template['spec']
  if (isObject(podSpec)) setPodSpecDefaults(podSpec)
}

function setDeploymentDefaults(object: ApiObject): void {
  const workloadSpec = spec(object)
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
  const workloadSpec = spec(object)
  const template = objectAt(workloadSpec, 'template')
  const labels = objectAt(template, 'metadata')['labels'] as { [key: string]: string } | undefined
  const hasSelector = isObject(workloadSpec['selector'])
  const selector = hasSelector ? selectorOf(objectAt(workloadSpec, 'selector') as LabelSelector) : undefined
  const causes: FieldError[] = []
  if (!hasSelector) causes.push(required('spec.selector'))
  // `selector` is a list of requirements. A missing, invalid or empty selector is also reported as a mismatch.
  if (!selector || selector.length === 0 || !matchesSelector(selector, labels)) {
    const detail = '`selector` does not match template `labels`'
    const message = `Invalid value: ${JSON.stringify(labels ?? null)}: ${detail}`
    causes.push({ reason: 'FieldValueInvalid', message, field: 'spec.template.metadata.labels' })
  }
  if (objectsAt(objectAt(template, 'spec'), 'containers').length === 0) {
    causes.push(required('spec.template.spec.containers'))
  }
  return causes
}

/** Defines an apps/v1 kind, which has the `scale` and `status` subresources unless `definition` lists its own. */
function workload(definition: Partial<KindDefinition> & { readonly kind: string; readonly plural: string }): ApiKind {
  return defineKind({
    group: 'apps',
    categories: ['all'],
    hasGeneration: true,
    type: `apps.${definition.kind}`,
    subresources: [scaleSubresource, statusSubresource],
    ...definition,
  })
}

/** Deployment (apps/v1). */
export const deployment: ApiKind = workload({
  kind: 'Deployment',
  plural: 'deployments',
  shortNames: ['deploy'],
  // A change of the annotations increments `metadata.generation`, as a change of the spec does.
  generationAlsoTracks: 'annotations',
  columns: [
    nameColumn,
    readyColumn,
    countColumn('Up-to-date', (object) => numberAt(status(object), 'updatedReplicas')),
    countColumn('Available', (object) => numberAt(status(object), 'availableReplicas')),
    ageColumn,
    ...podColumns,
    selectorColumn,
  ],
  rules: { setDefaults: setDeploymentDefaults, validate: validateSelectorAndTemplate },
})

/** ReplicaSet (apps/v1). */
export const replicaSet: ApiKind = workload({
  kind: 'ReplicaSet',
  plural: 'replicasets',
  shortNames: ['rs'],
  columns: [
    nameColumn,
    countColumn('Desired', (object) => numberAt(spec(object), 'replicas')),
    countColumn('Current', (object) => numberAt(status(object), 'replicas')),
    countColumn('Ready', (object) => numberAt(status(object), 'readyReplicas')),
    ageColumn,
    ...podColumns,
    selectorColumn,
  ],
  rules: {
    setDefaults: (object) => {
      const workloadSpec = spec(object)
      workloadSpec['replicas'] ??= 1
      setTemplateDefaults(object)
    },
    validate: validateSelectorAndTemplate,
  },
})

/** StatefulSet (apps/v1). */
export const statefulSet: ApiKind = workload({
  kind: 'StatefulSet',
  plural: 'statefulsets',
  shortNames: ['sts'],
  columns: [nameColumn, readyColumn, ageColumn, ...podColumns],
  rules: {
    setDefaults: (object) => {
      const workloadSpec = spec(object)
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
export const daemonSet: ApiKind = workload({
  kind: 'DaemonSet',
  plural: 'daemonsets',
  shortNames: ['ds'],
  subresources: [statusSubresource],
  columns: [
    nameColumn,
    countColumn('Desired', (object) => numberAt(status(object), 'desiredNumberScheduled')),
    countColumn('Current', (object) => numberAt(status(object), 'currentNumberScheduled')),
    countColumn('Ready', (object) => numberAt(status(object), 'numberReady')),
    countColumn('Up-to-date', (object) => numberAt(status(object), 'updatedNumberScheduled')),
    countColumn('Available', (object) => numberAt(status(object), 'numberAvailable')),
    { name: 'Node Selector', type: 'string', cell: printNodeSelector },
    ageColumn,
    ...podColumns,
    selectorColumn,
  ],
  rules: {
    setDefaults: (object) => {
      const workloadSpec = spec(object)
      workloadSpec['revisionHistoryLimit'] ??= 10
      if (textAt(objectAt(workloadSpec, 'updateStrategy'), 'type') === '') {
        workloadSpec['updateStrategy'] = { type: 'RollingUpdate', rollingUpdate: { maxUnavailable: 1, maxSurge: 0 } }
      }
      setTemplateDefaults(object)
    },
    validate: validateSelectorAndTemplate,
  },
})
