// Indexes the NetworkPolicies of an input, and decides whether they allow a connection in one direction. The result is
// undecided if a policy that cannot be evaluated could change it.
//
// Every result here is a `PolicyMatch`: `true`, `false`, or, if it is undecided, a `Doubt`.
// A `Flow` is one connection, and a `FlowEnd` is one of its ends.

import { type KubeObject, keyOf, type Node, printRef, refOf, withDefaultNamespace } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import type { KnownObjects } from '../cluster/doubt.ts'
import { missingObject, unsimulated } from '../cluster/doubt-reason.ts'
import { resolveCluster, type SimulatedCluster } from '../cluster/resolve-cluster.ts'
import { isAnalysedKind } from '../input/api-versions.ts'
import { hasAllOfKind } from '../input/completeness.ts'
import type { Input, InternalInput } from '../input/input.ts'
import type { KnownPod } from '../input/known-pods.ts'
import { policiesBesideHook } from './hook-policies.ts'
import {
  allMatch,
  anyMatch,
  type Direction,
  type Flow,
  type FlowEnd,
  hostNetworkCaveat,
  matchPeers,
  matchPorts,
  type NetworkPolicy,
  type PolicyEnvironment,
  type PolicyMatch,
  type PolicyRule,
  policyRulesOf,
  selectsLabels,
} from './network-policy.ts'
import {
  findUnevaluatedPolicies,
  type PartialDecision,
  undecidedByOtherApiOrRbac,
  undecidedByUnknownPolicies,
} from './undecided-policies.ts'
import { findUnknownField } from './unknown-fields.ts'

/** The result of matching one rule against one connection. */
export interface RuleResult {
  readonly policy: NetworkPolicy
  readonly rule: PolicyRule
  readonly peersMatch: PolicyMatch
  readonly portsMatch: PolicyMatch
}

/** Whether the policies allow a connection in one direction, with the policies and rules that were considered. */
export interface PolicyDecision {
  /** `true` or `false`, or why the result is undecided. */
  readonly verdict: PolicyMatch
  /** The NetworkPolicies that select the Pod for this direction. */
  readonly isolatingPolicies: readonly NetworkPolicy[]
  readonly ruleResults: readonly RuleResult[]
  /** The policy that makes the result undecided, if there is one. */
  readonly undecidedPolicy?: KubeObject | undefined
}

/**
 * The NetworkPolicies of an input. `decide` checks the client's egress or the destination's ingress for one connection.
 */
export interface PolicyIndex {
  readonly all: readonly NetworkPolicy[]
  readonly environment: PolicyEnvironment
  /** Returns the NetworkPolicies that select a Pod and restrict the given direction. */
  isolatingPoliciesOf(pod: KnownPod, direction: Direction): readonly NetworkPolicy[]
  decide(flow: Flow, direction: Direction): PolicyDecision
}

/**
 * Returns the networking.k8s.io NetworkPolicies among `objects`. Of several with the same namespace and name, the last
 * wins.
 */
export const networkPolicies: (objects: readonly KubeObject[]) => readonly NetworkPolicy[] = memoizeByIdentity(
  (objects) => [
    ...new Map(
      objects
        .filter((object) => object.kind === 'NetworkPolicy' && isAnalysedKind(object))
        .map(withDefaultNamespace)
        .map((policy) => [keyOf(policy), policy]),
    ).values(),
  ],
)

/** Returns a key of the index, such as `shop app=tea`. Policies without `matchLabels` have a key without a label. */
function labelKey(namespace: string | undefined, label?: readonly [key: string, value: string]): string {
  return `${namespace} ${label?.join('=') ?? ''}`
}

/**
 * Builds the index, once for each input. Policies are grouped by namespace and first selector label, so that a lookup
 * checks few of them.
 *
 * @param isComplete - True if the input is the whole cluster. A namespace without a Namespace object then counts as
 * having no labels. Otherwise its labels are unknown.
 */
