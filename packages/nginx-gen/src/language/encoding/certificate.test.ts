import { describe, expect, it } from 'vitest'
import { pem } from '../../fixtures/pem.ts'
import { coversHost, readCertificate } from './certificate.ts'
import { keyMatches } from './embedded-key.ts'

describe('a certificate', () => {
  const facts = readCertificate(pem.certificate)

  it('is parsed into its names, issuer, key algorithm and validity', () => {
    expect(facts).toMatchObject({
      commonName: 'tea.example',
      dnsNames: ['tea.example', '*.tea.example'],
      ipAddresses: ['192.0.2.7'],
      issuerOrganization: 'Example',
      publicKeyAlgorithm: 'ECDSA',
    })
    expect((facts?.notAfterMs ?? 0) - (facts?.notBeforeMs ?? 0)).toBe(36500 * 86_400_000)
  })

  it.each([
    ['tea.example', true],
    ['TEA.example.', true],
    ['a.tea.example', true],
    ['a.b.tea.example', false],
    ['192.0.2.7', true],
    ['milk.example', false],
    ['*.tea.example', true],
  ])('covers %s: %s', (host, covered) => {
    expect(facts !== undefined && coversHost(facts, host)).toBe(covered)
  })

  it('matches its own key, but not another key or invalid text', () => {
    expect(keyMatches(pem.certificate, pem.key)).toBe(true)
    expect(keyMatches(pem.certificate, pem.otherKey)).toBe(false)
    expect(keyMatches(pem.certificate, 'no key')).toBe(false)
  })

  it.each([
    ['nothing'],
    ['-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----'],
    [pem.certificate.slice(0, 200)],
  ])('is undefined for text that cannot be parsed', (text) => {
    expect(readCertificate(text)).toBeUndefined()
  })
})
