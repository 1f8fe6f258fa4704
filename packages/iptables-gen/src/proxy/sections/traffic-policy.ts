// Generates the iptables rules of one Service port that run before an endpoint is picked: those that masquerade traffic
// to the cluster IP, and those that implement `externalTrafficPolicy`. They go in the port's own nat chains, whose
// names end in the port's `hash`:
//
// - KUBE-SVC (`clusterChainName`) picks an endpoint on any node.
// - KUBE-SVL (`localChainName`) picks an endpoint on this node.
// - KUBE-EXT (`externalChainName`) sends traffic for NodePorts, load balancer IPs and external IPs to one of those two.

import type { Match } from '../../match/registry.ts'
import { type Rule, rule } from '../../ruleset/rule.ts'
import { isExternallyAccessible } from '../categorize-endpoints.ts'
import { clusterChainName, externalChainName, localChainName } from '../chain-names.ts'
import { nonPodTrafficMatch, podTrafficMatch } from '../local-traffic.ts'
import {
  chainUnlessEmpty,
  commentMatch,
  destinationMatch,
  jumpToMarkMasq,
  type PortChainSection,
  type SectionContext,
  serviceRefOf,
  transportMatches,
} from './section.ts'

/**
 * Marks traffic to the cluster IP for masquerading: all of it with `masqueradeAll`, and otherwise what does not come
 * from a Pod. This is the first rule of KUBE-SVC or KUBE-SVL.
 */
export const internalMasqueradeSection: PortChainSection = (port, { options }) => {
  const { facts: portInfo, endpoints, hash } = port
  // `detector` recognizes traffic from Pods. Without it, only `masqueradeAll` causes masquerading.
  const masquerades = options.masqueradeAll || options.detector !== undefined
  // `hasInternal` is true if there is an endpoint that `internalTrafficPolicy` allows.
  if (!endpoints.hasInternal || !masquerades) return []
  const { protocolMatch, portMatch } = transportMatches(portInfo.protocol, portInfo.port)
  const notFromPod =
    options.masqueradeAll || options.detector === undefined ? undefined : nonPodTrafficMatch(options.detector)
  return chainUnlessEmpty(portInfo.isInternalLocal ? localChainName(hash) : clusterChainName(hash), [
    rule(
      [
        notFromPod,
        destinationMatch(portInfo.clusterIp),
        protocolMatch,
        commentMatch(`${portInfo.id} cluster IP`),
        portMatch,
      ],
      jumpToMarkMasq,
      serviceRefOf(port),
    ),
  ])
}

/**
 * Generates the KUBE-EXT chain of one Service port. With the Cluster policy, it marks all traffic for masquerading and
 * jumps to KUBE-SVC. With the Local policy, external clients keep their source address and go to KUBE-SVL.
 */
export const externalPolicySection: PortChainSection = (port, context) => {
  const { facts: portInfo, endpoints, hash } = port
  if (!endpoints.hasEndpoints || !isExternallyAccessible(portInfo)) return []
  const origin = serviceRefOf(port)
  const leadingRules: readonly Rule[] = portInfo.isExternalLocal
    ? localPolicyExemptions(portInfo.id, clusterChainName(hash), context).map((exemption) => ({ ...exemption, origin }))
    : [rule([commentMatch(`masquerade traffic for ${portInfo.id} external destinations`)], jumpToMarkMasq, origin)]
  const target = portInfo.isExternalLocal ? localChainName(hash) : clusterChainName(hash)
  // If the Local policy finds no endpoint on this node, the packet is not translated, and a filter rule drops it.
  const finalJump = endpoints.hasExternal ? [rule([], { kind: 'jump', chain: target }, origin)] : []
  return chainUnlessEmpty(externalChainName(hash), [...leadingRules, ...finalJump])
}

// Under the Local policy, traffic from Pods and from the node itself may still use every endpoint, as if it had gone
// out to the load balancer and back.
function localPolicyExemptions(
  servicePortId: string,
  kubeSvcChain: string,
  { options }: SectionContext,
): readonly Rule[] {
  const fromNode: Match = { kind: 'addr-type', source: { type: 'LOCAL' } }
  const jumpToClusterChain = { kind: 'jump', chain: kubeSvcChain } as const
  const podComment = commentMatch(`pod traffic for ${servicePortId} external destinations`)
  const podTrafficRules =
    options.detector === undefined ? [] : [rule([podTrafficMatch(options.detector), podComment], jumpToClusterChain)]
  return [
    ...podTrafficRules,
    rule(
      [commentMatch(`masquerade LOCAL traffic for ${servicePortId} external destinations`), fromNode],
      jumpToMarkMasq,
    ),
    rule(
      [commentMatch(`route LOCAL traffic for ${servicePortId} external destinations`), fromNode],
      jumpToClusterChain,
    ),
  ]
}
