// Renders the one `server` block that serves all hosts in the routing table. Its `location /` runs the Lua router,
// which looks the request up in that table and passes it to a settings class. Everything outside the settings classes
// depends only on the ConfigMap and the controller's flags.

import { hashText } from '../../../language/encoding/hash.ts'
import { block, type ConfigNode, directive, literal } from '../../../language/syntax/node.ts'
import { catchAllHost } from '../../../read/model/server.ts'
import {
  emptyCatchAllServer,
  type RenderedServer,
  type RenderModel,
  uniqueNodes,
} from '../../nginx-conf/render-model.ts'
import { renderServer } from '../../nginx-conf/server.ts'
import { earlyResponseVariables, type SettingsClass } from '../classes/settings-class.ts'
import type { RouteEntry } from '../table/route.ts'

/** The parts of a server without Ingress paths, from which the router's server is built. */
export interface RouterParts {
  /** The directives that precede the locations, and the error page locations that all hosts share. */
  readonly head: readonly ConfigNode[]
  /**
   * The paths that nginx answers itself on the catch-all host, such as the health check. Each has its own settings
   * class.
   */
  readonly builtInPaths: readonly {
    readonly path: string
    readonly route: RouteEntry
    readonly settingsClass: SettingsClass
  }[]
}

/**
 * The first `server_name` of an additional copy of the router's server; it is not a real host. The copy's other names
 * are hosts of the routing table that another server's wildcard or regex would otherwise match. nginx prefers an exact
 * name, so their requests still reach the router (see listed-names.ts).
 */
export const placeholderServerName = 'router.invalid'

/** Renders an empty server and splits it into `RouterParts`. Without `name`, it is the default server. */
export function renderRouterParts(render: RenderModel, name: string = catchAllHost): RouterParts {
  const { server } = renderServer({ ...emptyCatchAllServer, host: name }, render)
  const children = server.kind === 'block' ? server.children : []
  const isBuiltIn = (node: ConfigNode): boolean => builtInPath(node) !== undefined
  return {
    head: children.filter((node) => !isBuiltIn(node)),
    builtInPaths: children.filter(isBuiltIn).map((node) => splitBuiltInLocation(node, builtInPath(node) ?? '')),
  }
}

/**
 * Renders the router's server with the given settings classes.
 *
 * @param head - the directives that precede the locations
 * @param router - the directives that run the Lua router
 */
export function renderRouterServer(
  head: readonly ConfigNode[],
  classes: readonly SettingsClass[],
  router: readonly ConfigNode[],
): RenderedServer {
  const sorted = [...classes].sort((a, b) => (a.name < b.name ? -1 : 1))
  const children = [
    ...head,
    // The body size is unlimited here, because the router applies the limit of the matched route.
    block('location', ['/'], [directive('client_max_body_size', 0), ...router]),
    // Shortly before a reload, the router sends HTTP/1 requests here to be routed again with keep-alive off, so that
    // their connections close after the response.
    block('location', ['@drain'], [directive('keepalive_timeout', 0), directive('client_max_body_size', 0), ...router]),
    renderVariableDeclarations(),
    ...uniqueNodes(sorted.flatMap(({ server }) => server)),
    ...sorted.map(({ location }) => location),
  ]
  return { server: block('server', [], uniqueNodes(children)), http: sorted.flatMap(({ http }) => http) }
}

/**
 * Renders a location that no request enters. Lua can assign only to variables that nginx.conf declares, so it has a
 * `set` directive for each variable that the router assigns.
 */
function renderVariableDeclarations(): ConfigNode {
  const names = [
    ...['namespace', 'ingress_name', 'service_name', 'service_port', 'location_path', 'proxy_upstream_name'],
    // The `earlyResponseVariables` make a settings class answer at once with a trailing-slash redirect or a 413.
    ...['route_host', 'route_data', 'subdomain', earlyResponseVariables.slash, earlyResponseVariables.tooLarge],
  ]
  return block(
    'location',
    ['@route-variables'],
    names.map((name) => directive('set', `$${name}`, literal(''))),
  )
}

// Returns the path of a built-in location of the catch-all server, such as the health check. Returns `undefined` for
// other nodes, including named locations and those with a modifier.
function builtInPath(node: ConfigNode): string | undefined {
  if (node.kind !== 'block' || node.name !== 'location') return undefined
  const [path] = node.args
  if (node.args.length !== 1 || path === undefined) return undefined
  return path.kind !== 'list' && path.text.startsWith('/') ? path.text : undefined
}

/** Converts a built-in location into a settings class and a route that leads to it. */
function splitBuiltInLocation(node: ConfigNode, path: string): RouterParts['builtInPaths'][number] {
  const children = node.kind === 'block' ? node.children : []
  const name = `@class-${hashText(JSON.stringify([path, children]))}`
  const location = block('location', [name], children)
  // The route sets no nginx variables. A `maxBodyBytes` of 0 means no limit.
  return {
    path,
    route: { class: name, set: [] },
    settingsClass: { name, location, server: [], http: [], maxBodyBytes: 0 },
  }
}
