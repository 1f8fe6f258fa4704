// Checks the `expect` block of a test scenario file, so that a malformed one fails instead of silently asserting
// nothing. The code that runs scenarios calls this, because its input may not have passed schema validation.

/**
 * Returns an error message if `expect` is not a mapping or has only unknown keys. An absent or empty `expect` is
 * allowed. `known` is an object whose keys are the allowed ones.
 */
export function expectProblem(expect: unknown, known: object): string | undefined {
  if (expect === undefined) return undefined
  if (typeof expect === 'object' && expect !== null && !Array.isArray(expect)) {
    const keys = Object.keys(expect)
    if (keys.length === 0 || keys.some((key) => Object.hasOwn(known, key))) return undefined
  }
  return `expect: expected a mapping with ${Object.keys(known).join(', ')}, found ${JSON.stringify(expect)}`
}
