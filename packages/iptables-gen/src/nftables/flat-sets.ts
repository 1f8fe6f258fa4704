// Names and declares the nftables sets and maps that `--nftables-layout flat` adds to kube-proxy's. In this layout, all
// Services share the same rules, which look up a packet's destination (a Service IP and port, or a NodePort) in these
// sets and maps. flat-layout.ts generates the elements, and flat-static-chains.ts the rules.
//
// The N endpoints of a destination are stored in a map under the numbers 0 to N-1 ("slots"). Its "size class" tells the
// rules roughly how large N is: class 0 is 5 to 16 endpoints, and each further class doubles the limit.

import type { NftSetOrMap } from './changes.ts'
import { sizeClassBits } from './flat-ladder.ts'
import { nodePortKeyFields, serviceIpKeyFields } from './static-chains.ts'
import type { NftSet, PacketField } from './table.ts'

/** How a packet addresses a Service: by IP and port, or by NodePort. */
export type NftDestinationKind = 'ips' | 'nodeports'

/**
 * A group of endpoints to choose from. `local` serves external traffic under `externalTrafficPolicy: Local`, and
 * `endpoints` serves all other traffic.
 */
export type NftEndpointPool = 'endpoints' | 'local'

export const destinationKinds: readonly NftDestinationKind[] = ['ips', 'nodeports']
export const pools: readonly NftEndpointPool[] = ['endpoints', 'local']
// nft 1.0.6 cannot use `meta l4proto` in the key of a DNAT map or an interval set, so each protocol has its own.
export const protocols: readonly string[] = ['tcp', 'udp', 'sctp']
/**
 * The ways in which a destination can be handled, each with its own set of destinations. `external` and
 * `external-local` are for external traffic under the Cluster and the Local policy, and `rejected` is for a destination
 * without endpoints.
 */
export const trafficHandlings = ['external', 'external-local', 'rejected'] as const
/** The packet fields that identify a destination in a set. */
export const keyFields: Readonly<Record<NftDestinationKind, readonly PacketField[]>> = {
  ips: serviceIpKeyFields,
  nodeports: nodePortKeyFields,
}
/** Like `keyFields`, without the protocol, for the endpoint maps. A slot number completes the key. */
export const endpointMapKeyFields = { ips: ['daddr', 'dport'], nodeports: ['dport'] } as const

/** Returns the name of the set of destinations that are handled in this way, such as `flat/rejected-ips`. */
export function handlingSetName(
  handling: (typeof trafficHandlings)[number],
  destinationKind: NftDestinationKind,
): string {
  return `flat/${handling}-${destinationKind}`
}

/**
 * Returns the name of the set of destinations that have a size class in this pool. A destination with at most four
 * endpoints has no class. With `bit` (1, 2, 4 or 8), the set contains only the destinations
 * whose class number has that bit set.
 */
export function sizeClassSetName(pool: NftEndpointPool, destinationKind: NftDestinationKind, bit?: number): string {
  return `flat/size-${pool}-${destinationKind}${bit === undefined ? '' : `-${bit}`}`
}

/** Returns the name of the map from a destination and slot number to an endpoint. */
export function endpointMapName(pool: NftEndpointPool, destinationKind: NftDestinationKind, protocol: string): string {
  return `flat/${pool}-${destinationKind}-${protocol}`
}

/** The name of the set of destinations that have `loadBalancerSourceRanges`. */
export const sourceRestrictedSetName = 'flat/restricted-ips'

/** Returns the name of the set that holds the allowed source ranges of those destinations. */
export function sourceRangeSetName(protocol: string): string {
  return `flat/source-ranges-${protocol}`
}

/** Returns the sets and maps that the flat layout adds to kube-proxy's. */
export function buildFlatSetsAndMaps(): readonly NftSetOrMap[] {
  const set = (name: string, fields: readonly PacketField[]): NftSet => ({ kind: 'set', name, fields, elements: [] })
  const setsAndMaps: NftSetOrMap[] = [set(sourceRestrictedSetName, serviceIpKeyFields)]
  for (const protocol of protocols)
    setsAndMaps.push({ ...set(sourceRangeSetName(protocol), ['daddr', 'dport', 'saddr']), hasRanges: true })
  for (const destinationKind of destinationKinds) {
    for (const handling of trafficHandlings)
      setsAndMaps.push(set(handlingSetName(handling, destinationKind), keyFields[destinationKind]))
    for (const pool of pools) {
      setsAndMaps.push(set(sizeClassSetName(pool, destinationKind), keyFields[destinationKind]))
      for (const bit of sizeClassBits)
        setsAndMaps.push(set(sizeClassSetName(pool, destinationKind, bit), keyFields[destinationKind]))
      for (const protocol of protocols) {
        const name = endpointMapName(pool, destinationKind, protocol)
        setsAndMaps.push({ kind: 'map', name, protocol, fields: endpointMapKeyFields[destinationKind], elements: [] })
      }
    }
  }
  return setsAndMaps
}
