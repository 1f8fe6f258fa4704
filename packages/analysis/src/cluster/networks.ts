// What the input says about the addresses of Pods, and the nodes on which they run.

import { type Cidr, type ClusterSnapshot, ipOf, type Labels, parseCidr } from '@kubewire/kube-model'
import { usualPodCidrs } from '@kubewire/kube-model/internal'
import type { KnownPod } from '../input/known-pods.ts'
import type { KnownObjects } from './doubt.ts'

const parseCidrs = (texts: readonly string[]): readonly Cidr[] => texts.flatMap((text) => parseCidr(text) ?? [])

/** The private address ranges of RFC 1918 and RFC 4193. */
export const privateNetworks: readonly Cidr[] = parseCidrs([
  '10.0.0.0/8',
  '172.16.0.0/12',
  '192.168.0.0/16',
  'fc00::/7',
])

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

/** Returns an address for a Pod that the user does not name. */
export function samplePodAddress({ pods: [network] }: ClusterNetworks): string {
  return network ? ipOf(network.family, network.last).text : ''
}

interface Scheduling {
  readonly nodeName?: string
  readonly nodeSelector?: Labels
  readonly affinity?: { readonly nodeAffinity?: { readonly requiredDuringSchedulingIgnoredDuringExecution?: object } }
}

/** Reports whether the scheduler decides where a Pod runs. A DaemonSet that every node satisfies runs on all of them. */
export function isPlacementInvented({ nodes }: ClusterSnapshot, pod: KnownPod): boolean {
  const { nodeName, nodeSelector = {}, affinity }: Scheduling = pod.spec
  if (nodeName !== undefined) return false
  if (pod.ref.kind !== 'DaemonSet' || affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution)
    return true
  const labels: Labels = { 'kubernetes.io/os': 'linux', ...nodes.get(pod.nodeName ?? '')?.metadata?.labels }
  return Object.entries(nodeSelector).some(([key, value]) => labels[key] !== value)
}
