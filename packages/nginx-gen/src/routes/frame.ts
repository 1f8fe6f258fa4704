// The frame of a configuration with dynamic routing: everything in nginx.conf except the settings classes. Another frame
// needs a reload.

import { block, type ConfigNode, type ConfigTree, comment, directive } from '../config/node.ts'
import { printConfig } from '../config/print.ts'
import { hashText } from '../encoding/hash.ts'
import { luaRoute } from '../lua/directives.ts'
import { catchAllHost, type Server } from '../model/server.ts'
import { renderTree } from '../render/render.ts'
import { isGatewayClass } from './gateway-class.ts'
import { renderSharedRouter, withDefaultsRestored } from './gateway-headers.ts'
import { hasCatchAllIngress, renderGatewayHttp, renderSharedServers } from './gateway-servers.ts'
import { whyNoGateways } from './gateway-snippets.ts'
import { areRedirectsServers, type HostPlan, planHosts, whyNoRouter } from './plan-hosts.ts'
import { routerParts, routerServer } from './router-server.ts'
import { type Routing, routesOf } from './routing.ts'
import { servingName, withServingName } from './serving-name.ts'
import type { SettingsClass } from './settings-class.ts'
import type { RouteTable } from './table.ts'

/** A frame, with the table of the hosts in its model. */
export interface Frame {
  readonly hash: string
  readonly treeWith: (classes: readonly SettingsClass[]) => ConfigTree
  readonly table: RouteTable
  /** Empty without a router. */
  readonly used: ReadonlyMap<string, SettingsClass>
  readonly hosts: readonly HostPlan[]
}

/** Renders the frame of a model. */
export function renderFrame(routing: Routing): Frame {
  const hosts = planModel(routing)
  const { treeWith, table, used } = withRouter(routing, hosts) ?? withOnlyGateways(routing) ?? withoutRouter(routing)
  return { hash: hashText(printConfig(treeWith([]))), treeWith, table, used, hosts }
}

/** The whole configuration. Its first line tells a controller that takes over which frame nginx has. */
export function withClasses({ hash, treeWith, used }: Frame, classes: readonly SettingsClass[]): ConfigTree {
  return used.size === 0 ? treeWith([]) : [comment(`routes are data, frame ${hash}`), ...treeWith(classes)]
}

type Form = Pick<Frame, 'treeWith' | 'table' | 'used'>

function withRouter(routing: Routing, hosts: readonly HostPlan[]): Form | undefined {
  const { render } = routing
  const { model } = render
  // Plans are in the order of the servers.
  const routed = model.servers.filter((_, at) => hosts[at]?.kind === 'routed')
  const own = model.servers.filter((_, at) => hosts[at]?.kind !== 'routed')
  const catchAll = routed.find(({ host }) => host === catchAllHost)
  if (catchAll === undefined) return undefined
  const router = routerParts(catchAll, render)
  const [asServers, asRoutes] = areRedirectsServers(model, own) ? [model.wwwRedirects, []] : [[], model.wwwRedirects]
  const rest = { ...render, model: { ...model, servers: own, wwwRedirects: asServers } }
  const matchesEverySni = own.some(
    ({ clientAuth, snippet }) => clientAuth !== undefined || snippet?.includes('ssl_verify_client'),
  )
  const treeWith = (classes: readonly SettingsClass[]): ConfigTree => {
    const { gateway } = model
    const shared = gateway ? renderSharedRouter(model) : { head: [], router: luaRoute() }
    const parts = { ...router, head: [...router.head, ...shared.head] }
    const { server, http } = routerServer(parts, classes, matchesEverySni, shared.router)
    const tree = renderTree(render, { server, http }, rest)
    const more = gateway === undefined ? [] : renderGatewayHttp(gateway, classes.filter(isGatewayClass), render)
    return withRouterHttp(gateway ? withDefaultsRestored(tree, model) : tree, more)
  }
  return { ...routesOf(routed, asRoutes, routing), treeWith }
}

/** Every Ingress host has a server block, and only Gateways are routed. */
function withOnlyGateways(routing: Routing): Form | undefined {
  const { render } = routing
  const { gateway, servers } = render.model
  if (!gateway?.ports.length || whyNoGateways(render.model) !== undefined) return undefined
  // Requests that no rule takes get the answers of the default server, unless an Ingress has that.
  const unmatched = hasCatchAllIngress(render.model) ? [] : servers.filter(({ host }) => host === catchAllHost)
  const treeWith = (all: readonly SettingsClass[]): ConfigTree =>
    withRouterHttp(
      withDefaultsRestored(
        renderTree(render, { server: comment('only Gateways are routed'), http: all.flatMap(({ http }) => http) }),
        render.model,
      ),
      [...renderSharedServers(gateway, all, render), ...renderGatewayHttp(gateway, all.filter(isGatewayClass), render)],
    )
  return { ...routesOf(unmatched, [], routing), treeWith }
}

function withoutRouter({ render }: Routing): Form {
  const tree = renderTree(render)
  return { treeWith: () => tree, table: {}, used: new Map() }
}

function planModel({ render: { model }, lookAt }: Routing): readonly HostPlan[] {
  const whole = whyNoRouter(model)
  const found = new Map<Server, string>()
  for (const server of model.servers) {
    const reason = whole ?? lookAt(server).reason
    if (reason !== undefined) found.set(server, reason)
  }
  const catchAll = model.servers.find(({ host }) => host === catchAllHost)
  const why = catchAll && found.get(catchAll)
  if (whole !== undefined || why === undefined) return planHosts(model.servers, found)
  const reason = `the catch-all host needs a server block: ${why}`
  return model.servers.map(({ host }) => ({ host, kind: 'static', reason: host === catchAllHost ? why : reason }))
}

function withRouterHttp(tree: ConfigTree, more: readonly ConfigNode[]): ConfigTree {
  // Regexes of paths are compiled once per worker.
  return withInHttp(withServingName(withInHttp(tree, more)), [
    directive('lua_regex_cache_max_entries', 16384),
    servingName,
  ])
}

function withInHttp(tree: ConfigTree, more: readonly ConfigNode[]): ConfigTree {
  return tree.map((node) =>
    node.kind === 'block' && node.name === 'http' ? block('http', [], [...node.children, ...more]) : node,
  )
}
