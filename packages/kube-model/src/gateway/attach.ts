// Decides which listeners a route's parentRef attaches to, by section name, port, route kind, namespace and hostname.

import type { GatewayReference } from '../objects/gateway.ts'
import type { ObjectRef } from '../objects/meta.ts'
import type { Fault } from './conditions.ts'
import { hostnamesIntersect } from './hostnames.ts'
import type { AttachableListener } from './parent-listeners.ts'
import { allowsNamespace, type GatewayResolverContext, parentKey } from './references.ts'

/**
 * Returns the listeners that accept the route. If none does, returns a `Fault`: the reason and message with which the
 * route's `Accepted` condition is false.
 *
 * @param hostnames - the route's hostnames, or `['*']` if it has none
 * @param listeners - the listeners of the Gateway or ListenerSet that `parentRef` names. In each, `ref` identifies that
 * parent, and `object` is the entry in its `spec.listeners`.
 */
export function findAcceptingListeners<L extends AttachableListener>(
  context: GatewayResolverContext,
  route: ObjectRef,
  hostnames: readonly string[],
  parentRef: GatewayReference,
  listeners: readonly L[],
): readonly L[] | Fault {
  const { sectionName, port } = parentRef
  const error = (reason: string, why: string): Fault => ({ reason, message: `${parentKey(route, parentRef)} ${why}` })
  const referenced = listeners.filter(
    ({ object: listener }) => isUnsetOrEqual(sectionName, listener.name) && isUnsetOrEqual(port, listener.port),
  )
  if (referenced.length === 0) {
    const nameText = sectionName === undefined ? '' : ` named ${sectionName}`
    const portText = port === undefined ? '' : ` on port ${port}`
    return error('NoMatchingParent', `has no listener${nameText}${portText}`)
  }
  const admittingKind = referenced.filter(({ supportedKinds }) => supportedKinds.includes(route.kind))
  if (admittingKind.length === 0)
    return error('NotAllowedByListeners', `has no matching listener that admits the kind ${route.kind}`)
  const admittingNamespace = admittingKind.filter(({ ref, object }) =>
    // By default, a listener admits only routes from its own namespace.
    allowsNamespace(context, { from: 'Same', ...object.allowedRoutes?.namespaces }, ref, route.namespace),
  )
  if (admittingNamespace.length === 0)
    return {
      ...error(
        'NotAllowedByListeners',
        `does not admit routes of namespace ${route.namespace} (see allowedRoutes.namespaces of its listeners)`,
      ),
      // With a selector, the result could change if the Namespace had other labels.
      dependsOnLabels: admittingKind.some(({ object }) => object.allowedRoutes?.namespaces?.from === 'Selector'),
    }
  const matching = admittingNamespace.filter(({ hostname }) =>
    hostnames.some((name) => hostnamesIntersect(hostname, name)),
  )
  if (matching.length > 0) return matching
  const listenerHostnames = [...new Set(admittingNamespace.map(({ hostname }) => hostname))]
  return error(
    'NoMatchingListenerHostname',
    `admits the route for ${listenerHostnames.join(', ')}, not for ${hostnames.join(', ')}`,
  )
}

function isUnsetOrEqual<T>(wanted: T | undefined, actual: T): boolean {
  return wanted == null || wanted === actual
}
