// Creates the self-signed default certificate at startup. nginx serves it for hosts that have no other certificate. Its
// names and key usage are those of ingress-nginx 1.15 (ssl.go, GetFakeSSLCert).

import { createSelfSigned } from './self-signed.ts'

export const fakeIssuer = {
  organization: 'Acme Co',
  commonName: 'Kubernetes Ingress Controller Fake Certificate',
} as const

const yearMs = 365 * 24 * 3600 * 1000

/** Returns the certificate and its key as one PEM text. It is valid for a year from `nowMs` (Unix time). */
export async function createFakeCertificate(nowMs: number): Promise<string> {
  const { cert, key } = await createSelfSigned({
    subject: [
      { name: 'organizationName', value: fakeIssuer.organization },
      { name: 'commonName', value: fakeIssuer.commonName },
    ],
    host: 'ingress.local',
    notBeforeMs: nowMs,
    notAfterMs: nowMs + yearMs,
  })
  return `${cert}${key}`
}
