// Replaces the controller manager, scheduler and kubelet in the single-node demo cluster of `kubewire up`. This file
// computes the next writes to the API server, and workloads.ts executes them. No containers run: starting a Pod only
// gives it addresses and marks it ready.

import { digestOf } from '@kubewire/analysis/internal'
import { compareText, type KubeObject, keyOf, type Pod } from '@kubewire/kube-model'

/** The apps/v1 kinds for which the demo creates Pods. */
export const demoWorkloadKinds: readonly string[] = ['Deployment', 'StatefulSet', 'DaemonSet', 'ReplicaSet']

/** The fields of those kinds that the demo uses. */
export interface Workload extends KubeObject {
  readonly spec?: {
    readonly replicas?: number
    readonly serviceName?: string
    readonly ordinals?: { readonly start?: number }
    readonly template?: { readonly metadata?: KubeObject['metadata']; readonly spec?: object }
  }
  readonly status?: {
    readonly replicas?: number
    readonly readyReplicas?: number
    readonly observedGeneration?: number
  }
}

/** One write to the API server. `report` updates a Deployment's status. */
export type WorkloadStep =
  | { readonly kind: 'create-pod'; readonly pod: Pod }
  | { readonly kind: 'delete-pod'; readonly namespace: string; readonly name: string }
  | {
      readonly kind: 'start-pod'
      readonly namespace: string
      readonly name: string
      /** Whether the Pod has no `nodeName` yet, and must first be bound to the node. */
      readonly needsBinding: boolean
      readonly ips: readonly string[]
    }
  | {
      readonly kind: 'report'
      readonly namespace: string
      readonly name: string
      readonly replicas: number
      readonly generation: number | undefined
    }

/** Returns the label that links a Pod to its workload of this kind. The label's value is the workload's name. */
const ownerLabelKey = (kind = 'Deployment'): string => `demo.kubewire.example/${kind.toLowerCase()}`

/** The annotation with a digest of the template that a Pod was created from. */
const templateDigestKey = 'demo.kubewire.example/template'

/**
 * Returns the next steps that create, delete and start Pods and update the status of Deployments. A Pod is started only
 * once it appears in `pods`, so the caller calls this again after each change, until the list is empty.
 */
export function planWorkloads(
  workloads: readonly Workload[],
  pods: readonly Pod[],
  nodeName: string,
): readonly WorkloadStep[] {
  // Ignore owned ReplicaSets, as found in a cluster dump, because they would duplicate the Pods of their Deployments.
  const topLevelWorkloads = workloads.filter(
    ({ kind, metadata }) => kind !== 'ReplicaSet' || !metadata?.ownerReferences?.length,
  )
  const steps = topLevelWorkloads
    .toSorted((a, b) => compareText(keyOf(a), keyOf(b)))
    .flatMap((workload) => workloadSteps(workload, pods, nodeName))
  return [...steps, ...deleteOrphanSteps(topLevelWorkloads, pods), ...startPodSteps(pods)]
}

function workloadSteps(workload: Workload, pods: readonly Pod[], nodeName: string): WorkloadStep[] {
  const { kind, metadata: { namespace = '', name = '', generation } = {}, spec, status } = workload
  const ownedPods = pods.filter(
    (pod) => pod.metadata?.namespace === namespace && pod.metadata.labels?.[ownerLabelKey(kind)] === name,
  )
  const desiredPodsByName = new Map(desiredPods(workload, nodeName).map((pod) => [pod.metadata?.name ?? '', pod]))
  const existingPodNames = new Set(ownedPods.map((pod) => pod.metadata?.name ?? ''))
  const steps: WorkloadStep[] = []
  const isCurrent = ({ metadata }: Pod): boolean =>
    desiredPodsByName.has(metadata?.name ?? '') &&
    metadata?.annotations?.[templateDigestKey] === digestOf(spec?.template)
  // An outdated Pod is created again by the next plan, once its name is free.
  for (const pod of ownedPods)
    if (!isCurrent(pod)) steps.push({ kind: 'delete-pod', namespace, name: pod.metadata?.name ?? '' })
  for (const [podName, pod] of desiredPodsByName)
    if (!existingPodNames.has(podName)) steps.push({ kind: 'create-pod', pod })
  // A Pod counts as ready once it has an address, because `start-pod` sets both together.
  const readyCount = ownedPods.filter((pod) => isCurrent(pod) && pod.status?.podIP !== undefined).length
  const isReported = (status?.readyReplicas ?? 0) === readyCount && status?.observedGeneration === generation
  if (kind === 'Deployment' && !isReported)
    steps.push({ kind: 'report', namespace, name, replicas: readyCount, generation })
  return steps
}

