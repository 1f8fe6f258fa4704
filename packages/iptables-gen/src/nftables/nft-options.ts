// The generator options that only nftables mode has.

import type { Cidr } from '@kubewire/kube-model'
import type { ProxyOptions } from '../proxy/options.ts'

/**
 * The table layouts. `kube-proxy` has chains for each Service port. `flat` has a fixed number of chains, and stores
 * Services as map elements.
 */
export const nftLayouts = ['kube-proxy', 'flat'] as const

/** One of `nftLayouts`. */
export type NftLayout = (typeof nftLayouts)[number]

/** The options for building an nftables table: those of iptables mode, plus the Service CIDRs and the layout. */
export interface NftOptions extends ProxyOptions {
  /**
   * This IP family's ranges from the ServiceCIDR objects, or empty if none is known. Traffic to unallocated addresses
   * in them is dropped.
   */
  readonly serviceCidrs: readonly Cidr[]
  /** The table layout. The default is `kube-proxy`. */
  readonly layout?: NftLayout
}
