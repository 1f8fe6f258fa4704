// Defines the Pod kind: its defaults, initial status, validation and `kubectl get` columns. Source: kube-apiserver 1.37
// `pkg/registry/core/pod` and `pkg/apis/core/v1/defaults.go`. Graceful deletion is in `verbs/delete.ts`.

import { deepEqual } from '@kubewire/kube-model'
import {
  type ApiObject,
  copyJson,
  dnsLabelProblem,
  duplicateValue,
  forbiddenField,
  invalidValue,
  isObject,
  type Json,
  type JsonObject,
  numberAt,
  objectAt,
  objectsAt,
  requiredField,
  textAt,
} from '@kubewire/kube-model/internal/api'
import type { FieldError } from '../api-status.ts'
import {
  type ApiKind,
  ageColumn,
  defineKind,
  nameColumn,
  printAge,
  statusSubresource,
  type TableColumn,
} from './define-kind.ts'

/** Fills in the defaults of a Pod spec, in a Pod or in a Pod template. */
export function setPodSpecDefaults(spec: JsonObject): void {
  spec['restartPolicy'] ??= 'Always'
  spec['terminationGracePeriodSeconds'] ??= 30
  spec['dnsPolicy'] ??= 'ClusterFirst'
  spec['securityContext'] ??= {}
  spec['schedulerName'] ??= 'default-scheduler'
  for (const list of ['containers', 'initContainers', 'ephemeralContainers']) {
    for (const container of objectsAt(spec, list)) setContainerDefaults(container, spec)
  }
  for (const volume of objectsAt(spec, 'volumes')) setVolumeDefaults(volume)
}

function setContainerDefaults(container: JsonObject, podSpec: JsonObject): void {
  container['imagePullPolicy'] ??= hasFixedTag(textAt(container, 'image')) ? 'IfNotPresent' : 'Always'
  container['resources'] ??= {}
  container['terminationMessagePath'] ??= '/dev/termination-log'
  container['terminationMessagePolicy'] ??= 'File'
  for (const port of objectsAt(container, 'ports')) {
    port['protocol'] ??= 'TCP'
    if (podSpec['hostNetwork'] === true) port['hostPort'] ??= port['containerPort']
  }
  for (const name of ['livenessProbe', 'readinessProbe', 'startupProbe']) {
    const probe = container[name]
    if (!isObject(probe)) continue
    probe['timeoutSeconds'] ??= 1
    probe['periodSeconds'] ??= 10
    probe['successThreshold'] ??= 1
    probe['failureThreshold'] ??= 3
    const httpGet = probe['httpGet']
    if (isObject(httpGet)) {
      httpGet['path'] ??= '/'
      httpGet['scheme'] ??= 'HTTP'
    }
  }
  for (const env of objectsAt(container, 'env')) {
    const reference = objectAt(env, 'valueFrom')['fieldRef']
    if (isObject(reference)) reference['apiVersion'] ??= 'v1'
  }
}

/** Reports whether an image has a digest, or a tag other than `latest`. */
function hasFixedTag(image: string): boolean {
  if (image.includes('@')) return true
  const tag = /:([^/:]+)$/.exec(image)?.[1]
  return tag !== undefined && tag !== 'latest'
}

function setVolumeDefaults(volume: JsonObject): void {
  for (const source of ['secret', 'configMap', 'projected', 'downwardAPI']) {
    const value = volume[source]
    if (isObject(value)) value['defaultMode'] ??= 0o644
  }
  const host = volume['hostPath']
  if (isObject(host)) host['type'] ??= ''
  // A volume that has only a name defaults to `emptyDir`.
  if (Object.keys(volume).length === 1) volume['emptyDir'] = {}
}

/** The tolerations that the DefaultTolerationSeconds admission plugin adds to a Pod. */
const defaultTolerations: readonly JsonObject[] = ['not-ready', 'unreachable'].map((reason) => ({
  key: `node.kubernetes.io/${reason}`,
  operator: 'Exists',
  effect: 'NoExecute',
  tolerationSeconds: 300,
}))

