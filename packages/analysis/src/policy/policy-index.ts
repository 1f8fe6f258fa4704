// The policies of an input, and what they decide about one side of a connection.

import {
  groupBy,
  type KubeObject,
  keyOf,
  type Node,
  parseCidr,
  printRef,
  refOf,
  withDefaultNamespace,
} from '@kubewire/kube-model'
import { isReadKind } from '../input/api-versions.ts'
import type { Input } from '../input/input.ts'
import { knows, oncePer } from '../input/knows.ts'
import type { KnownPod } from '../input/pod-index.ts'
import { policyGenerators } from './generated-policies.ts'
import {
  allMatch,
  type Direction,
  type Flow,
  hostNetworkDoubt,
  type Match,
  matchPeers,
  matchPorts,
  type NetworkPolicy,
  type Peer,
  type PolicyFacts,
  type PolicyRule,
  privateNetworks,
  rulesOf,
  selects,
} from './network-policy.ts'
import { couldApply, isOtherPolicy, mayOverrule, otherPolicyKinds } from './other-policies.ts'
import { unknownField } from './unknown-fields.ts'

/** One rule against one connection. */
export interface RuleResult {
  readonly policy: NetworkPolicy
  readonly rule: PolicyRule
  readonly peers: Match
  readonly ports: Match
}

/** What the policies say about one side of a connection. */
export interface PolicyDecision {
  readonly isAllowed: Match
  /** The NetworkPolicies that select the Pod for this direction. */
  readonly isolating: readonly NetworkPolicy[]
  readonly rules: readonly RuleResult[]
  /** The object that the doubt is about, if there is one. */
  readonly doubted?: KubeObject | undefined
}

/** The policies of an input. */
export interface PolicyIndex {
  readonly all: readonly NetworkPolicy[]
  readonly facts: PolicyFacts
  /** The NetworkPolicies that select a Pod for a direction. */
  isolating(pod: KnownPod, direction: Direction): readonly NetworkPolicy[]
  decide(flow: Flow, direction: Direction): PolicyDecision
}

/** The NetworkPolicies among some objects, each once. */
export const networkPolicies: (objects: readonly KubeObject[]) => readonly NetworkPolicy[] = oncePer((objects) => [
  ...new Map(
    objects
      .filter((object) => object.kind === 'NetworkPolicy' && isReadKind(object))
      .map(withDefaultNamespace)
      .map((policy) => [keyOf(policy), policy]),
  ).values(),
])

/** @param isComplete - the files are the whole cluster, so a Namespace that they lack has no labels */
export function policyIndex(input: Input, isComplete = false): PolicyIndex {
  const all = networkPolicies(input.objects)
  const byLabel = groupBy(all, ({ metadata, spec }) => {
    const [label = []] = Object.entries(spec?.podSelector?.matchLabels ?? {})
    return `${metadata?.namespace} ${label.join('=')}`
  })
  const others = input.objects.filter(isOtherPolicy).map(withDefaultNamespace)
  const kinds = ['NetworkPolicy', ...otherPolicyKinds.map(({ kind, group }) => `${kind}.${group}`)]
  const partlyRead = kinds.filter((kind) => input.partial?.[kind] !== undefined)
  const facts = factsOf(input, isComplete)
  const isolating = ({ namespace, labels }: KnownPod, direction: Direction): readonly NetworkPolicy[] =>
    [[], ...Object.entries(labels)]
      .flatMap((label) => byLabel.get(`${namespace} ${label.join('=')}`) ?? [])
      .filter((policy) => selects(policy.spec?.podSelector, labels) && rulesOf(policy, direction) !== undefined)
  const malformed = all.filter((policy) => unknownField(policy) !== undefined)
  const unrendered = (input.skipped ?? []).filter(({ policiesIn }) => policiesIn !== undefined)
  // On a cluster, what they generate has been read.
  const generators = input.isCluster ? [] : policyGenerators(input.objects)

  /** What is not evaluated, and could have a say about the Pod. */
  const doubtsAbout = (pod: KnownPod, direction: Direction, isAllowed: Match): readonly Doubt[] => {
    const matters = (kind = ''): boolean => isAllowed !== false || mayOverrule(kind)
    const foreign = others.filter((policy) => matters(policy.kind) && couldApply(policy, pod, direction, facts))
    const names = [...new Set(foreign.map((policy) => printRef(otherRef(policy))))].slice(0, 5)
    return [
      ...foreign.slice(0, 1).map((doubted) => ({
        doubted,
        isAllowed: `${names.join(', ')} could apply and ${names.length > 1 ? 'are' : 'is'} not evaluated`,
      })),
      ...partlyRead
        .filter((kind) => matters(kind) && !knows(input, false, kind, pod.namespace))
        .map((kind) => ({ isAllowed: `it needs permission to list ${kind} objects for namespace ${pod.namespace}` })),
    ]
  }

  /** NetworkPolicies that cannot be read. They only add to what the others allow. */
  const unreadFor = ({ namespace, labels }: KnownPod, direction: Direction): readonly Doubt[] => [
    ...malformed
      .filter(({ metadata, spec }) => metadata?.namespace === namespace && selects(spec?.podSelector, labels))
      .map((doubted) => ({
        doubted,
        isAllowed: `${printRef(refOf(doubted))} has the unknown field ${unknownField(doubted)}`,
      })),
    ...unrendered
      .filter(({ policiesIn }) => policiesIn === '*' || policiesIn === namespace)
      .map(({ name }) => ({ isAllowed: `${name} is not rendered, and may define a NetworkPolicy` })),
    ...generators
      .filter((one) => (one.namespace ?? namespace) === namespace && one.directions.includes(direction))
      .map(({ object }) => ({
        isAllowed: `${printRef(refOf(object))} generates NetworkPolicies, which are not evaluated`,
      })),
  ]

  const decide = (flow: Flow, direction: Direction): PolicyDecision => {
    const [own, other] = direction === 'egress' ? [flow.from, flow.to] : [flow.to, flow.from]
    if (own.kind !== 'pod') return { isAllowed: true, isolating: [], rules: [] }
    const { pod } = own
    const policies = isolating(pod, direction)
    const rules = policies
      .filter((policy) => unknownField(policy) === undefined)
      .flatMap((policy) =>
        (rulesOf(policy, direction) ?? []).map((rule) => ({
          policy,
          rule,
          peers: matchPeers(rule, other, pod.namespace, facts),
          ports: matchPorts(rule, flow),
        })),
      )
    const byRules = (): Doubt => {
      const results = rules.map(({ peers, ports }) => allMatch([peers, ports]))
      if (results.includes(true)) return { isAllowed: true }
      const [unread] = unreadFor(pod, direction)
      if (unread !== undefined) return unread
      if (policies.length === 0) return { isAllowed: true }
      const open = results.findIndex((one) => one !== false)
      if (open >= 0) return { isAllowed: results[open] ?? false, doubted: rules[open]?.policy }
      const isAllowed = pod.spec.hostNetwork
        ? hostNetworkDoubt(pod)
        : direction === 'ingress' && isOwnNode(input, pod, other)
      return typeof isAllowed === 'string' ? { isAllowed, doubted: policies[0] } : { isAllowed }
    }
    const result = byRules()
    const [doubt = result] = doubtsAbout(pod, direction, result.isAllowed)
    return { isolating: policies, rules, ...doubt }
  }
  return { all, facts, isolating, decide }
}

