// Adds the Gateway API objects to a translation of Ingresses (the model from which nginx.conf is rendered, and the
// problems found). It also adds the route conditions that depend on nginx's routing, such as a host that an Ingress
// already serves. This is the last step of `translateCluster`.
//
// A *resolution* is the set of Gateways and routes, with each route attached to its listeners and with their
// conditions. Gateways may share the IP address and ports on which Ingresses are served. There, *host ownership* gives
// each host name to one namespace, and rejects the listeners and route hostnames of others.

import { printRef, type WithProblems } from '@kubewire/kube-model'
import type { GatewayResolution, ResolvedListener, ResolvedRoute } from '@kubewire/kube-model/gateway'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { createResolverRejecting } from '@kubewire/kube-model/internal/gateway'
import type { HostOwnershipDecision } from '../read/claims/ownership.ts'
import { rejectedListeners, routeWithoutRejectedHosts, withForeignHosts } from '../read/claims/without-claims.ts'
import type { GatewayModel, GatewayPort } from '../read/model/gateway.ts'
import type { Model } from '../read/model/model.ts'
import { withCurrentEndpoints } from '../read/translate/backend-endpoints.ts'
import type { EndpointSliceLookup } from '../read/translate/endpoints.ts'
import { type ParsedGateways, withGatewayParts } from '../read/translate/gateway.ts'
import { buildGatewayHttpPorts } from '../read/translate/gateway-ports.ts'
import { buildResolverOptions } from '../read/translate/gateway-resolver-options.ts'
import { GatewayResourceCollector } from '../read/translate/gateway-resources.ts'
import { listenersBySocket } from '../read/translate/gateway-sockets.ts'
import { buildGatewayPassthroughs, buildGatewayStreams } from '../read/translate/gateway-streams.ts'
import type { TranslationBase } from '../read/translate/model-parts.ts'
import { backendCaFilesOf } from './nginx-conf/stream-backend-tls.ts'
import { attachmentKeys, withAcmeChallenges } from './routing/acme/solver-routes.ts'
import { gatewayFaults, gatewayProblem } from './routing/conflicts/gateway-problems.ts'
import { withAllLostTies } from './routing/conflicts/grpc-tie-status.ts'
import { withAllAccessConflicts, withAllShadowedConditions } from './routing/conflicts/route-conflicts.ts'
import { hasIngressHost, indexIngressHosts } from './routing/hosts/ingress-hosts.ts'

/**
 * Returns the translation with the Gateways' ports, streams, backends and problems added. The listeners and hostnames
 * that `ownership` rejects are removed first.
 *
 * @param slicesOf - looks up the EndpointSlices of a Service
 */
export function withGateways<T extends WithProblems<Model>>(
  translation: T,
  gateways: ParsedGateways,
  ownership: HostOwnershipDecision,
  { context, ingressReader }: Pick<TranslationBase, 'context' | 'ingressReader'>,
  slicesOf: EndpointSliceLookup,
): T {
  const { options } = context
  if (options.gateway === undefined) return translation
  const { value: model } = translation
  const restrictedResolution = applyOwnership(gateways, ownership, { context, ingressReader }, model)
  // Collects the certificates, files, backends and filter values that the ports and their routes need.
  const resources = new GatewayResourceCollector(context, ingressReader, model)
  const ports = buildGatewayHttpPorts(restrictedResolution.gateways, context, options.gateway, resources)
  for (const route of new Set(ports.flatMap(({ listeners }) => listeners).flatMap(({ routes }) => routes)))
    resources.addRoute(route, gateways.extensionRefCache)
  const { features, loadedObjects } = resources
  const backends = [...resources.backends.values()].map((backend) => withCurrentEndpoints(backend, context, slicesOf))
  const resolution = addRouteConditions(restrictedResolution, ports, features, model)

  const routesOf = ({ routes }: ResolvedListener): readonly ResolvedRoute[] => routes
  const isIngressHost = (name: string): boolean => hasIngressHost(model, name)
  const streams = buildGatewayStreams(
    restrictedResolution.gateways,
    { context, ingressReader },
    slicesOf,
    routesOf,
    (secret) => {
      resources.addKeyPairFile(secret)
      return resources.addCertificate(secret)
    },
  )
  resources.files.push(...streams.flatMap(backendCaFilesOf))
  const passthrough = buildGatewayPassthroughs(
    restrictedResolution.gateways,
    { context, ingressReader },
    slicesOf,
    routesOf,
    isIngressHost,
  )

  // `denied` is set if an access restriction in the controller's ConfigMap cannot be applied, and gives the reason.
  // `ingressReader({})` finds it by reading an empty Ingress, for which only the ConfigMap can cause an error.
  const gateway = {
    resolution,
    ports,
    streams,
    passthrough,
    features,
    denied: ingressReader({}).denialReason,
    loaded: [...loadedObjects],
  }
  const value = withGatewayParts(model, gateway, { ...resources, backends })
  const problems = gatewayFaults(value).map((error) => gatewayProblem(error, options.gateway))
  return { ...translation, value, problems: [...translation.problems, ...problems] }
}

