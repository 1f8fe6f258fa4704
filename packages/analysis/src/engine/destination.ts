// The steps of `explain` that determine what receives a connection to a Service reference, an IP address or a public
// name: a Service, a Gateway, an ingress controller, a Pod, or a host outside the cluster. Each step returns a `Plan`:
// a list of results (hops) and next steps. `after(plan, then)` runs `plan`, and passes its hops to `then`.
// `next(name, inputs)` schedules another step. A hop's verdict is `reaches`, `fails`, `partly` or `unknown`.
//
// An `EntryPoint` is an Ingress class or Gateway that could take the request. Its `rank` says how closely it matches
// the host, from best to worst: `exactHostRank`, a wildcard, `anyHostRank` (a rule without a host), `unmatchedRank`.
//
// The client (`from`) is a `pod`, a Pod that is not in the input (`unseen`), or an `address`, such as a node's.

import { contains, type Ip, joinHostPort, keyOf, type ObjectRef, parseCidr, type Service } from '@kubewire/kube-model'
import { closestNamed } from '@kubewire/kube-model/internal'
import { ArgumentError } from '../errors.ts'
import { otherRoutes } from '../input/vendor-objects.ts'
import type { Flow, Peer } from '../policy/network-policy.ts'
import { gatewayOfService } from './controller-pods.ts'
import {
  type ExplainContext,
  externalAddresses,
  isNode,
  missingObjectHop,
  noteAssumption,
  peerAt,
  portOf,
  publishedNames,
  servicesAt,
} from './explain-context.ts'
import { anyHostRank, exactHostRank, unmatchedRank } from './gateway-hop.ts'
import { fails, type Hop, unknown } from './hop.ts'
import { isIngressOrRouteHost } from './intended-service.ts'
import type { EntryPoint, ServiceCall } from './plan.ts'
import { after, next, oneOf, type Plan, type StepInputs, toEndpoint } from './plan.ts'
import { requestTo, toService } from './proxy-service.ts'
import { entryPointsFor, possibleExactHostHop, throughBest, unclaimedHost, vendorHop } from './web-hops.ts'
import { isHttp, type WebRequest } from './web-request.ts'

/**
 * Handles the destination `svc/NAMESPACE/NAME:PORT`. Pods and nodes use the cluster IP; other clients use the load
 * balancer or node port, if the Service has one.
 */
