// Model → configuration in which hosts are data: the second enclosure of the same settings. The tree holds what nginx
// alone can do: the global part, one server for all routed hosts, a named location for each class of settings, and the
// servers of hosts that cannot be routed. Everything else is the table.

import { block, type ConfigNode, type ConfigTree, comment, directive } from '../config/node.ts'
import { printConfig } from '../config/print.ts'
import { hashText } from '../encoding/hash.ts'
import { luaRoute } from '../lua/directives.ts'
import type { GatewayModel } from '../model/gateway.ts'
import type { Model } from '../model/model.ts'
import { catchAllHost, type Server } from '../model/server.ts'
import { locationSettings } from '../render/location.ts'
import { type ConfigPaths, defaultConfigPaths } from '../render/paths.ts'
import { renderTree } from '../render/render.ts'
import { type RenderedSettings, type RenderModel, renderModelOf } from '../render/render-model.ts'
import { isGatewayClass } from './gateway-class.ts'
import { hasCatchAllIngress, renderGatewayHttp, renderSharedServers } from './gateway-servers.ts'
import { whyNoGateways } from './gateway-snippets.ts'
import { createGatewayTable, type GatewayTable } from './gateway-table.ts'
import { hostRoutes, movedHost, type RoutedHost, withOddPaths } from './host-routes.ts'
import { type ClassKeeper, createClassKeeper, type HeldClasses } from './kept-classes.ts'
import { type HostPlan, isPattern, planHosts, whyNoRouter, whyStatic } from './plan-hosts.ts'
import { routerParts, routerServer } from './router-server.ts'
import { servingName, withServingName } from './serving-name.ts'
import type { SettingsClass } from './settings-class.ts'
import { createSplitter, type SplitOnce } from './split.ts'
import { type RouteTable, routeTable } from './table.ts'

/** A configuration with its table. */
export interface RoutedConfig {
  readonly tree: ConfigTree
  /** Hash of the configuration without its classes: another one needs a reload. */
  readonly frame: string
  /** Names of the classes that routes enter, sorted. */
  readonly classes: readonly string[]
  /** Names of all classes in the tree: those, and some that are kept for routes to come. */
  readonly rendered: readonly string[]
  readonly table: RouteTable
  readonly hosts: readonly HostPlan[]
}

/** Renders one model after the other. */
export interface RoutedRenderer {
  /**
   * @param keep - classes that nginx has; those that no route enters any more stay, up to some number
   * @param entered - those of them that its routes use; they always stay
   */
  render(
    model: Model,
    paths?: Partial<ConfigPaths>,
    keep?: readonly string[],
    entered?: readonly string[],
  ): RoutedConfig
}

/** Creates a renderer that keeps what it rendered for servers that are the same objects as in the model before. */
export function createRoutedRenderer(): RoutedRenderer {
  let before: Rendered | undefined
  const keeper = createClassKeeper()
  return {
    render: (model, paths = {}, keep = [], entered = []) => {
      const rendered = renderedFrom(model, { ...defaultConfigPaths, ...paths }, before)
      before = rendered
      return routedConfig(rendered, keeper, { all: keep, entered })
    },
  }
}

/** Renders a model by itself. */
export function renderRouted(model: Model, paths: Partial<ConfigPaths> = {}): RoutedConfig {
  return createRoutedRenderer().render(model, paths)
}

/** The settings of a server's locations, and why it must keep its block. */
interface ServerLook {
  readonly settings: readonly RenderedSettings[]
  readonly reason: string | undefined
}

/** What is kept from one model to the next. */
interface Rendered {
  readonly render: RenderModel
  readonly splitOnce: SplitOnce
  readonly gatewayTable: (gateway: GatewayModel) => GatewayTable
  readonly hosts: WeakMap<Server, RoutedHost>
  readonly looks: WeakMap<Server, ServerLook>
}

