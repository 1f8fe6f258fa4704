// Generic structural equality and locale-independent ordering, used by all packages to detect changes and to make
// output deterministic.

/**
 * Reports whether two values are structurally equal. It supports JSON values, Maps, Sets, Dates and byte arrays. Set
 * members and Map keys are compared by identity. A key with the value `undefined` equals an absent key.
 */
export function deepEqual(a: unknown, b: unknown): boolean {
  if (Object.is(a, b)) return true
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return false
  if (Array.isArray(a)) return Array.isArray(b) && a.length === b.length && a.every((item, i) => deepEqual(item, b[i]))
  if (Array.isArray(b)) return false
  if (a instanceof Uint8Array) return b instanceof Uint8Array && a.length === b.length && a.every((x, i) => x === b[i])
  if (a instanceof Date) return b instanceof Date && a.getTime() === b.getTime()
  if (a instanceof Map)
    return b instanceof Map && a.size === b.size && [...a].every(([k, v]) => b.has(k) && deepEqual(v, b.get(k)))
  if (a instanceof Set) return b instanceof Set && a.size === b.size && [...a].every((v) => b.has(v))
  if (b instanceof Uint8Array || b instanceof Date || b instanceof Map || b instanceof Set) return false
  return equalRecords(a as PlainRecord, b as PlainRecord)
}

type PlainRecord = Readonly<Record<string, unknown>>

function equalRecords(a: PlainRecord, b: PlainRecord): boolean {
  for (const key of Object.keys(a)) if (a[key] !== undefined && !deepEqual(a[key], ownValue(b, key))) return false
  for (const key of Object.keys(b)) if (b[key] !== undefined && ownValue(a, key) === undefined) return false
  return true
}

// Ignores inherited properties such as `constructor`, which every object has.
function ownValue(record: PlainRecord, key: string): unknown {
  return Object.hasOwn(record, key) ? record[key] : undefined
}

/** Compares two strings by UTF-16 code units, independent of the locale. */
export function compareText(a: string, b: string): number {
  if (a < b) return -1
  return a > b ? 1 : 0
}

/** Returns the entries of a record sorted by key, so that output does not depend on insertion order. */
export function sortedEntries<V>(record: { readonly [key: string]: V } | undefined): [string, V][] {
  return Object.entries(record ?? {}).sort(([a], [b]) => compareText(a, b))
}
