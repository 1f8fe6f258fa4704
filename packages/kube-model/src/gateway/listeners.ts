// Resolves the listeners of a Gateway or ListenerSet: their protocols, allowed route kinds, certificates and conflicts.
// Called by gateways.ts, in order of precedence. A "socket" is a string that identifies the address and port on which a
// listener receives traffic; several Gateways may share one.

import { type Gateway, gatewayGroup, type Listener } from '../objects/gateway.ts'
import { keyOf, type ObjectRef, printRef, refOf } from '../objects/meta.ts'
import { quoteFound } from '../problem.ts'
import { condition, type Fault, ignoredOptions, isFault, isTrue, notice } from './conditions.ts'
import { anyHostname, hostnamesIntersect } from './hostnames.ts'
import { frontendValidation, readCertificates } from './listener-certificates.ts'
import { listenerId } from './parent-listeners.ts'
import { noValidCa, type ReferenceContext, resolveCaBundles } from './references.ts'
import type { ResolvedListener } from './resolution.ts'
import { isStreamListener } from './route-kinds.ts'

/** The sockets and hostnames that listeners of higher precedence have already taken. */
export interface SocketReservations {
  /** The protocol and hostnames of the accepted listeners, by socket. */
  readonly sockets: Map<string, SocketReservation>
  /** The Gateway or ListenerSet that has reserved a hostname, even with a rejected listener, by `SOCKET HOSTNAME`. */
  readonly holders: Map<string, ObjectRef>
}

interface SocketReservation {
  readonly protocol: string
  readonly hostnames: Map<string, ObjectRef>
}

const isHttp = ({ protocol }: Listener): boolean => protocol === 'HTTP' || protocol === 'HTTPS'

/**
 * Resolves the listeners of a Gateway or of one of its ListenerSets, and records their sockets and hostnames in
 * `reservations`.
 */
export function resolveListeners(
  scope: ReferenceContext,
  gateway: Gateway,
  owner: ObjectRef,
  listeners: readonly Listener[],
  reservations: SocketReservations,
): readonly ResolvedListener[] {
  const resolved = listeners.map((listener, at): ResolvedListener => {
    const atListener = (fault: Fault | undefined): Fault | undefined =>
      fault && { ...fault, path: `spec.listeners[${at}]` }
    const hostname = listener.hostname ?? anyHostname
    const assigned = scope.options.socketOf?.(gateway, listener) ?? ownSocket(gateway, listener)
    // If the data plane cannot serve the listener, `assigned` is an error and the listener has no socket. `reached` is
    // then the socket at which its clients arrive anyway, where it still reserves its hostname.
    const socket = isFault(assigned) ? '' : assigned
    const reached = isFault(assigned) ? (scope.options.reachedSocketOf ?? ownSocket)(gateway, listener) : assigned
    const hostConflict =
      olderRouteConflict(scope, owner, listener) ?? reservedHostConflict(reservations, reached, owner, listener)
    const conflict = atListener(
      conflictOf(scope, listener, listeners, reservations.sockets.get(socket)) ?? hostConflict,
    )
    const kinds = kindsOf(scope, listener)
    const certificates = readCertificates(scope, owner, listener)
    const validation = frontendValidation(gateway, listener)
    const clientCas =
      validation &&
      resolveCaBundles(scope, refOf(gateway, 'Gateway'), validation.caCertificateRefs, 'InvalidCACertificateKind')
    const rejection = atListener(
      conflict ??
        validateProtocol(scope, listener) ??
        (isFault(assigned) ? assigned : undefined) ??
        (clientCas?.caBundles.length === 0 ? noValidCa(clientCas.fault) : undefined),
    )
    const isHostTaken = hostConflict !== undefined || reservations.sockets.get(socket)?.hostnames.has(hostname) === true
    return {
      ref: owner,
      object: listener,
      hostname,
      socket,
      supportedKinds: kinds.supported,
      certificates: certificates.usable,
      clientValidation: clientCas && {
        caBundles: clientCas.caBundles,
        isOptional: validation?.mode === 'AllowInsecureFallback',
      },
      fault: rejection ?? (certificates.canServe ? undefined : atListener(certificates.fault)),
      heldSocket: isHostTaken ? undefined : reached,
      conditions: [
        condition('Accepted', rejection),
        condition(
          'ResolvedRefs',
          atListener(certificates.fault ?? clientCas?.fault ?? kinds.fault ?? certificates.assumed),
        ),
        ...notice('Conflicted', conflict),
        ...notice('OverlappingTLSConfig', atListener(overlapOf(listener, listeners))),
        ...ignoredOptions(`spec.listeners[${at}].tls.options`, listener.tls?.options),
      ],
      routes: [],
    }
  })
  // Record the reservations only now. They are for the listeners of later objects; `conflictOf` compares those of this
  // object with each other directly.
  for (const { socket, heldSocket, hostname, object, conditions } of resolved) {
    if (heldSocket !== undefined && hostname !== anyHostname)
      reservations.holders.set(`${heldSocket} ${hostname}`, owner)
    if (!isTrue(conditions, 'Accepted')) continue
    const reservation = reservations.sockets.get(socket) ?? { protocol: object.protocol, hostnames: new Map() }
    reservation.hostnames.set(hostname, owner)
    reservations.sockets.set(socket, reservation)
  }
  return resolved
}

