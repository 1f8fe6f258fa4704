// Lists the "sections", the functions that each generate one kind of kube-proxy's iptables rules. If several sections
// add rules to the same chain, their order here is the order of those rules. A `StaticSection` generates rules that do
// not depend on any Service. The other sections run once for each Service port.

import { clusterIpSection } from './cluster-ip.ts'
import { clusterEndpointChoiceSection, endpointChainsSection, localEndpointChoiceSection } from './endpoint-chains.ts'
import { externalIpSection } from './external-ip.ts'
import { forwardSection } from './forward.ts'
import { healthCheckSection } from './health-check.ts'
import { loadBalancerSection } from './load-balancer.ts'
import { localnetGuardSection } from './localnet-guard.ts'
import { masqueradeSection } from './masquerade.ts'
import { noEndpointsSection } from './no-endpoints.ts'
import { nodePortJumpSection, nodePortSection } from './node-port.ts'
import type { PortChainSection, SharedChainSection, StaticSection } from './section.ts'
import { sourceRangesSection } from './source-ranges.ts'
import { externalPolicySection, internalMasqueradeSection } from './traffic-policy.ts'

/** Static rules that precede the rules of Services. */
export const leadingStaticSections: readonly StaticSection[] = [masqueradeSection, localnetGuardSection]

/** A Service port's rules in the chains that all Services share, such as KUBE-SERVICES, by table. */
export const sharedChainSections: { readonly [table in 'filter' | 'nat']: readonly SharedChainSection[] } = {
  nat: [clusterIpSection, externalIpSection, loadBalancerSection, nodePortSection],
  // `loadBalancerSection` generates rules for both tables. In this one, they enforce `loadBalancerSourceRanges`.
  filter: [loadBalancerSection, noEndpointsSection, healthCheckSection],
}

/**
 * A Service port's rules in its own chains: KUBE-SVC and KUBE-SVL (pick any endpoint, or a local one), KUBE-EXT
 * (external traffic) and KUBE-FW (source ranges). Several sections may add to one chain.
 */
export const portChainSections: readonly PortChainSection[] = [
  // The masquerade rule must precede the rules that pick an endpoint in the same chain.
  internalMasqueradeSection,
  externalPolicySection,
  sourceRangesSection,
  clusterEndpointChoiceSection,
  localEndpointChoiceSection,
]

/** A Service port's KUBE-SEP chains, each of which DNATs to one endpoint. No other section adds rules to them. */
export const endpointSections: readonly PortChainSection[] = [endpointChainsSection]

/** Static rules that follow the rules of Services. */
export const trailingStaticSections: readonly StaticSection[] = [
  forwardSection,
  // The jumps to KUBE-NODEPORTS must be last in KUBE-SERVICES, so that rules for Service addresses take precedence.
  nodePortJumpSection,
]
