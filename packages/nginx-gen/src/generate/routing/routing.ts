// Builds the routing table, from which the Lua router serves hosts without a `server` block. Also collects the settings
// classes that the routes use. A settings class is a named location shared by routes with equal settings. Used by
// base-config.ts and by the controller's pipeline.

import type { ConfigNode } from '../../language/syntax/node.ts'
import { chooseForm } from '../../read/flags/form.ts'
import type { Model } from '../../read/model/model.ts'
import { oncePerObject } from '../../read/model/once-per-object.ts'
import { catchAllHost, type Server } from '../../read/model/server.ts'
import { locationSettings } from '../nginx-conf/location.ts'
import type { ConfigPaths } from '../nginx-conf/paths.ts'
import { type RenderedSettings, type RenderModel, renderModelOf } from '../nginx-conf/render-model.ts'
import { createTargetSplitter, type SplitTarget } from './gateway-settings-class.ts'
import { renderGatewayTable } from './gateway-table.ts'
import { hostRoutes, movedHost, withBuiltInPaths } from './host-routes.ts'
import { whyStatic } from './plan-hosts.ts'
import { routerParts } from './router-server.ts'
import type { SettingsClass } from './settings-class.ts'
import { createSplitter, type SplitOnce } from './split.ts'
import { type RouteTable, routeTable } from './table.ts'

/** The functions and caches for building the routing table of one model (the translated Ingresses and Gateways). */
export interface Routing {
  /** The model with its rendering caches, which stay valid while its options and settings are unchanged. */
  readonly render: RenderModel
  /** A copy of `render` for rendering settings classes, whose directives are written for use with the Lua router. */
  readonly classRender: RenderModel
  /** Splits the settings of an Ingress location into a settings class and per-route values, with a cache. */
  readonly splitOnce: SplitOnce
  /** Splits the settings of a Gateway API rule's target in the same way. */
  readonly splitTarget: SplitTarget
  /** Returns the rendered settings of a server's locations and, if the server needs its own block, the reason. */
  readonly inspectServer: (server: Server) => {
    readonly settings: readonly RenderedSettings[]
    readonly reason: string | undefined
  }
}

/**
 * Prepares a model for dynamic routing. The caches of `previous` are reused if the options and settings are unchanged.
 */
export function routingOf(model: Model, paths: ConfigPaths, previous: Routing | undefined): Routing {
  // `hoists` would move the default directives of locations into the `http` block. Without it, each settings class
  // contains all its directives.
  const render = renderModelOf(model, paths, previous?.render, /* hoists */ false)
  // `rendered` caches the directives of locations. `classRender` renders them differently, so it cannot share the cache
  // of `render`. Its previous cache is still valid if `renderModelOf` has kept that of `render`.
  const rendered = previous?.render.rendered === render.rendered ? previous.classRender.rendered : new WeakMap()
  // `data` selects the form of nginx.conf in which routes come from the routing table.
  const classRender = { ...render, rendered, form: chooseForm(model.options, 'data') }
  const inspectServer = oncePerObject((server: Server) => {
    const settings = server.locations.map((location) => locationSettings(location, server, classRender))
    return { settings, reason: whyStatic(server, model, settings) }
  })
  // If `renderModelOf` has kept its cache of server blocks, the options and settings are unchanged, so the previous
  // `splitOnce` and `splitTarget` can be kept too.
  if (previous !== undefined && render.servers === previous.render.servers)
    return { ...previous, render, classRender, inspectServer }
  // A settings class may inherit its `client_max_body_size` from these.
  const enclosingDirectives: readonly ConfigNode[] = [
    ...render.defaults,
    { kind: 'raw', text: model.settings['http-snippet'] },
    { kind: 'raw', text: model.settings['server-snippet'] },
  ]
  const splitOnce = createSplitter(enclosingDirectives)
  return { render, classRender, splitOnce, splitTarget: createTargetSplitter(classRender, splitOnce), inspectServer }
}

/**
 * Builds the routing table for `servers`, the model's Gateways and `redirects`, which come from the annotation
 * `from-to-www-redirect`. `used` contains the settings classes that the table refers to.
 */
export function routesOf(
  servers: readonly Server[],
  redirects: Model['wwwRedirects'],
  { render, classRender, splitOnce, splitTarget, inspectServer }: Routing,
): { readonly table: RouteTable; readonly used: ReadonlyMap<string, SettingsClass> } {
  const { model } = render
  const used = new Map<string, SettingsClass>()
  // The per-route values that Lua applies, such as source ranges. They have table entries of their own.
  const routeDataEntries = new Map<string, string>()
  const entries = servers.map((server) => {
    const { entry, classes, locations } = hostRoutes(server, inspectServer(server).settings, classRender, splitOnce)
    for (const { data } of locations) if (data !== undefined) routeDataEntries.set(data.key, data.text)
    for (const settingsClass of classes) used.set(settingsClass.name, settingsClass)
    // Only the catch-all host has built-in paths, such as the health check.
    if (server.host !== catchAllHost) return { server, entry }
    const { builtInPaths } = routerParts(render)
    for (const { settingsClass } of builtInPaths) used.set(settingsClass.name, settingsClass)
    return { server, entry: withBuiltInPaths(entry, builtInPaths) }
  })
  const gateways = model.gateway && renderGatewayTable(model.gateway, render, splitTarget)
  for (const settingsClass of gateways?.classes ?? []) used.set(settingsClass.name, settingsClass)
  const redirectEntries = redirects.map(
    (redirect) => [redirect.from, movedHost(redirect, model.settings['http-redirect-code'])] as const,
  )
  return {
    table: routeTable(entries, redirectEntries, new Map([...routeDataEntries, ...(gateways?.entries ?? [])])),
    used,
  }
}
