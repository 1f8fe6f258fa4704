// Determines which host names from the routing table must also be "listed", that is, appear in a `server_name`
// directive. Used by base-config.ts and by the controller's pipeline.
//
// nginx selects a server block before the Lua router runs. A block with a wildcard or regex name, or an Ingress's
// default server, could therefore take requests for a host in the table. Such names are listed in an additional server
// that runs the router.
//
// A name's `match` says how it matches: `exact`, `one-label` (the wildcard of an Ingress host), `unclaimed` (the
// catch-all), or as another wildcard or a regex.

import { compareText } from '@kubewire/kube-model'
import { coversHostname, type ResolvedListener, servedHostnames } from '@kubewire/kube-model/gateway'
import {
  aliasPatterns,
  createOverlapTest,
  gatewayHostnamePattern,
  ingressHostPattern,
  type NamePattern,
} from '../../read/claims/name-pattern.ts'
import type { GatewayModel } from '../../read/model/gateway.ts'
import type { Model, TableName } from '../../read/model/model.ts'
import type { Server } from '../../read/model/server.ts'
import { closedListeners } from './gateway-table.ts'

/** Returns the hosts and aliases of the servers, and the source names of the www redirects. */
export function namesOfHosts(servers: readonly Server[], redirects: Model['wwwRedirects']): readonly NamePattern[] {
  return [
    ...servers.flatMap(({ host, aliases }) => [ingressHostPattern(host), ...aliases.flatMap(aliasPatterns)]),
    ...redirects.map(({ from }) => ingressHostPattern(from)),
  ]
}

/**
 * Returns the names that a Gateway API route with these hostnames serves on a listener with the hostname `listener`.
 */
export function namesOfRoute(hostnames: readonly string[], listener: string): readonly TableName[] {
  return servedHostnames(hostnames, listener).map((name) => ({ ...gatewayHostnamePattern(name), isRoute: true }))
}

/**
 * Returns the listeners on the address shared with Ingresses. Invalid listeners are included, because their routes
 * still reserve their hosts.
 */
export function sharedListeners(gateway: GatewayModel | undefined): readonly ResolvedListener[] {
  if (gateway === undefined) return []
  // A port without a `localPort` is on the shared address.
  const serving = gateway.ports.flatMap(({ localPort, listeners }) => (localPort === undefined ? listeners : []))
  return [...serving, ...closedListeners(gateway)]
}

/**
 * Returns the names in the routing table that are not hosts of this model's servers:
 * - `tableNames`, which has the names of the rest of the cluster if the model covers only a part of it;
 * - the names of the Gateway API routes on the address shared with Ingresses.
 */
export function namesWithoutServer({ gateway, tableNames = [] }: Model): readonly TableName[] {
  const shared = sharedListeners(gateway)
  return [
    ...tableNames,
    ...shared.flatMap(({ hostname, routes }) => routes.flatMap(({ hostnames }) => namesOfRoute(hostnames, hostname))),
  ]
}

/** Returns the server names that match more than one host: wildcards, regexes and the catch-all. */
export function blockPatterns(blocks: readonly Server[]): readonly NamePattern[] {
  return namesOfHosts(blocks, []).filter(({ match }) => match !== 'exact')
}

/** Returns a function that reports whether a server block with one of these patterns could take requests for a name. */
export function createNeedsListing(patterns: readonly NamePattern[]): (name: NamePattern) => boolean {
  // A default server could take any name, and the catch-all itself is never listed.
  const overlaps = patterns.some(({ match }) => match === 'unclaimed') ? () => true : createOverlapTest(patterns)
  return (name) => name.match !== 'unclaimed' && overlaps(name)
}

/**
 * Returns the `names` that must be listed, sorted and without duplicates. The hostname of a Gateway API route is
 * omitted if an Ingress's server block has that host, because the Ingress takes precedence.
 */
export function listedNames(
  names: readonly TableName[],
  blocks: readonly Server[],
  redirectBlocks: Model['wwwRedirects'],
): readonly NamePattern[] {
  const needsListing = createNeedsListing(blockPatterns(blocks))
  const isIngressHost = createOverlapTest(
    namesOfHosts(blocks, redirectBlocks).filter(({ match }) => match === 'exact' || match === 'one-label'),
  )
  const isTakenByIngress = (name: TableName): boolean => name.match === 'exact' && isIngressHost(name)
  const listed = names.filter(needsListing).filter((name: TableName) => !name.isRoute || !isTakenByIngress(name))
  const byKey = new Map(listed.map(({ match, name }) => [`${name} ${match}`, { match, name }]))
  return [...byKey].sort(([a], [b]) => compareText(a, b)).map(([, pattern]) => pattern)
}

/**
 * Returns the served names that would wrongly get the certificate of a wildcard `server-alias`, such as the host
 * `shop.example.org` under the alias `*.example.org`. If the wildcard hostname of a Gateway API route covers the whole
 * alias, the alias itself is returned.
 */
export function namesUnderAliases(model: Model): readonly string[] {
  const wildcards = Object.keys(model.tls.hosts).filter((name) => name.startsWith('*.'))
  const hosts = new Set(wildcards.length === 0 ? [] : model.servers.map(({ host }) => host))
  // A wildcard that has a certificate but is not the host of a server is an alias.
  const wildcardAliases = wildcards.filter((name) => !hosts.has(name))
  if (wildcardAliases.length === 0) return []
  const wildcardAliasSet = new Set(wildcardAliases)
  return [...namesOfHosts(model.servers, model.wwwRedirects), ...namesWithoutServer(model)].flatMap(
    ({ match, name, isRoute }: TableName) => {
      const parentWildcard = name.replace(/^[^.]+/, '*')
      if (match === 'exact') return wildcardAliasSet.has(parentWildcard) ? [name] : []
      return isRoute ? wildcardAliases.filter((wildcardAlias) => coversHostname(name, wildcardAlias)) : []
    },
  )
}
