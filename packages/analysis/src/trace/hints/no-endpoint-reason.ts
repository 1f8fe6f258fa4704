// The hint of `ingress explain` for a request that nginx answers with 503, because its location is denied or its
// backend has no endpoints.

import type { Explanation } from '@kubewire/kube-model'
import type { Decision } from '@kubewire/nginx-gen/internal'
import type { ExplainContext } from '../../engine/explain-context.ts'
import { follow } from '../../engine/hops.ts'
import { next } from '../../engine/plan.ts'
import { failureStep } from './failure-step.ts'

/**
 * Returns one explanation step with the reason for the 503. Returns no step unless the location is denied or its
 * backend has no endpoints.
 */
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
  // To find the cause, let the `explain` engine follow the connection from the controller, starting at its `backend`
  // step, which resolves the Service port. A peer of kind `unseen` is a Pod that is not in the input.
  const from = { kind: 'unseen', name: 'the controller', ip: undefined } as const
  const reference = { owner: ingress ?? service, field: '', service, port }
  return failureStep(follow(context, [next('backend', { from, reference })]), 'service', 'backend')
}