function prepareCreate(pod: ApiObject): void {
  const spec = objectAt(pod, 'spec')
  spec['preemptionPolicy'] ??= 'PreemptLowerPriority'
  spec['priority'] ??= 0
  pod['status'] = { phase: 'Pending', qosClass: qosClassOf(spec) }
  addDefaultTolerations(spec)
}

/** Restores what admission added to the stored Pod, so that an update may omit it although it is immutable. */
function prepareUpdate(pod: ApiObject, old: ApiObject): void {
  const spec = objectAt(pod, 'spec')
  for (const field of ['serviceAccountName', 'priority', 'preemptionPolicy']) {
    const stored = objectAt(old, 'spec')[field]
    if (stored !== undefined) spec[field] ??= stored
  }
  addDefaultTolerations(spec)
}

function addDefaultTolerations(spec: JsonObject): void {
  // A default toleration is added unless the Pod has one with the same key that covers `NoExecute`. A toleration
  // without an effect covers all effects.
  const givenTolerations = objectsAt(spec, 'tolerations')
  const toleratedKeys = givenTolerations
    .filter((toleration) => (toleration['effect'] ?? 'NoExecute') === 'NoExecute')
    .map((toleration) => toleration['key'])
  const missing = defaultTolerations.filter((toleration) => !toleratedKeys.includes(toleration['key']))
  if (missing.length > 0)
    spec['tolerations'] = [...givenTolerations, ...missing.map((toleration) => copyJson(toleration))]
}

function setPodDefaults(pod: ApiObject): void {
  const spec = objectAt(pod, 'spec')
  // `objectAt` returns a new object if the field is missing, so attach it.
  pod['spec'] = spec
  setPodSpecDefaults(spec)
  spec['enableServiceLinks'] ??= true
}

/** Makes `podIP` the first of `podIPs`. As in kube-apiserver, `podIP` takes precedence if the two differ. */
function syncPodIps(podStatus: JsonObject): void {
  const podIp = textAt(podStatus, 'podIP')
  const firstOfPodIps = textAt(objectsAt(podStatus, 'podIPs')[0], 'ip')
  if (podIp === firstOfPodIps) return
  if (podIp === '') podStatus['podIP'] = firstOfPodIps
  else podStatus['podIPs'] = [{ ip: podIp }]
}

function qosClassOf(spec: JsonObject): string {
  const containers = [...objectsAt(spec, 'containers'), ...objectsAt(spec, 'initContainers')]
  const allResources = containers.map((container) => objectAt(container, 'resources'))
  const isEmpty = (value: Json | undefined) => !isObject(value) || Object.keys(value).length === 0
  if (allResources.every((resources) => isEmpty(resources['requests']) && isEmpty(resources['limits'])))
    return 'BestEffort'
  const isGuaranteed = allResources.every((resources) => {
    const limits = objectAt(resources, 'limits')
    // A container without any requests uses its limits. Quantities are compared as text, so `1` differs from `1000m`.
    const requests = isEmpty(resources['requests']) ? limits : objectAt(resources, 'requests')
    return ['cpu', 'memory'].every((name) => limits[name] !== undefined && limits[name] === requests[name])
  })
  return isGuaranteed ? 'Guaranteed' : 'Burstable'
}

/**
 * Returns the field errors, which become the `causes` of the 422 response. An update (`old` is set) is checked only for
 * changes to immutable fields.
 */
function validatePod(pod: ApiObject, _context: unknown, old?: ApiObject): FieldError[] {
  const spec = objectAt(pod, 'spec')
  if (old) return validateSpecUpdate(spec, objectAt(old, 'spec'))
  const containers = objectsAt(spec, 'containers')
  if (containers.length === 0) return [requiredField('spec.containers')]
  return [
    ...validateContainers(containers),
    ...validateEnumField(spec, 'restartPolicy', restartPolicies),
    ...validateEnumField(spec, 'dnsPolicy', dnsPolicies),
  ]
}

