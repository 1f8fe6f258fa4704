// The NetworkPolicy step of `explain`. It returns hops, each of which passes, fails or is unknown. If a connection is
// denied, the policy that comes closest to allowing it is reported as the cause.

import { type Explanation, printRef, refOf } from '@kubewire/kube-model'
import type { Doubt } from '../../cluster/doubt.ts'
import { invalidField, unreviewed } from '../../cluster/doubt-reason.ts'
import { reviewedEntryOf } from '../../input/private-entries.ts'
import { placeholderFix, placeholderPattern } from '../../input/repository-files.ts'
import type { Direction, Flow, PolicyMatch } from '../../policy/network-policy.ts'
import type { PolicyDecision, RuleResult } from '../../policy/policy-index.ts'
import { otherApiPolicyRef } from '../../policy/undecided-policies.ts'
import { isExternalClient, printPeer } from '../clients/peers.ts'
import type { ExplainContext } from '../explain-context.ts'
import { failingHop, type Hop, passingHop, unknownHop } from '../hop.ts'
import type { ServiceCall, StepInputs } from '../plan.ts'
import { findDenialCause } from './denial-cause.ts'

/**
 * Checks each of `directions`: egress from the client, ingress to the destination, or both. A denial in one does not
 * skip the other, because both may need a fix. `call` is the Service and port that the client connected to, if any.
 */
export function runPolicyStep(
  context: ExplainContext,
  { flow, directions, call }: StepInputs['policy'],
): readonly Hop[] {
  return directions.flatMap((direction) => checkDirection(context, flow, direction, call))
}

/**
 * Checks one direction. Returns no hop unless the client (for egress) or the destination (for ingress) is a Pod of the
 * input.
 */
function checkDirection(
  context: ExplainContext,
  flow: Flow,
  direction: Direction,
  call: ServiceCall | undefined,
): readonly Hop[] {
  const [selectedEnd, peerEnd] = direction === 'egress' ? [flow.from, flow.to] : [flow.to, flow.from]
  if (selectedEnd.kind !== 'pod') return []
  const decision = context.policies.decide(flow, direction)
  const { verdict, isolatingPolicies, ruleResults, undecidedPolicy } = decision
  const traffic = `${flow.protocol} ${flow.port} ${direction === 'egress' ? 'to' : 'from'} ${printPeer(peerEnd)}`
  const steps = explainRules(decision)
  if (typeof verdict === 'object') {
    const what = `${traffic} may be denied: ${verdict.what}`
    const object = undecidedPolicy && otherApiPolicyRef(undecidedPolicy)
    return [unknownHop(direction, { ...verdict, what, object, steps })]
  }
  const unresolved = context.ignoresBypasses ? undefined : findUnresolvedRule(decision)
  if (unresolved !== undefined) {
    const what = `${traffic} depends on the placeholder in an ipBlock of ${printRef(refOf(unresolved.policy))}`
    const cause = { object: refOf(unresolved.policy), field: unresolved.rule.path, reason: invalidField('ipBlock') }
    return [unknownHop(direction, { ...cause, what, fix: placeholderFix, steps })]
  }
  if (!verdict) {
    const denial = { context, flow, direction, decision, pod: selectedEnd.pod, peerEnd, traffic, call }
    const what = `NetworkPolicy denies ${traffic} for ${printRef(selectedEnd.pod.ref)}`
    const hop = failingHop(direction, { what, ...findDenialCause(denial), steps })
    const tunnel = context.ignoresBypasses ? undefined : findAmbientTunnel(context, flow, direction)
    return [tunnel ? unknownHop(direction, { ...tunnel, what: `${what}, but ${tunnel.what}`, steps }) : hop]
  }
  if (isolatingPolicies.length === 0)
    return [passingHop(direction, `no NetworkPolicy restricts ${direction} of ${printPeer(selectedEnd)}`)]
  const allowingRule = ruleResults.find(({ peersMatch, portsMatch }) => peersMatch === true && portsMatch === true)
  // An isolated Pod that no rule opens can still be reached from its own node.
  if (allowingRule === undefined)
    return [passingHop(direction, `${traffic} is allowed, since that is the Pod's own node`)]
  const ref = refOf(allowingRule.policy)
  return [passingHop(direction, `${printRef(ref)} ${allowingRule.rule.path} allows ${traffic}`, [ref], steps)]
}

/** Source: Istio's "Ambient and Kubernetes NetworkPolicy". The mesh carries the traffic for every port of a Pod to this one. */
const hbonePort = 15008

/** Doubts a denial if the destination is in Istio's ambient mode, and a policy opens its tunnel to the client. */
function findAmbientTunnel(context: ExplainContext, flow: Flow, direction: Direction): Doubt | undefined {
  if (flow.to.kind !== 'pod' || flow.protocol !== 'TCP' || isExternalClient(context, flow.from)) return undefined
  const { labels, namespace } = flow.to.pod
  const key = 'istio.io/dataplane-mode'
  if ((labels[key] ?? context.snapshot.namespaces.get(namespace)?.metadata?.labels?.[key]) !== 'ambient')
    return undefined
  const decide = (one: Direction): PolicyDecision => context.policies.decide({ ...flow, port: hbonePort }, one)
  if (decide('egress').verdict === false || decide('ingress').verdict === false) return undefined
  const opening = decide(direction).ruleResults.filter(({ peersMatch, portsMatch }) => peersMatch && portsMatch)
  const policies = opening.map(({ policy }) => refOf(policy))
  const reason = unreviewed(policies.map(reviewedEntryOf), context.options.reviewed)
  const what = `port ${hbonePort} is open, through which Istio's ambient mode tunnels every port`
  return reason && { what, object: policies[0], reason, fix: 'limit the peers of that port' }
}

/** Finds a rule that decides by a placeholder, which matches no address. In `cidr` it may allow, and in `except` deny. */
function findUnresolvedRule({ verdict, ruleResults }: PolicyDecision): RuleResult | undefined {
  const isPlaceholder = (text = ''): boolean => placeholderPattern.test(text)
  const forPort = ruleResults.filter(({ portsMatch }) => portsMatch !== false)
  if (!verdict) return forPort.find(({ rule }) => rule.peers.some(({ ipBlock }) => isPlaceholder(ipBlock?.cidr)))
  const allowing = forPort.filter(({ peersMatch, portsMatch }) => peersMatch === true && portsMatch === true)
  const mayExcept = ({ rule: { peers } }: RuleResult): boolean =>
    peers.length > 0 && peers.every(({ ipBlock }) => ipBlock?.except?.some(isPlaceholder))
  return allowing.every(mayExcept) ? allowing[0] : undefined
}

function explainRules({ isolatingPolicies, ruleResults }: PolicyDecision): readonly Explanation[] {
  const describeMatch = (match: PolicyMatch): string => {
    if (typeof match === 'object') return `may match (${match.what})`
    return match ? 'match' : 'do not match'
  }
  return isolatingPolicies.map((policy) => {
    const policyRules = ruleResults.filter((result) => result.policy === policy)
    return {
      where: printRef(refOf(policy)),
      what: policyRules.length === 0 ? 'selects the Pod and has no rule' : 'selects the Pod',
      steps: policyRules.map(({ rule, peersMatch, portsMatch }) => ({
        where: rule.path,
        what: `peers ${describeMatch(peersMatch)}; ports ${describeMatch(portsMatch)}`,
      })),
    }
  })
}
