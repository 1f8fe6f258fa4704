// Decides which updates of existing objects advance the SOA serials. Additions and deletions are handled in
// zone-index.ts. The rules are those of CoreDNS (plugin/kubernetes/controller.go), so a serial does not track the
// records exactly. For example, a change of a ServiceImport's addresses alters records but not the serial.

import { deepEqual } from '@kubewire/kube-model'
import type { ClusterPod, ClusterService, ClusterSlice } from './cluster-objects.ts'

/**
 * The SOA serials of the cluster zones (`internal`), the zones of the k8s_external plugin (`external`) and the
 * multi-cluster zones. Each is the Unix time in seconds of the last change that advanced it, or 0 before the first.
 */
export interface Serials {
  internal: number
  external: number
  multicluster: number
}

/** Returns the serials that an update of a Service advances. */
export function serialsAdvancedByService(before: ClusterService, after: ClusterService): readonly (keyof Serials)[] {
  const advanced: (keyof Serials)[] = []
  if (!deepEqual([before.externalName, before.ports], [after.externalName, after.ports])) advanced.push('internal')
  // k8s_external publishes `externalAddresses`: the Service's external IPs and load balancer addresses.
  const exposedPortsChanged = after.externalAddresses.length > 0 && !deepEqual(before.ports, after.ports)
  if (exposedPortsChanged || !deepEqual(before.externalAddresses, after.externalAddresses)) advanced.push('external')
  return advanced
}

/**
 * Reports whether an update of a ServiceImport advances the multi-cluster serial. It does if the ports or the `kind`
 * (cluster IP or headless) changed.
 */
export function importAdvancesSerial(before: ClusterService, after: ClusterService): boolean {
  return before.kind !== after.kind || !deepEqual(before.ports, after.ports)
}

/**
 * Reports whether an update of an EndpointSlice advances the internal serial, or the multi-cluster serial if the slice
 * is imported from another cluster. It does if the ports, the ready addresses, their hostnames or topology zones, or
 * the source cluster changed. A different order counts as a change.
 */
export function sliceAdvancesSerial(before: ClusterSlice, after: ClusterSlice): boolean {
  if (before.addresses.length !== after.addresses.length || before.cluster !== after.cluster) return true
  const differs = before.addresses.some(({ address, hostname, zone }, i) => {
    const other = after.addresses[i]
    return address !== other?.address || hostname !== other.hostname || zone !== other.zone
  })
  return differs || !deepEqual(before.ports, after.ports)
}

/** Reports whether an update of a Pod advances the internal serial. */
export function podAdvancesSerial(before: ClusterPod, after: ClusterPod): boolean {
  return !deepEqual(before.addresses, after.addresses)
}
