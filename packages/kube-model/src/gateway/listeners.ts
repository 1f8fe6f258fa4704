// Resolves the listeners of a Gateway or ListenerSet: their protocols, allowed route kinds, certificates and conflicts.
// Called by gateways.ts and listener-sets.ts, oldest Gateway first. A `Fault` is the reason and message of a failed
// condition.
//
// A "socket" is a string that identifies the address and port on which a listener receives traffic, such as
// `shop/gw:443`; several Gateways may share one. Each listener reserves its hostname on its socket, and conflicts with
// the reservations of earlier objects. The `options` describe the proxy that serves the traffic (the data plane), such
// as whether it supports TLS, TCP and UDP listeners (`servesStreams`).

import { type Gateway, gatewayGroup, type Listener } from '../objects/gateway.ts'
import { keyOf, type ObjectRef, refOf } from '../objects/meta.ts'
import { quoteFound } from '../problem.ts'
import { buildCondition, conditionIfError, type Fault, ignoredTlsOptionsConditions, isFault } from './conditions.ts'
import { anyHostname } from './hostnames.ts'
import { frontendValidation, resolveListenerCertificates } from './listener-certificates.ts'
import {
  findNamespaceHostConflict,
  findPortConflict,
  findRouteHostConflict,
  findTlsOverlap,
  isHttp,
  reserveSocketAndHostname,
  type SocketReservations,
} from './listener-conflicts.ts'
import { type GatewayResolverContext, noValidCaError, resolveCaBundles } from './references.ts'
import type { ResolvedListener } from './resolution.ts'
import { isStreamListener, isTerminatingTlsListener } from './route-kinds.ts'

/**
 * Where a listener receives traffic. Usually both sockets are the same. If the data plane cannot serve port 443 of the
 * Gateway `shop/gw`, `socket` is empty, but `reachedSocket` is by default still `shop/gw:443`.
 */
interface ListenerSockets {
  /** The socket on which the listener is served, or the empty string if the data plane cannot serve it. */
  readonly socket: string
  /** The socket that its clients reach, whether or not it is served. The listener reserves its hostname there. */
  readonly reachedSocket: string | undefined
  /** Why the data plane cannot serve the listener. */
  readonly socketError?: Fault
}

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
  const scope: ListenerScope = { gateway, owner, listeners, reservations }
  const resolved = listeners.map((listener, index) => resolveListener(context, scope, listener, index))
  // Reserve only after the loop, so that the reservations affect only later objects. Within one object, the order of
  // the listeners gives no precedence.
  for (const listener of resolved) reserveSocketAndHostname(reservations, listener)
  return resolved
}

/** What the listeners of one Gateway or ListenerSet share: the arguments of `resolveListeners`. */
interface ListenerScope {
  readonly gateway: Gateway
  readonly owner: ObjectRef
  readonly listeners: readonly Listener[]
  readonly reservations: SocketReservations
}

function resolveListener(
  context: GatewayResolverContext,
  scope: ListenerScope,
  listener: Listener,
  index: number,
): ResolvedListener {
  const { gateway, owner, listeners } = scope
  const withListenerPath = (fault: Fault | undefined): Fault | undefined =>
    fault && { ...fault, path: `spec.listeners[${index}]` }
  const hostname = listener.hostname ?? anyHostname
  const { socket, reachedSocket, socketError } = resolveSockets(context, gateway, listener)
  const { conflictError, isHostTaken } = findConflict(context, scope, listener, socket, reachedSocket)
  const conflict = withListenerPath(conflictError)
  const kinds = resolveRouteKinds(context, listener)
  const certificates = resolveListenerCertificates(context, owner, listener)
  const clientValidation = resolveClientValidation(context, gateway, listener)
  const rejection = withListenerPath(
    conflict ?? validateProtocol(context, listener) ?? socketError ?? clientValidation?.rejection,
  )
  const referenceError =
    certificates.referenceError ?? clientValidation?.referenceError ?? kinds.fault ?? certificates.assumedSecretError
  // A route's backends depend on whether a listener decrypts for it, so none attaches where that is impossible.
  const cannotTerminate =
    isTerminatingTlsListener(listener) && (socketError !== undefined || conflict?.reason === 'ProtocolConflict')
  return {
    ref: owner,
    object: listener,
    hostname,
    socket,
    supportedKinds: cannotTerminate ? [] : kinds.supported,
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
}

/** Returns the listener's first conflict, and whether its hostname already belongs to another object. */
function findConflict(
  context: GatewayResolverContext,
  { owner, listeners, reservations }: ListenerScope,
  listener: Listener,
  socket: string,
  reachedSocket: string | undefined,
): { readonly conflictError: Fault | undefined; readonly isHostTaken: boolean } {
  const reservation = reservations.acceptedBySocket.get(socket)
  const ownershipConflict =
    findRouteHostConflict(context, owner, listener) ??
    findNamespaceHostConflict(reservations, reachedSocket, owner, listener)
  return {
    conflictError: findPortConflict(context, listener, listeners, reservation) ?? ownershipConflict,
    isHostTaken:
      ownershipConflict !== undefined || reservation?.hostnames.has(listener.hostname ?? anyHostname) === true,
  }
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

function resolveSockets({ options }: GatewayResolverContext, gateway: Gateway, listener: Listener): ListenerSockets {
  const result = options.socketOf?.(gateway, listener) ?? perGatewaySocket(gateway, listener)
  if (!isFault(result)) return { socket: result, reachedSocket: result }
  return {
    socket: '',
    reachedSocket: (options.reachedSocketOf ?? perGatewaySocket)(gateway, listener),
    socketError: result,
  }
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
  const tlsModes = options.terminatesTls ? ['Terminate', 'Passthrough'] : ['Passthrough']
  const modes = protocol === 'TLS' ? tlsModes : ['Terminate']
  if (!modes.includes(tls?.mode ?? 'Terminate'))
    return { reason: 'UnsupportedValue', message: `tls.mode of a ${protocol} listener must be ${modes.join(' or ')}` }
  return filters === undefined
    ? undefined
    : { reason: 'UnsupportedValue', message: 'listener filters are not supported' }
}

function servableRouteKinds({ options }: GatewayResolverContext, listener: Listener): readonly string[] {
  if (isHttp(listener)) return ['HTTPRoute', 'GRPCRoute']
  if (!options.servesStreams || !isStreamListener(listener)) return []
  const terminatesTls = listener.protocol === 'TLS' && listener.tls?.mode !== 'Passthrough'
  if (!terminatesTls) return [`${listener.protocol}Route`]
  return options.terminatesTls ? (options.terminatedRouteKinds ?? ['TLSRoute', 'TCPRoute']) : []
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
