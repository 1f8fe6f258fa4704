// Compares JSON values regardless of key order, for the scenario runner.

/** Returns a message that shows both values if they differ, or `undefined` if they are equal. */
export function differ(wanted: unknown, found: unknown): string | undefined {
  const wantedJson = JSON.stringify(withSortedKeys(wanted))
  const foundJson = JSON.stringify(withSortedKeys(found))
  return wantedJson === foundJson ? undefined : `wanted ${wantedJson}\nfound  ${foundJson}`
}

function withSortedKeys(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withSortedKeys)
  if (typeof value !== 'object' || value === null) return value
  return Object.fromEntries(
    Object.entries(value)
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([key, inner]) => [key, withSortedKeys(inner)]),
  )
}
