// Decides which TLSRoute, TCPRoute or UDPRoute receives the connections for each server name (SNI) on one port of a
// Gateway, for gateway-streams.ts. An `AssignedSocket` is such a port with its accepted listeners, and `socket` is its
// name, such as `shop/edge:443`.

import {
  coveringHostnames,
  isTrue,
  type ResolvedListener,
  type ResolvedRoute,
  servedHostnames,
} from '@kubewire/kube-model/gateway'
import type { AssignedSocket } from './gateway-sockets.ts'

/** Gives the routes of a listener in order of precedence. */
export type ListenerRouteLookup = (listener: ResolvedListener) => readonly ResolvedRoute[]

/**
 * Maps each server name to its route. A name belongs to its most specific listener, even a rejected one. Within that
 * listener, the route with the most specific hostname wins, and then the oldest. A listener's name without a route maps
 * to `undefined`, and its connections are closed. TCP and UDP have only the name `*`.
 *
 * @param httpsHostnames - the hostnames of the HTTPS listeners on the same port, which no route may take
 */
export function chooseRoutesByServerName(
  assignedSocket: AssignedSocket,
  routesOf: ListenerRouteLookup,
  httpsHostnames: readonly string[] = [],
): ReadonlyMap<string, ResolvedRoute | undefined> {
  const listeners = assignedSocket.acceptedListeners
  const hostnameOf = ({ object, hostname }: ResolvedListener): string => (object.protocol === 'TLS' ? hostname : '*')
  const listenerNames = new Set([...listeners.map(hostnameOf), ...reservedNames(assignedSocket, httpsHostnames)])
  const byName = new Map<string, ResolvedRoute | undefined>([...listenerNames].map((name) => [name, undefined]))
  const namesOnPort = new Set([...listenerNames, ...httpsHostnames])
  const mostSpecificListenerName = (name: string): string | undefined =>
    coveringHostnames(name).find((covering) => namesOnPort.has(covering))
  // An accepted listener without a usable certificate keeps its names, but serves no route.
  for (const listener of listeners.filter(({ fault }) => fault === undefined)) {
    const hostname = hostnameOf(listener)
    for (const { route, name } of rankedRouteNames(listener, routesOf)) {
      // `servedHostnames` intersects the route's hostname with the listener's.
      for (const serverName of servedHostnames([name], hostname)) {
        const hasRoute = byName.get(serverName) !== undefined
        if (!hasRoute && mostSpecificListenerName(serverName) === hostname) byName.set(serverName, route)
      }
    }
  }
  return byName
}

/**
 * Pairs each route of a listener with each of its hostnames. The most specific name comes first, and equally specific
 * ones keep the order of `routesOf`.
 */
function rankedRouteNames(
  listener: ResolvedListener,
  routesOf: ListenerRouteLookup,
): readonly { readonly route: ResolvedRoute; readonly name: string }[] {
  const pairs = routesOf(listener).flatMap((route) => {
    const names = listener.object.protocol === 'TLS' ? route.hostnames : ['*']
    return names.map((name) => ({ route, name }))
  })
  return pairs.sort((a, b) => specificity(b.name) - specificity(a.name))
}

/**
 * Returns the hostnames of the rejected listeners on a TLS port, except `*` and those of HTTPS listeners. They stay
 * reserved, so that a less specific listener does not receive their connections.
 */
export function reservedNames(
  { gateway, acceptedListeners }: AssignedSocket,
  httpsHostnames: readonly string[],
): readonly string[] {
  const [{ object, socket }] = acceptedListeners
  if (object.protocol !== 'TLS') return []
  // `heldSocket` is the socket on which a listener reserves its hostname, even if it is rejected.
  return gateway.listeners
    .filter(({ conditions, heldSocket }) => heldSocket === socket && !isTrue(conditions, 'Accepted'))
    .map(({ hostname }) => hostname)
    .filter((name) => name !== '*' && !httpsHostnames.includes(name))
}

/** Ranks a hostname: an exact name outranks every wildcard, and a longer wildcard outranks a shorter one. */
function specificity(name: string): number {
  return name.startsWith('*') ? name.length : Number.MAX_SAFE_INTEGER
}
