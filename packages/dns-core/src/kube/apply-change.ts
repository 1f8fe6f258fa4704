// Applies one watch event to the index of cluster objects (zone-index.ts) from which the kubernetes plugin answers. It
// stores or deletes the object, and returns the DNS names whose answers may have changed.
//
// It also advances three SOA serials, each the Unix time of the last relevant change: `internal` for the cluster's DNS
// zones, `external` for those of the k8s_external plugin, and `multicluster` for those of ServiceImports.

import type { EndpointSlice, KubeObject, Pod, Service, ServiceImport } from '@kubewire/kube-model'
import {
  type ClusterPod,
  type ClusterService,
  type ClusterSlice,
  toClusterPod,
  toClusterService,
  toClusterSlice,
  toImportedService,
} from './cluster-objects.ts'
import type { WatchedKind } from './cluster-view.ts'
import type { GroupedStore } from './grouped-store.ts'
import {
  podAdvancesSerial,
  type Serials,
  serialsAdvancedByService,
  serviceImportAdvancesSerial,
  sliceAdvancesSerial,
} from './serials.ts'

/** An added, updated or deleted object. `object` is absent for a deletion. */
export interface ClusterChange {
  readonly kind: WatchedKind
  readonly namespace: string
  readonly name: string
  readonly object?: KubeObject
}

/** The DNS names whose answers a change may affect. */
export interface ChangedNames {
  /** The affected Service as `NAMESPACE/NAME`. */
  readonly service?: string
  /** The IP addresses whose names, such as their reverse (PTR) names, are affected. */
  readonly addresses: readonly string[]
  /** Whether any name may be affected, regardless of the other fields. */
  readonly isEverything: boolean
}

/** The contents of an index. Each `GroupedStore` holds objects by `NAMESPACE/NAME`. */
export interface IndexState {
  readonly namespaces: Set<string>
  readonly services: GroupedStore<ClusterService>
  readonly slices: GroupedStore<ClusterSlice>
  readonly pods: GroupedStore<ClusterPod>
  readonly serviceImports: GroupedStore<ClusterService>
  readonly importedSlices: GroupedStore<ClusterSlice>
  readonly serials: Serials
  /** Whether to store each endpoint's topology zone. */
  readonly keepsZones: boolean
}

/** Applies a change, and returns the names that it affects, or `undefined` if it affects none. */
export function applyChange(state: IndexState, change: ClusterChange, nowSeconds: number): ChangedNames | undefined {
  const { kind, name, object } = change
  const { serials, keepsZones } = state
  const key = `${change.namespace}/${name}`
  switch (kind) {
    case 'Namespace': {
      const existedBefore = state.namespaces.has(name)
      if (object === undefined) state.namespaces.delete(name)
      else state.namespaces.add(name)
      return existedBefore === state.namespaces.has(name) ? undefined : { addresses: [], isEverything: true }
    }
    case 'Service': {
      const after = object && toClusterService(object as Service)
      return updateStore(state.services, serviceRules, key, after, serials, nowSeconds)
    }
    case 'EndpointSlice': {
      const after = object && toClusterSlice(object as EndpointSlice, { isImported: false, keepsZones })
      return updateStore(state.slices, sliceRules, key, after, serials, nowSeconds)
    }
    // An EndpointSlice of a ServiceImport, which comes from another cluster.
    case 'ImportedSlice': {
      const after = object && toClusterSlice(object as EndpointSlice, { isImported: true, keepsZones: false })
      return updateStore(state.importedSlices, importedSliceRules, key, after, serials, nowSeconds)
    }
    case 'ServiceImport': {
      const after = object && toImportedService(object as ServiceImport)
      return updateStore(state.serviceImports, serviceImportRules, key, after, serials, nowSeconds)
    }
    case 'Pod':
      return applyPod(state, key, object as Pod | undefined, nowSeconds)
  }
}

