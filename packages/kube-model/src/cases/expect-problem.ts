// Checks the `expect` block of a test scenario file, so that a malformed one fails instead of silently asserting
// nothing. The code that runs scenarios calls this, because its input may not have passed schema validation.

/**
 * Returns an error message if `expect` is not a mapping or has only unknown keys. An absent or empty `expect` is
 * allowed. `allowedKeys` is an object whose keys are the allowed ones.
 */
export function checkExpectBlock(expect: unknown, allowedKeys: object): string | undefined {
  if (expect === undefined) return undefined
  if (typeof expect === 'object' && expect !== null && !Array.isArray(expect)) {
    const keys = Object.keys(expect)
    if (keys.length === 0 || keys.some((key) => Object.hasOwn(allowedKeys, key))) return undefined
  }
  return `expect: expected a mapping with ${Object.keys(allowedKeys).join(', ')}, found ${JSON.stringify(expect)}`
}
