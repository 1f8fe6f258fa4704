// Generates the rules in nat KUBE-NODEPORTS that match NodePorts, and the jumps to that chain from KUBE-SERVICES.
// A "section" is a function that generates one kind of rule: a `SharedChainSection` runs for each Service port, and a
// `StaticSection` does not depend on any Service.

import { type Cidr, parseCidr } from '@kubewire/kube-model'
import type { Match } from '../../match/registry.ts'
import { rule } from '../../ruleset/rule.ts'
import { chainNames, externalChainName } from '../chain-names.ts'
import { isLoopback } from '../node-addresses.ts'
import { ipv4LoopbackCidr } from './localnet-guard.ts'
import {
  commentMatch,
  hostPrefix,
  rulesInChain,
  type SharedChainSection,
  type StaticSection,
  serviceRefOf,
  transportMatches,
} from './section.ts'

/** The name of the nfacct counter for connections to NodePorts on loopback. */
export const localhostCounter = 'localhost_nps_accepted_pkts'

const ipv6LoopbackCidr = parseCidr('::1/128') as Cidr

/**
 * Sends traffic for the NodePort to the port's chain KUBE-EXT-<hash>, which applies the external traffic policy. A port
 * without endpoints gets no rule here.
 */
export const nodePortSection: SharedChainSection = (port, { options }) => {
  const { facts: portInfo, endpoints, hash } = port
  if (!endpoints.hasEndpoints || portInfo.nodePort === undefined) return []
  const { protocolMatch, portMatch } = transportMatches(portInfo.protocol, portInfo.nodePort)
  const target = { kind: 'jump', chain: externalChainName(hash) } as const
  const matches = [protocolMatch, commentMatch(portInfo.id), portMatch]
  const jump = rule(matches, target, serviceRefOf(port))
  const countsLocalhost = options.localhostNodePorts && options.family === 4 && options.nfacct
  if (!countsLocalhost) return rulesInChain('nat', chainNames.nodePorts, jump)
  // An extra rule comes first that counts the connections to loopback, for a metric.
  const countingJump = rule(
    [{ kind: 'destination', cidr: ipv4LoopbackCidr }, ...matches, { kind: 'nfacct', name: localhostCounter }],
    target,
    serviceRefOf(port),
  )
  return rulesInChain('nat', chainNames.nodePorts, countingJump, jump)
}

const lastRuleComment = 'kubernetes service nodeports; NOTE: this must be the last rule in this chain'

/**
 * Generates the jumps to KUBE-NODEPORTS. They must be last in KUBE-SERVICES, so that Service IPs take precedence over
 * NodePorts.
 */
export const nodePortJumpSection: StaticSection = ({ options }) => {
  const toLocalAddress: Match = { kind: 'addr-type', destination: { type: 'LOCAL' } }
  const jumpTo = (destination: Match | undefined, ...rest: readonly Match[]) =>
    rulesInChain(
      'nat',
      chainNames.services,
      rule([destination, commentMatch(lastRuleComment), ...rest], { kind: 'jump', chain: chainNames.nodePorts }),
    )
  const { nodePortAddresses, family, localhostNodePorts } = options
  if (nodePortAddresses.kind === 'all') {
    // Exclude loopback addresses, unless `localhostNodePorts` is on, which is possible only in IPv4.
    // `asPrefix` prints `::1/128` instead of `::1`, as upstream kube-proxy does.
    if (family === 6)
      return jumpTo({ kind: 'destination', negated: true, cidr: ipv6LoopbackCidr, asPrefix: true }, toLocalAddress)
    return jumpTo(
      localhostNodePorts ? undefined : { kind: 'destination', negated: true, cidr: ipv4LoopbackCidr },
      toLocalAddress,
    )
  }
  // NodePorts are limited to certain addresses, so generate one jump for each. The same loopback rule applies.
  return nodePortAddresses.addresses
    .filter((ip) => !isLoopback(ip) || (family === 4 && localhostNodePorts))
    .flatMap((ip) => jumpTo({ kind: 'destination', cidr: hostPrefix(ip) }))
}
