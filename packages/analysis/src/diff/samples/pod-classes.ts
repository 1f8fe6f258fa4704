// Chooses the sample Pods for comparing the NetworkPolicies of two inputs (the old and the new side): a few from each
// group of Pods that the policies' selectors distinguish. It uses workloads of the input where possible, and otherwise
// a synthetic Pod with exactly the selected labels.

import { type Labels, printRef } from '@kubewire/kube-model'
import type { KnownPod } from '../../input/known-pods.ts'
import { type FlowEnd, type PolicyPeer, typicalDnsPod } from '../../policy/network-policy.ts'
import { uniqueByJsonKey } from './clients.ts'
import { type SampleNamespace, sampleLabelSets, sampleNamespaces, syntheticNamespaceName } from './selector-samples.ts'
import type { WorkloadIndex } from './workloads.ts'

/** One end of a sample connection, such as a workload or a synthetic Pod. */
export interface SampleConnectionEnd {
  readonly name: string
  /** This end on the old and on the new side. */
  readonly peerBySide: readonly [FlowEnd, FlowEnd]
  /** The labels of the Pod's namespace, if the namespace is synthetic too. */
  readonly namespaceLabels?: Labels | undefined
  /**
   * Set if this end represents an arbitrary Pod in another namespace, or for Pods that the old policies excluded
   * by `NotIn` or `DoesNotExist`. If only the new side admits such an end, `diff` reports a lost protection.
   */
  readonly wasMeantToBeDenied?: boolean
}

/** The workloads of the old and the new side. Each side's `podsByWorkload` holds them by kind, namespace and name. */
export type WorkloadSides = readonly [before: WorkloadIndex, after: WorkloadIndex]

/** The maximum number of sample workloads per group and side. */
const maxExamples = 5

/**
 * Returns the connection end for a workload of the new side. On the old side, the workload's old version is used if
 * there is one.
 */
export function workloadConnectionEnd([before]: WorkloadSides, pod: KnownPod): SampleConnectionEnd {
  const name = printRef(pod.ref)
  return {
    name,
    peerBySide: [
      { kind: 'pod', pod: before.podsByWorkload.get(name) ?? pod },
      { kind: 'pod', pod },
    ],
  }
}

/**
 * Creates a connection end for a synthetic Pod with the given namespace and labels.
 *
 * @param portNames - the port names that the Pod declares, so that rules with named ports match it
 */
export function syntheticPodEnd(
  namespace: string,
  labels: Labels,
  portNames: readonly string[],
  namespaceLabels?: Labels,
): SampleConnectionEnd {
  // The port numbers are arbitrary, because only the names matter.
  const ports = portNames.flatMap((name, index) =>
    ['TCP', 'UDP', 'SCTP'].map((protocol) => ({ name, protocol, containerPort: 65_535 - index })),
  )
  const name = `${describePod(labels)} in ${describeNamespace(namespace, namespaceLabels)}`
  const ref = { kind: 'Pod', namespace, name }
  // `typicalDnsPod` only supplies defaults for the remaining fields.
  const peer = {
    kind: 'pod',
    pod: { ...typicalDnsPod, ref, name, namespace, labels, spec: { containers: [{ ports }] } },
  } as const
  return { name, peerBySide: [peer, peer], namespaceLabels }
}

function describePod(labels: Labels): string {
  return Object.keys(labels).length === 0 ? 'any Pod' : `a Pod with ${printLabels(labels)}`
}

function describeNamespace(name: string, labels: Labels = {}): string {
  if (name !== syntheticNamespaceName) return `namespace ${name}`
  return Object.keys(labels).length === 0 ? 'any namespace' : `a namespace with ${printLabels(labels)}`
}

function printLabels(labels: Labels): string {
  return Object.entries(labels)
    .map((entry) => entry.join('='))
    .join(',')
}

/**
 * Returns sample Pods for each group of Pods that the NetworkPolicies of `namespace` distinguish.
 *
 * @param peers - the entries of the policies' `from` or `to` lists
 * @param oldPeers - the subset of `peers` that comes from the old side
 * @param portNames - the port names that synthetic Pods declare
 */
