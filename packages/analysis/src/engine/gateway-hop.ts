// Finds the Gateways that could take a connection in `explain`, ranks them by how closely they match the host, and
// picks the listener. Gateways of ingress-ts's classes are simulated; all others are evaluated by the Gateway API
// specification. ingress-ts is Kubewire's controller.
//
// A port's `trafficKind` is `requests` for HTTP and HTTPS, `streams` for TLS, TCP and UDP, and undefined if nothing
// listens. A request's `lacksUrl` means that the user gave `HOST:PORT` instead of a URL. A hop is one step of the path
// that `explain` reports. A Gateway `isMissingFromInput` if routes refer to it but the input does not contain it.

import { groupBy, keyOf, printRef, type Service } from '@kubewire/kube-model'
import {
  anyHostname,
  coveringHostnames,
  type Gateway,
  type GatewayResolution,
  type GatewaySnapshot,
  parentKey,
  type ResolvedListener,
  type ResolvedRoute,
} from '@kubewire/kube-model/gateway'
import { isStreamListener, isStreamRouteKind } from '@kubewire/kube-model/internal/gateway'
import type { Model } from '@kubewire/nginx-gen'
import { inferGatewayAccess } from '../input/access.ts'
import { resolveOtherGateways } from '../input/spec-gateways.ts'
import type { FlowEnd } from '../policy/network-policy.ts'
import { gatewayNameLabels, gatewayOfService } from './controller-pods.ts'
import { type ExplainContext, externalDnsHostnames } from './explain-context.ts'
import { checkSourceRanges, noListenerHop, type ParentGateway } from './gateway-checks.ts'
import { continueUnlessFailed } from './hop.ts'
import { throughHttpRoutes } from './http-route-hop.ts'
import type { EntryPoint, RouteResult } from './plan.ts'
import { throughStreamRoutes } from './stream-route-hop.ts'
import { isHttp, type WebRequest } from './web-request.ts'

// Ranks say how closely an Ingress class or Gateway matches a host. The lowest rank wins.
export const exactHostRank = 0
const wildcardRank = 1
/** The rank of a listener for the exact host that has no route for it. */
const listenerOnlyRank = 1.5
export const anyHostRank = 2
/** Added to the rank of a route whose kind does not fit the port, such as a TLSRoute for an HTTPS listener. */
const wrongKindPenalty = 1.5
/** The rank of a Gateway that does not serve the host. It gets only connections that are sent to its own address. */
export const unmatchedRank = 4

// Selects ingress-ts Pods that run under the ingress-nginx chart, with only the image replaced.
const nginxChartPodSelector = {
  matchLabels: { 'app.kubernetes.io/name': 'ingress-nginx' },
  matchExpressions: [
    { key: 'app.kubernetes.io/component', operator: 'NotIn', values: ['admission-webhook', 'default-backend'] },
  ],
}
// The annotations with which Cilium, MetalLB and kube-vip are asked for specific load balancer addresses.
const addressAnnotation = /(?:lb-ipam-ips|lbipam\.cilium\.io\/ips|loadbalancerIPs)$/i

/** Returns an `EntryPoint` (a candidate to receive the request) for each Gateway. */
export function buildGatewayEntryPoints(
  context: ExplainContext,
  nginxModel: Model,
  request: WebRequest,
): readonly EntryPoint[] {
  // `ingressTsResolution` has the Gateways that ingress-ts serves. `otherGateways` has the rest, including those that routes refer
  // to but the input lacks.
  const ingressTsResolution = nginxModel.gateway?.resolution
  const otherGateways = resolveOtherGateways(context.snapshot, ingressTsResolution)
  const services = groupBy([...context.snapshot.services], (service) => {
    const gateway = gatewayOfService(service)
    return gateway && printRef(gateway)
  })
  const gateways = [
    ...gatewaysWithRoutes(ingressTsResolution).map((one) => ({ ...one, nginxModel })),
    // Only a Gateway that ingress-ts serves has an nginx model. Below, `model === undefined` tests for that.
    ...gatewaysWithRoutes(otherGateways.resolution).map((one) => ({ ...one, nginxModel: undefined })),
  ]
  return gateways.map((one) => {
    const parent = { ...one, isMissingFromInput: otherGateways.placeholderGatewayKeys.has(keyOf(one.gateway.object)) }
    return buildEntryPoint(context, parent, services.get(printRef(one.gateway.ref)) ?? [], request)
  })
}

