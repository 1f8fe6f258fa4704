// Renders the base configuration for dynamic routing, in which hosts and paths are kept in a routing table in shared
// memory. The *base configuration* is all of nginx.conf except those locations, and any change of it needs a reload.
//
// Most hosts are *routed*: they have no server block, and a Lua *router* looks them up in the routing table. The router
// normally runs in nginx's default server. But a block with a name such as `*.example.org` would take the requests for
// the routed host `shop.example.org` first. So a second server with the router, the *listing server*, has such hosts in
// its `server_name`.
//
// Gateways may share the HTTP and HTTPS ports with Ingresses. Their routes are always in the routing table.
//
// `render` is the model (the translated cluster objects) together with the paths and caches that rendering needs.

import { hashText } from '../../language/encoding/hash.ts'
import {
  block,
  type ConfigNode,
  type ConfigTree,
  comment,
  directive,
  literal,
  regex,
} from '../../language/syntax/node.ts'
import { printConfig } from '../../language/syntax/print.ts'
import { luaRoutingHook } from '../../read/annotations/lua-directives.ts'
import { aliasPatterns, toServerNameRegex } from '../../read/claims/name-pattern.ts'
import type { Model } from '../../read/model/model.ts'
import { catchAllHost, type ServerNamePattern } from '../../read/model/server.ts'
import type { RouterServers } from '../nginx-conf/http.ts'
import { ingressAddressSource } from '../nginx-conf/real-ip.ts'
import { renderTree } from '../nginx-conf/render.ts'
import type { RenderedServer, RenderModel } from '../nginx-conf/render-model.ts'
import { withLocationRealIp } from '../nginx-conf/second-try.ts'
import { withChallengeLocations } from './acme/solver-locations.ts'
import { challengesOf } from './acme/solver-routes.ts'
import type { SettingsClass } from './classes/settings-class.ts'
import { renderSharedRouter, withHeaderDefaultsRestored } from './gateway-conf/gateway-headers.ts'
import { renderGatewayHttp } from './gateway-conf/gateway-http.ts'
import { hasCatchAllIngress, renderListedNamesServer, renderSharedServers } from './gateway-conf/gateway-servers.ts'
import { isGatewaySettingsClass } from './gateway-conf/gateway-settings-class.ts'
import { whyNoGateways } from './gateway-conf/gateway-snippets.ts'
import { planHosts } from './hosts/choose-routed-hosts.ts'
import { createNeedsListing, namesOfHosts, namesWithoutServer, selectListedNames } from './hosts/listed-names.ts'
import { type HostPlan, whyNoRouter, wwwRedirectsNeedBlocks } from './hosts/plan-hosts.ts'
import { placeholderServerName, renderRouterParts, renderRouterServer } from './hosts/router-server.ts'
import { servingNameMap, withServingName } from './hosts/serving-name.ts'
import { buildRoutingTable, type RoutingContext } from './routing.ts'
import type { RouteTable } from './table/table.ts'

/**
 * A rendered base configuration, with the routing table for the hosts of its model. `hash` identifies it, and
 * `renderWithClasses` returns nginx.conf with the given settings classes inserted.
 */
export interface BaseConfig {
  readonly hash: string
  readonly renderWithClasses: (classes: readonly SettingsClass[]) => ConfigTree
  readonly routingTable: RouteTable
  /** The settings classes that the routes use, by name. Empty if the configuration has no router. */
  readonly usedSettingsClasses: ReadonlyMap<string, SettingsClass>
  /** For each host, whether it is routed or keeps its server block, and why it keeps it. */
  readonly hostPlans: readonly HostPlan[]
}

/**
 * Renders the base configuration of a model, in the first of three variants that applies: the router serves Ingress
 * hosts and Gateways, it serves only Gateways, or there is no router.
 */
export function renderBaseConfig(routing: RoutingContext): BaseConfig {
  const hostPlans = planHosts(routing)
  const { renderWithClasses, routingTable, usedSettingsClasses } =
    renderFullRouting(routing, hostPlans) ?? renderGatewayRouting(routing, hostPlans) ?? renderWithoutRouter(routing)
  return {
    hash: hashText(printConfig(renderWithClasses([]))),
    renderWithClasses,
    routingTable,
    usedSettingsClasses,
    hostPlans,
  }
}

/**
 * Returns the complete configuration. If it has a router, its first line is the comment `routes are data, frame HASH`,
 * where "frame" means the base configuration. From that hash, a restarted controller learns what nginx is running.
 */
export function renderCompleteConfig(
  { hash, renderWithClasses, usedSettingsClasses }: BaseConfig,
  classes: readonly SettingsClass[],
): ConfigTree {
  return usedSettingsClasses.size === 0
    ? renderWithClasses([])
    : [comment(`routes are data, frame ${hash}`), ...renderWithClasses(classes)]
}