export function samplePeerPods(
  sides: WorkloadSides,
  namespace: string,
  peers: readonly PolicyPeer[],
  oldPeers: readonly PolicyPeer[],
  portNames: readonly string[],
): readonly SampleConnectionEnd[] {
  const [before, after] = sides
  const groups = peers
    .filter(({ ipBlock }) => ipBlock === undefined)
    .flatMap((peer) => podGroupsOf(after, peer, namespace, oldPeers))
  const sampleEnds = groups.flatMap((group) => sampleEndsOfGroup(sides, group, groups, portNames))
  // Two Pods without labels are always included: one in some other namespace, and one in the policies' own namespace.
  // If the labels of that namespace are not in the input, it is taken to have none.
  const isNamespaceKnown = before.context.policies.environment.namespaceLabels(namespace) !== undefined
  const arbitraryPods = [
    { ...syntheticPodEnd(syntheticNamespaceName, {}, portNames, {}), wasMeantToBeDenied: true },
    syntheticPodEnd(namespace, {}, portNames, isNamespaceKnown ? undefined : {}),
  ]
  // Only the first end of each name is kept, so the excluded ones go first to keep their flag.
  const excluded = sampleEnds.filter(({ wasMeantToBeDenied }) => wasMeantToBeDenied)
  return uniqueByJsonKey([...arbitraryPods, ...excluded, ...sampleEnds], ({ name }) => name)
}

/** The Pods with certain labels in one namespace. */
interface PodGroup {
  readonly namespace: SampleNamespace
  readonly labels: Labels
  /** Whether a policy of the old side explicitly excluded these Pods. */
  readonly wasMeantToBeDenied: boolean
}

/** Returns a group for each combination of a sample namespace and sample Pod labels for the peer's selectors. */
function podGroupsOf(
  side: WorkloadIndex,
  peer: PolicyPeer,
  policyNamespace: string,
  oldPeers: readonly PolicyPeer[],
): readonly PodGroup[] {
  return sampleNamespaces(side, peer.namespaceSelector, policyNamespace).flatMap((namespace) =>
    sampleLabelSets(peer.podSelector).map(({ labels, isExcludedBySelector }) => ({
      namespace,
      labels,
      wasMeantToBeDenied: (isExcludedBySelector || namespace.isExcludedBySelector) && oldPeers.includes(peer),
    })),
  )
}

/** Returns some workloads of a group, and a synthetic Pod if the workloads do not represent the group well. */
function sampleEndsOfGroup(
  sides: WorkloadSides,
  { namespace, labels, wasMeantToBeDenied }: PodGroup,
  allGroups: readonly PodGroup[],
  portNames: readonly string[],
): readonly SampleConnectionEnd[] {
  const [before, after] = sides
  const oldPods = before.context.pods.select(namespace.name, { matchLabels: labels })
  const newPods = after.context.pods.select(namespace.name, { matchLabels: labels })
  // The new versions of the workloads that were in the group. Their labels may have changed.
  const formerMembers = oldPods.flatMap((pod) => after.podsByWorkload.get(printRef(pod.ref)) ?? [])
  const examples = [...formerMembers.slice(0, maxExamples), ...newPods.slice(0, maxExamples)].map((pod) =>
    workloadConnectionEnd(sides, pod),
  )
  // If another group has these labels and more, such as `app=web,tier=front` for `app=web`, the workloads may all be in
  // both groups. A synthetic Pod with only `app=web` tells the two selectors apart.
  const hasNarrowerGroup = allGroups.some(
    (other) => other.namespace.name === namespace.name && isProperSubset(labels, other.labels),
  )
  const isEmptyOrUnlabelled = oldPods.length + newPods.length === 0 || Object.keys(labels).length === 0
  const needsSyntheticPod = isEmptyOrUnlabelled || hasNarrowerGroup || wasMeantToBeDenied
  if (!needsSyntheticPod) return examples
  return [
    ...examples,
    { ...syntheticPodEnd(namespace.name, labels, portNames, namespace.namespaceLabels), wasMeantToBeDenied },
  ]
}

function isProperSubset(labels: Labels, superset: Labels): boolean {
  const keys = Object.keys(labels)
  return keys.length < Object.keys(superset).length && keys.every((key) => labels[key] === superset[key])
}
