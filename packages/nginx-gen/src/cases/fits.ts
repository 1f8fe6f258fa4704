// Compares actual values with the expected values of a test scenario, which are either literal text or a `/regex/`.
// Used by the assertions in this directory.

/**
 * Reports whether `found` equals `wanted`, or matches it if `wanted` is written as `/regex/` (`/regex/i` ignores case).
 * Text between slashes that consists only of path characters is literal: `/img/` is a path, and `/^(404|503)$/` is a
 * regex.
 */
export function fits(wanted: unknown, found: string | undefined): boolean {
  if (found === undefined) return false
  if (String(wanted) === found) return true
  const pattern = typeof wanted === 'string' ? /^\/(.*)\/(i?)$/s.exec(wanted) : null
  const inside = pattern?.[1] ?? ''
  if (pattern === null || /^[\w./%~-]*$/.test(inside)) return false
  return new RegExp(inside, pattern[2]).test(found)
}

/**
 * Reports whether `found` contains `wanted`, or matches it if `wanted` is written as `/regex/`. Unlike in `fits`, text
 * between slashes is always a regex.
 */
export function holds(wanted: string, found: string | undefined): boolean {
  if (found === undefined) return false
  const pattern = /^\/(.*)\/(i?)$/s.exec(wanted)
  return pattern === null ? found.includes(wanted) : new RegExp(pattern[1] ?? '', pattern[2]).test(found)
}
