// The chains, sets and maps that all Services share with `--nftables-layout flat`. In this layout, a Service port
// without session affinity has no chains of its own, only set and map elements, which flat-layout.ts generates.
//
// A destination is a Service IP and port, or a NodePort. Its N endpoints occupy the slots 0 to N-1 of a shared map. The
// shared rules do not know N, so a sequence of rules (a "ladder") draws random slots until it hits a filled one. For
// example, the ladder [4, 3, 2, 1] draws from 4 slots, after a miss from 3, and so on. That ladder, `smallDrawSizes`,
// serves up to 4 endpoints. To keep misses rare, each larger range of N (a "size class") has its own ladder: class 0 is
// 5 to 16 endpoints, and each further class doubles the limit.
//
// A packet passes through these chains, in which POOL and ADDRESSING are values of the types below:
//
//   services ─▶ flat/cluster-policy-… or flat/local-policy-… (external traffic only)
//            ─▶ flat/pick-POOL-ADDRESSING ─▶ …-PROTOCOL ─▶ …-PROTOCOL-CLASS (only with more than 4 endpoints)
//
// The layout extends kube-proxy's table, so either program can take over the other's table in one transaction. The
// added chains have a slash in their names, because kube-proxy deletes such chains when it does not need them.

import type { NftSetOrMap } from './changes.ts'
import { drawSizesForClass, remainingSizeClassBits, sizeClassBits, sizeClasses, smallDrawSizes } from './flat-ladder.ts'
import type { NftOptions } from './nft-options.ts'
import { clusterPolicyRules, gotoRule, localPolicyRules } from './service-chains.ts'
import { buildNftStaticChains, jumpRule, nodePortKeyFields, serviceIpKeyFields } from './static-chains.ts'
import type { NftChain, NftCondition, NftRule, NftSet, PacketField } from './table.ts'

/** How a packet addresses a Service: by IP and port, or by NodePort. */
export type NftDestinationKind = 'ips' | 'nodeports'

/**
 * A group of endpoints to choose from. `local` serves external traffic under `externalTrafficPolicy: Local`, and
 * `endpoints` serves all other traffic.
 */
export type NftEndpointPool = 'endpoints' | 'local'

const destinationKinds: readonly NftDestinationKind[] = ['ips', 'nodeports']
const pools: readonly NftEndpointPool[] = ['endpoints', 'local']
// nft 1.0.6 cannot use `meta l4proto` in the key of a DNAT map or an interval set, so each protocol has its own.
const protocols = ['tcp', 'udp', 'sctp']
/**
 * The ways in which a destination can be handled, each with its own set of destinations. `external` and
 * `external-local` are for external traffic under the Cluster and the Local policy, and `rejected` is for a destination
 * without endpoints.
 */
const trafficHandlings = ['external', 'external-local', 'rejected'] as const
/** The packet fields that identify a destination in a set. */
const keyFields = { ips: serviceIpKeyFields, nodeports: nodePortKeyFields }
/** Like `keyFields`, without the protocol, for the endpoint maps. A slot number completes the key. */
const endpointMapKeyFields = { ips: ['daddr', 'dport'], nodeports: ['dport'] } as const

/** Returns the name of the set of destinations that have this trait, such as `flat/rejected-ips`. */
export function handlingSetName(
  handling: (typeof trafficHandlings)[number],
  destinationKind: NftDestinationKind,
): string {
  return `flat/${handling}-${destinationKind}`
}

/**
 * Returns the name of the set of destinations that have a size class in this pool. A destination with at most four
 * endpoints has no class, and uses `smallDrawSizes`. With `bit` (1, 2, 4 or 8), the set contains only the destinations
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
  const containers: NftSetOrMap[] = [set(sourceRestrictedSetName, serviceIpKeyFields)]
  for (const protocol of protocols)
    containers.push({ ...set(sourceRangeSetName(protocol), ['daddr', 'dport', 'saddr']), hasRanges: true })
  for (const destinationKind of destinationKinds) {
    for (const handling of trafficHandlings)
      containers.push(set(handlingSetName(handling, destinationKind), keyFields[destinationKind]))
    for (const pool of pools) {
      containers.push(set(sizeClassSetName(pool, destinationKind), keyFields[destinationKind]))
      for (const bit of sizeClassBits)
        containers.push(set(sizeClassSetName(pool, destinationKind, bit), keyFields[destinationKind]))
      for (const protocol of protocols) {
        const name = endpointMapName(pool, destinationKind, protocol)
        containers.push({ kind: 'map', name, protocol, fields: endpointMapKeyFields[destinationKind], elements: [] })
      }
    }
  }
  return containers
}

const sourceRangeChain: NftChain = {
  name: 'flat/source-ranges-check',
  rules: protocols.map((protocol) => ({
    when: [{ kind: 'source-not-in', protocol, set: sourceRangeSetName(protocol) }],
    action: { kind: 'verdict', verdict: { kind: 'drop' } },
  })),
}

/** Returns all chains of the flat layout, except the per-port chains of Services with session affinity. */
export function buildFlatStaticChains(options: NftOptions): readonly NftChain[] {
  const chains: NftChain[] = []
  for (const chain of buildNftStaticChains(options))
    chains.push({ ...chain, rules: chain.rules.flatMap((rule) => [rule, ...equivalentSetLookupRules(rule)]) })
  chains.push(sourceRangeChain)
  for (const destinationKind of destinationKinds) {
    const clusterChain = pickChainName('endpoints', destinationKind)
    const localChain = pickChainName('local', destinationKind)
    chains.push(
      { name: `flat/cluster-policy-${destinationKind}`, rules: clusterPolicyRules(clusterChain, options) },
      { name: `flat/local-policy-${destinationKind}`, rules: localPolicyRules(clusterChain, localChain, options) },
    )
    for (const pool of pools) chains.push(...buildPickChains(pool, destinationKind))
  }
  return chains
}

