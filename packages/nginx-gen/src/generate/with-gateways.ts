// Adds the Gateway API objects to a translation of Ingresses (the model from which nginx.conf is rendered, and the
// problems found). It also adds the route conditions that depend on nginx's routing, such as a host that an Ingress
// already serves. This is the last step of `translateCluster`.
//
// A *resolution* is the set of Gateways and routes, with each route attached to its listeners and with their
// conditions. Gateways may share the IP address and ports on which Ingresses are served. There, *host ownership* gives
// each host name to one namespace, and rejects the listeners and route hostnames of others.

import { printRef, type WithProblems } from '@kubewire/kube-model'
import type { GatewayResolution, ResolvedListener, ResolvedRoute } from '@kubewire/kube-model/gateway'
import { createResolverWithout } from '@kubewire/kube-model/internal/gateway'
import type { Ownership } from '../read/claims/ownership.ts'
import { rejectedListeners, routeWithout, withForeignHosts } from '../read/claims/without-claims.ts'
import type { Model } from '../read/model/model.ts'
import { oncePerObject } from '../read/model/once-per-object.ts'
import { withEndpoints } from '../read/translate/backends.ts'
import type { SlicesOf } from '../read/translate/endpoints.ts'
import { type ParsedGateways, Resources, resolveOptions, withGatewayParts } from '../read/translate/gateway.ts'
import { gatewayPorts, listenersBySocket } from '../read/translate/gateway-ports.ts'
import { gatewayPassthrough, gatewayStreams } from '../read/translate/gateway-streams.ts'
import type { TranslationBase } from '../read/translate/model-parts.ts'
import {
  gatewayFaults,
  gatewayProblem,
  hasIngressHost,
  ingressHosts,
  withAllAccessConflicts,
  withShadowedHosts,
} from './routing/gateway-problems.ts'
import { withAllLostTies } from './routing/grpc-ties.ts'
import { attachmentKeys, withChallenges } from './routing/solver-routes.ts'

/**
 * Returns the translation with the Gateways' ports, streams, backends and problems added. The listeners and hostnames
 * that `ownership` rejects are removed first.
 *
 * `extensions` caches the parsed ExtensionRef filters, `reader` parses the annotations of an Ingress, and `slicesOf`
 * looks up the EndpointSlices of a Service.
 */
export function withGateways<T extends WithProblems<Model>>(
  translation: T,
  { resolution: initialResolution, extensions, claimants }: ParsedGateways,
  ownership: Ownership,
  { context, reader }: Pick<TranslationBase, 'context' | 'reader'>,
  slicesOf: SlicesOf,
): T {
  const { snapshot, options } = context
  if (options.gateway === undefined) return translation
  const { value: model } = translation
  const lostListeners = rejectedListeners(ownership.rejected)
  // Rejecting a listener changes which routes attach, so the objects are then resolved again without it.
  const withoutLostListeners =
    lostListeners.length === 0
      ? initialResolution
      : createResolverWithout(lostListeners)(snapshot, resolveOptions(context, reader, extensions))
  const resolved = withRestrictedRoutes(withoutLostListeners, claimants, ownership, model)
  // Collects the certificates, files, backends and filter values that the ports and their routes need.
  const resources = new Resources(context, reader, model)
  const ports = gatewayPorts(resolved.gateways, snapshot, options.gateway, resources)
  for (const route of new Set(ports.flatMap(({ listeners }) => listeners).flatMap(({ routes }) => routes)))
    resources.addRoute(route, extensions)
  const { features, loaded } = resources
  const backends = [...resources.backends.values()].map((backend) => withEndpoints(backend, context, slicesOf))
  // Adds a condition to each route that has a host which an Ingress serves, that has incompatible access rules, or
  // that is a GRPCRoute and loses to an HTTPRoute with an equally specific match.
  const withHostConflicts = withShadowedHosts(resolved, ports, model)
  const withAccessConflicts = withAllAccessConflicts(withHostConflicts, ports, features, model.settings)
  const resolution = withAllLostTies(withAccessConflicts, ports, features)

  const routesOf = ({ routes }: ResolvedListener): readonly ResolvedRoute[] => routes
  const isIngressHost = (name: string): boolean => hasIngressHost(model, name)
  const streams = gatewayStreams(resolved.gateways, { context, reader }, slicesOf, routesOf)
  const passthrough = gatewayPassthrough(resolved.gateways, { context, reader }, slicesOf, routesOf, isIngressHost)

  // `denied` is set if an access restriction in the controller's ConfigMap cannot be applied, and gives the reason.
  // `reader({})` finds it by reading an empty Ingress, for which only the ConfigMap can cause an error.
  const gateway = { resolution, ports, streams, passthrough, features, denied: reader({}).denied, loaded: [...loaded] }
  const value = withGatewayParts(model, gateway, { ...resources, backends })
  const problems = gatewayFaults(value).map((error) => gatewayProblem(error, options.gateway))
  return { ...translation, value, problems: [...translation.problems, ...problems] }
}

/**
 * Removes from each route the hostnames that it may not use. Also lets an ACME solver route, such as one that
 * cert-manager creates for an HTTP-01 challenge, answer that challenge on the host of an Ingress. `claimants` are the
 * routes and listeners that share ports with Ingresses, each with the host names that it asks for.
 */
function withRestrictedRoutes(
  resolution: GatewayResolution,
  claimants: ParsedGateways['claimants'],
  { rejected, foreignHosts }: Ownership,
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
  const restrictRoute = oncePerObject((route: ResolvedRoute) => {
    const key = printRef(route.ref)
    const withoutRejectedHosts = routeWithout(route, rejected.get(key) ?? [])
    // A route without hostnames must not serve the hosts that other namespaces own (`foreignHosts`).
    const restricted = withForeignHosts(withoutRejectedHosts, (namespace) => foreignHosts.get(namespace))
    return withChallenges(restricted, {
      hosts: ingressHosts(model),
      isAttached: (attachment) => attachments.has(attachment),
      listeners: () =>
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
