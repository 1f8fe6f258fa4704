// Ranks how closely an Ingress class or Gateway matches a host, so that `explain` can choose among them. The lowest
// rank wins. A route is of the *wrong kind* if it does not fit the port, like a TLSRoute for an HTTPS listener.
//
//   0    a rule or route for the exact host
//   1    a wildcard
//   1.5  a listener for the exact host without a route, or a route of the wrong kind for the exact host
//   2    a rule or route for any host, or a TCP or UDP listener
//   2.5  a route of the wrong kind with a wildcard
//   3.5  a route of the wrong kind for any host
//   4    no match

import { anyHostname, coveringHostnames } from '@kubewire/kube-model/gateway'
import type { ParentGateway } from '../gateway/gateway-checks.ts'
import { type ListenerMatch, routesForHost } from '../gateway/gateway-listeners.ts'
import { isHttp, type WebRequest } from './web-request.ts'

export const exactHostRank = 0

export const wildcardRank = 1

/** The rank of a listener for the exact host that has no route for it. */
const listenerOnlyRank = 1.5

export const anyHostRank = 2

/** Added to the rank of a route of the wrong kind. */
const wrongKindPenalty = 1.5

/** The rank of a Gateway that does not serve the host. It gets only connections that are sent to its own address. */
export const unmatchedRank = 4

/** Returns the lowest rank that one of the Gateway's routes or listeners has for the host. */
export function rankGatewayForHost(
  parent: ParentGateway,
  { trafficKind, listener }: ListenerMatch,
  request: WebRequest,
): number {
  if (trafficKind === undefined && !isHttp(request)) return unmatchedRank
  const { host, protocol: transport } = request
  const matchingHostnames = coveringHostnames(host)
  const listenerHostnames = parent.gateway.listeners
    .map(({ hostname }) => hostname)
    .filter((one) => matchingHostnames.includes(one))
  const rankOfHostname = (hostname: string): number => {
    if (hostname === host) return exactHostRank
    return hostname === anyHostname ? anyHostRank : wildcardRank
  }
  // The best rank among the routes of these kinds, or `Infinity` if none matches the host.
  const rankBy = (...kinds: string[]): number => {
    const routeHostnames = routesForHost(parent, host, kinds).flatMap(({ hostnames }) =>
      hostnames.filter((one) => matchingHostnames.includes(one)),
    )
    // A route without hostnames inherits those of the listeners.
    const effectiveHostnames = routeHostnames.includes(anyHostname)
      ? [...routeHostnames, ...listenerHostnames]
      : routeHostnames
    return Math.min(...effectiveHostnames.map(rankOfHostname))
  }
  const httpRank = rankBy('HTTPRoute', 'GRPCRoute')
  const tlsRank = rankBy('TLSRoute')
  const listenerRank = listenerHostnames.includes(host) ? listenerOnlyRank : unmatchedRank
  // A TCP or UDP listener accepts any name that resolves to the Gateway.
  if (listener?.object.protocol === transport) return Math.min(httpRank, tlsRank, listenerRank, anyHostRank)
  if (trafficKind === 'streams') return Math.min(tlsRank, httpRank + wrongKindPenalty, listenerRank)
  return Math.min(httpRank, tlsRank + wrongKindPenalty, listenerRank)
}
