// Predicts, without running nginx, which `server` block handles a request. Among the servers that listen on its port,
// it tries exact names, wildcards, regexes and finally the default server. The IP address in `listen` is ignored.
// Source: nginx "How nginx processes a request", ngx_http_core_module server_name.

import { capturesOf, compilePattern } from '../language/values/pattern.ts'
import { type FullRequest, normalizeHostHeader } from './request.ts'
import { nodesNamed, type SourceNode } from './source-tree.ts'

/** The selected server, and the reason why it was selected. */
export interface ServerMatch {
  readonly server: SourceNode
  readonly why: string
  /** The server's first `server_name`, which is the value of nginx's `$server_name`. */
  readonly serverName: string
  /** The groups that a regex `server_name` captured. Empty for any other match. */
  readonly captures: ReadonlyMap<string, string>
}

/** Selects the server among the children of the `http` block. Returns `undefined` if none listens on the port. */
export function matchServer(http: readonly SourceNode[], request: FullRequest): ServerMatch | undefined {
  const portServers = serversOnPort(http, request.port)
  if (portServers === undefined) return undefined
  const host = normalizeHostHeader(request.host)
  const exact = portServers.exact.get(host)
  if (exact !== undefined) return serverMatchOf(exact.server, `server_name ${exact.name} is the host`)
  const matched = matchWildcardName(portServers.wildcards, host) ?? matchRegexName(portServers.regexes, host)
  if (matched !== undefined) return matched
  const { server, isDefault } = portServers.fallback
  const why = isDefault ? 'no name matches; it is the default server' : 'no name matches; it is the first'
  return serverMatchOf(server, why)
}

interface NamedServer {
  readonly server: SourceNode
  readonly name: string
}

/** The servers of one port, grouped by the kind of their names. */
interface PortServers {
  readonly exact: ReadonlyMap<string, NamedServer>
  readonly wildcards: readonly NamedServer[]
  readonly regexes: readonly NamedServer[]
  /** The server that is used if no name matches: the `default_server` (`isDefault`), or else the first. */
  readonly fallback: { readonly server: SourceNode; readonly isDefault: boolean }
}

// Like nginx's hash tables, this index is built once per configuration and not for each request.
const portServersCache = new WeakMap<readonly SourceNode[], Map<number, PortServers | undefined>>()

function serversOnPort(http: readonly SourceNode[], port: number): PortServers | undefined {
  const byPort = portServersCache.get(http) ?? new Map<number, PortServers | undefined>()
  portServersCache.set(http, byPort)
  if (!byPort.has(port)) byPort.set(port, indexPortServers(http, port))
  return byPort.get(port)
}

function indexPortServers(http: readonly SourceNode[], port: number): PortServers | undefined {
  const servers = nodesNamed(http, 'server').filter((server) => listensOn(server, port))
  const [first] = servers
  if (first === undefined) return undefined
  const defaultServer = servers.find((server) => isDefault(server, port))
  const named = servers.flatMap((server) => serverNamesOf(server).map((name): NamedServer => ({ server, name })))
  const exact = new Map<string, NamedServer>()
  for (const candidate of named) {
    // A name such as `.example.org` also matches `example.org` itself. Wildcards and regexes need not be filtered out,
    // because no valid host name equals them.
    const host = candidate.name.replace(/^\./, '').toLowerCase()
    if (!exact.has(host)) exact.set(host, candidate)
  }
  return {
    exact,
    wildcards: named.filter(({ name }) => wildcardSuffix(name) !== undefined || wildcardPrefix(name) !== undefined),
    regexes: named.filter(({ name }) => name.startsWith('~')),
    fallback: { server: defaultServer ?? first, isDefault: defaultServer !== undefined },
  }
}

/** Returns the first `server_name`, or the empty string. */
function firstServerName(server: SourceNode): string {
  return serverNamesOf(server)[0] ?? ''
}

function serverNamesOf(server: SourceNode): readonly string[] {
  return nodesNamed(server.children, 'server_name').flatMap((node) => node.args)
}

function listensOn(server: SourceNode, port: number): boolean {
  const listens = nodesNamed(server.children, 'listen')
  // A server without `listen` listens on port 80, if nginx runs as root.
  if (listens.length === 0) return port === 80
  return listens.some((listen) => listenPort(listen) === port)
}

function isDefault(server: SourceNode, port: number): boolean {
  return nodesNamed(server.children, 'listen').some(
    (listen) =>
      listenPort(listen) === port && (listen.args.includes('default_server') || listen.args.includes('default')),
  )
}

/** Returns the port of a `listen` directive (80 if it has only an address), or `undefined` for a Unix socket. */
export function listenPort(listen: SourceNode): number | undefined {
  const address = listen.args[0] ?? ''
  if (address.startsWith('unix:')) return undefined
  if (/^\d+$/.test(address)) return Number(address)
  const port = /:(\d+)$/.exec(address)?.[1]
  return port === undefined ? 80 : Number(port)
}

// Returns the longest matching name that starts with an asterisk, or else the longest that ends with one.
function matchWildcardName(names: readonly NamedServer[], host: string): ServerMatch | undefined {
  const best = longestMatch(names, host, matchesLeadingWildcard) ?? longestMatch(names, host, matchesTrailingWildcard)
  return best && serverMatchOf(best.server, `server_name ${best.name} is the longest wildcard that matches`)
}

function longestMatch(
  names: readonly NamedServer[],
  host: string,
  matches: (name: string, host: string) => boolean,
): NamedServer | undefined {
  let best: NamedServer | undefined
  for (const candidate of names) {
    const isLonger = best === undefined || candidate.name.length > best.name.length
    if (isLonger && matches(candidate.name.toLowerCase(), host)) best = candidate
  }
  return best
}

function matchesLeadingWildcard(name: string, host: string): boolean {
  const suffix = wildcardSuffix(name)
  return suffix !== undefined && host.endsWith(suffix) && host.length > suffix.length
}

function matchesTrailingWildcard(name: string, host: string): boolean {
  const prefix = wildcardPrefix(name)
  return prefix !== undefined && host.startsWith(prefix) && host.length > prefix.length
}

/** Returns the fixed end of a name with a leading wildcard: `*.example.org` gives `.example.org`. */
function wildcardSuffix(name: string): string | undefined {
  if (name.startsWith('*.')) return name.slice(1)
  return name.startsWith('.') ? name : undefined
}

/** Returns the fixed start of a name with a trailing wildcard: `mail.*` gives `mail.`. */
function wildcardPrefix(name: string): string | undefined {
  return name.endsWith('.*') ? name.slice(0, -1) : undefined
}

function matchRegexName(names: readonly NamedServer[], host: string): ServerMatch | undefined {
  for (const { server, name } of names) {
    // nginx matches regex server names case-insensitively.
    const match = compilePattern(name.slice(1), true)?.exec(host)
    if (match) return { ...serverMatchOf(server, `server_name ${name} matches`), captures: capturesOf(match) }
  }
  return undefined
}

function serverMatchOf(server: SourceNode, why: string): ServerMatch {
  return { server, why, serverName: firstServerName(server), captures: new Map() }
}
