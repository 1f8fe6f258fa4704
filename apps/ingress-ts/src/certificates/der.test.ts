import { expect, it } from 'vitest'
import { objectIdentifier, octetString, time } from './der.ts'

it.each([
  [0, '0400'],
  [127, '047f'],
  [128, '048180'],
  [255, '0481ff'],
  [256, '04820100'],
  [65_536, '0483010000'],
])('encodes an OCTET STRING of %i bytes with the header %s', (length, header) => {
  expect(octetString(Buffer.alloc(length)).toString('hex')).toBe(header + '00'.repeat(length))
})

it('encodes arcs above 127 in base 128', () => {
  expect(objectIdentifier('1.2.840.113549.1.1.11').toString('hex')).toBe('06092a864886f70d01010b')
})

it('switches from UTCTime to GeneralizedTime in 2050', () => {
  expect(time(Date.UTC(2050, 0, 1) - 1).toString()).toBe('\x17\x0d491231235959Z')
  expect(time(Date.UTC(2050, 0, 1)).toString()).toBe('\x18\x0f20500101000000Z')
})
