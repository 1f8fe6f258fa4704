// Resolves the listeners of a Gateway or ListenerSet: their protocols, allowed route kinds, certificates and conflicts.
// Called by gateways.ts, oldest Gateway first. A `Fault` is the reason and message of a failed condition.
//
// A "socket" is a string that identifies the address and port on which a listener receives traffic, such as
// `shop/gw:443`; several Gateways may share one. Each listener reserves its hostname on its socket, and conflicts with
// the reservations of earlier objects. The `options` describe the proxy that serves the traffic (the data plane), such
// as whether it supports TLS, TCP and UDP listeners (`servesStreams`).

import { type Gateway, gatewayGroup, type Listener } from '../objects/gateway.ts'
import { keyOf, type ObjectRef, printRef, refOf } from '../objects/meta.ts'
import { quoteFound } from '../problem.ts'
import {
  buildCondition,
  conditionIfError,
  type Fault,
  ignoredTlsOptionsConditions,
  isFault,
  isTrue,
} from './conditions.ts'
import { anyHostname, hostnamesIntersect } from './hostnames.ts'
import { frontendValidation, resolveListenerCertificates } from './listener-certificates.ts'
import { listenerId } from './parent-listeners.ts'
import { type GatewayResolverContext, noValidCaError, resolveCaBundles } from './references.ts'
import type { ResolvedListener } from './resolution.ts'
import { isStreamListener } from './route-kinds.ts'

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
  /** The Gateway or ListenerSet that serves each hostname. */
  readonly hostnames: Map<string, ObjectRef>
}

const isHttp = ({ protocol }: Listener): boolean => protocol === 'HTTP' || protocol === 'HTTPS'

/**
 * Resolves the listeners of a Gateway or of one of its ListenerSets, and records their sockets and hostnames in
 * `reservations`.
 *
 * @param owner - the Gateway or ListenerSet that defines `listeners`
 */
export function resolveListeners(
  context: GatewayResolverContext,
  gateway: Gateway,
  owner: ObjectRef,
  listeners: readonly Listener[],
  reservations: SocketReservations,
): readonly ResolvedListener[] {
  const resolved = listeners.map((listener, index): ResolvedListener => {
    const withListenerPath = (fault: Fault | undefined): Fault | undefined =>
      fault && { ...fault, path: `spec.listeners[${index}]` }
    const hostname = listener.hostname ?? anyHostname
    const { socket, reachedSocket, socketError } = resolveSockets(context, gateway, listener)
    const reservation = reservations.acceptedBySocket.get(socket)
    const ownershipConflict =
      findRouteHostConflict(context, owner, listener) ??
      findNamespaceHostConflict(reservations, reachedSocket, owner, listener)
    const conflict = withListenerPath(findPortConflict(context, listener, listeners, reservation) ?? ownershipConflict)
    const isHostTaken = ownershipConflict !== undefined || reservation?.hostnames.has(hostname) === true

    const kinds = resolveRouteKinds(context, listener)
    const certificates = resolveListenerCertificates(context, owner, listener)
    const clientValidation = resolveClientValidation(context, gateway, listener)
    const rejection = withListenerPath(
      conflict ?? validateProtocol(context, listener) ?? socketError ?? clientValidation?.rejection,
    )
    const referenceError =
      certificates.referenceError ?? clientValidation?.referenceError ?? kinds.fault ?? certificates.assumedSecretError
    return {
      ref: owner,
      object: listener,
      hostname,
      socket,
      supportedKinds: kinds.supported,
      certificates: certificates.usableSecrets,
      clientValidation: clientValidation?.validation,
      // The error that keeps the listener from serving traffic. An accepted listener may still lack a certificate.
      fault: rejection ?? (certificates.canServe ? undefined : withListenerPath(certificates.referenceError)),
      // The socket on which this listener reserves its hostname, unless another object already has it.
      heldSocket: isHostTaken ? undefined : reachedSocket,
      conditions: [
        buildCondition('Accepted', rejection),
        buildCondition('ResolvedRefs', withListenerPath(referenceError)),
        ...conditionIfError('Conflicted', conflict),
        ...conditionIfError('OverlappingTLSConfig', withListenerPath(findTlsOverlap(listener, listeners))),
        ...ignoredTlsOptionsConditions(`spec.listeners[${index}].tls.options`, listener.tls?.options),
      ],
      routes: [],
    }
  })
  // Reserve only after the loop, so that the reservations affect only later objects. Within one object, the order of
  // the listeners gives no precedence.
  for (const listener of resolved) reserveSocketAndHostname(reservations, listener)
  return resolved
}

interface ClientValidationResult {
  readonly validation: ResolvedListener['clientValidation']
  /** Set if no CA bundle is usable. One is enough to accept the listener. */
  readonly rejection: Fault | undefined
  /** The first CA reference that does not resolve, even if others do. */
  readonly referenceError: Fault | undefined
}

/** Resolves the Gateway's settings for validating client certificates on this listener, if it has any. */
function resolveClientValidation(
  context: GatewayResolverContext,
  gateway: Gateway,
  listener: Listener,
): ClientValidationResult | undefined {
  const settings = frontendValidation(gateway, listener)
  if (!settings) return undefined
  const gatewayRef = refOf(gateway, 'Gateway')
  const { caBundles, fault } = resolveCaBundles(
    context,
    gatewayRef,
    settings.caCertificateRefs,
    'InvalidCACertificateKind',
  )
  return {
    validation: { caBundles, isOptional: settings.mode === 'AllowInsecureFallback' },
    rejection: caBundles.length === 0 ? noValidCaError(fault) : undefined,
    referenceError: fault,
  }
}