function renderedFrom(model: Model, paths: ConfigPaths, before: Rendered | undefined): Rendered {
  const render = renderModelOf(model, paths, before?.render, false)
  // The same terms keep the same map of servers.
  if (before !== undefined && render.servers === before.render.servers) return { ...before, render }
  const outer: readonly ConfigNode[] = [
    ...render.defaults,
    { kind: 'raw', text: model.settings['http-snippet'] },
    { kind: 'raw', text: model.settings['server-snippet'] },
  ]
  const splitOnce = createSplitter(outer)
  return {
    render,
    splitOnce,
    gatewayTable: createGatewayTable(render, splitOnce),
    hosts: new WeakMap(),
    looks: new WeakMap(),
  }
}

function routedConfig(rendered: Rendered, keeper: ClassKeeper, held: HeldClasses): RoutedConfig {
  const { render } = rendered
  const { model } = render
  const hosts = planModel(rendered)
  // Plans stand in the order of the servers.
  const routed = model.servers.filter((_, at) => hosts[at]?.kind === 'routed')
  const own = model.servers.filter((_, at) => hosts[at]?.kind !== 'routed')
  const catchAll = routed.find(({ host }) => host === catchAllHost)
  if (catchAll === undefined) return withOnlyGateways(rendered, hosts, keeper, held) ?? withoutRouter(render, hosts)
  const router = routerParts(catchAll, render)
  // A redirect has no server-snippet, and must win against the pattern of a server block.
  const areRedirectsServers =
    model.settings['server-snippet'] !== '' || own.some(({ host, aliases }) => isPattern(host) || aliases.length > 0)
  const { table, used } = routesOf(routed, areRedirectsServers ? [] : model.wwwRedirects, rendered)
  const kept = keeper(used, held, render)
  const rest = {
    ...render,
    model: { ...model, servers: own, wwwRedirects: areRedirectsServers ? model.wwwRedirects : [] },
  }
  const matchesEverySni = own.some(
    ({ clientAuth, snippet }) => clientAuth !== undefined || snippet?.includes('ssl_verify_client'),
  )
  const treeWith = (classes: readonly SettingsClass[]): ConfigTree => {
    const { gateway } = model
    const { server, http } = routerServer(router, classes, matchesEverySni, luaRoute(gateway && 'route_shared'))
    const more = gateway === undefined ? [] : renderGatewayHttp(gateway, classes.filter(isGatewayClass), render)
    return withRouterHttp(withServingName(withInHttp(renderTree(render, { server, http }, rest), more)))
  }
  return { ...withClasses(treeWith, used, kept), table, hosts }
}

/** Every Ingress host has a server block, and only Gateways are routed. */
function withOnlyGateways(
  rendered: Rendered,
  hosts: readonly HostPlan[],
  keeper: ClassKeeper,
  held: HeldClasses,
): RoutedConfig | undefined {
  const { render } = rendered
  const { gateway, servers } = render.model
  if (!gateway?.ports.length || whyNoGateways(render.model) !== undefined) return undefined
  // Requests that no rule takes get the answers of the default server, unless an Ingress has that.
  const unmatched = hasCatchAllIngress(render.model) ? [] : servers.filter(({ host }) => host === catchAllHost)
  const { table, used } = routesOf(unmatched, [], rendered)
  const treeWith = (all: readonly SettingsClass[]): ConfigTree => {
    const tree = renderTree(render, {
      server: comment('only Gateways are routed'),
      http: all.flatMap(({ http }) => http),
    })
    const more = [
      ...renderSharedServers(gateway, all, render),
      ...renderGatewayHttp(gateway, all.filter(isGatewayClass), render),
    ]
    return withRouterHttp(withServingName(withInHttp(tree, more)))
  }
  return { ...withClasses(treeWith, used, keeper(used, held, render)), table, hosts }
}

