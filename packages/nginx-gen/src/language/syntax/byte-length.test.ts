import { expect, it } from 'vitest'
import { byteLength } from './byte-length.ts'

it.each(['', '/tea', '/käse', '/€uro', '/😀', '\u07ff\u0800\uffff'])(
  'byteLength of %s equals the length of its UTF-8 encoding',
  (text) => {
    expect(byteLength(text)).toBe(new TextEncoder().encode(text).length)
  },
)
