// The certificate authorities of the operating system, which client-go trusts when a kubeconfig names none and Node does not.
// Source: Go crypto/x509/root_linux.go and root_unix.go.

import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import tls from 'node:tls'
import type { TlsMaterial } from './login.ts'

const bundles = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/ssl/ca-bundle.pem',
  '/etc/pki/tls/cacert.pem',
  '/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem',
  '/etc/ssl/cert.pem',
]
const directories = ['/etc/ssl/certs', '/etc/pki/tls/certs']

/** Adds the system's authorities to Node's own, unless the material names an authority or turns verification off. */
export function withSystemAuthorities(material: TlsMaterial): TlsMaterial & { secureContext?: tls.SecureContext } {
  if (material.ca !== undefined || material.rejectUnauthorized === false) return material
  const { SSL_CERT_FILE: file, SSL_CERT_DIR: directory, NODE_EXTRA_CA_CERTS: extra } = process.env
  const paths = [...(file ? [file] : bundles), ...(directory?.split(':') ?? directories).flatMap(filesIn)]
  const system = paths.flatMap(certificatesIn)
  if (system.length === 0) return material
  // Node 22.15 and later can name the authorities that they would use.
  const { getCACertificates } = tls as { getCACertificates?: () => readonly string[] }
  const own = getCACertificates?.() ?? [...tls.rootCertificates, ...(extra ? certificatesIn(extra) : [])]
  // As `ca`, the hundreds of certificates would be parsed again for each connection.
  return { ...material, secureContext: tls.createSecureContext({ ...material, ca: [...new Set([...own, ...system])] }) }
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
