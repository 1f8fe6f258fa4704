// One JSON object or several in a row, as jq prints them. `JSON.parse` makes the values; this file only finds where
// they begin and end, so that no syntax tree is kept for a large dump.

import { type DecodedDocument, type FieldPath, manifestLimits, type RepeatedKey, tooDeep } from './document.ts'
import { repeatedYamlKeys } from './yaml-stream.ts'

/** The documents of a JSON stream; the first error ends it. */
export function decodeJsonStream(text: string): readonly DecodedDocument[] {
  const documents: DecodedDocument[] = []
  const members = new Map<number, Members>()
  for (let at = skipBlanks(text, 0); at < text.length; ) {
    const offset = at
    try {
      const end = endOfValue(text, offset)
      const value: unknown = JSON.parse(text.slice(offset, end))
      documents.push({
        value,
        offset,
        offsetOf: (path) => offsetOf(text, offset, path, members),
        repeatedKeys: () => repeatedKeys(text.slice(offset, end), offset, value),
      })
      at = skipBlanks(text, end)
    } catch (error) {
      return [...documents, { error: (error as Error).message, offset }]
    }
  }
  return documents
}

/** Where each member of an object or array starts, and where its value does. */
type Members = ReadonlyMap<string | number, { readonly start: number; readonly value: number }>

function offsetOf(text: string, root: number, path: FieldPath, known: Map<number, Members>): number {
  let found = { start: root, value: root }
  for (const step of path) {
    const members = known.get(found.value) ?? membersAt(text, found.value)
    known.set(found.value, members)
    const member = members.get(step)
    if (member === undefined) break
    found = member
  }
  return found.start
}

function membersAt(text: string, open: number): Members {
  const members = new Map<string | number, { start: number; value: number }>()
  const isObject = text[open] === '{'
  if (!isObject && text[open] !== '[') return members
  for (let start = skipBlanks(text, open + 1); text[start] !== '}' && text[start] !== ']'; ) {
    const keyEnd = isObject ? endOfString(text, start) : start
    const value = isObject ? skipBlanks(text, skipBlanks(text, keyEnd) + 1) : start
    members.set(isObject ? (JSON.parse(text.slice(start, keyEnd)) as string) : members.size, { start, value })
    start = skipBlanks(text, endOfValue(text, value))
    if (text[start] === ',') start = skipBlanks(text, start + 1)
  }
  return members
}

function endOfValue(text: string, start: number): number {
  let depth = 0
  for (let at = start; at < text.length; at++) {
    switch (text[at]) {
      case '"':
        at = endOfString(text, at) - 1
        break
      case '{':
      case '[':
        if (++depth > manifestLimits.maxDepth) throw new RangeError(tooDeep)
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

function endOfString(text: string, open: number): number {
  for (let at = text.indexOf('"', open + 1); at >= 0; at = text.indexOf('"', at + 1)) {
    let backslashes = 0
    while (text[at - backslashes - 1] === '\\') backslashes++
    if (backslashes % 2 === 0) return at + 1
  }
  return text.length
}

function skipBlanks(text: string, start: number): number {
  let at = start
  while (text.charCodeAt(at) <= 32) at++
  return at
}

/** A text with more colons than its value has keys repeats a key. Only then is it parsed again, as YAML. */
function repeatedKeys(text: string, start: number, value: unknown): readonly RepeatedKey[] {
  let colons = 0
  for (let at = 0; at < text.length; at++) {
    if (text[at] === '"') at = endOfString(text, at) - 1
    else if (text[at] === ':') colons++
  }
  if (colons === countKeys(value)) return []
  try {
    return repeatedYamlKeys(text, start)
  } catch {
    // Valid JSON stays readable where the YAML parser is stricter.
    return []
  }
}

function countKeys(value: unknown): number {
  if (typeof value !== 'object' || value === null) return 0
  const items = Object.values(value)
  return items.reduce((sum: number, item) => sum + countKeys(item), Array.isArray(value) ? 0 : items.length)
}
