// Generates a Service port's KUBE-FW chain in the nat table, which enforces `loadBalancerSourceRanges`. Allowed clients
// jump to the port's KUBE-EXT chain, which handles external traffic. Other packets leave the chain without DNAT, and
// KUBE-PROXY-FIREWALL in the filter table drops them.

import { contains } from '@kubewire/kube-model'
import { rule } from '../../ruleset/rule.ts'
import { externalChainName, firewallChainName } from '../chain-names.ts'
import { chainUnlessEmpty, commentMatch, type PortChainSection, serviceRefOf, sourceMatch } from './section.ts'

/** Returns the port's KUBE-FW chain, or no chain if the port lacks endpoints, load balancer IPs or source ranges. */
export const sourceRangesSection: PortChainSection = (port, { options }) => {
  // `hash` is the suffix of the port's chain names, as in KUBE-FW-<hash>.
  const { facts: portInfo, endpoints, hash } = port
  // `vips` are the load balancer IPs, the only addresses that source ranges restrict.
  if (!endpoints.hasEndpoints || portInfo.vips.length === 0 || portInfo.sourceRanges.length === 0) return []
  // Each rule records its Service, so that packet traces can name it.
  const origin = serviceRefOf(port)
  const jumpToExternalChain = { kind: 'jump', chain: externalChainName(hash) } as const
  const comment = commentMatch(`${portInfo.id} loadbalancer IP`)
  // `asPrefix` prints the prefix length even for a single address, as kube-proxy does for source ranges.
  const rangeRules = portInfo.sourceRanges.map((cidr) =>
    rule([{ kind: 'source', cidr, asPrefix: true }, comment], jumpToExternalChain, origin),
  )
  // If the node is allowed, also allow the load balancer IPs as sources. With some load balancers, the node's own
  // requests come back with that source.
  const { nodeIp } = options
  const isNodeAdmitted = nodeIp !== undefined && portInfo.sourceRanges.some((cidr) => contains(cidr, nodeIp))
  const vipSourceRules = isNodeAdmitted
    ? portInfo.vips.map((ip) => rule([sourceMatch(ip), comment], jumpToExternalChain, origin))
    : []
  // This rule has no target. It only documents what happens to the remaining packets.
  const commentOnlyRule = rule(
    [commentMatch(`other traffic to ${portInfo.id} will be dropped by KUBE-PROXY-FIREWALL`)],
    undefined,
    origin,
  )
  return chainUnlessEmpty(firewallChainName(hash), [...rangeRules, ...vipSourceRules, commentOnlyRule])
}
