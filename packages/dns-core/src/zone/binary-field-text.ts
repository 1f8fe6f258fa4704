// The text forms of binary fields in a zone file, for rare-text.ts: hex, base64, base32hex and signature times. Hex and
// base64 may be split over several tokens. Each parser returns `undefined` for invalid text.

import { Buffer } from '../wire/buffer.ts'

export function parseHex(tokens: readonly string[]): Buffer | undefined {
  const text = tokens.join('')
  return /^(?:[0-9a-fA-F]{2})+$/.test(text) ? Buffer.from(text, 'hex') : undefined
}

export function printHex(bytes: Buffer): string {
  return bytes.toString('hex').toUpperCase()
}

export function parseBase64(tokens: readonly string[]): Buffer | undefined {
  const text = tokens.join('')
  return text.length % 4 === 0 && /^[0-9A-Za-z+/]+={0,2}$/.test(text) ? Buffer.from(text, 'base64') : undefined
}

/** The base32hex alphabet (RFC 4648 §7), used without padding. */
const base32Digits = '0123456789ABCDEFGHIJKLMNOPQRSTUV'

// In `parseBase32` and `printBase32`, the lowest `bits` bits of `value` have been read but not yet written.
export function parseBase32(text: string): Buffer | undefined {
  if (!/^[0-9A-Va-v]{2,400}$/.test(text)) return undefined
  let [bits, value] = [0, 0]
  const bytes: number[] = []
  for (const digit of text.toUpperCase()) {
    value = ((value << 5) | base32Digits.indexOf(digit)) & 0xfff
    bits += 5
    if (bits < 8) continue
    bits -= 8
    bytes.push((value >> bits) & 255)
  }
  return Buffer.from(bytes)
}

export function printBase32(bytes: Buffer): string {
  let [bits, value, text] = [0, 0, '']
  for (const byte of bytes) {
    value = ((value << 8) | byte) & 0xffff
    bits += 8
    for (; bits >= 5; bits -= 5) text += base32Digits[(value >> (bits - 5)) & 31]
  }
  return bits === 0 ? text : text + (base32Digits[(value << (5 - bits)) & 31] ?? '')
}

/** Parses `YYYYMMDDHHMMSS` or seconds since the epoch (RFC 4034 §3.2). */
export function parseTime(text: string): number | undefined {
  if (/^[0-9]{1,10}$/.test(text)) return Number(text) < 2 ** 32 ? Number(text) : undefined
  if (!/^[0-9]{14}$/.test(text)) return undefined
  const iso = text.replace(/^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)$/, '$1-$2-$3T$4:$5:$6Z')
  const seconds = Date.parse(iso) / 1000
  if (!Number.isInteger(seconds)) return undefined
  // Times beyond 32 bits wrap around (RFC 1982).
  return seconds >>> 0
}

export function printTime(seconds: number): string {
  return new Date(seconds * 1000).toISOString().replace(/[-:T]|\.\d+Z$/g, '')
}
