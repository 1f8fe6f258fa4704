import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { hashText } from './hash.ts'

it('hashText returns 32 hex digits, which differ for different texts', async () => {
  await fc.assert(
    fc.property(fc.string(), fc.string(), (a, b) => {
      expect(hashText(a)).toMatch(/^[0-9a-f]{32}$/)
      expect(hashText(a) === hashText(b)).toBe(a === b)
    }),
  )
})

it('hashText returns a prefix of the SHA-256 digest (FIPS 180-2, appendix B.1)', () => {
  expect(hashText('abc')).toBe('ba7816bf8f01cfea414140de5dae2223')
})
