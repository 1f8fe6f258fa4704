// Collects the errors in a Gateway API resolution into one list, for logs and `kubewire lint`.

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
    for (const one of conditions) {
      // Most conditions report a problem by being false. `PartiallyInvalid` and Kubewire's own types do so by being
      // true.
      const reportsProblem =
        one.status === 'False'
          ? !one.reason.startsWith('ListenersNot')
          : one.type === 'PartiallyInvalid' || one.type.startsWith('kubewire/')
      if (reportsProblem) errors.set(`${printRef(object)} ${one.path} ${one.message}`, { ...one, object })
    }
  }
  const parents = gateways.flatMap((gateway) => [gateway, ...gateway.listenerSets, ...gateway.listeners])
  // A policy without ancestors affects none of this controller's Gateways, so its problems are omitted.
  for (const { ref, conditions } of [
    ...classes,
    ...parents,
    ...policies.filter(({ ancestors }) => ancestors.length > 0),
  ])
    add(ref, conditions)
  for (const route of routes) for (const { conditions } of route.parents) add(route.ref, conditions)
  return [...errors.values()]
}
