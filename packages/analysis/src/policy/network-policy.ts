// Matches NetworkPolicy rules against one connection, as it looks after DNAT. A match has three possible results,
// because the input may lack labels or addresses. policy-index.ts combines the matches into a decision.
// Source: the field documentation of networking.k8s.io/v1 NetworkPolicy.

import {
  type Cidr,
  contains,
  type Ip,
  type KubeObject,
  type LabelSelector,
  type Labels,
  matchesSelector,
  parseCidrSloppy,
  printSelector,
  selectorOf,
} from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import type { Doubt } from '../cluster/doubt.ts'
import { missingObject, missingSetting, needsOf, printNeeds, unsimulated, withNeeds } from '../cluster/doubt-reason.ts'
import { privateNetworks } from '../cluster/networks.ts'
import type { KnownPod } from '../input/known-pods.ts'
import { declaredPorts } from '../input/pod-ports.ts'
import { type Coverage, coverage, publicCoverage } from './ip-block-coverage.ts'

/** The fields of a networking.k8s.io/v1 NetworkPolicy that are evaluated. */
export interface NetworkPolicy extends KubeObject {
  readonly spec?: {
    readonly podSelector?: LabelSelector
    readonly policyTypes?: readonly string[]
    readonly ingress?: readonly DeclaredRule[]
    readonly egress?: readonly DeclaredRule[]
  }
}

interface DeclaredRule {
  readonly from?: readonly PolicyPeer[]
  readonly to?: readonly PolicyPeer[]
  readonly ports?: readonly PolicyPort[]
}

/** One entry of `from` or `to`. */
export interface PolicyPeer {
  readonly podSelector?: LabelSelector
  readonly namespaceSelector?: LabelSelector
  readonly ipBlock?: { readonly cidr?: string; readonly except?: readonly string[] }
}

interface PolicyPort {
  readonly protocol?: string
  readonly port?: number | string
  readonly endPort?: number
}

/** The direction of traffic that a policy restricts, seen from the selected Pod. */
export type Direction = 'ingress' | 'egress'

/** An ingress or egress rule in a common form. An empty list of peers or ports matches everything. */
export interface PolicyRule {
  /** The rule's field path, such as `spec.ingress[0]`. */
  readonly path: string
  readonly peersField: 'from' | 'to'
  readonly peers: readonly PolicyPeer[]
  readonly ports: readonly PolicyPort[]
}

/** One end of a connection. */
export type FlowEnd =
  | { readonly kind: 'pod'; readonly pod: KnownPod; readonly ip?: Ip | undefined }
  /**
   * An address outside the Pod network; without `ip`, an unspecified public address. `isMasquerade` marks a node's
   * address that replaces the client's after SNAT. With `isAddressAssumed`, only the family of `ip` is known.
   */
  | {
      readonly kind: 'address'
      readonly ip?: Ip | undefined
      readonly isMasquerade?: boolean
      readonly isAddressAssumed?: boolean
    }
  /**
   * A Pod that is not in the input, such as an ingress controller. It is assumed to be in a different namespace from
   * the policy. With `mayBeExternal`, it may instead be a proxy of a cloud's load balancer.
   */
  | { readonly kind: 'unseen'; readonly mayBeExternal?: boolean; readonly name: string; readonly ip?: Ip | undefined }

/** A connection. `port` is the destination port after DNAT, and `protocol` is in upper case. */
export interface Flow {
  readonly from: FlowEnd
  readonly to: FlowEnd
  readonly port: number
  readonly protocol: string
}

/** The result of a match: true, false, or, if the input cannot decide it, what it depends on. */
export type PolicyMatch = boolean | Doubt

/** The information about the cluster that matching needs, besides the two ends of the connection. */
export interface PolicyEnvironment {
  /** Returns the labels of a Namespace, or undefined if they are not known. */
  namespaceLabels(name: string): Labels | undefined
  /** The ranges that may contain Pod addresses. */
  readonly podNetworks: readonly Cidr[]
  /**
   * Set if the network plugin (Cilium) by default does not apply `ipBlock` to Pods. Where an `ipBlock` may match a Pod,
   * the result is then undecided, with this doubt.
   */
  readonly ipBlockCaveat: Doubt | undefined
}

/**
 * Returns a policy's rules for one direction, or undefined if the policy does not restrict that direction. An empty
 * list allows nothing.
 */
export function policyRulesOf({ spec = {} }: NetworkPolicy, direction: Direction): readonly PolicyRule[] | undefined {
  // Without `policyTypes`, a policy always restricts ingress, and restricts egress only if it has egress rules.
  const defaults = ['Ingress', ...(spec.egress?.length ? ['Egress'] : [])]
  const types = spec.policyTypes?.length ? spec.policyTypes : defaults
  if (!types.includes(direction === 'ingress' ? 'Ingress' : 'Egress')) return undefined
  const peersField = direction === 'ingress' ? 'from' : 'to'
  return (spec[direction] ?? []).map((rule, index) => ({
    path: `spec.${direction}[${index}]`,
    peersField,
    peers: rule?.[peersField] ?? [],
    ports: rule?.ports ?? [],
  }))
}

