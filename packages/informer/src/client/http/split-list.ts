// Splits a JSON list (`{"kind":…,"metadata":{…},"items":[…]}`) into items as it arrives, for `readPage`. The whole list
// is therefore never in memory, and no single `JSON.parse` blocks the event loop for long.
//
// Fast path: all items of a list usually start with the same key, so `Buffer.indexOf` can find the separator between
// two items, such as `},{"metadata":`. A match is only a guess, which is confirmed if the item parses. Otherwise the
// splitter falls back to counting brackets.

import { createObjectParser, findClosingQuote } from './json-object.ts'

const quote = 0x22
const comma = 0x2c
const openBrace = 0x7b
const closeBrace = 0x7d
const openBracket = 0x5b
const closeBracket = 0x5d
const empty = Buffer.alloc(0)
/** The nesting depth of an item that is parsed alone. The parser needs it to find and drop `metadata.managedFields`. */
const itemDepth = 1
/** A separator starts with `},`. So an item ends after its first byte, and the next item starts after its second. */
const itemEndInSeparator = 1
const nextItemInSeparator = 2
/**
 * After this many bytes without a separator, the items are assumed to start with different keys, and brackets are
 * counted instead.
 */
const maxBytesWithoutSeparator = 1024 * 1024

/** An incremental parser for one list response. */
export interface ListSplitter {
  /**
   * Takes the next chunk of the response and returns newly parsed items. A complete item may be returned only by a
   * later `push` or by `end`. Throws a `SyntaxError` for invalid JSON.
   */
  push(chunk: Buffer): unknown[]
  /**
   * Returns the remaining items and the envelope, which is the list with empty `items`. Throws a `SyntaxError` if the
   * list is incomplete.
   */
  end(): { readonly items: unknown[]; readonly envelope: unknown }
}

