// The EndpointSlice controller, which mini-apiserver runs in place of kube-controller-manager's. It updates the slices
// of a Service when the Service or a Pod that it selects changes. It ignores slices that it does not manage, and
// creates none for a Service that selects no Pods and has no slices yet, so hand-written slices work unchanged.

import { deepEqual, zoneLabel } from '@kubewire/kube-model'
import { type ApiObject, type JsonObject, objectAt, storageKeyOf } from '@kubewire/kube-model/internal/api'
import type { ServerState } from '../server-state.ts'
import { createObject } from '../verbs/create.ts'
import { updateObject } from '../verbs/update.ts'
import { createLabelIndex, type LabelIndex } from './label-index.ts'
import {
  controllerName,
  type DesiredSlice,
  hasManagedSlices,
  managedByLabel,
  planSlices,
  serviceNameLabel,
  sliceLabels,
} from './plan-slices.ts'
import { createSelectorIndex, type SelectorIndex, serviceSelector } from './selector-index.ts'

/** After processing this many Pods, the controller yields so that requests can be served. */
const podsPerTurn: number = 200

/** Starts the controller and returns a function that stops it. */
export function runEndpointSliceController(state: ServerState): () => void {
  const { storage, clock } = state
  const services = storage.collection('services')
  const pods = storage.collection('pods')
  const slices = storage.collection('endpointslices.discovery.k8s.io')
  const indexes: Indexes = { selectors: createSelectorIndex(), pods: createLabelIndex(), slices: createLabelIndex() }
  // The keys (`namespace/name`) of the Services that need reconciling.
  const dirtyServiceKeys = new Set<string>()
  let cancelTimer: (() => void) | undefined
  const schedule = (): void => {
    if (dirtyServiceKeys.size === 0) return
    cancelTimer ??= clock.after(0, () => {
      cancelTimer = undefined
      let podCount = 0
      for (const key of dirtyServiceKeys) {
        dirtyServiceKeys.delete(key)
        podCount += reconcile(state, indexes, key)
        if (podCount >= podsPerTurn) break
      }
      schedule()
    })
  }
  const markDirty = (keys: Iterable<string>): void => {
    for (const key of keys) dirtyServiceKeys.add(key)
    schedule()
  }
  // Rebuilds the indexes and reconciles every Service. It runs at startup and after the storage is rolled back, as by a
  // simulated etcd restore.
  const rebuildIndexes = (): void => {
    for (const index of Object.values(indexes)) index.clear()
    for (const pod of pods.list()) indexes.pods.replace(undefined, pod)
    for (const slice of slices.list()) indexes.slices.replace(undefined, slice)
    for (const service of services.list()) indexes.selectors.replace(undefined, service)
    markDirty(services.list().map(storageKeyOf))
  }
  rebuildIndexes()
  const stops = [
    services.subscribe(({ key, before, after }) => {
      indexes.selectors.replace(before, after)
      markDirty([key])
    }),
    pods.subscribe(({ before, after }) => {
      indexes.pods.replace(before, after)
      for (const pod of [before, after]) if (pod) markDirty(indexes.selectors.findServicesSelecting(pod))
    }),
    slices.subscribe(({ before, after }) => indexes.slices.replace(before, after)),
    storage.onRollBack(rebuildIndexes),
  ]
  return () => {
    cancelTimer?.()
    for (const stop of stops) stop()
  }
}

/** The controller's indexes. Each is updated with `replace(before, after)` when an object changes. */
interface Indexes {
  /** Finds the Services that select a Pod. */
  readonly selectors: SelectorIndex
  readonly pods: LabelIndex
  readonly slices: LabelIndex
}

/** Updates the slices of one Service. Returns the number of Pods that it processed. */
function reconcile(state: ServerState, { pods, slices }: Indexes, key: string): number {
  const { storage } = state
  const [namespace = '', name = ''] = key.split('/')
  const service = storage.collection('services').get(key)
  const existingSlices = slices.findByLabels(namespace, { [serviceNameLabel]: name, [managedByLabel]: controllerName })
  const remove = (removed: readonly ApiObject[]): void => {
    for (const slice of removed) storage.remove('endpointslices.discovery.k8s.io', storageKeyOf(slice))
  }
  // A Service that is deleted, has no selector or is of type ExternalName must not have managed slices.
  if (!service || !hasManagedSlices(service)) {
    remove(existingSlices)
    return 0
  }
  const selectedPods = pods.findByLabels(namespace, serviceSelector(service))
  if (selectedPods.length === 0 && existingSlices.length === 0) return 0
  const zoneOf = (node: string) => storage.collection('nodes').get(node)?.metadata.labels?.[zoneLabel]
  const { desiredSlices, slicesToDelete } = planSlices(service, selectedPods, existingSlices, zoneOf)
  for (const slice of desiredSlices) writeSlice(state, service, slice)
  remove(slicesToDelete)
  return selectedPods.length
}

// Reports whether the stored slice is up to date. This is much cheaper than an update that changes nothing.
function isUpToDate(service: ApiObject, { ports, endpoints, existingSlice }: DesiredSlice): boolean {
  return (
    existingSlice !== undefined &&
    deepEqual(existingSlice['endpoints'] ?? [], endpoints) &&
    deepEqual(existingSlice['ports'] ?? [], ports) &&
    deepEqual(existingSlice.metadata.labels, sliceLabels(service)) &&
    existingSlice.metadata.ownerReferences?.[0]?.['uid'] === service.metadata.uid
  )
}

/** Creates or updates a slice through the same code as an API request, so that it is defaulted and validated. */
function writeSlice(state: ServerState, service: ApiObject, desired: DesiredSlice): void {
  if (isUpToDate(service, desired)) return
  const { existingSlice } = desired
  const kind = state.kinds.findByResource('discovery.k8s.io', 'v1', 'endpointslices')
  if (!kind) return
  const { namespace = '', name = '', uid = '' } = service.metadata
  const request = {
    namespace,
    name: existingSlice?.metadata.name ?? '',
    user: 'system:serviceaccount:kube-system:endpointslice-controller',
    fieldManager: 'kube-controller-manager',
    isDryRun: false,
  }
  const owner: JsonObject = { apiVersion: 'v1', kind: 'Service', name, uid, controller: true, blockOwnerDeletion: true }
  const raw: JsonObject = {
    kind: kind.kind,
    apiVersion: 'discovery.k8s.io/v1',
    metadata: {
      ...(existingSlice ? { name: existingSlice.metadata.name } : { generateName: `${name}-` }),
      namespace,
      labels: sliceLabels(service),
      ownerReferences: [owner],
    },
    addressType: desired.addressType,
    endpoints: [...desired.endpoints],
    ports: [...desired.ports],
  }
  const object = { kind: kind.kind, apiVersion: 'discovery.k8s.io/v1', ...kind.decode(raw).object }
  // `object` has no resourceVersion. `isPatch` marks the update as one that may omit it.
  if (existingSlice) updateObject(state, kind, existingSlice, object, request, { subresource: '', isPatch: true })
  else if (isNamespaceActive(state, namespace)) createObject(state, kind, object, request)
}

function isNamespaceActive(state: ServerState, namespace: string): boolean {
  const found = state.storage.collection('namespaces').get(namespace)
  return found !== undefined && objectAt(found, 'status')['phase'] !== 'Terminating'
}
