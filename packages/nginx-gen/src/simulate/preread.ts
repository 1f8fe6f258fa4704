// Predicts from a parsed nginx.conf what SSL passthrough does with a request, without running nginx. With passthrough,
// a stream server in front of the HTTP servers "prereads" the SNI name of the TLS handshake, and routes by it:
//
//   map $ssl_preread_server_name $target { db.example 10.0.0.7:443; default 127.0.0.1:442; }
//   server { listen 443; ssl_preread on; proxy_pass $target; }
// Source: ngx_stream_ssl_preread_module, ngx_stream_map_module.

import { compilePattern } from '../language/values/pattern.ts'
import { listenPort } from './match-server.ts'
import { type FullRequest, normalizeHostHeader } from './request.ts'
import { nodesNamed, type SourceNode } from './source-tree.ts'

/**
 * Where the stream server sends a connection: to a local HTTPS port (`terminated`), or directly to a backend
 * (`passed`). `node` is the map entry that decided it.
 */
export type PrereadResult =
  | { readonly kind: 'terminated'; readonly node: SourceNode; readonly port: number }
  | { readonly kind: 'passed'; readonly node: SourceNode; readonly target: string }

/**
 * Follows an HTTPS request through the stream server on its port. Returns `undefined` for plain HTTP, if no such
 * server routes by SNI name, or if `findMapEntry` finds no map entry.
 */
export function simulateSslPreread(nodes: readonly SourceNode[], request: FullRequest): PrereadResult | undefined {
  if (request.scheme !== 'https') return undefined
  const stream = nodesNamed(nodes, 'stream').flatMap(({ children }) => children)
  const targetVariable = findProxyPassTarget(stream, (listen) => listenPort(listen) === request.port)
  const map = nodesNamed(stream, 'map').find(
    ({ args }) => args[0] === '$ssl_preread_server_name' && args[1] === targetVariable,
  )
  const node = map && findMapEntry(map.children, normalizeHostHeader(request.host))
  const [mapTarget] = node?.args ?? []
  if (node === undefined || mapTarget === undefined) return undefined
  const port = /^127\.0\.0\.1:(\d+)$/.exec(mapTarget)?.[1]
  if (port !== undefined) return { kind: 'terminated', node, port: Number(port) }
  // The map may name another stream server, which then forwards to the backend.
  const finalTarget = findProxyPassTarget(stream, ({ args }) => args[0] === mapTarget) ?? mapTarget
  // A variable gets its value only at run time, so the target is then described in words.
  return { kind: 'passed', node, target: finalTarget.startsWith('$') ? 'the backend' : finalTarget }
}

/** Returns the `proxy_pass` target of the first stream server with a `listen` directive that matches. */
function findProxyPassTarget(
  stream: readonly SourceNode[],
  matchesListen: (listen: SourceNode) => boolean,
): string | undefined {
  for (const { children } of nodesNamed(stream, 'server'))
    if (nodesNamed(children, 'listen').some(matchesListen)) return nodesNamed(children, 'proxy_pass')[0]?.args[0]
  return undefined
}

/**
 * Returns the request as the HTTP server behind the stream server sees it. The client's address is kept if the HTTP
 * server reads it from the PROXY protocol, or if the request has the `real_ip_header`. Otherwise the server sees the
 * stream server's address, 127.0.0.1.
 *
 * @param http - the directives of the `http` block
 * @param port - the local HTTPS port to which the stream server sent the connection
 */
export function requestAfterPreread(http: readonly SourceNode[], request: FullRequest, port: number): FullRequest {
  const header = nodesNamed(http, 'real_ip_header')[0]?.args[0]?.toLowerCase() ?? ''
  // These `geo` blocks exist only if the configuration restores the client's address from the PROXY protocol header.
  // `$kubewire_is_hop` is 1 for a connection that comes from the stream server.
  const hasProxyProtocolGeo = nodesNamed(http, 'geo').some(
    ({ args }) => args[0] === '$proxy_protocol_addr' || args[0] === '$kubewire_is_hop',
  )
  const readsProxyProtocol = header === 'proxy_protocol' || hasProxyProtocolGeo
  const knowsClient = readsProxyProtocol || request.headers.has(header)
  return { ...request, port, clientAddress: knowsClient ? request.clientAddress : '127.0.0.1' }
}

/**
 * Returns the map entry for a host: an exact name, else the first matching regex, else `default`. Returns `undefined`
 * for a map with the `hostnames` flag, which is not simulated.
 */
function findMapEntry(entries: readonly SourceNode[], host: string): SourceNode | undefined {
  if (nodesNamed(entries, 'hostnames').length > 0) return undefined
  return (
    entries.find(({ name }) => name.toLowerCase() === host) ??
    entries.find(({ name }) => name.startsWith('~') && compilePattern(name.replace(/^~\*?/, ''), true)?.exec(host)) ??
    nodesNamed(entries, 'default')[0]
  )
}
