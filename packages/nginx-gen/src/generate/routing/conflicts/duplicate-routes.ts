// Finds the HTTPRoutes and GRPCRoutes that get no request, because a route of the same kind with higher precedence
// has an equal match for each of theirs. Gateway API has no condition for that, so the routes stay `Accepted`.

import { type ObjectRef, type Problem, printRef } from '@kubewire/kube-model'
import { hostnamesIntersect, type ResolvedMatch, type ResolvedRoute } from '@kubewire/kube-model/gateway'
import { isAcmeSolverRoute } from '../../../read/claims/gateway-claims.ts'
import type { RestrictedRoute } from '../../../read/claims/without-claims.ts'
import { routerPortKey } from '../../../read/model/gateway-keys.ts'
import type { Model } from '../../../read/model/model.ts'
import { rulesKey } from '../gateway-entries/gateway-keys.ts'
import { byPrecedence } from './route-precedence.ts'

/** The `reason` of the problem. */
export const duplicateRouteReason = 'DuplicateMatches'

/** A route with one key for each of its matches on each listener and hostname. Equal matches have equal keys. */
export interface RouteMatchKeys {
  readonly route: RestrictedRoute
  readonly keys: ReadonlySet<string>
}

export function listMatchKeys(
  route: RestrictedRoute,
  listeners: readonly { readonly socket: string; readonly hostname: string }[],
): RouteMatchKeys {
  const keys = new Set<string>()
  for (const { socket, hostname } of listeners) {
    for (const name of route.hostnames) {
      if (!hostnamesIntersect(name, hostname)) continue
      const prefix = `${route.ref.kind} ${rulesKey(socket, hostname, name)}`
      for (const { matches } of route.rules) for (const match of matches) keys.add(`${prefix} ${printMatch(match)}`)
    }
  }
  return { route, keys }
}

function printMatch({ pathType, path, pathSuffix, method, headers, queryParams }: ResolvedMatch): string {
  if ((pathSuffix ?? method) === undefined && headers.length + queryParams.length === 0) return `${pathType} ${path}`
  const [sortedHeaders, sortedParams] = [headers, queryParams].map((list) =>
    list.map(({ name, type = 'Exact', value }) => JSON.stringify([name, type, value])).sort(),
  )
  return JSON.stringify([pathType, path, pathSuffix, method, sortedHeaders, sortedParams])
}

/**
 * Returns the routes that lose a match to `winner`, which has the highest precedence of `contenders`. A winner that may
 * not serve the hosts of other namespaces leaves those to the others.
 */
export function listLosers(winner: RouteMatchKeys, contenders: readonly RouteMatchKeys[]): readonly RouteMatchKeys[] {
  const { ref, foreignHosts = [] } = winner.route
  return contenders.filter(
    (other) => other !== winner && (foreignHosts.length === 0 || other.route.ref.namespace === ref.namespace),
  )
}

/** Returns a warning if the route has lost all its matches. `winners` has an item for each lost match. */
export function duplicateRouteProblems(
  { route, keys }: RouteMatchKeys,
  winners: readonly ObjectRef[],
): readonly Problem[] {
  if (winners.length === 0 || winners.length < keys.size) return []
  // cert-manager can create a challenge's route twice, and deletes the spare one itself.
  if (isAcmeSolverRoute(route)) return []
  const names = [...new Set(winners.map(printRef))].sort()
  const listed = names.length > maxNamedWinners ? [...names.slice(0, maxNamedWinners), 'others'] : names
  return [
    {
      code: 'NGX_GATEWAY',
      severity: 'warning',
      object: route.ref,
      path: 'spec.rules',
      message: `every match loses to an equal one of ${listed.join(' or ')}`,
      fallback: 'the route gets no requests',
      reason: duplicateRouteReason,
    },
  ]
}

const maxNamedWinners = 3

/** Returns the warnings for a whole model. */
export function findDuplicateRoutes({ gateway }: Model): readonly Problem[] {
  const attachments = (gateway?.ports ?? []).flatMap((port) =>
    port.listeners.flatMap(({ hostname, routes }) =>
      routes.map((route) => ({ route, socket: routerPortKey(port), hostname })),
    ),
  )
  const all = [...Map.groupBy(attachments, ({ route }) => printRef(route.ref)).values()]
    .map((listeners) => listMatchKeys(listeners[0]?.route as ResolvedRoute, listeners))
    .sort((a, b) => byPrecedence(a.route, b.route))
  const uses = all.flatMap((contender) => [...contender.keys].map((key) => ({ key, contender })))
  const losses = [...Map.groupBy(uses, ({ key }) => key).values()].flatMap((sameMatch) => {
    const contenders = sameMatch.map(({ contender }) => contender)
    const winner = contenders[0] as RouteMatchKeys
    return listLosers(winner, contenders).map((loser) => ({ loser, winner: winner.route.ref }))
  })
  return [...Map.groupBy(losses, ({ loser }) => loser)].flatMap(([loser, lost]) =>
    duplicateRouteProblems(
      loser,
      lost.map(({ winner }) => winner),
    ),
  )
}
