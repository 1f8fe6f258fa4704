// The steps of `explain` that determine what receives a connection to a Service reference, an IP address or a public
// name: a Service, a Gateway, an ingress controller, a Pod, or a host outside the cluster. Each step returns a `StepPlan`:
// a list of results (hops) and next steps. `after(plan, then)` runs `plan`, and passes its hops to `then`.
// `next(name, inputs)` schedules another step. A hop's verdict is `reaches`, `failingHop`, `partly` or `unknownHop`.
//
// An `EntryPoint` is an Ingress class or Gateway that could take the request. Its `hostMatchRank` says how closely it matches
// the host, from best to worst: `exactHostRank`, a wildcard, `anyHostRank` (a rule without a host), `unmatchedRank`.
//
// The client (`from`) is a `pod`, a Pod that is not in the input (`unseen`), or an `address`, such as a node's.

import { contains, type Ip, joinHostPort, keyOf, type ObjectRef, parseCidr, type Service } from '@kubewire/kube-model'
import { findObjectWithClosestName } from '@kubewire/kube-model/internal'
import { ArgumentError } from '../errors.ts'
import { vendorRoutesIn } from '../input/vendor-objects.ts'
import type { Flow, FlowEnd } from '../policy/network-policy.ts'
import { gatewayOfService } from './controller-pods.ts'
import {
  type ExplainContext,
  externalAddresses,
  externalDnsHostnames,
  findPortByNumber,
  isNodePeer,
  missingObjectHop,
  noteAssumption,
  peerAt,
  servicesWithAddress,
} from './explain-context.ts'
import { anyHostRank, exactHostRank, unmatchedRank } from './gateway-hop.ts'
import { failingHop, type Hop, unknownHop } from './hop.ts'
import { isIngressOrRouteHost } from './intended-service.ts'
import type { EntryPoint, ServiceCall } from './plan.ts'
import {
  continueAfter,
  forkAlternatives,
  nextStep,
  planEndpointArrival,
  type StepInputs,
  type StepPlan,
} from './plan.ts'
import { buildWebRequest, planServiceCall } from './proxy-service.ts'
import {
  buildEntryPoints,
  checkVendorRoutes,
  possibleExactHostHop,
  throughBestEntryPoints,
  unservedHostHop,
} from './web-hops.ts'
import { isHttp, type WebRequest } from './web-request.ts'

/**
 * Handles the destination `svc/NAMESPACE/NAME:PORT`. Pods and nodes use the cluster IP; other clients use the load
 * balancer or node port, if the Service has one.
 */
export function runNamedServiceStep(
  context: ExplainContext,
  { from, target, namespace: defaultNamespace }: StepInputs['namedService'],
): StepPlan {
  const { host, port, protocol } = target
  const { name, namespace, service } = resolveServiceName(context, from, host, defaultNamespace)
  if (service === undefined) {
    const closest = findObjectWithClosestName([...context.snapshot.services], name, namespace)
    return [
      missingObjectHop(
        context,
        'service',
        { kind: 'Service', namespace, name },
        { fix: closest ? `use svc/${keyOf(closest)}` : 'create the Service, or correct the name' },
        closest ? `; there is Service ${keyOf(closest)}` : '',
      ),
    ]
  }
  const { ports = [], type } = service.spec ?? {}
  const servicePort = ports.find((one) => {
    const matchesPort = port === '' || one.name === port || String(one.port) === port
    const matchesProtocol = protocol === undefined || protocol === (one.protocol ?? 'TCP')
    return matchesPort && matchesProtocol
  })
  if (servicePort === undefined && !/^\d+$/.test(port))
    throw new ArgumentError(`Service ${keyOf(service)} has no port ${port}`)
  const hasClusterIpAccess = from.kind !== 'address' || isNodePeer(context, from)
  const via = hasClusterIpAccess ? 'clusterIP' : externalAddressKind(type)
  return planServiceCall(context, target, {
    from,
    service,
    port: servicePort?.port ?? Number(port),
    protocol: protocol ?? servicePort?.protocol ?? 'TCP',
    via,
  })
}

function externalAddressKind(serviceType: string | undefined): ServiceCall['via'] {
  if (serviceType === 'LoadBalancer') return 'loadBalancer'
  return serviceType === 'NodePort' ? 'nodePort' : 'clusterIP'
}

