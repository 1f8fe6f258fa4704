// Generates the rules in nat KUBE-SERVICES that match traffic to load balancer IPs. With `loadBalancerSourceRanges`
// they jump to KUBE-FW, and a rule in the filter table drops what KUBE-FW does not accept. registry.ts lists them with
// the other rule generators.

import { rule } from '../../ruleset/rule.ts'
import { chainNames, externalChain, firewallChain } from '../chain-names.ts'
import { commentOf, inChain, originOf, type PortSection, toAddress, transportMatches } from './section.ts'

/** If the port has endpoints, sends each load balancer IP's traffic to KUBE-EXT, or with source ranges to KUBE-FW. */
export const loadBalancerSection: PortSection = (port) => {
  const { facts: portInfo, endpoints, hash } = port
  // `vips` are the load balancer IPs that the node must handle (`ipMode: VIP`).
  if (!endpoints.hasEndpoints || portInfo.vips.length === 0) return []
  const { protocolMatch, portMatch } = transportMatches(portInfo.protocol, portInfo.port)
  const hasSourceRanges = portInfo.sourceRanges.length > 0
  const chain = hasSourceRanges ? firewallChain(hash) : externalChain(hash)
  return portInfo.vips.flatMap((ip) => {
    const jumpMatches = [toAddress(ip), protocolMatch, commentOf(`${portInfo.id} loadbalancer IP`), portMatch]
    const natRules = inChain('nat', chainNames.services, rule(jumpMatches, { kind: 'jump', chain }, originOf(port)))
    if (!hasSourceRanges) return natRules
    const dropMatches = [
      toAddress(ip),
      protocolMatch,
      commentOf(`${portInfo.id} traffic not accepted by ${chain}`),
      portMatch,
    ]
    const filterRules = inChain('filter', chainNames.proxyFirewall, rule(dropMatches, { kind: 'drop' }, originOf(port)))
    return [...natRules, ...filterRules]
  })
}
