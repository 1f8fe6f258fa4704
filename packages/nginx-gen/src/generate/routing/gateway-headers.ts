// Request headers that are valid for a route, but not with nginx's defaults: names with underscores, and long lines.
// nginx decides before it knows the route, so it admits them, and lua/kubewire/request_headers.lua undoes that for Ingresses.

import { type ConfigNode, type ConfigTree, directive, lua } from '../../language/syntax/node.ts'
import { printConfig } from '../../language/syntax/print.ts'
import type { Model } from '../../read/model/model.ts'
import { oncePerObject } from '../../read/model/once-per-object.ts'
import type { RequestHeader } from '../nginx-conf/request-headers.ts'
import type { ActionEntry } from './gateway-entry.ts'
import type { SettingsClass } from './settings-class.ts'

/** What nginx admits beyond the ConfigMap. */
type Admitted = readonly [underscores: boolean, longLines: boolean]

/** What a Gateway's own ports admit. A snippet that reads a header before the router, or changes one, keeps the defaults. */
export function admittedHeaders({ settings }: Model): Admitted {
  const snippet = settings['server-snippet']
  const isUnguarded =
    /\$http_|location|_lua|underscores_in|error_page/.test(snippet) ||
    /input_headers|req\.\w+_header/.test([settings['http-snippet'], snippet, settings['location-snippet']].join())
  return [
    !settings['enable-underscores-in-headers'] && !isUnguarded,
    settings['large-client-header-buffers'] === '4 8k' && !snippet.includes('client_header_buffer'),
  ]
}

/** The same for the address of the Ingresses, whose other servers must be able to restore the defaults. */
function admittedOnShared(model: Model): Admitted {
  const { settings, options } = model
  const isShared = options.gateway?.serviceType === undefined || (options.gateway.shared?.length ?? 0) > 0
  const isOpen = isShared && !/\blisten\b|server_rewrite_by_lua/.test(settings['http-snippet'])
  const [underscores, longLines] = admittedHeaders(model)
  return [
    isOpen && underscores && settings['ignore-invalid-headers'],
    isOpen && longLines && settings['client-header-buffer-size'] === '1k',
  ]
}

/** The directives of a server that admits them. */
export function renderAdmitted([underscores, longLines]: Admitted): readonly ConfigNode[] {
  return [
    ...(underscores ? [directive('underscores_in_headers', 'on')] : []),
    ...(longLines ? [directive('large_client_header_buffers', 4, '32k')] : []),
  ]
}

/** The directives and the router of a server for both Ingresses and routes. */
export function renderSharedRouter(model: Model): {
  readonly head: readonly ConfigNode[]
  readonly router: ConfigNode
} {
  const admitted = admittedOnShared(model)
  return { head: renderAdmitted(admitted), router: lua('rewrite_by_lua_block', `kubewire.route_shared(${admitted})`) }
}

/** The headers before `Host` are read by the default server, or by that of the SNI. So the other servers need Lua too. */
export function withDefaultsRestored(tree: ConfigTree, model: Model): ConfigTree {
  const [underscores, longLines] = admittedOnShared(model)
  const restore = (node: ConfigNode): ConfigNode => {
    if (node.kind !== 'block') return node
    if (node.name === 'http') return { ...node, children: node.children.map(restore) }
    const own = node.children.map((one) => (one.kind === 'raw' ? one.text : 'name' in one ? one.name : '')).join(' ')
    if (node.name !== 'server' || !/\bserver_name\b/.test(own) || own.includes('server_rewrite_by_lua')) return node
    const args = [underscores && !/underscores_in|ignore_invalid/.test(own), longLines && !/header_buffer/.test(own)]
    const hook = lua('server_rewrite_by_lua_block', `kubewire.restore_defaults(${args})`)
    return args.includes(true) ? { ...node, children: [...node.children, hook] } : node
  }
  return underscores || longLines ? tree.map(restore) : tree
}

/** What a class sets, for backends and for auth subrequests, also in snippets. */
const namesSetBy = oncePerObject(({ location, server }: SettingsClass) =>
  Array.from(
    printConfig([location, ...server]).matchAll(
      /(?:_set_header|more_(?:set|clear)_input_headers)\s+(?:-r\s+)?["']?([\w-]+)/g,
    ),
    ([, name = '']) => name,
  ),
)

/** The headers that a client must not send in another spelling, as JSON for `drop_aliases`. */
export function printReserved(
  settingsClass: SettingsClass,
  managed: readonly RequestHeader[],
  action: ActionEntry | undefined,
): string {
  const changed = [...managed, ...(action?.request ?? [])].map(({ name }) => name)
  const names = [
    'Content-Length',
    'Transfer-Encoding',
    ...changed,
    ...(action?.auth?.copied ?? []),
    ...namesSetBy(settingsClass),
  ]
  const entries = names.map((name) => name.toLowerCase()).map((name) => [name.replaceAll('_', '-'), name])
  // Nested, because Lua adds fields such as `version` to an entry of the table.
  return JSON.stringify({ names: Object.fromEntries(entries.sort()) })
}
