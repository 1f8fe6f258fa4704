// Finds unknown keys in a parsed file of test cases, which lists inputs and their expected results. A misspelt key
// would silently skip a check, so callers reject such files.

/**
 * The allowed keys of a mapping. Each key maps to the keys allowed below it, or to `any` if its value is not checked.
 * For a list, the keys apply to each element.
 */
export type CaseKeys = 'any' | { readonly [key: string]: CaseKeys }

/** The path to a value in a file, as mapping keys and list indexes. */
export type CasePath = readonly (string | number)[]

/** Allows the space-separated keys, each with any value: `'name type'` gives `{ name: 'any', type: 'any' }`. */
export function anyOf(names: string): { readonly [key: string]: CaseKeys } {
  return Object.fromEntries(names.split(' ').map((name) => [name, 'any' as const]))
}

/** Returns the paths of all keys that `allowedKeys` does not allow. It does not look below such a key. */
export function unknownKeys(value: unknown, allowedKeys: CaseKeys): readonly CasePath[] {
  if (allowedKeys === 'any' || typeof value !== 'object' || value === null) return []
  if (Array.isArray(value)) return value.flatMap((item, index) => prefixPaths(index, unknownKeys(item, allowedKeys)))
  return Object.entries(value).flatMap(([key, child]) => {
    const allowedChildKeys = Object.hasOwn(allowedKeys, key) ? allowedKeys[key] : undefined
    if (allowedChildKeys === undefined) return [[key]]
    return prefixPaths(key, unknownKeys(child, allowedChildKeys))
  })
}

/** Prints a path such as `steps[0].queries[2].expect.rcod`. */
export function printCasePath(path: CasePath): string {
  const text = path.map((step) => (typeof step === 'number' ? `[${step}]` : `.${step}`)).join('')
  return text.startsWith('.') ? text.slice(1) : text
}

function prefixPaths(step: string | number, paths: readonly CasePath[]): CasePath[] {
  return paths.map((path) => [step, ...path])
}
