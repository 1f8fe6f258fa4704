// Builds the nftables chains that pick a random endpoint with `--nftables-layout flat`, for flat-static-chains.ts.
//
// The N endpoints of a destination (a Service IP and port, or a NodePort) occupy the slots 0 to N-1 of a shared map.
// The shared rules do not know N, so they draw random slots until one is filled. To keep misses rare, each range of N
// above 4 (a "size class") has its own chain: class 0 is 5 to 16 endpoints, and each further class doubles the limit.
//
// For example, this is the chain of class 1 (17 to 32 endpoints) for TCP traffic to Service IPs. Its first rule is
// repeated 11 times, and its last cannot miss:
//
//   dnat ip to ip daddr . tcp dport . numgen random mod 32 map @flat/endpoints-ips-tcp
//   dnat ip to ip daddr . tcp dport . numgen random mod 16 map @flat/endpoints-ips-tcp

import { drawSizesForClass, remainingSizeClassBits, sizeClasses, smallDrawSizes } from './flat-ladder.ts'
import {
  endpointMapKeyFields,
  endpointMapName,
  keyFields,
  type NftDestinationKind,
  type NftEndpointPool,
  protocols,
  sizeClassSetName,
} from './flat-sets.ts'
import { gotoRule } from './service-chains.ts'
import type { NftChain, NftCondition, NftRule } from './table.ts'

/** Returns the name of the chain at which the choice of an endpoint starts. */
export function pickChainName(pool: NftEndpointPool, destinationKind: NftDestinationKind): string {
  return `flat/pick-${pool}-${destinationKind}`
}

/**
 * Returns the chains that pick a random endpoint: they dispatch by protocol, then by size class, and then draw a slot.
 */
export function buildPickChains(pool: NftEndpointPool, destinationKind: NftDestinationKind): readonly NftChain[] {
  const name = pickChainName(pool, destinationKind)
  return [
    { name, rules: protocols.map((protocol) => gotoRule(`${name}-${protocol}`, { kind: 'protocol', protocol })) },
    ...protocols.flatMap((protocol) => buildDrawChains(pool, destinationKind, protocol)),
  ]
}

/** Returns one protocol's entry chain, with the draws for up to four endpoints, and a chain for each size class. */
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
    // 0, and each set bit moves it to another chain: class 10 is reached through the chains 0, 8 and 10.
    ...sizeClasses.map((sizeClass) => ({
      name: classChainName(sizeClass),
      rules: [
        ...remainingSizeClassBits(sizeClass).map((bit) => gotoRule(classChainName(sizeClass + bit), hasClassBit(bit))),
        ...drawSizesForClass(sizeClass).map(drawFrom),
      ],
    })),
  ]
}
