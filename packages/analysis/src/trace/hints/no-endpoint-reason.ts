// The hint of `ingress explain` for a request that nginx answers with 503, because its location is denied or its
// backend has no endpoints.

import type { Explanation } from '@kubewire/kube-model'
import type { Decision } from '@kubewire/nginx-gen/internal'
import type { ExplainContext } from '../../engine/explain-context.ts'
import { follow } from '../../engine/hops.ts'
import { next } from '../../engine/plan.ts'
import { failureStep } from './failure-step.ts'

/** Returns one step with the reason, or none if the request does not fail in one of these two cases. */
export function noEndpointReason(
  context: ExplainContext,
  { kind, location, targets }: Decision,
): readonly Explanation[] {
  const { ingress, serviceName = '' } = location?.route ?? {}
  if (kind === 'denied' && ingress !== undefined && location?.denied !== undefined)
    return [{ where: 'why', what: `the location is denied: ${location.denied}`, origin: [ingress] }]
  const backend = targets[0]?.backend
  if (kind !== 'no-endpoints' || backend === undefined) return []
  const service =
    backend.service ?? (ingress && { kind: 'Service', namespace: ingress.namespace ?? '', name: serviceName })
  if (service === undefined) return []
  const port = /^\d+$/.test(backend.port) ? Number(backend.port) : backend.port
  // Run the `explain` engine from its `backend` step to find the cause. A peer of kind `unseen` is a Pod that is not in
  // the input.
  const from = { kind: 'unseen', name: 'the controller', ip: undefined } as const
  const reference = { owner: ingress ?? service, field: '', service, port }
  return failureStep(follow(context, [next('backend', { from, reference })]), 'service', 'backend')
}