/** Creates a splitter. It splits only the top-level `items` field, which may be at any position in the object. */
export function createListSplitter(options: { readonly keepsManagedFields?: boolean } = {}): ListSplitter {
  const parser = createObjectParser(options)
  // The text up to and including `"items":[`, once it has arrived.
  let envelopeHead: Buffer | undefined
  // The bytes that have not yet been consumed as `envelopeHead` or as an item. After all items, this is the text that follows
  // the last one, which for custom resources includes the list's `metadata`.
  let unparsed: Buffer = empty
  // The chunks that have arrived but are not yet appended to `unparsed`.
  let pendingChunks: Buffer[] = []
  let pendingBytes = 0
  // The bytes expected between two items. They are derived once, from the first key of an item.
  let separator: Buffer | undefined

  const appendPendingChunks = (): void => {
    unparsed =
      pendingChunks.length === 1 && unparsed.length === 0
        ? (pendingChunks[0] as Buffer)
        : Buffer.concat([unparsed, ...pendingChunks])
    pendingChunks = []
    pendingBytes = 0
  }
  // Moves the text up to the first item from `unparsed` to `envelopeHead`, unless it is there already or has not arrived.
  const splitOffEnvelopeHead = (): void => {
    if (envelopeHead !== undefined) return
    const itemsStart = findItemsStart(unparsed)
    if (itemsStart === undefined) return
    envelopeHead = unparsed.subarray(0, itemsStart)
    unparsed = unparsed.subarray(itemsStart)
  }
  // Returns `undefined` if the bytes are not one complete JSON value.
  const tryParse = (bytes: Buffer, start: number, end: number): unknown => {
    try {
      return parser.parse(bytes, start, end, itemDepth)
    } catch {
      return undefined
    }
  }
  // The fast path: moves items from the start of `unparsed` to `items`. It stops if no separator follows, or if
  // the text before a match does not parse, as when the match is inside an item.
  const takeBySeparator = (items: unknown[]): void => {
    let start = 0
    for (;;) {
      separator ??= deriveSeparator(unparsed, start)
      const separatorAt = separator === undefined ? -1 : unparsed.indexOf(separator, start)
      if (separatorAt < 0) break
      const item = tryParse(unparsed, start, separatorAt + itemEndInSeparator)
      if (item === undefined) break
      items.push(item)
      start = separatorAt + nextItemInSeparator
    }
    unparsed = unparsed.subarray(start)
  }
  // The slow path: moves all complete items from `unparsed` to `items`.
  const takeByBrackets = (items: unknown[]): void => {
    const { ranges, unparsedStart } = splitByBrackets(unparsed)
    for (const [from, to] of ranges) items.push(parser.parse(unparsed, from, to, itemDepth))
    unparsed = unparsed.subarray(unparsedStart)
  }
  // Returns the items that can be parsed while more chunks are expected.
  const takeItems = (): unknown[] => {
    const items: unknown[] = []
    takeBySeparator(items)
    // If the next separator has simply not arrived yet, wait for it. Count brackets instead if there is no usable
    // separator, or a match was not the end of an item.
    const awaitsSeparator =
      separator !== undefined && unparsed.length < maxBytesWithoutSeparator && unparsed.indexOf(separator) < 0
    if (!awaitsSeparator) takeByBrackets(items)
    return items
  }
  // Returns the item that spans the previous chunk and this one, and makes the rest of `chunk` the new `unparsed`. Only
  // that item is concatenated, to avoid copying the whole chunk. Returns `undefined`, and leaves `unparsed` as it was,
  // if this shortcut does not apply.
  const takeSpanningItem = (chunk: Buffer): unknown => {
    const separatorAt = separator === undefined ? -1 : chunk.indexOf(separator)
    if (separatorAt < 0 || unparsed.length === 0 || pendingChunks.length > 0) return undefined
    const itemBytes = Buffer.concat([unparsed, chunk.subarray(0, separatorAt + itemEndInSeparator)])
    const item = tryParse(itemBytes, 0, itemBytes.length)
    if (item === undefined) return undefined
    unparsed = chunk.subarray(separatorAt + nextItemInSeparator)
    return item
  }

  return {
    push: (chunk) => {
      const spanningItem = takeSpanningItem(chunk)
      if (spanningItem !== undefined) return [spanningItem, ...takeItems()]
      pendingChunks.push(chunk)
      pendingBytes += chunk.length
      // For an item larger than a chunk, concatenate only when the buffered size has doubled. This keeps copying
      // linear.
      if (pendingBytes < unparsed.length) return []
      appendPendingChunks()
      splitOffEnvelopeHead()
      return envelopeHead === undefined ? [] : takeItems()
    },
    end: () => {
      appendPendingChunks()
      splitOffEnvelopeHead()
      // The document has no `items` array, so all of it is the envelope.
      if (envelopeHead === undefined) return { items: [], envelope: JSON.parse(unparsed.toString('utf8')) as unknown }
      const items: unknown[] = []
      takeBySeparator(items)
      // No separator follows the last item.
      takeByBrackets(items)
      return { items, envelope: JSON.parse(envelopeHead.toString('utf8') + unparsed.toString('utf8')) as unknown }
    },
  }
}

// Returns the expected separator: `},` followed by the opening brace and first key of the item at `start`. Returns
// `undefined` if the JSON is not compact or the key is incomplete.
function deriveSeparator(bytes: Buffer, start: number): Buffer | undefined {
  if (bytes[start] !== openBrace || bytes[start + 1] !== quote) return undefined
  const close = findClosingQuote(bytes, start + 1)
  // `close + 2` is the offset after the key's closing quote and colon.
  if (close < 0 || close + 2 > bytes.length) return undefined
  return Buffer.concat([Buffer.from('},'), bytes.subarray(start, close + 2)])
}

/** Returns the offset just after the top-level `"items":[`, or `undefined` if it has not arrived. */
function findItemsStart(bytes: Buffer): number | undefined {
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

// Finds the byte ranges of the complete items at the start of `bytes` by counting brackets. `unparsedStart` is the offset of the
// first incomplete item, or of the array's closing bracket.
function splitByBrackets(bytes: Buffer): {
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
