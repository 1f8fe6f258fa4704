import { expect, it } from 'vitest'
import { serverTrust } from './trust.ts'

it.each([
  [undefined, true],
  [true, true],
  [false, false],
])('with rejectUnauthorized %s, verifies the server: %s', (rejectUnauthorized, expected) => {
  expect(serverTrust('api.test', { ca: 'CA', rejectUnauthorized }, {}).rejectUnauthorized).toBe(expected)
})

it.each([
  ['api.test.', 'api.test'],
  ['192.0.2.1', undefined],
])('names %s in SNI as %s', (host, servername) => {
  expect(serverTrust(host, { ca: 'CA' }, {}).servername).toBe(servername)
})
