// Whom a Go program trusts over TLS, where Node differs: the system's authorities, and how a name is checked. The API
// client and the DNS server's upstreams share it. Source: Go crypto/x509 (root_linux.go, root_unix.go, verify.go).

import { X509Certificate } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'
import { isIP } from 'node:net'
import { join } from 'node:path'
import tls from 'node:tls'
import type { Environment } from './proxy-of.ts'

const bundles = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/ssl/ca-bundle.pem',
  '/etc/pki/tls/cacert.pem',
  '/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem',
  '/etc/ssl/cert.pem',
]
const directories = ['/etc/ssl/certs', '/etc/pki/tls/certs']

/** The system's bundle or `SSL_CERT_FILE`, its directories or `SSL_CERT_DIR`, and `NODE_EXTRA_CA_CERTS`, as PEM. */
export function systemAuthorities(env: Environment = {}): string[] {
  const { SSL_CERT_FILE: file, SSL_CERT_DIR: directory, NODE_EXTRA_CA_CERTS: extra } = { ...process.env, ...env }
  const files = (directory ? directory.split(':') : directories).flatMap(filesIn)
  if (extra) files.push(extra)
  return [...new Set([...(file ? readCertificates(file) : defaultBundle()), ...files.flatMap(readCertificates)])]
}

/** The certificates in a PEM text. OpenSSL stops reading a text at a damaged one, so it must get them one by one. */
export function certificatesIn(text: string): string[] {
  return text.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? []
}

/**
 * The reason why a certificate is not valid for a host name or address, if there is one. Node's own check would also
 * accept the Common Name and partial wildcards.
 */
export function checkName(host: string, certificate: Buffer | string): Error | undefined {
  const parsed = new X509Certificate(certificate)
  const isValid = isIP(host) ? parsed.checkIP(host) !== undefined : hasName(parsed, host.replace(/\.$/, ''))
  if (isValid) return undefined
  const message = `x509: certificate is valid for ${parsed.subjectAltName ?? 'no names'}, not ${host}`
  return Object.assign(new Error(message), { code: 'ERR_TLS_CERT_ALTNAME_INVALID' })
}

function hasName(certificate: X509Certificate, name: string): boolean {
  // To OpenSSL, a leading dot means any subdomain.
  if (name === '' || name.startsWith('.')) return false
  const wildcard = name.replace(/^[^.]+(?=\.)/, '*')
  return [name, wildcard].some((text) => certificate.checkHost(text, { subject: 'never', wildcards: false }))
}

/** Node's own list stands in for a missing bundle, and for the verifiers of macOS and Windows, which Go would ask. */
function defaultBundle(): readonly string[] {
  const bundle = bundles.map(readCertificates).find(({ length }) => length > 0) ?? []
  if (process.platform === 'linux' && bundle.length > 0) return bundle
  // From Node 22.15 on, this list follows --use-system-ca.
  const { getCACertificates } = tls as { getCACertificates?: () => readonly string[] }
  return [...bundle, ...(getCACertificates?.() ?? tls.rootCertificates)]
}

function filesIn(directory: string): string[] {
  try {
    return readdirSync(directory).map((name) => join(directory, name))
  } catch {
    return []
  }
}

function readCertificates(path: string): string[] {
  try {
    return certificatesIn(readFileSync(path, 'latin1'))
  } catch {
    return []
  }
}
