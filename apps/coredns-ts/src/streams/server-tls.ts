// The tls plugin's settings as Node takes them, and the half of `client_auth` that Node leaves to its user.

import type { EventEmitter } from 'node:events'
import { appendFileSync, readFileSync } from 'node:fs'
import type { TLSSocket, TlsOptions } from 'node:tls'
import type { TlsConfig } from '@kubewire/dns-core'

/** Options of a TLS server. Throws when a file cannot be read. */
export function serverTlsOptions(tls: TlsConfig, handshakeTimeoutMs: number): TlsOptions {
  return {
    cert: readFileSync(tls.cert),
    key: readFileSync(tls.key),
    ...(tls.ca === undefined ? {} : { ca: asClientAnchors(readFileSync(tls.ca, 'latin1')) }),
    handshakeTimeout: handshakeTimeoutMs,
    requestCert: tls.clientAuth !== undefined,
    rejectUnauthorized: tls.clientAuth === 'require_and_verify',
  }
}

/** What `openssl x509 -addtrust clientAuth` appends to a certificate. */
const clientAuthTrust = Buffer.from('300c300a06082b06010505070302', 'hex')

// In Go every listed certificate is a trust anchor, also an intermediate CA. Node's servers ignore `allowPartialTrustChain`.
function asClientAnchors(pem: string): Buffer {
  const trusted = (_block: string, base64: string): string => {
    const bytes = Buffer.concat([Buffer.from(base64, 'base64'), clientAuthTrust])
    const lines = bytes.toString('base64').replace(/.{1,64}/g, '$&\n')
    return `-----BEGIN TRUSTED CERTIFICATE-----\n${lines}-----END TRUSTED CERTIFICATE-----`
  }
  return Buffer.from(pem.replace(/-----BEGIN CERTIFICATE-----([^-]+)-----END CERTIFICATE-----/g, trusted), 'latin1')
}

/** Appends the secrets of a server's sessions to the file of `keylog`. Throws when it cannot be written. */
export function logKeys({ keyLog }: TlsConfig, server: EventEmitter): void {
  if (keyLog === undefined) return
  const append = (text: string | Buffer): void => appendFileSync(keyLog, text, { mode: 0o600 })
  try {
    append('')
  } catch (cause) {
    throw new Error(`plugin/tls: unable to write TLS Key Log to ${JSON.stringify(keyLog)}: ${cause}`, { cause })
  }
  server.on('keylog', append)
}

/** Whether a client's certificate is as `client_auth` wants it; the handshake refused the rest. */
export function admitsClient(tls: TlsConfig, socket: TLSSocket): boolean {
  switch (tls.clientAuth) {
    case undefined:
    case 'request':
      return true
    case 'require':
      return hasCertificate(socket)
    case 'verify_if_given':
      return socket.authorized || !hasCertificate(socket)
    default:
      return socket.authorized
  }
}

function hasCertificate(socket: TLSSocket): boolean {
  return Object.keys(socket.getPeerCertificate() ?? {}).length > 0
}

/** A text that differs when the settings admit other clients. */
export function admissionOf(tls: TlsConfig | undefined): string {
  return tls === undefined ? 'plain' : `${tls.clientAuth} ${tls.ca === undefined ? '' : readFileSync(tls.ca, 'latin1')}`
}