const requirementsOf = memoizeByIdentity(selectorOf)

/**
 * Reports whether labels match a selector. An absent selector matches everything, and an invalid one matches nothing.
 */
export function selectsLabels(selector: LabelSelector | undefined, labels: Labels): boolean {
  const requirements = selector === undefined ? [] : requirementsOf(selector)
  return requirements !== undefined && matchesSelector(requirements, labels)
}

/** Three-valued OR: true if any match is true, else the first undecided match with the needs of all, else false. */
export function anyMatch(matches: readonly PolicyMatch[]): PolicyMatch {
  if (matches.includes(true)) return true
  return mergeDoubts(matches, (reasons) => reasons.flatMap(needsOf)) ?? false
}

/** Three-valued AND: false if any match is false, else the first undecided match with the needs of all, else true. */
export function allMatch(matches: readonly PolicyMatch[]): PolicyMatch {
  if (matches.includes(false)) return false
  return mergeDoubts(matches, (reasons) => [[...new Set(reasons.map(printNeeds))].sort().join(' and ')]) ?? true
}

function mergeDoubts(
  matches: readonly PolicyMatch[],
  mergeNeeds: (reasons: readonly Doubt['reason'][]) => readonly string[],
): Doubt | undefined {
  const doubts = matches.filter((match) => typeof match === 'object')
  const [first] = doubts
  if (first === undefined || doubts.length === 1) return first
  return { ...first, reason: withNeeds(first.reason, ...mergeNeeds(doubts.map(({ reason }) => reason))) }
}

/** Matches a rule's ports against a connection. A named port is looked up in the destination Pod. */
export function matchPorts({ ports }: PolicyRule, flow: Flow): PolicyMatch {
  if (ports.length === 0) return true
  return anyMatch(
    ports.map(({ protocol, port, endPort }): PolicyMatch => {
      if ((protocol || 'TCP') !== flow.protocol) return false
      if (port === undefined) return true
      if (typeof port !== 'string') return flow.port >= port && flow.port <= (endPort ?? port)
      if (flow.to.kind === 'unseen') return unseenPodDoubt(flow.to, `whether ${flow.to.name} names this port "${port}"`)
      return (
        flow.to.kind === 'pod' &&
        declaredPorts(flow.to.pod).some(
          (one) => one.name === port && one.port === flow.port && one.protocol === flow.protocol,
        )
      )
    }),
  )
}

/** Matches a rule's peers against the other end of a connection. `namespace` is the policy's namespace. */
export function matchPeers(
  { peers }: PolicyRule,
  remoteEnd: FlowEnd,
  namespace: string,
  environment: PolicyEnvironment,
): PolicyMatch {
  return peers.length === 0 || anyMatch(peers.map((peer) => matchPeer(peer, remoteEnd, namespace, environment)))
}

/**
 * Matches a selector against a namespace. Without the Namespace object, only requirements on
 * `kubernetes.io/metadata.name` can be decided.
 */
export function matchNamespace(selector: LabelSelector, name: string, environment: PolicyEnvironment): PolicyMatch {
  const labels = environment.namespaceLabels(name)
  const allLabels = { ...labels, [namespaceNameLabel]: name }
  const requirements = requirementsOf(selector)
  // An invalid selector matches nothing.
  if (requirements === undefined) return false
  return allMatch(
    requirements.map((requirement): PolicyMatch => {
      if (labels !== undefined || requirement.key === namespaceNameLabel)
        return matchesSelector([requirement], allLabels)
      // One need for each value makes `In [a, b]` equal to two peers with one value each.
      const { operator, values } = requirement
      const alternatives = operator === 'in' ? values.map((value) => [value]) : [values.toSorted()]
      return {
        what: `it depends on the label ${requirement.key} of Namespace ${name}, which is not in the input`,
        reason: withNeeds(
          missingObject({ kind: 'Namespace', name }, { name: 'complete' }),
          ...alternatives.map((one) => `Namespace ${name} with ${printSelector([{ ...requirement, values: one }])}`),
        ),
        fix: 'add the Namespace',
      }
    }),
  )
}

export const namespaceNameLabel = 'kubernetes.io/metadata.name'

function matchPeer(
  { ipBlock, podSelector, namespaceSelector }: PolicyPeer,
  remoteEnd: FlowEnd,
  namespace: string,
  environment: PolicyEnvironment,
): PolicyMatch {
  if (ipBlock !== undefined) return matchIpBlock(ipBlock, remoteEnd, environment)
  if (remoteEnd.kind === 'address') return false
  if (podSelector === undefined && namespaceSelector === undefined) return false
  // A Pod outside the input is assumed to be in another namespace, so only a `namespaceSelector` can match it.
  if (remoteEnd.kind === 'unseen') {
    if (namespaceSelector === undefined) return false
    const isForAll = [namespaceSelector, podSelector ?? {}].every((selector) => selectorOf(selector)?.length === 0)
    return (
      isForAll || unseenPodDoubt(remoteEnd, `the namespace and labels of ${remoteEnd.name}, which is not in the input`)
    )
  }
  const { pod } = remoteEnd
  const match = allMatch([
    selectsLabels(podSelector, pod.labels),
    namespaceSelector === undefined
      ? pod.namespace === namespace
      : matchNamespace(namespaceSelector, pod.namespace, environment),
  ])
  return match === true && pod.spec.hostNetwork ? hostNetworkCaveat(pod) : match
}

