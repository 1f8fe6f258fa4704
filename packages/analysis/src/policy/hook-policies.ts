// Finds the temporary NetworkPolicies that exist while a hook's Job or Pod runs. Helm deletes a hook after all hooks of
// its event have succeeded, and Argo CD after the whole sync.

import type { KubeObject } from '@kubewire/kube-model'
import type { FlowEnd, NetworkPolicy } from './network-policy.ts'

type Tool = 'helm' | 'argo'

const syncPhases = ['PreSync', 'Sync', 'PostSync', 'SyncFail']
const phaseOfHelmEvent = new Map([
  ['pre-install', 'PreSync'],
  ['pre-upgrade', 'PreSync'],
  ['post-install', 'PostSync'],
  ['post-upgrade', 'PostSync'],
  ['pre-delete', 'PreDelete'],
  ['post-delete', 'PostDelete'],
])

/** Returns those of the `temporary` policies that `tool` creates in time, on every event on which the client runs. */
export function policiesBesideHook(
  temporary: readonly NetworkPolicy[],
  tool: Tool,
  client: FlowEnd,
): readonly NetworkPolicy[] {
  if (temporary.length === 0 || client.kind !== 'pod') return []
  const { object } = client.pod
  // Any other workload outlives them.
  const hookEvents = object.kind === 'Job' || object.kind === 'Pod' ? eventsOf(object, tool) : []
  // Argo CD starts an ordinary Job during the sync too.
  const events = hookEvents.length === 0 && tool === 'argo' && object.kind === 'Job' ? ['Sync'] : hookEvents
  if (events.length === 0) return []
  const existsOn = (policy: NetworkPolicy, event: string): boolean =>
    eventsOf(policy, tool).some((own) =>
      own === event ? weightOf(policy, tool) <= weightOf(object, tool) : isEarlierPhase(own, event),
    )
  return temporary.filter((policy) => events.every((event) => existsOn(policy, event)))
}

const isEarlierPhase = (one: string, other: string): boolean =>
  syncPhases.includes(one) && syncPhases.indexOf(one) < syncPhases.indexOf(other)

/** A hook is created only after those of lower weight have finished. Helm ignores Argo CD's annotations. */
function weightOf({ metadata }: KubeObject, tool: Tool): number {
  const annotations = metadata?.annotations ?? {}
  const wave = tool === 'argo' ? annotations['argocd.argoproj.io/sync-wave'] : undefined
  return Number(wave ?? annotations['helm.sh/hook-weight']) || 0
}

function eventsOf({ metadata }: KubeObject, tool: Tool): readonly string[] {
  const listAt = (key: string): readonly string[] => String(metadata?.annotations?.[key] ?? '').match(/[\w-]+/g) ?? []
  const [events, phases] = [listAt('helm.sh/hook'), listAt('argocd.argoproj.io/hook')]
  if (tool === 'helm') return events
  if (phases.length > 0) return phases
  // Argo CD ignores an event without a phase, such as `pre-rollback`. A hook with only such events is no ordinary Job.
  const mapped = events.flatMap((event) => phaseOfHelmEvent.get(event) ?? [])
  return mapped.length > 0 ? mapped : events
}