/** Returns each Gateway with the routes that refer to it or to one of its ListenerSets. */
function gatewaysWithRoutes(
  resolution: GatewayResolution | undefined,
): readonly Pick<ParentGateway, 'gateway' | 'routes'>[] {
  const references = (resolution?.routes ?? []).flatMap((route) =>
    (route.object.spec?.parentRefs ?? []).map((one) => ({ route, key: parentKey(route.ref, one) })),
  )
  const byParent = groupBy(references, ({ key }) => key)
  return (resolution?.gateways ?? []).map((gateway) => {
    const attachments = [gateway, ...gateway.listenerSets].flatMap(({ ref }) => byParent.get(printRef(ref)) ?? [])
    return { gateway, routes: [...new Set(attachments.map(({ route }) => route))] }
  })
}

function buildEntryPoint(
  context: ExplainContext,
  parent: ParentGateway,
  services: readonly Service[],
  request: WebRequest,
): EntryPoint {
  const { gateway, nginxModel, isMissingFromInput } = parent
  const snapshot: GatewaySnapshot = context.snapshot
  const gatewayObject = snapshot.gateways?.get(gateway.ref.name, gateway.ref.namespace)
  const className = gatewayObject?.spec?.gatewayClassName ?? ''
  const isTraefik = /traefik/.test(snapshot.gatewayClasses?.get(className)?.spec?.controllerName ?? className)
  const withListenerPort = (sent: WebRequest): WebRequest => (isTraefik ? withTraefikPort(parent, sent) : sent)
  const listenerMatch = matchListener(parent, withListenerPort(request))
  const { trafficKind } = listenerMatch
  const hasOwnAddress = services.length > 0 || Boolean(gatewayObject?.spec?.addresses?.length)
  return {
    name: `the controller of ${printRef(gateway.ref)}`,
    hasOtherController: nginxModel === undefined && !isMissingFromInput,
    // Without an address of its own, a Gateway of ingress-ts serves HTTP at the controller's address, as Ingresses do.
    usesMainControllerAddress: nginxModel !== undefined && !hasOwnAddress && trafficKind === 'requests',
    hostMatchRank: rankGatewayForHost(parent, listenerMatch, request),
    pods: findGatewayPods(context, parent, { isTraefik }),
    addresses: addressesOf(gatewayObject, parent.routes),
    gateway: { ref: gateway.ref, services },
    // `loadBalancerScope` says whether the Gateway's load balancer is internal.
    loadBalancerScope: {
      ...inferGatewayAccess(snapshot, gatewayObject ?? { metadata: gateway.ref }),
      object: gateway.ref,
    },
    trafficKind,
    // `currentRequest` differs from `request` after a redirect.
    route: (from, currentRequest) => {
      // A request with credentials is simulated later, and that simulation applies nginx's source ranges. For such a
      // request, omit the model here, so that the ranges are not applied twice.
      const isSimulated = currentRequest.credentials !== undefined && trafficKind === 'requests'
      const rangeHops = checkSourceRanges(
        context,
        isSimulated ? { ...parent, nginxModel: undefined } : parent,
        currentRequest,
        services.length > 0,
      )
      const result = throughListener(context, parent, from, withListenerPort(currentRequest))
      return { ...result, plan: continueUnlessFailed(rangeHops, () => result.plan) }
    },
  }
}

// Traefik's listeners use the ports of its Pods, 8000 and 8443. Its chart's Service maps 80 and 443 to them.
const traefikPorts: Record<number, number> = { 80: 8000, 443: 8443 }

/** Translates the request's port as Traefik's Service would, unless a listener has the port itself. */
function withTraefikPort({ gateway }: ParentGateway, request: WebRequest): WebRequest {
  if (gateway.listeners.some(({ object }) => object.port === request.port)) return request
  return { ...request, port: traefikPorts[request.port] ?? request.port, clientFacingPort: request.port }
}

/**
 * Returns the Pods, in any namespace, that serve a Gateway. ingress-ts and Traefik serve all Gateways from the same
 * Pods. Other controllers create Pods that are labelled with the Gateway's name.
 */
