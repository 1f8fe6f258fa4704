// Lets the client accept an API server certificate whose extended key usage is anyExtendedKeyUsage. Go, and therefore
// kubectl, accepts that in place of serverAuth, but Node's OpenSSL does not. When a handshake fails for that reason,
// dial.ts connects again with the TLS options built here.

import { X509Certificate } from 'node:crypto'
import type { ConnectionOptions } from 'node:tls'
import { splitPemCertificates } from './go-trust.ts'
import type { TlsMaterial } from './tls-material.ts'
import { buildTlsOptions } from './trust.ts'

/** The OIDs of the extended key usages anyExtendedKeyUsage and serverAuth. */
const anyUsageOid = '2.5.29.37.0'
const serverAuthOid = '1.3.6.1.5.5.7.3.1'
/**
 * OpenSSL's trust settings (X509_CERT_AUX) in DER: `SEQUENCE { SEQUENCE { OID serverAuth } }`. With these, OpenSSL
 * accepts a certificate for a server regardless of its extended key usages.
 */
const serverAuthTrustSettings = Buffer.from('300c300a06082b06010505070301', 'hex')

/**
 * Checks the server's rejected certificate, `peer`, against the cluster's CAs. Returns the options for a second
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
