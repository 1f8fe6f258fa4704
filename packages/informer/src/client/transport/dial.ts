// Opens one connection: TCP, the proxy's tunnel, TLS, and then the protocol that the server chose.

import { once } from 'node:events'
import { connect as connectTcp, type Socket } from 'node:net'
import { type ConnectionOptions, connect as connectTls, type TLSSocket } from 'node:tls'
import { cancellable } from './cancellable.ts'
import type { Connection } from './connection.ts'
import { http1Connection, keepAliveMs } from './http1.ts'
import { http2Connection } from './http2.ts'
import type { Environment } from './proxy-of.ts'
import { proxyTrust, serverTrust, type TlsMaterial } from './trust.ts'
import { isSocks, openTunnel, proxyHeaders, socketAddress } from './tunnel.ts'

/** How a server is reached. */
export interface Route {
  readonly server: URL
  readonly proxy: URL | undefined
  readonly tls: TlsMaterial
  readonly env: Environment
}

/** Opens a connection. The signal has no effect once it is open. */
export type Dial = (signal: AbortSignal) => Promise<Connection>

/** Reads the certificates once for all connections. Throws if they are not valid. */
export function createDial({ server, proxy, tls, env }: Route): Dial {
  const toProxy = proxy?.protocol === 'https:' ? proxyTrust(socketAddress(proxy).host, tls, env) : undefined
  const toServer = server.protocol === 'https:' ? serverTrust(socketAddress(server).host, tls, env) : undefined
  // The switch of client-go.
  const ALPNProtocols = env['DISABLE_HTTP2'] ? ['http/1.1'] : ['h2', 'http/1.1']
  const direct = { headers: { host: server.host }, pathPrefix: '' }

  const negotiate = async (tcp: Socket): Promise<Connection> => {
    await once(tcp, 'connect')
    const socket = toProxy ? await handshake(tcp, toProxy) : tcp
    if (proxy && !isSocks(proxy) && !toServer)
      return http1Connection(socket, {
        headers: { ...direct.headers, ...proxyHeaders(proxy) },
        pathPrefix: server.origin,
      })
    if (proxy) await openTunnel(socket, proxy, server)
    if (!toServer) return http1Connection(socket, direct)
    const secure = await handshake(socket, { ...toServer, ALPNProtocols })
    return secure.alpnProtocol === 'h2' ? http2Connection(secure, server.origin) : http1Connection(secure, direct)
  }
  return async (signal) => {
    const options = { noDelay: true, keepAlive: true, keepAliveInitialDelay: keepAliveMs }
    // An error also reaches whatever is using the socket.
    const tcp = connectTcp({ ...socketAddress(proxy ?? server), ...options }).on('error', () => undefined)
    try {
      return await cancellable([signal], () => negotiate(tcp))
    } catch (error) {
      tcp.destroy()
      throw error
    }
  }
}

async function handshake(socket: Socket, options: ConnectionOptions): Promise<TLSSocket> {
  const secure = connectTls({ ...options, socket }).on('error', () => undefined)
  await once(secure, 'secureConnect')
  return secure
}
