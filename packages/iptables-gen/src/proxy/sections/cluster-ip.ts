// Generates the rule in nat KUBE-SERVICES that matches traffic to a cluster IP. registry.ts lists it with the other
// rule generators.

import { rule } from '../../ruleset/rule.ts'
import { chainNames, clusterChain, localChain } from '../chain-names.ts'
import { commentOf, inChain, originOf, type PortSection, toAddress, transportMatches } from './section.ts'

/** Sends traffic for the cluster IP to KUBE-SVC, or to KUBE-SVL under `internalTrafficPolicy: Local`. */
export const clusterIpSection: PortSection = (port) => {
  const { facts: portInfo, endpoints, hash } = port
  // Without an endpoint that this node can use for the cluster IP, no-endpoints.ts blocks the traffic instead.
  if (!endpoints.hasInternal) return []
  const { protocolMatch, portMatch } = transportMatches(portInfo.protocol, portInfo.port)
  const chain = portInfo.isInternalLocal ? localChain(hash) : clusterChain(hash)
  return inChain(
    'nat',
    chainNames.services,
    rule(
      [toAddress(portInfo.clusterIp), protocolMatch, commentOf(`${portInfo.id} cluster IP`), portMatch],
      { kind: 'jump', chain },
      originOf(port),
    ),
  )
}
