// Guards the scenario runners against an `expect` that would silently check nothing. They need this because they can be
// given scenarios that no schema has validated.

/**
 * Returns an error message if `expect` is not a mapping or has only unknown keys. An absent or empty `expect` is
 * allowed.
 */
export function expectProblem(expect: unknown, known: object): string | undefined {
  if (expect === undefined) return undefined
  if (typeof expect === 'object' && expect !== null && !Array.isArray(expect)) {
    const keys = Object.keys(expect)
    if (keys.length === 0 || keys.some((key) => Object.hasOwn(known, key))) return undefined
  }
  return `expect: expected a mapping with ${Object.keys(known).join(', ')}, found ${JSON.stringify(expect)}`
}
