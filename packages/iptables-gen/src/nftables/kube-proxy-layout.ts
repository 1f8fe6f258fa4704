// A layout decides how Service ports are represented as nftables chains, sets and maps. This is the default layout,
// which is that of upstream kube-proxy: shared verdict maps look up a packet's destination, and send the packet to the
// chains of that Service port.

import { isLoopback } from '../proxy/node-addresses.ts'
import type { DestinationElementGroup, NftTableLayout } from './layout.ts'
import type { NftOptions } from './nft-options.ts'
import { buildDnatChainsAndSets, buildFirewallChains } from './service-chains.ts'
import { type VerdictMapEntry, verdictMapEntries } from './service-elements.ts'
import { buildNftStaticChains, nodePortKeyFields, serviceIpKeyFields } from './static-chains.ts'
import type { NftSet, NftVerdictMap } from './table.ts'

/** kube-proxy's layout, in which every Service port has chains of its own. */
export const kubeProxyLayout: NftTableLayout = {
  staticChains: buildNftStaticChains,
  sharedSetsAndMaps: (options) => [...sharedSets(options), ...sharedMaps],
  hasPerPortObjects: () => true,
  perPortObjects(port, options) {
    const { chains, sets } = buildDnatChainsAndSets(port, options)
    return { chains: [...chains, ...buildFirewallChains(port, options)], sets }
  },
  elementGroups: (port) => verdictMapEntries(port).map(elementGroupOf),
}

/**
 * Gives a verdict map element an ID, so that conflicts can be resolved. Several Service ports may claim the same key of
 * a map, for example through a shared external IP. Their groups then have the same ID, and only one is installed.
 */
export function elementGroupOf({ map, element }: VerdictMapEntry): DestinationElementGroup {
  return { id: elementGroupId(map, element.key), entries: () => [[map, element]] }
}

/** Returns the ID for a key of one of kube-proxy's verdict maps, such as `service-ips 10.96.0.1 . tcp . 80`. */
export function elementGroupId(map: string, key: string): string {
  return `${map} ${key}`
}

const keyFieldsOfMaps = [
  ['service-ips', serviceIpKeyFields],
  ['service-nodeports', nodePortKeyFields],
  ['firewall-ips', serviceIpKeyFields],
  ['no-endpoint-services', serviceIpKeyFields],
  ['no-endpoint-nodeports', nodePortKeyFields],
] as const

const sharedMaps: readonly NftVerdictMap[] = keyFieldsOfMaps.map(([name, fields]) => ({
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
