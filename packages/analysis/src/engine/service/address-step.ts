// The step of `explain` that finds what owns a destination IP address: a Service, a node port, an ingress controller, a
// Gateway or a Pod.
//
// An *entry point* is an Ingress class or Gateway that could take the request. The client (`from`) is a `pod`, a Pod
// that is not in the input (`unseen`), or an `address`, such as a node's.

import { contains, type Ip, joinHostPort, type ObjectRef, parseCidr, type Service } from '@kubewire/kube-model'
import { unsimulated } from '../../cluster/doubt-reason.ts'
import type { Flow } from '../../policy/network-policy.ts'
import { isNodePeer, peerAt } from '../clients/peers.ts'
import type { ExplainContext } from '../explain-context.ts'
import { failingHop, type Hop, unknownHop } from '../hop.ts'
import {
  continueAfter,
  forkAlternatives,
  planEndpointArrival,
  type ServiceCall,
  type StepInputs,
  type StepPlan,
} from '../plan.ts'
import { gatewayOfService } from '../web/controller-pods.ts'
import { buildWebRequest, planServiceCall } from '../web/controller-service.ts'
import { buildEntryPoints, entryPointsAtAddress, throughEntryPoints } from '../web/entry-points.ts'
import { unmatchedRank } from '../web/host-rank.ts'
import type { WebRequest } from '../web/web-request.ts'
import { externalAddresses, findPortByNumber, servicesWithAddress } from './service-addresses.ts'

const loopbackNetworks = ['127.0.0.0/8', '::1/128'].flatMap((text) => parseCidr(text) ?? [])

/**
 * Continues to the owner of an IP address. The first of these that applies is taken:
 *
 * 1. A port mapping, for a loopback address on a client that is not a Pod.
 * 2. A node port, for a node's address, unless a Service has that address and port.
 * 3. The entry points that publish the address, unless the connection can be followed through their Service.
 * 4. The Service that has the address.
 * 5. The Pod or other host at the address.
 */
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
  // No Service has the address. So if the DNS name of a Service resolved to it, that Service is headless.
  const headless =
    resolvedServiceRef && context.snapshot.services.get(resolvedServiceRef.name, resolvedServiceRef.namespace)
  return resolvedServiceRef && headless
    ? throughHeadless(flow, headless, resolvedServiceRef, ip)
    : planEndpointArrival(flow)
}

/** Continues to an endpoint of a headless Service, at `ip`. Such a Service does not map its `port` to `targetPort`. */
export function throughHeadless(flow: Flow, headless: Service, object: ObjectRef, ip: Ip): StepPlan {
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
  // The client uses the Service's port, but the Pod listens on `targetPort`. Report that instead of a vague `unknown`.
  const isUnknownBackend = ({ stage, verdict }: Hop): boolean => stage === 'backend' && verdict === 'unknown'
  return [continueAfter(plan, (hops) => hops.map((hop) => (isUnknownBackend(hop) ? unmappedPortHop : hop)))]
}

/**
 * Handles a loopback address on a client that is not a Pod. It reaches the cluster only through a port mapping, as with
 * kind. No object shows such a mapping, so the verdict is `unknown`.
 */
function throughPortMapping(context: ExplainContext, { from, target }: StepInputs['address']): StepPlan {
  const request = buildWebRequest(from, target)
  const doubt = {
    reason: unsimulated('port mapping'),
    what: `${target.host} is the client's own machine; whether port ${request.port} is mapped to the cluster is not known`,
    fix: "check the cluster's port mappings or your port-forward, and ask for what they lead to",
  }
  const nodePortCall = findNodePortCall(context, request)
  // Keep the entry points that match the host at all.
  const entryPoints = buildEntryPoints(context, request).filter(({ hostMatchRank }) => hostMatchRank < unmatchedRank)
  const plan = nodePortCall
    ? planServiceCall(context, target, { from, ...nodePortCall })
    : throughEntryPoints(entryPoints, from, request)
  // The alternatives are that the port leads to the cluster, and that it does not (the empty plan).
  return [
    unknownHop('client', doubt),
    forkAlternatives([plan, []], { ...doubt, what: 'the port may be mapped elsewhere' }),
  ]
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
