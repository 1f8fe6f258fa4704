// The certificate authorities of the operating system, which client-go trusts when a kubeconfig names none and Node does not.
// Source: Go crypto/x509/root_linux.go and root_unix.go.

import { readdirSync, readFileSync } from 'node:fs'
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

/** The system's authorities and Node's own, as PEM. */
export function systemAuthorities(env: Environment): string[] {
  const { SSL_CERT_FILE: file, SSL_CERT_DIR: directory, NODE_EXTRA_CA_CERTS: extra } = { ...process.env, ...env }
  const paths = [...(file ? [file] : bundles), ...(directory ? directory.split(':') : directories).flatMap(filesIn)]
  // Node 22.15 and later can name the authorities that they would use.
  const { getCACertificates } = tls as { getCACertificates?: () => readonly string[] }
  const own = getCACertificates?.() ?? [...tls.rootCertificates, ...(extra ? certificatesIn(extra) : [])]
  return [...new Set([...own, ...paths.flatMap(certificatesIn)])]
}

function filesIn(directory: string): readonly string[] {
  try {
    return readdirSync(directory).map((name) => join(directory, name))
  } catch {
    return []
  }
}

function certificatesIn(path: string): readonly string[] {
  try {
    return readFileSync(path, 'latin1').match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? []
  } catch {
    return []
  }
}
