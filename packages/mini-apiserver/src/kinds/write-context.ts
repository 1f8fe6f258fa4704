// The server state that a kind's `KindRules` (defaulting, validation and allocation) can use during a create or update.

import type { ApiObject } from '@kubewire/kube-model/internal/api'

/** The pools of cluster IPs and node ports. */
export interface ServicePools {
  /** The IP families of the Service CIDRs, the primary one first. */
  readonly families: readonly ('IPv4' | 'IPv6')[]
  /** Reports whether the address is in one of the Service CIDRs. */
  isInRange(address: string): boolean
  isAddressTaken(address: string): boolean
  /** Returns an unused address. It is reserved only once the Service is stored. */
  freeAddress(family: 'IPv4' | 'IPv6'): string | undefined
  /** Returns the network address of the Service CIDR, which a dry run uses as the cluster IP. */
  rangeAddress(family: 'IPv4' | 'IPv6'): string
  readonly firstPort: number
  readonly lastPort: number
  /** Reports whether a stored Service uses the node port with that protocol. */
  isPortTaken(port: number, protocol: string): boolean
  freePort(exclude: ReadonlySet<number>): number | undefined
}

/** The context of one create or update. */
export interface WriteContext {
  readonly nowMs: number
  /** Returns x with 0 ≤ x < 1. */
  readonly random: () => number
  readonly isDryRun: boolean
  /** Whether cluster IPs and node ports outside the server's ranges are accepted. */
  readonly trustsAddresses: boolean
  /** The name of the requesting user. */
  readonly user: string
  /** Returns the stored objects of a collection, such as `ingressclasses.networking.k8s.io`. */
  readonly list: (resource: string) => readonly ApiObject[]
  readonly pools: ServicePools
}
