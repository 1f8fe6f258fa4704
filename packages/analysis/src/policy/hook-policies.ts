// Finds the temporary NetworkPolicies that exist while a hook's Job or Pod runs. Helm and Argo CD delete a hook only
// after all hooks of its event have succeeded.

import type { KubeObject } from '@kubewire/kube-model'
import type { FlowEnd, NetworkPolicy } from './network-policy.ts'

/** Returns those of the `temporary` policies that are created in time, on every event on which the client runs. */
export function policiesBesideHook(temporary: readonly NetworkPolicy[], client: FlowEnd): readonly NetworkPolicy[] {
  if (temporary.length === 0 || client.kind !== 'pod') return []
  const { object } = client.pod
  // Any other workload outlives them.
  const events = object.kind === 'Job' || object.kind === 'Pod' ? eventsOf(object) : []
  if (events.length === 0) return []
  return temporary.filter(
    (policy) => weightOf(policy) <= weightOf(object) && events.every((event) => eventsOf(policy).includes(event)),
  )
}

/** A hook is created only after those of lower weight have finished. */
function weightOf({ metadata }: KubeObject): number {
  const annotations = metadata?.annotations ?? {}
  return Number(annotations['argocd.argoproj.io/sync-wave'] ?? annotations['helm.sh/hook-weight']) || 0
}

function eventsOf({ metadata }: KubeObject): readonly string[] {
  const annotations = metadata?.annotations ?? {}
  return String(annotations['argocd.argoproj.io/hook'] ?? annotations['helm.sh/hook'] ?? '').match(/[\w-]+/g) ?? []
}
