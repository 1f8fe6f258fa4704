// The in-memory index of cluster objects from which the kubernetes plugin answers DNS queries. Watches update it one
// object at a time. It tells listeners which DNS names each change affects, so that they can evict stored responses.
//
// The index also keeps three SOA serials, each the Unix time of the last relevant change: `internal` for the cluster's
// DNS zones, `external` for those of the k8s_external plugin, and `multicluster` for those of ServiceImports.

import { applyChange, type ChangedNames, type ClusterChange, type IndexState } from './apply-change.ts'
import type { ClusterPod, ClusterService, ClusterSlice } from './cluster-objects.ts'
import { GroupedStore } from './grouped-store.ts'
import type { Serials } from './serials.ts'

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
 * Creates an empty index that is not synced yet. `keepsZones` stores each endpoint's topology zone, which is needed for
 * DNS names that select endpoints by topology zone.
 */
export function createZoneIndex(options: { readonly keepsZones?: boolean } = {}): ZoneIndex {
  // Each `GroupedStore` holds objects by `NAMESPACE/NAME`, and by secondary keys ("groups"):
  // - a Service by each cluster IP (`10.96.4.4`), and by each external address with a prefix (`external 203.0.113.7`);
  // - a slice by its Service (`shop/tea`), and by each of its addresses;
  // - a Pod by each of its addresses.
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