export function buildPolicyIndex(input: Input, isComplete = false): PolicyIndex {
  return isComplete ? completeIndexOf(input) : partialIndexOf(input)
}

const completeIndexOf = memoizeByIdentity((input: Input) => indexPolicies({ input, isComplete: true }))
const partialIndexOf = memoizeByIdentity((input: Input) => indexPolicies({ input, isComplete: false }))

function indexPolicies({ input, isComplete }: KnownObjects): PolicyIndex {
  const all = networkPolicies(input.objects)
  const byLabel = Map.groupBy(all, ({ metadata, spec }) => {
    const [firstLabel] = Object.entries(spec?.podSelector?.matchLabels ?? {})
    return labelKey(metadata?.namespace, firstLabel)
  })
  const cluster = resolveCluster(input, { isComplete })
  const environment = buildPolicyEnvironment(cluster)
  const policiesThatSelect = memoizeByIdentity(({ namespace, labels }: KnownPod): readonly NetworkPolicy[] => {
    const keys = [labelKey(namespace), ...Object.entries(labels).map((label) => labelKey(namespace, label))]
    return keys
      .flatMap((key) => byLabel.get(key) ?? [])
      .filter((policy) => selectsLabels(policy.spec?.podSelector, labels))
  })
  const isolatingPoliciesOf = (pod: KnownPod, direction: Direction): readonly NetworkPolicy[] =>
    policiesThatSelect(pod).filter((policy) => policyRulesOf(policy, direction) !== undefined)
  const { temporaryHooks }: InternalInput = input
  const temporaryPoliciesOf = (client: FlowEnd): readonly NetworkPolicy[] =>
    temporaryHooks === undefined
      ? []
      : (['helm', 'argo'] as const).flatMap((tool) =>
          policiesBesideHook(networkPolicies(temporaryHooks[tool]), tool, client),
        )
  const unevaluated = findUnevaluatedPolicies(input, all)

  /** Decides by the NetworkPolicies alone. `policies` are those that select `pod`, and `remoteEnd` is the other end. */
  const decideByRules = (
    pod: KnownPod,
    remoteEnd: FlowEnd,
    direction: Direction,
    policies: readonly NetworkPolicy[],
    rules: readonly RuleResult[],
  ): PartialDecision => {
    const results = rules.map(({ peersMatch, portsMatch }) => allMatch([peersMatch, portsMatch]))
    if (results.includes(true)) return { verdict: true }
    const [undecided] = undecidedByUnknownPolicies(unevaluated, pod, direction)
    if (undecided !== undefined) return { ...undecided, verdict: anyMatch([undecided.verdict, ...results]) }
    if (policies.length === 0) return { verdict: true }
    for (const policy of policies) {
      const [doubt] = cluster.doubts.objects([refOf(policy)])
      if (doubt !== undefined) return { verdict: doubt, undecidedPolicy: policy }
    }
    // No rule allows the connection for certain, so look for an undecided one.
    const undecidedIndex = results.findIndex((one) => one !== false)
    if (undecidedIndex >= 0) return { verdict: anyMatch(results), undecidedPolicy: rules[undecidedIndex]?.policy }
    // Whether NetworkPolicy applies to a hostNetwork Pod depends on the network plugin.
    if (pod.spec.hostNetwork) return { verdict: hostNetworkCaveat(pod), undecidedPolicy: policies[0] }
    // The Pod is isolated and no rule matches, which leaves only connections from its own node.
    const verdict = direction === 'ingress' && matchOwnNode(input, pod, remoteEnd)
    return typeof verdict === 'object' ? { verdict, undecidedPolicy: policies[0] } : { verdict }
  }

  const decide = (flow: Flow, direction: Direction): PolicyDecision => {
    const [selectedEnd, remoteEnd] = direction === 'egress' ? [flow.from, flow.to] : [flow.to, flow.from]
    if (selectedEnd.kind !== 'pod') return { verdict: true, isolatingPolicies: [], ruleResults: [] }
    const { pod } = selectedEnd
    const ofHook = temporaryPoliciesOf(flow.from).filter(
      (policy) =>
        policy.metadata?.namespace === pod.namespace &&
        selectsLabels(policy.spec?.podSelector, pod.labels) &&
        policyRulesOf(policy, direction) !== undefined,
    )
    const policies = [...isolatingPoliciesOf(pod, direction), ...ofHook]
    // A malformed policy still isolates the Pod, but its rules are not trusted; see `undecidedByUnknownPolicies`.
    const ruleResults = policies
      .filter((policy) => findUnknownField(policy) === undefined)
      .flatMap((policy) =>
        (policyRulesOf(policy, direction) ?? []).map((rule) => ({
          policy,
          rule,
          peersMatch: matchPeers(rule, remoteEnd, pod.namespace, environment),
          portsMatch: matchPorts(rule, flow),
        })),
      )
    const byRules = decideByRules(pod, remoteEnd, direction, policies, ruleResults)
    const decision = undecidedByOtherApiOrRbac(unevaluated, environment, pod, direction, byRules.verdict) ?? byRules
    return { isolatingPolicies: policies, ruleResults, ...decision }
  }
  return { all, environment, isolatingPoliciesOf, decide }
}

