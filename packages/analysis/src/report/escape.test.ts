import { expect, it } from 'vitest'
import { printJson } from './escape.ts'

it.each(['007f', '009f', '2028', '202e', '2066', '2069', 'fffe', 'ffff'])('printJson escapes U+%s', (hex) => {
  const text = `a${String.fromCharCode(Number.parseInt(hex, 16))}b`
  expect(printJson(text)).toBe(`"a\\u${hex}b"\n`)
})

it.each(['007e', '00a0', '2065', '206a', 'fffd'])('printJson does not escape U+%s', (hex) => {
  const text = String.fromCharCode(Number.parseInt(hex, 16))
  expect(printJson(text)).toBe(`"${text}"\n`)
})
