// The two steps of `explain` that take a connection to an ingress controller or Gateway, and route it there.
//
// An *entry point* is an Ingress class or Gateway that could take the request.

import { printRef, type Service } from '@kubewire/kube-model'
import { unsimulated } from '../../cluster/doubt-reason.ts'
import { webPortDoubt } from '../../cluster/port-doubts.ts'
import { hasInternalLoadBalancer, replacesClientAddress } from '../../input/access.ts'
import { isExposedService } from '../../input/service-entry-points.ts'
import type { FlowEnd } from '../../policy/network-policy.ts'
import { isInternetClient, peerOf } from '../clients/peers.ts'
import { combineChoices } from '../combine-paths.ts'
import type { ExplainContext } from '../explain-context.ts'
import { failingHop, type Hop, unknownHop } from '../hop.ts'
import {
  continueAfter,
  type EntryPoint,
  forkAlternatives,
  nextStep,
  type ServiceCall,
  type StepInputs,
  type StepPlan,
  splitTraffic,
} from '../plan.ts'
import { sampleKeepingKinds } from '../sample.ts'
import { findPortByNumber } from '../service/service-addresses.ts'
import { findControllerServices } from './controller-pods.ts'
import { nextRouteStep } from './entry-points.ts'
import { noteServerNameMismatch } from './handshake.ts'
import { listSideEntries, unlessSideEntryAdmits } from './side-entries.ts'
import { arrivingThrough, findFrontingServices, type WebRequest } from './web-request.ts'

/**
 * Follows a client that connects to a host name, not to a specific Service or Pod, as far as the controller. The path
 * leads through the most open of the controller's load balancers, if it has any.
 */
export function runEntryPointStep(
  context: ExplainContext,
  { from, entryPoint, request }: StepInputs['entryPoint'],
): StepPlan {
  const { pods, name, loadBalancerScope } = entryPoint
  const isOnInternet = !context.isOnPrivateNetwork && isInternetClient(context, from)
  if (loadBalancerScope?.isInternal && isOnInternet) {
    const what = `${printRef(loadBalancerScope.object)} ${loadBalancerScope.isInternalByAnnotation ? 'has' : 'seems by its name or class to have'} an internal load balancer`
    const fix = 'connect from the private network, and ask with --from such an address'
    // Without an annotation, only a name or class suggests that the load balancer is internal. That guess fails only a
    // client with a known address, because users' tests omit the address to mean any client outside the cluster,
    // including one on the private network.
    if (loadBalancerScope.isInternalByAnnotation || from.ip !== undefined)
      return [
        failingHop('service', {
          what: `${what}, and the client is on the internet`,
          object: loadBalancerScope.object,
          fix,
        }),
      ]
    context.notes.add(`${what}; the client is taken to be on its network`)
  }
  const flow = { from, port: request.port, protocol: request.protocol }
  const services = entryPointServices(context, entryPoint, request)
  const readyPods = pods.filter(({ isReady }) => isReady)
  const through = (service: Service, address: Pick<ServiceCall, 'via' | 'ip'>): StepPlan => {
    const sent = isExposedService(service) ? arrivingThrough(service, request) : request
    const endpointRole = { kind: 'entryPoint', entryPoint, request: sent } as const
    return [nextStep('service', { ...flow, service, ...address, endpointRole })]
  }
  // An internal load balancer that lacks the port opens nothing to the internet either.
  const exposedServices =
    services.length > 0 || entryPoint.gateway?.hasGeneratedService
      ? []
      : findControllerServices(context, pods).filter(isExposedService)
  if (isOnInternet && exposedServices[0] && exposedServices.every(hasInternalLoadBalancer))
    return through(exposedServices[0], { via: 'loadBalancer' })
  const loadBalancers = services.filter(({ spec }) => spec?.type === 'LoadBalancer')
  if (loadBalancers.length > 0) {
    const branches = loadBalancers.map((service) => through(service, { via: 'loadBalancer' }))
    const plan = [{ branches, join: combineChoices }]
    const isInternal = isOnInternet && loadBalancers.every(hasInternalLoadBalancer)
    const sideEntries = listSideEntries(context, services, request).map((entry) => ({
      ...entry,
      plan: through(entry.service, entry.address),
    }))
    return unlessSideEntryAdmits(plan, sideEntries, isInternal)
  }
  const exposed = services.find((service) => isExposedService(service) && replacesClientAddress(service))
  const arriving = exposed ? arrivingThrough(exposed, request) : request
  // Without a ready controller Pod, the Service step finds the endpoints, or explains why there are none.
  if (services[0] !== undefined && readyPods.length === 0) return through(services[0], { via: 'endpoints' })
  // No Service is followed here, so the destination that the client's egress policy sees is not known. It is either an
  // external address, or the controller's Pod if kube-proxy translates that address on the node.
  const destinations: readonly FlowEnd[] = [
    { kind: 'address' },
    readyPods[0] ? peerOf(readyPods[0]) : { kind: 'unseen', name },
  ]
  // Follow five controller Pods, and any with other labels. `undefined` represents a controller that is not in the input.
  const controllers =
    readyPods.length === 0
      ? [undefined]
      : sampleKeepingKinds(readyPods, 5, ({ namespace, labels }) => [namespace, labels])
  return [
    forkAlternatives(
      destinations.map((to) => [nextStep('policy', { flow: { ...flow, to }, directions: ['egress'] })]),
      {
        what: "it is not known whether the host's address is inside the cluster",
        reason: unsimulated('public DNS'),
        fix: 'try the request',
      },
    ),
    splitTraffic(
      controllers.map((pod) => [nextRouteStep(entryPoint, pod, arriving)]),
      'controller Pods',
    ),
  ]
}

