// Describes the TLS, TCP and UDP ports of Gateways for the model from which nginx.conf is rendered, and decides which
// route receives the connections for each server name (SNI).
//
// A "socket" is one port of a Gateway, named like `shop/edge:443`. `acceptedListeners` lists its accepted listeners, and is
// never empty. `localPort` is the port on which nginx listens for it. It is `undefined` if the Gateway has no Service
// of its own, and instead shares the address on which the controller serves Ingresses.
//
// TLS listeners on an HTTPS port form a second socket, the "passthrough", named like `shop/edge:443/TLS`. It gets every
// connection first, and forwards those for HTTPS listeners to the HTTPS socket.

import { compareText, parseIp, refOf } from '@kubewire/kube-model'
import {
  coveringHostnames,
  type Fault,
  type Gateway,
  isTrue,
  type Listener,
  type ResolvedGateway,
  type ResolvedListener,
  type ResolvedRoute,
  type ServiceBackend,
  servedHostnames,
} from '@kubewire/kube-model/gateway'
import { isStreamListener } from '@kubewire/kube-model/internal/gateway'
import { sourceRanges } from '../annotations/source-ranges.ts'
import type { GatewayOptions } from '../flags/gateway-options.ts'
import { featureOf } from '../model/annotation.ts'
import type { GatewayPassthrough, GatewayStream } from '../model/gateway.ts'
import { memoizeByIdentity } from '../model/once-per-object.ts'
import type { StreamBackend, StreamTarget } from '../model/stream.ts'
import { collectReadyEndpoints, type EndpointSliceLookup } from './endpoints.ts'
import { readParametersOrEmpty } from './gateway-parameters.ts'
import { readPolicyIfValid, requiresAuthentication } from './gateway-policy.ts'
import { type AssignedSocket, assignSocketPorts, passthroughSocket } from './gateway-ports.ts'
import type { TranslationBase } from './model-parts.ts'
import { buildStreamBackend } from './stream-backend.ts'

/** Gives the routes of a listener in order of precedence. */
type ListenerRouteLookup = (listener: ResolvedListener) => readonly ResolvedRoute[]

/** The cluster and the options (`context`), and the parser for the access rules in a Gateway's ConfigMap (`ingressReader`). */
type StreamsBase = Pick<TranslationBase, 'context' | 'ingressReader'>

/** Returns an error for a TLS, TCP or UDP listener whose Gateway requires authentication, which only HTTP supports. */
export function streamListenerError(
  { context, ingressReader }: StreamsBase,
  gateway: Gateway,
  listener: Listener,
): Fault | undefined {
  if (!isStreamListener(listener)) return undefined
  const { policy } = readPolicyIfValid(context, ingressReader, gateway) ?? {}
  if (policy === undefined || !requiresAuthentication(policy)) return undefined
  const message = `the authentication of ${policy.source} cannot be applied to a ${listener.protocol} listener`
  return { reason: 'UnsupportedProtocol', message }
}

/** Builds the TLS, TCP and UDP ports, except those that are shared with HTTPS (see `buildGatewayPassthroughs`). */
export function buildGatewayStreams(
  gateways: readonly ResolvedGateway[],
  base: StreamsBase,
  endpointSlicesOf: EndpointSliceLookup,
  routesOf: ListenerRouteLookup,
): readonly GatewayStream[] {
  const { context } = base
  const streams: GatewayStream[] = []
  for (const assignedSocket of assignSocketPorts(
    gateways,
    context.snapshot,
    context.options.gateway as GatewayOptions,
  )) {
    const { acceptedListeners, localPort } = assignedSocket
    const listener = acceptedListeners[0].object
    if (!isStreamListener(listener) || isPassthrough(assignedSocket) || localPort === undefined) continue
    const protocol = listener.protocol === 'UDP' ? 'UDP' : 'TCP'
    const backendOf = ({ service, port }: ServiceBackend): StreamBackend =>
      buildStreamBackend(service, port, protocol, endpointSlicesOf, context)
    streams.push({
      ...buildStreamPort(assignedSocket, base, chooseRoutesByServerName(assignedSocket, routesOf), backendOf),
      localPort,
    })
  }
  return streams
}

/**
 * Builds the TLS listeners that share a port with HTTPS.
 *
 * @param isTaken - reports whether an Ingress serves a hostname. A Gateway that shares the address of the Ingresses
 * does not get such names.
 */
