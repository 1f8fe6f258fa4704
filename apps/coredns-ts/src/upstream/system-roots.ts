// The certificate authorities that the system trusts, found where Go finds them (crypto/x509, root_linux.go).

import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { rootCertificates } from 'node:tls'

const bundles = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/ssl/ca-bundle.pem',
  '/etc/pki/tls/cacert.pem',
  '/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem',
  '/etc/ssl/cert.pem',
]
const directories = ['/etc/ssl/certs', '/etc/pki/tls/certs']

/**
 * The bundle (`SSL_CERT_FILE`), the directories (`SSL_CERT_DIR`) and `NODE_EXTRA_CA_CERTS`, as PEM. On a system without
 * a bundle, Node's own list takes its place.
 */
export function systemRoots(): string[] {
  const { SSL_CERT_FILE: file, SSL_CERT_DIR: directory, NODE_EXTRA_CA_CERTS: extra } = process.env
  const bundle = (file ? [file] : bundles).map(readCertificates).find(({ length }) => length > 0)
  const files = [...(directory ? directory.split(':') : directories).flatMap(filesIn), ...(extra ? [extra] : [])]
  return [...new Set([...(bundle ?? (file ? [] : rootCertificates)), ...files.flatMap(readCertificates)])]
}

/** The certificates in a PEM text. */
export function certificatesIn(text: string): string[] {
  return text.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? []
}

function readCertificates(path: string): string[] {
  try {
    return certificatesIn(readFileSync(path, 'latin1'))
  } catch {
    return []
  }
}

function filesIn(directory: string): string[] {
  try {
    return readdirSync(directory).map((name) => join(directory, name))
  } catch {
    return []
  }
}
