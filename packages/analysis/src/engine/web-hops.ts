// The steps of `explain` that take a connection to an ingress controller or Gateway and route it there, and the results
// for a host that nothing serves. An `EntryPoint` is an Ingress class or Gateway that could take the request. A hop is
// the result of one step, which passes, fails or is `unknownHop`.
//
// A step returns a `StepPlan`: a list of hops and of work that remains. `nextStep` schedules another step. `forkAlternatives` forks into
// alternatives of which an unknown one applies, and `splitTraffic` into branches that each get a share of the connections.
// `continueAfter` runs a plan and passes its hops to a callback.

import {
  isOneEditAway,
  type KubeObject,
  printRef,
  refOf,
  type Service,
  withDefaultNamespace,
} from '@kubewire/kube-model'
import type { GatewaySnapshot } from '@kubewire/kube-model/gateway'
import { simulateGateway } from '@kubewire/nginx-gen/gateway'
import { completenessAdvice, memoizeByIdentity } from '../input/completeness.ts'
import { inferMainController } from '../input/find-controller.ts'
import { gatewayRoutesOf } from '../input/gateway-input.ts'
import { mayHideObjects } from '../input/input.ts'
import type { KnownPod } from '../input/pod-index.ts'
import {
  hasUnsimulatedEffect,
  hostnamesInText,
  vendorObjectForHost,
  vendorRouteKinds,
  vendorRoutesIn,
} from '../input/vendor-objects.ts'
import type { FlowEnd } from '../policy/network-policy.ts'
import { type ExplainContext, findPortByNumber, isExternalClient, peerOf } from './explain-context.ts'
import { buildGatewayEntryPoints } from './gateway-hop.ts'
import { noteServerNameMismatch } from './handshake.ts'
import { failingHop, type Hop, unknownHop } from './hop.ts'
import { buildIngressEntryPoints } from './ingress-hop.ts'
import type { EntryPoint } from './plan.ts'
import {
  continueAfter,
  type Fork,
  forkAlternatives,
  nextStep,
  type PendingStep,
  type StepInputs,
  type StepPlan,
  splitTraffic,
} from './plan.ts'
import { findFrontingService, isHttp, type WebRequest } from './web-request.ts'

const mainControllerOf = memoizeByIdentity(({ input, options }: ExplainContext) =>
  inferMainController(input, options.ingress),
)

/**
 * Returns the Ingress classes and Gateways that could take the request. Callers choose among them by `rank`, which is 0
 * for an exact host, 1 for a wildcard, and higher for weaker matches.
 */
export function buildEntryPoints(context: ExplainContext, request: WebRequest): readonly EntryPoint[] {
  const snapshot: GatewaySnapshot = context.snapshot
  const hasIngresses = isHttp(request) && snapshot.ingresses.size > 0
  const hasRoutingObjects = hasIngresses || snapshot.gateways?.size || gatewayRoutesOf(snapshot).length > 0
  if (!hasRoutingObjects) return []
  const mainController = mainControllerOf(context)
  const { value: model } = mainController.translation
  const ingressClasses = hasIngresses ? buildIngressEntryPoints(context, mainController, request.host) : []
  const gateways = buildGatewayEntryPoints(context, model, request)
  const usesSharedAddress = ({ usesMainControllerAddress }: EntryPoint): boolean => usesMainControllerAddress
  if (!ingressClasses.some(usesSharedAddress) || !gateways.some(usesSharedAddress))
    return [...ingressClasses, ...gateways]
  // An Ingress and a Gateway share the controller's address, so only one of them gets the request.
  // `simulateGateway` returns undefined if the Gateway does not.
  return simulateGateway(model, request) === undefined
    ? [...ingressClasses, ...gateways.filter((one) => !usesSharedAddress(one))]
    : [...ingressClasses.filter((one) => !usesSharedAddress(one)), ...gateways]
}

/**
 * Continues through the entry points with the best (lowest) rank. If several tie, each is followed as an alternative,
 * because the input does not show which one DNS points to.
 */
export function throughBestEntryPoints(
  entryPoints: readonly EntryPoint[],
  stepFor: (entryPoint: EntryPoint) => PendingStep,
): Fork {
  const rank = Math.min(...entryPoints.map((one) => one.hostMatchRank))
  const best = entryPoints.filter((one) => one.hostMatchRank === rank)
  return forkAlternatives(
    best.map((entryPoint) => [stepFor(entryPoint)]),
    `${best.map(({ name }) => name).join(' and ')} both claim the host`,
    "ask for the address of one, with -H 'Host: …'",
  )
}

