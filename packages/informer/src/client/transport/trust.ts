// Builds the TLS options that dial.ts uses to verify the API server and an HTTPS proxy: the trusted CAs and the
// expected host name. `TlsMaterial` holds the cluster's TLS settings, under the names of Node's options (`ca`, `cert`).
// Where Node's OpenSSL differs from Go, verification follows Go, so that certificates that work with kubectl work here.

import { X509Certificate } from 'node:crypto'
import { isIP } from 'node:net'
import { type ConnectionOptions, createSecureContext } from 'node:tls'
import { readSystemCaCertificates, splitPemCertificates, verifyHostname } from './go-trust.ts'
import type { EnvironmentVariables } from './proxy-of.ts'
import type { TlsMaterial } from './tls-material.ts'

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

/** The OIDs of the extended key usages anyExtendedKeyUsage and serverAuth. */
const anyUsageOid = '2.5.29.37.0'
const serverAuthOid = '1.3.6.1.5.5.7.3.1'
/**
 * OpenSSL's trust settings (X509_CERT_AUX) in DER: `SEQUENCE { SEQUENCE { OID serverAuth } }`. With these, OpenSSL
 * accepts a certificate for a server regardless of its extended key usages.
 */
const serverAuthTrustSettings = Buffer.from('300c300a06082b06010505070301', 'hex')

/**
 * Go accepts anyExtendedKeyUsage in place of serverAuth, but OpenSSL does not. When a handshake fails for that reason,
 * this function checks the server's certificate, `peer`, against the cluster's CAs. It returns the options for a second
 * handshake that trusts only `peer`, or `undefined` if the check fails.
 *
 * Call it only after OpenSSL has reported a key usage error. OpenSSL checks the issuer, then the usage, then the dates
 * and name constraints. It continues after an error, and each later error replaces the earlier one. So a usage error
 * proves that the dates and name constraints are valid, but not the issuer, which is verified again here.
 */
export function buildAnyUsageTlsOptions(
  host: string,
  material: TlsMaterial,
  peer: X509Certificate,
): ConnectionOptions | undefined {
  const caPems = splitPemCertificates(String(material.ca ?? ''))
  if (!caPems.some((caPem) => isValidThroughAnyUsage(peer, caPem))) return undefined
  // OpenSSL's TRUSTED CERTIFICATE format is the certificate followed by its trust settings, in 64-column base64.
  const lines = Buffer.concat([peer.raw, serverAuthTrustSettings])
    .toString('base64')
    .replace(/.{1,64}/g, '$&\n')
  const anchor = `-----BEGIN TRUSTED CERTIFICATE-----\n${lines}-----END TRUSTED CERTIFICATE-----`
  return buildTlsOptions(material.servername || host, () => [anchor], material)
}

/**
 * Reports whether all of these are true:
 *
 * - `peer` is signed by the CA, or is the CA.
 * - Each of the two certificates may be used for a server.
 * - At least one of them has anyExtendedKeyUsage.
 */
function isValidThroughAnyUsage(peer: X509Certificate, caPem: string): boolean {
  try {
    const issuer = new X509Certificate(caPem)
    // Node's `keyUsage` lists the extended key usages. A certificate without that extension may be used for a server.
    const usages = [peer, issuer].map(({ keyUsage = [serverAuthOid] }) => keyUsage)
    const isUsageAllowed = usages.every((usage) => usage.includes(anyUsageOid) || usage.includes(serverAuthOid))
    const hasSigned = issuer.ca && peer.checkIssued(issuer) && peer.verify(issuer.publicKey)
    const involvesAnyUsage = usages.flat().includes(anyUsageOid)
    const isTrusted = hasSigned || issuer.raw.equals(peer.raw)
    return isUsageAllowed && involvesAnyUsage && isTrusted
  } catch {
    return false
  }
}

type CaCertificates = (string | Buffer)[]

/**
 * Returns the whole text of `ca`, and then each of its CERTIFICATE blocks. The whole text also loads blocks of other
 * types, such as TRUSTED CERTIFICATE. The separate blocks are needed because OpenSSL stops at the first damaged one.
 */
function clusterCaCertificates({ ca }: TlsMaterial): CaCertificates {
  return ca ? [ca, ...splitPemCertificates(String(ca))] : []
}

/** Builds TLS options that verify `host` against the CAs. `loadCaCertificates` is not called if verification is off. */
function buildTlsOptions(
  host: string,
  loadCaCertificates: () => CaCertificates,
  material: TlsMaterial,
): ConnectionOptions {
  const { cert, key } = material
  const name = host.replace(/\.$/, '')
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
    // RFC 6066 §3: SNI must not be an IP address or end in a dot.
    ...(isIP(name) ? {} : { servername: name }),
    checkServerIdentity: (_host, peer) => verifyHostname(name, peer.raw),
  }
}
