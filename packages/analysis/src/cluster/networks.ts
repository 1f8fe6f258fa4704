// What the input says about the addresses of Pods, and the nodes on which they run.

import {
  type Cidr,
  type ClusterSnapshot,
  type Ip,
  ipOf,
  keyOf,
  type Labels,
  type Node,
  parseCidr,
  parseIp,
} from '@kubewire/kube-model'
import { meetsNodeRequirement, usualPodCidrs } from '@kubewire/kube-model/internal'
import type { Input } from '../input/input.ts'
import type { KnownPod } from '../input/known-pods.ts'
import { valuesAt } from '../input/values-at.ts'
import type { KnownObjects } from './doubt.ts'

const parseCidrs = (texts: readonly string[]): readonly Cidr[] => texts.flatMap((text) => parseCidr(text) ?? [])

export const privateRanges: readonly string[] = ['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16', 'fc00::/7']

/** The private address ranges of RFC 1918 and RFC 4193. */
export const privateNetworks: readonly Cidr[] = parseCidrs(privateRanges)

export interface ClusterNetworks {
  /** The ranges that may contain Pods. Without a Pod CIDR, these are all private ranges. */
  readonly possiblePods: readonly Cidr[]
  /** The ranges whose addresses count as Pods. Without a Pod CIDR, these are the usual defaults. */
  readonly pods: readonly Cidr[]
  /** True if no Pod is outside `pods`. Nodes do not show that, because some network plugins ignore their `podCIDRs`. */
  readonly hasAllPods: boolean
}

export function resolveNetworks({ input }: KnownObjects): ClusterNetworks {
  const declared = parseCidrs(input.podCidrs ?? [])
  const ofNodes = parseCidrs([...input.snapshot.nodes].flatMap(({ spec }) => spec?.podCIDRs ?? spec?.podCIDR ?? []))
  const pods = [...declared, ...ofNodes]
  if (pods.length === 0) return { possiblePods: privateNetworks, pods: parseCidrs(usualPodCidrs), hasAllPods: false }
  return { possiblePods: pods, pods, hasAllPods: declared.length > 0 }
}

/** Returns the IP addresses in the status of the Nodes. */
export function nodeAddressesOf({ nodes }: ClusterSnapshot): readonly Ip[] {
  return [...nodes].flatMap(({ status }) =>
    (status?.addresses ?? []).flatMap(({ address = '' }) => parseIp(address) ?? []),
  )
}

/**
 * Returns the ranges from which a node may masquerade a connection. It takes the address of the outgoing interface,
 * which for a bridge or an overlay is in the Pod CIDR. Without Nodes, any private range may hold a node.
 */
export function possibleNodeRanges({ snapshot, podCidrs = [] }: Input): readonly string[] {
  const addresses = nodeAddressesOf(snapshot).map(({ text }) => text)
  const ofPods = [...snapshot.nodes].flatMap(({ spec }) => spec?.podCIDRs ?? spec?.podCIDR ?? [])
  return [...(addresses.length > 0 ? addresses : privateRanges), ...ofPods, ...podCidrs]
}

/** Returns an address for a Pod that the user does not name. */
export function samplePodAddress({ pods: [network] }: ClusterNetworks): string {
  return network ? ipOf(network.family, network.last).text : ''
}

interface Scheduling {
  readonly nodeName?: string
  readonly nodeSelector?: Labels
}

const requiredAffinityPath = 'affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution'

/** Reports whether the scheduler decides where a Pod runs. A DaemonSet's Pod is certain on each node that it admits. */
export function isPlacementInvented({ nodes }: ClusterSnapshot, pod: KnownPod): boolean {
  if (pod.spec.nodeName !== undefined) return false
  return pod.ref.kind !== 'DaemonSet' || !admitsNode(pod, nodes.get(pod.nodeName ?? ''))
}

/**
 * Reports whether a node satisfies a Pod's node selector and required affinity. Of a node that is not in the input, only
 * the operating system is assumed.
 */
export function admitsNode(pod: KnownPod, node: Node | undefined): boolean {
  const { nodeSelector = {} }: Scheduling = pod.spec
  const labels: Labels = { 'kubernetes.io/os': 'linux', ...node?.metadata?.labels }
  if (Object.entries(nodeSelector).some(([key, value]) => labels[key] !== value)) return false
  const satisfies = (requirement: unknown, values: Labels): boolean => {
    const [key] = valuesAt(requirement, 'key').map(String)
    if (key === undefined || (node === undefined && !(key in values))) return false
    const [operator] = valuesAt(requirement, 'operator')
    return meetsNodeRequirement(String(operator), valuesAt(requirement, 'values').map(String), values[key])
  }
  const fields: Labels = node ? { 'metadata.name': keyOf(node) } : {}
  const matchesTerm = (term: unknown): boolean => {
    const results = [
      ...valuesAt(term, 'matchExpressions').map((requirement) => satisfies(requirement, labels)),
      ...valuesAt(term, 'matchFields').map((requirement) => satisfies(requirement, fields)),
    ]
    // An empty term matches no node.
    return results.length > 0 && results.every(Boolean)
  }
  return valuesAt(pod.spec, requiredAffinityPath).every((required) =>
    valuesAt(required, 'nodeSelectorTerms').some(matchesTerm),
  )
}
