// Which Pods are replicas of this controller. The last one to stop clears statuses and finalizers.

import type { Pod } from '@kubewire/kube-model'

/** These differ between the Pods of one controller during a rollout. */
const revisionLabels = ['pod-template-hash', 'controller-revision-hash', 'pod-template-generation']

/** The label selector of a Pod's replicas; `undefined` if it has no labels to select by. */
export function replicaSelector({ metadata }: Pod): string | undefined {
  const labels = Object.entries(metadata?.labels ?? {}).filter(([key]) => !revisionLabels.includes(key))
  return labels.map(([key, value]) => `${key}=${value}`).join() || undefined
}

/** Whether no other replica runs. */
export function isLastReplica(name: string, replicas: readonly Pod[]): boolean {
  return replicas.every(({ metadata, status }) => metadata?.name === name || status?.phase !== 'Running')
}
