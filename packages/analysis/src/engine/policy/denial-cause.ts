// Finds the NetworkPolicy and field that most likely cause a denied connection, and suggests fixes, for `explain`
// (policy-hop.ts). `call` is the Service and port that the client connected to, if any.

import { printRef, refOf } from '@kubewire/kube-model'
import type { KnownPod } from '../../input/known-pods.ts'
import { findMisspeltLabel } from '../../input/pod-index.ts'
import {
  allMatch,
  type Direction,
  type Flow,
  type FlowEnd,
  matchPeers,
  matchPorts,
  type NetworkPolicy,
  policyRulesOf,
} from '../../policy/network-policy.ts'
import type { PolicyDecision } from '../../policy/policy-index.ts'
import { printPeer } from '../clients/peers.ts'
import { type CandidateFix, withField } from '../edit.ts'
import type { ExplainContext } from '../explain-context.ts'
import type { HopProblem } from '../hop.ts'
import type { ServiceCall } from '../plan.ts'
import { buildAllowConnectionFix } from './policy-fix.ts'

/** A connection that the policies of `pod` deny in one direction. */
interface Denial {
  readonly context: ExplainContext
  readonly flow: Flow
  readonly direction: Direction
  /** The policies that isolate `pod`, and for each of their rules whether its peers and its ports match. */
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
export function findDenialCause(denial: Denial): DenialCause {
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
 * Returns advice as text (`fix`) and candidate changes to objects. The `corrections` to an existing policy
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
