// The steps of `explain` that take a connection to an ingress controller or Gateway and route it there, and the results
// for a host that nothing serves. An `EntryPoint` is an Ingress class or Gateway that could take the request. A hop is
// the result of one step, which passes, fails or is `unknown`.
//
// A step returns a `Plan`: a list of hops and of work that remains. `next` schedules another step. `oneOf` forks into
// alternatives of which an unknown one applies, and `split` into branches that each get a share of the connections.
// `after` runs a plan and passes its hops to a callback.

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
import { completenessAdvice, oncePer } from '../input/completeness.ts'
import { findController } from '../input/find-controller.ts'
import { routesOf } from '../input/gateway-input.ts'
import { mayHideObjects } from '../input/input.ts'
import type { KnownPod } from '../input/pod-index.ts'
import {
  hasUnsimulatedEffect,
  hostsIn,
  otherRoutes,
  vendorObjectForHost,
  vendorRouteKinds,
} from '../input/vendor-objects.ts'
import type { Peer } from '../policy/network-policy.ts'
import { type ExplainContext, isExternalClient, peerOf, portOf } from './explain-context.ts'
import { gatewayEntryPoints } from './gateway-hop.ts'
import { noteServerName } from './handshake.ts'
import { fails, type Hop, unknown } from './hop.ts'
import { ingressEntryPoints } from './ingress-hop.ts'
import type { EntryPoint } from './plan.ts'
import { after, type Fork, next, oneOf, type PendingStep, type Plan, type StepInputs, split } from './plan.ts'
import { frontService, isHttp, type WebRequest } from './web-request.ts'

const controllerOf = oncePer(({ input, options }: ExplainContext) => findController(input, options.ingress))

/**
 * Returns the Ingress classes and Gateways that could take the request. Callers choose among them by `rank`, which is 0
 * for an exact host, 1 for a wildcard, and higher for weaker matches.
 */
