// Decides which Ingress hosts are *routed* (Lua looks them up in a routing table in shared memory), and which keep a
// server block in nginx.conf. An *ACME solver* is an Ingress with only ACME challenge paths.

import { createOverlapTest, ingressHostPattern } from '../../../read/claims/name-pattern.ts'
import type { Model } from '../../../read/model/model.ts'
import type { Server } from '../../../read/model/server.ts'
import { acmeSolverPaths } from '../acme/solver-paths.ts'
import { hasCatchAllIngress } from '../gateway-conf/gateway-servers.ts'
import { whyNoGateways } from '../gateway-conf/gateway-snippets.ts'
import type { RoutingContext } from '../routing.ts'
import { namesWithoutServer, serverBlockPatterns } from './listed-names.ts'
import { type HostPlan, whyNoRouter } from './plan-hosts.ts'

/** Decides for each server whether it is `routed`, or is `static` and keeps its server block. */
export function planHosts({ render: { model }, inspectServer }: RoutingContext): readonly HostPlan[] {
  const noRouterReason = whyNoRouter(model)
  // Even if Ingress hosts cannot be routed in general, the hosts of some ACME solvers must be.
  const solvers = new Set(noRouterReason === undefined ? [] : solversOnRouteHosts(model))
  return model.servers.map((server): HostPlan => {
    const globalReason = solvers.has(server) ? undefined : noRouterReason
    const reason = globalReason ?? inspectServer(server).whyServerBlock
    return reason === undefined ? { host: server.host, kind: 'routed' } : { host: server.host, kind: 'static', reason }
  })
}

/**
 * Returns the servers that have only ACME challenge paths and whose other paths belong to a Gateway API route. They
 * must be routed, because a server block would take all paths of the host.
 */
function solversOnRouteHosts(model: Model): readonly Server[] {
  if (whyNoGateways(model) !== undefined) return []
  const names = namesWithoutServer(model)
  const isRouteHost = createOverlapTest(names)
  // A route without hostnames (pattern `unclaimed`) gets the requests for every host that nothing else names.
  const hasHostlessRoute = !hasCatchAllIngress(model) && names.some(({ match }) => match === 'unclaimed')
  // Skip a host that a wildcard Ingress host (pattern `one-label`, such as `*.example.org`) covers. Its other paths
  // belong to that Ingress, which takes precedence over a route.
  const isUnderWildcardHost = createOverlapTest(
    serverBlockPatterns(model.servers).filter(({ match }) => match === 'one-label'),
  )
  return model.servers.filter((server) => {
    if (acmeSolverPaths(server) === undefined) return false
    const name = ingressHostPattern(server.host)
    const hasRoute = hasHostlessRoute || isRouteHost(name)
    return hasRoute && !isUnderWildcardHost(name)
  })
}
