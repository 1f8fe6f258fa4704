import * as crypto from 'node:crypto'
import { expect, it } from 'vitest'
import { pem } from '../../fixtures/pem.ts'
import { keyMatches } from './embedded-key.ts'
import { createKeyMatcher } from './key-matcher.ts'

it.each([
  ['node:crypto', createKeyMatcher(crypto)],
  ['the fallback', keyMatches],
])('%s accepts only the key of the certificate', (_, matches) => {
  const unrelated = crypto.generateKeyPairSync('ed25519').privateKey.export({ type: 'pkcs8', format: 'pem' })
  const keys = [pem.key, unrelated, 'nonsense']
  expect(keys.map((key) => matches(pem.certificate, key))).toEqual([true, false, false])
})
