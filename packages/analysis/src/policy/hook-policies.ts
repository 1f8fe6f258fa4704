// Finds the temporary NetworkPolicies that exist while a hook's Job or Pod runs. Helm and Argo CD delete a hook only
// after all hooks of its event have succeeded.

import type { KubeObject } from '@kubewire/kube-model'
import type { FlowEnd, NetworkPolicy } from './network-policy.ts'

/** Returns those of the `temporary` policies that are hooks of every event on which the client runs. */
export function policiesBesideHook(temporary: readonly NetworkPolicy[], client: FlowEnd): readonly NetworkPolicy[] {
  const events = temporary.length > 0 && client.kind === 'pod' ? eventsOf(client.pod.object) : []
  if (events.length === 0) return []
  return temporary.filter((policy) => events.every((event) => eventsOf(policy).includes(event)))
}

function eventsOf({ metadata }: KubeObject): readonly string[] {
  const annotations = metadata?.annotations ?? {}
  return String(annotations['argocd.argoproj.io/hook'] ?? annotations['helm.sh/hook'] ?? '').match(/[\w-]+/g) ?? []
}