/**
 * Returns the `route` step for an entry point. `pod` is the controller Pod. Without it, the controller is an `unseen`
 * peer: a Pod that is not in the input.
 */
export function nextRouteStep(entryPoint: EntryPoint, pod: KnownPod | undefined, request: WebRequest): PendingStep {
  return nextStep('route', {
    entryPoint,
    request,
    controller: pod ? peerOf(pod) : { kind: 'unseen', name: entryPoint.name },
  })
}

/**
 * Follows a client that connects to a host name, not to a specific Service or Pod, as far as the controller. The path
 * leads through the controller's load balancer if it has one.
 */
export function runEntryPointStep(
  context: ExplainContext,
  { from, entryPoint, request }: StepInputs['entryPoint'],
): StepPlan {
  const { pods, name, loadBalancerScope } = entryPoint
  const isOnInternet = !context.isOnPrivateNetwork && isExternalClient(context, from)
  if (loadBalancerScope?.isInternal && isOnInternet) {
    const what = `${printRef(loadBalancerScope.object)} ${loadBalancerScope.isInternalByAnnotation ? 'has' : 'seems by its name or class to have'} an internal load balancer`
    const fix = 'connect from the private network, and ask with --from such an address'
    // `isInternalByAnnotation` means that an annotation makes the load balancer internal. Otherwise only a name or class suggests
    // it. That guess fails only a client with a known address, because users' tests omit the address to mean any client
    // outside the cluster, including one on the private network.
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
  const service = entryPointService(context, entryPoint, request)
  const readyPods = pods.filter(({ isReady }) => isReady)
  const isLoadBalancer = service?.spec?.type === 'LoadBalancer'
  // Without a ready controller Pod, the Service step finds the endpoints, or explains why there are none.
  if (service !== undefined && (isLoadBalancer || readyPods.length === 0)) {
    const via = isLoadBalancer ? 'loadBalancer' : 'endpoints'
    return [nextStep('service', { ...flow, service, via, endpointRole: { kind: 'entryPoint', entryPoint, request } })]
  }
  // No Service is followed here, so the destination that the client's egress policy sees is not known. It is either an
  // external address, or the controller's Pod if kube-proxy translates that address on the node.
  const destinations: readonly FlowEnd[] = [
    { kind: 'address' },
    readyPods[0] ? peerOf(readyPods[0]) : { kind: 'unseen', name },
  ]
  // Follow at most five controller Pods. `undefined` represents a controller that is not in the input.
  const controllers = readyPods.length === 0 ? [undefined] : readyPods.slice(0, 5)
  return [
    forkAlternatives(
      destinations.map((to) => [nextStep('policy', { flow: { ...flow, to }, directions: ['egress'] })]),
      "it is not known whether the host's address is inside the cluster",
      'try the request',
    ),
    splitTraffic(
      controllers.map((pod) => [nextRouteStep(entryPoint, pod, request)]),
      'controller Pods',
    ),
  ]
}

/** Returns the Service that exposes the request's port of an Ingress class or Gateway. */
function entryPointService(
  context: ExplainContext,
  { gateway, pods, trafficKind }: EntryPoint,
  { port, protocol }: WebRequest,
): Service | undefined {
  if (gateway?.services.length) return gateway.services.find((service) => findPortByNumber(service, port, protocol))
  const hasListener = trafficKind !== undefined
  return hasListener ? findFrontingService(context, pods, port, protocol) : undefined
}

const maxRedirects = 10

/**
 * Routes a request that has reached the controller. Follows redirects to the same host, and reports a redirect loop.
 */
export function runRouteStep(context: ExplainContext, step: StepInputs['route']): StepPlan {
  const { entryPoint, controller, request, visitedRequestKeys = [] } = step
  noteServerNameMismatch(context, request)
  const { plan, redirectUrl } = entryPoint.route(controller, request)
  const redirected = redirectUrl === undefined ? undefined : redirectWithinHost(request, redirectUrl)
  if (redirected === undefined) return plan
  context.notes.add('redirects within the host are followed')
  const requestKeyOf = (one: WebRequest): string => `${one.scheme} ${one.port} ${one.path}`
  const requestKeys = [...visitedRequestKeys, requestKeyOf(request)]
  if (requestKeys.length < maxRedirects && !requestKeys.includes(requestKeyOf(redirected)))
    return [...plan, nextStep('route', { ...step, request: redirected, visitedRequestKeys: requestKeys })]
  const fix = 'exclude the target from the redirect'
  return [
    continueAfter(plan, (routeHops) => [
      ...routeHops,
      failingHop('route', { what: 'the redirects never end', object: routeHops[0]?.objects[0], fix }),
    ]),
  ]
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

/** Returns an `unknownHop` hop if an object of another routing API, which is not evaluated, names the host. */
export function checkVendorRoutes(
  { input }: ExplainContext,
  host: string,
  candidates: readonly KubeObject[] = input.objects,
): Hop | undefined {
  const vendor = vendorObjectForHost(candidates, host)
  return (
    vendor &&
    unknownHop('route', {
      what: `${printRef(refOf(vendor))} names ${host} and is not evaluated`,
      object: refOf(vendor),
      fix: 'check that object, or try the request',
    })
  )
}

/**
 * Returns an `unknownHop` hop if a custom resource, or a chart or other input that was not rendered, names the host. It
 * may create an Ingress or route for exactly that host, which would take precedence over a wildcard.
 */
export function possibleExactHostHop({ input }: ExplainContext, host: string): Hop | undefined {
  // In a live cluster, the objects that operators and Helm releases create are already in the input.
  if (input.isCluster) return undefined
  const customResource = input.objects
    .filter(hasUnsimulatedEffect)
    .find((object) => hostnamesInText(JSON.stringify((object as { spec?: unknown }).spec ?? '')).includes(host))
  const object = customResource && refOf(withDefaultNamespace(customResource))
  const name = object ? printRef(object) : input.skipped?.find(({ hosts }) => hosts?.includes(host))?.name
  return name === undefined
    ? undefined
    : unknownHop('route', {
        what: `${name} names ${host} and is not evaluated; it may create an Ingress or route for it`,
        object,
        fix: 'add what it creates to the files, or ask a cluster',
      })
}

/** Reports whether something that is not evaluated, or was not read, could serve a host. */
function mayBeServedElsewhere({ input, snapshot }: ExplainContext): boolean {
  // Routes of other APIs may match the host by a pattern.
  if (vendorRoutesIn(input.objects).length > 0) return true
  // `input.partial` has the kinds whose objects could not all be read.
  const hasUnlistedRoutes = vendorRouteKinds.some(
    ({ kind, group }) => input.partial?.[`${kind}.${group}`] !== undefined,
  )
  if (hasUnlistedRoutes || input.skipped?.some(mayHideObjects)) return true
  const hasOtherController = [...snapshot.ingressClasses].some(({ spec }) => !spec?.controller?.startsWith('k8s.io/'))
  return input.isCluster === true && hasOtherController
}

/**
 * Returns the hop for a host that no Ingress or route serves. The hop is `unknownHop` if something that is not evaluated
 * names the host. Otherwise it fails in two cases, and is `unknownHop` in all others:
 *
 * - A route names the host but has no Gateway.
 * - The request is meant for this cluster (`expectsClusterHost`), and nothing outside the input could serve the host.
 */
export function unservedHostHop(context: ExplainContext, host: string, expectsClusterHost: boolean): Hop {
  const vendor = checkVendorRoutes(context, host) ?? possibleExactHostHop(context, host)
  if (vendor !== undefined) return vendor
  const hostRules = [
    ...[...context.snapshot.ingresses].flatMap((object) =>
      (object.spec?.rules ?? []).map((rule) => ({ object, field: 'spec.rules', name: rule.host ?? '' })),
    ),
    ...gatewayRoutesOf(context.snapshot).flatMap((object) =>
      (object.spec?.hostnames ?? []).map((name) => ({ object, field: 'spec.hostnames', name })),
    ),
  ]
  // No entry point matched, so an object that names the host can only be a route without a Gateway.
  const orphan = hostRules.find(({ name }) => name === host)
  if (orphan !== undefined)
    return failingHop('route', {
      what: `${printRef(refOf(orphan.object))} names the host, but no Gateway`,
      object: refOf(orphan.object),
      field: 'spec.parentRefs',
      fix: 'name a Gateway',
    })
  const closest = hostRules.find(({ name }) => isOneEditAway(name, host))
  const problem = {
    what: `no Ingress or route in the input serves ${host}${closest ? `; there is ${closest.name}` : ''}`,
    object: closest && refOf(closest.object),
    field: closest?.field ?? '',
  }
  if (!context.inputHasAll('Ingress'))
    return unknownHop('route', { ...problem, fix: completenessAdvice(context.input, 'Ingress') })
  if (expectsClusterHost && !mayBeServedElsewhere(context))
    return failingHop('route', { ...problem, fix: 'add a rule for the host, or correct it' })
  return unknownHop('route', {
    ...problem,
    fix: 'it is served outside the cluster, by another routing API or not at all; try the request',
  })
}