/**
 * Resolves `[NAMESPACE/]NAME` to a Service. Without a namespace, tries the client Pod's namespace (`defaultNamespace`
 * for other clients), and then the only Service of that name in any namespace.
 */
export function resolveServiceName(
  { snapshot }: ExplainContext,
  from: FlowEnd,
  text: string,
  defaultNamespace: string,
): { readonly name: string; readonly namespace: string; readonly service: Service | undefined } {
  const [name = '', explicitNamespace] = text.split('/').reverse()
  const namespace = explicitNamespace ?? (from.kind === 'pod' ? from.pod.namespace : defaultNamespace)
  const sameName =
    explicitNamespace === undefined ? [...snapshot.services].filter(({ metadata }) => metadata?.name === name) : []
  return {
    name,
    namespace,
    service: snapshot.services.get(name, namespace) ?? (sameName.length === 1 ? sameName[0] : undefined),
  }
}

const loopbackNetworks = ['127.0.0.0/8', '::1/128'].flatMap((text) => parseCidr(text) ?? [])

/** Continues through the entry points that have the lowest rank. */
function throughEntryPoints(entryPoints: readonly EntryPoint[], from: FlowEnd, request: WebRequest): StepPlan {
  return [throughBestEntryPoints(entryPoints, (entryPoint) => nextStep('entryPoint', { from, entryPoint, request }))]
}

/** Handles an IP address, and continues to the Service, node port, controller or Pod that owns it. */
export function runAddressStep(context: ExplainContext, step: StepInputs['address']): StepPlan {
  const { from, target, ip, resolvedServiceRef } = step
  const isLoopback = loopbackNetworks.some((network) => contains(network, ip))
  if (isLoopback && from.kind !== 'pod') return throughPortMapping(context, step)
  const request = buildWebRequest(from, target)
  const { port, protocol } = request
  const servicesAtIp = servicesWithAddress(context, ip.text)
  const serviceWithPort = servicesAtIp.find((one) => findPortByNumber(one, port, protocol))
  const service = serviceWithPort ?? servicesAtIp[0]
  const isClusterIp = service !== undefined && !externalAddresses(service).includes(ip.text)
  const isNodeAddress = isNodePeer(context, { kind: 'address', ip })
  const nodePortCall = isNodeAddress && serviceWithPort === undefined ? findNodePortCall(context, request) : undefined
  if (nodePortCall !== undefined) return planServiceCall(context, target, { from, ...nodePortCall, ip })
  const isGatewayService = service !== undefined && gatewayOfService(service) !== undefined
  // A cluster IP, the address of a Gateway's own Service and a Pod IP lead to that Service or Pod, so no entry point is
  // looked up for them.
  const hasOtherOwner = isClusterIp || isGatewayService || context.pods.findByAddress(ip.text) !== undefined
  const isServiceOrNodeAddress = serviceWithPort !== undefined || isNodeAddress
  // The Ingress classes and Gateways that publish this address in their status or spec.
  const entryPointsAtIp = hasOtherOwner
    ? []
    : entryPointsAtAddress(buildEntryPoints(context, request), ip.text, port, isServiceOrNodeAddress)
  // If a Service has the address too, go through that Service, unless the controller's Pods are not in the input.
  const usesService = service !== undefined && entryPointsAtIp.some(({ pods }) => pods.length > 0)
  if (entryPointsAtIp.length > 0 && !usesService) return throughEntryPoints(entryPointsAtIp, from, request)
  if (service !== undefined)
    return planServiceCall(context, target, {
      from,
      service,
      port,
      protocol,
      ip,
      via: isClusterIp ? 'clusterIP' : 'loadBalancer',
    })
  const to = isLoopback ? from : peerAt(context, ip)
  const flow = { from, to, port, protocol }
  // No Service has the address. So if the DNS name of a Service (`resolvedServiceRef`) resolved to it, that Service is headless.
  const headless =
    resolvedServiceRef && context.snapshot.services.get(resolvedServiceRef.name, resolvedServiceRef.namespace)
  return resolvedServiceRef && headless
    ? throughHeadless(flow, headless, resolvedServiceRef, ip)
    : planEndpointArrival(flow)
}

