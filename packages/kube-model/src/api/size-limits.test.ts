import { expect, test } from 'vitest'
import { validateSecret } from './validate-data.ts'
import { validateMeta } from './validate-meta.ts'

test.each([
  [1024 * 1024, []],
  [1024 * 1024 + 1, ['data']],
])('a Secret of %i bytes has errors in %j', (size, fields) => {
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'a' }, data: { a: btoa('x'.repeat(size)) } }
  expect(validateSecret(secret, undefined).map(({ field }) => field)).toEqual(fields)
})

test.each([
  [128 * 1024 - 1, []],
  [128 * 1024, ['metadata.annotations']],
])('an annotation of %i two-byte characters has errors in %j', (count, fields) => {
  const object = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'a', annotations: { ab: 'é'.repeat(count) } } }
  expect(validateMeta(object, { strategy: {}, isCustom: false }).map(({ field }) => field)).toEqual(fields)
})