function unseenPodDoubt({ name }: { readonly name: string }, subject: string): Doubt {
  return {
    what: `it depends on ${subject}`,
    reason: missingObject({ kind: 'Pod', name }),
    fix: 'add its workload, if it has one',
  }
}

/** The API does not define how policies treat a Pod that uses the host network. */
export function hostNetworkCaveat({ namespace, name }: KnownPod): Doubt {
  return {
    what: `${namespace}/${name} uses the host network, which network plugins treat differently`,
    reason: unsimulated('hostNetwork'),
    fix: 'try the connection',
  }
}

type IpBlock = NonNullable<PolicyPeer['ipBlock']>

const parseIpBlock = memoizeByIdentity(({ cidr = '', except = [] }: IpBlock) => ({
  cidr,
  block: parseCidrSloppy(cidr),
  excepted: except.flatMap((text) => parseCidrSloppy(text) ?? []),
}))

/** Matches an `ipBlock` against a peer. A possible match of a Pod is undecided if the network plugin may ignore it. */
function matchIpBlock(ipBlock: IpBlock, remoteEnd: FlowEnd, environment: PolicyEnvironment): PolicyMatch {
  const match = matchAddress(ipBlock, remoteEnd, environment)
  const isPod = remoteEnd.kind !== 'address'
  return match !== false && isPod ? (environment.ipBlockCaveat ?? match) : match
}

/**
 * Reports whether the peer's address is in an `ipBlock`. If the address is unknown, the result is decided only if the
 * block contains all or none of its possible values: the Pod networks for a Pod, the private ranges for a node, and the
 * public addresses otherwise.
 */
function matchAddress(ipBlock: IpBlock, remoteEnd: FlowEnd, { podNetworks }: PolicyEnvironment): PolicyMatch {
  const { cidr, block, excepted } = parseIpBlock(ipBlock)
  if (block === undefined) return false
  const pod = remoteEnd.kind === 'pod' ? remoteEnd.pod : undefined
  const isUnknownNode = remoteEnd.kind === 'address' && remoteEnd.isAddressAssumed
  // Of an invented address, only the family counts.
  const ip = pod?.isAddressAssumed || isUnknownNode ? undefined : remoteEnd.ip
  if (ip !== undefined) return contains(block, ip) && !excepted.some((exception) => contains(exception, ip))
  const isPod = remoteEnd.kind !== 'address'
  // Without an address, assume the family of the first Pod network for a Pod, and IPv4 otherwise.
  const family = remoteEnd.ip?.family ?? (isPod ? podNetworks[0]?.family : 4)
  if (block.family !== family) return false
  const decide = (coverages: readonly Coverage[], subject: string, remedy: Omit<Doubt, 'what'>): PolicyMatch => {
    if (coverages.every((covered) => covered === 'none')) return false
    return (
      coverages.every((covered) => covered === 'all') || {
        what: `it depends on whether ${subject} is in ipBlock ${cidr}`,
        ...remedy,
      }
    )
  }
  const coveragesOf = (ranges: readonly Cidr[]): readonly Coverage[] =>
    ranges.filter((range) => range.family === family).map((range) => coverage(range, block, excepted))
  if (isUnknownNode || pod?.spec.hostNetwork)
    return decide(coveragesOf(privateNetworks), "the node's address", {
      reason: missingObject({ kind: 'Node' }),
      fix: 'add the Nodes',
    })
  if (!isPod)
    return decide([publicCoverage(block, excepted)], 'the address', { reason: missingSetting({ name: 'from' }) })
  const asPod = decide(
    coveragesOf(podNetworks),
    "the Pod's address",
    podNetworks === privateNetworks
      ? { reason: missingObject({ kind: 'Node' }, { name: 'podCidr' }), fix: 'add the Nodes with their podCIDR' }
      : { reason: unsimulated('address of a Pod'), fix: 'try the connection' },
  )
  const mayBeExternal = remoteEnd.kind === 'unseen' && remoteEnd.mayBeExternal
  return asPod === false && mayBeExternal
    ? unseenPodDoubt(remoteEnd, `whether ${remoteEnd.name} is in ipBlock ${cidr}`)
    : asPod
}

/** A typical CoreDNS Pod, which is assumed when the input has no DNS Pods. */
export const typicalDnsPod: KnownPod = {
  ref: { kind: 'Deployment', namespace: 'kube-system', name: 'coredns' },
  object: {},
  name: 'coredns',
  namespace: 'kube-system',
  labels: { 'k8s-app': 'kube-dns' },
  spec: {
    containers: [
      {
        ports: [
          { name: 'dns', containerPort: 53, protocol: 'UDP' },
          { name: 'dns-tcp', containerPort: 53 },
        ],
      },
    ],
  },
  nodeName: undefined,
  addresses: [],
  isAddressAssumed: true,
  isReady: true,
}
