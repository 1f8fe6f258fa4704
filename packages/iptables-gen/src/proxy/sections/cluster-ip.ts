// Generates the rule in nat KUBE-SERVICES that matches traffic to a cluster IP.

import { rule } from '../../ruleset/rule.ts'
import { chainNames, clusterChainName, localChainName } from '../chain-names.ts'
import {
  commentMatch,
  destinationMatch,
  rulesInChain,
  type SharedChainSection,
  serviceRefOf,
  transportMatches,
} from './section.ts'

/** Sends traffic for the cluster IP to KUBE-SVC, or to KUBE-SVL under `internalTrafficPolicy: Local`. */
export const clusterIpSection: SharedChainSection = (port) => {
  const { facts: portInfo, endpoints, hash } = port
  // Without an endpoint that this node can use for the cluster IP, no-endpoints.ts blocks the traffic instead.
  if (!endpoints.hasInternal) return []
  const { protocolMatch, portMatch } = transportMatches(portInfo.protocol, portInfo.port)
  const chain = portInfo.isInternalLocal ? localChainName(hash) : clusterChainName(hash)
  return rulesInChain(
    'nat',
    chainNames.services,
    rule(
      [destinationMatch(portInfo.clusterIp), protocolMatch, commentMatch(`${portInfo.id} cluster IP`), portMatch],
      { kind: 'jump', chain },
      serviceRefOf(port),
    ),
  )
}
