// Evaluates NetworkPolicies for one side of a diff, which is the old or the new manifests. `evaluatePoliciesAtBothEnds`
// checks both ends of a connection to a Service port, and `createPodPolicyEvaluator` checks one end of any connection.

import { keyOf, type ObjectRef, refOf } from '@kubewire/kube-model'
import type { Doubt } from '../../cluster/doubt.ts'
import { printNeeds } from '../../cluster/doubt-reason.ts'
import { type Callee, decidePolicyAccess } from '../../engine/policy/connections.ts'
import {
  allMatch,
  anyMatch,
  type Direction,
  type FlowEnd,
  matchPeers,
  matchPorts,
  policyRulesOf,
} from '../../policy/network-policy.ts'
import type { PolicyChecks, PolicyConnection } from '../samples/policy-checks.ts'
import type { WorkloadIndex } from '../samples/workloads.ts'
import type { AccessAnswer } from './answer.ts'

/** The possible results for a connection. `partly allowed` means that only some of its endpoints can be reached. */
const answerByPolicyAccess = {
  allowed: { outcome: 'admitted', text: 'allowed' },
  'partly allowed': { outcome: 'partly', text: 'partly allowed' },
  'not known': { outcome: 'unknown', text: 'not known' },
  denied: { outcome: 'not-admitted', text: 'denied' },
} as const satisfies Record<string, AccessAnswer>

/**
 * Evaluates whether the policies at both ends allow a client to connect to `callee`: a Service port, the cluster DNS or
 * the internet. A callee that does not exist on this side is `undefined`, and counts as denied.
 */
export function evaluatePoliciesAtBothEnds(
  { context }: WorkloadIndex,
  from: FlowEnd,
  callee: Callee | undefined,
): AccessAnswer {
  if (callee === undefined) return answerByPolicyAccess.denied
  const { access, doubts } = decidePolicyAccess(context, from, callee)
  return withDoubts(answerByPolicyAccess[access], doubts)
}

function withDoubts(answer: AccessAnswer, doubts: readonly Doubt[]): AccessAnswer {
  if (doubts.length === 0) return answer
  return { ...answer, uncertainties: [...new Set(doubts.map(({ reason }) => printNeeds(reason)))].sort() }
}

/**
 * Returns the objects that determine the policy result at one end: the isolating policies, the workload and its
 * Namespace.
 */
export function policyDecidingObjects(
  { context }: WorkloadIndex,
  peer: FlowEnd,
  direction: Direction,
): readonly ObjectRef[] {
  if (peer.kind !== 'pod') return []
  const policies = context.policies.isolatingPoliciesOf(peer.pod, direction).map((policy) => refOf(policy))
  return [...policies, peer.pod.ref, { kind: 'Namespace', name: peer.pod.namespace }]
}

/** The NetworkPolicies that isolate one Pod in one direction. Policies of other APIs are not evaluated. */
export interface PodPolicyEvaluator {
  /** The policies as `namespace/name`. Empty if the Pod is not isolated. */
  readonly policyNames: readonly string[]
  answer(connection: PolicyConnection): AccessAnswer
}

/**
 * Collects the policies that isolate the Pod under test on one side, with a function that evaluates a
 * connection against them. Each end of a connection has `peerBySide`: its Pod or address on the old and on the new
 * side.
 *
 * @param sideIndex - 0 for the old side, 1 for the new one
 */
export function createPodPolicyEvaluator(
  { context }: WorkloadIndex,
  sideIndex: 0 | 1,
  { podUnderTest, direction }: PolicyChecks,
): PodPolicyEvaluator {
  const testedPeer = podUnderTest.peerBySide[sideIndex]
  const namespace = testedPeer.kind === 'pod' ? testedPeer.pod.namespace : ''
  const policies = testedPeer.kind === 'pod' ? context.policies.isolatingPoliciesOf(testedPeer.pod, direction) : []
  const rules = policies.flatMap((policy) => policyRulesOf(policy, direction) ?? [])
  const answer = ({ otherEnd, protocol, portBySide }: PolicyConnection): AccessAnswer => {
    if (policies.length === 0) return answerByPolicyAccess.allowed
    const peer = otherEnd.peerBySide[sideIndex]
    const { namespaceLabels } = otherEnd
    // The other end may be a synthetic Pod in a namespace that is not in the input. `namespaceLabels` then has the
    // labels of that namespace.
    const environment = {
      ...context.policies.environment,
      ...(namespaceLabels && { namespaceLabels: () => namespaceLabels }),
    }
    const peers = direction === 'ingress' ? { from: peer, to: testedPeer } : { from: testedPeer, to: peer }
    const flow = { ...peers, protocol, port: portBySide[sideIndex] }
    const match = anyMatch(
      rules.map((rule) => allMatch([matchPorts(rule, flow), matchPeers(rule, peer, namespace, environment)])),
    )
    if (typeof match === 'object') return withDoubts(answerByPolicyAccess['not known'], [match])
    return match ? answerByPolicyAccess.allowed : answerByPolicyAccess.denied
  }
  return { policyNames: policies.map(keyOf), answer }
}
