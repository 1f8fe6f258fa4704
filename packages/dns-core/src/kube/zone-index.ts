// The in-memory index of cluster objects from which the kubernetes plugin answers DNS queries. Watches update it one
// object at a time. It tells listeners which DNS names each change affects, so that they can evict stored responses.
//
// The index also keeps three SOA serials, each the Unix time of the last relevant change: `internal` for the cluster's
// DNS zones, `external` for those of the k8s_external plugin, and `multicluster` for those of ServiceImports.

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
import { GroupedStore } from './grouped-store.ts'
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

/** The cluster's Services, endpoints, Pods and Namespaces, indexed for DNS lookups. */
export interface ZoneIndex {
  /** Applies a watch event. `nowMs` is the Unix time in milliseconds, from which the SOA serials are set. */
  apply(change: ClusterChange, nowMs: number): void
  /** Records that all initial lists have been applied. */
  markSynced(): void
  hasSynced(): boolean
  onChange(listener: (changed: ChangedNames) => void): void
  readonly serials: Readonly<Serials>
  hasNamespace(name: string): boolean
  namespaceNames(): Iterable<string>
  service(namespace: string, name: string): ClusterService | undefined
  services(): Iterable<ClusterService>
  servicesByAddress(address: string): Iterable<ClusterService>
  servicesByExternalAddress(address: string): Iterable<ClusterService>
  slices(namespace: string, service: string): Iterable<ClusterSlice>
  slicesByAddress(address: string): Iterable<ClusterSlice>
  /** Terminating Pods come last, because their address may already belong to a new Pod. */
  podsByAddress(address: string): Iterable<ClusterPod>
  /** Returns a ServiceImport, which represents a multi-cluster Service. */
  imported(namespace: string, name: string): ClusterService | undefined
  imports(): Iterable<ClusterService>
  /** Returns the EndpointSlices of a ServiceImport. */
  importedSlices(namespace: string, service: string): Iterable<ClusterSlice>
}

/**
 * The state of an index. Each `GroupedStore` holds objects by `NAMESPACE/NAME`, and by secondary keys ("groups"):
 * - a Service by each cluster IP (`10.96.4.4`), and by each external address with a prefix (`external 203.0.113.7`);
 * - a slice by its Service (`shop/tea`), and by each of its addresses;
 * - a Pod by each of its addresses.
 */
interface IndexState {
  readonly namespaces: Set<string>
  readonly services: GroupedStore<ClusterService>
  readonly slices: GroupedStore<ClusterSlice>
  readonly pods: GroupedStore<ClusterPod>
  readonly serviceImports: GroupedStore<ClusterService>
  readonly importedSlices: GroupedStore<ClusterSlice>
  readonly serials: Serials
  readonly keepsZones: boolean
}

/**
 * Creates an empty index that is not synced yet. `keepsZones` stores each endpoint's topology zone, which is needed for
 * DNS names that select endpoints by topology zone.
 */
export function createZoneIndex(options: { readonly keepsZones?: boolean } = {}): ZoneIndex {
  const state: IndexState = {
    namespaces: new Set(),
    services: new GroupedStore(serviceGroupKeys),
    slices: new GroupedStore(sliceGroupKeys),
    pods: new GroupedStore((pod) => pod.addresses),
    serviceImports: new GroupedStore(() => []),
    importedSlices: new GroupedStore(sliceGroupKeys),
    serials: { internal: 0, external: 0, multicluster: 0 },
    keepsZones: options.keepsZones ?? false,
  }
  const listeners: ((changed: ChangedNames) => void)[] = []
  let isSynced = false
  const notify = (changed: ChangedNames): void => {
    for (const listener of listeners) listener(changed)
  }
  return {
    apply(change, nowMs) {
      const changed = applyChange(state, change, Math.floor(nowMs / 1000))
      if (changed !== undefined) notify(changed)
    },
    markSynced() {
      isSynced = true
      notify({ addresses: [], isEverything: true })
    },
    hasSynced: () => isSynced,
    onChange: (listener) => listeners.push(listener),
    serials: state.serials,
    hasNamespace: (name) => state.namespaces.has(name),
    namespaceNames: () => state.namespaces,
    service: (namespace, name) => state.services.get(`${namespace}/${name}`),
    services: () => state.services.all(),
    servicesByAddress: (address) => state.services.group(address),
    servicesByExternalAddress: (address) => state.services.group(`external ${address}`),
    slices: (namespace, service) => state.slices.group(`${namespace}/${service}`),
    slicesByAddress: (address) => state.slices.group(address),
    podsByAddress(address) {
      const pods = state.pods.group(address)
      return pods.size < 2 ? pods : [...pods].sort((a, b) => Number(a.isTerminating) - Number(b.isTerminating))
    },
    imported: (namespace, name) => state.serviceImports.get(`${namespace}/${name}`),
    imports: () => state.serviceImports.all(),
    importedSlices: (namespace, service) => state.importedSlices.group(`${namespace}/${service}`),
  }
}

function serviceGroupKeys({ addresses, externalAddresses }: ClusterService): string[] {
  // `None` marks a headless Service, and is not an address.
  const clusterIps = addresses.filter((address) => address !== '' && address !== 'None')
  return [...clusterIps, ...externalAddresses.map((address) => `external ${address}`)]
}

function sliceGroupKeys({ namespace, service, addresses }: ClusterSlice): string[] {
  return [`${namespace}/${service}`, ...new Set(addresses.map(({ address }) => address))]
}

/** Applies a change, and returns the names that it affects, or `undefined` if it affects none. */
function applyChange(state: IndexState, change: ClusterChange, nowSeconds: number): ChangedNames | undefined {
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