export function entryPointsFor(context: ExplainContext, request: WebRequest): readonly EntryPoint[] {
  const snapshot: GatewaySnapshot = context.snapshot
  const hasIngresses = isHttp(request) && snapshot.ingresses.size > 0
  const hasRoutingObjects = hasIngresses || snapshot.gateways?.size || routesOf(snapshot).length > 0
  if (!hasRoutingObjects) return []
  const mainController = controllerOf(context)
  const { value: model } = mainController.translation
  const ingressClasses = hasIngresses ? ingressEntryPoints(context, mainController, request.host) : []
  const gateways = gatewayEntryPoints(context, model, request)
  const usesSharedAddress = ({ sharesAddress }: EntryPoint): boolean => sharesAddress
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
export function throughBest(
  entryPoints: readonly EntryPoint[],
  stepFor: (entryPoint: EntryPoint) => PendingStep,
): Fork {
  const rank = Math.min(...entryPoints.map((one) => one.rank))
  const best = entryPoints.filter((one) => one.rank === rank)
  return oneOf(
    best.map((entryPoint) => [stepFor(entryPoint)]),
    `${best.map(({ name }) => name).join(' and ')} both claim the host`,
    "ask for the address of one, with -H 'Host: …'",
  )
}

/**
 * Returns the `route` step for an entry point. `pod` is the controller Pod. Without it, the controller is an `unseen`
 * peer: a Pod that is not in the input.
 */
export function toRoutes(entryPoint: EntryPoint, pod: KnownPod | undefined, request: WebRequest): PendingStep {
  return next('route', {
    entryPoint,
    request,
    controller: pod ? peerOf(pod) : { kind: 'unseen', name: entryPoint.name },
  })
}

/**
 * Follows a client that connects to a host name, not to a specific Service or Pod, as far as the controller. The path
 * leads through the controller's load balancer if it has one.
 */
export function entryPointHop(context: ExplainContext, { from, entryPoint, request }: StepInputs['entryPoint']): Plan {
  const { pods, name, privacy } = entryPoint
  const isOnInternet = !context.isOnPrivateNetwork && isExternalClient(context, from)
  if (privacy?.isInternal && isOnInternet) {
    const what = `${printRef(privacy.object)} ${privacy.isDeclared ? 'has' : 'seems by its name or class to have'} an internal load balancer`
    const fix = 'connect from the private network, and ask with --from such an address'
    // `isDeclared` means that an annotation makes the load balancer internal. Otherwise only a name or class suggests
    // it. That guess fails only a client with a known address, because users' tests omit the address to mean any client
    // outside the cluster, including one on the private network.
    if (privacy.isDeclared || from.ip !== undefined)
      return [fails('service', { what: `${what}, and the client is on the internet`, object: privacy.object, fix })]
    context.notes.add(`${what}; the client is taken to be on its network`)
  }
  const flow = { from, port: request.port, protocol: request.protocol }
  const service = entryPointService(context, entryPoint, request)
  const readyPods = pods.filter(({ isReady }) => isReady)
  const isLoadBalancer = service?.spec?.type === 'LoadBalancer'
  // Without a ready controller Pod, the Service step finds the endpoints, or explains why there are none.
  if (service !== undefined && (isLoadBalancer || readyPods.length === 0)) {
    const via = isLoadBalancer ? 'loadBalancer' : 'endpoints'
    return [next('service', { ...flow, service, via, purpose: { kind: 'entryPoint', entryPoint, request } })]
  }
  // No Service is followed here, so the destination that the client's egress policy sees is not known. It is either an
  // external address, or the controller's Pod if kube-proxy translates that address on the node.
  const destinations: readonly Peer[] = [
    { kind: 'address' },
    readyPods[0] ? peerOf(readyPods[0]) : { kind: 'unseen', name },
  ]
  // Follow at most five controller Pods. `undefined` represents a controller that is not in the input.
  const controllers = readyPods.length === 0 ? [undefined] : readyPods.slice(0, 5)
  return [
    oneOf(
      destinations.map((to) => [next('policy', { flow: { ...flow, to }, directions: ['egress'] })]),
      "it is not known whether the host's address is inside the cluster",
      'try the request',
    ),
    split(
      controllers.map((pod) => [toRoutes(entryPoint, pod, request)]),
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
  if (gateway?.services.length) return gateway.services.find((service) => portOf(service, port, protocol))
  const hasListener = trafficKind !== undefined
  return hasListener ? frontService(context, pods, port, protocol) : undefined
}

const maxRedirects = 10

/**
 * Routes a request that has reached the controller. Follows redirects to the same host, and reports a redirect loop.
 */
export function routeHop(context: ExplainContext, step: StepInputs['route']): Plan {
  const { entryPoint, controller, request, visited = [] } = step
  noteServerName(context, request)
  const { hops, location } = entryPoint.route(controller, request)
  const redirected = location === undefined ? undefined : redirectWithinHost(request, location)
  if (redirected === undefined) return hops
  context.notes.add('redirects within the host are followed')
  const requestKeyOf = (one: WebRequest): string => `${one.scheme} ${one.port} ${one.path}`
  const seen = [...visited, requestKeyOf(request)]
  if (seen.length < maxRedirects && !seen.includes(requestKeyOf(redirected)))
    return [...hops, next('route', { ...step, request: redirected, visited: seen })]
  const fix = 'exclude the target from the redirect'
  return [
    after(hops, (routeHops) => [
      ...routeHops,
      fails('route', { what: 'the redirects never end', object: routeHops[0]?.objects[0], fix }),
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

/** Returns an `unknown` hop if an object of another routing API, which is not evaluated, names the host. */
export function vendorHop(
  { input }: ExplainContext,
  host: string,
  candidates: readonly KubeObject[] = input.objects,
): Hop | undefined {
  const vendor = vendorObjectForHost(candidates, host)
  return (
    vendor &&
    unknown('route', {
      what: `${printRef(refOf(vendor))} names ${host} and is not evaluated`,
      object: refOf(vendor),
      fix: 'check that object, or try the request',
    })
  )
}

/**
 * Returns an `unknown` hop if a custom resource, or a chart or other input that was not rendered, names the host. It
 * may create an Ingress or route for exactly that host, which would take precedence over a wildcard.
 */
export function possibleExactHostHop({ input }: ExplainContext, host: string): Hop | undefined {
  // In a live cluster, the objects that operators and Helm releases create are already in the input.
  if (input.isCluster) return undefined
  const custom = input.objects
    .filter(hasUnsimulatedEffect)
    .find((object) => hostsIn(JSON.stringify((object as { spec?: unknown }).spec ?? '')).includes(host))
  const object = custom && refOf(withDefaultNamespace(custom))
  const name = object ? printRef(object) : input.skipped?.find(({ hosts }) => hosts?.includes(host))?.name
  return name === undefined
    ? undefined
    : unknown('route', {
        what: `${name} names ${host} and is not evaluated; it may create an Ingress or route for it`,
        object,
        fix: 'add what it creates to the files, or ask a cluster',
      })
}

/** Reports whether something that is not evaluated, or was not read, could serve a host. */
function mayBeServedElsewhere({ input, snapshot }: ExplainContext): boolean {
  // Routes of other APIs may match the host by a pattern.
  if (otherRoutes(input.objects).length > 0) return true
  // `input.partial` has the kinds whose objects could not all be read.
  const hasUnlistedRoutes = vendorRouteKinds.some(
    ({ kind, group }) => input.partial?.[`${kind}.${group}`] !== undefined,
  )
  if (hasUnlistedRoutes || input.skipped?.some(mayHideObjects)) return true
  const hasOtherController = [...snapshot.ingressClasses].some(({ spec }) => !spec?.controller?.startsWith('k8s.io/'))
  return input.isCluster === true && hasOtherController
}

/**
 * Returns the hop for a host that no Ingress or route serves. The hop is `unknown` if something that is not evaluated
 * names the host. Otherwise it fails in two cases, and is `unknown` in all others:
 *
 * - A route names the host but has no Gateway.
 * - The request is meant for this cluster (`expectsClusterHost`), and nothing outside the input could serve the host.
 */
export function unclaimedHost(context: ExplainContext, host: string, expectsClusterHost: boolean): Hop {
  const vendor = vendorHop(context, host) ?? possibleExactHostHop(context, host)
  if (vendor !== undefined) return vendor
  const hostRules = [
    ...[...context.snapshot.ingresses].flatMap((object) =>
      (object.spec?.rules ?? []).map((rule) => ({ object, field: 'spec.rules', name: rule.host ?? '' })),
    ),
    ...routesOf(context.snapshot).flatMap((object) =>
      (object.spec?.hostnames ?? []).map((name) => ({ object, field: 'spec.hostnames', name })),
    ),
  ]
  // No entry point matched, so an object that names the host can only be a route without a Gateway.
  const orphan = hostRules.find(({ name }) => name === host)
  if (orphan !== undefined)
    return fails('route', {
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
  if (!context.hasAll('Ingress'))
    return unknown('route', { ...problem, fix: completenessAdvice(context.input, 'Ingress') })
  if (expectsClusterHost && !mayBeServedElsewhere(context))
    return fails('route', { ...problem, fix: 'add a rule for the host, or correct it' })
  return unknown('route', {
    ...problem,
    fix: 'it is served outside the cluster, by another routing API or not at all; try the request',
  })
}
