// Compares actual values with the expected values of a test scenario, which are either literal text or a `/regex/`.

/**
 * Reports whether `actual` equals `expected`, or matches it if `expected` is written as `/regex/` (`/regex/i` ignores
 * case). Text between slashes that consists only of path characters is literal: `/img/` is a path, and `/^(404|503)$/`
 * is a regex.
 */
export function fits(expected: unknown, actual: string | undefined): boolean {
  if (actual === undefined) return false
  if (String(expected) === actual) return true
  const pattern = typeof expected === 'string' ? /^\/(.*)\/(i?)$/s.exec(expected) : null
  const inside = pattern?.[1] ?? ''
  if (pattern === null || /^[\w./%~-]*$/.test(inside)) return false
  return new RegExp(inside, pattern[2]).test(actual)
}

/**
 * Reports whether `actual` contains `expected`, or matches it if `expected` is written as `/regex/`. Unlike in `fits`,
 * text between slashes is always a regex.
 */
export function holds(expected: string, actual: string | undefined): boolean {
  if (actual === undefined) return false
  const pattern = /^\/(.*)\/(i?)$/s.exec(expected)
  return pattern === null ? actual.includes(expected) : new RegExp(pattern[1] ?? '', pattern[2]).test(actual)
}
