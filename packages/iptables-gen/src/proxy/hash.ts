// Computes the hash in kube-proxy's chain names, such as KUBE-SVC-<hash>, in iptables and nftables mode.

import { sha256 } from '@noble/hashes/sha2.js'

const alphabet = [...'ABCDEFGHIJKLMNOPQRSTUVWXYZ234567'].map((letter) => letter.charCodeAt(0))
const encoder = new TextEncoder()

/**
 * A function that returns the SHA-256 of a text's UTF-8 encoding, as a string of 32 characters, one for each byte.
 * In Node.js, `crypto.hash('sha256', text, 'binary')` does that, and is faster than the default, `portableDigest`.
 */
export type TextDigest = (text: string) => string

/** Returns the first `length` characters (at most 16) of the text's SHA-256 in upper-case base32 (RFC 4648). */
export function base32Hash(text: string, length: number, digestOf: TextDigest = portableDigest): string {
  const name = base32(digestOf(text))
  return length === 16 ? name : name.slice(0, length)
}

// Encodes the first ten bytes as sixteen base32 characters. It avoids a loop for speed, because most names are computed
// at startup, before the JIT compiler has optimized this code.
function base32(bytes: string): string {
  const byte = (i: number): number => bytes.charCodeAt(i)
  // Split the 80 bits into four groups of 20, because bitwise operators are limited to 32 bits. Each group gives four
  // letters of five bits.
  const a = (byte(0) << 12) | (byte(1) << 4) | (byte(2) >> 4)
  const b = ((byte(2) & 15) << 16) | (byte(3) << 8) | byte(4)
  const c = (byte(5) << 12) | (byte(6) << 4) | (byte(7) >> 4)
  const d = ((byte(7) & 15) << 16) | (byte(8) << 8) | byte(9)
  return String.fromCharCode(
    letterCode(a >> 15),
    letterCode(a >> 10),
    letterCode(a >> 5),
    letterCode(a),
    letterCode(b >> 15),
    letterCode(b >> 10),
    letterCode(b >> 5),
    letterCode(b),
    letterCode(c >> 15),
    letterCode(c >> 10),
    letterCode(c >> 5),
    letterCode(c),
    letterCode(d >> 15),
    letterCode(d >> 10),
    letterCode(d >> 5),
    letterCode(d),
  )
}

/** Returns the character code of the base32 letter for the lowest five bits. */
function letterCode(bits: number): number {
  return alphabet[bits & 31] as number
}

function portableDigest(text: string): string {
  return String.fromCharCode(...sha256(encoder.encode(text)))
}
