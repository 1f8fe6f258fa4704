// Generates the iptables rules for traffic to the load balancer IPs of a Service port. A rule in nat KUBE-SERVICES
// jumps to the port's KUBE-EXT chain, which applies `externalTrafficPolicy` and leads to an endpoint.
//
// With `loadBalancerSourceRanges`, the rule jumps to the port's KUBE-FW chain instead, which passes only allowed
// sources on to KUBE-EXT. Other packets keep the load balancer IP as their destination, so a filter rule drops them.

import { rule } from '../../ruleset/rule.ts'
import { chainNames, externalChainName, firewallChainName } from '../chain-names.ts'
import {
  commentMatch,
  destinationMatch,
  rulesInChain,
  type SharedChainSection,
  serviceRefOf,
  transportMatches,
} from './section.ts'

/** Returns the nat and filter rules for each load balancer IP of a port, or none if the port has no endpoints. */
export const loadBalancerSection: SharedChainSection = (port) => {
  // `hash` is the suffix of the port's chain names.
  const { facts: portInfo, endpoints, hash } = port
  // `vips` are the load balancer IPs that the node must handle (`ipMode: VIP`).
  if (!endpoints.hasEndpoints || portInfo.vips.length === 0) return []
  const { protocolMatch, portMatch } = transportMatches(portInfo.protocol, portInfo.port)
  const hasSourceRanges = portInfo.sourceRanges.length > 0
  const chain = hasSourceRanges ? firewallChainName(hash) : externalChainName(hash)
  return portInfo.vips.flatMap((ip) => {
    const jumpMatches = [destinationMatch(ip), protocolMatch, commentMatch(`${portInfo.id} loadbalancer IP`), portMatch]
    const natRules = rulesInChain(
      'nat',
      chainNames.services,
      rule(jumpMatches, { kind: 'jump', chain }, serviceRefOf(port)),
    )
    if (!hasSourceRanges) return natRules
    const dropMatches = [
      destinationMatch(ip),
      protocolMatch,
      commentMatch(`${portInfo.id} traffic not accepted by ${chain}`),
      portMatch,
    ]
    const filterRules = rulesInChain(
      'filter',
      chainNames.proxyFirewall,
      rule(dropMatches, { kind: 'drop' }, serviceRefOf(port)),
    )
    return [...natRules, ...filterRules]
  })
}