/** The table of these hosts and of the Gateways, and the classes that it names. */
function routesOf(
  servers: readonly Server[],
  redirects: Model['wwwRedirects'],
  rendered: Rendered,
): { readonly table: RouteTable; readonly used: ReadonlyMap<string, SettingsClass> } {
  const { model } = rendered.render
  const used = new Map<string, SettingsClass>()
  const entries = servers.map((server) => {
    const { entry, classes } = routedHost(server, rendered)
    for (const one of classes) used.set(one.name, one)
    if (server.host !== catchAllHost) return { server, entry }
    const { own } = routerParts(server, rendered.render)
    for (const { settingsClass } of own) used.set(settingsClass.name, settingsClass)
    return { server, entry: withOddPaths(entry, own) }
  })
  const gateways = model.gateway && rendered.gatewayTable(model.gateway)
  for (const one of gateways?.classes ?? []) used.set(one.name, one)
  const moved = redirects.map((one) => [one.from, movedHost(one, model.settings['http-redirect-code'])] as const)
  return { table: routeTable(entries, moved, gateways?.entries), used }
}

function withClasses(
  treeWith: (classes: readonly SettingsClass[]) => ConfigTree,
  used: ReadonlyMap<string, SettingsClass>,
  kept: readonly SettingsClass[],
): Omit<RoutedConfig, 'table' | 'hosts'> {
  const frame = hashText(printConfig(treeWith([])))
  const all = [...used.values(), ...kept]
  return {
    tree: [comment(`routes are data, frame ${frame}`), ...treeWith(all)],
    frame,
    classes: [...used.keys()].sort(),
    rendered: all.map(({ name }) => name).sort(),
  }
}

/** The frame and the classes of a text that this renderer made; `undefined` for another text. */
export function readFrame(text: string): { readonly frame: string; readonly classes: readonly string[] } | undefined {
  const frame = /^# routes are data, frame ([0-9a-f]+)$/m.exec(text)?.[1]
  if (frame === undefined) return undefined
  const classes = [...text.matchAll(/^ *location (@class-[0-9a-f]+) \{$/gm)].map(([, name = '']) => name)
  return { frame, classes: [...new Set(classes)].sort() }
}

function planModel(rendered: Rendered): readonly HostPlan[] {
  const { model } = rendered.render
  const whole = whyNoRouter(model)
  const found = new Map<Server, string>()
  for (const server of model.servers) {
    const reason = whole ?? lookAt(server, rendered).reason
    if (reason !== undefined) found.set(server, reason)
  }
  const catchAll = model.servers.find(({ host }) => host === catchAllHost)
  const why = catchAll && found.get(catchAll)
  if (whole !== undefined || why === undefined) return planHosts(model.servers, found)
  const reason = `the catch-all host needs a server block: ${why}`
  return model.servers.map(({ host }) => ({ host, kind: 'static', reason: host === catchAllHost ? why : reason }))
}

function lookAt(server: Server, { render, looks }: Rendered): ServerLook {
  const known = looks.get(server)
  if (known !== undefined) return known
  const settings = server.locations.map((location) => locationSettings(location, server, render))
  const look = { settings, reason: whyStatic(server, render.model, settings) }
  looks.set(server, look)
  return look
}

function routedHost(server: Server, rendered: Rendered): RoutedHost {
  const known = rendered.hosts.get(server)
  if (known !== undefined) return known
  const host = hostRoutes(server, lookAt(server, rendered).settings, rendered.render, rendered.splitOnce)
  rendered.hosts.set(server, host)
  return host
}

function withRouterHttp(tree: ConfigTree): ConfigTree {
  // Expressions of paths are compiled once per worker.
  return withInHttp(tree, [directive('lua_regex_cache_max_entries', 16384), servingName])
}

function withInHttp(tree: ConfigTree, more: readonly ConfigNode[]): ConfigTree {
  return tree.map((node) =>
    node.kind === 'block' && node.name === 'http' ? block('http', [], [...node.children, ...more]) : node,
  )
}

function withoutRouter(render: RenderModel, hosts: readonly HostPlan[]): RoutedConfig {
  const tree = renderTree(render)
  return { tree, frame: hashText(printConfig(tree)), classes: [], rendered: [], table: {}, hosts }
}
