// Generates the rules in nat KUBE-SERVICES that match traffic to a Service's `externalIPs`. registry.ts lists them with
// the other rule generators.

import { rule } from '../../ruleset/rule.ts'
import { chainNames, externalChain } from '../chain-names.ts'
import { commentOf, inChain, originOf, type PortSection, toAddress, transportMatches } from './section.ts'

/** If the port has endpoints, sends traffic for each external IP to its KUBE-EXT chain. */
export const externalIpSection: PortSection = (port) => {
  const { facts: portInfo, endpoints, hash } = port
  if (!endpoints.hasEndpoints || portInfo.externalIps.length === 0) return []
  const { protocolMatch, portMatch } = transportMatches(portInfo.protocol, portInfo.port)
  return portInfo.externalIps.flatMap((ip) =>
    inChain(
      'nat',
      chainNames.services,
      rule(
        [toAddress(ip), protocolMatch, commentOf(`${portInfo.id} external IP`), portMatch],
        { kind: 'jump', chain: externalChain(hash) },
        originOf(port),
      ),
    ),
  )
}
