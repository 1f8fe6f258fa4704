// The interface of an nftables layout, which decides how Service ports are represented as chains, sets and maps. There
// are two layouts: kube-proxy-layout.ts gives each port its own chains, as upstream kube-proxy does, and flat-layout.ts
// represents most ports only as elements of shared sets and maps. A "container" is an nftables set or map.

import type { PortView } from '../proxy/sections/section.ts'
import type { AnyElement, NewParts, NftContainer } from './changes.ts'
import type { NftOptions } from './nft-options.ts'
import type { NftChain } from './table.ts'

/** An element, with the name of the set or map that it goes into. */
export type ContainerEntry = readonly [container: string, element: AnyElement]

/**
 * The set and map elements that a Service port needs for one destination, such as 10.96.0.1 TCP 80, which `id`
 * identifies. If several ports produce the same `id`, only the elements of the last port in the table are installed.
 */
export interface ElementGroup {
  readonly id: string
  entries(): readonly ContainerEntry[]
}

/** Maps Service ports to chains, sets and elements. A `PortView` is one Service port with its endpoints. */
export interface TableLayout {
  /** Returns the chains that exist without any Service. */
  chains(options: NftOptions): readonly NftChain[]
  /** Returns the sets and maps that exist without any Service. */
  containers(options: NftOptions): readonly NftContainer[]
  /** Reports whether the port may have chains or sets of its own. If not, `ownParts` is not called for it. */
  hasOwnParts(port: PortView): boolean
  /** Returns the chains and sets that belong to this port alone. */
  ownParts(port: PortView, options: NftOptions): NewParts
  /** Returns the port's elements in the sets and maps that all Services share. */
  elementGroups(port: PortView, options: NftOptions): readonly ElementGroup[]
}
