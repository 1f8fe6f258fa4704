// The NetworkPolicy step of `explain`. It returns *hops*, the reported steps of a connection, each of which passes,
// fails or is unknown. If a connection is denied, the policy that comes closest to allowing it is reported as the
// cause.

import { type Explanation, printRef, refOf } from '@kubewire/kube-model'
import { type KnownPod, misspeltLabel } from '../input/pod-index.ts'
import {
  allMatch,
  type Direction,
  type Flow,
  matchPeers,
  matchPorts,
  type NetworkPolicy,
  type Peer,
  type PolicyMatch,
  rulesOf,
} from '../policy/network-policy.ts'
import { otherApiPolicyRef, type PolicyDecision } from '../policy/policy-index.ts'
import { type Edit, withField } from './edit.ts'
import { type ExplainContext, nameOf } from './explain-context.ts'
import { fails, type Hop, type HopProblem, passes, unknown } from './hop.ts'
import type { ServiceCall, StepInputs } from './plan.ts'
import { allowOnly } from './policy-fix.ts'

/**
 * Checks each of `directions`: egress from the client, ingress to the destination, or both. A denial in one does not
 * skip the other, because both may need a fix. `call` is the Service and port that the client connected to, if any.
 */
export function policyHop(context: ExplainContext, { flow, directions, call }: StepInputs['policy']): readonly Hop[] {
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
  const [ownEnd, peerEnd] = direction === 'egress' ? [flow.from, flow.to] : [flow.to, flow.from]
  if (ownEnd.kind !== 'pod') return []
  const decision = context.policies.decide(flow, direction)
  const { isAllowed, isolating, rules, undecidedPolicy } = decision
  const traffic = `${flow.protocol} ${flow.port} ${direction === 'egress' ? 'to' : 'from'} ${nameOf(peerEnd)}`
  const steps = explainRules(decision)
  if (typeof isAllowed === 'string') {
    const whyUndecided = isAllowed
    // On a live cluster, an undecided result that no policy causes is attributed to a missing RBAC permission to list
    // policies. `whyUndecided` then names that permission.
    const fix =
      context.input.isCluster && undecidedPolicy === undefined
        ? 'run it as a user with that permission'
        : 'check that object, or try the connection'
    return [
      unknown(direction, {
        what: `${traffic} may be denied: ${whyUndecided}`,
        object: undecidedPolicy && otherApiPolicyRef(undecidedPolicy),
        fix,
        steps,
      }),
    ]
  }
  if (!isAllowed) {
    const denial = { context, flow, direction, decision, pod: ownEnd.pod, peerEnd, traffic, call }
    const what = `NetworkPolicy denies ${traffic} for ${printRef(ownEnd.pod.ref)}`
    return [fails(direction, { what, ...causeOf(denial), steps })]
  }
  if (isolating.length === 0) return [passes(direction, `no NetworkPolicy restricts ${direction} of ${nameOf(ownEnd)}`)]
  const allowing = rules.find(({ peers, ports }) => peers === true && ports === true)
  // An isolated Pod that no rule opens can still be reached from its own node.
  if (allowing === undefined) return [passes(direction, `${traffic} is allowed, since that is the Pod's own node`)]
  const ref = refOf(allowing.policy)
  return [passes(direction, `${printRef(ref)} ${allowing.rule.path} allows ${traffic}`, [ref], steps)]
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
  readonly peerEnd: Peer
  /** Describes the connection, such as `TCP 80 from Pod shop/web`. */
  readonly traffic: string
  readonly call: ServiceCall | undefined
}

/** The policy and field that cause a denial, and how to fix them. */
type DenialCause = Omit<HopProblem, 'what'>
type RuleResult = PolicyDecision['rules'][number]

/**
 * Finds the most likely cause of a denial. In order: a typo in a `podSelector`, a rule with the wrong port, a rule with
 * the wrong peer, or no rule at all. The wrong peer comes first if the rule with the wrong port looks unrelated.
 */
