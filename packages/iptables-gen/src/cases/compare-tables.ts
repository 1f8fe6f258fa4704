// Helps the runner of kube-proxy test scenarios to check nftables tables. It compares the installed table with the
// expected one, and updates the expected tables after each step of a scenario. In the comparison, the order of rules
// matters, but the order of set and map elements does not.

import type { NftTables } from './proxy-case.ts'

/** The table of one IP family. Its parts `chains`, `sets` and `maps` each hold their objects by name. */
type Table = NftTables[string]

/** Describes how two tables differ, or returns `undefined` if they match. */
export function compareTables(expected: Table, found: Table): string | undefined {
  const differences: string[] = []
  for (const part of ['chains', 'sets', 'maps']) {
    const expectedByName = expected[part] ?? {}
    const foundByName = found[part] ?? {}
    for (const name of new Set([...Object.keys(expectedByName), ...Object.keys(foundByName)])) {
      const expectedObject = expectedByName[name]
      const foundObject = foundByName[name]
      if (JSON.stringify(normalize(expectedObject)) === JSON.stringify(normalize(foundObject))) continue
      differences.push(`${part} ${name}:\n- ${JSON.stringify(expectedObject)}\n+ ${JSON.stringify(foundObject)}`)
    }
  }
  return differences.length === 0 ? undefined : differences.join('\n')
}

/** Sorts an object's top-level keys and its `elements`, for comparison as JSON. An array keeps its order. */
function normalize(value: unknown): unknown {
  if (Array.isArray(value) || typeof value !== 'object' || value === null) return value
  const entries = Object.entries(value).map(([key, inner]) => [
    key,
    key === 'elements' && Array.isArray(inner) ? [...inner].sort() : inner,
  ])
  return Object.fromEntries(entries.sort(([a], [b]) => (String(a) < String(b) ? -1 : 1)))
}

interface SetChange {
  readonly added?: readonly string[]
  readonly removed?: readonly string[]
}

/**
 * Returns a copy of `tables` with the changes applied. Both arguments are keyed by IP family, part and object name. A
 * change is `null` to delete the object, or lists the `added` and `removed` elements of a set or map. Any other value
 * replaces the whole object.
 */
export function applyTableChanges(tables: NftTables, changes: NftTables): NftTables {
  const next = structuredClone(tables) as Record<string, Record<string, Record<string, unknown>>>
  for (const [family, parts] of Object.entries(changes)) {
    const table = next[family] ?? {}
    next[family] = table
    for (const [part, entries] of Object.entries(parts)) {
      const target = table[part] ?? {}
      table[part] = target
      for (const [name, change] of Object.entries(entries)) {
        if (change === null) delete target[name]
        else target[name] = isSetChange(change) ? applySetChange(target[name], change) : change
      }
    }
  }
  return next
}

function isSetChange(change: unknown): change is SetChange {
  return typeof change === 'object' && change !== null && ('added' in change || 'removed' in change)
}

function applySetChange(before: unknown, { added = [], removed = [] }: SetChange): unknown {
  const set = (before ?? { elements: [] }) as { readonly elements: readonly string[] }
  return { ...set, elements: [...set.elements.filter((element) => !removed.includes(element)), ...added].sort() }
}