export function namedServiceHop(
  context: ExplainContext,
  { from, target, namespace: defaultNamespace }: StepInputs['namedService'],
): Plan {
  const { host, port, protocol } = target
  const { name, namespace, service } = namedService(context, from, host, defaultNamespace)
  if (service === undefined) {
    const closest = closestNamed([...context.snapshot.services], name, namespace)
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
  const hasClusterIpAccess = from.kind !== 'address' || isNode(context, from)
  const via = hasClusterIpAccess ? 'clusterIP' : externalFrontEnd(type)
  return toService(context, target, {
    from,
    service,
    port: servicePort?.port ?? Number(port),
    protocol: protocol ?? servicePort?.protocol ?? 'TCP',
    via,
  })
}

function externalFrontEnd(serviceType: string | undefined): ServiceCall['via'] {
  if (serviceType === 'LoadBalancer') return 'loadBalancer'
  return serviceType === 'NodePort' ? 'nodePort' : 'clusterIP'
}

/**
 * Resolves `[NAMESPACE/]NAME` to a Service. Without a namespace, tries the client Pod's namespace (`defaultNamespace`
 * for other clients), and then the only Service of that name in any namespace.
 */
export function namedService(
  { snapshot }: ExplainContext,
  from: Peer,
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
function throughEntryPoints(entryPoints: readonly EntryPoint[], from: Peer, request: WebRequest): Plan {
  return [throughBest(entryPoints, (entryPoint) => next('entryPoint', { from, entryPoint, request }))]
}

/** Handles an IP address, and continues to the Service, node port, controller or Pod that owns it. */
export function addressHop(context: ExplainContext, step: StepInputs['address']): Plan {
  const { from, target, ip, named } = step
  const isLoopback = loopbackNetworks.some((network) => contains(network, ip))
  if (isLoopback && from.kind !== 'pod') return throughPortMapping(context, step)
  const request = requestTo(from, target)
  const { port, protocol } = request
  const owners = servicesAt(context, ip.text)
  const serviceWithPort = owners.find((one) => portOf(one, port, protocol))
  const service = serviceWithPort ?? owners[0]
  const isClusterIp = service !== undefined && !externalAddresses(service).includes(ip.text)
  const isNodeAddress = isNode(context, { kind: 'address', ip })
  const nodePortCall = isNodeAddress && serviceWithPort === undefined ? atNodePort(context, request) : undefined
  if (nodePortCall !== undefined) return toService(context, target, { from, ...nodePortCall, ip })
  const isGatewayService = service !== undefined && gatewayOfService(service) !== undefined
  // A cluster IP, the address of a Gateway's own Service and a Pod IP lead to that Service or Pod, so no entry point is
  // looked up for them.
  const hasOtherOwner = isClusterIp || isGatewayService || context.pods.at(ip.text) !== undefined
  const sharesAddress = serviceWithPort !== undefined || isNodeAddress
  // The Ingress classes and Gateways that publish this address in their status or spec.
  const publishers = hasOtherOwner ? [] : atAddress(entryPointsFor(context, request), ip.text, port, sharesAddress)
  // If a Service has the address too, go through that Service, unless the controller's Pods are not in the input.
  const usesService = service !== undefined && publishers.some(({ pods }) => pods.length > 0)
  if (publishers.length > 0 && !usesService) return throughEntryPoints(publishers, from, request)
  if (service !== undefined)
    return toService(context, target, {
      from,
      service,
      port,
      protocol,
      ip,
      via: isClusterIp ? 'clusterIP' : 'loadBalancer',
    })
  const to = isLoopback ? from : peerAt(context, ip)
  const flow = { from, to, port, protocol }
  // No Service has the address. So if the DNS name of a Service (`named`) resolved to it, that Service is headless.
  const headless = named && context.snapshot.services.get(named.name, named.namespace)
  return named && headless ? throughHeadless(flow, headless, named, ip) : toEndpoint(flow)
}

/** Continues to an endpoint of a headless Service, at `ip`. Such a Service does not map its `port` to `targetPort`. */
function throughHeadless(flow: Flow, headless: Service, object: ObjectRef, ip: Ip): Plan {
  const { from, to, port, protocol } = flow
  const plan = toEndpoint(flow, { from, service: headless, port, protocol, via: 'endpoints' })
  const headlessPort = portOf(headless, port, protocol)
  const { targetPort = port } = headlessPort ?? {}
  if (headlessPort === undefined || targetPort === port) return plan
  const unmapped = fails('backend', {
    what: `a headless Service does not map ports, so the connection goes to ${joinHostPort(to.kind === 'pod' ? to.pod.name : ip.text, port)}, not to ${targetPort}`,
    object,
    field: `spec.ports[${headless.spec?.ports?.indexOf(headlessPort)}]`,
    fix: `connect to the Pod's port (${targetPort})`,
  })
  // The client uses the Service's port, but the Pod listens on `targetPort`. Report that instead of a vague `unknown`.
  const isUnknownBackend = ({ stage, verdict }: Hop): boolean => stage === 'backend' && verdict === 'unknown'
  return [after(plan, (hops) => hops.map((hop) => (isUnknownBackend(hop) ? unmapped : hop)))]
}

/**
 * Handles a loopback address on a client that is not a Pod. It reaches the cluster only through a port mapping, as with
 * kind. No object shows such a mapping, so the verdict is `unknown`.
 */
function throughPortMapping(context: ExplainContext, { from, target }: StepInputs['address']): Plan {
  const request = requestTo(from, target)
  const unknownHop = unknown('client', {
    what: `${target.host} is the client's own machine; whether port ${request.port} is mapped to the cluster is not known`,
    fix: "check the cluster's port mappings or your port-forward, and ask for what they lead to",
  })
  const nodePortCall = atNodePort(context, request)
  // Keep the entry points that match the host at all.
  const entryPoints = entryPointsFor(context, request).filter(({ rank }) => rank < unmatchedRank)
  const plan = nodePortCall
    ? toService(context, target, { from, ...nodePortCall })
    : throughEntryPoints(entryPoints, from, request)
  // The alternatives are that the port leads to the cluster, and that it does not (the empty plan).
  return [unknownHop, oneOf([plan, []], 'the port may be mapped elsewhere', unknownHop.fix ?? '')]
}

/** Finds the Service port whose node port is the request's port. */
function atNodePort(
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
function atAddress(
  entryPoints: readonly EntryPoint[],
  address: string,
  port: number,
  sharesAddress: boolean,
): readonly EntryPoint[] {
  const withAddress = entryPoints.filter(({ addresses }) => addresses.includes(address))
  // A Gateway's `trafficKind` is undefined if it has no listener on the port. An Ingress class listens on 80 and 443.
  const listening = withAddress.filter(({ trafficKind, gateway }) =>
    gateway ? trafficKind !== undefined : port === 80 || port === 443,
  )
  return listening.length > 0 || sharesAddress ? listening : withAddress
}

/**
 * Handles a name that the cluster DNS does not answer, and continues to the Ingress class, Gateway or Service that
 * publishes it.
 */
export function publicNameHop(context: ExplainContext, { from, target, name }: StepInputs['publicName']): Plan {
  const request = requestTo(from, target)
  const { port, protocol } = request
  const owners = [...context.snapshot.services].filter((one) =>
    [...externalAddresses(one), ...publishedNames(one.metadata?.annotations)].includes(name),
  )
  const publishingService = owners.find((one) => portOf(one, port, protocol)) ?? owners[0]
  const allEntryPoints = entryPointsFor(context, request)
  const sharesAddress = publishingService !== undefined
  // The entry points whose own address is this name, such as that of a cloud load balancer.
  const withAddress = atAddress(allEntryPoints, name, port, sharesAddress)
  // A rule without a host would match every name. It counts only if the client is not a Pod, whose request for an
  // arbitrary name does not go to the controller, and if no Service or entry point has this name as its address.
  const allowsRulesWithoutHost = from.kind === 'address' && publishingService === undefined && withAddress.length === 0
  const rankLimit = allowsRulesWithoutHost ? unmatchedRank : anyHostRank
  const entryPoints = allEntryPoints.filter((one) => one.rank < rankLimit || withAddress.includes(one))
  const [firstEntryPoint] = entryPoints
  if (firstEntryPoint === undefined) {
    if (publishingService === undefined) return toUnservedName(context, from, request, name)
    return toService(context, target, { from, service: publishingService, port, protocol, via: 'loadBalancer' })
  }

  // A TCP or UDP listener accepts any name. If an Ingress or route elsewhere lists this name, DNS probably points at
  // that one instead.
  const matchesOnlyByPort =
    !isHttp(request) && withAddress.length === 0 && entryPoints.every(({ rank }) => rank >= anyHostRank)
  if (matchesOnlyByPort && isIngressOrRouteHost(context, name))
    return [
      unknown('route', {
        what: `${firstEntryPoint.name} listens on port ${port}, but ${name} belongs to another Gateway or Ingress`,
        object: firstEntryPoint.gateway?.ref,
        fix: "ask for the Gateway's address",
      }),
    ]
  noteAssumption(context, 'dns', [], `public DNS is assumed to point ${name} at the controller`)
  const plan = throughEntryPoints(entryPoints, from, request)
  // If another product's routing object also names the host, public DNS may point at that product instead. Report that
  // as `unknown`, and keep only the hops that pass.
  const vendor =
    withAddress.length === 0 ? vendorHop(context, request.host, otherRoutes(context.input.objects)) : undefined
  if (vendor) return [after(plan, (hops) => [vendor, ...hops.filter(({ verdict }) => verdict === 'reaches')])]
  if (entryPoints.some(({ rank }) => rank === exactHostRank)) return plan
  // An operator or an unrendered chart that names the host may create an exact match, which would win.
  const possibleExactMatch = possibleExactHostHop(context, request.host)
  return possibleExactMatch ? [possibleExactMatch] : plan
}

/** Handles a public name that nothing in the input serves. */
function toUnservedName(context: ExplainContext, from: Peer, request: WebRequest, name: string): Plan {
  const { port, protocol } = request
  // The hop that reports that no Ingress or route has the host. Its cause names the object with a similar one, if any.
  const unclaimed = isHttp(request) ? unclaimedHost(context, request.host, from.kind === 'address') : undefined
  // Without a similar host in the input, a Pod's request is taken to be for a host outside the cluster.
  const isMeantForCluster = from.kind === 'address' || unclaimed?.cause?.object !== undefined
  const lastHop =
    unclaimed !== undefined && isMeantForCluster
      ? unclaimed
      : unknown('backend', {
          what: `the connection leaves the cluster for ${name}; nothing in the input serves that name`,
          fix: 'try the connection; the rest of the way is not in the input',
        })
  return [
    next('policy', { flow: { from, to: { kind: 'address' }, port, protocol }, directions: ['egress'] }),
    // `after` makes the hop conditional: it is omitted if the egress policy denies the connection.
    after([], () => [lastHop]),
  ]
}
