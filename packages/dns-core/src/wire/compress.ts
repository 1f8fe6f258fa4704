// Writes domain names in wire format, for the message encoders. Compression follows miekg/dns, the library of CoreDNS:
// it is case-sensitive, and names in SRV and NAPTR data are written in full but can be pointer targets. Matching this
// exactly keeps response sizes, and so truncation, identical.

import { maxLabelBytes } from './layout.ts'

/** The offset of each name suffix that has been written, for compression pointers. */
export type NameOffsets = Map<string, number>

/** A pointer can address only the first 16 KiB of a message (RFC 1035 §4.1.4). */
const pointerOffsetLimit = 16384

const dotCode = 46
const backslashCode = 92

/**
 * Writes an absolute name and returns the offset after it. Returns -1 if it would exceed `limit`, or a label is empty
 * or too long.
 *
 * @param name - the name as zone-file text, such as `www.example.org.`, in which `\.` and `\046` are escapes
 * @param offsets - the suffixes written so far, to which this name's are added; `undefined` disables compression
 * @param mayCompress - whether this name may be compressed (RFC 2782 and RFC 3597 forbid it in the data of SRV and
 *   newer record types). Even if it may not, later names can point to it.
 */
export function writeName(
  bytes: Uint8Array,
  start: number,
  limit: number,
  name: string,
  offsets: NameOffsets | undefined,
  mayCompress: boolean,
): number {
  if (offsets === undefined && isPlainName(name)) return writePlainName(bytes, start, limit, name)
  let at = start
  let rest = name
  while (rest !== '.' && rest !== '') {
    if (offsets !== undefined) {
      const knownOffset = offsets.get(rest)
      if (knownOffset === undefined) {
        if (at < pointerOffsetLimit) offsets.set(rest, at)
      } else if (mayCompress) {
        if (at + 2 > limit) return -1
        // A pointer is the offset with its two high bits set.
        bytes[at] = 0xc0 | (knownOffset >> 8)
        bytes[at + 1] = knownOffset & 0xff
        return at + 2
      }
    }
    const end = labelEnd(rest)
    const next = writeLabel(bytes, at, limit, rest, end)
    if (next < 0) return -1
    at = next
    rest = rest.slice(end + 1)
  }
  if (at + 1 > limit) return -1
  bytes[at] = 0
  return at + 1
}

/** Reports whether a name is absolute, is not the root, and has no escapes. */
function isPlainName(name: string): boolean {
  return name.length > 1 && name.charCodeAt(name.length - 1) === dotCode && !name.includes('\\')
}

/**
 * The fast path for a name without escapes or compression: copies it in one pass, shifted by one byte. At each dot, the
 * length of the label that just ended is written in front of that label, at `lengthAt`: `ab.c.` gives `2 a b 1 c 0`.
 */
function writePlainName(bytes: Uint8Array, start: number, limit: number, name: string): number {
  if (start + name.length + 1 > limit) return -1
  let lengthAt = start
  for (let i = 0; i < name.length; i++) {
    const code = name.charCodeAt(i)
    if (code !== dotCode) {
      bytes[start + i + 1] = code
      continue
    }
    const length = start + i - lengthAt
    if (length === 0 || length > maxLabelBytes) return -1
    bytes[lengthAt] = length
    lengthAt = start + i + 1
  }
  bytes[lengthAt] = 0
  return lengthAt + 1
}

/** Returns the index of the first unescaped dot, or the length of the name if it has none. */
function labelEnd(name: string): number {
  const dot = name.indexOf('.')
  const backslash = name.indexOf('\\')
  const firstDotOrEnd = dot < 0 ? name.length : dot
  if (backslash < 0 || firstDotOrEnd < backslash) return firstDotOrEnd
  for (let i = backslash; i < name.length; i++) {
    if (name[i] === '\\') i++
    else if (name[i] === '.') return i
  }
  return name.length
}

/** Writes the first `end` characters of `name` as one label, and returns the offset after it, or -1. */
function writeLabel(bytes: Uint8Array, start: number, limit: number, name: string, end: number): number {
  let at = start + 1
  for (let i = 0; i < end; i++) {
    if (at >= limit) return -1
    let code = name.charCodeAt(i)
    // A backslash escapes the next character, or starts a three-digit decimal byte.
    if (code === backslashCode) {
      const digits = name.slice(i + 1, i + 4)
      if (/^[0-9]{3}$/.test(digits)) {
        code = Number(digits)
        i += 3
      } else code = name.charCodeAt(++i)
    }
    bytes[at++] = code
  }
  const length = at - start - 1
  if (length === 0 || length > maxLabelBytes || at > limit) return -1
  bytes[start] = length
  return at
}
