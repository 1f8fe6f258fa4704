import fc from 'fast-check'
import { expect, it } from 'vitest'
import { hashText } from './hash.ts'

it('is 32 hex digits that differ where texts differ', () => {
  fc.assert(
    fc.property(fc.string(), fc.string(), (a, b) => {
      expect(hashText(a)).toMatch(/^[0-9a-f]{32}$/)
      expect(hashText(a) === hashText(b)).toBe(a === b)
    }),
  )
})

it('is a prefix of SHA-256 (FIPS 180-2, appendix B.1)', () => {
  expect(hashText('abc')).toBe('ba7816bf8f01cfea414140de5dae2223')
})
