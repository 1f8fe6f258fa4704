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
 * Checks egress from the client, then ingress to the destination. Both results are reported, because both may need a
 * fix. `call` describes the Service and port that the client connected to, if any.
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
  const steps = stepsOf(decision)
  // A string means that the result is undecided, and says what it depends on.
  if (typeof isAllowed === 'string') {
    const fix =
      context.input.isCluster && undecidedPolicy === undefined
        ? 'run it as a user with that permission'
        : 'check that object, or try the connection'
    return [
      unknown(direction, {
        what: `${traffic} may be denied: ${isAllowed}`,
        object: undecidedPolicy && otherApiPolicyRef(undecidedPolicy),
        fix,
        steps,
      }),
    ]
  }
  if (!isAllowed)
    return [fails(direction, { ...denial(context, flow, direction, decision, ownEnd.pod, traffic, call), steps })]
  if (isolating.length === 0) return [passes(direction, `no NetworkPolicy restricts ${direction} of ${nameOf(ownEnd)}`)]
  const allowing = rules.find(({ peers, ports }) => peers === true && ports === true)
  // An isolated Pod that no rule opens can still be reached from its own node.
  if (allowing === undefined) return [passes(direction, `${traffic} is allowed, since that is the Pod's own node`)]
  const ref = refOf(allowing.policy)
  return [passes(direction, `${printRef(ref)} ${allowing.rule.path} allows ${traffic}`, [ref], steps)]
}

/**
 * Finds the most likely cause of a denial. In order: a typo in a `podSelector`, a rule with the wrong port, a rule with
 * the wrong peer, or no rule at all.
 */
function denial(
  context: ExplainContext,
  flow: Flow,
  direction: Direction,
  { isolating, rules }: PolicyDecision,
  pod: KnownPod,
  traffic: string,
  call: ServiceCall | undefined,
): HopProblem {
  // The port before DNAT. Policies often list it by mistake instead of the Pod's port.
  const servicePort = call?.port
  // Corrections to an existing policy come before a new rule, because they are probably what the author intended.
  const fixes = (
    policy: NetworkPolicy | undefined,
    ...corrections: readonly Edit[]
  ): Pick<HopProblem, 'fix' | 'edits'> => {
    const { fix, edits = [] } = allowOnly(context, flow, direction, policy, call?.service.spec?.selector)
    return { fix, edits: [...corrections, ...edits] }
  }
  const what = `NetworkPolicy denies ${traffic} for ${printRef(pod.ref)}`
  const peerEnd = direction === 'egress' ? flow.to : flow.from
  for (const policy of context.policies.all) {
    if (policy.metadata?.namespace !== pod.namespace) continue
    // The Pod's label, as `key=value`, that the selector seems to misspell.
    const label = misspeltLabel(policy.spec?.podSelector?.matchLabels ?? {}, pod.labels)
    if (label === undefined) continue
    const wouldAllow = (rulesOf(policy, direction) ?? []).some(
      (rule) =>
        allMatch([matchPeers(rule, peerEnd, pod.namespace, context.policies.environment), matchPorts(rule, flow)]) ===
        true,
    )
    const [key = '', value] = label.split('=')
    const matching = Object.entries(policy.spec?.podSelector?.matchLabels ?? {}).filter(
      ([name, text]) => pod.labels[name] === text,
    )
    if (wouldAllow)
      return {
        what,
        object: refOf(policy),
        field: 'spec.podSelector',
        message: `it would allow this, but does not select the Pod, which has ${label}`,
        ...fixes(undefined, {
          text: `select ${label}`,
          object: withField(policy, 'spec.podSelector.matchLabels', { ...Object.fromEntries(matching), [key]: value }),
        }),
      }
  }
  // A rule whose peers match. Skip a rule that only allows DNS to everyone, since it is not meant for this connection.
  const wrongPort = rules.find(({ peers, rule }) => {
    const isDnsRule = rule.peers.length === 0 && rule.ports.every(({ port }) => port === 53)
    return peers === true && !isDnsRule
  })
  // A rule whose ports match, preferably one that lists them explicitly.
  const wrongPeer =
    rules.find(({ ports, rule }) => ports === true && rule.ports.length > 0) ??
    rules.find(({ ports }) => ports === true)
  const namesServicePort = wrongPort?.rule.ports.some(({ port }) => port === servicePort)
  // A rule that is open to all namespaces, such as one for metrics, is probably not meant for this connection.
  const restrictsPeers = wrongPort?.rule.peers.some(
    ({ ipBlock, podSelector, namespaceSelector }) => ipBlock ?? podSelector ?? Object.keys(namespaceSelector ?? {})[0],
  )
  const isPortLikelier = namesServicePort || restrictsPeers || wrongPeer === undefined
  if (wrongPort !== undefined && isPortLikelier) {
    const listed = wrongPort.rule.ports.map(
      ({ protocol = 'TCP', port = 'all', endPort }) => `${protocol} ${port}${endPort ? `-${endPort}` : ''}`,
    )
    const { policy, rule } = wrongPort
    const ports = rule.ports.map((one) => (one.port === servicePort ? { ...one, port: flow.port } : one))
    const replace = {
      text: `replace port ${servicePort} with ${flow.port}`,
      object: withField(policy, `${rule.path}.ports`, ports),
    }
    const hint = namesServicePort ? `; ${servicePort} is the Service's port, but policies see the Pod's` : ''
    return {
      what,
      object: refOf(wrongPort.policy),
      field: `${wrongPort.rule.path}.ports`,
      message: `it allows only ${listed.join(', ')}, not ${flow.protocol} ${flow.port}${hint}`,
      ...fixes(policy, ...(namesServicePort ? [replace] : [])),
    }
  }
  if (wrongPeer !== undefined) {
    const { rule, policy } = wrongPeer
    const label =
      peerEnd.kind === 'pod'
        ? rule.peers.map((one) => misspeltLabel(one.podSelector?.matchLabels ?? {}, peerEnd.pod.labels)).find(Boolean)
        : undefined
    const message = `no peer matches ${nameOf(peerEnd)}${label === undefined ? '' : `, which has ${label}`}`
    return {
      what,
      object: refOf(policy),
      field: `${rule.path}.${rule.peersField}`,
      message,
      ...fixes(policy),
    }
  }
  const policy = isolating.find((one) => rulesOf(one, direction)?.length === 0) ?? isolating[0]
  return {
    what,
    object: policy && refOf(policy),
    field: `spec.${direction}`,
    message: `it isolates ${printRef(pod.ref)}, and no rule allows ${traffic}`,
    ...fixes(policy),
  }
}

function stepsOf({ isolating, rules }: PolicyDecision): readonly Explanation[] {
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
