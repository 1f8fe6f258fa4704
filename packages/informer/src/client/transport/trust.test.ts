import { X509Certificate } from 'node:crypto'
import { rootCertificates } from 'node:tls'
import { expect, it } from 'vitest'
import { buildServerTlsOptions } from './trust.ts'

it.each([
  [undefined, true],
  [true, true],
  [false, false],
])('with rejectUnauthorized %s, verifies the server: %s', (rejectUnauthorized, expected) => {
  expect(buildServerTlsOptions('api.test', { ca: 'CA', rejectUnauthorized }, {}).rejectUnauthorized).toBe(expected)
})

it.each([
  ['api.test.', 'api.test'],
  ['192.0.2.1', undefined],
])('for the host %s, sets the SNI name to %s', (host, servername) => {
  expect(buildServerTlsOptions(host, { ca: 'CA' }, {}).servername).toBe(servername)
})

it.each(['api.test', '192.0.2.1'])('rejects a certificate that does not name %s', (host) => {
  const { checkServerIdentity } = buildServerTlsOptions(host, { ca: 'CA' }, {})
  const peer = new X509Certificate(rootCertificates[0])
  expect(checkServerIdentity(host, peer)).toHaveProperty('code', 'ERR_TLS_CERT_ALTNAME_INVALID')
})
