// The low-level readers of names and numbers that the wire decoders share. None of them throws on malformed input, and
// `readName` enforces the limits of RFC 1035.

/** A decoded name, and the offset after it. */
export interface ReadName {
  readonly name: string
  readonly end: number
}

/**
 * Reads a name at `start`, or returns `undefined` if it is malformed. Compression pointers are followed only if
 * `allowsPointers` is set, and at most 126 times.
 */
export function readName(bytes: Uint8Array, start: number, allowsPointers = true): ReadName | undefined {
  let at = start
  // `end` is set at the first pointer, where the name ends in the message. `total` counts the name's bytes in wire
  // format, and `count` the characters of its text.
  let end = -1
  let total = 1
  let count = 0
  for (let hops = 0; ; ) {
    const length = bytes[at]
    if (length === undefined) return undefined
    if (length === 0) break
    if (length >= 0xc0) {
      const low = bytes[at + 1]
      if (!allowsPointers || low === undefined || ++hops > 126) return undefined
      if (end < 0) end = at + 2
      at = ((length & 0x3f) << 8) | low
      continue
    }
    if (length > 63 || at + 1 + length > bytes.length) return undefined
    total += length + 1
    if (total > 255) return undefined
    count = readLabel(bytes, at + 1, length, count)
    // A dot ends each label.
    codes[count++] = 46
    at += length + 1
  }
  const name = count === 0 ? '.' : String.fromCharCode.apply(null, codes.slice(0, count))
  return { name, end: end < 0 ? at + 1 : end }
}

/** Returns the offset after a name, without following pointers. In a truncated message, it may be past the end. */
export function skipName(bytes: Uint8Array, start: number): number {
  let at = start
  for (;;) {
    const size = bytes[at] ?? 0
    if (size === 0) return at + 1
    if (size > 63) return at + 2
    at += size + 1
  }
}

/** Reports whether the data of an OPT record consists of complete options (RFC 6891 §6.1.2). */
export function hasWholeOptions(bytes: Uint8Array, start: number, end: number): boolean {
  let at = start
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

/** For each byte, whether it is printed without an escape. */
const plainBytes: readonly boolean[] = Array.from({ length: 256 }, (_, code) => {
  const special = '.();@"\\ '
  return code > 32 && code < 127 && !special.includes(String.fromCharCode(code))
})

/** A reusable buffer for the characters of a name. An escaped byte takes up to four. */
const codes: number[] = Array.from({ length: 1024 }, () => 0)

/** Appends a label's text to `codes` at index `from`, and returns the new length. */
function readLabel(bytes: Uint8Array, start: number, length: number, from: number): number {
  let count = from
  for (let i = start; i < start + length; i++) {
    const code = bytes[i] ?? 0
    if (!plainBytes[code]) {
      // Write a backslash (92), followed by three decimal digits if the byte is not printable.
      codes[count++] = 92
      if (code < 32 || code > 126) {
        codes[count++] = 48 + Math.floor(code / 100)
        codes[count++] = 48 + (Math.floor(code / 10) % 10)
        codes[count++] = 48 + (code % 10)
        continue
      }
    }
    codes[count++] = code
  }
  return count
}
