import { expect, test } from 'vitest'
import { flattenValue, withSortedKeys } from './flatten-value.ts'

test.each<[string, unknown, readonly (readonly [string, string])[]]>([
  [
    'fields of fields are named by their path',
    { cookie: { age: 60 }, isOn: true },
    [
      ['cookie.age', '60'],
      ['isOn', 'true'],
    ],
  ],
  [
    'a list of plain values is one leaf, an empty one too',
    { codes: [404, 503], none: [] },
    [
      ['codes', '404, 503'],
      ['none', 'none'],
    ],
  ],
  ['a list of lists is JSON', { headers: [['X-A', '1']] }, [['headers', '[["X-A","1"]]']]],
  ['a list with one object is JSON', { a: [1, { b: 2 }] }, [['a', '[1,{"b":2}]']]],
  ['null in a list is a plain value', { a: [1, null] }, [['a', '1, null']]],
  ['what is not set has no leaf', { a: undefined, b: null }, []],
  [
    'texts stay on one line, and the empty one is seen',
    { a: 'x\ny', b: '' },
    [
      ['a', '"x\\ny"'],
      ['b', '""'],
    ],
  ],
])('%s', (_name, value, leaves) => {
  expect([...flattenValue(value)]).toEqual(leaves)
})

test('the order of keys does not count, at any depth; that of a list does', () => {
  const written = { c: [{ z: 1, y: null }, 'b', 'a'], a: { q: 1, r: 2, p: 3 }, b: 'text' }
  expect(JSON.stringify(withSortedKeys(written))).toBe(
    '{"a":{"p":3,"q":1,"r":2},"b":"text","c":[{"y":null,"z":1},"b","a"]}',
  )
})
