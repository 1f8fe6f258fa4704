// Decides whether the admission webhook accepts an HTTPRoute or GRPCRoute. A route is rejected only if it is too large
// or uses a hostname that it may not use. Every other error is reported in the route's status.

import type { GatewayRoute, GatewaySnapshot } from '@kubewire/kube-model/gateway'
import { readHostClaimants, translateCluster } from '../../generate/translate-cluster.ts'
import type { HostClaimant } from '../../read/claims/claims.ts'
import type { ControllerOptions } from '../../read/flags/controller-options.ts'
import { collectionOf } from '../quarantine/collection-of.ts'
import type { Admission } from './admit-ingress.ts'

/**
 * Decides whether `route` may be created, or may replace the route of the same name. `route.kind` must be set.
 *
 * @param ownershipError - returns why the route may not use its hostnames, or `undefined` if it may. It is called only
 * with `--host-ownership`, under which a hostname belongs to the namespace that used it first.
 */
export function admitRoute(
  snapshot: GatewaySnapshot,
  route: GatewayRoute,
  options: Partial<ControllerOptions>,
  ownershipError: (claimant: HostClaimant) => string | undefined = () => undefined,
): Admission {
  const none = collectionOf<never>([])
  const isBeingDeleted = Boolean(route.metadata?.deletionTimestamp)
  const onlyRoute: GatewaySnapshot['httpRoutes'] = isBeingDeleted ? none : collectionOf([route])
  // Translate a copy of the cluster in which this is the only route, and which has no Ingresses or EndpointSlices. A
  // route that is being deleted is omitted too, so it is always allowed.
  const routeSnapshot: GatewaySnapshot = {
    ...snapshot,
    ingresses: none,
    endpointSlices: none,
    httpRoutes: route.kind === 'HTTPRoute' ? onlyRoute : none,
    grpcRoutes: route.kind === 'GRPCRoute' ? onlyRoute : none,
    tlsRoutes: none,
    tcpRoutes: none,
    udpRoutes: none,
  }
  const { problems } = translateCluster(routeSnapshot, options)
  let message = problems.find(({ object, reason }) => object.kind === route.kind && reason === 'TooLarge')?.message
  if (message === undefined && options.hostOwnership) {
    // A claimant is an object together with the hostnames that it wants to use. Gateways are claimants too, so select
    // the route by its kind.
    const claimants = readHostClaimants(routeSnapshot, options).filter(({ ref }) => ref.kind === route.kind)
    message = claimants.map(ownershipError).find(Boolean)
  }
  // `configBytes` is the size of the nginx.conf that was checked. None is rendered for a route.
  return { isAllowed: message === undefined, message: message ?? '', warnings: [], configBytes: 0 }
}
