// Splits a JSON list response into items as it arrives, for `readListPage`. The whole list is therefore never in
// memory, and no single `JSON.parse` blocks the event loop for long. At any moment the response has these parts:
//
//   {"kind":…,"items":[   {…},{…},           {"metadata":{"na   me":"web"}},…
//   envelopeHead          items returned     unparsed           pendingChunks
//
// There are three ways to find the end of an item:
//
// 1. `takeBySeparator`, the fast path. All items of a list usually start with the same key, so `Buffer.indexOf` can
//    find the separator between two items, such as `},{"metadata":`. A match is confirmed if the item parses.
// 2. `takeSpanningItem` does the same for the one item that starts in `unparsed` and ends in a new chunk.
// 3. `takeByBrackets`, the fallback, counts brackets.

import { createObjectParser } from './json-object.ts'
import { findClosingQuote, findItemsStart, openBrace, quote, splitByBrackets } from './json-scan.ts'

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
  // The bytes that have not yet been consumed as `envelopeHead` or as an item. After all items, this is the text that
  // follows the last one, which for custom resources includes the list's `metadata`.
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
  // Moves the text up to the first item from `unparsed` to `envelopeHead`, unless it is there already or has not
  // arrived.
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