interface ListenerSockets {
  /** The socket on which the listener is served, or the empty string if the data plane cannot serve it. */
  readonly socket: string
  /** The socket that its clients reach, whether or not it is served. The listener reserves its hostname there. */
  readonly reachedSocket: string | undefined
  /** Why the data plane cannot serve the listener. */
  readonly socketError?: Fault
}

function resolveSockets({ options }: GatewayResolverContext, gateway: Gateway, listener: Listener): ListenerSockets {
  const result = options.socketOf?.(gateway, listener) ?? perGatewaySocket(gateway, listener)
  if (!isFault(result)) return { socket: result, reachedSocket: result }
  return {
    socket: '',
    reachedSocket: (options.reachedSocketOf ?? perGatewaySocket)(gateway, listener),
    socketError: result,
  }
}

/** Records a listener's hostname and, if the listener is accepted, its use of the socket. */
function reserveSocketAndHostname(
  { acceptedBySocket, hostnameOwners }: SocketReservations,
  { ref: owner, socket, heldSocket, hostname, object, conditions }: ResolvedListener,
): void {
  if (heldSocket !== undefined && hostname !== anyHostname) hostnameOwners.set(`${heldSocket} ${hostname}`, owner)
  if (!isTrue(conditions, 'Accepted')) return
  const reservation = acceptedBySocket.get(socket) ?? { protocol: object.protocol, hostnames: new Map() }
  reservation.hostnames.set(hostname, owner)
  acceptedBySocket.set(socket, reservation)
}

/** Returns the default socket of a listener, which assumes that each Gateway has its own address. */
export function perGatewaySocket(gateway: Gateway, { port, protocol }: Pick<Listener, 'port' | 'protocol'>): string {
  return `${keyOf(gateway)}:${port}${protocol === 'UDP' ? '/UDP' : ''}`
}

function validateProtocol({ options }: GatewayResolverContext, listener: Listener): Fault | undefined {
  const { protocol, port, tls, filters } = listener
  const isSupported = isHttp(listener) || (options.servesStreams && isStreamListener(listener))
  if (!isSupported)
    return {
      reason: 'UnsupportedProtocol',
      message: `protocol ${quoteFound(protocol)} is not supported: use HTTP${options.servesStreams ? ', HTTPS, TLS, TCP or UDP' : ' or HTTPS'}`,
    }
  if (port < 1 || port > 65_535) return { reason: 'PortUnavailable', message: `${port} is not a valid port` }
  // A TLS listener must pass TLS through, unless the data plane can also terminate it. Any other listener must have the
  // default mode, `Terminate`.
  const requiredMode = protocol === 'TLS' ? 'Passthrough' : 'Terminate'
  const allowsAnyMode = protocol === 'TLS' && options.terminatesTls
  if (!allowsAnyMode && (tls?.mode ?? 'Terminate') !== requiredMode)
    return { reason: 'UnsupportedValue', message: `tls.mode of a ${protocol} listener must be ${requiredMode}` }
  return filters === undefined
    ? undefined
    : { reason: 'UnsupportedValue', message: 'listener filters are not supported' }
}

/**
 * Returns a listener's protocol or hostname conflict.
 *
 * - Within one Gateway or ListenerSet, conflicting listeners are all rejected, except as `competesWith` says.
 * - Between objects, the earlier one wins. `reservation` is what earlier objects hold on the listener's socket.
 */
function findPortConflict(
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
 * with a `listenerRejectionsOf` function that returns them. In the first pass, `listenerRejectionsOf` returns no route conflicts.
 */
function findRouteHostConflict(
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
function findNamespaceHostConflict(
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
function findTlsOverlap(listener: Listener, siblings: readonly Listener[]): Fault | undefined {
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

function servableRouteKinds({ options }: GatewayResolverContext, listener: Listener): readonly string[] {
  if (isHttp(listener)) return ['HTTPRoute', 'GRPCRoute']
  if (!options.servesStreams || !isStreamListener(listener)) return []
  const terminatesTls = listener.protocol === 'TLS' && listener.tls?.mode !== 'Passthrough'
  if (!terminatesTls) return [`${listener.protocol}Route`]
  return options.terminatesTls ? ['TLSRoute', 'TCPRoute'] : []
}

/**
 * Returns the route kinds that the listener admits, and an error if `allowedRoutes.kinds` names any that its protocol
 * cannot serve.
 */
function resolveRouteKinds(
  context: GatewayResolverContext,
  listener: Listener,
): { readonly supported: readonly string[]; readonly fault?: Fault } {
  const servableKinds = servableRouteKinds(context, listener)
  const requestedKinds = (listener.allowedRoutes?.kinds ?? []).map(({ group = gatewayGroup, kind }) =>
    group === gatewayGroup ? kind : `${group}/${kind}`,
  )
  const supported = servableKinds.filter((kind) => requestedKinds.length === 0 || requestedKinds.includes(kind))
  const unsupportedKinds = requestedKinds.filter((kind) => !servableKinds.includes(kind))
  return unsupportedKinds.length === 0
    ? { supported }
    : {
        supported,
        fault: { reason: 'InvalidRouteKinds', message: `unsupported route kinds: ${unsupportedKinds.join(', ')}` },
      }
}
