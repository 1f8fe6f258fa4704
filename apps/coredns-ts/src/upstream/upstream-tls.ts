// TLS towards upstreams. Certificates are read once for each configuration, and each upstream's last session is resumed.

import { readFileSync } from 'node:fs'
import { type ConnectionOptions, connect, createSecureContext, type SecureContext, type TLSSocket } from 'node:tls'
import type { ExchangeOptions, Upstream } from '@kubewire/dns-core'
import { certificatesIn, checkName, systemAuthorities } from '@kubewire/informer/internal'
import { fileErrorOf } from '../config/file-error.ts'

type TlsFiles = NonNullable<ExchangeOptions['tls']>

/** The TLS state of one loaded configuration. */
export class UpstreamTls {
  private readonly contexts = new Map<string, SecureContext>()
  private readonly sessions = new WeakMap<Upstream, Buffer>()

  /** The context of a `tls` property. Throws with the words of CoreDNS when a file cannot be used. */
  contextOf(files: TlsFiles = {}): SecureContext {
    const key = JSON.stringify([files.cert, files.key, files.ca])
    const context = this.contexts.get(key) ?? createContext(files)
    this.contexts.set(key, context)
    return context
  }

  /** Options of a connection, for callers that resume sessions themselves. */
  optionsOf({ address, port, serverName }: Upstream, { tls, sourceAddress }: ExchangeOptions): ConnectionOptions {
    return {
      host: address,
      port,
      secureContext: this.contextOf(tls),
      checkServerIdentity: (host, { raw }) => checkName(host, raw),
      ...(serverName === undefined ? {} : { servername: serverName }),
      ...(sourceAddress === undefined ? {} : { localAddress: sourceAddress }),
    }
  }

  connect(upstream: Upstream, options: ExchangeOptions, protocols: string[]): TLSSocket {
    const session = this.sessions.get(upstream)
    const socket = connect({
      ...this.optionsOf(upstream, options),
      ...(protocols.length === 0 ? {} : { ALPNProtocols: protocols }),
      ...(session === undefined ? {} : { session }),
    })
    // Node reports a session only after the certificate was verified.
    socket.on('session', (next: Buffer) => this.sessions.set(upstream, next))
    // After a reset at the end of the handshake, Node may never finish a write, and so never close the socket by itself.
    socket.once('end', () => socket.destroy())
    socket.on('error', () => {
      if (!socket.authorized) this.sessions.delete(upstream)
    })
    return socket
  }
}

function createContext({ cert, key, ca }: TlsFiles): SecureContext {
  const roots = ca === undefined ? systemAuthorities() : certificatesIn(read(ca, `error reading ${ca}`))
  if (ca !== undefined && roots.length === 0) throw new Error(`could not read root certs: no certificate in ${ca}`)
  const failure = 'could not load TLS cert'
  const pair = cert === undefined || key === undefined ? {} : { cert: read(cert, failure), key: read(key, failure) }
  try {
    // As in Go, every listed certificate is a trust anchor, also that of an intermediate CA.
    return createSecureContext({ ...pair, ca: roots, allowPartialTrustChain: true })
  } catch (cause) {
    throw new Error(`${failure}: ${cause instanceof Error ? cause.message : String(cause)}`, { cause })
  }
}

function read(path: string, failure: string): string {
  try {
    return readFileSync(path, 'latin1')
  } catch (cause) {
    throw new Error(`${failure}: ${fileErrorOf(path, cause).message}`, { cause })
  }
}
