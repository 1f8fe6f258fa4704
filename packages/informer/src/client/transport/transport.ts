// Sends HTTP requests to the API server. It keeps a connection pool for each origin, selects the proxy, and replaces a
// pool when its TLS credentials change.

import { isDeepStrictEqual } from 'node:util'
import type { WireRequest, WireResponse } from './connection.ts'
import { createDial } from './dial.ts'
import { HttpConnectionPool } from './pool.ts'
import { type EnvironmentVariables, parseProxyUrl, proxyFromEnvironment } from './proxy-of.ts'
import type { TlsMaterial } from './tls-material.ts'

/** The proxy settings of a transport. */
export interface TransportOptions {
  /** The proxy to use. Defaults to the one set in the environment. */
  readonly proxyUrl?: string | undefined
  /** The environment variables, such as `HTTPS_PROXY`. Defaults to `process.env`. */
  readonly env?: EnvironmentVariables
}

/** Sends requests over pooled connections. `close` aborts all of them. */
export interface HttpTransport {
  send(server: URL, tls: TlsMaterial, request: WireRequest): Promise<WireResponse>
  close(): Promise<void>
}

/** Creates a transport. Connections are opened on demand. */
export function createTransport({ proxyUrl, env = process.env }: TransportOptions): HttpTransport {
  const poolsByOrigin = new Map<string, { readonly tls: TlsMaterial; readonly pool: HttpConnectionPool }>()
  // Replaced pools that may still have open requests. They are kept so that `close` can abort those too.
  let replacedPools: readonly HttpConnectionPool[] = []

  const getOrCreatePool = (server: URL, tls: TlsMaterial): HttpConnectionPool => {
    const existing = poolsByOrigin.get(server.origin)
    if (existing !== undefined && isDeepStrictEqual(existing.tls, tls)) return existing.pool
    const proxyText = proxyUrl || proxyFromEnvironment(server.origin, env)
    const proxy = proxyText ? parseProxyUrl(proxyText) : undefined
    if (proxyText && !proxy) throw new Error('the proxy is not a valid http, https or socks5 URL')
    const pool = new HttpConnectionPool(createDial({ server, proxy, tls, env }))
    poolsByOrigin.set(server.origin, { tls, pool })
    // The TLS credentials have changed. The old pool closes each connection only once its requests have ended, so
    // open watches are not interrupted.
    if (existing !== undefined) {
      existing.pool.closeWhenIdle()
      replacedPools = [...replacedPools, existing.pool].filter(({ isEmpty }) => !isEmpty)
    }
    return pool
  }
  return {
    send: (server, tls, request) => getOrCreatePool(server, tls).send(request),
    close: async () => {
      const pools = [...replacedPools, ...[...poolsByOrigin.values()].map(({ pool }) => pool)]
      poolsByOrigin.clear()
      await Promise.all(pools.map((pool) => pool.close()))
    },
  }
}
