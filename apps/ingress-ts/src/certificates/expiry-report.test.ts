import { describe, expect, it } from 'vitest'
import type { CertificateDetails } from '../metrics/metrics.ts'
import { createExpiryWarner } from './expiry-report.ts'

const dayMs = 24 * 60 * 60 * 1000

function certificate(days: number): CertificateDetails {
  return {
    host: 'a.example.org',
    namespace: 'shop',
    secretName: 'tls',
    identifier: '1',
    issuerCommonName: '',
    issuerOrganization: '',
    serialNumber: '1',
    publicKeyAlgorithm: 'RSA',
    notAfterMs: days * dayMs,
  }
}

describe('the certificate expiry report', () => {
  it.each([
    ['logs nothing while expiry is ten or more days away', 11, 1, []],
    ['warns once when expiry is less than ten days away', 10.5, 1, ['a certificate expires within ten days']],
    [
      'warns again when the certificate has expired',
      10.5,
      11,
      ['a certificate expires within ten days', 'a certificate has expired'],
    ],
  ] as const)('%s', (_, endDays, untilDay, wanted) => {
    const lines: string[] = []
    const report = createExpiryWarner({ warn: (message) => lines.push(message) })
    for (let day = 0; day <= untilDay; day++) report([certificate(endDays)], day * dayMs)
    expect(lines).toEqual(wanted)
  })
})
