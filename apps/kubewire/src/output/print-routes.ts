// Prints the routing table for `kubewire ingress render`. ingress-ts, the replacement for ingress-nginx, keeps most
// hosts as data in this table. Only "static" hosts get their own nginx server block. Each route in the table refers to
// a settings class.
//
// A host is printed with one line per path, in this form:
//
//   HOST
//     MODIFIER PATH  UPSTREAM  SETTINGS_CLASS  VARIABLE=VALUE …
//
// MODIFIER is that of an nginx `location`: `=` for an exact path, `~*` for a regex, and none for a prefix.

import { type ConfigNode, type ConfigTree, printConfig, type RoutedConfig } from '@kubewire/nginx-gen'
import { type HostEntry, type HostRoutes, lookupIn, type RouteEntry } from '@kubewire/nginx-gen/internal'

/**
 * Prints each host with its paths, then the hosts that need their own server block and why, then the nginx
 * configuration of the settings classes and server blocks. If `host` is given, prints only what concerns it.
 */
export function printRoutes(config: RoutedConfig, host: string | undefined): string {
  const lookup = lookupIn(config.table)
  const names = Object.keys(config.table).filter((name) => host === undefined || name === host)
  const entries = names.flatMap((name) => {
    const entry = lookup(name)
    return entry === undefined ? [] : [{ name, entry }]
  })
  const staticHosts = config.hosts.flatMap((plan) =>
    plan.kind === 'static' && (host === undefined || plan.host === host) ? [plan] : [],
  )
  const settingsClasses = new Set(
    entries.flatMap(({ entry }) => settingsClassesOf(entry.kind === 'alias' ? lookup(entry.of) : entry)),
  )
  return [
    ...entries.map(({ name, entry }) => printHost(name, entry)),
    ...staticHosts.map(({ host: name, reason }) => `${name}: separate server block, ${reason}\n`),
    ...blocksToPrint(config.tree, settingsClasses, new Set(staticHosts.map((plan) => plan.host))).map((node) =>
      printConfig([node]),
    ),
  ].join('\n')
}

function printHost(name: string, entry: HostEntry): string {
  if (entry.kind === 'alias') return `${name}: as ${entry.of}\n`
  if (entry.kind === 'moved') return `${name}: redirects with ${entry.status} to ${printTemplate(entry.target)}\n`
  // `exact`, `prefix`, `odd` and `patterns` refer to a route by its index in `routes`. `odd` has the prefixes that do
  // not end in a slash.
  const { redirects, exact, prefix, odd: prefixesWithoutSlash, patterns, routes } = entry
  // Each row has the modifier, the path, and what happens to the request.
  const rows = [
    ...redirects.map(({ path, status, target }) => ['=', path, `${status} ${printTemplate(target)}`]),
    ...Object.entries(exact).map(([path, at]) => ['=', path, printRoute(routes[at])]),
    ...Object.entries(prefix).map(([path, at]) => ['', path, printRoute(routes[at])]),
    ...prefixesWithoutSlash.map(([path, at]) => ['', path, printRoute(routes[at])]),
    ...patterns.map(({ pattern, route }) => ['~*', pattern, printRoute(routes[route])]),
  ]
  const width = Math.max(...rows.map(([, path = '']) => path.length))
  const lines = rows.map(
    ([modifier = '', path = '', action = '']) => `  ${modifier.padEnd(2)} ${path.padEnd(width)}  ${action}`,
  )
  return `${name}\n${lines.join('\n')}\n`
}

/** The nginx variables that identify a route's Ingress and Service. They are not printed as `name=value`. */
const identityVariables = [
  'namespace',
  'ingress_name',
  'service_name',
  'service_port',
  'location_path',
  'proxy_upstream_name',
]

/**
 * Prints a route's upstream, the name of its settings class, and its other variables. The upstream is the value of a
 * variable, so a route that sets none is printed as its class alone.
 */
function printRoute(route: RouteEntry | undefined): string {
  if (route === undefined) return ''
  // `route.set` is a flat list of nginx variables: name, value, name, value, …
  const { set: namesAndValues } = route
  if (namesAndValues.length === 0) return route.class
  const upstream = namesAndValues[namesAndValues.indexOf('proxy_upstream_name') + 1] ?? ''
  const variables: string[] = []
  for (let i = 0; i < namesAndValues.length; i += 2) {
    const name = namesAndValues[i] ?? ''
    if (!identityVariables.includes(name)) variables.push(`${name}=${namesAndValues[i + 1]}`)
  }
  // `route.fill` has the variables whose values are computed for each request.
  for (const { variable, parts } of route.fill ?? []) variables.push(`${variable}=${printTemplate(parts)}`)
  return [upstream, route.class, ...variables].join('  ')
}

/** Prints a template of literal text, nginx variables and regex capture groups. */
function printTemplate(parts: HostRoutes['redirects'][number]['target']): string {
  return parts
    .map((part) => {
      if (typeof part === 'string') return part
      return 'variable' in part ? `$${part.variable}` : `$${part.group}`
    })
    .join('')
}

function settingsClassesOf(entry: HostEntry | undefined): readonly string[] {
  return entry?.kind === 'host' ? entry.routes.map((route) => route.class) : []
}

// Returns the nginx blocks to print: the location of each settings class in `settingsClasses`, and the server block of
// each host in `staticHosts`.
function blocksToPrint(
  tree: ConfigTree,
  settingsClasses: ReadonlySet<string>,
  staticHosts: ReadonlySet<string>,
): readonly ConfigNode[] {
  const inHttp = tree.flatMap((node) => (node.kind === 'block' && node.name === 'http' ? node.children : []))
  const servers = inHttp.filter((node) => node.kind === 'block' && node.name === 'server')
  const locations = servers
    .flatMap((node) => (node.kind === 'block' ? node.children : []))
    .filter((node) => node.kind === 'block' && node.name === 'location' && settingsClasses.has(firstArgument(node)))
  return [...locations, ...servers.filter((node) => staticHosts.has(serverNameOf(node)))]
}

function serverNameOf(server: ConfigNode): string {
  const names = server.kind === 'block' ? server.children.find(isServerName) : undefined
  const text = names === undefined ? '' : firstArgument(names)
  // A wildcard host appears in `server_name` as `~^(?<subdomain>[\w-]+)\.example\.org$`. Convert it back to
  // `*.example.org`.
  const wildcard = /^~\^\(\?<subdomain>\[\\w-\]\+\)\\\.(.*)\$$/.exec(text)?.[1]
  return wildcard === undefined ? text : `*.${wildcard.replaceAll('\\.', '.')}`
}

function isServerName(node: ConfigNode): boolean {
  return node.kind === 'directive' && node.name === 'server_name'
}

function firstArgument(node: ConfigNode): string {
  const arg = node.kind === 'block' || node.kind === 'directive' ? node.args[0] : undefined
  return arg === undefined || arg.kind === 'list' ? '' : arg.text
}