/** Returns the Services that expose the request's port of an Ingress class or Gateway. */
function entryPointServices(
  context: ExplainContext,
  { gateway, pods, trafficKind }: EntryPoint,
  { port, protocol }: WebRequest,
): readonly Service[] {
  if (gateway?.services.length) return gateway.services.filter((service) => findPortByNumber(service, port, protocol))
  const usesControllerService = trafficKind !== undefined && !gateway?.hasGeneratedService
  return usesControllerService ? findFrontingServices(context, pods, port, protocol) : []
}

/** Source: the Fetch standard, "HTTP-redirect fetch". */
const maxRedirects = 20

/**
 * Routes a request that has reached the controller. Follows redirects to the same host, and reports a redirect loop.
 */
export function runRouteStep(context: ExplainContext, step: StepInputs['route']): StepPlan {
  const { entryPoint, controller, request, visitedRequestKeys = [] } = step
  noteServerNameMismatch(context, request)
  const { plan: routePlan, redirectUrl } = entryPoint.route(controller, request)
  const plan = [...checkWebPort(context, step), ...routePlan]
  const redirected = redirectUrl === undefined ? undefined : redirectWithinHost(request, redirectUrl)
  if (redirected === undefined) return plan
  context.notes.add('redirects within the host are followed')
  const requestKeyOf = (one: WebRequest): string => `${one.scheme} ${one.port} ${one.path}`
  const requestKeys = [...visitedRequestKeys, requestKeyOf(request)]
  if (requestKeys.length <= maxRedirects && !requestKeys.includes(requestKeyOf(redirected)))
    return [...plan, nextStep('route', { ...step, request: redirected, visitedRequestKeys: requestKeys })]
  const fix = 'exclude the target from the redirect'
  return [
    continueAfter(plan, (routeHops) => [
      ...routeHops,
      failingHop('route', { what: 'the redirects never end', object: routeHops[0]?.objects[0], fix }),
    ]),
  ]
}

/** Returns a hop if the request's port may not lead to nginx. It belongs to routing, because a redirect changes the port. */
function checkWebPort(context: ExplainContext, { entryPoint, controller, request }: StepInputs['route']): Hop[] {
  if (entryPoint.nginxController === undefined || controller.kind !== 'pod') return []
  const { pod } = controller
  const exposed = { controller: entryPoint.nginxController, pod, services: findControllerServices(context, [pod]) }
  const doubt = webPortDoubt(exposed, request.port)
  return doubt === undefined ? [] : [{ ...unknownHop('service', doubt), doubtsPath: true }]
}

/** Returns the request that follows a redirect to `location`, or undefined unless that is a URL on the same host. */
function redirectWithinHost(request: WebRequest, location: string): WebRequest | undefined {
  const [, scheme, host, port, path = '/'] = /^(https?):\/\/([^/:]+)(?::(\d+))?(\/.*)?$/.exec(location) ?? []
  if (host !== request.host) return undefined
  const isSecure = scheme === 'https'
  return {
    ...request,
    lacksUrl: false,
    serverName: undefined,
    scheme: isSecure ? 'https' : 'http',
    port: Number(port ?? (isSecure ? 443 : 80)),
    path,
  }
}
