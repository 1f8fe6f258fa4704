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
  clusterPod,
  clusterService,
  clusterSlice,
  importedService,
} from './cluster-objects.ts'
import type { WatchedKind } from './cluster-view.ts'
import { GroupedStore } from './grouped-store.ts'
import {
  importAdvancesSerial,
  podAdvancesSerial,
  type Serials,
  serialsAdvancedByService,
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
interface Stores {
  readonly namespaces: Set<string>
  readonly services: GroupedStore<ClusterService>
  readonly slices: GroupedStore<ClusterSlice>
  readonly pods: GroupedStore<ClusterPod>
  readonly imports: GroupedStore<ClusterService>
  readonly importedSlices: GroupedStore<ClusterSlice>
  readonly serials: Serials
  readonly keepsZones: boolean
}

/**
 * Creates an empty index that is not synced yet. `keepsZones` stores each endpoint's topology zone, which is needed for
 * DNS names that select endpoints by topology zone.
 */
export function createZoneIndex(options: { readonly keepsZones?: boolean } = {}): ZoneIndex {
  const stores: Stores = {
    namespaces: new Set(),
    services: new GroupedStore(serviceGroups),
    slices: new GroupedStore(sliceGroups),
    pods: new GroupedStore((pod) => pod.addresses),
    imports: new GroupedStore(() => []),
    importedSlices: new GroupedStore(sliceGroups),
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
      const changed = applyChange(stores, change, Math.floor(nowMs / 1000))
      if (changed !== undefined) notify(changed)
    },
    markSynced() {
      isSynced = true
      notify({ addresses: [], isEverything: true })
    },
    hasSynced: () => isSynced,
    onChange: (listener) => listeners.push(listener),
    serials: stores.serials,
    hasNamespace: (name) => stores.namespaces.has(name),
    namespaceNames: () => stores.namespaces,
    service: (namespace, name) => stores.services.get(`${namespace}/${name}`),
    services: () => stores.services.all(),
    servicesByAddress: (address) => stores.services.group(address),
    servicesByExternalAddress: (address) => stores.services.group(`external ${address}`),
    slices: (namespace, service) => stores.slices.group(`${namespace}/${service}`),
    slicesByAddress: (address) => stores.slices.group(address),
    podsByAddress(address) {
      const pods = stores.pods.group(address)
      return pods.size < 2 ? pods : [...pods].sort((a, b) => Number(a.isTerminating) - Number(b.isTerminating))
    },
    imported: (namespace, name) => stores.imports.get(`${namespace}/${name}`),
    imports: () => stores.imports.all(),
    importedSlices: (namespace, service) => stores.importedSlices.group(`${namespace}/${service}`),
  }
}

function serviceGroups({ addresses, externalAddresses }: ClusterService): string[] {
  // `None` marks a headless Service, and is not an address.
  const clusterIps = addresses.filter((address) => address !== '' && address !== 'None')
  return [...clusterIps, ...externalAddresses.map((address) => `external ${address}`)]
}

function sliceGroups({ namespace, service, addresses }: ClusterSlice): string[] {
  return [`${namespace}/${service}`, ...new Set(addresses.map(({ address }) => address))]
}

