// Generates the content of the nftables table from Service ports, for build-table.ts and table-changes.ts. A `PortView`
// is one Service port with its endpoints. The content is of two kinds:
//
// - The shared part: the static chains, and the sets and maps to which all ports add elements, such as `service-ips`.
// - Per-port objects: the chains of one port, such as `service-…`, and its session affinity sets.

import type { PortView } from '../proxy/sections/section.ts'
import { isEndpointMap, type NftChainsAndSets, type NftSetOrMap, type NftSetOrMapElement } from './changes.ts'
import { flatLayout } from './flat-layout.ts'
import { kubeProxyLayout } from './kube-proxy-layout.ts'
import type { DestinationElementGroup, NftTableLayout, SetOrMapEntry } from './layout.ts'
import type { NftOptions } from './nft-options.ts'
import { sharedSetMembers } from './service-elements.ts'
import type { NftTable, NftVerdictMap } from './table.ts'

/** Returns the implementation of `--nftables-layout`. */
export function layoutOf({ layout }: NftOptions): NftTableLayout {
  return layout === 'flat' ? flatLayout : kubeProxyLayout
}

/**
 * Builds the shared part of the table: the static chains, and the sets and maps with the elements of all ports. A
 * caller can pass memoized versions of `layout` and `setMembersOf`.
 */
export function buildSharedPart(
  ports: readonly PortView[],
  options: NftOptions,
  layout: NftTableLayout = layoutOf(options),
  setMembersOf: typeof sharedSetMembers = sharedSetMembers,
): Required<NftTable> {
  const elementsByName = collectSharedElements(ports, options, layout, setMembersOf)
  const containers = layout.sharedSetsAndMaps(options).map((container) => {
    // A set or map to which no port adds anything keeps the elements that the layout gave it.
    const elements = elementsByName.get(container.name) ?? container.elements
    return {
      ...container,
      elements: container.kind === 'set' ? [...new Set(elements)].sort() : elements,
    } as NftSetOrMap
  })
  return {
    family: options.family,
    chains: byName(layout.staticChains(options)),
    sets: byName(containers.filter((container) => container.kind === 'set')),
    maps: byName(
      containers.filter(
        (container): container is NftVerdictMap => container.kind === 'map' && !isEndpointMap(container),
      ),
    ),
    endpointMaps: byName(containers.filter(isEndpointMap)),
  }
}

/** Returns the elements that the ports add to each shared set or map. A set's list may contain duplicates. */
function collectSharedElements(
  ports: readonly PortView[],
  options: NftOptions,
  layout: NftTableLayout,
  setMembersOf: typeof sharedSetMembers,
): ReadonlyMap<string, NftSetOrMapElement[]> {
  const groups = new Map<string, DestinationElementGroup>()
  // A group has the elements for one destination, such as 10.96.0.1 TCP 80. If several ports use the same destination,
  // their groups have the same ID, and the last one wins.
  for (const port of ports) for (const group of layout.elementGroups(port, options)) groups.set(group.id, group)
  const elementsByName = new Map<string, NftSetOrMapElement[]>()
  for (const group of groups.values()) appendBySetOrMap(elementsByName, group.entries())
  // The members of the sets `cluster-ips` and `hairpin-connections` belong to no group, because several ports may add
  // the same one.
  for (const port of ports) appendBySetOrMap(elementsByName, setMembersOf(port))
  return elementsByName
}

/** Appends each element to the list under the name of its set or map. */
export function appendBySetOrMap(
  elementsByName: Map<string, NftSetOrMapElement[]>,
  entries: readonly SetOrMapEntry[],
): void {
  for (const [name, element] of entries) {
    const elements = elementsByName.get(name)
    if (elements === undefined) elementsByName.set(name, [element])
    else elements.push(element)
  }
}

/** Adds each port's own chains and affinity sets to the shared part of the table. */
export function withPerPortObjects(
  sharedPart: NftTable,
  ports: readonly PortView[],
  options: NftOptions,
  layout?: NftTableLayout,
): NftTable {
  const { chains, sets } = buildPerPortObjects(ports, options, layout)
  return {
    ...sharedPart,
    chains: byName([...sharedPart.chains.values(), ...chains]),
    sets: byName([...sharedPart.sets.values(), ...sets]),
  }
}

export function byName<T extends { readonly name: string }>(list: readonly T[]): ReadonlyMap<string, T> {
  return new Map(list.map((item) => [item.name, item]))
}

/** Generates the chains and sets that belong to these ports alone. */
export function buildPerPortObjects(
  ports: readonly PortView[],
  options: NftOptions,
  layout: NftTableLayout = layoutOf(options),
): NftChainsAndSets {
  const parts = ports.filter(layout.hasPerPortObjects).map((port) => layout.perPortObjects(port, options))
  return { chains: parts.flatMap((part) => part.chains), sets: parts.flatMap((part) => part.sets) }
}

/** Like `buildPerPortObjects`, but generates nothing until the result is called. */
export function lazyPerPortObjects(ports: readonly PortView[], options: NftOptions): () => NftChainsAndSets {
  return () => buildPerPortObjects(ports, options)
}
