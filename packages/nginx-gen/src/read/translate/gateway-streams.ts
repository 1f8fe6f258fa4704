// Describes the TLS, TCP and UDP ports of Gateways for the model from which nginx.conf is rendered, and decides which
// route receives the connections for each server name (SNI).
//
// A "socket" is one port of a Gateway, named like `shop/edge:443`. `accepted` lists its accepted listeners, and is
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
import { oncePerObject } from '../model/once-per-object.ts'
import type { StreamBackend, StreamTarget } from '../model/stream.ts'
import { endpointsOf, type SlicesOf } from './endpoints.ts'
import { parametersOf } from './gateway-parameters.ts'
import { acceptedPolicy, authenticates } from './gateway-policy.ts'
import { type AssignedSocket, assignedSockets, passthroughSocket } from './gateway-ports.ts'
import type { TranslationBase } from './model-parts.ts'
import { streamBackend } from './stream-backend.ts'

/** Gives the routes of a listener in order of precedence. */
type RoutesOf = (listener: ResolvedListener) => readonly ResolvedRoute[]

/** The cluster and the options (`context`), and the parser for the access rules in a Gateway's ConfigMap (`reader`). */
type StreamsBase = Pick<TranslationBase, 'context' | 'reader'>

/** Returns an error for a TLS, TCP or UDP listener whose Gateway requires authentication, which only HTTP supports. */
export function streamListenerError(
  { context, reader }: StreamsBase,
  gateway: Gateway,
  listener: Listener,
): Fault | undefined {
  if (!isStreamListener(listener)) return undefined
  const { policy } = acceptedPolicy(context, reader, gateway) ?? {}
  if (policy === undefined || !authenticates(policy)) return undefined
  const message = `the authentication of ${policy.source} cannot be applied to a ${listener.protocol} listener`
  return { reason: 'UnsupportedProtocol', message }
}

/** Builds the TLS, TCP and UDP ports, except those that are shared with HTTPS (see `gatewayPassthrough`). */
export function gatewayStreams(
  gateways: readonly ResolvedGateway[],
  base: StreamsBase,
  slicesOf: SlicesOf,
  routesOf: RoutesOf,
): readonly GatewayStream[] {
  const { context } = base
  const streams: GatewayStream[] = []
  for (const assigned of assignedSockets(gateways, context.snapshot, context.options.gateway as GatewayOptions)) {
    const { accepted, localPort } = assigned
    const listener = accepted[0].object
    if (!isStreamListener(listener) || isPassthrough(assigned) || localPort === undefined) continue
    const protocol = listener.protocol === 'UDP' ? 'UDP' : 'TCP'
    const backendOf = ({ service, port }: ServiceBackend): StreamBackend =>
      streamBackend(service, port, protocol, slicesOf, context)
    streams.push({ ...streamOf(assigned, base, routesByName(assigned, routesOf), backendOf), localPort })
  }
  return streams
}

/**
 * Builds the TLS listeners that share a port with HTTPS.
 *
 * @param isTaken - reports whether an Ingress serves a hostname. A Gateway that shares the address of the Ingresses
 * does not get such names.
 */
export function gatewayPassthrough(
  gateways: readonly ResolvedGateway[],
  base: StreamsBase,
  slicesOf: SlicesOf,
  routesOf: RoutesOf,
  isTaken: (hostname: string) => boolean,
): readonly GatewayPassthrough[] {
  const { snapshot, options } = base.context
  const backendOf = (backend: ServiceBackend): StreamBackend => passthroughBackend(backend, slicesOf, options)
  const sockets = assignedSockets(gateways, snapshot, options.gateway as GatewayOptions)
  const passthroughs: GatewayPassthrough[] = []
  for (const assigned of sockets.filter(isPassthrough)) {
    const { accepted, localPort } = assigned
    // On the address of the Ingresses, only names that have a route and no Ingress are passed through.
    if (localPort === undefined) {
      const servedRoutes = [...routesByName(assigned, routesOf)].filter(
        ([name, route]) => route !== undefined && !isTaken(name),
      )
      if (servedRoutes.length > 0) passthroughs.push(streamOf(assigned, base, new Map(servedRoutes), backendOf))
      continue
    }
    // On the Gateway's own Service, the other connections go on to the nginx port of its HTTPS listeners.
    // A listener's `socket` field has no `/TLS` suffix, so it names the HTTPS socket.
    const https = sockets.find(({ socket }) => socket === accepted[0].socket)
    if (https?.localPort === undefined) continue
    const httpsHostnames = https.accepted.map(({ hostname }) => hostname)
    const own = { localPort, httpsPort: https.localPort, httpsHostnames }
    const routes = routesByName(assigned, routesOf, httpsHostnames)
    passthroughs.push({ ...streamOf(assigned, base, routes, backendOf), own })
  }
  return passthroughs
}

