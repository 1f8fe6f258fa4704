// The individual steps of `resolveGateways`, for a controller that reruns only those that a change affects. These
// exports are internal and may change in any release.

export { lostTieCondition } from './conditions.ts'
export { mayProtect } from './filters.ts'
export { resolveParents } from './gateways.ts'
export { ownSocket } from './listeners.ts'
export {
  listenerId,
  listenersByParent,
  type ParentListener,
  withRoutes,
  withWaitingListeners,
} from './parent-listeners.ts'
export { checkReferenceGrant, type TakenListener } from './references.ts'
export { createResolverWithout, routeScope, withAncestors } from './resolve.ts'
export { type AttachedRoute, type RouteScope, resolveRoute } from './route.ts'
export { isStreamKind, isStreamListener, routeKinds } from './route-kinds.ts'
export { takenListeners, withLostHosts } from './shared-hosts.ts'
