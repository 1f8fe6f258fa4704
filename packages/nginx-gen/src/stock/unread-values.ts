// What can still be told from a value of the wrong type.

/** Whether it is a mapping in YAML. */
export function isMapping(value: unknown): value is { readonly [key: string]: unknown } {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/** The entries of a mapping; none for another value. */
export function entriesOf(value: unknown): readonly [string, unknown][] {
  return isMapping(value) ? Object.entries(value) : []
}

/** A field of a mapping; `undefined` for `null`, and for another value. */
export function fieldOf(value: unknown, key: string): unknown {
  return isMapping(value) ? (value[key] ?? undefined) : undefined
}

/** The items of a list. Another value counts as one item, as if its dash was forgotten. */
export function itemsOf(value: unknown): readonly unknown[] {
  return value === undefined ? [] : [value].flat()
}

/** The text of a string, or of a number or boolean whose quotes were forgotten. */
export function scalarText(value: unknown): string | undefined {
  return ['string', 'number', 'boolean'].includes(typeof value) ? String(value) : undefined
}

/** Whether an API server rejects the path, because no request has it once nginx has normalised that. */
export function matchesNoRequest(path: string, pathType: unknown): boolean {
  return (pathType === 'Exact' || pathType === 'Prefix') && /\/\/|\/\.\.?(?:\/|$)|%2f/i.test(path)
}

/** The value as JSON; empty if it has none, as when it contains itself. */
export function jsonText(value: unknown): string {
  try {
    return JSON.stringify(value) ?? ''
  } catch {
    return ''
  }
}
