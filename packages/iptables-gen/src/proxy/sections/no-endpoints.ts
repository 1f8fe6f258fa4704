// Generates kube-proxy's iptables filter rules for Service ports without usable endpoints. Traffic is rejected if the
// port has no usable endpoint on any node. It is dropped if there are some, but a Local traffic policy finds none on
// this node, so that a load balancer tries another node.

import type { Match } from '../../match/registry.ts'
import { rule } from '../../ruleset/rule.ts'
import { chainNames } from '../chain-names.ts'
import {
  commentMatch,
  destinationMatch,
  type PortView,
  rulesInChain,
  type SharedChainSection,
  serviceRefOf,
  transportMatches,
} from './section.ts'

/** Generates the REJECT or DROP rules of one Service port. */
export const noEndpointsSection: SharedChainSection = (port) => {
  const { facts: portInfo, endpoints } = port
  // `hasInternal` and `hasExternal` say whether the traffic policies leave this node a usable endpoint for the cluster
  // IP and for external traffic, respectively.
  if (endpoints.hasInternal && endpoints.hasExternal) return []
  const clusterIpRules = endpoints.hasInternal
    ? []
    : rulesInChain(
        'filter',
        chainNames.services,
        buildBlockingRule(port, portInfo.port, destinationMatch(portInfo.clusterIp)),
      )
  if (endpoints.hasExternal) return clusterIpRules
  // `vips` are the Service's load balancer IPs whose `ipMode` is VIP.
  const externalAddressRules = [...portInfo.externalIps, ...portInfo.vips].flatMap((ip) =>
    rulesInChain('filter', chainNames.externalServices, buildBlockingRule(port, portInfo.port, destinationMatch(ip))),
  )
  // COMPAT: as in upstream kube-proxy, this rule matches every local address, even if the `nodePortAddresses` setting
  // limits NodePorts to some of them.
  const nodePortRules =
    portInfo.nodePort === undefined
      ? []
      : rulesInChain('filter', chainNames.externalServices, buildBlockingRule(port, portInfo.nodePort, undefined))
  return [...clusterIpRules, ...externalAddressRules, ...nodePortRules]
}

/**
 * Builds the REJECT or DROP rule for one destination. Without `destination`, it matches any local address, for a
 * NodePort.
 */
function buildBlockingRule(port: PortView, portNumber: number, destination: Match | undefined) {
  const { facts: portInfo, endpoints } = port
  const { protocolMatch, portMatch } = transportMatches(portInfo.protocol, portNumber)
  // `hasEndpoints` is true if the port has a usable endpoint on any node.
  const reason = endpoints.hasEndpoints ? 'has no local endpoints' : 'has no endpoints'
  const toLocalAddress: Match | undefined =
    destination === undefined ? { kind: 'addr-type', destination: { type: 'LOCAL' } } : undefined
  return rule(
    [destination, protocolMatch, commentMatch(`${portInfo.id} ${reason}`), toLocalAddress, portMatch],
    endpoints.hasEndpoints ? { kind: 'drop' } : { kind: 'reject' },
    serviceRefOf(port),
  )
}
