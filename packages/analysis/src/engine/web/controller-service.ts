// `kubewire explain` follows a connection step by step. If a Service's endpoints are an ingress controller or a
// Gateway, this file continues through its routing rules, instead of stopping at the controller's Pods.
//
// An `EntryPoint` is an Ingress class or Gateway that could take the request. Its `hostMatchRank` says how closely it
// matches the host (0 is best). Its `trafficKind` says whether the port serves HTTP `requests` or TLS, TCP or UDP
// `streams`, and is `undefined` if the port has no listener.

import { printRef } from '@kubewire/kube-model'
import type { KnownPod } from '../../input/known-pods.ts'
import { commandArgsOf } from '../../input/pod-ports.ts'
import type { FlowEnd } from '../../policy/network-policy.ts'
import { peerOf } from '../clients/peers.ts'
import type { ExplainContext } from '../explain-context.ts'
import { failingHop, type Hop, passingHop, verdictOf } from '../hop.ts'
import {
  continueAfter,
  type EndpointRole,
  type EntryPoint,
  nextStep,
  type ServiceCall,
  type StepPlan,
} from '../plan.ts'
import type { ConnectionTarget } from '../read-question.ts'
import type { EntryPointOptions } from '../service/chosen-entry-point.ts'
import { findPortByNumber } from '../service/service-addresses.ts'
import { parseStreamEntry } from './config-map-streams.ts'
import { gatewayOfService } from './controller-pods.ts'
import { buildEntryPoints, nextRouteStep, throughBestEntryPoints } from './entry-points.ts'
import { anyHostRank, unmatchedRank } from './host-rank.ts'
import { unservedHostHop } from './unserved-host.ts'
import { arrivingThrough, isHttp, type WebRequest } from './web-request.ts'

/** Builds the request that a controller would receive. If the destination is not a URL, assumes a request for `/`. */
export function buildWebRequest(from: FlowEnd, target: ConnectionTarget): WebRequest {
  const { request, hostHeader, serverName, port, protocol = 'TCP' } = target
  // Removes a trailing dot and a port, unless the host is an IPv6 address: `example.org.:8080` gives `example.org`.
  const host = (hostHeader ?? target.host).toLowerCase().replace(/^([^:]*?)\.?(?::\d+)?$/, '$1')
  return {
    scheme: port === '443' ? 'https' : 'http',
    path: '/',
    ...request,
    host,
    ...(serverName !== undefined && serverName !== host && { serverName }),
    port: Number(port),
    protocol,
    lacksUrl: request === undefined,
    ...(target.credentials && { credentials: target.credentials }),
    // A Pod's address may be replaced when it passes through a load balancer, so it counts as unknown.
    clientIp: from.kind === 'pod' ? undefined : from.ip,
  }
}

/** Returns the plan for a connection to a Service, and attaches the request in case the endpoints are a controller. */
export function planServiceCall(context: ExplainContext, target: ConnectionTarget, call: ServiceCall): StepPlan {
  const { from, service, port, protocol, via } = call
  const { endsAtPods }: EntryPointOptions = context.options
  if (endsAtPods) return [nextStep('service', call)]
  // Through a cluster IP, the controller sees the Pod's own address. An address that was invented for a Pod whose
  // manifest has none is not used.
  const isDirect = via === 'clusterIP' && from.kind === 'pod' && !from.pod.isAddressAssumed
  const sent = { ...buildWebRequest(from, target), port, protocol, ...(isDirect ? { clientIp: from.ip } : {}) }
  const request = via === 'loadBalancer' || via === 'nodePort' ? arrivingThrough(service, sent) : sent
  // A `svc/NAME` destination has no host name, unless a Host header gives one.
  const hasHost = !target.isServiceReference || target.hostHeader !== undefined
  // A Service that was created for a Gateway is known to lead there. For any other, only its endpoints can show whether
  // they are a controller, so the request travels along as the call's `endpointRole` (see `planBeyondEndpoint`).
  const entryPoint =
    gatewayOfService(service) &&
    selectableEntryPoints(context, request, hasHost).find(({ gateway }) => gateway?.services.includes(service))
  if (entryPoint === undefined)
    return [nextStep('service', { ...call, endpointRole: { kind: 'request', request, hasHost } })]
  const plan = [
    nextStep(
      'service',
      entryPoint.trafficKind ? { ...call, endpointRole: { kind: 'entryPoint', entryPoint, request } } : call,
    ),
  ]
  if (findPortByNumber(service, port, protocol)) return plan
  // The Gateway's Service lacks the port. That Service gets its ports from the Gateway's listeners, so if routing
  // through the Gateway fails too, report that failure instead of the missing port.
  return [
    continueAfter([nextRouteStep(entryPoint, entryPoint.pods[0], request)], (hops) =>
      verdictOf(hops) === 'fails' ? hops : plan,
    ),
  ]
}

/** Returns the plan that continues from an endpoint, or undefined if the endpoint is the final destination. */
export function planBeyondEndpoint(
  context: ExplainContext,
  pod: KnownPod | undefined,
  endpointRole: EndpointRole | undefined,
): StepPlan | undefined {
  // For a DNS query, reaching the DNS Pod is enough, so the plan is empty.
  if (endpointRole?.kind === 'dns') return []
  if (endpointRole?.kind === 'entryPoint') return [nextRouteStep(endpointRole.entryPoint, pod, endpointRole.request)]
  const isAtController = pod !== undefined && isController(pod)
  if (endpointRole === undefined || !isAtController) return undefined
  return (
    throughStreamConfigMap(context, pod, endpointRole.request) ??
    throughController(context, pod, endpointRole.request, endpointRole.hasHost)
  )
}

