// Builds the TLS, TCP and UDP ports of Gateways for the model from which nginx.conf is rendered.
//
// A "socket" is one port of a Gateway, named like `shop/edge:443`. It has at least one accepted listener, and the first
// gives its port and protocol. `localPort` is the port on which nginx listens for it. It is `undefined` if the Gateway
// has no Service of its own, and instead shares the address on which the controller serves Ingresses.
//
// TLS listeners on an HTTPS port form a second socket, the "passthrough", named like `shop/edge:443/TLS`. It gets every
// connection first, and forwards those for HTTPS listeners to the HTTPS socket.

import { compareText, parseIp, refOf, type Secret } from '@kubewire/kube-model'
import {
  type BackendTls,
  type Fault,
  frontendValidation,
  type Gateway,
  type Listener,
  type ResolvedGateway,
  type ResolvedRoute,
  type ServiceBackend,
} from '@kubewire/kube-model/gateway'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { isStreamListener, isTerminatingTlsListener } from '@kubewire/kube-model/internal/gateway'
import { sourceRanges } from '../annotations/source-ranges.ts'
import type { GatewayOptions } from '../flags/gateway-options.ts'
import { featureOf } from '../model/annotation.ts'
import type { GatewayPassthrough, GatewayStream } from '../model/gateway.ts'
import { caBundleFile } from '../model/gateway-values.ts'
import type { StreamBackend, StreamTarget } from '../model/stream.ts'
import type { Certificate } from '../model/tls.ts'
import { collectReadyEndpoints, type EndpointSliceLookup } from './endpoints.ts'
import { readParametersOrEmpty } from './gateway-parameters.ts'
import { readPolicyIfValid, requiresAuthentication } from './gateway-policy.ts'
import { type AssignedSocket, assignSocketPorts, passthroughSocket } from './gateway-sockets.ts'
import { chooseRoutesByServerName, type ListenerRouteLookup } from './gateway-stream-routes.ts'
import { withTermination } from './gateway-termination.ts'
import type { TranslationBase } from './model-parts.ts'
import { buildStreamBackend } from './stream-backend.ts'

/** `context` has the cluster and the options. `ingressReader` parses the access rules in a Gateway's ConfigMap. */
type StreamsBase = Pick<TranslationBase, 'context' | 'ingressReader'>

/** Returns an error for a TLS, TCP or UDP listener whose Gateway requires authentication, which only HTTP supports. */
export function streamListenerError(
  { context, ingressReader }: StreamsBase,
  gateway: Gateway,
  listener: Listener,
): Fault | undefined {
  if (!isStreamListener(listener)) return undefined
  // The API defines this validation for HTTPS only, but ignoring it would admit clients without a certificate.
  if (isTerminatingTlsListener(listener) && frontendValidation(gateway, { ...listener, protocol: 'HTTPS' }))
    return {
      reason: 'UnsupportedValue',
      message: `a TLS listener cannot validate client certificates; to serve it without, exempt port ${listener.port} in spec.tls.frontend.perPort`,
    }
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
  addCertificate: (secret: Secret) => Certificate,
): readonly GatewayStream[] {
  const { context } = base
  const streams: GatewayStream[] = []
  const sockets = assignSocketPorts(gateways, context.snapshot, context.options.gateway as GatewayOptions)
  for (const assignedSocket of sockets) {
    const { acceptedListeners, localPort } = assignedSocket
    const listener = acceptedListeners[0].object
    if (!isStreamListener(listener) || isPassthrough(assignedSocket) || localPort === undefined) continue
    const protocol = listener.protocol === 'UDP' ? 'UDP' : 'TCP'
    const backendOf = ({ service, port }: ServiceBackend): StreamBackend =>
      buildStreamBackend(service, port, protocol, endpointSlicesOf, context)
    const port = buildStreamPort(assignedSocket, base, chooseRoutesByServerName(assignedSocket, routesOf), backendOf)
    streams.push(withTermination({ ...port, localPort }, assignedSocket, addCertificate))
  }
  return streams
}

/**
 * Builds the TLS listeners that share a port with HTTPS.
 *
 * @param isServedByIngress - reports whether an Ingress serves a hostname. A Gateway that shares the address of the
 * Ingresses does not get such names.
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
    const { localPort } = assignedSocket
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
    const httpsSocket = sockets.find(({ socket }) => socket === baseSocketName(assignedSocket))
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

function isPassthrough(assignedSocket: AssignedSocket): boolean {
  return assignedSocket.socket === passthroughSocket(baseSocketName(assignedSocket))
}

/** Returns the name of a socket without any `/TLS` suffix. For a passthrough, that is the name of its HTTPS socket. */
function baseSocketName({ acceptedListeners }: AssignedSocket): string {
  return acceptedListeners[0].socket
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
      .map(({ weight, backend }) => ({
        weight,
        ...(backend && { backend: backendOf(backend) }),
        ...(backend?.tls && { tls: buildTargetTls(backend.tls) }),
      })),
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

function buildTargetTls({ hostname, caBundles }: BackendTls): NonNullable<StreamTarget['tls']> {
  return { hostname, caFile: caBundles.length > 0 ? caBundleFile(caBundles) : undefined }
}
