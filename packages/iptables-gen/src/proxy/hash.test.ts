import { hash } from 'node:crypto'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { base32Hash } from './hash.ts'

describe('base32Hash', () => {
  it.each([
    ['ns1/svc1:p80tcp', 'XPGD46QRK7WJZT7O'],
    ['ns1/svc1:p80tcp10.180.0.1:80', 'SXIVWICOYRO3J4NJ'],
    ['six/web:httptcp[fd00:244:0:1::140]:8080', 'HYKP2WDP6WHWN4V5'],
    ['default/kubernetes:httpstcp', 'NPX46M4PTMTKRN6Y'],
  ])('hashes %s to the same name as kube-proxy', (text, name) => {
    expect(base32Hash(text, 16)).toBe(name)
    expect(base32Hash(text, 16, (one) => hash('sha256', one, 'binary'))).toBe(name)
  })

  it("gives the same name with Node's SHA-256 for any Unicode text", async () => {
    const text = fc.string({ unit: 'grapheme', maxLength: 400 })
    await fc.assert(
      fc.property(text, (one) => {
        expect(base32Hash(one, 16, (it) => hash('sha256', it, 'binary'))).toBe(base32Hash(one, 16))
      }),
    )
  })
})