function findGatewayPods(
  { pods }: ExplainContext,
  { gateway, nginxModel }: ParentGateway,
  { isTraefik }: { readonly isTraefik: boolean },
): EntryPoint['pods'] {
  if (nginxModel === undefined && !isTraefik)
    return gatewayNameLabels.flatMap((key) => pods.select(undefined, { matchLabels: { [key]: gateway.ref.name } }))
  const matchLabels = { 'app.kubernetes.io/name': isTraefik ? 'traefik' : 'ingress-ts' }
  const sharedPods = pods.select(undefined, { matchLabels })
  return sharedPods.length === 0 && nginxModel !== undefined
    ? pods.select(undefined, nginxChartPodSelector)
    : sharedPods
}

/**
 * Returns a Gateway's IP addresses and host names: those in its status and spec, those that external-dns publishes for
 * it or its TLS, TCP and UDP routes, and those that it requests from a load balancer.
 */
function addressesOf(gateway: Gateway | undefined, routes: readonly ResolvedRoute[]): readonly string[] {
  const { status } = (gateway ?? {}) as { readonly status?: { readonly addresses?: readonly { value?: string }[] } }
  const infrastructure = gateway?.spec?.infrastructure
  const streamRoutes = routes.filter(({ ref }) => isStreamRouteKind(ref.kind))
  const annotated = [gateway?.metadata, infrastructure, ...streamRoutes.map(({ object }) => object.metadata)]
  return [
    ...[...(status?.addresses ?? []), ...(gateway?.spec?.addresses ?? [])].flatMap(({ value }) => value ?? []),
    ...annotated.flatMap((part) => externalDnsHostnames(part?.annotations)),
    ...Object.entries(infrastructure?.annotations ?? {})
      .filter(([key]) => addressAnnotation.test(key))
      .flatMap(([, value]) => String(value).split(/[\s,]+/)),
  ]
}

/** Returns the hops from the listener through the routes that may take the connection, or a hop for a closed port. */
function throughListener(
  context: ExplainContext,
  parent: ParentGateway,
  from: FlowEnd,
  request: WebRequest,
): RouteResult {
  const { host, protocol, lacksUrl } = request
  const { trafficKind, listener } = matchListener(parent, request)
  if (trafficKind === 'streams') {
    const routes = parent.routes.filter(({ ref }) => isStreamRouteKind(ref.kind))
    return { plan: throughStreamRoutes(context, { ...parent, routes }, listener, from, request) }
  }
  if (trafficKind === undefined && !isHttp(request))
    return { plan: [noListenerHop(context, { ...parent, routes: [] }, request, protocol)] }
  const httpRoutes = routesForHost(parent, host, ['HTTPRoute', 'GRPCRoute'])
  // Without an HTTPRoute or GRPCRoute for the host, an unattached TLSRoute may be the cause to report.
  const routes =
    httpRoutes.length === 0 && request.scheme === 'https' ? routesForHost(parent, host, ['TLSRoute']) : httpRoutes
  const listenerScheme = listener?.object.protocol === 'HTTPS' ? 'https' : 'http'
  // Without a URL, the listener determines the scheme.
  const scheme = lacksUrl && listener ? listenerScheme : request.scheme
  return throughHttpRoutes(context, { ...parent, routes }, from, { ...request, scheme })
}

/** What a Gateway does on the port of a connection. */
interface ListenerMatch {
  readonly trafficKind: EntryPoint['trafficKind']
  /** The listener whose hostname matches most specifically. */
  readonly listener: ResolvedListener | undefined
}

/** Finds the listener for a connection, and whether its port serves HTTP requests or TLS, TCP or UDP streams. */
function matchListener({ gateway, isMissingFromInput }: ParentGateway, request: WebRequest): ListenerMatch {
  const { host, port, protocol: transport } = request
  // For `a.b.c`, the covering hostnames are `a.b.c`, `*.b.c`, `*.c` and `*`, in this order.
  const hostnames = coveringHostnames(host)
  const listenerProtocols = transport === 'TCP' ? ['HTTP', 'HTTPS', 'TLS', 'TCP'] : [transport]
  const usable = gateway.listeners.filter(({ object }) => listenerProtocols.includes(object.protocol))
  if (isMissingFromInput) return inferListenerMatch(usable, hostnames, request)
  const onPort = usable.filter(({ object }) => object.port === port)
  if (onPort.length === 0) return { listener: undefined, trafficKind: undefined }
  const listener = mostSpecificListener(onPort, hostnames, transport)
  const isStream = listener ? isStreamListener(listener.object) : onPort.every(({ object }) => isStreamListener(object))
  return { listener, trafficKind: isStream ? 'streams' : 'requests' }
}