type Doubt = Pick<PolicyDecision, 'isAllowed' | 'doubted'>

/** A Pod always accepts connections from its own node. */
function isOwnNode({ snapshot }: Input, pod: KnownPod, client: Peer): Match {
  if (client.kind === 'pod' && client.pod.spec.hostNetwork) {
    const { nodeName } = client.pod
    const isElsewhere = pod.nodeName !== undefined && nodeName !== undefined && pod.nodeName !== nodeName
    if (!isElsewhere) return hostNetworkDoubt(client.pod)
  }
  const isClient = (node: Node | undefined): boolean =>
    node?.status?.addresses?.some(({ address }) => address === client.ip?.text) === true
  if (pod.nodeName !== undefined) return isClient(snapshot.nodes.get(pod.nodeName))
  const node = client.kind === 'address' && !client.isMasquerade ? [...snapshot.nodes].find(isClient) : undefined
  return node !== undefined && `it is allowed only if ${printRef(pod.ref)} runs on node ${keyOf(node)}`
}

/** The reference to a policy of another API, which may be cluster-scoped. */
export function otherRef(policy: KubeObject): ReturnType<typeof refOf> {
  const { kind, name } = refOf(policy)
  return otherPolicyKinds.some((one) => one.kind === kind && !one.isNamespaced) ? { kind, name } : refOf(policy)
}

function factsOf(input: Input, isComplete: boolean): PolicyFacts {
  const namespaces = new Map(
    input.objects
      .filter(({ kind }) => kind === 'Namespace')
      .map(({ metadata }) => [metadata?.name, metadata?.labels ?? {}]),
  )
  const networksOf = ({ spec }: Node): readonly string[] => spec?.podCIDRs ?? (spec?.podCIDR ? [spec.podCIDR] : [])
  const podNetworks = [...(input.podCidrs ?? []), ...[...input.snapshot.nodes].flatMap(networksOf)].flatMap(
    (text) => parseCidr(text) ?? [],
  )
  const hasCilium = input.objects.some(
    ({ apiVersion, metadata }) => apiVersion?.startsWith('cilium.io/') || metadata?.labels?.['k8s-app'] === 'cilium',
  )
  return {
    namespaceLabels: (name) => namespaces.get(name) ?? (knows(input, isComplete, 'Namespace') ? {} : undefined),
    podNetworks: podNetworks.length > 0 ? podNetworks : privateNetworks,
    ipBlockDoubt: hasCilium
      ? 'only an ipBlock matches the Pod, and Cilium by default does not match Pods by address'
      : undefined,
  }
}