/** Returns the resolution without the listeners and route hostnames that `ownership` rejects. */
function applyOwnership(
  { resolution, extensionRefCache, claimants }: ParsedGateways,
  ownership: HostOwnershipDecision,
  { context, ingressReader }: Pick<TranslationBase, 'context' | 'ingressReader'>,
  model: Model,
): GatewayResolution {
  const listenersToRemove = rejectedListeners(ownership.rejectedClaims)
  if (listenersToRemove.length === 0) return withRestrictedRoutes(resolution, claimants, ownership, model)
  // Rejecting a listener changes which routes attach, so the objects are resolved again without it.
  const resolve = createResolverRejecting(listenersToRemove)
  const newResolution = resolve(context.snapshot, buildResolverOptions(context, ingressReader, extensionRefCache))
  return withRestrictedRoutes(newResolution, claimants, ownership, model)
}

/**
 * Adds a condition to each route that has a host which an Ingress serves, that has incompatible access rules, or that
 * is a GRPCRoute and loses to an HTTPRoute with an equally specific match.
 */
function addRouteConditions(
  resolution: GatewayResolution,
  ports: readonly GatewayPort[],
  features: GatewayModel['features'],
  model: Model,
): GatewayResolution {
  const afterHostCheck = withAllShadowedConditions(resolution, ports, model)
  const afterAccessCheck = withAllAccessConflicts(afterHostCheck, ports, features, model.settings)
  return withAllLostTies(afterAccessCheck, ports, features)
}

/**
 * Removes from each route the hostnames that it may not use. Also lets an ACME solver route, such as one that
 * cert-manager creates for an HTTP-01 challenge, answer that challenge on the host of an Ingress. `claimants` are the
 * routes and listeners that share ports with Ingresses, each with the host names that it asks for.
 */
function withRestrictedRoutes(
  resolution: GatewayResolution,
  claimants: ParsedGateways['claimants'],
  { rejectedClaims, foreignHosts }: HostOwnershipDecision,
  model: Model,
): GatewayResolution {
  // If a route in namespace A attaches for a host to a Gateway in namespace B, a solver in B may answer challenges for
  // A's Ingress with that host. Each key records one such attachment.
  const attachments = new Set(claimants.flatMap(attachmentKeys))
  // The valid listeners on the HTTP port that Gateways share with Ingresses.
  const sharedHttpListeners = resolution.gateways
    .flatMap((gateway) => listenersBySocket(gateway).get('http') ?? [])
    .filter(({ fault: error }) => error === undefined)
  // Cached, so that a route is the same object in `routes` and in each of its listeners.
  const restrictRoute = memoizeByIdentity((route: ResolvedRoute) => {
    const key = printRef(route.ref)
    const withoutRejectedHosts = routeWithoutRejectedHosts(route, rejectedClaims.get(key) ?? [])
    // A route without hostnames must not serve the hosts that other namespaces own (`foreignHosts`).
    const restricted = withForeignHosts(withoutRejectedHosts, (namespace) => foreignHosts.get(namespace))
    return withAcmeChallenges(restricted, {
      ingressHosts: indexIngressHosts(model),
      hasAttachment: (attachment) => attachments.has(attachment),
      listenerHostnames: () =>
        sharedHttpListeners
          .filter(({ routes }) => routes.some(({ ref }) => printRef(ref) === key))
          .map(({ hostname }) => hostname),
    })
  })
  return {
    ...resolution,
    routes: resolution.routes.map(restrictRoute),
    gateways: resolution.gateways.map((gateway) => ({
      ...gateway,
      listeners: gateway.listeners.map((listener) => ({ ...listener, routes: listener.routes.map(restrictRoute) })),
    })),
  }
}
