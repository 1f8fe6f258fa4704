// Parses one API object from the bytes of a list or watch response, by default without `metadata.managedFields`. That
// field is a quarter to a half of a response, and informers rarely need it. Cutting it out before `JSON.parse` is
// cheaper than parsing it. This is only an optimization: the field is kept unless the object's first
// `"managedFields":[`, written without spaces, is in its own `metadata`.
//
//   received: {"metadata":{"name":"web","managedFields":[{…}]},"spec":{…}}
//   parsed:   {"metadata":{"name":"web"},"spec":{…}}

import {
  closeBrace,
  closeBracket,
  comma,
  findClosingQuote,
  findValueEnd,
  openBrace,
  openBracket,
  quote,
} from './json-scan.ts'

const managedFieldsStart = Buffer.from('"managedFields":[')
const metadataKey = Buffer.from('"metadata"')

/**
 * Parses consecutive objects from a buffer. It remembers the position of the next `managedFields`, so that the rest of
 * the buffer is not searched again for each object.
 */
export interface ObjectParser {
  /**
   * Parses the JSON value in `bytes[start, end)`. `metadataDepth` is the nesting depth of the object that has
   * `metadata`: 1 for a list item, 2 for the object in a watch event. Throws a `SyntaxError` if the JSON is invalid or
   * incomplete.
   */
  parse(bytes: Buffer, start: number, end: number, metadataDepth: 1 | 2): unknown
}

/** Creates a parser that drops `managedFields` unless `keepsManagedFields` is set. */
export function createObjectParser(options: { readonly keepsManagedFields?: boolean } = {}): ObjectParser {
  // The last search: its buffer, its start offset, and the offset of the match or -1. The result still applies to a
  // later `start` that is not past the match.
  let searchedBuffer: Buffer | undefined
  let searchedFrom = 0
  let foundAt = -1
  const nextManagedFields = (bytes: Buffer, start: number): number => {
    const wasSearched = bytes === searchedBuffer && start >= searchedFrom
    const isPastMatch = foundAt >= 0 && start > foundAt
    if (wasSearched && !isPastMatch) return foundAt
    searchedBuffer = bytes
    searchedFrom = start
    foundAt = bytes.indexOf(managedFieldsStart, start)
    return foundAt
  }
  return {
    parse: (bytes, start, end, metadataDepth) => {
      const fieldStart = options.keepsManagedFields ? -1 : nextManagedFields(bytes, start)
      const isInObject = fieldStart >= 0 && fieldStart < end
      if (!isInObject || !isInMetadata(bytes, start, fieldStart, metadataDepth)) {
        return JSON.parse(bytes.toString('utf8', start, end)) as unknown
      }
      // Remove the field together with one of the adjacent commas.
      const openBracketAt = fieldStart + managedFieldsStart.length - 1
      const valueEnd = findValueEnd(bytes, openBracketAt, end)
      const hasCommaBefore = bytes[fieldStart - 1] === comma
      const headEnd = hasCommaBefore ? fieldStart - 1 : fieldStart
      const tailStart = !hasCommaBefore && bytes[valueEnd] === comma ? valueEnd + 1 : valueEnd
      return JSON.parse(bytes.toString('utf8', start, headEnd) + bytes.toString('utf8', tailStart, end)) as unknown
    },
  }
}

// Reports whether the byte at `offset` is directly inside the API object's own `metadata`, and not in embedded metadata
// such as that of a Pod template.
function isInMetadata(bytes: Buffer, start: number, offset: number, metadataDepth: number): boolean {
  let depth = 0
  // Whether the latest string at the API object's top level was `"metadata"`.
  let isKeyMetadata = false
  // Whether the latest object or array that was opened at that level is the value of `"metadata"`.
  let isInMetadataValue = false
  for (let i = start; i < offset; i++) {
    const byte = bytes[i]
    if (byte === quote) {
      const close = findClosingQuote(bytes, i)
      if (close < 0) return false
      if (depth === metadataDepth) isKeyMetadata = bytes.compare(metadataKey, 0, metadataKey.length, i, close + 1) === 0
      i = close
    } else if (byte === openBrace || byte === openBracket) {
      if (depth === metadataDepth) isInMetadataValue = isKeyMetadata
      depth++
    } else if (byte === closeBrace || byte === closeBracket) depth--
  }
  return isInMetadataValue && depth === metadataDepth + 1
}
