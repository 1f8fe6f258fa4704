// The default nftables layout, which is that of upstream kube-proxy: verdict maps dispatch to a set of chains for each
// Service port. Used by build-table.ts, and extended by the flat layout.

import { isLoopback } from '../proxy/node-addresses.ts'
import type { ElementGroup, TableLayout } from './layout.ts'
import type { NftOptions } from './nft-options.ts'
import { firewallChain, natParts, sharedElements, type VerdictMapEntry } from './service-chains.ts'
import { nodePortKey, serviceIpKey, staticChains } from './static-chains.ts'
import type { NftMap, NftSet } from './table.ts'

/**
 * kube-proxy's layout. `containers` returns the shared sets and maps. For one Service port, `ownParts` returns the
 * chains and sets that only it uses, and `elementGroups` its elements in the shared maps.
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
 * Wraps a verdict map element in an `ElementGroup` whose ID is the map's name and the element's key. If several Service
 * ports use the same ID, only one element is installed.
 */
export function elementGroupOf({ map, element }: VerdictMapEntry): ElementGroup {
  return { id: `${map} ${element.key}`, entries: () => [[map, element]] }
}

const mapNames = [
  ['service-ips', serviceIpKey],
  ['service-nodeports', nodePortKey],
  ['firewall-ips', serviceIpKey],
  ['no-endpoint-services', serviceIpKey],
  ['no-endpoint-nodeports', nodePortKey],
] as const

const sharedMaps: readonly NftMap[] = mapNames.map(([name, fields]) => ({ kind: 'map', name, fields, elements: [] }))

// Returns the sets that exist even without any Service.
function sharedSets({ nodePortAddresses }: NftOptions): readonly NftSet[] {
  const sets: NftSet[] = [
    { kind: 'set', name: 'cluster-ips', fields: ['daddr'], elements: [] },
    { kind: 'set', name: 'hairpin-connections', fields: ['saddr', 'daddr', 'l4proto', 'dport'], elements: [] },
  ]
  if (nodePortAddresses.kind === 'all') return sets
  // nftables mode does not serve NodePorts on loopback addresses.
  const addresses = nodePortAddresses.addresses.filter((ip) => !isLoopback(ip)).map((ip) => ip.text)
  return [...sets, { kind: 'set', name: 'nodeport-ips', fields: ['daddr'], elements: addresses.sort() }]
}