function validateContainers(containers: readonly JsonObject[]): FieldError[] {
  const names = containers.map((container) => textAt(container, 'name'))
  return containers.flatMap((container, i) => {
    const path = `spec.containers[${i}]`
    const name = names[i] ?? ''
    const causes: FieldError[] = []
    const problem = dnsLabelProblem(name)
    if (name === '') causes.push(requiredField(`${path}.name`))
    else if (problem !== undefined) causes.push(invalidValue(`${path}.name`, name, problem))
    else if (names.indexOf(name) < i) causes.push(duplicateValue(`${path}.name`, name))
    if (textAt(container, 'image') === '') causes.push(requiredField(`${path}.image`))
    return causes
  })
}

const restartPolicies = ['Always', 'OnFailure', 'Never']
const dnsPolicies = ['ClusterFirstWithHostNet', 'ClusterFirst', 'Default', 'None']

// Checks that a field has one of the allowed values. COMPAT: kube-apiserver's message lists them unsorted.
function validateEnumField(spec: JsonObject, key: string, allowed: readonly string[]): FieldError[] {
  const value = textAt(spec, key)
  if (allowed.includes(value)) return []
  const list = allowed.map((allowedValue) => JSON.stringify(allowedValue)).join(', ')
  const message = `Unsupported value: ${JSON.stringify(value)}: supported values: ${list}`
  return [{ reason: 'FieldValueNotSupported', message, field: `spec.${key}` }]
}

const immutableSpecMessage =
  'pod updates may not change fields other than `spec.containers[*].image`,`spec.initContainers[*].image`,`spec.activeDeadlineSeconds`,`spec.tolerations` (only additions to existing tolerations),`spec.terminationGracePeriodSeconds` (allow it to be set to 1 if it was previously negative)'

/**
 * Rejects an update that changes an immutable field of the spec. The mutable fields may change freely: the conditions
 * in parentheses in kube-apiserver's message above are not enforced.
 */
function validateSpecUpdate(spec: JsonObject, oldSpec: JsonObject): FieldError[] {
  const before = withoutMutableFields(oldSpec)
  const after = withoutMutableFields(spec)
  if (deepEqual(before, after)) return []
  const keys = [...new Set([...Object.keys(before), ...Object.keys(after)])].filter(
    (key) => !deepEqual(before[key], after[key]),
  )
  const diff = keys.map(
    (key) => `- ${key}: ${JSON.stringify(before[key] ?? null)}\n+ ${key}: ${JSON.stringify(after[key] ?? null)}`,
  )
  return [forbiddenField('spec', `${immutableSpecMessage}\n${diff.join('\n')}\n`)]
}

function withoutMutableFields(spec: JsonObject): JsonObject {
  const { activeDeadlineSeconds: _a, tolerations: _t, terminationGracePeriodSeconds: _g, ...rest } = copyJson(spec)
  for (const list of ['containers', 'initContainers', 'ephemeralContainers']) {
    for (const container of objectsAt(rest, list)) delete container['image']
  }
  return rest
}

const statusOf = (pod: ApiObject): JsonObject => objectAt(pod, 'status')
const specOf = (pod: ApiObject): JsonObject => objectAt(pod, 'spec')

function readyCell(pod: ApiObject): string {
  const statuses = objectsAt(statusOf(pod), 'containerStatuses')
  const total = objectsAt(specOf(pod), 'containers').length
  if (statuses.length > 0) return `${statuses.filter((container) => container['ready'] === true).length}/${total}`
  // Without container statuses, the Pod's Ready condition counts for all of its containers.
  const isReady = objectsAt(statusOf(pod), 'conditions').some(
    (condition) => condition['type'] === 'Ready' && condition['status'] === 'True',
  )
  return `${isReady ? total : 0}/${total}`
}

