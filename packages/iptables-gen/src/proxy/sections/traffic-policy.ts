// Generates the iptables rules of one Service port that run before an endpoint is picked: those that masquerade traffic
// to the cluster IP, and those that implement `externalTrafficPolicy`. They go in the port's own nat chains, whose
// names end in the port's `hash`:
//
// - KUBE-SVC (`clusterChain`) picks an endpoint on any node.
// - KUBE-SVL (`localChain`) picks an endpoint on this node.
// - KUBE-EXT (`externalChain`) sends traffic for NodePorts, load balancer IPs and external IPs to one of those two.

import type { Match } from '../../match/registry.ts'
import { type Rule, rule } from '../../ruleset/rule.ts'
import { isExternallyAccessible } from '../categorize-endpoints.ts'
import { clusterChain, externalChain, localChain } from '../chain-names.ts'
import { localTrafficMatch, notLocalTrafficMatch } from '../local-traffic.ts'
import {
  commentOf,
  type OwnSection,
  originOf,
  ownChain,
  type SectionContext,
  toAddress,
  toMarkMasq,
  transportMatches,
} from './section.ts'

/**
 * Marks traffic to the cluster IP for masquerading: all of it with `masqueradeAll`, and otherwise what does not come
 * from a Pod. This is the first rule of KUBE-SVC or KUBE-SVL.
 */
export const internalMasqueradeSection: OwnSection = (port, { options }) => {
  const { facts: portInfo, endpoints, hash } = port
  // `detector` recognizes traffic from Pods. Without it, only `masqueradeAll` causes masquerading.
  const masquerades = options.masqueradeAll || options.detector !== undefined
  // `hasInternal` is true if there is an endpoint that `internalTrafficPolicy` allows.
  if (!endpoints.hasInternal || !masquerades) return []
  const { protocolMatch, portMatch } = transportMatches(portInfo.protocol, portInfo.port)
  const notFromPod =
    options.masqueradeAll || options.detector === undefined ? undefined : notLocalTrafficMatch(options.detector)
  return ownChain(portInfo.isInternalLocal ? localChain(hash) : clusterChain(hash), [
    rule(
      [notFromPod, toAddress(portInfo.clusterIp), protocolMatch, commentOf(`${portInfo.id} cluster IP`), portMatch],
      toMarkMasq,
      originOf(port),
    ),
  ])
}

/**
 * Generates the KUBE-EXT chain of one Service port. With the Cluster policy, it marks all traffic for masquerading and
 * jumps to KUBE-SVC. With the Local policy, external clients keep their source address and go to KUBE-SVL.
 */
export const externalPolicySection: OwnSection = (port, context) => {
  const { facts: portInfo, endpoints, hash } = port
  if (!endpoints.hasEndpoints || !isExternallyAccessible(portInfo)) return []
  const origin = originOf(port)
  const leadingRules: readonly Rule[] = portInfo.isExternalLocal
    ? localPolicyExemptions(portInfo.id, clusterChain(hash), context).map((exemption) => ({ ...exemption, origin }))
    : [rule([commentOf(`masquerade traffic for ${portInfo.id} external destinations`)], toMarkMasq, origin)]
  const target = portInfo.isExternalLocal ? localChain(hash) : clusterChain(hash)
  // If the Local policy finds no endpoint on this node, the packet is not translated, and a filter rule drops it.
  const finalJump = endpoints.hasExternal ? [rule([], { kind: 'jump', chain: target }, origin)] : []
  return ownChain(externalChain(hash), [...leadingRules, ...finalJump])
}

// Under the Local policy, traffic from Pods and from the node itself may still use every endpoint, as if it had gone
// out to the load balancer and back. `id` names the Service port in rule comments, and `cluster` is its KUBE-SVC chain.
function localPolicyExemptions(id: string, cluster: string, { options }: SectionContext): readonly Rule[] {
  const fromNode: Match = { kind: 'addr-type', source: { type: 'LOCAL' } }
  const toCluster = { kind: 'jump', chain: cluster } as const
  const podComment = commentOf(`pod traffic for ${id} external destinations`)
  const podTraffic =
    options.detector === undefined ? [] : [rule([localTrafficMatch(options.detector), podComment], toCluster)]
  return [
    ...podTraffic,
    rule([commentOf(`masquerade LOCAL traffic for ${id} external destinations`), fromNode], toMarkMasq),
    rule([commentOf(`route LOCAL traffic for ${id} external destinations`), fromNode], toCluster),
  ]
}
