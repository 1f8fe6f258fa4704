// The NetworkPolicy step of `explain`. It returns *hops*, the reported steps of a connection, each of which passes,
// fails or is unknown. If a connection is denied, the policy that comes closest to allowing it is reported as the
// cause.

import { type Explanation, printRef, refOf } from '@kubewire/kube-model'
import { findMisspeltLabel, type KnownPod } from '../input/pod-index.ts'
import {
  allMatch,
  type Direction,
  type Flow,
  type FlowEnd,
  matchPeers,
  matchPorts,
  type NetworkPolicy,
  type PolicyMatch,
  policyRulesOf,
} from '../policy/network-policy.ts'
import { otherApiPolicyRef, type PolicyDecision } from '../policy/policy-index.ts'
import { type CandidateFix, withField } from './edit.ts'
import { type ExplainContext, printPeer } from './explain-context.ts'
import { failingHop, type Hop, type HopProblem, passingHop, unknownHop } from './hop.ts'
import type { ServiceCall, StepInputs } from './plan.ts'
import { buildAllowConnectionFix } from './policy-fix.ts'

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
  if (typeof verdict === 'string') {
    const whyUndecided = verdict
    // On a live cluster, an undecided result that no policy causes is attributed to a missing RBAC permission to list
    // policies. `whyUndecided` then names that permission.
    const fix =
      context.input.isCluster && undecidedPolicy === undefined
        ? 'run it as a user with that permission'
        : 'check that object, or try the connection'
    return [
      unknownHop(direction, {
        what: `${traffic} may be denied: ${whyUndecided}`,
        object: undecidedPolicy && otherApiPolicyRef(undecidedPolicy),
        fix,
        steps,
      }),
    ]
  }
  if (!verdict) {
    const denial = { context, flow, direction, decision, pod: selectedEnd.pod, peerEnd, traffic, call }
    const what = `NetworkPolicy denies ${traffic} for ${printRef(selectedEnd.pod.ref)}`
    return [failingHop(direction, { what, ...findDenialCause(denial), steps })]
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

/** A connection that the policies of `pod` deny in one direction. */
interface Denial {
  readonly context: ExplainContext
  readonly flow: Flow
  readonly direction: Direction
  /** The policies that isolate `pod`, and for each of their rules whether its `peers` and its `ports` match. */
  readonly decision: PolicyDecision
  readonly pod: KnownPod
  /** The other end of the connection. */
  readonly peerEnd: FlowEnd
  /** Describes the connection, such as `TCP 80 from Pod shop/web`. */
  readonly traffic: string
  readonly call: ServiceCall | undefined
}

/** The policy and field that cause a denial, and how to fix them. */
type DenialCause = Omit<HopProblem, 'what'>
type RuleResult = PolicyDecision['ruleResults'][number]

/**
 * Finds the most likely cause of a denial. In order: a typo in a `podSelector`, a rule with the wrong port, a rule with
 * the wrong peer, or no rule at all. The wrong peer comes first if the rule with the wrong port looks unrelated.
 */
function findDenialCause(denial: Denial): DenialCause {
  const typo = selectorTypoCause(denial)
  if (typo !== undefined) return typo
  const { decision, direction, pod, traffic, call } = denial
  const { isolatingPolicies, ruleResults } = decision
  // A rule whose peers match. A rule that only allows DNS to everyone is not meant for this connection.
  const wrongPortRule = ruleResults.find((result) => result.peersMatch === true && !isDnsForEveryone(result))
  // A rule whose ports match, preferably one that lists them explicitly.
  const wrongPeerRule =
    ruleResults.find(({ portsMatch, rule }) => portsMatch === true && rule.ports.length > 0) ??
    ruleResults.find(({ portsMatch }) => portsMatch === true)
  if (wrongPortRule !== undefined) {
    // A rule that is open to all namespaces, such as one for metrics, is probably not meant for this connection. It is
    // reported only if it lists the Service's port, or if there is no rule with a wrong peer to report instead.
    if (listsServicePort(wrongPortRule, call) || restrictsPeers(wrongPortRule) || wrongPeerRule === undefined)
      return wrongPortCause(denial, wrongPortRule)
  }
  if (wrongPeerRule !== undefined) return wrongPeerCause(denial, wrongPeerRule)
  // Prefer a policy without rules for this direction, such as a default-deny policy.
  const policy = isolatingPolicies.find((one) => policyRulesOf(one, direction)?.length === 0) ?? isolatingPolicies[0]
  return {
    object: policy && refOf(policy),
    field: `spec.${direction}`,
    message: `it isolates ${printRef(pod.ref)}, and no rule allows ${traffic}`,
    ...fixesFor(denial, policy),
  }
}

function isDnsForEveryone({ rule }: RuleResult): boolean {
  return rule.peers.length === 0 && rule.ports.every(({ port }) => port === 53)
}

/** Reports whether a peer of the rule has an `ipBlock`, a `podSelector`, or a `namespaceSelector` other than `{}`. */
function restrictsPeers({ rule }: RuleResult): boolean {
  return rule.peers.some(({ ipBlock, podSelector, namespaceSelector }) =>
    Boolean(ipBlock ?? podSelector ?? Object.keys(namespaceSelector ?? {})[0]),
  )
}

/** Finds a policy that would allow the connection if its `podSelector` did not misspell one of the Pod's labels. */
function selectorTypoCause(denial: Denial): DenialCause | undefined {
  const { context, flow, direction, pod, peerEnd } = denial
  for (const policy of context.policies.all) {
    if (policy.metadata?.namespace !== pod.namespace) continue
    const matchLabels = policy.spec?.podSelector?.matchLabels ?? {}
    // The Pod's label, as `key=value`, that the selector seems to misspell.
    const label = findMisspeltLabel(matchLabels, pod.labels)
    if (label === undefined) continue
    const wouldAllow = (policyRulesOf(policy, direction) ?? []).some(
      (rule) =>
        allMatch([matchPeers(rule, peerEnd, pod.namespace, context.policies.environment), matchPorts(rule, flow)]) ===
        true,
    )
    if (!wouldAllow) continue
    const [key = '', value] = label.split('=')
    const matching = Object.entries(matchLabels).filter(([name, text]) => pod.labels[name] === text)
    return {
      object: refOf(policy),
      field: 'spec.podSelector',
      message: `it would allow this, but does not select the Pod, which has ${label}`,
      ...fixesFor(denial, undefined, {
        instruction: `select ${label}`,
        changedObject: withField(policy, 'spec.podSelector.matchLabels', {
          ...Object.fromEntries(matching),
          [key]: value,
        }),
      }),
    }
  }
  return undefined
}

/** Reports whether a rule lists the Service's `port`. This is a common mistake: policies see the `targetPort`. */
function listsServicePort({ rule }: RuleResult, call: ServiceCall | undefined): boolean {
  return rule.ports.some(({ port }) => port === call?.port)
}

function wrongPortCause(denial: Denial, result: RuleResult): DenialCause {
  const { flow, call } = denial
  const { policy, rule } = result
  const servicePort = call?.port
  const namesServicePort = listsServicePort(result, call)
  const listed = rule.ports.map(
    ({ protocol = 'TCP', port = 'all', endPort }) => `${protocol} ${port}${endPort ? `-${endPort}` : ''}`,
  )
  const ports = rule.ports.map((one) => (one.port === servicePort ? { ...one, port: flow.port } : one))
  const replacePortFix = {
    instruction: `replace port ${servicePort} with ${flow.port}`,
    changedObject: withField(policy, `${rule.path}.ports`, ports),
  }
  const hint = namesServicePort ? `; ${servicePort} is the Service's port, but policies see the Pod's` : ''
  return {
    object: refOf(policy),
    field: `${rule.path}.ports`,
    message: `it allows only ${listed.join(', ')}, not ${flow.protocol} ${flow.port}${hint}`,
    ...fixesFor(denial, policy, ...(namesServicePort ? [replacePortFix] : [])),
  }
}

function wrongPeerCause(denial: Denial, { rule, policy }: RuleResult): DenialCause {
  const { peerEnd } = denial
  const label =
    peerEnd.kind === 'pod'
      ? rule.peers.map((one) => findMisspeltLabel(one.podSelector?.matchLabels ?? {}, peerEnd.pod.labels)).find(Boolean)
      : undefined
  return {
    object: refOf(policy),
    field: `${rule.path}.${rule.peersField}`,
    message: `no peer matches ${printPeer(peerEnd)}${label === undefined ? '' : `, which has ${label}`}`,
    ...fixesFor(denial, policy),
  }
}

/**
 * Returns advice as text (`fix`) and candidate changes to objects (`candidateFixes`). The `corrections` to an existing policy
 * come first, because they are probably what its author intended. After them comes a new rule for only this connection,
 * in `policy` or in a new one.
 */
function fixesFor(
  { context, flow, direction, call }: Denial,
  policy: NetworkPolicy | undefined,
  ...corrections: readonly CandidateFix[]
): Pick<HopProblem, 'fix' | 'candidateFixes'> {
  const { fix, candidateFixes = [] } = buildAllowConnectionFix(
    context,
    flow,
    direction,
    policy,
    call?.service.spec?.selector,
  )
  return { fix, candidateFixes: [...corrections, ...candidateFixes] }
}

function explainRules({ isolatingPolicies, ruleResults }: PolicyDecision): readonly Explanation[] {
  const describeMatch = (match: PolicyMatch): string => {
    if (typeof match === 'string') return `may match (${match})`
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