/** Applies a change, and returns the names that it affects, or `undefined` if it affects none. */
function applyChange(stores: Stores, change: ClusterChange, nowSeconds: number): ChangedNames | undefined {
  const { kind, name, object } = change
  const { serials, keepsZones } = stores
  const key = `${change.namespace}/${name}`
  switch (kind) {
    case 'Namespace': {
      const existedBefore = stores.namespaces.has(name)
      if (object === undefined) stores.namespaces.delete(name)
      else stores.namespaces.add(name)
      return existedBefore === stores.namespaces.has(name) ? undefined : { addresses: [], isEverything: true }
    }
    case 'Service': {
      const after = object && clusterService(object as Service)
      return updateStore(stores.services, serviceRules, key, after, serials, nowSeconds)
    }
    case 'EndpointSlice': {
      const after = object && clusterSlice(object as EndpointSlice, { isImported: false, keepsZones })
      return updateStore(stores.slices, sliceRules, key, after, serials, nowSeconds)
    }
    // An EndpointSlice of a ServiceImport, which comes from another cluster.
    case 'ImportedSlice': {
      const after = object && clusterSlice(object as EndpointSlice, { isImported: true, keepsZones: false })
      return updateStore(stores.importedSlices, importedSliceRules, key, after, serials, nowSeconds)
    }
    case 'ServiceImport': {
      const after = object && importedService(object as ServiceImport)
      return updateStore(stores.imports, importRules, key, after, serials, nowSeconds)
    }
    case 'Pod':
      return applyPod(stores, key, object as Pod | undefined, nowSeconds)
  }
}

function applyPod(stores: Stores, key: string, object: Pod | undefined, nowSeconds: number): ChangedNames | undefined {
  let after = object && clusterPod(object)
  // COMPAT: a terminating Pod keeps its addresses and labels until it is deleted. A Pod that is already terminating
  // when first seen is never added (CoreDNS plugin/kubernetes/object/pod.go).
  if (after?.isTerminating) {
    const before = stores.pods.get(key)
    if (before === undefined || before.isTerminating) return undefined
    after = { ...before, version: after.version, isTerminating: true }
  }
  return updateStore(stores.pods, podRules, key, after, stores.serials, nowSeconds)
}

/** The Service and the addresses whose DNS names depend on one object. */
type ObjectNames = Pick<ChangedNames, 'service' | 'addresses'>

/** What a change to an object of one kind affects. */
interface KindRules<T> {
  /** Returns the serials that an update advances. */
  readonly serialsAdvancedBy: (before: T, after: T) => readonly (keyof Serials)[]
  readonly namesOf: (value: T) => ObjectNames
}

const serviceRules: KindRules<ClusterService> = { serialsAdvancedBy: serialsAdvancedByService, namesOf: serviceNames }
const sliceRules: KindRules<ClusterSlice> = {
  serialsAdvancedBy: (before, after) => (sliceAdvancesSerial(before, after) ? ['internal'] : []),
  namesOf: sliceNames,
}
const importedSliceRules: KindRules<ClusterSlice> = {
  serialsAdvancedBy: (before, after) => (sliceAdvancesSerial(before, after) ? ['multicluster'] : []),
  namesOf: sliceNames,
}
const importRules: KindRules<ClusterService> = {
  serialsAdvancedBy: (before, after) => (importAdvancesSerial(before, after) ? ['multicluster'] : []),
  namesOf: serviceNames,
}
const podRules: KindRules<ClusterPod> = {
  serialsAdvancedBy: (before, after) => (podAdvancesSerial(before, after) ? ['internal'] : []),
  namesOf: podNames,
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
  { serialsAdvancedBy, namesOf }: KindRules<T>,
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
  return mergeNames([before, after].filter((value) => value !== undefined).map(namesOf))
}

/** Combines the names of an object before and after a change. */
function mergeNames(affected: readonly ObjectNames[]): ChangedNames {
  const services = new Set(affected.map(({ service }) => service))
  const [service] = services
  return {
    ...(service === undefined ? {} : { service }),
    addresses: affected.flatMap(({ addresses }) => addresses),
    // A slice that moved to another Service affects two Services, but `service` can name only one.
    isEverything: services.size > 1,
  }
}

function serviceNames({ namespace, name, addresses, externalAddresses }: ClusterService): ObjectNames {
  return { service: `${namespace}/${name}`, addresses: [...addresses, ...externalAddresses] }
}

function sliceNames({ namespace, service, addresses }: ClusterSlice): ObjectNames {
  return { service: `${namespace}/${service}`, addresses: addresses.map(({ address }) => address) }
}

function podNames({ addresses }: ClusterPod): ObjectNames {
  return { addresses }
}
