// Resolves the ListenerSets of one Gateway, and derives the `Accepted` condition of a ListenerSet or Gateway from its
// listeners.
//
// A listener's `fault` is the error that keeps it from serving traffic. Listeners reserve their socket (address and
// port) and hostname in `reservations`, and a later listener that conflicts with a reservation is rejected.

import type { Gateway, ListenerSet } from '../objects/gateway.ts'
import { printRef, refOf } from '../objects/meta.ts'
import { buildCondition, type Condition, isTrue } from './conditions.ts'
import { hostnameOnlyReservations, type SocketReservations } from './listener-conflicts.ts'
import { resolveListeners } from './listeners.ts'
import { allowsNamespace, type GatewayResolverContext } from './references.ts'
import type { Resolved, ResolvedListener } from './resolution.ts'

interface ResolvedListenerSets {
  readonly listenerSets: Resolved<ListenerSet>[]
  /** If the Gateway is accepted, the listeners of the ListenerSets that it allows. */
  readonly setListeners: ResolvedListener[]
  /** If it is not, those listeners are here instead. They serve no traffic, but reserve their hostnames. */
  readonly waitingListeners: ResolvedListener[]
}

/** Resolves a Gateway's ListenerSets, given oldest first, and adds their listeners to `reservations`. */
export function resolveListenerSets(
  context: GatewayResolverContext,
  gateway: Resolved<Gateway>,
  sets: readonly ListenerSet[],
  reservations: SocketReservations,
): ResolvedListenerSets {
  const result: ResolvedListenerSets = { listenerSets: [], setListeners: [], waitingListeners: [] }
  // Without `allowedListeners`, a Gateway allows no ListenerSets: `{}` matches no namespace.
  const allowedNamespaces = gateway.object.spec?.allowedListeners?.namespaces ?? {}
  for (const set of sets) {
    const ref = refOf(set, 'ListenerSet')
    const specListeners = set.spec?.listeners ?? []
    let accepted: Condition
    if (!allowsNamespace(context, allowedNamespaces, gateway.ref, ref.namespace)) {
      const message = `spec.allowedListeners of ${printRef(gateway.ref)} does not admit namespace ${ref.namespace}`
      accepted = buildCondition('Accepted', { reason: 'NotAllowed', message, path: 'spec.parentRef' })
    } else if (isTrue(gateway.conditions, 'Accepted')) {
      const listeners = resolveListeners(context, gateway.object, ref, specListeners, reservations)
      result.setListeners.push(...listeners)
      accepted = acceptedCondition(listeners, canServe)
    } else {
      const fault = { reason: 'ParentNotAccepted', message: `${printRef(gateway.ref)} is not accepted` }
      const listeners = resolveListeners(
        context,
        gateway.object,
        ref,
        specListeners,
        hostnameOnlyReservations(reservations),
      )
      result.waitingListeners.push(...listeners.map((listener) => ({ ...listener, fault })))
      accepted = buildCondition('Accepted', { ...fault, path: 'spec.parentRef' })
    }
    result.listenerSets.push({ ref, object: set, conditions: [accepted] })
  }
  return result
}

function canServe({ fault }: ResolvedListener): boolean {
  return fault === undefined
}

/**
 * Builds the `Accepted` condition of a Gateway or ListenerSet. If some listeners are invalid, it is still true as long
 * as one passes `isUsable`. For a Gateway, that listener only has to be accepted, even if it lacks a certificate. For a
 * ListenerSet, it has to be able to serve traffic.
 */
export function acceptedCondition(
  listeners: readonly ResolvedListener[],
  isUsable: (listener: ResolvedListener) => boolean,
): Condition {
  const invalid = listeners.filter(({ fault }) => fault !== undefined).map(({ object }) => object.name)
  if (invalid.length === 0 && listeners.length > 0) return buildCondition('Accepted')
  return {
    type: 'Accepted',
    status: listeners.some(isUsable) ? 'True' : 'False',
    reason: 'ListenersNotValid',
    message: listeners.length === 0 ? 'there are no listeners' : `invalid listeners: ${invalid.join(', ')}`,
  }
}
