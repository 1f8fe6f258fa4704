// Flattens a nested value into paths and strings, so that `diff` can compare and report two values of any type field by
// field.

import { jsonReplacer } from '../../report/escape.ts'

/**
 * Returns the leaves of a value as text, keyed by paths such as `cookie.maxAgeSeconds`. Unset fields are omitted, and a
 * list is a single leaf. `path` is a prefix for every key.
 */
export function flattenValue(value: unknown, path = ''): ReadonlyMap<string, string> {
  const leaves = new Map<string, string>()
  collectLeaves(value, path, leaves)
  return leaves
}

/**
 * Returns a deep copy with sorted keys, so that the key order in a manifest does not affect the JSON that is compared.
 */
export function withSortedKeys<T>(value: T): T {
  if (Array.isArray(value)) return value.map(withSortedKeys) as T
  if (typeof value !== 'object' || value === null) return value
  const entries = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1))
  return Object.fromEntries(entries.map(([key, part]) => [key, withSortedKeys(part)])) as T
}

function collectLeaves(rawValue: unknown, path: string, leaves: Map<string, string>): void {
  // `jsonReplacer` converts a Map or Set to an array, and a bigint to a string.
  const value = jsonReplacer(path, rawValue)
  if (value === undefined || value === null) return
  if (typeof value !== 'object' || Array.isArray(value)) {
    leaves.set(path, leafText(value))
    return
  }
  for (const [key, part] of Object.entries(value)) collectLeaves(part, path === '' ? key : `${path}.${key}`, leaves)
}

function leafText(value: unknown): string {
  if (!Array.isArray(value)) return typeof value === 'string' ? quoteIfUnprintable(value) : String(value)
  if (value.length === 0) return emptyListText
  return value.every(isScalar) ? value.map(leafText).join(', ') : JSON.stringify(value, jsonReplacer)
}

/** The text of a leaf that is an empty list. */
export const emptyListText = 'none'

function isScalar(value: unknown): boolean {
  return typeof value !== 'object' || value === null
}

// Quotes a string that is empty or has control characters, so that it is visible and stays on one line.
function quoteIfUnprintable(text: string): string {
  return text === '' || /[\u0000-\u001f\u007f\u2028\u2029]/.test(text) ? JSON.stringify(text) : text
}