/** Returns the default socket of a listener, which assumes that each Gateway has its own address. */
export function ownSocket(gateway: Gateway, { port, protocol }: Pick<Listener, 'port' | 'protocol'>): string {
  return `${keyOf(gateway)}:${port}${protocol === 'UDP' ? '/UDP' : ''}`
}

function validateProtocol({ options }: ReferenceContext, listener: Listener): Fault | undefined {
  const { protocol, port, tls, filters } = listener
  if (!isHttp(listener) && !(options.servesStreams && isStreamListener(listener)))
    return {
      reason: 'UnsupportedProtocol',
      message: `protocol ${quoteFound(protocol)} is not supported: use HTTP${options.servesStreams ? ', HTTPS, TLS, TCP or UDP' : ' or HTTPS'}`,
    }
  if (port < 1 || port > 65_535) return { reason: 'PortUnavailable', message: `${port} is not a valid port` }
  const mode = protocol === 'TLS' ? 'Passthrough' : 'Terminate'
  if ((tls?.mode ?? 'Terminate') !== mode && !(protocol === 'TLS' && options.terminatesTls))
    return { reason: 'UnsupportedValue', message: `tls.mode of a ${protocol} listener must be ${mode}` }
  return filters === undefined
    ? undefined
    : { reason: 'UnsupportedValue', message: 'listener filters are not supported' }
}

/**
 * Returns a listener's protocol or hostname conflict.
 *
 * - Within one Gateway or ListenerSet, conflicting listeners are all rejected. The exception is an HTTP or HTTPS
 *   listener, which keeps its port against a TLS or TCP listener.
 * - Between objects, the one with higher precedence wins.
 */
