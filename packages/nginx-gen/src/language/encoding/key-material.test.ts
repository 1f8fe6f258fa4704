// test/ingress/key-material.kernel.ts has the forms of PEM, with nginx as the oracle.

import * as crypto from 'node:crypto'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { pem } from '../../fixtures/pem.ts'
import { createKeyMatcher } from './key-matcher.ts'
import { checkKeyPair } from './key-material.ts'
import { securityLevelIn } from './security-level.ts'

it('accepts no issuer with a changed character that OpenSSL rejects, whatever it has parsed before', async () => {
  const cached = createKeyMatcher(crypto)
  await fc.assert(
    fc.property(
      fc.integer({ min: 28, max: pem.certificate.length - 30 }),
      fc.constantFrom(...'Az9/'),
      (index, character) => {
        const issuer = pem.certificate.slice(0, index) + character + pem.certificate.slice(index + 1)
        const check = (matches) => checkKeyPair(`${pem.certificate}\n${issuer}`, pem.key, matches)
        expect(check(cached)).toEqual(check(createKeyMatcher(crypto)))
        if (typeof check(cached) !== 'string') expect(() => new crypto.X509Certificate(issuer).publicKey).not.toThrow()
      },
    ),
  )
})

it.each([
  ['HIGH:!aNULL', undefined],
  ['DEFAULT:@SECLEVEL=0', 0],
  ['# CipherString = DEFAULT@SECLEVEL=1\nCipherString = DEFAULT@SECLEVEL=2', 2],
])('finds in %j the security level %s', (text, level) => {
  expect(securityLevelIn(text)).toBe(level)
})