function applyPod(
  state: IndexState,
  key: string,
  object: Pod | undefined,
  nowSeconds: number,
): ChangedNames | undefined {
  let after = object && toClusterPod(object)
  // COMPAT: a terminating Pod keeps its addresses and labels until it is deleted. A Pod that is already terminating
  // when first seen is never added (CoreDNS plugin/kubernetes/object/pod.go).
  if (after?.isTerminating) {
    const before = state.pods.get(key)
    if (before === undefined || before.isTerminating) return undefined
    after = { ...before, version: after.version, isTerminating: true }
  }
  return updateStore(state.pods, podRules, key, after, state.serials, nowSeconds)
}

/** The Service and the addresses whose DNS names depend on one object. */
type AffectedNames = Pick<ChangedNames, 'service' | 'addresses'>

/** What a change to an object of one kind affects. */
interface ChangeRules<T> {
  /** Returns the serials that an update advances. */
  readonly serialsAdvancedBy: (before: T, after: T) => readonly (keyof Serials)[]
  readonly affectedNamesOf: (value: T) => AffectedNames
}

const serviceRules: ChangeRules<ClusterService> = {
  serialsAdvancedBy: serialsAdvancedByService,
  affectedNamesOf: namesAffectedByService,
}
const sliceRules: ChangeRules<ClusterSlice> = {
  serialsAdvancedBy: (before, after) => (sliceAdvancesSerial(before, after) ? ['internal'] : []),
  affectedNamesOf: namesAffectedBySlice,
}
const importedSliceRules: ChangeRules<ClusterSlice> = {
  serialsAdvancedBy: (before, after) => (sliceAdvancesSerial(before, after) ? ['multicluster'] : []),
  affectedNamesOf: namesAffectedBySlice,
}
const serviceImportRules: ChangeRules<ClusterService> = {
  serialsAdvancedBy: (before, after) => (serviceImportAdvancesSerial(before, after) ? ['multicluster'] : []),
  affectedNamesOf: namesAffectedByService,
}
const podRules: ChangeRules<ClusterPod> = {
  serialsAdvancedBy: (before, after) => (podAdvancesSerial(before, after) ? ['internal'] : []),
  affectedNamesOf: namesAffectedByPod,
}

/**
 * Stores `after` under `key`, or deletes the key if `after` is `undefined`. Returns the affected names, or `undefined`
 * if nothing changed.
 *
 * It also sets SOA serials to `nowSeconds`. Adding or deleting an object of any kind sets only the `internal` serial.
 * Updating an object sets the serials that `serialsAdvancedBy` returns.
 */
function updateStore<T extends { readonly version: string }>(
  store: GroupedStore<T>,
  { serialsAdvancedBy, affectedNamesOf }: ChangeRules<T>,
  key: string,
  after: T | undefined,
  serials: Serials,
  nowSeconds: number,
): ChangedNames | undefined {
  const before = store.get(key)
  if (before === undefined && after === undefined) return undefined
  if (before !== undefined && after !== undefined) {
    // The same resourceVersion means the same object. Objects read from files may have no version.
    if (before.version !== '' && before.version === after.version) return undefined
    for (const serial of serialsAdvancedBy(before, after)) serials[serial] = nowSeconds
  } else serials.internal = nowSeconds
  store.set(key, after)
  return mergeNames([before, after].filter((value) => value !== undefined).map(affectedNamesOf))
}

/** Combines the names of an object before and after a change. */
function mergeNames(affected: readonly AffectedNames[]): ChangedNames {
  const services = new Set(affected.map(({ service }) => service))
  const [service] = services
  return {
    ...(service === undefined ? {} : { service }),
    addresses: affected.flatMap(({ addresses }) => addresses),
    // A slice that moved to another Service affects two Services, but `service` can name only one.
    isEverything: services.size > 1,
  }
}

function namesAffectedByService({ namespace, name, addresses, externalAddresses }: ClusterService): AffectedNames {
  return { service: `${namespace}/${name}`, addresses: [...addresses, ...externalAddresses] }
}

function namesAffectedBySlice({ namespace, service, addresses }: ClusterSlice): AffectedNames {
  return { service: `${namespace}/${service}`, addresses: addresses.map(({ address }) => address) }
}

function namesAffectedByPod({ addresses }: ClusterPod): AffectedNames {
  return { addresses }
}