/**
 * Reports whether the client is the Pod's own node, from which NetworkPolicy always allows connections. If that cannot
 * be decided, returns the doubt.
 */
function matchOwnNode({ snapshot }: Input, pod: KnownPod, client: FlowEnd): PolicyMatch {
  // A hostNetwork client has its node's address, so the result is undecided unless it is known to run on another node.
  if (client.kind === 'pod' && client.pod.spec.hostNetwork) {
    const { nodeName } = client.pod
    const isElsewhere = pod.nodeName !== undefined && nodeName !== undefined && pod.nodeName !== nodeName
    if (!isElsewhere) return hostNetworkCaveat(client.pod)
  }
  const isClient = (node: Node | undefined): boolean =>
    node?.status?.addresses?.some(({ address }) => address === client.ip?.text) === true
  if (pod.nodeName !== undefined) return isClient(snapshot.nodes.get(pod.nodeName))
  // The Pod's node is not known, so the result is undecided if the client is any node. A node's address that only
  // replaces the real client's after SNAT (`isMasquerade`) does not count here.
  const node = client.kind === 'address' && !client.isMasquerade ? [...snapshot.nodes].find(isClient) : undefined
  if (node === undefined) return false
  return {
    what: `it is allowed only if ${printRef(pod.ref)} runs on node ${keyOf(node)}`,
    reason: missingObject({ ...pod.ref, kind: 'Pod' }),
    fix: 'add its Pods, each with nodeName and with ownerReferences that name the workload',
  }
}

/** Collects what rules are matched against: the labels of namespaces and, for `ipBlock`, the Pod CIDRs. */
function buildPolicyEnvironment({ input, isComplete, networks }: SimulatedCluster): PolicyEnvironment {
  const namespaces = new Map(
    input.objects
      .filter(({ kind }) => kind === 'Namespace')
      .map(({ metadata }) => [metadata?.name, metadata?.labels ?? {}]),
  )

  const hasCilium = input.objects.some(
    ({ apiVersion, metadata }) => apiVersion?.startsWith('cilium.io/') || metadata?.labels?.['k8s-app'] === 'cilium',
  )
  return {
    namespaceLabels: (name) => namespaces.get(name) ?? (hasAllOfKind(input, isComplete, 'Namespace') ? {} : undefined),
    podNetworks: networks().possiblePods,
    ipBlockCaveat: hasCilium
      ? {
          what: 'only an ipBlock matches the Pod, and Cilium by default does not match Pods by address',
          reason: unsimulated('Cilium'),
          fix: 'try the connection',
        }
      : undefined,
  }
}
