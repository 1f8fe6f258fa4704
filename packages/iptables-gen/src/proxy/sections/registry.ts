// Lists the "sections", the functions that each generate one kind of iptables rule. Their order here is the order of
// the rules in each chain. static-chains.ts calls the static sections, and service-rules.ts the per-Service ones.

import { clusterIpSection } from './cluster-ip.ts'
import { clusterDispatchSection, endpointChainsSection, localDispatchSection } from './endpoint-chains.ts'
import { externalIpSection } from './external-ip.ts'
import { forwardSection } from './forward.ts'
import { healthCheckSection } from './health-check.ts'
import { loadBalancerSection } from './load-balancer.ts'
import { localnetGuardSection } from './localnet-guard.ts'
import { masqueradeSection } from './masquerade.ts'
import { noEndpointsSection } from './no-endpoints.ts'
import { nodePortJumpSection, nodePortSection } from './node-port.ts'
import type { OwnSection, PortSection, StaticSection } from './section.ts'
import { sourceRangesSection } from './source-ranges.ts'
import { externalPolicySection, internalMasqueradeSection } from './traffic-policy.ts'

/** Static rules that precede the rules of Services. */
export const firstSections: readonly StaticSection[] = [masqueradeSection, localnetGuardSection]

/** A Service port's rules in the chains that all Services share, by table. */
export const sharedSections: { readonly [table in 'filter' | 'nat']: readonly PortSection[] } = {
  nat: [clusterIpSection, externalIpSection, loadBalancerSection, nodePortSection],
  // In the filter table, `loadBalancerSection` drops traffic from outside the source ranges.
  filter: [loadBalancerSection, noEndpointsSection, healthCheckSection],
}

/**
 * A Service port's rules in its own KUBE-SVC, KUBE-SVL, KUBE-EXT and KUBE-FW chains. Several sections may add to one
 * chain.
 */
export const ownSections: readonly OwnSection[] = [
  // The masquerade rule must precede the rules that pick an endpoint in the same chain.
  internalMasqueradeSection,
  externalPolicySection,
  sourceRangesSection,
  clusterDispatchSection,
  localDispatchSection,
]

/** A Service port's KUBE-SEP chains, to which no other section adds rules. */
export const endpointSections: readonly OwnSection[] = [endpointChainsSection]

/** Static rules that follow the rules of Services. */
export const lastSections: readonly StaticSection[] = [
  forwardSection,
  // The NodePort jumps must be last in KUBE-SERVICES.
  nodePortJumpSection,
]
