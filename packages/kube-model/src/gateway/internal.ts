// The steps of `resolveGateways`, for a controller that repeats only those that a change affects. Nothing here is covered
// by the compatibility promise.

export { resolveParents } from './gateways.ts'
export { listenerId, listenersByParent, type ParentListener, withRoutes } from './parent-listeners.ts'
export type { TakenListener } from './references.ts'
export { routeScope, withAncestors } from './resolve.ts'
export { type AttachedRoute, type RouteScope, resolveRoute, routeKinds } from './route.ts'
export { takenListeners, withLostHosts } from './shared-hosts.ts'
