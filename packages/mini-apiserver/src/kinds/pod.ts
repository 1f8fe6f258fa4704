// Defines the Pod kind, with what admission adds to a Pod and its initial status. Source: kube-apiserver 1.37
// `pkg/registry/core/pod`. Graceful deletion is in `verbs/delete.ts`.

import {
  type ApiObject,
  copyJson,
  isObject,
  type Json,
  type JsonObject,
  objectAt,
  objectsAt,
  textAt,
} from '@kubewire/kube-model/internal/api'
import { type ApiKind, defineKind, statusSubresource } from './define-kind.ts'
import { podColumns } from './pod-columns.ts'
import { setPodDefaults } from './pod-defaults.ts'
import { validatePod } from './pod-validation.ts'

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

const statusOf = (pod: ApiObject): JsonObject => objectAt(pod, 'status')
const specOf = (pod: ApiObject): JsonObject => objectAt(pod, 'spec')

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
  columns: podColumns,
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