/**
 * For a rule that looks up one of kube-proxy's verdict maps, returns the rules that do the same job with sets. For any
 * other rule, it returns none. The original rule stays, for the ports that still use the map.
 *
 * Sets are cheaper to update: adding a `goto` element to a map makes the kernel validate the whole table, and adding to
 * a set does not.
 */
function equivalentSetLookupRules({ when, action }: NftRule): readonly NftRule[] {
  const external = (destinationKind: NftDestinationKind): readonly NftRule[] => [
    gotoRule(`flat/cluster-policy-${destinationKind}`, ...when, inHandlingSet('external', destinationKind)),
    gotoRule(`flat/local-policy-${destinationKind}`, ...when, inHandlingSet('external-local', destinationKind)),
  ]
  if (action.kind !== 'vmap') return []
  switch (action.map) {
    case 'service-ips':
      return [
        ...external('ips'),
        // This is a jump instead of a goto, so that a packet for which no endpoint is found returns to the next rule.
        jumpRule(pickChainName('endpoints', 'ips'), { kind: 'in-set', fields: ['daddr'], set: 'cluster-ips' }),
      ]
    case 'service-nodeports':
      return external('nodeports')
    case 'no-endpoint-services':
      return [gotoRule('reject-chain', inHandlingSet('rejected', 'ips'))]
    case 'no-endpoint-nodeports':
      return [gotoRule('reject-chain', ...when, inHandlingSet('rejected', 'nodeports'))]
    case 'firewall-ips':
      return [
        gotoRule(sourceRangeChain.name, { kind: 'in-set', fields: serviceIpKeyFields, set: sourceRestrictedSetName }),
      ]
    default:
      return []
  }
}

function inHandlingSet(handling: (typeof trafficHandlings)[number], destinationKind: NftDestinationKind): NftCondition {
  return { kind: 'in-set', fields: keyFields[destinationKind], set: handlingSetName(handling, destinationKind) }
}

function pickChainName(pool: NftEndpointPool, destinationKind: NftDestinationKind): string {
  return `flat/pick-${pool}-${destinationKind}`
}

/**
 * Returns the chains that pick a random endpoint: they dispatch by protocol, then by size class, and then draw a slot.
 */
function buildPickChains(pool: NftEndpointPool, destinationKind: NftDestinationKind): readonly NftChain[] {
  const name = pickChainName(pool, destinationKind)
  return [
    { name, rules: protocols.map((protocol) => gotoRule(`${name}-${protocol}`, { kind: 'protocol', protocol })) },
    ...protocols.flatMap((protocol) => buildDrawChains(pool, destinationKind, protocol)),
  ]
}

/** Returns one protocol's entry chain, with the ladder for up to four endpoints, and a chain for each size class. */
function buildDrawChains(
  pool: NftEndpointPool,
  destinationKind: NftDestinationKind,
  protocol: string,
): readonly NftChain[] {
  const name = `${pickChainName(pool, destinationKind)}-${protocol}`
  const map = endpointMapName(pool, destinationKind, protocol)
  const classChainName = (sizeClass: number): string => `${name}-${sizeClass}`
  const inSet = (set: string): NftCondition => ({ kind: 'in-set', fields: keyFields[destinationKind], set })
  const drawFrom = (slots: number): NftRule => ({
    when: [],
    action: { kind: 'draw', protocol, fields: endpointMapKeyFields[destinationKind], slots, map },
  })
  const hasSizeClass = inSet(sizeClassSetName(pool, destinationKind))
  const hasClassBit = (bit: number): NftCondition => inSet(sizeClassSetName(pool, destinationKind, bit))
  return [
    { name, rules: [gotoRule(classChainName(0), hasSizeClass), ...smallDrawSizes.map(drawFrom)] },
    // A packet finds its class by testing the bits of the class number, highest first. It starts in the chain of class
    // 0, and each set bit moves it to another chain: class 10 is reached through the chains 0, 8 and 10. `remainingSizeClassBits`
    // returns the bits that remain to be tested in a chain.
    ...sizeClasses.map((sizeClass) => ({
      name: classChainName(sizeClass),
      rules: [
        ...remainingSizeClassBits(sizeClass).map((bit) => gotoRule(classChainName(sizeClass + bit), hasClassBit(bit))),
        ...drawSizesForClass(sizeClass).map(drawFrom),
      ],
    })),
  ]
}