/** For a Gateway that is not in the input, infers the use of the port from the routes of its placeholder listeners. */
function inferListenerMatch(
  listeners: readonly ResolvedListener[],
  hostnames: readonly string[],
  request: WebRequest,
): ListenerMatch {
  const { port, scheme, lacksUrl } = request
  const takesStream = (one: ResolvedListener): boolean => {
    if (one.object.protocol === 'TLS') return hasRouteForHostnames(one, hostnames) && (lacksUrl || scheme === 'https')
    if (!isStreamListener(one.object)) return false
    return one.routes.some(({ object }) => object.spec?.parentRefs?.some((ref) => ref.port === port))
  }
  const listener = listeners.find(takesStream)
  if (listener) return { listener, trafficKind: 'streams' }
  return { listener: undefined, trafficKind: isHttp(request) ? 'requests' : undefined }
}

/** Returns the listener whose hostname matches best. On a tie, prefers one with a route that names the host. */
function mostSpecificListener(
  listeners: readonly ResolvedListener[],
  hostnames: readonly string[],
  transport: string,
): ResolvedListener | undefined {
  // A TCP or UDP listener matches any host.
  const hostnameOf = ({ object, hostname }: ResolvedListener): string =>
    object.protocol === transport ? anyHostname : hostname
  for (const name of hostnames) {
    const tied = listeners.filter((one) => hostnameOf(one) === name)
    if (tied.length > 0) return tied.find((one) => hasRouteForHostnames(one, hostnames)) ?? tied[0]
  }
  return undefined
}

/** Reports whether one of the listener's routes lists one of these hostnames, other than `*`. */
function hasRouteForHostnames({ routes }: ResolvedListener, hostnames: readonly string[]): boolean {
  return routes.some((route) => route.hostnames.some((name) => name !== anyHostname && hostnames.includes(name)))
}

/**
 * Returns the routes of these kinds whose hostnames match the host. A route without hostnames counts only if a listener
 * matches the host.
 */
function routesForHost(
  { gateway, routes }: ParentGateway,
  host: string,
  kinds: readonly string[],
): readonly ResolvedRoute[] {
  const names = coveringHostnames(host)
  const hasListener = gateway.listeners.some(({ hostname }) => names.includes(hostname))
  return routes.filter(
    ({ ref, hostnames }) =>
      kinds.includes(ref.kind) &&
      hostnames.some((one) => names.includes(one)) &&
      (hasListener || !hostnames.includes(anyHostname)),
  )
}

/** Returns the lowest rank that one of the Gateway's routes or listeners has for the host. */
function rankGatewayForHost(
  parent: ParentGateway,
  { trafficKind, listener }: ListenerMatch,
  request: WebRequest,
): number {
  if (trafficKind === undefined && !isHttp(request)) return unmatchedRank
  const { host, protocol: transport } = request
  const matchingHostnames = coveringHostnames(host)
  const listenerHostnames = parent.gateway.listeners
    .map(({ hostname }) => hostname)
    .filter((one) => matchingHostnames.includes(one))
  const rankOfHostname = (hostname: string): number => {
    if (hostname === host) return exactHostRank
    return hostname === anyHostname ? anyHostRank : wildcardRank
  }
  // The best rank among the routes of these kinds, or `Infinity` if none matches the host.
  const rankBy = (...kinds: string[]): number => {
    const routeHostnames = routesForHost(parent, host, kinds).flatMap(({ hostnames }) =>
      hostnames.filter((one) => matchingHostnames.includes(one)),
    )
    // A route without hostnames inherits those of the listeners.
    const effectiveHostnames = routeHostnames.includes(anyHostname)
      ? [...routeHostnames, ...listenerHostnames]
      : routeHostnames
    return Math.min(...effectiveHostnames.map(rankOfHostname))
  }
  const httpRank = rankBy('HTTPRoute', 'GRPCRoute')
  const tlsRank = rankBy('TLSRoute')
  const listenerRank = listenerHostnames.includes(host) ? listenerOnlyRank : unmatchedRank
  // A TCP or UDP listener accepts any name that resolves to the Gateway.
  if (listener?.object.protocol === transport) return Math.min(httpRank, tlsRank, listenerRank, anyHostRank)
  if (trafficKind === 'streams') return Math.min(tlsRank, httpRank + wrongKindPenalty, listenerRank)
  return Math.min(httpRank, tlsRank + wrongKindPenalty, listenerRank)
}
