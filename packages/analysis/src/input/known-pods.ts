// Lists the Pods of an input: the real ones, and those that its workloads and Jobs would create. Manifests rarely
// contain Pods, so most are inferred from Pod templates. pod-index.ts indexes the result.

import {
  type Ip,
  type KubeObject,
  type Labels,
  type ObjectRef,
  type Pod,
  parseIp,
  printRef,
  refOf,
  withDefaultNamespace,
} from '@kubewire/kube-model'
import { assumedPods, podTemplateOf } from '@kubewire/kube-model/infer'
import { isAnalysedKind } from './api-versions.ts'

/** A real or inferred Pod, or the Pod template of a workload for which no Pods are inferred. */
export interface KnownPod {
  /** The object that defines it: the Pod itself, or its workload. */
  readonly ref: ObjectRef
  readonly object: KubeObject
  readonly name: string
  readonly namespace: string
  readonly labels: Labels
  readonly spec: NonNullable<Pod['spec']>
  readonly nodeName: string | undefined
  /** Empty for a template. */
  readonly addresses: readonly Ip[]
  /** True if the input gives no address for the Pod, so that any in `addresses` was invented. */
  readonly isAddressAssumed: boolean
  readonly isReady: boolean
}

/** Returns the Pods among the objects, and those that the workloads and Jobs among them would create. */
export function buildKnownPods(inputObjects: readonly KubeObject[]): readonly KnownPod[] {
  // `isAnalysedKind` excludes, for example, a custom resource that is also called Job.
  const relevant = inputObjects.filter(
    (object) =>
      isAnalysedKind(object) &&
      (object.kind === 'Node' || object.kind === 'Rollout' || templateOf(object) !== undefined),
  )
  const objects = new Map(relevant.map(withDefaultNamespace).map((object) => [printRef(refOf(object)), object]))
  const hasPods = relevant.some(({ kind }) => kind === 'Pod')
  // If the input has Pods, they are assumed to include the real Pods of each workload that was read from a cluster, so
  // none are inferred for it.
  const podSources = [...objects.values()].filter((object) => !(hasPods && isWorkloadFromCluster(object)))
  // `assumedPods` returns the real Pods and those inferred from workloads, which it places on the Nodes. A Pod's
  // `origin` is the `printRef` of the object that defines it, like the keys of `objects`.
  const podsByOrigin = Map.groupBy(assumedPods(podSources), ({ origin }) => origin)
  return [...objects].flatMap(([key, object]): readonly KnownPod[] => {
    const template = templateOf(object)
    if (template === undefined) return []
    const ref = refOf(object)
    const { namespace = 'default', name } = ref
    const base = { ref, object, namespace, spec: template.spec ?? {} }
    const pods = podsByOrigin.get(key)
    if (pods !== undefined)
      return pods.map((pod) => ({
        ...base,
        name: pod.name,
        labels: pod.labels,
        nodeName: pod.nodeName,
        addresses: [pod.ipv4, pod.ipv6].flatMap((text) => parseIp(text ?? '') ?? []),
        isAddressAssumed: pod.isAddressAssumed,
        isReady: pod.isReady && !pod.isTerminating,
      }))
    // A workload without inferred Pods, such as a CronJob, is represented by its template. The Job controller adds the
    // Job's name as a label.
    const jobLabels = object.kind === 'Job' ? { 'job-name': name, 'batch.kubernetes.io/job-name': name } : {}
    return [
      {
        ...base,
        name: object.kind === 'Pod' ? name : `${name}-template`,
        labels: { ...jobLabels, ...template.metadata?.labels },
        nodeName: base.spec.nodeName,
        addresses: [],
        isAddressAssumed: true,
        isReady: false,
      },
    ]
  })
}

/** A workload with a uid was read from a cluster. */
function isWorkloadFromCluster({ kind, metadata }: KubeObject): boolean {
  return kind !== 'Pod' && kind !== 'Node' && metadata?.uid !== undefined
}

/** Returns the Pod template of a workload, Job or CronJob. For a Pod, returns the Pod itself. */
export function templateOf(object: KubeObject): Pod | undefined {
  const { spec } = object as { readonly spec?: { template?: Pod; jobTemplate?: { spec?: { template?: Pod } } } }
  if (object.kind === 'Job') return spec?.template
  return object.kind === 'CronJob' ? spec?.jobTemplate?.spec?.template : podTemplateOf(object)
}
