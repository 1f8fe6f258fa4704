// Converts the settings of the `tls` plugin to Node's TLS options, for the TLS and HTTPS listeners. Also enforces the
// `client_auth` modes that Node's handshake does not.

import type { EventEmitter } from 'node:events'
import { appendFileSync, readFileSync } from 'node:fs'
import { createSecureContext, type TLSSocket, type TlsOptions } from 'node:tls'
import type { TlsConfig } from '@kubewire/dns-core/internal'
import { explainSmallKey } from '@kubewire/informer/internal'

/** Reads the certificate files and returns the options for a TLS server. Throws if a file cannot be read. */
export function serverTlsOptions(tls: TlsConfig, handshakeTimeoutMs: number): TlsOptions {
  const pair = { cert: readFileSync(tls.cert), key: readFileSync(tls.key) }
  try {
    createSecureContext(pair)
  } catch (cause) {
    // Creating the server reports any other fault.
    const smallKey = explainSmallKey(cause)
    if (smallKey !== undefined) throw new Error(`plugin/tls: ${tls.cert}: ${smallKey}`, { cause })
  }
  return {
    ...pair,
    ...(tls.ca === undefined ? {} : { ca: markTrustedForClientAuth(readFileSync(tls.ca, 'latin1')) }),
    handshakeTimeout: handshakeTimeoutMs,
    requestCert: tls.clientAuth !== undefined,
    rejectUnauthorized: tls.clientAuth === 'require_and_verify',
  }
}

/** The DER bytes that `openssl x509 -addtrust clientAuth` appends to a certificate. */
const clientAuthTrust = Buffer.from('300c300a06082b06010505070302', 'hex')

// Marks each certificate of the CA file as trusted for client authentication. CoreDNS accepts a client whose chain ends
// at any certificate in that file, even an intermediate CA. OpenSSL requires a root CA unless the certificate has this
// mark, and Node's servers ignore `allowPartialTrustChain`, the option that would lift the requirement.
function markTrustedForClientAuth(pem: string): Buffer {
  const toTrustedPem = (_block: string, base64: string): string => {
    const bytes = Buffer.concat([Buffer.from(base64, 'base64'), clientAuthTrust])
    const lines = bytes.toString('base64').replace(/.{1,64}/g, '$&\n')
    return `-----BEGIN TRUSTED CERTIFICATE-----\n${lines}-----END TRUSTED CERTIFICATE-----`
  }
  return Buffer.from(
    pem.replace(/-----BEGIN CERTIFICATE-----([^-]+)-----END CERTIFICATE-----/g, toTrustedPem),
    'latin1',
  )
}

/**
 * Appends the server's TLS session secrets to the `keylog` file, if one is configured. Throws if the file cannot be
 * written.
 */
export function enableTlsKeyLog({ keyLog }: TlsConfig, server: EventEmitter): void {
  if (keyLog === undefined) return
  const append = (text: string | Buffer): void => appendFileSync(keyLog, text, { mode: 0o600 })
  try {
    // Create the file now, so that an unwritable path fails here rather than during a handshake.
    append('')
  } catch (cause) {
    throw new Error(`plugin/tls: unable to write TLS Key Log to ${JSON.stringify(keyLog)}: ${cause}`, { cause })
  }
  server.on('keylog', append)
}

/**
 * Reports whether a client that completed the handshake satisfies `client_auth`. The handshake itself enforces only
 * `require_and_verify`.
 */
export function satisfiesClientAuth(tls: TlsConfig, socket: TLSSocket): boolean {
  switch (tls.clientAuth) {
    case undefined:
    case 'request':
      return true
    case 'require':
      return hasCertificate(socket)
    case 'verify_if_given':
      return socket.authorized || !hasCertificate(socket)
    // The remaining mode is `require_and_verify`.
    default:
      return socket.authorized
  }
}

function hasCertificate(socket: TLSSocket): boolean {
  return Object.keys(socket.getPeerCertificate() ?? {}).length > 0
}

/**
 * Returns the `client_auth` mode and the contents of the CA file as one string, or `plain` without TLS. A reload
 * compares it with the previous string, and closes the open connections if it differs.
 */
export function readClientAuthFingerprint(tls: TlsConfig | undefined): string {
  return tls === undefined ? 'plain' : `${tls.clientAuth} ${tls.ca === undefined ? '' : readFileSync(tls.ca, 'latin1')}`
}
