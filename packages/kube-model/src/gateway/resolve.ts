// The entry point of the Gateway API resolver. It resolves Gateways and listeners, attaches routes to them, and
// computes all status conditions. It is independent of the data plane, whose capabilities are passed as options.
//
// 1. Resolve the "parents", the objects that routes attach to: Gateways and their ListenerSets.
// 2. Resolve each route, and attach it to the listeners of its parents.
// 3. Protect hosts across namespaces. Where Gateways share an address and port, a newer listener with a more specific
//    hostname could take requests from an older route. Reject each such listener, by resolving the parents again with
//    these rejections known.
// 4. Compute what depends on the final listeners: route conditions, and the ancestors of each BackendTLSPolicy.

import { deepEqual } from '../deep-equal.ts'
import { printRef } from '../objects/meta.ts'
import { type GatewaySnapshot, gatewayKinds } from '../snapshot.ts'
import { resolveClassesAndGateways } from './gateways.ts'
import { type AttachableListener, indexListenersByParent, withAttachedRoutes } from './parent-listeners.ts'
import type { ListenerRejection } from './references.ts'
import type { GatewayResolution, ResolvedPolicy, ResolvedRoute, ResolveOptions } from './resolution.ts'
import { type AttachedRoute, type RouteResolverContext, resolveRoute, routeServices } from './route.ts'
import { routeKinds } from './route-kinds.ts'
import { wellFormed } from './schema.ts'
import { findListenerRejections, withShadowedByGateway } from './shared-hosts.ts'
import { type BackendTlsPolicyIndex, policiesWithAncestors, resolveTlsPolicies } from './tls-policies.ts'

/** A function like `resolveGateways` that reuses unchanged results between calls. */
export type GatewayResolver = (snapshot: GatewaySnapshot, options: ResolveOptions) => GatewayResolution

/**
 * Resolves the Gateway API objects of one controller: which routes attach to which listeners, with which backends and
 * conditions. An invalid object gets error conditions and does not affect the others. Objects that are too
 * malformed to be read (`Malformed` in `gatewaySchemaFaults`) are ignored.
 *
 * @example
 * const { routes } = resolveGateways(snapshotOf(objects), { controllerName: 'example.org/gateway' })
 */
export function resolveGateways(snapshot: GatewaySnapshot, options: ResolveOptions): GatewayResolution {
  return createGatewayResolver()(snapshot, options)
}

/**
 * Creates a resolver that returns the identical `rules` array for a route as long as its resolved rules are unchanged,
 * so that callers can cache by identity. For a single snapshot, use `resolveGateways`.
 */
export function createGatewayResolver(): GatewayResolver {
  return createResolverRejecting([])
}

/**
 * Like `createGatewayResolver`, for a caller that has found hostname conflicts of its own. The listeners in
 * `extraRejections` are rejected in step 3 as well, and so remain in the result with an error condition.
 */
export function createResolverRejecting(extraRejections: readonly ListenerRejection[]): GatewayResolver {
  let previousRules = new Map<string, ResolvedRoute['rules']>()
  // Reuses the previous call's `rules` array if the route's rules are unchanged.
  const withPreviousRules = ({ route, listeners }: AttachedRoute): AttachedRoute => {
    const rules = previousRules.get(printRef(route.ref))
    return { listeners, route: rules !== undefined && deepEqual(rules, route.rules) ? { ...route, rules } : route }
  }
  return (snapshot, options) => {
    const context = buildRouteResolverContext(snapshot, options)
    // Steps 1 and 2.
    const firstPass = resolveClassesAndGateways(context)
    const byParent = indexListenersByParent(firstPass.gateways)
    const attached = resolveRoutes(context, (parent) => byParent.get(parent)).map(withPreviousRules)
    previousRules = new Map(attached.map(({ route }) => [printRef(route.ref), route.rules]))
    return completeResolution(context, firstPass, attached, extraRejections)
  }
}

