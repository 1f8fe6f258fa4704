// Tests names that only CoreDNS's tables contain, and similar strings that must be rejected.

import { expect, it } from 'vitest'
import { parseClassMnemonic, parseRcodeMnemonic, parseTypeMnemonic } from './mnemonics.ts'

it.each([
  [parseTypeMnemonic, 'AAAA', 28],
  [parseTypeMnemonic, 'aaaa', undefined],
  [parseTypeMnemonic, 'None', 0],
  [parseTypeMnemonic, 'NONE', undefined],
  [parseTypeMnemonic, 'Reserved', 65535],
  [parseTypeMnemonic, 'RESINFO', 261],
  [parseTypeMnemonic, 'TYPE28', undefined],
  [parseTypeMnemonic, 'TYPE65280', undefined],
  [parseClassMnemonic, 'CH', 3],
  [parseClassMnemonic, 'CS', 2],
  [parseClassMnemonic, 'NONE', 254],
  [parseClassMnemonic, 'CLASS1', undefined],
  [parseClassMnemonic, 'CLASS9', undefined],
  [parseRcodeMnemonic, 'NXDOMAIN', 3],
  [parseRcodeMnemonic, 'nxdomain', undefined],
  [parseRcodeMnemonic, 'NOTIMPL', 4],
  [parseRcodeMnemonic, 'BADSIG', 16],
  [parseRcodeMnemonic, 'BADVERS', undefined],
  [parseRcodeMnemonic, 'toString', undefined],
] as const)('%o parses %s as %s', (read, word, number) => {
  expect(read(word)).toBe(number)
})
