// The order in which the Gateway API stages merge routes: by kind, then oldest first, then by namespace and name.

import { compareText, creationTimeMs, keyOf } from '@kubewire/kube-model'
import type { ResolvedRoute } from '@kubewire/kube-model/gateway'
import { routeKinds } from '@kubewire/kube-model/internal/gateway'
import { oncePerObject } from '../../read/model/once-per-object.ts'

/** The sort key of a route. */
export interface RouteRank {
  /** The position of the route's kind in `routeKinds`, which begins with HTTPRoute. */
  readonly kind: number
  readonly createdMs: number
  /** The route's `namespace/name`. */
  readonly key: string
}

export const rankOf: (route: ResolvedRoute) => RouteRank = oncePerObject(({ ref, object }: ResolvedRoute) => ({
  kind: (routeKinds as readonly string[]).indexOf(ref.kind),
  // A route without a creation time counts as the newest.
  createdMs: creationTimeMs(object) ?? Number.MAX_VALUE,
  key: keyOf(object),
}))

export function byRank(a: RouteRank, b: RouteRank): number {
  return a.kind - b.kind || a.createdMs - b.createdMs || compareText(a.key, b.key)
}

export function byPrecedence(a: ResolvedRoute, b: ResolvedRoute): number {
  return byRank(rankOf(a), rankOf(b))
}
