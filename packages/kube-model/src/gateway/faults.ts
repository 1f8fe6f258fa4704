// Collects the status conditions that report a problem into one list, for logs and `kubewire lint`. The input, a
// `GatewayResolution`, holds one controller's Gateway API objects with the conditions computed for them.

import { type ObjectRef, printRef } from '../objects/meta.ts'
import type { Condition } from './conditions.ts'
import type { GatewayResolution } from './resolution.ts'

/** A condition that reports a problem, with the object that it belongs to. */
export interface ObjectFault extends Condition {
  readonly object: ObjectRef
}

/**
 * Returns the conditions that report a problem, without duplicates. Conditions that only summarize those of listeners
 * are omitted.
 */
export function resolutionFaults({ classes, gateways, routes, policies }: GatewayResolution): readonly ObjectFault[] {
  const errors = new Map<string, ObjectFault>()
  const add = (object: ObjectRef, conditions: readonly Condition[]): void => {
    for (const condition of conditions.filter(reportsProblem))
      errors.set(`${printRef(object)} ${condition.path} ${condition.message}`, { ...condition, object })
  }
  const parents = gateways.flatMap((gateway) => [gateway, ...gateway.listenerSets, ...gateway.listeners])
  // A BackendTLSPolicy is reported only if it affects one of this controller's Gateways (its `ancestors`).
  const usedPolicies = policies.filter(({ ancestors }) => ancestors.length > 0)
  for (const { ref, conditions } of [...classes, ...parents, ...usedPolicies]) add(ref, conditions)
  for (const route of routes) for (const { conditions } of route.parents) add(route.ref, conditions)
  return [...errors.values()]
}

function reportsProblem({ type, status, reason }: Condition): boolean {
  // `ListenersNotValid` and `ListenersNotResolved` only summarize the conditions of the listeners.
  if (status === 'False') return !reason.startsWith('ListenersNot')
  // `PartiallyInvalid` and this project's own types, such as `kubewire/IgnoredOptions`, report a problem by being true.
  return type === 'PartiallyInvalid' || type.startsWith('kubewire/')
}