/**
 * Returns the backend for passed-through connections. It uses the Service's cluster IP if there is one, because that
 * does not change with the endpoints and can be written to nginx.conf.
 */
function passthroughBackend(
  { service, port }: ServiceBackend,
  slicesOf: SlicesOf,
  options: StreamsBase['context']['options'],
): StreamBackend {
  const { clusterIP = '', type } = service.spec ?? {}
  const hasClusterIp = parseIp(clusterIP) !== undefined
  const endpoints = hasClusterIp
    ? [{ address: clusterIP, port: port.port }]
    : endpointsOf(service, port, 'TCP', slicesOf, options)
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
function isPassthrough({ socket, accepted }: AssignedSocket): boolean {
  return socket === passthroughSocket(accepted[0].socket)
}

/** Builds a port of the model from a socket and its routes by server name. */
function streamOf(
  { gateway, accepted }: AssignedSocket,
  { context, reader }: StreamsBase,
  routes: ReadonlyMap<string, ResolvedRoute | undefined>,
  backendOf: (backend: ServiceBackend) => StreamBackend,
): Omit<GatewayStream, 'localPort'> {
  const { port, protocol } = accepted[0].object
  const targetsOf = oncePerObject(({ rules }: ResolvedRoute): readonly StreamTarget[] =>
    rules
      .flatMap(({ targets }) => targets)
      .map(({ weight, backend }) => ({ weight, ...(backend && { backend: backendOf(backend) }) })),
  )
  const { policy } = acceptedPolicy(context, reader, gateway.object) ?? {}
  return {
    gateway: gateway.ref,
    port,
    protocol,
    parameters: parametersOf(context.snapshot, context.options.gateway as GatewayOptions, gateway.object),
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
function routesByName(
  assigned: AssignedSocket,
  routesOf: RoutesOf,
  httpsHostnames: readonly string[] = [],
): ReadonlyMap<string, ResolvedRoute | undefined> {
  const listeners = assigned.accepted
  const hostnameOf = ({ object, hostname }: ResolvedListener): string => (object.protocol === 'TLS' ? hostname : '*')
  const listenerNames = new Set([...listeners.map(hostnameOf), ...reservedNames(assigned, httpsHostnames)])
  const byName = new Map<string, ResolvedRoute | undefined>([...listenerNames].map((name) => [name, undefined]))
  const namesOnPort = new Set([...listenerNames, ...httpsHostnames])
  const mostSpecificListenerName = (name: string): string | undefined =>
    coveringHostnames(name).find((covering) => namesOnPort.has(covering))
  for (const listener of listeners) {
    const hostname = hostnameOf(listener)
    for (const { route, name } of rankedRouteNames(listener, routesOf)) {
      // `servedHostnames` intersects the route's hostname with the listener's.
      for (const served of servedHostnames([name], hostname)) {
        const hasRoute = byName.get(served) !== undefined
        if (!hasRoute && mostSpecificListenerName(served) === hostname) byName.set(served, route)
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
  routesOf: RoutesOf,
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
function reservedNames({ gateway, accepted }: AssignedSocket, httpsHostnames: readonly string[]): readonly string[] {
  const [{ object, socket }] = accepted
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