/** Continues to an endpoint of a headless Service, at `ip`. Such a Service does not map its `port` to `targetPort`. */
function throughHeadless(flow: Flow, headless: Service, object: ObjectRef, ip: Ip): StepPlan {
  const { from, to, port, protocol } = flow
  const plan = planEndpointArrival(flow, { from, service: headless, port, protocol, via: 'endpoints' })
  const headlessPort = findPortByNumber(headless, port, protocol)
  const { targetPort = port } = headlessPort ?? {}
  if (headlessPort === undefined || targetPort === port) return plan
  const unmappedPortHop = failingHop('backend', {
    what: `a headless Service does not map ports, so the connection goes to ${joinHostPort(to.kind === 'pod' ? to.pod.name : ip.text, port)}, not to ${targetPort}`,
    object,
    field: `spec.ports[${headless.spec?.ports?.indexOf(headlessPort)}]`,
    fix: `connect to the Pod's port (${targetPort})`,
  })
  // The client uses the Service's port, but the Pod listens on `targetPort`. Report that instead of a vague `unknownHop`.
  const isUnknownBackend = ({ stage, verdict }: Hop): boolean => stage === 'backend' && verdict === 'unknown'
  return [continueAfter(plan, (hops) => hops.map((hop) => (isUnknownBackend(hop) ? unmappedPortHop : hop)))]
}

/**
 * Handles a loopback address on a client that is not a Pod. It reaches the cluster only through a port mapping, as with
 * kind. No object shows such a mapping, so the verdict is `unknownHop`.
 */
function throughPortMapping(context: ExplainContext, { from, target }: StepInputs['address']): StepPlan {
  const request = buildWebRequest(from, target)
  const portMappingHop = unknownHop('client', {
    what: `${target.host} is the client's own machine; whether port ${request.port} is mapped to the cluster is not known`,
    fix: "check the cluster's port mappings or your port-forward, and ask for what they lead to",
  })
  const nodePortCall = findNodePortCall(context, request)
  // Keep the entry points that match the host at all.
  const entryPoints = buildEntryPoints(context, request).filter(({ hostMatchRank }) => hostMatchRank < unmatchedRank)
  const plan = nodePortCall
    ? planServiceCall(context, target, { from, ...nodePortCall })
    : throughEntryPoints(entryPoints, from, request)
  // The alternatives are that the port leads to the cluster, and that it does not (the empty plan).
  return [portMappingHop, forkAlternatives([plan, []], 'the port may be mapped elsewhere', portMappingHop.fix ?? '')]
}

/** Finds the Service port whose node port is the request's port. */
function findNodePortCall(
  { snapshot }: ExplainContext,
  { port, protocol }: WebRequest,
): Omit<ServiceCall, 'from'> | undefined {
  for (const service of snapshot.services) {
    const servicePort = service.spec?.ports?.find(
      (one) => one.nodePort === port && (one.protocol ?? 'TCP') === protocol,
    )
    if (servicePort !== undefined) return { service, port: servicePort.port, protocol, via: 'nodePort' }
  }
  return undefined
}

/**
 * Returns the Ingress classes and Gateways that have this address and listen on the port. If none listens, returns all
 * that have the address, so that the missing listener is reported, unless a Service or node shares the address
 * (`sharesAddress`).
 */
function entryPointsAtAddress(
  entryPoints: readonly EntryPoint[],
  address: string,
  port: number,
  hasOtherAddressOwner: boolean,
): readonly EntryPoint[] {
  const withAddress = entryPoints.filter(({ addresses }) => addresses.includes(address))
  // A Gateway's `trafficKind` is undefined if it has no listener on the port. An Ingress class listens on 80 and 443.
  const listening = withAddress.filter(({ trafficKind, gateway }) =>
    gateway ? trafficKind !== undefined : port === 80 || port === 443,
  )
  return listening.length > 0 || hasOtherAddressOwner ? listening : withAddress
}

/**
 * Handles a name that the cluster DNS does not answer, and continues to the Ingress class, Gateway or Service that
 * publishes it.
 */
