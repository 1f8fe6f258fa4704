// Decides whether a Pod from a manifest would be an endpoint, and whether it would be ready. A handwritten Pod has no
// status and is assumed to be running. For a Pod exported from a cluster, its status decides.
// Source: k8s.io/endpointslice util (ShouldPodBeInEndpoints), kubelet status (readiness gates).

import type { Pod } from '../objects/pod.ts'

/** Reports whether a Pod cannot be an endpoint, because it has completed or is pending without an IP. */
export function isExcludedFromEndpoints({ status = {} }: Pod): boolean {
  if (status.phase === 'Succeeded' || status.phase === 'Failed') return true
  const hasAddress = (status.podIP ?? '') !== '' || (status.podIPs ?? []).length > 0
  return status.phase === 'Pending' && !hasAddress
}

/**
 * Reports whether a Pod is ready. The `Ready` condition decides if present, since it already reflects the readiness
 * gates. Otherwise the Pod must be running. If it has no conditions at all, as in a handwritten manifest, that is
 * enough. If it has some, it must also meet its readiness gates.
 */
export function isPodReady({ spec = {}, status = {} }: Pod): boolean {
  const { phase = 'Running', conditions = [] } = status
  const isTrue = (type: string | undefined): boolean =>
    conditions.some((condition) => condition.type === type && condition.status === 'True')
  if (conditions.some(({ type }) => type === 'Ready')) return isTrue('Ready')
  if (phase !== 'Running') return false
  return conditions.length === 0 || (spec.readinessGates ?? []).every(({ conditionType }) => isTrue(conditionType))
}
