// Helpers for workloads (objects with a Pod template) and for finding Pods by label. Used when inferring Pods and
// EndpointSlices from manifests.

import type { Labels } from '../labels.ts'
import type { KubeObject } from '../objects/meta.ts'
import type { Pod } from '../objects/pod.ts'

/** The workload kinds with `spec.template`: the built-in ones, and those of Argo Rollouts, OpenShift and OpenKruise. */
export const workloadKinds: ReadonlySet<string> = new Set([
  'Deployment',
  'StatefulSet',
  'DaemonSet',
  'ReplicaSet',
  'ReplicationController',
  'Rollout',
  'DeploymentConfig',
  'CloneSet',
])

/** Returns a workload's Pod template, a Pod itself, or `undefined` for any other kind. */
export function podTemplateOf(object: KubeObject): Pod | undefined {
  if (object.kind === 'Pod') return object
  return workloadKinds.has(object.kind ?? '')
    ? (object as { readonly spec?: { readonly template?: Pod } }).spec?.template
    : undefined
}

/**
 * Indexes items by label, and returns a function that finds those matching a selector in a namespace. It scans only the
 * items with the selector's rarest label. An empty selector matches nothing.
 */
export function createLabelLookup<T extends { readonly namespace: string; readonly labels: Labels }>(
  items: readonly T[],
): (namespace: string, selector: Labels) => readonly T[] {
  const entries = items.flatMap((item) =>
    Object.entries(item.labels).map(([key, value]) => ({ item, label: `${item.namespace} ${key}=${value}` })),
  )
  const byLabel = Map.groupBy(entries, ({ label }) => label)
  return (namespace, selector) => {
    const wanted = Object.entries(selector)
    const [candidates = []] = wanted
      .map(([key, value]) => byLabel.get(`${namespace} ${key}=${value}`) ?? [])
      .sort((a, b) => a.length - b.length)
    return candidates
      .map(({ item }) => item)
      .filter(({ labels }) => wanted.every(([key, value]) => labels[key] === value))
  }
}
