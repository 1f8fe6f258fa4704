// Which certificates the admission webhook may serve, and the API server may be told to trust.

import { createPrivateKey, X509Certificate } from 'node:crypto'

/** The `caBundle` for the data of a Secret; `undefined` unless the API server would accept its certificate for the host. */
export function caBundleFor(
  data: { readonly [key: string]: string } | undefined,
  host: string,
  nowMs: number,
): string | undefined {
  const { 'tls.crt': served = '', 'ca.crt': authority } = data ?? {}
  try {
    const certificate = new X509Certificate(Buffer.from(served, 'base64'))
    const hasHost = certificate.checkHost(host, { subject: 'never' }) !== undefined
    return hasHost && Date.parse(certificate.validTo) > nowMs ? authority || served : undefined
  } catch {
    return undefined
  }
}

/** Throws unless the key is that of the certificate, as it is not while only one of two files has been renewed. */
export function checkPair({ cert, key }: { readonly cert: string; readonly key: string }): void {
  if (!new X509Certificate(cert).checkPrivateKey(createPrivateKey(key)))
    throw new Error('the key does not match the certificate')
}