export function runPublicNameStep(context: ExplainContext, { from, target, name }: StepInputs['publicName']): StepPlan {
  const request = buildWebRequest(from, target)
  const { port, protocol } = request
  const publishingServices = [...context.snapshot.services].filter((one) =>
    [...externalAddresses(one), ...externalDnsHostnames(one.metadata?.annotations)].includes(name),
  )
  const publishingService =
    publishingServices.find((one) => findPortByNumber(one, port, protocol)) ?? publishingServices[0]
  const allEntryPoints = buildEntryPoints(context, request)
  const isServiceAddress = publishingService !== undefined
  // The entry points whose own address is this name, such as that of a cloud load balancer.
  const withAddress = entryPointsAtAddress(allEntryPoints, name, port, isServiceAddress)
  // A rule without a host would match every name. It counts only if the client is not a Pod, whose request for an
  // arbitrary name does not go to the controller, and if no Service or entry point has this name as its address.
  const allowsRulesWithoutHost = from.kind === 'address' && publishingService === undefined && withAddress.length === 0
  const rankLimit = allowsRulesWithoutHost ? unmatchedRank : anyHostRank
  const entryPoints = allEntryPoints.filter((one) => one.hostMatchRank < rankLimit || withAddress.includes(one))
  const [firstEntryPoint] = entryPoints
  if (firstEntryPoint === undefined) {
    if (publishingService === undefined) return toUnservedName(context, from, request, name)
    return planServiceCall(context, target, { from, service: publishingService, port, protocol, via: 'loadBalancer' })
  }

  // A TCP or UDP listener accepts any name. If an Ingress or route elsewhere lists this name, DNS probably points at
  // that one instead.
  const matchesOnlyByPort =
    !isHttp(request) &&
    withAddress.length === 0 &&
    entryPoints.every(({ hostMatchRank }) => hostMatchRank >= anyHostRank)
  if (matchesOnlyByPort && isIngressOrRouteHost(context, name))
    return [
      unknownHop('route', {
        what: `${firstEntryPoint.name} listens on port ${port}, but ${name} belongs to another Gateway or Ingress`,
        object: firstEntryPoint.gateway?.ref,
        fix: "ask for the Gateway's address",
      }),
    ]
  noteAssumption(context, 'dns', [], `public DNS is assumed to point ${name} at the controller`)
  const plan = throughEntryPoints(entryPoints, from, request)
  // If another product's routing object also names the host, public DNS may point at that product instead. Report that
  // as `unknownHop`, and keep only the hops that pass.
  const vendorRouteHop =
    withAddress.length === 0
      ? checkVendorRoutes(context, request.host, vendorRoutesIn(context.input.objects))
      : undefined
  if (vendorRouteHop)
    return [continueAfter(plan, (hops) => [vendorRouteHop, ...hops.filter(({ verdict }) => verdict === 'reaches')])]
  if (entryPoints.some(({ hostMatchRank }) => hostMatchRank === exactHostRank)) return plan
  // An operator or an unrendered chart that names the host may create an exact match, which would win.
  const possibleExactMatch = possibleExactHostHop(context, request.host)
  return possibleExactMatch ? [possibleExactMatch] : plan
}

/** Handles a public name that nothing in the input serves. */
function toUnservedName(context: ExplainContext, from: FlowEnd, request: WebRequest, name: string): StepPlan {
  const { port, protocol } = request
  // The hop that reports that no Ingress or route has the host. Its cause names the object with a similar one, if any.
  const unservedHop = isHttp(request) ? unservedHostHop(context, request.host, from.kind === 'address') : undefined
  // Without a similar host in the input, a Pod's request is taken to be for a host outside the cluster.
  const isMeantForCluster = from.kind === 'address' || unservedHop?.cause?.object !== undefined
  const lastHop =
    unservedHop !== undefined && isMeantForCluster
      ? unservedHop
      : unknownHop('backend', {
          what: `the connection leaves the cluster for ${name}; nothing in the input serves that name`,
          fix: 'try the connection; the rest of the way is not in the input',
        })
  return [
    nextStep('policy', { flow: { from, to: { kind: 'address' }, port, protocol }, directions: ['egress'] }),
    // `continueAfter` makes the hop conditional: it is omitted if the egress policy denies the connection.
    continueAfter([], () => [lastHop]),
  ]
}
