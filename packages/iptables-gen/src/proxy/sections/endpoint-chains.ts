// Generates the KUBE-SVC and KUBE-SVL chains, which pick an endpoint, and the KUBE-SEP chains, which DNAT to it. These
// make up most of a cluster's rules.
//
// Each exported function (a `PortChainSection`) returns chains of a single Service port. `port.facts` has the port's
// settings from the Service, and each rule's `origin` records that Service. In a large cluster (by default, more than
// 1,000 endpoints), these rules have no comments.

import type { Match } from '../../match/registry.ts'
import type { Rule } from '../../ruleset/rule.ts'
import { usesClusterEndpoints, usesLocalEndpoints } from '../categorize-endpoints.ts'
import { clusterChainName, localChainName } from '../chain-names.ts'
import type { EndpointInfo } from '../endpoint.ts'
import {
  chainUnlessEmpty,
  commentMatch,
  jumpToMarkMasq,
  type PortChainSection,
  type PortWithChainNames,
  type SectionContext,
  serviceRefOf,
  sourceMatch,
  transportMatches,
} from './section.ts'
import { affinityCheckMatch, affinitySetMatch } from './session-affinity.ts'

const noMatches: readonly Match[] = []

/** Generates the KUBE-SVC rules, which pick an endpoint under the Cluster traffic policy. */
export const clusterEndpointChoiceSection: PortChainSection = (port, context) =>
  usesClusterEndpoints(port.facts)
    ? chainUnlessEmpty(clusterChainName(port.hash), buildEndpointChoiceRules(port, port.endpoints.cluster, context))
    : []

/** Generates the KUBE-SVL rules, which pick an endpoint on this node. */
export const localEndpointChoiceSection: PortChainSection = (port, context) =>
  usesLocalEndpoints(port.facts)
    ? chainUnlessEmpty(localChainName(port.hash), buildEndpointChoiceRules(port, port.endpoints.local, context))
    : []

/** Generates a KUBE-SEP chain for each endpoint that KUBE-SVC or KUBE-SVL can pick (`endpoints.reachable`). */
export const endpointChainsSection: PortChainSection = (port, { isLargeCluster }) => {
  const { facts: portInfo, endpoints } = port
  const origin = serviceRefOf(port)
  const { protocolMatch, portMatch } = transportMatches(portInfo.protocol)
  const comment = isLargeCluster ? noMatches : [commentMatch(portInfo.id)]
  const leadingMatches = [protocolMatch, ...comment]
  const matchesWithoutAffinity: readonly Match[] = [...leadingMatches, portMatch]
  const names = port.endpointChainNames(endpoints.reachable)
  return endpoints.reachable.map((endpoint, i) => {
    const name = names[i] as string
    // With session affinity, the DNAT rule also records the client in this endpoint's `-m recent` list.
    const matches =
      portInfo.affinitySeconds === undefined
        ? matchesWithoutAffinity
        : [...leadingMatches, affinitySetMatch(name), portMatch]
    return {
      name,
      rules: [
        // Hairpin: a Pod that reaches itself through the Service must be masqueraded, or its reply would bypass the
        // NAT.
        { matches: [sourceMatch(endpoint.ip), ...comment], target: jumpToMarkMasq, origin },
        { matches, target: { kind: 'dnat', address: endpoint.ip.text, port: endpoint.port }, origin },
      ],
    }
  })
}

/** Returns the rules that pick one of the endpoints: first any session affinity checks, then a random choice. */
function buildEndpointChoiceRules(
  port: PortWithChainNames,
  endpoints: readonly EndpointInfo[],
  context: SectionContext,
): readonly Rule[] {
  const { facts: portInfo } = port
  const { affinitySeconds } = portInfo
  const origin = serviceRefOf(port)
  const jumps = port.endpointChainNames(endpoints).map((chain, i) => ({
    target: { kind: 'jump', chain } as const,
    comment: context.isLargeCluster ? noMatches : [commentMatch(`${portInfo.id} -> ${endpoints[i]?.text}`)],
  }))
  const randomChoiceRules = jumps.map(({ target, comment }, i): Rule => {
    const randomMatch = randomMatchFor(jumps.length - i)
    return { matches: comment.length === 0 ? randomMatch : [...comment, ...randomMatch], target, origin }
  })
  if (affinitySeconds === undefined) return randomChoiceRules
  const affinityRules = jumps.map(({ target, comment }): Rule => {
    return { matches: [...comment, affinityCheckMatch(target.chain, affinitySeconds)], target, origin }
  })
  return [...affinityRules, ...randomChoiceRules]
}

// The results of `randomMatchFor` for 0 to 32 remaining endpoints, which all Services share. Matches for larger numbers
// are built on demand.
const randomMatches: readonly (readonly Match[])[] = Array.from({ length: 33 }, (_, remaining) =>
  makeRandomMatch(remaining),
)

/**
 * Returns the match that succeeds with probability 1/`remaining`, or no match for the last endpoint. The rules for
 * three endpoints thus match with 1/3, 1/2 and always, which gives each endpoint an equal share.
 */
function randomMatchFor(remaining: number): readonly Match[] {
  return randomMatches[remaining] ?? makeRandomMatch(remaining)
}

function makeRandomMatch(remaining: number): readonly Match[] {
  return remaining < 2 ? noMatches : [{ kind: 'statistic', probability: 1 / remaining }]
}
