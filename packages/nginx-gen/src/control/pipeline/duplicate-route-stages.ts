// Warns of routes whose every match loses to an equal one. The stages run only for matches that several routes have,
// so any other route costs one table entry for each match.

import { type ObjectRef, printRef } from '@kubewire/kube-model'
import {
  duplicateRouteProblems,
  listLosers,
  listMatchKeys,
  type RouteMatchKeys,
} from '../../generate/routing/conflicts/duplicate-routes.ts'
import { byPrecedence } from '../../generate/routing/conflicts/route-precedence.ts'
import type { GatewayStageContext, ServedRoute } from './gateway-tables.ts'

interface LostMatch {
  readonly loser: RouteMatchKeys
  readonly winner: ObjectRef
}

/** Adds the stages. Returns the function to call for each served route. */
export function addDuplicateRouteStages({ graph, outputs }: GatewayStageContext): (served: ServedRoute) => void {
  const routesByMatch = graph.table<RouteMatchKeys>({
    onChange: (key) => {
      if (routesByMatch.getAllUntracked(key).length > 1) matchStage.dirtyKeys.add(key)
    },
  })
  const lossesByRoute = graph.table<LostMatch>({ onChange: (key) => routeStage.dirtyKeys.add(key) })
  const matchStage = graph.stage('equal-matches', (key) => {
    if (routesByMatch.getAllUntracked(key).length < 2) return
    // This read is tracked, so that the cell also runs when only one route is left.
    const contenders = routesByMatch.getAll(key)
    const winner = contenders.reduce((best, next) => (byPrecedence(next.route, best.route) < 0 ? next : best))
    for (const loser of listLosers(winner, contenders))
      lossesByRoute.put(printRef(loser.route.ref), { loser, winner: winner.route.ref })
  })
  const routeStage = graph.stage('duplicate-routes', (key) => {
    const losses = lossesByRoute.getAllUntracked(key)
    const winners = losses.map(({ winner }) => winner)
    if (losses[0] !== undefined) outputs.putDiagnostics(duplicateRouteProblems(losses[0].loser, winners))
  })
  return ({ route, listeners }) => {
    const contender = listMatchKeys(route, listeners)
    for (const key of contender.keys) routesByMatch.put(key, contender)
  }
}