function conflictOf(
  { options }: ReferenceContext,
  listener: Listener,
  siblings: readonly Listener[],
  reservation: SocketReservation | undefined,
): Fault | undefined {
  const { port, protocol, hostname = anyHostname } = listener
  const competes = (one: Listener): boolean =>
    [protocol, one.protocol].includes('UDP')
      ? one.protocol === protocol
      : isHttp(one) || (isStreamListener(one) && !isHttp(listener))
  const competitors = siblings.filter((one) => one !== listener && one.port === port && competes(one))
  // If the data plane can tell TLS and HTTPS apart by SNI, they count as one protocol and may share a port.
  const onWire = (name: string): string => (name === 'HTTPS' && options.mixesTlsAndHttps ? 'TLS' : name)
  const conflicting = [reservation, ...competitors].find(
    (one) => one !== undefined && onWire(one.protocol) !== onWire(protocol),
  )
  if (conflicting !== undefined)
    return { reason: 'ProtocolConflict', message: `another listener uses port ${port} for ${conflicting.protocol}` }
  const holder = reservation?.hostnames.get(hostname)
  if (holder === undefined && !competitors.some((one) => one.hostname === listener.hostname)) return undefined
  const overlap = ['TCP', 'UDP'].includes(protocol)
    ? `also uses ${protocol} port ${port}`
    : `has the same hostname (${hostname}) on port ${port}`
  return {
    reason: 'HostnameConflict',
    message: `${holder === undefined ? 'another listener' : printRef(holder)} ${overlap}`,
  }
}

/**
 * Returns a conflict if the listener would take a host from an older route, or if the controller rejects its hostname.
 */
function olderRouteConflict({ taken }: ReferenceContext, ref: ObjectRef, object: Listener): Fault | undefined {
  // Sort the messages, so that every replica writes the same status.
  const [message] = taken(listenerId({ ref, object }))
    .map((one) => one.message)
    .sort()
  return message === undefined ? undefined : { reason: 'HostnameConflict', message }
}

/**
 * Returns a conflict if an earlier listener in another namespace has reserved the hostname. That applies even if the
 * earlier listener is invalid, so that a mistake does not let another namespace take over the host.
 */
function reservedHostConflict(
  { holders }: SocketReservations,
  socket: string | undefined,
  { namespace }: ObjectRef,
  { hostname, port }: Listener,
): Fault | undefined {
  const holder = holders.get(`${socket} ${hostname}`)
  if (holder === undefined || holder.namespace === namespace) return undefined
  return {
    reason: 'HostnameConflict',
    message: `${printRef(holder)} has the same hostname (${hostname}) on port ${port}`,
  }
}

/** Returns the cause for `OverlappingTLSConfig` if an HTTPS listener's hostname overlaps another on the same port. */
function overlapOf(listener: Listener, siblings: readonly Listener[]): Fault | undefined {
  if (listener.protocol !== 'HTTPS') return undefined
  const conflicting = siblings.find(
    (one) =>
      one !== listener &&
      one.port === listener.port &&
      hostnamesIntersect(one.hostname ?? anyHostname, listener.hostname ?? anyHostname),
  )
  return (
    conflicting && {
      reason: 'OverlappingHostnames',
      message: `the hostname overlaps that of listener ${conflicting.name}`,
    }
  )
}

/**
 * Returns the route kinds that the listener admits, and an error if `allowedRoutes.kinds` names any that its protocol
 * cannot serve.
 */
function kindsOf(
  { options }: ReferenceContext,
  listener: Listener,
): { readonly supported: readonly string[]; readonly fault?: Fault } {
  const { protocol, tls } = listener
  const terminates = protocol === 'TLS' && tls?.mode !== 'Passthrough'
  const streams = !terminates ? [`${protocol}Route`] : options.terminatesTls ? ['TLSRoute', 'TCPRoute'] : []
  const isStream = options.servesStreams && isStreamListener(listener)
  const possible = isHttp(listener) ? ['HTTPRoute', 'GRPCRoute'] : isStream ? streams : []
  const wanted = (listener.allowedRoutes?.kinds ?? []).map(({ group = gatewayGroup, kind }) =>
    group === gatewayGroup ? kind : `${group}/${kind}`,
  )
  const supported = possible.filter((kind) => wanted.length === 0 || wanted.includes(kind))
  const unsupportedKinds = wanted.filter((kind) => !possible.includes(kind))
  return unsupportedKinds.length === 0
    ? { supported }
    : {
        supported,
        fault: { reason: 'InvalidRouteKinds', message: `unsupported route kinds: ${unsupportedKinds.join(', ')}` },
      }
}
