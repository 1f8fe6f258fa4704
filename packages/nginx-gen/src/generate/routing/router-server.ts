// The server of all hosts that are data: the router, and the classes as named locations. Only the ConfigMap and flags
// decide what stands outside those.

import { hashText } from '../../language/encoding/hash.ts'
import { block, type ConfigNode, directive, literal, regex } from '../../language/syntax/node.ts'
import { catchAllHost } from '../../read/model/server.ts'
import { defaultServer, type RenderedServer, type RenderModel } from '../nginx-conf/render-model.ts'
import { renderServer, unique } from '../nginx-conf/server.ts'
import type { RouteEntry } from './route.ts'
import { earlyAnswers, type SettingsClass } from './settings-class.ts'

/** The catch-all server without locations, taken apart. */
export interface RouterParts {
  /** What stands before the locations, and error pages of all hosts. */
  readonly head: readonly ConfigNode[]
  /** Paths that nginx answers for hosts no rule names, each with a class of its own. */
  readonly own: readonly { readonly path: string; readonly route: RouteEntry; readonly settingsClass: SettingsClass }[]
}

/** The first name of the server that lists names of the routing table. */
export const listingName = 'router.invalid'

/** The parts of the default server, or of one that has a name. */
export function routerParts(render: RenderModel, name: string = catchAllHost): RouterParts {
  const { server } = renderServer({ ...defaultServer, host: name }, render)
  const children = server.kind === 'block' ? server.children : []
  const isOwn = (node: ConfigNode): boolean => ownPath(node) !== undefined
  return {
    head: children.filter((node) => !isOwn(node)),
    own: children.filter(isOwn).map((node) => ownLocation(node, ownPath(node) ?? '')),
  }
}

/**
 * The server with these classes.
 *
 * @param matchesEverySni - nginx answers 421 for a host with client certificates only if the connection's SNI matched a
 * `server_name`. The router then matches every name, and must be the last server.
 */
export function routerServer(
  { head }: RouterParts,
  classes: readonly SettingsClass[],
  matchesEverySni: boolean,
  ...router: readonly ConfigNode[]
): RenderedServer {
  const sorted = [...classes].sort((a, b) => (a.name < b.name ? -1 : 1))
  const children = [
    ...head,
    ...(matchesEverySni ? [directive('server_name', regex('~.'))] : []),
    block('location', ['/'], [directive('client_max_body_size', 0), ...router]),
    block('location', ['@drain'], [directive('keepalive_timeout', 0), directive('client_max_body_size', 0), ...router]),
    renderDeclarations(),
    ...unique(sorted.flatMap(({ server }) => server)),
    ...sorted.map(({ location }) => location),
  ]
  return { server: block('server', [], unique(children)), http: sorted.flatMap(({ http }) => http) }
}

/** Nobody enters it: here so that nginx knows the variables that the router sets. */
function renderDeclarations(): ConfigNode {
  const names = [
    ...['namespace', 'ingress_name', 'service_name', 'service_port', 'location_path', 'proxy_upstream_name'],
    ...['route_host', 'route_data', 'subdomain', earlyAnswers.slash, earlyAnswers.tooLarge],
  ]
  return block(
    'location',
    ['@route-variables'],
    names.map((name) => directive('set', `$${name}`, literal(''))),
  )
}

// A location that is neither named nor of a feature: nginx's own answers, which the catch-all server alone gives.
function ownPath(node: ConfigNode): string | undefined {
  if (node.kind !== 'block' || node.name !== 'location') return undefined
  const [first, second] = node.args
  const path = second === undefined && first?.kind !== 'list' ? (first?.text ?? '') : ''
  return path.startsWith('/') ? path : undefined
}

function ownLocation(node: ConfigNode, path: string): RouterParts['own'][number] {
  const children = node.kind === 'block' ? node.children : []
  const name = `@class-${hashText(JSON.stringify([path, children]))}`
  const location = block('location', [name], children)
  return {
    path,
    route: { class: name, set: [] },
    settingsClass: { name, location, server: [], http: [], maxBodyBytes: 0 },
  }
}
