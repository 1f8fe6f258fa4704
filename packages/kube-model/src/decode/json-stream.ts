// Decodes one JSON object or several concatenated ones, as jq prints them, for `decodeDocuments`. `JSON.parse` builds
// the values. This file only finds their boundaries and field offsets, so that a large dump needs no syntax tree.

import { type DecodedDocument, type FieldPath, manifestLimits, type RepeatedKey, tooDeepMessage } from './document.ts'
import { findRepeatedYamlKeys } from './yaml-stream.ts'

/** Returns the documents of a JSON stream, stopping at the first error. */
export function decodeJsonStream(text: string): readonly DecodedDocument[] {
  const documents: DecodedDocument[] = []
  const membersCache = new Map<number, Members>()
  for (let at = skipWhitespace(text, 0); at < text.length;) {
    const offset = at
    try {
      const end = endOfValue(text, offset)
      const value: unknown = JSON.parse(text.slice(offset, end))
      documents.push({
        value,
        offset,
        offsetOf: (path) => findFieldOffset(text, offset, path, membersCache),
        repeatedKeys: (includesEqual = false) => repeatedKeys(text.slice(offset, end), offset, value, includesEqual),
      })
      at = skipWhitespace(text, end)
    } catch (error) {
      return [...documents, { error: (error as Error).message, offset }]
    }
  }
  return documents
}

/** Where an object's member starts (at its key) and where its value starts. For an array item, the two are equal. */
interface Member {
  readonly start: number
  readonly valueStart: number
}

/** The members of an object by key, or the items of an array by index. */
type Members = ReadonlyMap<string | number, Member>

/**
 * Returns the offset of a field, or of its nearest existing ancestor. `cache` holds the members of each object or
 * array by the offset of its opening bracket.
 */
function findFieldOffset(text: string, documentOffset: number, path: FieldPath, cache: Map<number, Members>): number {
  let deepestMember: Member = { start: documentOffset, valueStart: documentOffset }
  for (const step of path) {
    const members = cache.get(deepestMember.valueStart) ?? scanMembers(text, deepestMember.valueStart)
    cache.set(deepestMember.valueStart, members)
    const member = members.get(step)
    if (member === undefined) break
    deepestMember = member
  }
  return deepestMember.start
}

/** Lists the members of the object or array at `openOffset`, which must be valid JSON. Other values have none. */
function scanMembers(text: string, openOffset: number): Members {
  const members = new Map<string | number, Member>()
  const isObject = text[openOffset] === '{'
  if (!isObject && text[openOffset] !== '[') return members
  let start = skipWhitespace(text, openOffset + 1)
  while (text[start] !== '}' && text[start] !== ']') {
    let valueStart = start
    if (isObject) {
      const keyEnd = endOfString(text, start)
      const colon = skipWhitespace(text, keyEnd)
      valueStart = skipWhitespace(text, colon + 1)
      members.set(JSON.parse(text.slice(start, keyEnd)) as string, { start, valueStart })
    } else members.set(members.size, { start, valueStart })
    start = skipWhitespace(text, endOfValue(text, valueStart))
    if (text[start] === ',') start = skipWhitespace(text, start + 1)
  }
  return members
}

/**
 * Returns the offset just past the object or array that begins at `start`. For any other value, returns the offset of
 * the next comma or closing bracket, or the end of the text. Only the nesting depth is validated.
 */
function endOfValue(text: string, start: number): number {
  let depth = 0
  for (let at = start; at < text.length; at++) {
    switch (text[at]) {
      case '"':
        at = endOfString(text, at) - 1
        break
      case '{':
      case '[':
        if (++depth > manifestLimits.maxDepth) throw new RangeError(tooDeepMessage)
        break
      case '}':
      case ']':
        if (depth === 0) return at
        if (--depth === 0) return at + 1
        break
      case ',':
        if (depth === 0) return at
    }
  }
  return text.length
}

/** Returns the offset just past a string's closing quote. A quote after an odd number of backslashes is escaped. */
function endOfString(text: string, openOffset: number): number {
  for (let at = text.indexOf('"', openOffset + 1); at >= 0; at = text.indexOf('"', at + 1)) {
    let backslashes = 0
    while (text[at - backslashes - 1] === '\\') backslashes++
    if (backslashes % 2 === 0) return at + 1
  }
  return text.length
}

const spaceCode = 0x20

/** Skips spaces and all lower character codes, which include tab, CR and LF. */
function skipWhitespace(text: string, start: number): number {
  let at = start
  while (text.charCodeAt(at) <= spaceCode) at++
  return at
}

/**
 * Finds keys that are repeated with a different value. `JSON.parse` drops duplicates, and each key is followed by a
 * colon, so duplicates exist only if the text has more colons outside strings than the parsed value has keys. Only then
 * is the text parsed again, with the YAML parser, which can locate them.
 */
function repeatedKeys(
  text: string,
  documentOffset: number,
  value: unknown,
  includesEqual: boolean,
): readonly RepeatedKey[] {
  let colons = 0
  for (let at = 0; at < text.length; at++) {
    if (text[at] === '"') at = endOfString(text, at) - 1
    else if (text[at] === ':') colons++
  }
  if (colons === countKeys(value)) return []
  try {
    return findRepeatedYamlKeys(text, documentOffset, includesEqual)
  } catch {
    // The YAML parser rejects some valid JSON. Such a document is still used, without this check.
    return []
  }
}

function countKeys(value: unknown): number {
  if (typeof value !== 'object' || value === null) return 0
  const items = Object.values(value)
  const ownKeys = Array.isArray(value) ? 0 : items.length
  return items.reduce((sum: number, item) => sum + countKeys(item), ownKeys)
}
