// Decides which object updates advance the SOA serials, for zone-index.ts. The rules match CoreDNS
// (plugin/kubernetes/controller.go), where some updates that change records do not count, and some that change none do.

import { deepEqual } from '@kubewire/kube-model'
import type { ClusterPod, ClusterService, ClusterSlice } from './cluster-objects.ts'

/**
 * The SOA serials of cluster, k8s_external and multi-cluster zones. Each is the Unix time of the last relevant change
 * in seconds, or 0 before the first.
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
  const exposedPortsChanged = after.externalAddresses.length > 0 && !deepEqual(before.ports, after.ports)
  if (exposedPortsChanged || !deepEqual(before.externalAddresses, after.externalAddresses)) advanced.push('external')
  return advanced
}

/** Reports whether an update of a ServiceImport advances the multi-cluster serial. A change of addresses does not. */
export function importAdvancesSerial(before: ClusterService, after: ClusterService): boolean {
  return before.kind !== after.kind || !deepEqual(before.ports, after.ports)
}

/**
 * Reports whether an update of an EndpointSlice advances a serial. It does if the ports, the ready addresses, their
 * hostnames or zones, or the source cluster of an imported slice changed. A different order counts as a change.
 */
export function sliceAdvancesSerial(before: ClusterSlice, after: ClusterSlice): boolean {
  if (before.addresses.length !== after.addresses.length || before.cluster !== after.cluster) return true
  const differs = before.addresses.some(({ address, hostname, zone }, i) => {
    const other = after.addresses[i]
    return address !== other?.address || hostname !== other.hostname || zone !== other.zone
  })
  return differs || !deepEqual(before.ports, after.ports)
}

/** Reports whether an update of a Pod advances the serial. */
export function podAdvancesSerial(before: ClusterPod, after: ClusterPod): boolean {
  return !deepEqual(before.addresses, after.addresses)
}
