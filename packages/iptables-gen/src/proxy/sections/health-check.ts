// Generates the rule in filter KUBE-NODEPORTS that accepts traffic to a health check node port, whether or not the
// Service has endpoints.

import { rule } from '../../ruleset/rule.ts'
import { chainNames } from '../chain-names.ts'
import { commentMatch, rulesInChain, type SharedChainSection, serviceRefOf, transportMatches } from './section.ts'

/** Accepts the health check node port. The rule is repeated for each port of the Service. */
export const healthCheckSection: SharedChainSection = (port) => {
  const { facts: portInfo } = port
  if (portInfo.healthCheckNodePort === undefined) return []
  const { protocolMatch, portMatch } = transportMatches('TCP', portInfo.healthCheckNodePort)
  return rulesInChain(
    'filter',
    chainNames.nodePorts,
    rule(
      [protocolMatch, commentMatch(`${portInfo.id} health check node port`), portMatch],
      { kind: 'accept' },
      serviceRefOf(port),
    ),
  )
}
