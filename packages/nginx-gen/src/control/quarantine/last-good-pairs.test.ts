import { expect, it } from 'vitest'
import { secret } from '../../fixtures/objects.ts'
import { pem } from '../../fixtures/pem.ts'
import { defaultControllerOptions } from '../../read/flags/controller-options.ts'
import { collectionOf } from './collection-of.ts'
import { withLastGoodKeyPairs } from './last-good-pairs.ts'

const pair = (key, more = {}, uid = 'one') => ({
  ...secret('shop/cert', { 'tls.crt': pem.certificate, ...(key && { 'tls.key': key }), ...more }),
  metadata: { namespace: 'shop', name: 'cert', uid },
})
const [good, halfRotated, withoutKey] = [pair(pem.key), pair(pem.otherKey), pair(undefined)]

/** Reads the Secret in each of these versions in turn, and returns the last result. */
function readAfter(...versions) {
  const kept = new Map()
  const problems = []
  const readings = versions.map((version) => {
    const secrets = collectionOf(version === undefined ? [] : [version])
    return withLastGoodKeyPairs(secrets, kept, defaultControllerOptions, (one) => problems.push(one)).get(
      'cert',
      'shop',
    )
  })
  return { read: readings.at(-1), problems, kept: [...kept.values()] }
}

it('returns the last good pair and the new CA for a half-rotated Secret, with a warning', () => {
  const ca = { 'ca.crt': pem.certificate }
  expect(readAfter(good, halfRotated, pair(pem.otherKey, ca))).toMatchObject({
    read: pair(pem.key, ca),
    problems: Array(2).fill({
      code: 'NGX_CERTIFICATE',
      severity: 'warning',
      object: { kind: 'Secret', name: 'cert' },
      path: 'data',
    }),
  })
})

it.each(['tls.crt', 'tls.key'])('returns the last good pair if only %s is empty, and names that key', (name) => {
  expect(readAfter(good, pair(pem.key, { [name]: '' }))).toMatchObject({
    read: good,
    problems: [{ message: `${name} is empty` }],
  })
})

it.each([
  ['its pair is valid', [good, pair(pem.key, { more: 'a' })]],
  ['its pair was never valid', [halfRotated, halfRotated]],
  ['it is recreated with an invalid pair', [good, pair(pem.otherKey, {}, 'two')]],
  ['it has no key', [good, withoutKey]],
  ['its certificate and key are both emptied', [good, pair(pem.key, { 'tls.crt': '', 'tls.key': '' })]],
  ['it had no key between the valid and the invalid pair', [good, withoutKey, halfRotated]],
  ['it is deleted', [good, undefined]],
  ['it was deleted between the valid and the invalid pair', [good, undefined, halfRotated]],
])('returns a Secret unchanged if %s', (_, versions) => {
  const { read, problems } = readAfter(...versions)
  expect([read, problems]).toEqual([versions.at(-1), []])
})

it.each([
  [{ 'tls.crt': pem.certificate.slice(0, 300) }, 'tls.crt is damaged: the PEM block at line 1'],
  [{ 'tls.key': pem.key.replaceAll('PRIVATE', 'ENCRYPTED PRIVATE') }, 'tls.key is encrypted'],
  [{ 'tls.key': pem.otherKey }, 'tls.key does not belong to tls.crt'],
])('names the cause of unusable pair %#', (data, cause) => {
  expect(readAfter(good, pair(pem.key, data)).problems).toMatchObject([{ message: expect.stringContaining(cause) }])
})

it('drops the last good pair when a Secret with another uid takes the name', () => {
  expect(readAfter(good, pair(pem.otherKey, {}, 'two')).kept).toEqual([])
})

it('passes size and iteration through to the original Secrets', () => {
  const secrets = withLastGoodKeyPairs(collectionOf([good]), new Map(), defaultControllerOptions, () => {})
  expect([secrets.size, ...secrets]).toEqual([1, good])
})
