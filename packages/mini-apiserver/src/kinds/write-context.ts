// The server state that is passed to the kind-specific steps of a create or update: defaulting, validation and, for a
// Service, the allocation of cluster IPs and node ports.

import type { ApiObject } from '@kubewire/kube-model/internal/api'

/** The pools of cluster IPs and node ports. */
export interface ServicePools {
  /** The IP families of the Service CIDRs, the primary one first. */
  readonly families: readonly ('IPv4' | 'IPv6')[]
  /** Reports whether the address is in one of the Service CIDRs. */
  isInServiceCidr(address: string): boolean
  /** Reports whether a stored Service uses the address. */
  isClusterIpAllocated(address: string): boolean
  /** Returns an unused cluster IP, or `undefined` if there is none. It is reserved only once the Service is stored. */
  findFreeClusterIp(family: 'IPv4' | 'IPv6'): string | undefined
  /** Returns the network address of the Service CIDR, which a dry run uses as the cluster IP. */
  networkAddress(family: 'IPv4' | 'IPv6'): string
  /** Node ports range from `firstNodePort` to `lastNodePort`, inclusive. */
  readonly firstNodePort: number
  readonly lastNodePort: number
  /** Reports whether a stored Service uses the node port with that protocol. */
  isNodePortAllocated(port: number, protocol: string): boolean
  /**
   * Returns a node port that no stored Service uses, or `undefined` if there is none. The port is not reserved, so pass
   * those already chosen for the same Service in `exclude`.
   */
  findFreeNodePort(exclude: ReadonlySet<number>): number | undefined
}

/** The context of one create or update. */
export interface WriteContext {
  readonly nowMs: number
  /** Returns x with 0 ≤ x < 1. */
  readonly random: () => number
  readonly isDryRun: boolean
  /** Whether to accept cluster IPs and node ports outside the server's ranges, as in another cluster's manifests. */
  readonly allowsOutOfRange: boolean
  /** The name of the requesting user. */
  readonly user: string
  /** Returns all stored objects of a resource, such as `ingressclasses.networking.k8s.io`. */
  readonly listStored: (resource: string) => readonly ApiObject[]
  readonly servicePools: ServicePools
}
