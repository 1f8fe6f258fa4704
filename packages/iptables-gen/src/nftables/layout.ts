// The interface of an nftables layout, which decides how Service ports are represented as chains, sets and maps. There
// are two layouts: kube-proxy-layout.ts gives each port its own chains, as upstream kube-proxy does, and flat-layout.ts
// represents most ports only as elements of shared sets and maps.

import type { PortView } from '../proxy/sections/section.ts'
import type { NftChainsAndSets, NftSetOrMap, NftSetOrMapElement } from './changes.ts'
import type { NftOptions } from './nft-options.ts'
import type { NftChain } from './table.ts'

/** An element, with the name of the set or map that it goes into. */
export type SetOrMapEntry = readonly [setOrMapName: string, element: NftSetOrMapElement]

/**
 * The set and map elements that a Service port needs for one destination, such as 10.96.0.1 TCP 80, which `id`
 * identifies. If several ports produce the same `id`, only the elements of the last port in the table are installed.
 */
export interface DestinationElementGroup {
  readonly id: string
  entries(): readonly SetOrMapEntry[]
}

/** Maps Service ports to chains, sets and elements. A `PortView` is one Service port with its endpoints. */
export interface NftTableLayout {
  /** Returns the chains that exist without any Service. */
  staticChains(options: NftOptions): readonly NftChain[]
  /** Returns the sets and maps that exist without any Service. */
  sharedSetsAndMaps(options: NftOptions): readonly NftSetOrMap[]
  /** Reports whether the port may have chains or sets of its own. If not, `perPortObjects` is not called for it. */
  hasPerPortObjects(port: PortView): boolean
  /** Returns the chains and sets that belong to this port alone. */
  perPortObjects(port: PortView, options: NftOptions): NftChainsAndSets
  /** Returns the port's elements in the sets and maps that all Services share. */
  elementGroups(port: PortView, options: NftOptions): readonly DestinationElementGroup[]
}
