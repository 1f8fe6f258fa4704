// The individual steps of `resolveGateways`, for a controller that reruns only those that a change affects. These
// exports are internal and may change in any release.

export { shadowedByHttpRouteType } from './conditions.ts'
export { filterMayRestrictAccess } from './filters.ts'
export { resolveClassesAndGateways } from './gateways.ts'
export { perGatewaySocket } from './listeners.ts'
export {
  type AttachableListener,
  indexListenersByParent,
  listenerId,
  listenersIncludingWaiting,
  withAttachedRoutes,
} from './parent-listeners.ts'
export { checkReferenceGrant, findCaBundle, type ListenerRejection } from './references.ts'
export { buildRouteResolverContext, createResolverRejecting } from './resolve.ts'
export { type AttachedRoute, type RouteResolverContext, resolveRoute } from './route.ts'
export { isStreamListener, isStreamRouteKind, isTerminatingTlsListener, routeKinds } from './route-kinds.ts'
export { specShapeByKind } from './schema.ts'
export { findListenerRejections, withShadowedByGateway } from './shared-hosts.ts'
export { policiesWithAncestors } from './tls-policies.ts'
