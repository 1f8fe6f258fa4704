// Opens TLS connections to upstreams, for DNS over TLS and DNS over HTTPS. Certificates are read once per loaded
// configuration, and each upstream's latest TLS session is resumed.

import { readFileSync } from 'node:fs'
import { type ConnectionOptions, connect, createSecureContext, type SecureContext, type TLSSocket } from 'node:tls'
import type { ExchangeOptions, Upstream } from '@kubewire/dns-core'
import {
  explainSmallKey,
  readSystemCaCertificates,
  serverNameOptions,
  splitPemCertificates,
} from '@kubewire/informer/internal'
import { messageOf } from '@kubewire/kube-model/internal'
import { fileErrorOf } from '../config/file-error.ts'

type TlsFiles = NonNullable<ExchangeOptions['tls']>

/** Caches the TLS contexts and sessions of one loaded configuration. */
export class UpstreamTlsCache {
  private readonly contexts = new Map<string, SecureContext>()
  private readonly sessions = new WeakMap<Upstream, Buffer>()

  /**
   * Returns the context for the files of a `forward` plugin's `tls` option. Throws with CoreDNS's error message if a
   * file cannot be used.
   */
  loadContext(files: TlsFiles = {}): SecureContext {
    const key = JSON.stringify([files.cert, files.key, files.ca])
    const context = this.contexts.get(key) ?? createContext(files)
    this.contexts.set(key, context)
    return context
  }

  /**
   * Returns the connection options without a cached session, for callers that resume sessions themselves, such as an
   * HTTPS agent.
   */
  connectionOptionsOf(
    { address, port, serverName }: Upstream,
    { tls, sourceAddress }: ExchangeOptions,
  ): ConnectionOptions {
    return {
      host: address,
      port,
      secureContext: this.loadContext(tls),
      ...serverNameOptions(serverName || address),
      ...(sourceAddress === undefined ? {} : { localAddress: sourceAddress }),
    }
  }

  /** Connects, and offers the upstream's latest session for resumption. `protocols` is the ALPN list, or empty. */
  connect(upstream: Upstream, options: ExchangeOptions, protocols: string[]): TLSSocket {
    const session = this.sessions.get(upstream)
    const socket = connect({
      ...this.connectionOptionsOf(upstream, options),
      ...(protocols.length === 0 ? {} : { ALPNProtocols: protocols }),
      ...(session === undefined ? {} : { session }),
    })
    // Node reports a session only after the certificate was verified.
    socket.on('session', (next: Buffer) => this.sessions.set(upstream, next))
    // Close as soon as the upstream does. Node would first wait for pending writes, which may never finish if the
    // upstream reset the connection at the end of the handshake.
    socket.once('end', () => socket.destroy())
    socket.on('error', (error) => {
      // This listener runs before those that report the error.
      error.message = explainSmallKey(error) ?? error.message
      // If the error came before the handshake succeeded, do not offer the cached session again.
      if (!socket.authorized) this.sessions.delete(upstream)
    })
    return socket
  }
}

function createContext({ cert, key, ca }: TlsFiles): SecureContext {
  const roots =
    ca === undefined ? readSystemCaCertificates() : splitPemCertificates(readPemFile(ca, `error reading ${ca}`))
  if (ca !== undefined && roots.length === 0) throw new Error(`could not read root certs: no certificate in ${ca}`)
  const errorPrefix = 'could not load TLS cert'
  const pair =
    cert === undefined || key === undefined
      ? {}
      : { cert: readPemFile(cert, errorPrefix), key: readPemFile(key, errorPrefix) }
  try {
    // As in CoreDNS, every listed certificate is a trust anchor, even an intermediate CA.
    return createSecureContext({ ...pair, ca: roots, allowPartialTrustChain: true })
  } catch (cause) {
    throw new Error(`${errorPrefix}: ${explainSmallKey(cause) ?? messageOf(cause)}`, { cause })
  }
}

function readPemFile(path: string, errorPrefix: string): string {
  try {
    return readFileSync(path, 'latin1')
  } catch (cause) {
    throw new Error(`${errorPrefix}: ${fileErrorOf(path, cause).message}`, { cause })
  }
}
