// The rules that decide which Gateway listener receives a simulated request, if any.
//
// A Gateway either has its own address, or uses the "shared address" on which the controller serves Ingresses, and
// competes with them for requests. A port on the shared address has no `localPort`.
//
// A "solver" is an Ingress or route that answers ACME HTTP-01 challenges.

import { objectKey } from '@kubewire/kube-model'
import { anyHostname, coveringHostnames, type ResolvedListener } from '@kubewire/kube-model/gateway'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { acmeSolverPaths } from '../generate/routing/acme/solver-paths.ts'
import { challengeSocket } from '../generate/routing/gateway-entries/gateway-keys.ts'
import {
  type GatewayMatch,
  type GatewayRequest,
  matchGateway,
} from '../generate/routing/gateway-entries/gateway-match.ts'
import { hasIngressHost } from '../generate/routing/hosts/ingress-hosts.ts'
import { matchRoute } from '../generate/routing/table/match.ts'
import { lookupIn, type RouteTable } from '../generate/routing/table/table.ts'
import { aliasPatterns, matchesHost } from '../read/claims/name-pattern.ts'
import type { GatewayModel, GatewayPort } from '../read/model/gateway.ts'
import { routerPortKey } from '../read/model/gateway-keys.ts'
import type { Model } from '../read/model/model.ts'
import { catchAllHost } from '../read/model/server.ts'
import type { FullRequest } from './request.ts'

/** Maps each Ingress host that has only ACME challenge paths to those paths, and every other host to `undefined`. */
const solverPathsByHost = memoizeByIdentity(
  ({ servers }: Model) => new Map(servers.map((server) => [server.host, acmeSolverPaths(server)])),
)

/** Reports whether the Ingresses have this host or, if they have only ACME challenge paths on it, this path. */
export function ingressOwnsRequest(model: Model, host: string, uri: string): boolean {
  return hasIngressHost(model, host) || (solverPathsByHost(model).get(host)?.includes(uri) ?? false)
}

/**
 * Reports whether a request on the shared address goes to the Ingresses, even though a Gateway listener covers its
 * host.
 */
export function ingressesTakePrecedence(
  model: Model,
  table: RouteTable,
  request: GatewayRequest & FullRequest,
  { listenerHostname, routeHostnames }: GatewayMatch,
): boolean {
  const { host } = request
  const hasRoutes = routeHostnames.length > 0
  const rejectsUnknown = request.scheme === 'https' && model.settings['ssl-reject-handshake']
  // With `ssl-reject-handshake`, the catch-all server of the Ingresses rejects a name that has no routes.
  if (rejectsUnknown && !hasRoutes) return true
  const isHostNamed = [listenerHostname, ...routeHostnames].some((name) => name !== anyHostname)
  if (hasRoutes && isHostNamed) return false
  // The host has no routes, or only catch-all ones, so an Ingress's alias or an Ingress without a host takes
  // precedence.
  const aliases = model.servers.flatMap((server) => server.aliases).flatMap(aliasPatterns)
  if (aliases.some((alias) => matchesHost(alias, host))) return true
  // An Ingress that has only ACME challenge paths does not own the rest of its host. Look such a request up on the
  // catch-all host instead.
  const hasSolverIngress = hasRoutes && solverPathsByHost(model).get(host) !== undefined
  const ingressMatch = matchRoute(lookupIn(table), {
    ...request,
    host: hasSolverIngress ? catchAllHost : host,
    variable: () => '',
  })
  // Any result other than a named location (`class`) belongs to an Ingress: `redirect` is an Ingress's redirect, and
  // `none` means that an Ingress's server block is the default server.
  if (ingressMatch.kind !== 'class') return true
  // `set` has the route's nginx variables. `$ingress_name` is empty for a location that no Ingress defines.
  return Boolean(ingressMatch.set['ingress_name'])
}

/** Reports whether a TLS passthrough listener takes the connections for a host before they reach this HTTPS port. */
export function isTakenByTlsPassthrough({ gateway }: Model, { scheme, localPort }: GatewayPort, host: string): boolean {
  if (scheme !== 'https') return false
  const names = coveringHostnames(host)
  for (const { own: ownPorts, hosts } of gateway?.passthrough ?? []) {
    // The passthrough must be in front of this port. On the shared address, both sides are `undefined`.
    if (ownPorts?.httpsPort !== localPort) continue
    // The most specific hostname decides, whether it belongs to a passthrough listener or to an HTTPS one.
    for (const name of names) {
      if (hosts.some(({ hostname }) => hostname === name)) return true
      if (ownPorts?.httpsHostnames.includes(name)) break
    }
  }
  return false
}

/**
 * Returns the ports that could get the request, of all Gateways or only of `gatewayKey` (`namespace/name`). An ACME
 * challenge for the host of an Ingress (`isChallenge`) uses the HTTP listeners of the shared address, even if it
 * arrives over HTTPS.
 */
export function reachablePorts(
  { ports }: GatewayModel,
  request: FullRequest,
  { gatewayKey, isChallenge }: { readonly gatewayKey: string | undefined; readonly isChallenge: boolean },
): readonly GatewayPort[] {
  return ports
    .filter((port) =>
      isChallenge ? routerPortKey(port) === 'http' : port.port === request.port && port.scheme === request.scheme,
    )
    .filter((port) => gatewayKey === undefined || gatewayKey === objectKey(port.gateway.namespace, port.gateway.name))
}

/** A listener that could get the request, and what the routing table has for the request on its port. */
interface ListenerCandidate {
  readonly port: GatewayPort
  readonly listener: ResolvedListener
  readonly gatewayMatch: GatewayMatch
}

/** Returns each port's listener for the request, best first. With `isChallenge`, omits those that no solver matches. */
export function rankListeners(
  ports: readonly GatewayPort[],
  table: RouteTable,
  request: GatewayRequest & FullRequest,
  isChallenge: boolean,
): readonly ListenerCandidate[] {
  const names = coveringHostnames(request.host)
  // Ranks by hostname only, because DNS sends a host to one Gateway regardless of the path. `names` is ordered most
  // specific first, so a lower rank is better. A listener without routes for the host comes last.
  const rank = ({ listenerHostname, routeHostnames: [name] }: GatewayMatch): number =>
    name === undefined ? names.length : Math.min(names.indexOf(listenerHostname), names.indexOf(name))
  const candidates: ListenerCandidate[] = []
  for (const port of ports) {
    // The routing table lists the solver routes separately, under `challengeSocket`.
    const gatewayMatch = matchGateway(table, isChallenge ? challengeSocket : routerPortKey(port), request)
    if (gatewayMatch === undefined || (isChallenge && gatewayMatch.matches.length === 0)) continue
    const listener = port.listeners.find(({ hostname }) => hostname === gatewayMatch.listenerHostname)
    if (listener !== undefined) candidates.push({ port, listener, gatewayMatch })
  }
  return candidates.sort((a, b) => rank(a.gatewayMatch) - rank(b.gatewayMatch))
}
