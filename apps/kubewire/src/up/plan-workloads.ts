// What a controller manager, a scheduler and a kubelet would do next for workloads and Pods, as values: the demo's
// substitute for all three. Pods get a name with a number, an address, and are ready at once.

import { compareText, type KubeObject, keyOf, type Pod } from '@kubewire/kube-model'

/** The kinds of apps/v1 that get Pods. */
export const servedWorkloads: readonly string[] = ['Deployment', 'StatefulSet', 'DaemonSet', 'ReplicaSet']

/** The fields of those kinds that count here. */
export interface Workload extends KubeObject {
  readonly spec?: {
    readonly replicas?: number
    readonly serviceName?: string
    readonly ordinals?: { readonly start?: number }
    readonly template?: { readonly metadata?: KubeObject['metadata']; readonly spec?: object }
  }
  readonly status?: { readonly replicas?: number; readonly readyReplicas?: number }
}

/** One thing to do. */
export type WorkloadStep =
  | { readonly kind: 'create-pod'; readonly pod: Pod }
  | { readonly kind: 'delete-pod'; readonly namespace: string; readonly name: string }
  | {
      readonly kind: 'start-pod'
      readonly namespace: string
      readonly name: string
      readonly needsNode: boolean
      readonly ips: readonly string[]
    }
  | { readonly kind: 'report'; readonly namespace: string; readonly name: string; readonly replicas: number }

/** The label whose value names the workload of this kind that a Pod belongs to. */
export const ownerLabel = (kind = 'Deployment'): string => `demo.kubewire.example/${kind.toLowerCase()}`

/** The steps that bring Pods in line with workloads; an empty list when nothing is to be done. */
export function planWorkloads(
  workloads: readonly Workload[],
  pods: readonly Pod[],
  nodeName: string,
): readonly WorkloadStep[] {
  // The ReplicaSets in a dump of a cluster would double the Pods of their Deployments.
  const active = workloads.filter(({ kind, metadata }) => kind !== 'ReplicaSet' || !metadata?.ownerReferences?.length)
  const steps = active
    .toSorted((a, b) => compareText(keyOf(a), keyOf(b)))
    .flatMap((one) => workloadSteps(one, pods, nodeName))
  const owners = new Set(active.map((one) => `${one.kind} ${keyOf(one)}`))
  for (const pod of pods) {
    const { namespace = '', name = '', labels = {} } = pod.metadata ?? {}
    const kind = servedWorkloads.find((one) => ownerLabel(one) in labels)
    if (kind !== undefined && !owners.has(`${kind} ${namespace}/${labels[ownerLabel(kind)]}`))
      steps.push({ kind: 'delete-pod', namespace, name })
  }
  return [...steps, ...startSteps(pods)]
}

/** The demo has one node, so a DaemonSet has one Pod. */
function podsOf(
  { kind = '', metadata: { namespace = '', name = '' } = {}, spec = {} }: Workload,
  nodeName: string,
): readonly Pod[] {
  const { replicas = 1, template, serviceName, ordinals } = spec
  const labels = { ...template?.metadata?.labels, [ownerLabel(kind)]: name }
  return Array.from({ length: replicas }, (_, at): Pod => {
    if (kind !== 'StatefulSet') {
      const prefix = kind === 'Deployment' ? name : `${name}-${kind.toLowerCase()}`
      return { metadata: { name: `${prefix}-${at + 1}`, namespace, labels }, spec: { ...template?.spec, nodeName } }
    }
    const index = String(at + (ordinals?.start ?? 0))
    const hostname = `${name}-${index}`
    const own = { 'statefulset.kubernetes.io/pod-name': hostname, 'apps.kubernetes.io/pod-index': index }
    return {
      metadata: { name: hostname, namespace, labels: { ...labels, ...own } },
      spec: { ...template?.spec, nodeName, hostname, ...(serviceName && { subdomain: serviceName }) },
    }
  })
}

function workloadSteps(workload: Workload, pods: readonly Pod[], nodeName: string): WorkloadStep[] {
  const { kind, metadata: { namespace = '', name = '' } = {}, status } = workload
  const own = pods.filter(
    (pod) => pod.metadata?.namespace === namespace && pod.metadata.labels?.[ownerLabel(kind)] === name,
  )
  const wanted = new Map(podsOf(workload, nodeName).map((pod) => [pod.metadata?.name ?? '', pod]))
  const there = new Set(own.map((pod) => pod.metadata?.name ?? ''))
  const steps: WorkloadStep[] = []
  for (const podName of there) if (!wanted.has(podName)) steps.push({ kind: 'delete-pod', namespace, name: podName })
  for (const [podName, pod] of wanted) if (!there.has(podName)) steps.push({ kind: 'create-pod', pod })
  const ready = own.filter((pod) => wanted.has(pod.metadata?.name ?? '') && pod.status?.podIP !== undefined).length
  if (kind === 'Deployment' && (status?.readyReplicas ?? 0) !== ready)
    steps.push({ kind: 'report', namespace, name, replicas: ready })
  return steps
}

// Addresses that examples/shop does not use: .100 to .199 of the node's pod networks.
function startSteps(pods: readonly Pod[]): WorkloadStep[] {
  const used = new Set(pods.flatMap((pod) => pod.status?.podIP ?? []))
  const steps: WorkloadStep[] = []
  for (const pod of pods) {
    const { namespace = '', name = '', deletionTimestamp } = pod.metadata ?? {}
    if (pod.status?.podIP !== undefined || deletionTimestamp !== undefined) continue
    const number = Array.from({ length: 100 }, (_, i) => 100 + i).find((n) => !used.has(`10.244.1.${n}`))
    if (number === undefined) break
    used.add(`10.244.1.${number}`)
    const ips = [`10.244.1.${number}`, `fd00:10:244:1::${number}`]
    const needsNode = (pod as { readonly spec?: { readonly nodeName?: string } }).spec?.nodeName === undefined
    steps.push({ kind: 'start-pod', namespace, name, needsNode, ips })
  }
  return steps
}