/** Runs steps 3 and 4 on the results of step 1 (`firstPass`) and step 2 (`attached`). */
function completeResolution(
  context: RouteResolverContext,
  firstPass: Pick<GatewayResolution, 'classes' | 'gateways'>,
  attached: readonly AttachedRoute[],
  extraRejections: readonly ListenerRejection[],
): GatewayResolution {
  // Step 3: the rejections depend on the attached routes, so the first pass could not know them.
  const rejectionsByListener = Map.groupBy(
    [...attached.flatMap(findListenerRejections), ...extraRejections],
    ({ listenerId }) => listenerId,
  )
  const { classes, gateways } =
    rejectionsByListener.size === 0
      ? firstPass
      : resolveClassesAndGateways({ ...context, listenerRejectionsOf: (id) => rejectionsByListener.get(id) ?? [] })
  // Step 4. A listener has the same `id` in both passes, so the attachments of the first pass still apply.
  const attachments = attached.flatMap(({ route, listeners }) => listeners.map((listener) => ({ route, listener })))
  const byListener = Map.groupBy(attachments, ({ listener }) => listener.id)
  return {
    classes,
    gateways: withAttachedRoutes(gateways, (id) => byListener.get(id)?.map(({ route }) => route) ?? []),
    routes: markShadowedRoutes(attached, gateways),
    policies: resolvePolicies(context.tlsPolicies, gateways, attachments),
  }
}

/** Resolves the well-formed routes of every kind in the watched namespaces. */
function resolveRoutes(
  context: RouteResolverContext,
  listenersOf: (parent: string) => readonly AttachableListener[] | undefined,
): readonly AttachedRoute[] {
  const { snapshot, options } = context
  return routeKinds.flatMap((kind) =>
    wellFormed(kind, snapshot[gatewayKinds[kind]])
      .filter(({ metadata }) => options.watches?.(metadata?.namespace ?? '') ?? true)
      .map((object) => resolveRoute(context, kind, object, listenersOf)),
  )
}

/** Adds a condition to each route for whose hosts a Gateway in another namespace receives the requests. */
function markShadowedRoutes(
  attached: readonly AttachedRoute[],
  finalGateways: GatewayResolution['gateways'],
): readonly ResolvedRoute[] {
  const allListeners = [...indexListenersByParent(finalGateways).values()].flat()
  const listenersById = new Map(allListeners.map((listener) => [listener.id, listener]))
  return attached.map(({ route, listeners }) => {
    const finalListeners = listeners.flatMap(({ id }) => listenersById.get(id) ?? [])
    return withShadowedByGateway(route, finalListeners)
  })
}

/** Finds the ancestors of each BackendTLSPolicy: the Gateways with a route to one of its target Services. */
function resolvePolicies(
  policies: BackendTlsPolicyIndex,
  gateways: GatewayResolution['gateways'],
  attachments: readonly { readonly route: ResolvedRoute; readonly listener: AttachableListener }[],
): readonly ResolvedPolicy[] {
  if (policies.resolvedPolicies.length === 0) return []
  const uses = attachments.flatMap(({ route, listener }) =>
    routeServices(route.object).map((service) => ({ service, gateway: listener.gateway })),
  )
  const usesByService = Map.groupBy(uses, ({ service }) => `${service.namespace}/${service.name}`)
  const gatewayRefs = gateways.map(({ ref }) => ref)
  return policiesWithAncestors(
    policies,
    gatewayRefs,
    (service) => usesByService.get(service)?.map(({ gateway }) => gateway) ?? [],
  )
}

/** Returns the context for resolving routes: the objects, the options, and indexes of the grants and policies. */
export function buildRouteResolverContext(snapshot: GatewaySnapshot, options: ResolveOptions): RouteResolverContext {
  const grantsByNamespace = Map.groupBy(
    wellFormed('ReferenceGrant', snapshot.referenceGrants),
    ({ metadata }) => metadata?.namespace,
  )
  // No listener rejections are known before the routes are attached.
  const context = { snapshot, options, grantsByNamespace, listenerRejectionsOf: () => [] }
  return { ...context, tlsPolicies: resolveTlsPolicies(context) }
}
