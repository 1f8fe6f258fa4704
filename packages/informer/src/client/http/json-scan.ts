// Finds the boundaries of strings, objects and arrays in JSON bytes without parsing them. The readers of list and watch
// responses use these functions to cut a response into pieces for `JSON.parse`. The bytes may end in mid-value.

export const quote = 0x22
export const comma = 0x2c
const backslash = 0x5c
export const openBrace = 0x7b
export const closeBrace = 0x7d
export const openBracket = 0x5b
export const closeBracket = 0x5d

/** Returns the offset just after the array or object that begins at `start`, or `end` if it is incomplete. */
export function findValueEnd(bytes: Buffer, start: number, end: number): number {
  let depth = 0
  for (let offset = start; offset < end; offset++) {
    const byte = bytes[offset]
    if (byte === quote) {
      offset = findClosingQuote(bytes, offset)
      if (offset < 0) return end
    } else if (byte === openBrace || byte === openBracket) depth++
    else if (byte === closeBrace || byte === closeBracket) {
      depth--
      if (depth === 0) return offset + 1
    }
  }
  return end
}

/**
 * Returns the offset of the quote that closes the string opened at `open`, or a negative number if the string is
 * incomplete.
 */
export function findClosingQuote(bytes: Buffer, open: number): number {
  for (let offset = bytes.indexOf(quote, open + 1); offset >= 0; offset = bytes.indexOf(quote, offset + 1)) {
    // A quote is escaped if an odd number of backslashes precedes it.
    let escapes = 0
    while (bytes[offset - 1 - escapes] === backslash) escapes++
    if (escapes % 2 === 0) return offset
  }
  return Number.NEGATIVE_INFINITY
}

/** Returns the offset just after the top-level `"items":[`, or `undefined` if it has not arrived. */
export function findItemsStart(bytes: Buffer): number | undefined {
  let depth = 0
  let key = ''
  for (let offset = 0; offset < bytes.length; offset++) {
    const byte = bytes[offset]
    if (byte === quote) {
      const close = findClosingQuote(bytes, offset)
      if (close < 0) return undefined
      if (depth === 1) key = bytes.toString('utf8', offset + 1, close)
      offset = close
    } else if (byte === openBrace || byte === openBracket) {
      if (depth === 1 && byte === openBracket && key === 'items') return offset + 1
      depth++
    } else if (byte === closeBrace || byte === closeBracket) depth--
  }
  return undefined
}

/**
 * Finds the byte ranges of the complete array items at the start of `bytes` by counting brackets. `unparsedStart` is
 * the offset of the first incomplete item, or of the array's closing bracket.
 */
export function splitByBrackets(bytes: Buffer): {
  readonly ranges: [from: number, to: number][]
  readonly unparsedStart: number
} {
  const ranges: [number, number][] = []
  let from = 0
  let depth = 0
  for (let offset = 0; offset < bytes.length; offset++) {
    const byte = bytes[offset]
    if (byte === quote) {
      offset = findClosingQuote(bytes, offset)
      if (offset < 0) break
    } else if (byte === openBrace || byte === openBracket) depth++
    else if (byte === closeBracket && depth === 0) {
      if (!isBlank(bytes, from, offset)) ranges.push([from, offset])
      return { ranges, unparsedStart: offset }
    } else if (byte === closeBrace || byte === closeBracket) depth--
    else if (byte === comma && depth === 0) {
      ranges.push([from, offset])
      from = offset + 1
    }
  }
  return { ranges, unparsedStart: from }
}

function isBlank(bytes: Buffer, from: number, to: number): boolean {
  for (let offset = from; offset < to; offset++) if (!isSpace(bytes[offset])) return false
  return true
}

function isSpace(byte: number | undefined): boolean {
  return byte === 0x20 || byte === 0x0a || byte === 0x0d || byte === 0x09
}
