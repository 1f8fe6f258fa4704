import { expect, it } from 'vitest'
import { createSelfSigned } from './self-signed.ts'
import { caBundleFor, checkKeyMatchesCertificate } from './trust.ts'

const [notBeforeMs, notAfterMs] = [Date.UTC(2026, 0), Date.UTC(2027, 0)]
const create = () =>
  createSelfSigned({
    subject: [{ name: 'commonName', value: 'subject.svc' }],
    host: 'hook.svc',
    notBeforeMs,
    notAfterMs,
  })
const [pair, other] = await Promise.all([create(), create()])
const served = btoa(pair.cert)

it.each([
  ['tls.crt if ca.crt is empty', { 'tls.crt': served, 'ca.crt': '' }, 'hook.svc', notAfterMs - 1, served],
  ['ca.crt if the Secret has one', { 'tls.crt': served, 'ca.crt': 'Q0E=' }, 'hook.svc', notBeforeMs, 'Q0E='],
  ['undefined for an expired certificate', { 'tls.crt': served }, 'hook.svc', notAfterMs, undefined],
  ['undefined if the host appears only in the subject', { 'tls.crt': served }, 'subject.svc', notBeforeMs, undefined],
  ['undefined for a CA without a certificate', { 'ca.crt': served }, 'hook.svc', notBeforeMs, undefined],
  ['undefined for an empty Secret', undefined, 'hook.svc', notBeforeMs, undefined],
])('caBundleFor returns %s', (_, data, host, nowMs, bundle) => {
  expect(caBundleFor(data, host, nowMs)).toBe(bundle)
})

it('checkKeyMatchesCertificate throws if the key does not match the certificate', () => {
  expect(() => checkKeyMatchesCertificate(pair)).not.toThrow()
  expect(() => checkKeyMatchesCertificate({ ...pair, key: other.key })).toThrow('does not match')
})
