// Lists the Pods that manifests declare or that their workloads would create, and gives placeholder IPs to those
// without one. Used to infer EndpointSlices, and to resolve names such as `deploy/shop/web`.

import { type KubeObject, printRef, refOf } from '../objects/meta.ts'
import type { Node } from '../objects/node.ts'
import type { Pod } from '../objects/pod.ts'
import { compareObjects } from '../snapshot.ts'
import { createPodAddressAllocator } from './pod-addresses.ts'
import { isExcludedFromEndpoints, isPodReady } from './pod-readiness.ts'
import { workloadKinds } from './workloads.ts'

/** A Pod in the manifests, or one that a workload in them would create. */
export interface AssumedPod {
  readonly namespace: string
  readonly name: string
  readonly labels: { readonly [key: string]: string }
  /** Absent if the Pod is known to have only an address of the other family. */
  readonly ipv4?: string
  readonly ipv6?: string
  /** True if `ipv4` and `ipv6` are placeholders, because the input has no address for the Pod. */
  readonly isAddressAssumed: boolean
  readonly isReady: boolean
  readonly isTerminating: boolean
  readonly nodeName: string | undefined
  readonly hostname: string | undefined
  readonly subdomain: string | undefined
  /** Container port numbers by protocol and name, such as `TCP http`. */
  readonly namedPorts: ReadonlyMap<string, number>
  /** The Pod or workload that it comes from, such as `Deployment shop/tea`. */
  readonly origin: string
}

interface Workload extends KubeObject {
  readonly spec?: {
    readonly replicas?: number
    readonly serviceName?: string
    readonly ordinals?: { readonly start?: number }
    readonly template?: Pod
    /** An Argo Rollout runs the Pod template of this workload. */
    readonly workloadRef?: { readonly kind?: string; readonly name?: string }
  }
}

// Limits the Pods per workload, so that a large replica count does not flood the output.
const maxReplicas = 50

/**
 * Lists the Pods among the objects and those that their workloads would create, ordered by the namespace and name of
 * the Pod or workload. Pods that have completed, or are pending without an IP, are omitted.
 *
 * - A DaemonSet gets one Pod on each Node, or a single one if there are no Nodes.
 * - Any other workload gets at most 50. They have no node, unless the template names one or uses `hostNetwork`.
 * - A workload gets at least the replicas of the Rollout whose `workloadRef` names it.
 * - A workload whose Pods or ReplicaSets are among the objects gets no more.
 */
export function assumedPods(objects: readonly KubeObject[]): readonly AssumedPod[] {
  const pods: AssumedPod[] = []
  const nodes = new Map(
    objects.filter((object): object is Node => object.kind === 'Node').map((node) => [node.metadata?.name ?? '', node]),
  )
  const context: PodContext = {
    allocateAddresses: createPodAddressAllocator(objects),
    nodes,
    rolloutReplicas: new Map(objects.flatMap(rolloutReplicasOf)),
  }
  const owners = new Set(objects.flatMap(ownerKeysOf))
  for (const object of [...objects].sort(compareObjects)) {
    const { kind = '', metadata: { name = '' } = {} } = object
    if (kind === 'Pod' && !isExcludedFromEndpoints(object)) pods.push(buildAssumedPod(object, object, name, context))
    else if (workloadKinds.has(kind) && !owners.has(printRef(refOf(object)))) {
      pods.push(...buildWorkloadPods(object, context))
    }
  }
  return pods
}

interface PodContext {
  /** Returns an unused placeholder IPv4 and IPv6 address for the Pod with this `namespace/name`. */
  readonly allocateAddresses: (key: string) => readonly string[]
  readonly nodes: ReadonlyMap<string, Node>
  /** The replicas that Rollouts run, by the workload that has their template. */
  readonly rolloutReplicas: ReadonlyMap<string, number>
}

function rolloutReplicasOf({ kind, metadata, spec }: Workload): (readonly [string, number])[] {
  if (kind !== 'Rollout' || !spec?.workloadRef) return []
  const { kind: targetKind = '', name = '' } = spec.workloadRef
  return [[printRef(refOf({ kind: targetKind, metadata: { ...metadata, name } })), spec.replicas ?? 1]]
}

// Returns the owners of a Pod or ReplicaSet. No Pods are assumed for them, because the input has their real ones.
function ownerKeysOf({ kind = '', metadata = {} }: KubeObject): string[] {
  if (kind !== 'Pod' && kind !== 'ReplicaSet') return []
  return (metadata.ownerReferences ?? []).map((owner) =>
    printRef(refOf({ kind: owner.kind ?? '', metadata: { ...metadata, name: owner.name ?? '' } })),
  )
}

