// Detects conflicts between Gateway API listeners over a port or hostname. Called by listeners.ts, which resolves the
// oldest Gateway first. A `Fault` is the reason and message of a failed status condition.
//
// A "socket" is a string that identifies the address and port on which a listener receives traffic, such as
// `shop/gw:443`; several Gateways may share one. Each listener reserves its hostname on its socket, and conflicts with
// the reservations of earlier Gateways and ListenerSets.

import type { Listener } from '../objects/gateway.ts'
import { type ObjectRef, printRef } from '../objects/meta.ts'
import { type Fault, isTrue } from './conditions.ts'
import { anyHostname, hostnamesIntersect } from './hostnames.ts'
import { listenerId } from './parent-listeners.ts'
import type { GatewayResolverContext } from './references.ts'
import type { ResolvedListener } from './resolution.ts'
import { isStreamListener, isTerminatingTlsListener } from './route-kinds.ts'

/** The sockets and hostnames that the listeners of earlier Gateways and ListenerSets have already taken. */
export interface SocketReservations {
  /** The protocol and hostnames of the accepted listeners, by socket. */
  readonly acceptedBySocket: Map<string, SocketReservation>
  /**
   * Maps `SOCKET HOSTNAME` to the Gateway or ListenerSet that has reserved the hostname on that socket. Even a rejected
   * listener reserves its hostname.
   */
  readonly hostnameOwners: Map<string, ObjectRef>
}

interface SocketReservation {
  readonly protocol: string
  readonly listeners: Listener[]
  /** The Gateway or ListenerSet that serves each hostname. */
  readonly hostnames: Map<string, ObjectRef>
}

/**
 * Returns the reservations to use for the listeners of a rejected Gateway. Such listeners must not occupy sockets, so
 * `acceptedBySocket` is a throwaway map. They still reserve their hostnames, so that a Gateway's mistake does not let
 * another namespace take over its hosts.
 */
export function hostnameOnlyReservations({ hostnameOwners }: SocketReservations): SocketReservations {
  return { acceptedBySocket: new Map(), hostnameOwners }
}

/** Reports whether a listener's protocol is HTTP or HTTPS. */
export const isHttp = ({ protocol }: Listener): boolean => protocol === 'HTTP' || protocol === 'HTTPS'

/** Records a listener's hostname and, if the listener is accepted, its use of the socket. */
export function reserveSocketAndHostname(
  { acceptedBySocket, hostnameOwners }: SocketReservations,
  { ref: owner, socket, heldSocket, hostname, object, conditions }: ResolvedListener,
): void {
  // `heldSocket` is where the listener reserves its hostname. It is absent if another object already has the hostname.
  if (heldSocket !== undefined && hostname !== anyHostname) hostnameOwners.set(`${heldSocket} ${hostname}`, owner)
  if (!isTrue(conditions, 'Accepted')) return
  const reservation: SocketReservation = acceptedBySocket.get(socket) ?? {
    protocol: object.protocol,
    listeners: [],
    hostnames: new Map(),
  }
  reservation.listeners.push(object)
  reservation.hostnames.set(hostname, owner)
  acceptedBySocket.set(socket, reservation)
}

/**
 * Returns a listener's protocol or hostname conflict.
 *
 * - Within one Gateway or ListenerSet, conflicting listeners are all rejected, except as `competesWith` says.
 * - Between objects, the earlier one wins. `reservation` is what earlier objects hold on the listener's socket.
 */
