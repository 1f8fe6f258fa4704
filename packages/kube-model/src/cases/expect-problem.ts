// The runners also get scenarios that no schema has checked.

/** Why an `expect` would be ignored: it is not a mapping, or has only unknown keys. It may be absent or empty. */
export function expectProblem(expect: unknown, known: object): string | undefined {
  if (expect === undefined) return undefined
  if (typeof expect === 'object' && expect !== null && !Array.isArray(expect)) {
    const keys = Object.keys(expect)
    if (keys.length === 0 || keys.some((key) => Object.hasOwn(known, key))) return undefined
  }
  return `expect: expected a mapping with ${Object.keys(known).join(', ')}, found ${JSON.stringify(expect)}`
}
