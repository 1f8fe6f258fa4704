// Helpers for inspecting manifests that could not be read as valid Kubernetes objects. Most are lenient accessors for
// parsed YAML of unknown shape. They recover, for example, the hosts and paths of a malformed Ingress, so that the
// requests that it was meant to protect can be denied.

/** Reports whether a value is a YAML mapping: an object that is not an array. */
export function isMapping(value: unknown): value is { readonly [key: string]: unknown } {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/** Returns the entries of a mapping, or an empty list for any other value. */
export function entriesOf(value: unknown): readonly [string, unknown][] {
  return isMapping(value) ? Object.entries(value) : []
}

/** Returns a field of a mapping, or `undefined` if the field is absent or `null`, or the value is not a mapping. */
export function fieldOf(value: unknown, key: string): unknown {
  return isMapping(value) ? (value[key] ?? undefined) : undefined
}

/** Returns the items of a list. Any other defined value counts as one item, as if its YAML dash had been forgotten. */
export function itemsOf(value: unknown): readonly unknown[] {
  return value === undefined ? [] : [value].flat()
}

/** Returns a string, number or boolean as text, as if it had been quoted. Returns `undefined` for other values. */
export function scalarText(value: unknown): string | undefined {
  return ['string', 'number', 'boolean'].includes(typeof value) ? String(value) : undefined
}

/**
 * Reports whether an Exact or Prefix path of an Ingress can never match, because it has `//`, `%2f`, or a `.` or `..`
 * segment. nginx normalizes these away before it matches a request. The Kubernetes API server rejects such paths.
 */
export function matchesNoRequest(path: string, pathType: unknown): boolean {
  return (pathType === 'Exact' || pathType === 'Prefix') && /\/\/|\/\.\.?(?:\/|$)|%2f/i.test(path)
}

/** Returns a value as JSON, or an empty string if it cannot be serialized, for example because it is circular. */
export function jsonText(value: unknown): string {
  try {
    return JSON.stringify(value) ?? ''
  } catch {
    return ''
  }
}
