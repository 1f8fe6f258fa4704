// Tells the user of `kubewire ingress explain` why nginx answers a simulated request with 503: either the controller
// has denied all requests to the location, or the backend has no endpoints.

import type { Explanation } from '@kubewire/kube-model'
import type { Decision } from '@kubewire/nginx-gen/internal'
import type { ExplainContext } from '../../engine/explain-context.ts'
import { runPlan } from '../../engine/hops.ts'
import { nextStep } from '../../engine/plan.ts'
import { explainFirstFailure } from './failure-step.ts'

/**
 * Returns one explanation step with the reason for the 503. The `Decision` is what nginx did with the request. Returns
 * no step if the decision is neither `denied` nor `no-endpoints`, or if no cause is found.
 */
export function explainServiceUnavailable(
  context: ExplainContext,
  { kind, location, ruleBackends }: Decision,
): readonly Explanation[] {
  const { ingress, serviceName = '' } = location?.route ?? {}
  if (kind === 'denied' && ingress !== undefined && location?.denied !== undefined)
    return [{ where: 'why', what: `the location is denied: ${location.denied}`, origin: [ingress] }]
  const backend = ruleBackends[0]?.backend
  if (kind !== 'no-endpoints' || backend === undefined) return []
  const service =
    backend.service ?? (ingress && { kind: 'Service', namespace: ingress.namespace ?? '', name: serviceName })
  if (service === undefined) return []
  const port = /^\d+$/.test(backend.port) ? Number(backend.port) : backend.port
  // To find the cause, simulate the controller's connection to the Service, starting with the lookup of the Service
  // port (the `backend` step). The controller is an `unseen` client: a Pod that is not among the analysed objects.
  const from = { kind: 'unseen', name: 'the controller', ip: undefined } as const
  const reference = { owner: ingress ?? service, field: '', service, port }
  // Report the first problem with the Service or with the reference to it. Other stages are ignored.
  return explainFirstFailure(runPlan(context, [nextStep('backend', { from, reference })]), 'service', 'backend')
}
