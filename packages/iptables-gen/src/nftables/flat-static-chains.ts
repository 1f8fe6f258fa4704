// The chains that all Services share with `--nftables-layout flat`. In this layout, a Service port without session
// affinity has no chains of its own, only set and map elements, which flat-layout.ts generates.
//
// A packet passes through the chains below. KIND is `ips` or `nodeports`, by how the packet addresses the Service. POOL
// is `local` for this node's endpoints under `externalTrafficPolicy: Local`, and otherwise `endpoints`.
//
//   services ─▶ flat/cluster-policy-KIND or flat/local-policy-KIND (external traffic only)
//            ─▶ flat/pick-POOL-KIND, which DNATs to a random endpoint (see flat-pick-chains.ts)
//
// The layout extends kube-proxy's table, so either program can take over the other's table in one transaction. The
// added chains have a slash in their names, because kube-proxy deletes such chains when it does not need them.

import { buildPickChains, pickChainName } from './flat-pick-chains.ts'
import {
  destinationKinds,
  handlingSetName,
  keyFields,
  type NftDestinationKind,
  pools,
  protocols,
  sourceRangeSetName,
  sourceRestrictedSetName,
  type trafficHandlings,
} from './flat-sets.ts'
import type { NftOptions } from './nft-options.ts'
import { clusterPolicyRules, gotoRule, localPolicyRules } from './service-chains.ts'
import { buildNftStaticChains, jumpRule, serviceIpKeyFields } from './static-chains.ts'
import type { NftChain, NftCondition, NftRule } from './table.ts'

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
