// Determines which host names must be "listed", that is, appear in a `server_name` directive, although they have no
// server block of their own. Such hosts are served by a Lua router, which looks them up in a routing table.
//
// nginx selects a server block before the router runs. A block for `*.example.org`, or an Ingress's default server,
// would therefore take the requests for `a.example.org` in the table. To prevent that, the name is listed in an
// additional server block that runs the router.
//
// A `Server` is the model of one Ingress host. A name's `match` says how it matches: `exact`, `one-label` (the wildcard
// of an Ingress host), `unclaimed` (the catch-all), or as another wildcard or a regex.

import { compareText } from '@kubewire/kube-model'
import { type ResolvedListener, servedHostnames } from '@kubewire/kube-model/gateway'
import {
  aliasPatterns,
  createOverlapTest,
  gatewayHostnamePattern,
  ingressHostPattern,
  type ServerNamePattern,
} from '../../../read/claims/name-pattern.ts'
import type { GatewayModel } from '../../../read/model/gateway.ts'
import type { Model, RoutingTableHost } from '../../../read/model/model.ts'
import type { Server } from '../../../read/model/server.ts'
import { invalidSharedListeners } from '../gateway-entries/gateway-placeholders.ts'

/** Returns the hosts and aliases of the servers, and the hosts that `from-to-www-redirect` redirects. */
export function namesOfHosts(
  servers: readonly Server[],
  redirects: Model['wwwRedirects'],
): readonly ServerNamePattern[] {
  return [
    ...servers.flatMap(({ host, aliases }) => [ingressHostPattern(host), ...aliases.flatMap(aliasPatterns)]),
    ...redirects.map(({ from }) => ingressHostPattern(from)),
  ]
}

/**
 * Returns the names that a Gateway API route with these hostnames serves on a listener.
 */
export function namesOfRoute(hostnames: readonly string[], listenerHostname: string): readonly RoutingTableHost[] {
  return servedHostnames(hostnames, listenerHostname).map((name) => ({
    ...gatewayHostnamePattern(name),
    isRoute: true,
  }))
}

/**
 * Returns the listeners of the Gateways that use the same IP address as the Ingresses. Invalid listeners are
 * included, because the hosts of their routes stay in the routing table and answer 503.
 */
export function sharedAddressListeners(gateway: GatewayModel | undefined): readonly ResolvedListener[] {
  if (gateway === undefined) return []
  // A port without a `localPort` is on the shared address.
  const serving = gateway.ports.flatMap(({ localPort, listeners }) => (localPort === undefined ? listeners : []))
  return [...serving, ...invalidSharedListeners(gateway)]
}

/**
 * Returns the names in the routing table that are not hosts of this model's servers:
 * - `tableNames`, which is set if the model's `servers` omit hosts that are served from the table;
 * - the names of the Gateway API routes on the address shared with Ingresses.
 */
export function namesWithoutServer({ gateway, tableNames = [] }: Model): readonly RoutingTableHost[] {
  const shared = sharedAddressListeners(gateway)
  return [
    ...tableNames,
    ...shared.flatMap(({ hostname, routes }) => routes.flatMap(({ hostnames }) => namesOfRoute(hostnames, hostname))),
  ]
}

/** Returns the server names that match more than one host: wildcards, regexes and the catch-all. */
export function serverBlockPatterns(serversWithBlocks: readonly Server[]): readonly ServerNamePattern[] {
  return namesOfHosts(serversWithBlocks, []).filter(({ match }) => match !== 'exact')
}

/** Returns a function that reports whether a server block with one of these patterns could take requests for a name. */
export function createNeedsListing(patterns: readonly ServerNamePattern[]): (name: ServerNamePattern) => boolean {
  // A block for the catch-all is nginx's default server, and could take any name. The catch-all itself is never listed.
  const overlaps = patterns.some(({ match }) => match === 'unclaimed') ? () => true : createOverlapTest(patterns)
  return (name) => name.match !== 'unclaimed' && overlaps(name)
}

/**
 * Returns the `names` that must be listed, sorted and without duplicates. An exact hostname of a Gateway API route is
 * omitted if an Ingress's server block has that host, because the Ingress takes precedence.
 */
export function selectListedNames(
  names: readonly RoutingTableHost[],
  serversWithBlocks: readonly Server[],
  redirectBlocks: Model['wwwRedirects'],
): readonly ServerNamePattern[] {
  const needsListing = createNeedsListing(serverBlockPatterns(serversWithBlocks))
  const isIngressHost = createOverlapTest(
    namesOfHosts(serversWithBlocks, redirectBlocks).filter(({ match }) => match === 'exact' || match === 'one-label'),
  )
  const isTakenByIngress = (name: RoutingTableHost): boolean =>
    Boolean(name.isRoute) && name.match === 'exact' && isIngressHost(name)
  const listed = names.filter(needsListing).filter((name) => !isTakenByIngress(name))
  const byKey = new Map(listed.map(({ match, name }) => [`${name} ${match}`, { match, name }]))
  return [...byKey].sort(([a], [b]) => compareText(a, b)).map(([, pattern]) => pattern)
}
