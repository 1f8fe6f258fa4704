// Indexes the Pods of an input by name, address and label, including the Pods that its workloads and Jobs would create.
// It also has helpers that inspect a Pod's ports and labels. Used by `explain`, `diff` and `lint`.

import {
  groupBy,
  type Ip,
  isOneEditAway,
  type KubeObject,
  type LabelSelector,
  type Labels,
  matchesSelector,
  type ObjectRef,
  type Pod,
  parseIp,
  printRef,
  refOf,
  selectorOf,
  withDefaultNamespace,
} from '@kubewire/kube-model'
import { assumedPods, podTemplateOf } from '@kubewire/kube-model/infer'
import { isAnalysedKind } from './api-versions.ts'
import { memoizeByIdentity } from './completeness.ts'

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

/** Looks up Pods by address, name or selector. */
export interface PodIndex {
  readonly all: readonly KnownPod[]
  findByAddress(address: string): KnownPod | undefined
  findByName(namespace: string, name: string): KnownPod | undefined
  /** Returns the Pods that a selector matches in `namespace`, or in all namespaces if it is `undefined`. */
  select(namespace: string | undefined, selector: LabelSelector): readonly KnownPod[]
}

/** Returns the Pod index for a list of objects. The result is cached. */
export const podIndex: (objects: readonly KubeObject[]) => PodIndex = memoizeByIdentity((inputObjects) => {
  const all = buildKnownPods(inputObjects)
  const byNamespace = groupBy(all, ({ namespace }) => namespace)
  const byLabel = podsByLabel(all)
  // A `hostNetwork` Pod has its node's address, which does not identify it.
  const byAddress = new Map(
    all.filter(({ spec }) => !spec.hostNetwork).flatMap((pod) => pod.addresses.map(({ text }) => [text, pod] as const)),
  )
  const byName = new Map(all.map((pod) => [`${pod.namespace}/${pod.name}`, pod]))
  return {
    all,
    findByAddress: (address) => byAddress.get(address),
    findByName: (namespace, name) => byName.get(`${namespace}/${name}`),
    select: (namespace, selector) => {
      // Starts from the smallest index entry that contains all matches, and then applies the full selector.
      const [smallest] = Object.entries(selector.matchLabels ?? {})
        .map(([key, value]) => byLabel.get(labelKey(namespace, key, value)) ?? [])
        .sort((a, b) => a.length - b.length)
      const inNamespace = namespace === undefined ? all : (byNamespace.get(namespace) ?? [])
      const candidates = smallest ?? inNamespace
      const requirements = selectorOf(selector)
      return requirements === undefined ? [] : candidates.filter(({ labels }) => matchesSelector(requirements, labels))
    },
  }
})

/** Returns a key such as `shop app=tea` or, for a lookup in all namespaces, `* app=tea`. */
function labelKey(namespace: string | undefined, key: string, value: string): string {
  return `${namespace ?? '*'} ${key}=${value}`
}

/** Indexes Pods by `labelKey`, both for their own namespace and for all namespaces. */
function podsByLabel(all: readonly KnownPod[]): ReadonlyMap<string, readonly KnownPod[]> {
  const byLabel = new Map<string, KnownPod[]>()
  const add = (key: string, pod: KnownPod): void => {
    const pods = byLabel.get(key)
    if (pods === undefined) byLabel.set(key, [pod])
    else pods.push(pod)
  }
  for (const pod of all) {
    for (const [key, value] of Object.entries(pod.labels)) {
      add(labelKey(pod.namespace, key, value), pod)
      add(labelKey(undefined, key, value), pod)
    }
  }
  return byLabel
}

/**
 * Returns the `key=value` in `labels` that looks like a typo of a label in `selectorLabels`, provided that the
 * selector's other labels all match.
 */
export function findMisspeltLabel(selectorLabels: Labels, labels: Labels): string | undefined {
  const [unmatchedLabel, ...more] = Object.entries(selectorLabels).filter(([key, value]) => labels[key] !== value)
  if (unmatchedLabel === undefined || more.length > 0) return undefined
  const text = unmatchedLabel.join('=')
  // Labels that differ only in a number or a one-letter word, such as `api-v1` and `api-v2` or `shop-a` and `shop-b`,
  // are not typos.
  const stem = (label: string): string => label.replaceAll(/\d+|\b[a-z]\b/g, '')
  return Object.entries(labels)
    .map((label) => label.join('='))
    .find((label) => isOneEditAway(label, text) && stem(label) !== stem(text))
}

