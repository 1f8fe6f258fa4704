// Reads names, numbers and EDNS option lengths from the bytes of a DNS message (RFC 1035 §4.1). No function here throws
// on malformed input, and `readName` enforces the RFC's limits on the length of labels and names.

import { maxLabelBytes, maxNameBytes } from './layout.ts'

/** A decoded name, and the offset after it. */
export interface ReadName {
  readonly name: string
  readonly end: number
}

/** Limits the compression pointers that are followed for one name, so that a pointer loop ends. */
const maxPointerHops = 126

const dotCode = 46
const zeroCode = 48
const backslashCode = 92

/** For each byte, whether it is printed without an escape. */
const plainBytes: readonly boolean[] = Array.from({ length: 256 }, (_, code) => {
  const special = '.();@"\\ '
  return code > 32 && code < 127 && !special.includes(String.fromCharCode(code))
})

/** A reusable buffer for the characters of a name. An escaped byte takes up to four. */
const charCodes: number[] = Array.from({ length: 1024 }, () => 0)

/**
 * Reads a name at `start` as zone-file text, such as `example.org.`, or returns `undefined` if it is malformed. Unless
 * `allowsPointers` is set, a compression pointer counts as malformed.
 */
export function readName(bytes: Uint8Array, start: number, allowsPointers = true): ReadName | undefined {
  let at = start
  // Set at the first pointer, which is where the name ends in the message.
  let end = -1
  // Starts at 1 for the zero byte that ends the name.
  let wireLength = 1
  // The number of characters written so far to `charCodes`.
  let textLength = 0
  let hops = 0
  for (;;) {
    const length = bytes[at]
    if (length === undefined) return undefined
    if (length === 0) break
    // A compression pointer has the two high bits set, followed by a 14-bit offset.
    if (length >= 0xc0) {
      const low = bytes[at + 1]
      if (!allowsPointers || low === undefined || ++hops > maxPointerHops) return undefined
      if (end < 0) end = at + 2
      at = ((length & 0x3f) << 8) | low
      continue
    }
    if (length > maxLabelBytes || at + 1 + length > bytes.length) return undefined
    wireLength += length + 1
    if (wireLength > maxNameBytes) return undefined
    textLength = appendLabelText(bytes, at + 1, length, textLength)
    charCodes[textLength++] = dotCode
    at += length + 1
  }
  const name = textLength === 0 ? '.' : String.fromCharCode.apply(null, charCodes.slice(0, textLength))
  return { name, end: end < 0 ? at + 1 : end }
}

/** Appends a label's text to `charCodes` at index `from`, and returns the new length. */
function appendLabelText(bytes: Uint8Array, start: number, length: number, from: number): number {
  let textLength = from
  for (let i = start; i < start + length; i++) {
    const code = bytes[i] ?? 0
    if (!plainBytes[code]) {
      // Write a backslash, followed by three decimal digits if the byte is not printable.
      charCodes[textLength++] = backslashCode
      if (code < 32 || code > 126) {
        charCodes[textLength++] = zeroCode + Math.floor(code / 100)
        charCodes[textLength++] = zeroCode + (Math.floor(code / 10) % 10)
        charCodes[textLength++] = zeroCode + (code % 10)
        continue
      }
    }
    charCodes[textLength++] = code
  }
  return textLength
}

/** Returns the offset after a name, without following pointers. In a truncated message, it may be past the end. */
export function skipName(bytes: Uint8Array, start: number): number {
  let at = start
  for (;;) {
    const size = bytes[at] ?? 0
    if (size === 0) return at + 1
    // This function does not validate, so any byte that is too large for a label length is taken for a pointer.
    const isPointer = size > maxLabelBytes
    if (isPointer) return at + 2
    at += size + 1
  }
}

/** Reports whether the data of an OPT record consists of complete options (RFC 6891 §6.1.2). */
export function hasWholeOptions(bytes: Uint8Array, start: number, end: number): boolean {
  let at = start
  // Each option has a 2-byte code, a 2-byte length, and that many bytes of data.
  while (at + 4 <= end) at += 4 + readUint16(bytes, at + 2)
  return at === end
}

/** Reads a big-endian 16-bit number. Bytes past the end read as zero, so the caller must check the bounds. */
export function readUint16(bytes: Uint8Array, at: number): number {
  return ((bytes[at] ?? 0) << 8) | (bytes[at + 1] ?? 0)
}

/** Reads an unsigned big-endian 32-bit number. */
export function readUint32(bytes: Uint8Array, at: number): number {
  return readUint16(bytes, at) * 65536 + readUint16(bytes, at + 2)
}