function buildWorkloadPods(workload: Workload, context: PodContext): AssumedPod[] {
  const { replicas = 1, template = {}, serviceName, ordinals } = workload.spec ?? {}
  const { name = '', namespace } = workload.metadata ?? {}
  const isDaemonSet = workload.kind === 'DaemonSet'
  const isStatefulSet = workload.kind === 'StatefulSet'
  const nodeNames = isDaemonSet ? [...context.nodes.keys()].sort() : []
  const wanted = Math.max(replicas, context.rolloutReplicas.get(printRef(refOf(workload))) ?? 0)
  const count = isDaemonSet ? Math.max(nodeNames.length, 1) : Math.min(wanted, maxReplicas)
  return Array.from({ length: count }, (_, replica) => {
    const ordinal = isStatefulSet ? replica + (ordinals?.start ?? 0) : replica
    const podName = `${name}-${ordinal}`
    const nodeName = nodeNames[replica] ?? hostNetworkNode(template, context.nodes, replica)
    const spec = {
      ...template.spec,
      ...(isStatefulSet ? { hostname: podName } : {}),
      ...(isStatefulSet && serviceName !== undefined ? { subdomain: serviceName } : {}),
      ...(nodeName === undefined ? {} : { nodeName }),
    }
    const labels = { ...template.metadata?.labels, ...(isStatefulSet ? statefulSetLabels(podName, ordinal) : {}) }
    const metadata = { ...template.metadata, labels, name: podName, ...(namespace === undefined ? {} : { namespace }) }
    return buildAssumedPod({ metadata, spec }, workload, podName, context)
  })
}

// Places each `hostNetwork` replica on a different node, because their ports would conflict on one.
function hostNetworkNode({ spec }: Pod, nodes: PodContext['nodes'], replica: number): string | undefined {
  return spec?.hostNetwork === true && spec.nodeName === undefined ? [...nodes.keys()].sort()[replica] : undefined
}

// Returns the labels that the StatefulSet controller adds to each Pod, with which a Service can select a single one.
function statefulSetLabels(podName: string, ordinal: number): { readonly [key: string]: string } {
  return { 'statefulset.kubernetes.io/pod-name': podName, 'apps.kubernetes.io/pod-index': String(ordinal) }
}

/** @param origin - the workload that would create the Pod, or the Pod itself if it is in the input */
function buildAssumedPod(pod: Pod, origin: KubeObject, name: string, context: PodContext): AssumedPod {
  const { spec = {}, metadata = {} } = pod
  let addresses = knownAddresses(pod, context.nodes)
  const isAddressAssumed = addresses.length === 0
  if (isAddressAssumed) addresses = context.allocateAddresses(`${metadata.namespace ?? 'default'}/${name}`)
  const ipv4 = addresses.find((ip) => ip.includes('.'))
  const ipv6 = addresses.find((ip) => ip.includes(':'))
  return {
    namespace: metadata.namespace ?? 'default',
    name,
    labels: metadata.labels ?? {},
    ...(ipv4 === undefined ? {} : { ipv4 }),
    ...(ipv6 === undefined ? {} : { ipv6 }),
    isAddressAssumed,
    isReady: isPodReady(pod),
    isTerminating: metadata.deletionTimestamp !== undefined,
    nodeName: spec.nodeName,
    hostname: spec.hostname,
    subdomain: spec.subdomain,
    namedPorts: namedPortsOf(pod),
    origin: printRef(refOf(origin)),
  }
}

function namedPortsOf({ spec = {} }: Pod): AssumedPod['namedPorts'] {
  // Sidecars keep running, unlike other init containers, so their ports count too.
  const sidecars = (spec.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === 'Always')
  const ports = [...(spec.containers ?? []), ...sidecars].flatMap((container) => container.ports ?? [])
  const namedPorts = new Map<string, number>()
  // Reversed so that the first container port with a name wins.
  for (const { name, containerPort, protocol } of ports.reverse())
    if (name !== undefined && containerPort !== undefined) namedPorts.set(`${protocol || 'TCP'} ${name}`, containerPort)
  return namedPorts
}

/**
 * Returns the Pod's IPs from its status or, for a `hostNetwork` Pod, its node's. The list is empty if they are unknown.
 */
function knownAddresses({ spec = {}, status = {} }: Pod, nodes: ReadonlyMap<string, Node>): readonly string[] {
  const { podIP, podIPs = [], hostIP } = status
  const podIps = [podIP, ...podIPs.map(({ ip }) => ip)].filter((ip) => ip !== undefined && ip !== '')
  if (podIps.length > 0 || spec.hostNetwork !== true) return podIps as string[]
  const addresses = nodes.get(spec.nodeName ?? '')?.status?.addresses ?? []
  const internal = addresses.flatMap(({ type, address }) => (type === 'InternalIP' && address ? [address] : []))
  return internal.length > 0 || hostIP === undefined ? internal : [hostIP]
}
