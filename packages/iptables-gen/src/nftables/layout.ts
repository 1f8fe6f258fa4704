// The interface of an nftables layout, which decides how Service ports are represented as chains, sets and maps. It is
// implemented by kube-proxy-layout.ts and flat-layout.ts. Building, diffing and loading work the same for both.

import type { PortView } from '../proxy/sections/section.ts'
import type { AnyElement, NewParts, NftContainer } from './changes.ts'
import type { NftOptions } from './nft-options.ts'
import type { NftChain } from './table.ts'

/** An element, with the name of the set or map that it goes into. */
export type ContainerEntry = readonly [container: string, element: AnyElement]

/**
 * The elements that a Service port needs for one address and port, which `id` identifies. If several Services use the
 * same `id`, only the last one's elements are installed.
 */
export interface ElementGroup {
  readonly id: string
  entries(): readonly ContainerEntry[]
}

/**
 * Maps Service ports to chains and elements. `ownParts` returns the chains and sets that belong to one port alone, and
 * `elementGroups` returns its elements in the shared sets and maps.
 */
export interface TableLayout {
  /** Returns the chains that exist without any Service. */
  chains(options: NftOptions): readonly NftChain[]
  /** Returns the sets and maps that exist without any Service. */
  containers(options: NftOptions): readonly NftContainer[]
  /** Reports whether the port may have chains or sets of its own. If not, `ownParts` is not called for it. */
  hasOwnParts(port: PortView): boolean
  ownParts(port: PortView, options: NftOptions): NewParts
  elementGroups(port: PortView, options: NftOptions): readonly ElementGroup[]
}