/**
 * Returns the entry points for a request. Without a host no HTTP rule can be chosen, so HTTP entry points are dropped.
 */
function selectableEntryPoints(context: ExplainContext, request: WebRequest, hasHost: boolean): readonly EntryPoint[] {
  return buildEntryPoints(context, request).filter(({ trafficKind }) => hasHost || trafficKind !== 'requests')
}

/**
 * Routes a request that has arrived at a controller Pod. Returns undefined if the port is not for routed traffic, as
 * with a metrics port.
 */
function throughController(
  context: ExplainContext,
  pod: KnownPod,
  request: WebRequest,
  hasHost: boolean,
): StepPlan | undefined {
  const entryPoints = selectableEntryPoints(context, request, hasHost)
  const isWebPort = hasHost && request.protocol === 'TCP' && (request.port === 80 || request.port === 443)
  const { viaThisService, gatewaysWithOwnService } = partitionByService(entryPoints, isWebPort)
  // The entry points whose controller is known to be this Pod are preferred. Any of the others may be served by it too.
  const ofThisPod = viaThisService.filter(({ pods }) => pods.includes(pod))
  if (ofThisPod.length === 0 && !isWebPort) return undefined
  if (viaThisService.length > 0)
    return [
      throughBestEntryPoints(ofThisPod.length > 0 ? ofThisPod : viaThisService, (entryPoint) =>
        nextRouteStep(entryPoint, pod, request),
      ),
    ]
  return [notServedHereHop(context, request, gatewaysWithOwnService)]
}

/** Divides the entry points that may take a request by the Service through which they are reachable. */
function partitionByService(
  entryPoints: readonly EntryPoint[],
  isWebPort: boolean,
): { readonly viaThisService: readonly EntryPoint[]; readonly gatewaysWithOwnService: readonly EntryPoint[] } {
  // Keep the entry points that match the host. Unless this is a web request on port 80 or 443, they must also have a
  // listener on the port.
  const candidates = entryPoints.filter(
    ({ hostMatchRank, trafficKind }) => hostMatchRank < unmatchedRank && (isWebPort || trafficKind !== undefined),
  )
  // A Gateway that has its own Service is reachable only through that Service, so it cannot take this request. This is
  // assumed only for the ingress controller that Kubewire simulates, not for other controllers.
  const gatewaysWithOwnService = candidates.filter(
    ({ hasOtherController, gateway }) => !hasOtherController && gateway?.services.length,
  )
  const viaThisService = candidates.filter((one) => !gatewaysWithOwnService.includes(one))
  return { viaThisService, gatewaysWithOwnService }
}

/** Reports a host that the controller does not serve at this address, though one of the `gateways` may at its own. */
function notServedHereHop(context: ExplainContext, request: WebRequest, gateways: readonly EntryPoint[]): Hop {
  // A rank below `anyHostRank` means that the Gateway names the host, exactly or by a wildcard.
  const gatewayForHost = gateways.find(({ hostMatchRank }) => hostMatchRank < anyHostRank)
  const { ref, services: [service] = [] } = gatewayForHost?.gateway ?? {}
  // The request has reached a controller, so it is certainly meant for this cluster.
  const expectsClusterHost = true
  if (ref === undefined) return unservedHostHop(context, request.host, expectsClusterHost)
  return failingHop('route', {
    what: `${request.host} is served by ${printRef(ref)}, which has its own address`,
    object: ref,
    field: 'status.addresses',
    fix: `connect to Service ${ref.namespace}/${service?.metadata?.name}`,
  })
}

/**
 * Follows a TCP or UDP port that ingress-nginx or ingress-ts forwards through its `tcp-services` or `udp-services`
 * ConfigMap. Entries have the form `PORT: NAMESPACE/SERVICE:PORT`.
 */
function throughStreamConfigMap(context: ExplainContext, pod: KnownPod, request: WebRequest): StepPlan | undefined {
  const { port, protocol } = request
  const flag = `--${protocol.toLowerCase()}-services-configmap=`
  const argument = commandArgsOf(pod).find((arg) => arg.startsWith(flag)) ?? ''
  const [configMapNamespace = '', name = ''] = argument
    .slice(flag.length)
    .replace('$(POD_NAMESPACE)', pod.namespace)
    .split('/')
  const entry = context.snapshot.configMaps.get(name, configMapNamespace)?.data?.[port]
  const backend = parseStreamEntry(entry ?? '')
  // TCP ports 80 and 443 serve HTTP, whatever the ConfigMap says. `lacksUrl` makes `isHttp` look only at the protocol
  // and port.
  if (backend === undefined || isHttp({ ...request, lacksUrl: true })) return undefined
  const owner = { kind: 'ConfigMap', namespace: configMapNamespace, name }
  return [
    passingHop('route', `${printRef(owner)} leads port ${port} to ${printRef(backend.service)}`, [owner]),
    nextStep('backend', {
      from: peerOf(pod),
      reference: { owner, field: `data["${port}"]`, ...backend, protocol },
    }),
  ]
}

/** Recognizes the Pod of an ingress controller or Gateway by its labels or arguments. */
export function isController(pod: KnownPod): boolean {
  const { labels } = pod
  return (
    /^(?:ingress-(?:nginx|ts)|traefik|haproxy-ingress|kong|apisix)$/.test(
      labels['app.kubernetes.io/name'] ?? labels['app'] ?? '',
    ) ||
    Object.keys(labels).some((key) => key.endsWith('gateway-name')) ||
    commandArgsOf(pod).some((arg) => /^\/nginx-ingress-controller$|^--controller-class=/.test(arg))
  )
}