function causeOf(denial: Denial): DenialCause {
  const typo = selectorTypoCause(denial)
  if (typo !== undefined) return typo
  const { decision, direction, pod, traffic, call } = denial
  const { isolating, rules } = decision
  // A rule whose peers match. A rule that only allows DNS to everyone is not meant for this connection.
  const wrongPort = rules.find((result) => result.peers === true && !isDnsForEveryone(result))
  // A rule whose ports match, preferably one that lists them explicitly.
  const wrongPeer =
    rules.find(({ ports, rule }) => ports === true && rule.ports.length > 0) ??
    rules.find(({ ports }) => ports === true)
  if (wrongPort !== undefined) {
    // A rule that is open to all namespaces, such as one for metrics, is probably not meant for this connection. It is
    // reported only if it lists the Service's port, or if there is no rule with a wrong peer to report instead.
    if (listsServicePort(wrongPort, call) || restrictsPeers(wrongPort) || wrongPeer === undefined)
      return wrongPortCause(denial, wrongPort)
  }
  if (wrongPeer !== undefined) return wrongPeerCause(denial, wrongPeer)
  // Prefer a policy without rules for this direction, such as a default-deny policy.
  const policy = isolating.find((one) => rulesOf(one, direction)?.length === 0) ?? isolating[0]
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
    const label = misspeltLabel(matchLabels, pod.labels)
    if (label === undefined) continue
    const wouldAllow = (rulesOf(policy, direction) ?? []).some(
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
        text: `select ${label}`,
        object: withField(policy, 'spec.podSelector.matchLabels', { ...Object.fromEntries(matching), [key]: value }),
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
  const replace = {
    text: `replace port ${servicePort} with ${flow.port}`,
    object: withField(policy, `${rule.path}.ports`, ports),
  }
  const hint = namesServicePort ? `; ${servicePort} is the Service's port, but policies see the Pod's` : ''
  return {
    object: refOf(policy),
    field: `${rule.path}.ports`,
    message: `it allows only ${listed.join(', ')}, not ${flow.protocol} ${flow.port}${hint}`,
    ...fixesFor(denial, policy, ...(namesServicePort ? [replace] : [])),
  }
}

function wrongPeerCause(denial: Denial, { rule, policy }: RuleResult): DenialCause {
  const { peerEnd } = denial
  const label =
    peerEnd.kind === 'pod'
      ? rule.peers.map((one) => misspeltLabel(one.podSelector?.matchLabels ?? {}, peerEnd.pod.labels)).find(Boolean)
      : undefined
  return {
    object: refOf(policy),
    field: `${rule.path}.${rule.peersField}`,
    message: `no peer matches ${nameOf(peerEnd)}${label === undefined ? '' : `, which has ${label}`}`,
    ...fixesFor(denial, policy),
  }
}

/**
 * Returns advice as text (`fix`) and candidate changes to objects (`edits`). The `corrections` to an existing policy
 * come first, because they are probably what its author intended. After them comes a new rule for only this connection,
 * in `policy` or in a new one.
 */
function fixesFor(
  { context, flow, direction, call }: Denial,
  policy: NetworkPolicy | undefined,
  ...corrections: readonly Edit[]
): Pick<HopProblem, 'fix' | 'edits'> {
  const { fix, edits = [] } = allowOnly(context, flow, direction, policy, call?.service.spec?.selector)
  return { fix, edits: [...corrections, ...edits] }
}

function explainRules({ isolating, rules }: PolicyDecision): readonly Explanation[] {
  const describeMatch = (match: PolicyMatch): string => {
    if (typeof match === 'string') return `may match (${match})`
    return match ? 'match' : 'do not match'
  }
  return isolating.map((policy) => {
    const policyRules = rules.filter((result) => result.policy === policy)
    return {
      where: printRef(refOf(policy)),
      what: policyRules.length === 0 ? 'selects the Pod and has no rule' : 'selects the Pod',
      steps: policyRules.map(({ rule, peers, ports }) => ({
        where: rule.path,
        what: `peers ${describeMatch(peers)}; ports ${describeMatch(ports)}`,
      })),
    }
  })
}
