// Stores each Gateway API route with its final status conditions in `tables.routesWithStatus`, and reports the route's
// errors.
//
// The controller computes incrementally, with a `graph` of tables and stages. A stage is a function that runs for one
// key, and runs again when a table entry that it has read changes. GRPCRoutes need a stage of their own, `grpc-ties`,
// because their status depends on the HTTPRoutes with the same hostname.

import { type ResolvedRoute, resolutionFaults } from '@kubewire/kube-model/gateway'
import { competingMatchesOf, withLostTies } from '../../generate/routing/conflicts/grpc-tie-status.ts'
import { byPrecedence } from '../../generate/routing/conflicts/route-precedence.ts'
import { emptyResolution, type GatewayStageContext, reportGatewayErrors, type ServedRoute } from './gateway-tables.ts'

/** Adds the stage. Returns the function to call for each route once its other status conditions are known. */
export function addRouteStatusStage(parts: GatewayStageContext): (key: string, served: ServedRoute) => void {
  const { graph, tables } = parts
  const grpcRoutes = graph.table<ServedRoute>({ onChange: (key) => tieStage.dirtyKeys.add(key) })
  const httpRoutesByHostname = graph.table<ServedRoute>()
  const publish = (key: string, route: ResolvedRoute): void => {
    tables.routesWithStatus.put(key, route)
    // `resolutionFaults` lists the errors in a whole set of Gateway API objects, so pass a set with only this route.
    reportGatewayErrors(parts, resolutionFaults({ ...emptyResolution, routes: [route] }))
  }
  // A GRPCRoute and an HTTPRoute tie if both match a call with equal precedence. If the HTTPRoute wins such a tie, this
  // stage adds a `MatchConflict` condition to the GRPCRoute (`withLostTies`).
  const tieStage = graph.stage('grpc-ties', (key) => {
    // The read needs no tracking, because the table's `onChange` already schedules this stage.
    const [served] = grpcRoutes.getAllUntracked(key)
    if (served === undefined) return
    const listeners = served.listeners.map(({ id, ref, hostname }) => {
      // Returns the matches of this listener's HTTPRoutes for a hostname, which compete with those of the GRPCRoute.
      const competingMatches = (name: string): ReturnType<typeof competingMatchesOf> =>
        httpRoutesByHostname
          .getAll(name)
          .filter(({ listeners }) => listeners.some((listener) => listener.id === id))
          .sort((a, b) => byPrecedence(a.route, b.route))
          .flatMap(({ route, features }) => competingMatchesOf(route, features))
      return { ref, hostname, competingMatches }
    })
    publish(key, withLostTies(served.route, listeners))
  })
  return (key, served) => {
    const { route } = served
    if (route.ref.kind === 'GRPCRoute') grpcRoutes.put(key, served)
    else publish(key, route)
    if (route.ref.kind === 'HTTPRoute') for (const name of route.hostnames) httpRoutesByHostname.put(name, served)
  }
}
