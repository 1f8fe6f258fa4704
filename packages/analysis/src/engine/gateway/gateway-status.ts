// Checks the conditions that a controller has written to the `status` of a Gateway or route, for `explain`. Each check
// returns a hop if a condition shows a problem, and nothing otherwise.

import { type ObjectRef, printRef, refOf } from '@kubewire/kube-model'
import type { Condition, GatewayRoute, GatewaySnapshot, ResolvedListener } from '@kubewire/kube-model/gateway'
import { findUnappliedServiceCondition } from '@kubewire/nginx-gen/internal'
import { invalidField } from '../../cluster/doubt-reason.ts'
import type { ExplainContext } from '../explain-context.ts'
import { failingHop, type Hop, unknownHop } from '../hop.ts'

interface GatewayStatus {
  readonly conditions?: readonly Condition[]
  readonly listeners?: readonly { readonly name: string; readonly conditions?: readonly Condition[] }[]
}

interface RouteStatus {
  readonly parents?: readonly {
    readonly parentRef?: { readonly name?: string; readonly namespace?: string }
    readonly conditions?: readonly Condition[]
  }[]
}

/** Returns a hop if the Gateway's status says that it, or the listener, is not accepted or not programmed. */
export function checkGatewayStatus(
  { snapshot }: ExplainContext,
  gateway: ObjectRef,
  { ref, object }: ResolvedListener,
): readonly Hop[] {
  const gatewayObject = (snapshot as GatewaySnapshot).gateways?.get(gateway.name, gateway.namespace)
  const { status } = (gatewayObject ?? {}) as { readonly status?: GatewayStatus }
  const fix = "see the controller's logs"
  const listenerFailure = status?.listeners
    ?.find(({ name }) => name === object.name)
    ?.conditions?.find((one) => one.type === 'Programmed' && one.status === 'False')
  // A Gateway whose Service is out of date keeps serving, although its valid listeners are `Pending`.
  const unapplied = gatewayObject && findUnappliedServiceCondition(gatewayObject)
  if (listenerFailure !== undefined && (unapplied === undefined || listenerFailure.reason !== 'Pending')) {
    const what = `the controller has not programmed listener ${object.name}: ${listenerFailure.message}`
    return [failingHop('route', { what, object: ref, field: 'status.listeners', fix })]
  }
  const unmetConditions = (status?.conditions ?? []).filter(
    (one) => /^(?:Accepted|Programmed)$/.test(one.type) && one.status !== 'True',
  )
  const reportedCondition = unmetConditions.find((one) => one.status === 'False') ?? unmetConditions[0]
  if (reportedCondition === undefined) return []
  const { type, reason, message } = reportedCondition
  const what = `${printRef(gateway)} has ${type}=${reportedCondition.status} (${reason}): ${message}`
  // `ListenersNotValid` may concern other listeners, so this one may still work.
  const isCertain =
    reportedCondition.status === 'False' && reason !== 'ListenersNotValid' && reportedCondition !== unapplied
  const problem = { what, object: gateway, field: 'status.conditions', fix }
  return [
    isCertain ? failingHop('route', problem) : unknownHop('route', { ...problem, reason: invalidField(problem.field) }),
  ]
}

/** Returns a failing hop if the route's status says that the Gateway's controller has not accepted it. */
export function checkRouteStatus(route: GatewayRoute | undefined, gateway: ObjectRef): readonly Hop[] {
  const { status } = (route ?? {}) as { readonly status?: RouteStatus }
  const acceptedConditions = (status?.parents ?? [])
    .filter(
      ({ parentRef }) =>
        parentRef?.name === gateway.name && (parentRef.namespace ?? route?.metadata?.namespace) === gateway.namespace,
    )
    .flatMap(({ conditions = [] }) => conditions.filter(({ type }) => type === 'Accepted'))
  const [first] = acceptedConditions
  if (route === undefined || first === undefined) return []
  // A route may refer to several listeners of the Gateway. It is rejected only if none of them accepts it.
  const isRejected = acceptedConditions.every((condition) => condition.status === 'False')
  if (!isRejected) return []
  return [
    failingHop('route', {
      what: `the controller has not accepted the route: ${first.message}`,
      object: refOf(route),
      field: 'status.parents',
      fix: 'correct what the message names',
    }),
  ]
}
