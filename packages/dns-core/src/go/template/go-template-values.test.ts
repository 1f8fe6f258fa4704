import { expect, test } from 'vitest'
import { isTrue } from './go-template-values.ts'

test.each([
  [{}, false],
  [{ a: '' }, true],
  [{ isStructure: true }, true],
  [0n, false],
  [1n, true],
])('isTrue(%o) is %s', (value, expected) => {
  expect(isTrue(value)).toBe(expected)
})
