// A layout decides how Service ports are represented as nftables chains, sets and maps. This is the default layout,
// which is that of upstream kube-proxy: shared verdict maps look up a packet's destination, and send the packet to the
// chains of that Service port.

import { isLoopback } from '../proxy/node-addresses.ts'
import type { ElementGroup, TableLayout } from './layout.ts'
import type { NftOptions } from './nft-options.ts'
import { firewallChain, natParts, sharedElements, type VerdictMapEntry } from './service-chains.ts'
import { nodePortKey, serviceIpKey, staticChains } from './static-chains.ts'
import type { NftMap, NftSet } from './table.ts'

/**
 * kube-proxy's layout. `chains` and `containers` return the chains, sets and maps that exist without any Service. For
 * one Service port, `ownParts` returns the chains and sets that only it uses, and `elementGroups` returns its elements
 * in the shared maps.
 */
export const kubeProxyLayout: TableLayout = {
  chains: staticChains,
  containers: (options) => [...sharedSets(options), ...sharedMaps],
  hasOwnParts: () => true,
  ownParts(port, options) {
    const { chains, sets } = natParts(port, options)
    return { chains: [...chains, ...firewallChain(port, options)], sets }
  },
  elementGroups: (port) => sharedElements(port).map(elementGroupOf),
}

/**
 * Gives a verdict map element an ID, so that conflicts can be resolved. Several Service ports may claim the same key of
 * a map, for example through a shared external IP. Their groups then have the same ID, and only one is installed.
 */
export function elementGroupOf({ map, element }: VerdictMapEntry): ElementGroup {
  return { id: `${map} ${element.key}`, entries: () => [[map, element]] }
}

const keyFieldsOfMaps = [
  ['service-ips', serviceIpKey],
  ['service-nodeports', nodePortKey],
  ['firewall-ips', serviceIpKey],
  ['no-endpoint-services', serviceIpKey],
  ['no-endpoint-nodeports', nodePortKey],
] as const

const sharedMaps: readonly NftMap[] = keyFieldsOfMaps.map(([name, fields]) => ({
  kind: 'map',
  name,
  fields,
  elements: [],
}))

// Returns the sets that exist even without any Service.
function sharedSets({ nodePortAddresses }: NftOptions): readonly NftSet[] {
  const sets: NftSet[] = [
    { kind: 'set', name: 'cluster-ips', fields: ['daddr'], elements: [] },
    { kind: 'set', name: 'hairpin-connections', fields: ['saddr', 'daddr', 'l4proto', 'dport'], elements: [] },
  ]
  // `nodeport-ips` is needed only if NodePorts are limited to certain addresses.
  if (nodePortAddresses.kind === 'all') return sets
  // nftables mode does not serve NodePorts on loopback addresses.
  const addresses = nodePortAddresses.addresses.filter((ip) => !isLoopback(ip)).map((ip) => ip.text)
  return [...sets, { kind: 'set', name: 'nodeport-ips', fields: ['daddr'], elements: addresses.sort() }]
}
