// Decides whether the admission webhook accepts an HTTPRoute or GRPCRoute. A route is rejected only if it is too large
// or uses a hostname that it may not use. Every other error is reported in the route's status.

import type { GatewayRoute, GatewaySnapshot } from '@kubewire/kube-model/gateway'
import { claimantsOf, translateCluster } from '../../generate/translate-cluster.ts'
import type { Claimant } from '../../read/claims/claims.ts'
import type { ControllerOptions } from '../../read/flags/controller-options.ts'
import { collectionOf } from '../quarantine/collection-of.ts'
import type { Admission } from './admit-ingress.ts'

/**
 * Decides whether `route` may be created, or may replace the route of the same name. `route.kind` must be set.
 *
 * @param ownershipError - called with `--host-ownership`; returns why the route may not use its hostnames, or `undefined`
 * if it may
 */
export function admitRoute(
  snapshot: GatewaySnapshot,
  route: GatewayRoute,
  options: Partial<ControllerOptions>,
  ownershipError: (claimant: Claimant) => string | undefined = () => undefined,
): Admission {
  const none = collectionOf<never>([])
  const routeIfOfKind = (kind: string): GatewaySnapshot['httpRoutes'] & object =>
    route.kind === kind && !route.metadata?.deletionTimestamp ? collectionOf([route]) : none
  // Translate the cluster with this as its only route, and without Ingresses.
  const routeSnapshot: GatewaySnapshot = {
    ...snapshot,
    ingresses: none,
    endpointSlices: none,
    httpRoutes: routeIfOfKind('HTTPRoute'),
    grpcRoutes: routeIfOfKind('GRPCRoute'),
    ...{ tlsRoutes: none, tcpRoutes: none, udpRoutes: none },
  }
  const { problems } = translateCluster(routeSnapshot, options)
  const message =
    problems.find(({ object, reason }) => object.kind === route.kind && reason === 'TooLarge')?.message ??
    (options.hostOwnership
      ? claimantsOf(routeSnapshot, options)
          .filter(({ ref }) => ref.kind === route.kind)
          .map(ownershipError)
          .find(Boolean)
      : undefined)
  return { isAllowed: message === undefined, message: message ?? '', warnings: [], configBytes: 0 }
}
