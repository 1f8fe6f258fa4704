// Identifies the Pods that are replicas of this controller. ingress-ts needs this on shutdown, because the last replica
// to stop clears statuses and finalizers.

import type { Pod } from '@kubewire/kube-model'

/** The labels that differ between the Pods of one controller during a rollout. */
const revisionLabels = ['pod-template-hash', 'controller-revision-hash', 'pod-template-generation']

/** Returns a label selector that matches a Pod's replicas, or `undefined` if the Pod has no suitable labels. */
export function replicaSelector({ metadata }: Pod): string | undefined {
  const labels = Object.entries(metadata?.labels ?? {}).filter(([key]) => !revisionLabels.includes(key))
  return labels.map(([key, value]) => `${key}=${value}`).join() || undefined
}

/** Reports whether no replica other than the Pod `name` is running. */
export function isLastReplica(name: string, replicas: readonly Pod[]): boolean {
  return replicas.every(({ metadata, status }) => metadata?.name === name || status?.phase !== 'Running')
}
