// Builds the TLS options that dial.ts uses to verify the API server and an HTTPS proxy: the trusted CAs and the
// expected host name. `TlsMaterial` holds the cluster's TLS settings, under the names of Node's options (`ca`, `cert`).
// Where Node's OpenSSL differs from Go, verification follows Go, so that certificates that work with kubectl work here.

import { type ConnectionOptions, createSecureContext } from 'node:tls'
import { readSystemCaCertificates, serverNameOptions, splitPemCertificates } from './go-trust.ts'
import type { EnvironmentVariables } from './proxy-of.ts'
import type { TlsMaterial } from './tls-material.ts'

/** CA certificates in PEM form. */
type CaCertificates = (string | Buffer)[]

/**
 * Returns the TLS options for the API server. Only the cluster's CA is trusted, or the system's CAs if the cluster has
 * none.
 */
export function buildServerTlsOptions(
  host: string,
  material: TlsMaterial,
  env: EnvironmentVariables,
): ConnectionOptions {
  const loadCaCertificates = (): CaCertificates =>
    material.ca?.length ? clusterCaCertificates(material) : readSystemCaCertificates(env)
  return buildTlsOptions(material.servername || host, loadCaCertificates, material)
}

/**
 * Returns the TLS options for an HTTPS proxy, which trust both the cluster's CA and the system's. The API server is
 * verified separately inside the tunnel.
 */
export function buildProxyTlsOptions(
  host: string,
  material: TlsMaterial,
  env: EnvironmentVariables,
): ConnectionOptions {
  return buildTlsOptions(host, () => [...clusterCaCertificates(material), ...readSystemCaCertificates(env)], material)
}

/**
 * Returns the whole text of `ca`, and then each of its CERTIFICATE blocks. The whole text also loads blocks of other
 * types, such as TRUSTED CERTIFICATE. The separate blocks are needed because OpenSSL stops at the first damaged one.
 */
function clusterCaCertificates({ ca }: TlsMaterial): CaCertificates {
  return ca ? [ca, ...splitPemCertificates(String(ca))] : []
}

/** Builds TLS options that verify `host` against the CAs. `loadCaCertificates` is not called if verification is off. */
export function buildTlsOptions(
  host: string,
  loadCaCertificates: () => CaCertificates,
  material: TlsMaterial,
): ConnectionOptions {
  const { cert, key } = material
  const verifiesPeer = material.rejectUnauthorized !== false
  return {
    // As in Go, every listed certificate is a trust anchor, even an intermediate CA or the server's own certificate.
    secureContext: createSecureContext({
      ca: verifiesPeer ? loadCaCertificates() : [],
      allowPartialTrustChain: true,
      cert,
      key,
    }),
    rejectUnauthorized: verifiesPeer,
    ...serverNameOptions(host),
  }
}