function statusCell(pod: ApiObject): string {
  if (pod.metadata.deletionTimestamp !== undefined) return 'Terminating'
  for (const container of objectsAt(statusOf(pod), 'containerStatuses')) {
    const waiting = textAt(objectAt(objectAt(container, 'state'), 'waiting'), 'reason')
    if (waiting !== '') return waiting
  }
  return textAt(statusOf(pod), 'reason') || textAt(statusOf(pod), 'phase')
}

function restartsCell(pod: ApiObject, nowMs: number): string {
  const statuses = objectsAt(statusOf(pod), 'containerStatuses')
  const count = statuses.reduce((sum, container) => sum + (numberAt(container, 'restartCount') ?? 0), 0)
  const finishTimes = statuses
    .map((container) => textAt(objectAt(objectAt(container, 'lastState'), 'terminated'), 'finishedAt'))
    .filter((at) => at !== '')
  const last = finishTimes.sort().at(-1)
  return last === undefined || count === 0 ? String(count) : `${count} (${printAge(last, nowMs)} ago)`
}

/** Creates a column that only `kubectl get -o wide` shows. */
const wideColumn = (name: string, cell: (pod: ApiObject) => string): TableColumn => ({
  name,
  type: 'string',
  priority: 1,
  cell: (pod) => cell(pod) || '<none>',
})

const columns: readonly TableColumn[] = [
  nameColumn,
  { name: 'Ready', type: 'string', cell: readyCell },
  { name: 'Status', type: 'string', cell: statusCell },
  { name: 'Restarts', type: 'string', cell: restartsCell },
  ageColumn,
  wideColumn('IP', (pod) => textAt(statusOf(pod), 'podIP')),
  wideColumn('Node', (pod) => textAt(specOf(pod), 'nodeName')),
  wideColumn('Nominated Node', (pod) => textAt(statusOf(pod), 'nominatedNodeName')),
  wideColumn('Readiness Gates', () => ''),
]

/** Pod (v1). */
export const pod: ApiKind = defineKind({
  kind: 'Pod',
  plural: 'pods',
  shortNames: ['po'],
  categories: ['all'],
  goTypeName: 'core.Pod',
  hasGeneration: true,
  deleteReturnsObject: true,
  subresources: [
    { name: 'binding', verbs: ['create'], responseKind: { group: '', version: 'v1', kind: 'Binding' } },
    { name: 'ephemeralcontainers', verbs: ['get', 'patch', 'update'] },
    { name: 'eviction', verbs: ['create'], responseKind: { group: 'policy', version: 'v1', kind: 'Eviction' } },
    { name: 'log', verbs: ['get'] },
    { name: 'resize', verbs: ['get', 'patch', 'update'] },
    statusSubresource,
  ],
  // The fields that a field selector can use.
  selectableFields: {
    'spec.nodeName': (object) => textAt(specOf(object), 'nodeName'),
    'spec.restartPolicy': (object) => textAt(specOf(object), 'restartPolicy'),
    'spec.schedulerName': (object) => textAt(specOf(object), 'schedulerName'),
    'spec.serviceAccountName': (object) => textAt(specOf(object), 'serviceAccountName'),
    'spec.hostNetwork': (object) => String(specOf(object)['hostNetwork'] === true),
    'status.phase': (object) => textAt(statusOf(object), 'phase'),
    'status.podIP': (object) => textAt(statusOf(object), 'podIP'),
    'status.podIPs': (object) => textAt(objectsAt(statusOf(object), 'podIPs')[0], 'ip'),
    'status.nominatedNodeName': (object) => textAt(statusOf(object), 'nominatedNodeName'),
  },
  columns,
  strategy: {
    prepareCreate,
    prepareUpdate,
    prepareStatus: (object, old) => {
      objectAt(object, 'status')['qosClass'] ??= objectAt(old, 'status')['qosClass']
      syncPodIps(objectAt(object, 'status'))
    },
    setDefaults: setPodDefaults,
    validate: validatePod,
  },
})
