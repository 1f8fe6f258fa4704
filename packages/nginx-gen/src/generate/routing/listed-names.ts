// nginx chooses the server block before the router runs. So the names of the routing table that a block could take, by a
// pattern or as the default server, are listed in a server of the router.

import { compareText } from '@kubewire/kube-model'
import { coversHostname, type ResolvedListener, servedHostnames } from '@kubewire/kube-model/gateway'
import {
  aliasPatterns,
  createOverlapTest,
  hostnamePattern,
  hostPattern,
  type NamePattern,
} from '../../read/claims/name-pattern.ts'
import type { GatewayModel } from '../../read/model/gateway.ts'
import type { Model, TableName } from '../../read/model/model.ts'
import type { Server } from '../../read/model/server.ts'
import { closedListeners } from './gateway-table.ts'

/** The names of hosts and of their redirects. */
export function namesOfHosts(servers: readonly Server[], redirects: Model['wwwRedirects']): readonly NamePattern[] {
  return [
    ...servers.flatMap(({ host, aliases }) => [hostPattern(host), ...aliases.flatMap(aliasPatterns)]),
    ...redirects.map(({ from }) => hostPattern(from)),
  ]
}

/** The names that a route serves on a listener. */
export function namesOfRoute(hostnames: readonly string[], listener: string): readonly TableName[] {
  return servedHostnames(hostnames, listener).map((name) => ({ ...hostnamePattern(name), isRoute: true }))
}

/** The listeners on the shared address whose routes keep their hosts: those that serve, and those that are broken. */
export function sharedListeners(gateway: GatewayModel | undefined): readonly ResolvedListener[] {
  if (gateway === undefined) return []
  const serving = gateway.ports.flatMap(({ localPort, listeners }) => (localPort === undefined ? listeners : []))
  return [...serving, ...closedListeners(gateway)]
}

/** The names of the routes on the shared address, and the model's `tableNames`. */
export function otherNames({ gateway, tableNames = [] }: Model): readonly TableName[] {
  const shared = sharedListeners(gateway)
  return [
    ...tableNames,
    ...shared.flatMap(({ hostname, routes }) => routes.flatMap(({ hostnames }) => namesOfRoute(hostnames, hostname))),
  ]
}

/** The names of server blocks that stand for more than one host. */
export function blockPatterns(blocks: readonly Server[]): readonly NamePattern[] {
  return namesOfHosts(blocks, []).filter(({ match }) => match !== 'exact')
}

/** Creates a test of whether a server block with one of these patterns could take requests of a name. */
export function createNeedsListing(patterns: readonly NamePattern[]): (name: NamePattern) => boolean {
  const overlaps = patterns.some(({ match }) => match === 'unclaimed') ? () => true : createOverlapTest(patterns)
  return (name) => name.match !== 'unclaimed' && overlaps(name)
}

/** Those of `names` to list, each once and in order. The host of an Ingress keeps its requests from a route. */
export function listedNames(
  names: readonly TableName[],
  blocks: readonly Server[],
  redirectBlocks: Model['wwwRedirects'],
): readonly NamePattern[] {
  const needsListing = createNeedsListing(blockPatterns(blocks))
  const isKept = createOverlapTest(
    namesOfHosts(blocks, redirectBlocks).filter(({ match }) => match === 'exact' || match === 'one-label'),
  )
  const listed = names.filter((one) => needsListing(one) && !(one.isRoute && one.match === 'exact' && isKept(one)))
  const byKey = new Map(listed.map(({ match, name }) => [`${name} ${match}`, { match, name }]))
  return [...byKey].sort(([a], [b]) => compareText(a, b)).map(([, one]) => one)
}

/** The claimed names that would otherwise get the certificate of a wildcard alias; the alias itself if a route covers it. */
export function namesUnderAliases(model: Model): readonly string[] {
  const wildcards = Object.keys(model.tls.hosts).filter((name) => name.startsWith('*.'))
  const hosts = new Set(wildcards.length === 0 ? [] : model.servers.map(({ host }) => host))
  const masks = wildcards.filter((name) => !hosts.has(name))
  if (masks.length === 0) return []
  const isMask = new Set(masks)
  return [...namesOfHosts(model.servers, model.wwwRedirects), ...otherNames(model)].flatMap(
    ({ match, name, isRoute }: TableName) => {
      if (match === 'exact') return isMask.has(name.replace(/^[^.]+/, '*')) ? name : []
      return isRoute ? masks.filter((mask) => coversHostname(name, mask)) : []
    },
  )
}