/**
 * Returns the Pods that a workload should have. A DaemonSet has no `replicas` and gets one Pod, which is right for the
 * demo's single node.
 */
function desiredPods(
  { kind = '', metadata: { namespace = '', name = '' } = {}, spec = {} }: Workload,
  nodeName: string,
): readonly Pod[] {
  const { replicas = 1, template, serviceName, ordinals } = spec
  const labels = { ...template?.metadata?.labels, [ownerLabelKey(kind)]: name }
  const annotations = { [templateDigestKey]: digestOf(template) }

  function statefulSetPod(replicaIndex: number): Pod {
    const ordinal = String(replicaIndex + (ordinals?.start ?? 0))
    const hostname = `${name}-${ordinal}`
    const podLabels = { 'statefulset.kubernetes.io/pod-name': hostname, 'apps.kubernetes.io/pod-index': ordinal }
    return {
      metadata: { name: hostname, namespace, labels: { ...labels, ...podLabels }, annotations },
      spec: { ...template?.spec, nodeName, hostname, ...(serviceName && { subdomain: serviceName }) },
    }
  }

  function statelessPod(replicaIndex: number): Pod {
    // The kind keeps the Pod names distinct if workloads of different kinds have the same name.
    const prefix = kind === 'Deployment' ? name : `${name}-${kind.toLowerCase()}`
    return {
      metadata: { name: `${prefix}-${replicaIndex + 1}`, namespace, labels, annotations },
      spec: { ...template?.spec, nodeName },
    }
  }

  const buildPod = kind === 'StatefulSet' ? statefulSetPod : statelessPod
  return Array.from({ length: replicas }, (_, replicaIndex) => buildPod(replicaIndex))
}

/** Returns a step to delete each Pod whose workload no longer exists. */
function deleteOrphanSteps(workloads: readonly Workload[], pods: readonly Pod[]): WorkloadStep[] {
  const workloadKeys = new Set(workloads.map((workload) => `${workload.kind} ${keyOf(workload)}`))
  const steps: WorkloadStep[] = []
  for (const pod of pods) {
    const { namespace = '', name = '', labels = {} } = pod.metadata ?? {}
    const ownerKind = demoWorkloadKinds.find((kind) => ownerLabelKey(kind) in labels)
    if (ownerKind === undefined) continue
    const ownerKey = `${ownerKind} ${namespace}/${labels[ownerLabelKey(ownerKind)]}`
    if (!workloadKeys.has(ownerKey)) steps.push({ kind: 'delete-pod', namespace, name })
  }
  return steps
}

// Returns a step for each Pod that has no address and is not being deleted, until the addresses run out. The addresses
// are 10.244.1.100 to 10.244.1.199, which the sample manifests in examples/shop do not use. Each Pod also gets the IPv6
// address that ends in the same digits.
function startPodSteps(pods: readonly Pod[]): WorkloadStep[] {
  const usedPodIps = new Set(pods.flatMap((pod) => pod.status?.podIP ?? []))
  const steps: WorkloadStep[] = []
  for (const pod of pods) {
    const { namespace = '', name = '', deletionTimestamp } = pod.metadata ?? {}
    if (pod.status?.podIP !== undefined || deletionTimestamp !== undefined) continue
    const lastOctet = Array.from({ length: 100 }, (_, i) => 100 + i).find((n) => !usedPodIps.has(`10.244.1.${n}`))
    if (lastOctet === undefined) break
    usedPodIps.add(`10.244.1.${lastOctet}`)
    const ips = [`10.244.1.${lastOctet}`, `fd00:10:244:1::${lastOctet}`]
    const needsBinding = (pod as { readonly spec?: { readonly nodeName?: string } }).spec?.nodeName === undefined
    steps.push({ kind: 'start-pod', namespace, name, needsBinding, ips })
  }
  return steps
}