type RenderedParts = Pick<BaseConfig, 'renderWithClasses' | 'routingTable' | 'usedSettingsClasses'>

/**
 * Renders the variant in which the router serves Ingress hosts. Returns `undefined` if it is impossible or unneeded.
 */
function renderFullRouting(routing: RoutingContext, hosts: readonly HostPlan[]): RenderedParts | undefined {
  const { render } = routing
  const { model } = render
  if (whyNoRouter(model) !== undefined) return undefined
  // `hosts` has one plan for each server, in the same order.
  const routedServers = model.servers.filter((_, index) => hosts[index]?.kind === 'routed')
  const serversWithBlocks = model.servers.filter((_, index) => hosts[index]?.kind !== 'routed')
  const redirectsNeedBlocks = wwwRedirectsNeedBlocks(model)
  const redirectServers = redirectsNeedBlocks ? model.wwwRedirects : []
  const redirectRoutes = redirectsNeedBlocks ? [] : model.wwwRedirects
  // `namesWithoutServer` adds the other names in the routing table, such as the hostnames of Gateway API routes.
  const namesToList = selectListedNames(
    [...namesOfHosts(routedServers, redirectRoutes), ...namesWithoutServer(model)],
    serversWithBlocks,
    redirectServers,
  )
  // The router is nginx's default server, unless the catch-all host needs a server block.
  const isDefaultServer = routedServers.some(({ host }) => host === catchAllHost)
  const hasGatewayPorts = Boolean(model.gateway?.ports.length)
  const needsRouter = isDefaultServer || namesToList.length > 0 || hasGatewayPorts
  if (!needsRouter) return undefined
  const blocksRender = { ...render, model: { ...model, servers: serversWithBlocks, wwwRedirects: redirectServers } }
  // A client must not reach a host that requires client certificates over a TLS connection to another host. nginx
  // rejects that (421) only if the connection's SNI name matched some `server_name`, so the router's server must then
  // match every name.
  const matchesEverySni = serversWithBlocks.some(
    ({ clientAuth, snippet }) => clientAuth !== undefined || snippet?.includes('ssl_verify_client'),
  )
  const renderWithClasses = (classes: readonly SettingsClass[]): ConfigTree => {
    const { gateway } = model
    const router = renderRouter(render, classes, { namesToList, isDefaultServer, matchesEverySni })
    const tree = renderTree(render, router, blocksRender)
    const gatewayHttp =
      gateway === undefined ? [] : renderGatewayHttp(gateway, classes.filter(isGatewaySettingsClass), render)
    return withRouterHttp(withGatewayPortSharing(tree, model, classes), gatewayHttp)
  }
  const { routingTable, usedSettingsClasses } = buildRoutingTable(routedServers, redirectRoutes, routing)
  // Adds the classes of nginx's own paths, such as the health check, so `usedSettingsClasses` is never empty when there
  // is a router.
  const builtIn = renderRouterParts(render).builtInPaths.map(
    ({ settingsClass }) => [settingsClass.name, settingsClass] as const,
  )
  return { routingTable, usedSettingsClasses: new Map([...usedSettingsClasses, ...builtIn]), renderWithClasses }
}

/** Which servers run the router, and for which names. */
interface RouterLayout {
  /** The names of the listing server. */
  readonly namesToList: readonly ServerNamePattern[]
  readonly isDefaultServer: boolean
  /** Whether the default server also gets a `server_name` that matches every name. */
  readonly matchesEverySni: boolean
}

/** Renders the servers that run the router: the default server, the listing server, or both. */
function renderRouter(
  render: RenderModel,
  classes: readonly SettingsClass[],
  { namesToList, isDefaultServer, matchesEverySni }: RouterLayout,
): RouterServers {
  const { model } = render
  // With Gateway API, one server handles both Ingresses and Gateway routes, so it gets a router for both. `head` is
  // the directives that precede the server's locations.
  const routerNodes = model.gateway ? renderSharedRouter(model) : { head: [], router: luaRoutingHook() }
  const serverOf = (name: string, extraNodes: readonly ConfigNode[]): RenderedServer => {
    const head = [...renderRouterParts(render, name).head, ...extraNodes, ...routerNodes.head]
    // `~.` matches every name. nginx takes the first regex that matches, and the default server comes last.
    if (matchesEverySni && name === catchAllHost) head.push(directive('server_name', regex('~.')))
    return renderRouterServer(head, classes, [routerNodes.router])
  }
  // If the router is not the default server, the listing server is its only one, and is needed even without names.
  const needsListing = namesToList.length > 0 || !isDefaultServer
  const listing = needsListing ? serverOf(placeholderServerName, renderServerNames(namesToList)) : undefined
  const listingPart = listing && { server: listing.server, names: namesToList }
  if (isDefaultServer) return { ...serverOf(catchAllHost, []), hostListingServer: listingPart }
  // A comment takes the place of the router's default server.
  return {
    server: comment('an Ingress has the default server'),
    http: listing?.http ?? [],
    hostListingServer: listingPart,
  }
}

