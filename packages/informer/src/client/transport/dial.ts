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
import { buildAnyUsageTlsOptions } from './any-key-usage.ts'
import { runCancellable } from './cancellable.ts'
import { connectTcp } from './connect-tcp.ts'
import { connectionError, errorCode, type HttpConnection } from './connection.ts'
import { createHttp1Connection } from './http1.ts'
import { openHttp2Connection } from './http2.ts'
import type { EnvironmentVariables } from './proxy-of.ts'
import type { TlsMaterial } from './tls-material.ts'
import { buildProxyTlsOptions, buildServerTlsOptions } from './trust.ts'
import { isSocks, openTunnel, proxyAuthHeaders, socketAddress } from './tunnel.ts'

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

/** The rejected certificate of each INVALID_PURPOSE error. `handshake` records it for `tlsOptionsForRetry`. */
const rejectedCertificateByError = new WeakMap<Error, X509Certificate>()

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
  const proxyTls = proxy?.protocol === 'https:' ? buildProxyTlsOptions(socketAddress(proxy).host, tls, env) : undefined
  const serverTls =
    server.protocol === 'https:' ? buildServerTlsOptions(socketAddress(server).host, tls, env) : undefined
  // client-go honours the same environment variable.
  const ALPNProtocols = env['DISABLE_HTTP2'] ? ['http/1.1'] : ['h2', 'http/1.1']
  // How HTTP/1.1 requests are addressed when they go to the server itself, directly or through a tunnel.
  const directTarget = { headers: { host: server.host }, pathPrefix: '' }

  // Runs the steps after the TCP connection. `retryTls` replaces `serverTls` in a second attempt; see `dial`.
  const negotiate = async (tcp: Socket, signal: AbortSignal, retryTls?: ConnectionOptions): Promise<HttpConnection> => {
    const socket = proxyTls
      ? await runStepWithTimeout('the TLS handshake', signal, () => handshake(tcp, proxyTls))
      : tcp
    // Plain HTTP through an HTTP proxy needs no tunnel. Each request goes to the proxy with an absolute URL.
    if (proxy && !isSocks(proxy) && !serverTls)
      return createHttp1Connection(socket, {
        headers: { ...directTarget.headers, ...proxyAuthHeaders(proxy) },
        pathPrefix: server.origin,
      })
    if (proxy) await runStepWithTimeout("the proxy's tunnel", signal, () => openTunnel(socket, proxy, server))
    if (!serverTls) return createHttp1Connection(socket, directTarget)
    const tlsOptions = { ...(retryTls ?? serverTls), ALPNProtocols }
    const tlsSocket = await runStepWithTimeout('the TLS handshake', signal, () => handshake(socket, tlsOptions))
    if (tlsSocket.alpnProtocol !== 'h2') return createHttp1Connection(tlsSocket, directTarget)
    return runStepWithTimeout('the HTTP/2 settings', signal, () => openHttp2Connection(tlsSocket, server.origin))
  }
  // Returns TLS options that trust the rejected certificate, if anyExtendedKeyUsage made the handshake fail and the
  // cluster's CA signed the certificate. Returns `undefined` for any other failure.
  const tlsOptionsForRetry = (error: unknown): ConnectionOptions | undefined => {
    const certificate = error instanceof Error ? rejectedCertificateByError.get(error) : undefined
    return certificate && buildAnyUsageTlsOptions(socketAddress(server).host, tls, certificate)
  }
  // Connects, and tries once more if `tlsOptionsForRetry` offers other options. `retryTls` is set only in that attempt.
  const dial = async (signal: AbortSignal, retryTls?: ConnectionOptions): Promise<HttpConnection> => {
    const { host, port } = socketAddress(proxy ?? server)
    const tcp = await runStepWithTimeout(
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
      const tlsForRetry = tlsOptionsForRetry(error)
      if (tlsForRetry === undefined) throw error
      return dial(signal, tlsForRetry)
    }
  }
  return (signal) => dial(signal)
}

/** Runs one step of connecting, with the timeout that `timeoutsMs` gives for `name`. */
async function runStepWithTimeout<T>(
  name: keyof typeof timeoutsMs,
  signal: AbortSignal,
  run: (signal: AbortSignal) => Promise<T>,
  timeoutMessageSuffix = '',
): Promise<T> {
  const timeout = new AbortController()
  const timer = setTimeout(() => timeout.abort(), timeoutsMs[name])
  try {
    return await runCancellable([signal, timeout.signal], run)
  } catch (error) {
    if (!timeout.signal.aborted) throw error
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
  const tlsSocket = connectTls({ ...options, socket }).on('error', () => undefined)
  // Destroy the socket as soon as the peer ends it. Node would first wait for pending writes, which may never finish if
  // the connection was reset at the end of the handshake.
  tlsSocket.once('end', () => tlsSocket.destroy())
  // Save the certificate before Node's own listener runs, because that destroys the socket if verification fails.
  let peerCertificateDer: Buffer | undefined
  tlsSocket.prependOnceListener('secure', () => {
    peerCertificateDer = tlsSocket.getPeerCertificate().raw
  })
  await once(tlsSocket, 'secureConnect').catch((error: Error) => {
    if (peerCertificateDer && errorCode(error) === 'INVALID_PURPOSE')
      rejectedCertificateByError.set(error, new X509Certificate(peerCertificateDer))
    throw error
  })
  return tlsSocket
}
