// Validates the admission webhook's certificate, before the webhook reloads it or `ingress-ts webhook-certificate`
// makes the API server trust it.

import { createPrivateKey, X509Certificate } from 'node:crypto'

/**
 * Returns the `caBundle` with which the API server verifies the webhook, given the `data` of the webhook's TLS Secret.
 * It is `ca.crt`, or `tls.crt` if `ca.crt` is missing or empty. Both the input values and the result are base64.
 * Returns `undefined` if `tls.crt` cannot be parsed, has expired or does not cover `host`.
 */
export function caBundleFor(
  data: { readonly [key: string]: string } | undefined,
  host: string,
  nowMs: number,
): string | undefined {
  const { 'tls.crt': serverCertificate = '', 'ca.crt': caCertificate } = data ?? {}
  try {
    const certificate = new X509Certificate(Buffer.from(serverCertificate, 'base64'))
    // Only subjectAltName counts. The common name is ignored.
    const hasHost = certificate.checkHost(host, { subject: 'never' }) !== undefined
    const isUnexpired = Date.parse(certificate.validTo) > nowMs
    if (!hasHost || !isUnexpired) return undefined
    return caCertificate || serverCertificate
  } catch {
    return undefined
  }
}

/** Throws if the PEM key does not match the PEM certificate, as when a renewal has replaced only one of them so far. */
export function checkKeyMatchesCertificate({ cert, key }: { readonly cert: string; readonly key: string }): void {
  if (!new X509Certificate(cert).checkPrivateKey(createPrivateKey(key)))
    throw new Error('the key does not match the certificate')
}