/** Returns the ports that a Pod's containers and sidecars declare. */
export function declaredPorts({ spec }: KnownPod): readonly { name?: string; port: number; protocol: string }[] {
  const sidecars = (spec.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === 'Always')
  return [...(spec.containers ?? []), ...sidecars].flatMap(({ ports = [] }) =>
    ports.map(({ name, containerPort = 0, protocol }) => ({
      ...(name ? { name } : {}),
      port: containerPort,
      protocol: protocol || 'TCP',
    })),
  )
}

/**
 * Explains why a named targetPort does not resolve on this Pod. The text continues a sentence whose subject is the Pod.
 */
export function whyNoNamedPort(pod: KnownPod, name: string, protocol: string): string {
  const portWithName = declaredPorts(pod).find((one) => one.name === name)
  return portWithName === undefined
    ? `has no port named "${name}"`
    : `declares its port "${name}" as ${portWithName.protocol}, but the Service's port is ${protocol}`
}

/** Returns the `command` and `args` of a Pod's containers, without init containers, as one list. */
export function commandArgsOf({ spec }: KnownPod): readonly string[] {
  return (spec.containers ?? []).flatMap(({ command = [], args = [] }) => [command, args].flat()).map(String)
}

/**
 * Reports whether the Pod probably does not listen on `port`: it declares ports other than for metrics, health checks
 * and the like, but no port, probe, argument or variable mentions this number.
 */
export function probablyLacksPort(pod: KnownPod, port: number): boolean {
  const declared = declaredPorts(pod).filter(
    ({ name = '' }) => !/metric|prom|health|probe|admin|debug|telemetry/.test(name),
  )
  return declared.length > 0 && !mentionsPort(pod, port)
}

/** Reports whether the number appears in a container, outside its `image`, `resources` and `securityContext`. */
export function mentionsPort(pod: KnownPod, port: number): boolean {
  const containers = [...(pod.spec.containers ?? []), ...(pod.spec.initContainers ?? [])]
  const mention = new RegExp(`(?<![\\w.])${port}(?![\\w.])`)
  const withoutImages = JSON.stringify(containers, (key, value: unknown) =>
    /^(?:image|resources|securityContext)$/.test(key) ? undefined : value,
  )
  return mention.test(withoutImages)
}

/** Returns the Pod template of a workload, Job or CronJob. For a Pod, returns the Pod itself. */
function templateOf(object: KubeObject): Pod | undefined {
  const { spec } = object as { readonly spec?: { template?: Pod; jobTemplate?: { spec?: { template?: Pod } } } }
  if (object.kind === 'Job') return spec?.template
  return object.kind === 'CronJob' ? spec?.jobTemplate?.spec?.template : podTemplateOf(object)
}

function buildKnownPods(inputObjects: readonly KubeObject[]): readonly KnownPod[] {
  // `isAnalysedKind` skips the kinds that Kubewire does not analyse, such as a custom resource that is also called Job.
  const relevant = inputObjects.filter(
    (object) => isAnalysedKind(object) && (object.kind === 'Node' || templateOf(object) !== undefined),
  )
  const objects = new Map(relevant.map(withDefaultNamespace).map((object) => [printRef(refOf(object)), object]))
  const hasPods = relevant.some(({ kind }) => kind === 'Pod')
  // If the input has Pods, they are assumed to include the real Pods of each workload that was read from a cluster, so
  // none are inferred for it.
  const podSources = [...objects.values()].filter((object) => !(hasPods && isWorkloadFromCluster(object)))
  // `assumedPods` returns the real Pods and those inferred from workloads, which it places on the Nodes. A Pod's
  // `origin` is the `printRef` of the object that defines it, like the keys of `objects`.
  const podsByOrigin = groupBy(assumedPods(podSources), ({ origin }) => origin)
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
