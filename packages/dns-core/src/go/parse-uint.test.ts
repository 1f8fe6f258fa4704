import { expect, test } from 'vitest'
import { parseUint } from './parse-uint.ts'

test.each([
  ['10', 0, 8, 10n],
  ['0', 0, 8, 0n],
  ['0X1f', 0, 8, 31n],
  ['017', 0, 8, 15n],
  ['0o17', 0, 8, 15n],
  ['0b11', 0, 8, 3n],
  ['0x_f', 0, 8, 15n],
  ['1_0', 0, 8, 10n],
  ['017', 10, 8, 17n],
  ['z', 36, 8, 35n],
  ['255', 10, 8, 255n],
  ['ffffffffffffffff', 16, 0, 2n ** 64n - 1n],
])('parses %j in base %i with %i bits as %s', (text, base, bits, expected) => {
  expect(parseUint(text, base, bits)).toBe(expected)
})

test.each([
  ['08', 0, 8, 'invalid syntax'],
  ['0x', 0, 8, 'invalid syntax'],
  ['1__0', 0, 8, 'invalid syntax'],
  ['1_0', 10, 8, 'invalid syntax'],
  ['0x1f', 16, 8, 'invalid syntax'],
  ['-1', 10, 8, 'invalid syntax'],
  ['', 10, 8, 'invalid syntax'],
  ['256', 10, 8, 'value out of range'],
  ['1', 37, 8, 'invalid base 37'],
  ['1', 10, 65, 'invalid bit size 65'],
])('rejects %j in base %i with %i bits: %s', (text, base, bits, reason) => {
  expect(parseUint(text, base, bits)).toBe(`strconv.ParseUint: parsing "${text}": ${reason}`)
})
