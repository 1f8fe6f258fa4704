// The simulator predicts how nginx would handle a request, without running nginx. This file defines that request, and
// normalizes its path and host as nginx does.
// Source: nginx ngx_http_parse_complex_uri, ngx_http_core_module merge_slashes.

/** An HTTP request to simulate, as a client would send it. */
export interface SimulatedRequest {
  /** Default: `http`. */
  readonly scheme?: 'http' | 'https'
  /** The Host header, with a port if the client would send one. It is also the SNI name of an HTTPS request. */
  readonly host: string
  /** The request target as sent, with path and query. Default: `/`. */
  readonly path?: string
  /** Default: `GET`. */
  readonly method?: string
  /** The request headers. Names are case-insensitive. */
  readonly headers?: { readonly [name: string]: string }
  /** The client's IP address. Default: 127.0.0.1. */
  readonly clientAddress?: string
  /**
   * The address of a proxy that the connection comes through. The simulation assumes that nginx still learns
   * `clientAddress`, for example from X-Forwarded-For.
   */
  readonly proxyAddress?: string
  /** The port that the client connects to. Default: 80 for HTTP and 443 for HTTPS. */
  readonly port?: number
}

/** A `SimulatedRequest` with all defaults applied. */
export interface FullRequest {
  readonly scheme: 'http' | 'https'
  readonly host: string
  /** The path and query as sent: `SimulatedRequest.path`. */
  readonly target: string
  readonly method: string
  /** Keyed by lower-case header name. */
  readonly headers: ReadonlyMap<string, string>
  readonly clientAddress: string
  readonly proxyAddress?: string
  readonly port: number
}

/** Applies the defaults to a request, and adds its Host header. */
export function withRequestDefaults(request: SimulatedRequest): FullRequest {
  const scheme = request.scheme ?? 'http'
  const headers = new Map<string, string>([['host', request.host]])
  for (const [name, value] of Object.entries(request.headers ?? {})) headers.set(name.toLowerCase(), value)
  return {
    scheme,
    host: request.host,
    target: request.path ?? '/',
    method: request.method ?? 'GET',
    headers,
    clientAddress: request.clientAddress ?? '127.0.0.1',
    ...(request.proxyAddress !== undefined && { proxyAddress: request.proxyAddress }),
    port: request.port ?? (scheme === 'https' ? 443 : 80),
  }
}

/**
 * Splits a request target into the decoded, normalized path that nginx matches locations against (`$uri`) and the query
 * (`$args`). Returns `undefined` if nginx would answer 400. `mergesSlashes` is nginx's `merge_slashes`.
 */
export function normalizeTarget(
  target: string,
  mergesSlashes = true,
): { readonly uri: string; readonly args: string } | undefined {
  const [beforeFragment = ''] = target.split('#')
  const queryStart = beforeFragment.indexOf('?')
  const path = queryStart === -1 ? beforeFragment : beforeFragment.slice(0, queryStart)
  const decoded = decodePath(path)
  if (decoded === undefined || !decoded.startsWith('/')) return undefined
  const uri = resolveDotSegments(mergesSlashes ? decoded.replaceAll(/\/{2,}/g, '/') : decoded)
  if (uri === undefined) return undefined
  return { uri, args: queryStart === -1 ? '' : beforeFragment.slice(queryStart + 1) }
}

/** Resolves `.` and `..` in an absolute path. Returns `undefined` if the path leads above the root. */
function resolveDotSegments(path: string): string | undefined {
  const segments = path.slice(1).split('/')
  const resolved: string[] = []
  for (const segment of segments) {
    if (segment === '..') {
      if (resolved.length === 0) return undefined
      resolved.pop()
    } else if (segment !== '.') resolved.push(segment)
  }
  // A final dot segment leaves a trailing slash: `/a/b/..` becomes `/a/`.
  const last = segments.at(-1)
  if (last === '.' || last === '..') resolved.push('')
  return `/${resolved.join('/')}`
}

/**
 * Normalizes a Host header as nginx does before it compares server names: lower case, without a port or a trailing dot.
 */
export function normalizeHostHeader(host: string): string {
  // An IPv6 address in brackets contains colons, so it cannot be cut at the first one.
  const bare = /^\[[^\]]*\]/.exec(host)?.[0] ?? host.split(':')[0] ?? ''
  return bare.toLowerCase().replace(/\.$/, '')
}

// Percent-decodes a path as UTF-8, or byte by byte if it is not valid UTF-8. Returns `undefined` for a malformed escape
// or `%00`.
function decodePath(path: string): string | undefined {
  if (!path.includes('%')) return path
  if (/%(?![0-9a-f]{2})/i.test(path) || /%00/.test(path)) return undefined
  try {
    return decodeURIComponent(path)
  } catch {
    return path.replaceAll(/%([0-9a-f]{2})/gi, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)))
  }
}
