// Sorts Gateway API routes by precedence: by kind, then oldest first, then by namespace and name.

import { compareText, creationTimeMs, keyOf } from '@kubewire/kube-model'
import type { ResolvedRoute } from '@kubewire/kube-model/gateway'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { routeKinds } from '@kubewire/kube-model/internal/gateway'

/** The sort key of a route. */
export interface RouteRank {
  /** The position of the route's kind in the order HTTPRoute, GRPCRoute, TLSRoute, TCPRoute, UDPRoute. */
  readonly kind: number
  readonly createdMs: number
  /** The route's `namespace/name`. */
  readonly key: string
}

/** Returns the sort key of a route. The result is cached for each `ResolvedRoute` object. */
export const rankOf: (route: ResolvedRoute) => RouteRank = memoizeByIdentity(({ ref, object }: ResolvedRoute) => ({
  kind: (routeKinds as readonly string[]).indexOf(ref.kind),
  // A route without a creation time counts as the newest.
  createdMs: creationTimeMs(object) ?? Number.MAX_VALUE,
  key: keyOf(object),
}))

/** Compares two sort keys. The result is negative if `a` takes precedence. */
export function byRank(a: RouteRank, b: RouteRank): number {
  return a.kind - b.kind || a.createdMs - b.createdMs || compareText(a.key, b.key)
}

/** Compares two routes. The result is negative if `a` takes precedence. */
export function byPrecedence(a: ResolvedRoute, b: ResolvedRoute): number {
  return byRank(rankOf(a), rankOf(b))
}
