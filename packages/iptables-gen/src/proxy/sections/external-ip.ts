// Generates the rules in nat KUBE-SERVICES that match traffic to a Service's `externalIPs`.

import { rule } from '../../ruleset/rule.ts'
import { chainNames, externalChainName } from '../chain-names.ts'
import {
  commentMatch,
  destinationMatch,
  rulesInChain,
  type SharedChainSection,
  serviceRefOf,
  transportMatches,
} from './section.ts'

/** If the port has endpoints, sends traffic for each external IP to its KUBE-EXT chain. */
export const externalIpSection: SharedChainSection = (port) => {
  const { facts: portInfo, endpoints, hash } = port
  if (!endpoints.hasEndpoints || portInfo.externalIps.length === 0) return []
  const { protocolMatch, portMatch } = transportMatches(portInfo.protocol, portInfo.port)
  return portInfo.externalIps.flatMap((ip) =>
    rulesInChain(
      'nat',
      chainNames.services,
      rule(
        [destinationMatch(ip), protocolMatch, commentMatch(`${portInfo.id} external IP`), portMatch],
        { kind: 'jump', chain: externalChainName(hash) },
        serviceRefOf(port),
      ),
    ),
  )
}
