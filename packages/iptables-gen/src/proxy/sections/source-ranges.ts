// Generates the KUBE-FW chain, which enforces `loadBalancerSourceRanges`. Allowed clients jump to KUBE-EXT. Other
// packets leave the chain without DNAT, and KUBE-PROXY-FIREWALL drops them. registry.ts lists it with the other rule
// generators.

import { contains } from '@kubewire/kube-model'
import { rule } from '../../ruleset/rule.ts'
import { externalChain, firewallChain } from '../chain-names.ts'
import { commentOf, fromAddress, type OwnSection, originOf, ownChain } from './section.ts'

export const sourceRangesSection: OwnSection = (port, { options }) => {
  const { facts: portInfo, endpoints, hash } = port
  // `vips` are the load balancer IPs, the only addresses that source ranges restrict.
  if (!endpoints.hasEndpoints || portInfo.vips.length === 0 || portInfo.sourceRanges.length === 0) return []
  const origin = originOf(port)
  const toExternal = { kind: 'jump', chain: externalChain(hash) } as const
  const comment = commentOf(`${portInfo.id} loadbalancer IP`)
  const rangeRules = portInfo.sourceRanges.map((cidr) =>
    rule([{ kind: 'source', cidr, asPrefix: true }, comment], toExternal, origin),
  )
  // If the node is allowed, also allow the load balancer IPs as sources. With some load balancers, the node's own
  // requests come back with that source.
  const { nodeIp } = options
  const isNodeAdmitted = nodeIp !== undefined && portInfo.sourceRanges.some((cidr) => contains(cidr, nodeIp))
  const vipSourceRules = isNodeAdmitted
    ? portInfo.vips.map((ip) => rule([fromAddress(ip), comment], toExternal, origin))
    : []
  // This rule has no target. It only documents what happens to the remaining packets.
  const last = rule(
    [commentOf(`other traffic to ${portInfo.id} will be dropped by KUBE-PROXY-FIREWALL`)],
    undefined,
    origin,
  )
  return ownChain(firewallChain(hash), [...rangeRules, ...vipSourceRules, last])
}