/**
 * Adapts the server blocks of Ingresses to sharing their ports with Gateways. They get back nginx's default limits on
 * request headers, which the router's server may relax, and get locations for the ACME challenges that Gateway API
 * routes answer on their hosts.
 */
function withGatewayPortSharing(tree: ConfigTree, model: Model, classes: readonly SettingsClass[]): ConfigTree {
  if (model.gateway === undefined) return tree
  return withChallengeLocations(
    withHeaderDefaultsRestored(tree, model),
    challengesOf(model.gateway),
    classes.filter(isGatewaySettingsClass),
    model,
  )
}

function renderServerNames(names: readonly ServerNamePattern[]): readonly ConfigNode[] {
  return names.map((pattern) =>
    directive('server_name', pattern.match === 'exact' ? literal(pattern.name) : regex(toServerNameRegex(pattern))),
  )
}

/**
 * Renders the variant in which Ingress hosts keep their server blocks. The router serves only Gateways, and ACME solver
 * Ingresses (those with only challenge paths) on the hosts of Gateway API routes.
 */
function renderGatewayRouting(routing: RoutingContext, hosts: readonly HostPlan[]): RenderedParts | undefined {
  const { render } = routing
  const { model } = render
  const { gateway, servers } = model
  if (!gateway?.ports.length || whyNoGateways(model) !== undefined) return undefined
  // Requests that match no rule get the default server's responses, unless an Ingress without a host uses that server.
  const fallbackServers = hasCatchAllIngress(model) ? [] : servers.filter(({ host }) => host === catchAllHost)
  // The listing server needs a route's hostname only if a wildcard or regex `server-alias` would otherwise capture it.
  const aliases = servers.flatMap((server) => server.aliases.flatMap(aliasPatterns))
  const overlapsAlias = createNeedsListing(aliases.filter(({ match }) => match !== 'exact'))
  // In this variant, `planHosts` routes no hosts other than those of solvers.
  const solvers = servers.filter((_, index) => hosts[index]?.kind === 'routed')
  const serversWithBlocks = servers.filter((server) => !solvers.includes(server))
  const blocksRender = { ...render, model: { ...model, servers: serversWithBlocks } }
  const namesToList = [
    ...selectListedNames(namesWithoutServer(model).filter(overlapsAlias), servers, model.wwwRedirects),
    ...namesOfHosts(solvers, []),
  ]
  const renderWithClasses = (classes: readonly SettingsClass[]): ConfigTree => {
    const hostListingServer =
      namesToList.length > 0
        ? { server: renderListedNamesServer(renderServerNames(namesToList), classes, render), names: namesToList }
        : undefined
    // A comment takes the place of the Ingresses' router.
    const router = {
      server: comment('only Gateways are routed'),
      http: classes.flatMap(({ http }) => http),
      hostListingServer,
    }
    const tree = withGatewayPortSharing(renderTree(render, router, blocksRender), model, classes)
    return withRouterHttp(tree, [
      // nginx's realip module tries twice to replace the client address: when it has read the request, and just before
      // the access checks. `withLocationRealIp` adds the directives for the second attempt to each location.
      ...withLocationRealIp(renderSharedServers(gateway, classes, render), ingressAddressSource(model)),
      ...renderGatewayHttp(gateway, classes.filter(isGatewaySettingsClass), render),
    ])
  }
  return { ...buildRoutingTable([...fallbackServers, ...solvers], [], routing), renderWithClasses }
}

function renderWithoutRouter({ render }: RoutingContext): RenderedParts {
  const tree = renderTree(render)
  return { renderWithClasses: () => tree, routingTable: {}, usedSettingsClasses: new Map() }
}

/** Appends `extraNodes`, and the directives that the router needs, to the `http` block. */
function withRouterHttp(tree: ConfigTree, extraNodes: readonly ConfigNode[]): ConfigTree {
  // Each worker compiles a path regex once and caches it, so the cache must be large.
  const regexCache = directive('lua_regex_cache_max_entries', 16384)
  // Replaces `$server_name` by `$serving_name`, the host that the router matched. The `servingNameMap` map defines it.
  const renamed = withServingName(appendToHttp(tree, extraNodes))
  return appendToHttp(renamed, [regexCache, servingNameMap])
}

function appendToHttp(tree: ConfigTree, extraNodes: readonly ConfigNode[]): ConfigTree {
  return tree.map((node) =>
    node.kind === 'block' && node.name === 'http' ? block('http', [], [...node.children, ...extraNodes]) : node,
  )
}