export function buildGatewayPassthroughs(
  gateways: readonly ResolvedGateway[],
  base: StreamsBase,
  endpointSlicesOf: EndpointSliceLookup,
  routesOf: ListenerRouteLookup,
  isServedByIngress: (hostname: string) => boolean,
): readonly GatewayPassthrough[] {
  const { snapshot, options } = base.context
  const backendOf = (backend: ServiceBackend): StreamBackend =>
    buildPassthroughBackend(backend, endpointSlicesOf, options)
  const sockets = assignSocketPorts(gateways, snapshot, options.gateway as GatewayOptions)
  const passthroughs: GatewayPassthrough[] = []
  for (const assignedSocket of sockets.filter(isPassthrough)) {
    const { acceptedListeners, localPort } = assignedSocket
    // On the address of the Ingresses, only names that have a route and no Ingress are passed through.
    if (localPort === undefined) {
      const servedRoutes = [...chooseRoutesByServerName(assignedSocket, routesOf)].filter(
        ([name, route]) => route !== undefined && !isServedByIngress(name),
      )
      if (servedRoutes.length > 0)
        passthroughs.push(buildStreamPort(assignedSocket, base, new Map(servedRoutes), backendOf))
      continue
    }
    // On the Gateway's own Service, the other connections go on to the nginx port of its HTTPS listeners.
    // A listener's `socket` field has no `/TLS` suffix, so it names the HTTPS socket.
    const httpsSocket = sockets.find(({ socket }) => socket === acceptedListeners[0].socket)
    if (httpsSocket?.localPort === undefined) continue
    const httpsHostnames = httpsSocket.acceptedListeners.map(({ hostname }) => hostname)
    const own = { localPort, httpsPort: httpsSocket.localPort, httpsHostnames }
    const routes = chooseRoutesByServerName(assignedSocket, routesOf, httpsHostnames)
    passthroughs.push({ ...buildStreamPort(assignedSocket, base, routes, backendOf), own })
  }
  return passthroughs
}

/**
 * Returns the backend for passed-through connections. It uses the Service's cluster IP if there is one, because that
 * does not change with the endpoints and can be written to nginx.conf.
 */
function buildPassthroughBackend(
  { service, port }: ServiceBackend,
  endpointSlicesOf: EndpointSliceLookup,
  options: StreamsBase['context']['options'],
): StreamBackend {
  const { clusterIP = '', type } = service.spec ?? {}
  const hasClusterIp = parseIp(clusterIP) !== undefined
  const endpoints = hasClusterIp
    ? [{ address: clusterIP, port: port.port }]
    : collectReadyEndpoints(service, port, 'TCP', endpointSlicesOf, options)
  const isHeadless = !hasClusterIp && type !== 'ExternalName'
  return {
    service: refOf(service, 'Service'),
    protocol: 'TCP',
    port: port.port,
    targetPorts: [],
    endpoints,
    ...(isHeadless && { isHeadless }),
  }
}

/** Reports whether a socket is a passthrough. A listener's own `socket` field never has the `/TLS` suffix. */
function isPassthrough({ socket, acceptedListeners }: AssignedSocket): boolean {
  return socket === passthroughSocket(acceptedListeners[0].socket)
}

/** Builds a port of the model from a socket and its routes by server name. */
function buildStreamPort(
  { gateway, acceptedListeners }: AssignedSocket,
  { context, ingressReader }: StreamsBase,
  routes: ReadonlyMap<string, ResolvedRoute | undefined>,
  backendOf: (backend: ServiceBackend) => StreamBackend,
): Omit<GatewayStream, 'localPort'> {
  const { port, protocol } = acceptedListeners[0].object
  const targetsOf = memoizeByIdentity(({ rules }: ResolvedRoute): readonly StreamTarget[] =>
    rules
      .flatMap(({ targets }) => targets)
      .map(({ weight, backend }) => ({ weight, ...(backend && { backend: backendOf(backend) }) })),
  )
  const { policy } = readPolicyIfValid(context, ingressReader, gateway.object) ?? {}
  return {
    gateway: gateway.ref,
    port,
    protocol,
    parameters: readParametersOrEmpty(context.snapshot, context.options.gateway as GatewayOptions, gateway.object),
    ...(policy && { sourceRanges: featureOf(policy.features, sourceRanges) }),
    hosts: [...routes]
      .sort(([a], [b]) => compareText(a, b))
      .map(([hostname, route]) => ({
        hostname,
        ...(route && { route: route.ref }),
        targets: route ? targetsOf(route) : [],
      })),
  }
}

/**
 * Maps each server name to its route. A name belongs to its most specific listener, even a rejected one. Within that
 * listener, the route with the most specific hostname wins, and then the oldest. A listener's name without a route maps
 * to `undefined`, and its connections are closed. TCP and UDP have only the name `*`.
 *
 * @param httpsHostnames - the hostnames of the HTTPS listeners on the same port, which no route may take
 */
function chooseRoutesByServerName(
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
  for (const listener of listeners) {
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
function reservedNames(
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
