import { expect, it } from 'vitest'
import { createSelfSigned } from './self-signed.ts'
import { caBundleFor, checkPair } from './trust.ts'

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
  ['a self-signed certificate', { 'tls.crt': served, 'ca.crt': '' }, 'hook.svc', notAfterMs - 1, served],
  ['its CA, if there is one', { 'tls.crt': served, 'ca.crt': 'Q0E=' }, 'hook.svc', notBeforeMs, 'Q0E='],
  ['no expired certificate', { 'tls.crt': served }, 'hook.svc', notAfterMs, undefined],
  ['none that has the host only as its subject', { 'tls.crt': served }, 'subject.svc', notBeforeMs, undefined],
  ['no CA without a certificate', { 'ca.crt': served }, 'hook.svc', notBeforeMs, undefined],
  ['no empty Secret', undefined, 'hook.svc', notBeforeMs, undefined],
])('the API server is told to trust %s', (_, data, host, nowMs, bundle) => {
  expect(caBundleFor(data, host, nowMs)).toBe(bundle)
})

it('a half-renewed pair is not served', () => {
  expect(() => checkPair(pair)).not.toThrow()
  expect(() => checkPair({ ...pair, key: other.key })).toThrow('does not match')
})
