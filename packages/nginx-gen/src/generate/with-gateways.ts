// Adds the Gateway API objects to a translation of Ingresses, as the last step of `translateCluster`. It also adds the
// route conditions that depend on nginx's routing, such as a host that an Ingress already serves.
//
// A *resolution* is the set of Gateways and routes, with each route attached to its listeners and with their
// conditions. `extensions` caches the parsed ExtensionRef filters. `reader` parses the annotations of an
// Ingress, and `slicesOf` looks up the EndpointSlices of a Service.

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
 * Returns the translation with the Gateways' ports, streams, backends and problems added. Listeners and hostnames are
 * removed first if host ownership (the rule that a host name belongs to one namespace) rejects them.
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
  const unrestricted =
    lostListeners.length === 0
      ? initialResolution
      : createResolverWithout(lostListeners)(snapshot, resolveOptions(context, reader, extensions))
  const resolved = withRestrictedRoutes(unrestricted, claimants, ownership, model)
  // Collects the certificates, files, backends and filter values that the ports and their routes need.
  const resources = new Resources(context, reader, model)
  const ports = gatewayPorts(resolved.gateways, snapshot, options.gateway, resources)
  for (const route of new Set(ports.flatMap(({ listeners }) => listeners).flatMap(({ routes }) => routes)))
    resources.addRoute(route, extensions)
  const { features, loaded } = resources
  const backends = [...resources.backends.values()].map((backend) => withEndpoints(backend, context, slicesOf))
  // Adds the route conditions: hosts that an Ingress serves, incompatible access rules, and ties that a GRPCRoute
  // loses.
  const withHostConflicts = withShadowedHosts(resolved, ports, model)
  const withAccessConflicts = withAllAccessConflicts(withHostConflicts, ports, features, model.settings)
  const resolution = withAllLostTies(withAccessConflicts, ports, features)

  const routesOf = ({ routes }: ResolvedListener): readonly ResolvedRoute[] => routes
  const isIngressHost = (name: string): boolean => hasIngressHost(model, name)
  const streams = gatewayStreams(resolved.gateways, { context, reader }, slicesOf, routesOf)
  const passthrough = gatewayPassthrough(resolved.gateways, { context, reader }, slicesOf, routesOf, isIngressHost)

  // If an access restriction in the ConfigMap cannot be applied, `denied` is the reason. `reader({})` gets it by
  // reading an empty Ingress, which cannot have an error of its own.
  const gateway = { resolution, ports, streams, passthrough, features, denied: reader({}).denied, loaded: [...loaded] }
  const value = withGatewayParts(model, gateway, { ...resources, backends })
  const problems = gatewayFaults(value).map((error) => gatewayProblem(error, options.gateway))
  return { ...translation, value, problems: [...translation.problems, ...problems] }
}

/**
 * Removes from each route the hostnames that it may not use, and lets ACME solver routes answer challenges for hosts of
 * Ingresses. `claimants` are the routes and listeners that claim host names on the address of the Ingresses.
 */
function withRestrictedRoutes(
  resolution: GatewayResolution,
  claimants: ParsedGateways['claimants'],
  { rejected, foreignHosts }: Ownership,
  model: Model,
): GatewayResolution {
  // The hosts for which a route attaches to a Gateway of another namespace. An ACME solver in that namespace may answer
  // challenges for those hosts.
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