export function findPortConflict(
  { options }: GatewayResolverContext,
  listener: Listener,
  siblings: readonly Listener[],
  reservation: SocketReservation | undefined,
): Fault | undefined {
  const { port, protocol, hostname = anyHostname } = listener
  const competitors = siblings.filter(
    (other) => other !== listener && other.port === port && competesWith(listener, other),
  )
  // If the data plane can tell TLS and HTTPS apart by SNI, they count as one protocol and may share a port.
  const wireProtocol = (name: string): string => (name === 'HTTPS' && options.mixesTlsAndHttps ? 'TLS' : name)
  const conflicting = [reservation, ...competitors].find(
    (other) => other !== undefined && wireProtocol(other.protocol) !== wireProtocol(protocol),
  )
  if (conflicting !== undefined)
    return { reason: 'ProtocolConflict', message: `another listener uses port ${port} for ${conflicting.protocol}` }
  if (
    options.mixesTerminatedTlsAndHttps === false &&
    mixesTerminationWithHttps(listener, [...(reservation?.listeners ?? []), ...competitors])
  )
    return {
      reason: 'ProtocolConflict',
      message: `HTTPS listeners and TLS listeners in the mode Terminate cannot share port ${port}`,
    }
  const hostnameOwner = reservation?.hostnames.get(hostname)
  const isDuplicate = hostnameOwner !== undefined || competitors.some((other) => other.hostname === listener.hostname)
  if (!isDuplicate) return undefined
  const overlap = ['TCP', 'UDP'].includes(protocol)
    ? `also uses ${protocol} port ${port}`
    : `has the same hostname (${hostname}) on port ${port}`
  return {
    reason: 'HostnameConflict',
    message: `${hostnameOwner === undefined ? 'another listener' : printRef(hostnameOwner)} ${overlap}`,
  }
}

function mixesTerminationWithHttps(listener: Listener, others: readonly Listener[]): boolean {
  if (listener.protocol === 'HTTPS') return others.some(isTerminatingTlsListener)
  return isTerminatingTlsListener(listener) && others.some(({ protocol }) => protocol === 'HTTPS')
}

/**
 * Reports whether a sibling with the same port number can cause `listener` to be rejected. This is not symmetric: an
 * HTTP or HTTPS listener keeps its port against a TLS or TCP listener.
 */
function competesWith(listener: Listener, sibling: Listener): boolean {
  if (listener.protocol === 'UDP' || sibling.protocol === 'UDP') return sibling.protocol === listener.protocol
  if (isHttp(listener)) return isHttp(sibling)
  return isHttp(sibling) || isStreamListener(sibling)
}

/**
 * Returns a conflict if the listener would take a host from an older route, or if the controller rejects its hostname.
 * These conflicts are known only once the routes are attached. resolve.ts then resolves the listeners a second time,
 * with a `listenerRejectionsOf` function that returns them. In the first pass, it returns no route conflicts.
 */
export function findRouteHostConflict(
  { listenerRejectionsOf }: GatewayResolverContext,
  ref: ObjectRef,
  object: Listener,
): Fault | undefined {
  // Sort the messages, so that every replica of the controller writes the same status.
  const [message] = listenerRejectionsOf(listenerId({ ref, object }))
    .map((conflict) => conflict.message)
    .sort()
  return message === undefined ? undefined : { reason: 'HostnameConflict', message }
}

/**
 * Returns a conflict if an earlier listener in another namespace has reserved the hostname. That applies even if the
 * earlier listener is invalid, so that a mistake does not let another namespace take over the host.
 */
export function findNamespaceHostConflict(
  { hostnameOwners }: SocketReservations,
  socket: string | undefined,
  { namespace }: ObjectRef,
  { hostname, port }: Listener,
): Fault | undefined {
  const hostnameOwner = hostnameOwners.get(`${socket} ${hostname}`)
  if (hostnameOwner === undefined || hostnameOwner.namespace === namespace) return undefined
  return {
    reason: 'HostnameConflict',
    message: `${printRef(hostnameOwner)} has the same hostname (${hostname}) on port ${port}`,
  }
}

/** Returns the cause for `OverlappingTLSConfig` if an HTTPS listener's hostname overlaps another on the same port. */
export function findTlsOverlap(listener: Listener, siblings: readonly Listener[]): Fault | undefined {
  if (listener.protocol !== 'HTTPS') return undefined
  const conflicting = siblings.find(
    (other) =>
      other !== listener &&
      other.port === listener.port &&
      hostnamesIntersect(other.hostname ?? anyHostname, listener.hostname ?? anyHostname),
  )
  return (
    conflicting && {
      reason: 'OverlappingHostnames',
      message: `the hostname overlaps that of listener ${conflicting.name}`,
    }
  )
}
