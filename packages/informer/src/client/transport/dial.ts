// Opens a connection for the connection pool. The steps are TCP, the proxy tunnel if any, TLS, and HTTP/2 or HTTP/1.1
// as negotiated by ALPN.
//
// A server that works with kubectl should work here too. Go's TLS, which kubectl uses, accepts a certificate whose
// extended key usage is anyExtendedKeyUsage, but Node's OpenSSL rejects it with INVALID_PURPOSE. After that error, the
// certificate is checked against the cluster's CA, and a second connection trusts just that certificate.

import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import type { Socket } from 'node:net'
import { type ConnectionOptions, connect as connectTls, type TLSSocket } from 'node:tls'
import { cancellable } from './cancellable.ts'
import { connectTcp } from './connect-tcp.ts'
import { connectionError, errorCode, type HttpConnection } from './connection.ts'
import { http1Connection } from './http1.ts'
import { http2Connection } from './http2.ts'
import type { EnvironmentVariables } from './proxy-of.ts'
import type { TlsMaterial } from './tls-material.ts'
import { anyUsageTrust, proxyTrust, serverTrust } from './trust.ts'
import { isSocks, openTunnel, proxyHeaders, socketAddress } from './tunnel.ts'

/**
 * The timeout of each step, from client-go's transport/cache.go and Go's net/http. The timeout for the HTTP/2 settings
 * is that of client-go's health check. Each key completes the message "timed out waiting for …".
 */
const timeoutsMs = {
  'the TCP connection': 30_000,
  'the TLS handshake': 10_000,
  "the proxy's tunnel": 60_000,
  'the HTTP/2 settings': 45_000,
}

/** Maps an INVALID_PURPOSE error to the rejected certificate. `handshake` records it, and `retryTlsAfter` reads it. */
const rejectedForUsage = new WeakMap<Error, X509Certificate>()

/** The server, proxy and TLS settings of a connection. */
export interface DialOptions {
  readonly server: URL
  readonly proxy: URL | undefined
  readonly tls: TlsMaterial
  readonly env: EnvironmentVariables
}

/** Opens a connection. The signal has no effect once it is open. */
export type Dial = (signal: AbortSignal) => Promise<HttpConnection>

/**
 * Returns a function that opens connections to the server. Certificates are loaded once, here, and an invalid one
 * causes an exception.
 */
export function createDial({ server, proxy, tls, env }: DialOptions): Dial {
  // The TLS options for the proxy and for the server. `undefined` means that this peer does not use TLS.
  const proxyTls = proxy?.protocol === 'https:' ? proxyTrust(socketAddress(proxy).host, tls, env) : undefined
  const serverTls = server.protocol === 'https:' ? serverTrust(socketAddress(server).host, tls, env) : undefined
  // client-go honours the same environment variable.
  const ALPNProtocols = env['DISABLE_HTTP2'] ? ['http/1.1'] : ['h2', 'http/1.1']
  // How HTTP/1.1 requests are addressed when they go to the server itself, directly or through a tunnel.
  const directTarget = { headers: { host: server.host }, pathPrefix: '' }

  // Runs the steps after the TCP connection. `retryTls` replaces `serverTls` in a second attempt; see `dial`.
  const negotiate = async (tcp: Socket, signal: AbortSignal, retryTls?: ConnectionOptions): Promise<HttpConnection> => {
    const socket = proxyTls ? await runStep('the TLS handshake', signal, () => handshake(tcp, proxyTls)) : tcp
    // Plain HTTP through an HTTP proxy needs no tunnel. Each request goes to the proxy with an absolute URL.
    if (proxy && !isSocks(proxy) && !serverTls)
      return http1Connection(socket, {
        headers: { ...directTarget.headers, ...proxyHeaders(proxy) },
        pathPrefix: server.origin,
      })
    if (proxy) await runStep("the proxy's tunnel", signal, () => openTunnel(socket, proxy, server))
    if (!serverTls) return http1Connection(socket, directTarget)
    const tlsOptions = { ...(retryTls ?? serverTls), ALPNProtocols }
    const secure = await runStep('the TLS handshake', signal, () => handshake(socket, tlsOptions))
    if (secure.alpnProtocol !== 'h2') return http1Connection(secure, directTarget)
    return runStep('the HTTP/2 settings', signal, () => http2Connection(secure, server.origin))
  }
  // Returns TLS options that trust the rejected certificate, if anyExtendedKeyUsage made the handshake fail and the
  // cluster's CA signed the certificate. Returns `undefined` for any other failure.
  const retryTlsAfter = (error: unknown): ConnectionOptions | undefined => {
    const certificate = error instanceof Error ? rejectedForUsage.get(error) : undefined
    return certificate && anyUsageTrust(socketAddress(server).host, tls, certificate)
  }
  // Connects, and tries once more if `retryTlsAfter` offers other options. `retryTls` is set only in that attempt.
  const dial = async (signal: AbortSignal, retryTls?: ConnectionOptions): Promise<HttpConnection> => {
    const { host, port } = socketAddress(proxy ?? server)
    const tcp = await runStep(
      'the TCP connection',
      signal,
      (stop) => connectTcp(host, port, stop),
      ` to ${host} port ${port}`,
    )
    try {
      return await negotiate(tcp, signal, retryTls)
    } catch (error) {
      tcp.destroy()
      if (retryTls !== undefined) throw error
      const tlsForRetry = retryTlsAfter(error)
      if (tlsForRetry === undefined) throw error
      return dial(signal, tlsForRetry)
    }
  }
  return (signal) => dial(signal)
}

/** Runs one step of connecting, with the timeout that `timeoutsMs` gives for `name`. */
async function runStep<T>(
  name: keyof typeof timeoutsMs,
  signal: AbortSignal,
  run: (signal: AbortSignal) => Promise<T>,
  timeoutMessageSuffix = '',
): Promise<T> {
  const limit = new AbortController()
  const timer = setTimeout(() => limit.abort(), timeoutsMs[name])
  try {
    return await cancellable([signal, limit.signal], run)
  } catch (error) {
    if (!limit.signal.aborted) throw error
    throw connectionError(
      'ETIMEDOUT',
      `timed out after ${timeoutsMs[name] / 1000} s waiting for ${name}${timeoutMessageSuffix}`,
    )
  } finally {
    clearTimeout(timer)
  }
}

async function handshake(socket: Socket, options: ConnectionOptions): Promise<TLSSocket> {
  // The empty listener keeps a socket error after the handshake from becoming an uncaught exception.
  const secure = connectTls({ ...options, socket }).on('error', () => undefined)
  // Destroy the socket as soon as the peer ends it. Node would first wait for pending writes, which may never finish if
  // the connection was reset at the end of the handshake.
  secure.once('end', () => secure.destroy())
  // Save the certificate before Node's own listener runs, because that destroys the socket if verification fails.
  let peer: Buffer | undefined
  secure.prependOnceListener('secure', () => {
    peer = secure.getPeerCertificate().raw
  })
  await once(secure, 'secureConnect').catch((error: Error) => {
    if (peer && errorCode(error) === 'INVALID_PURPOSE') rejectedForUsage.set(error, new X509Certificate(peer))
    throw error
  })
  return secure
}
