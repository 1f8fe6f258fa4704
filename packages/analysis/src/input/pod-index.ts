// Indexes the Pods of an input by name, address and label, including the Pods that its workloads and Jobs would create.
// It also detects a typo in a selector's labels.

import {
  isOneEditAway,
  type KubeObject,
  type LabelSelector,
  type Labels,
  matchesSelector,
  selectorOf,
} from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { buildKnownPods, type KnownPod } from './known-pods.ts'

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
  const byNamespace = Map.groupBy(all, ({ namespace }) => namespace)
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
