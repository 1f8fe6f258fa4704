// Whether nginx's regular expression library will take a pattern. A pattern that it refuses stops every later change
// of the configuration, so what is not surely good is refused here: JavaScript's compiler decides, and the places
// where it is more lenient than PCRE2 are checked by hand. Source: pcre2pattern(3).

import { pcreSource } from './pcre-source.ts'

/** nginx copies a pattern into a fixed argument; longer ones are no use to anybody. */
const maxPatternLength = 1024

/** Whether PCRE2 compiles `pattern` (without nginx's `~`). */
export function compiles(pattern: string): boolean {
  if (pattern.length > maxPatternLength) return false
  const plain = pcreSource(pattern)?.source
  if (plain === undefined || lenientInJavaScript.some((trap) => trap.test(plain))) return false
  try {
    new RegExp(plain)
    // The empty alternative comes first, so the pattern itself never runs.
    const groups = new RegExp(`|${plain}`).exec('')?.length ?? 1
    return backReferences(plain).every((number) => number < groups)
  } catch {
    return false
  }
}

const lenientInJavaScript: readonly RegExp[] = [
  /\(\?<[=!][^)]*[*+{?]/, // a look-behind of no fixed length

  /\\x(?![0-9A-Fa-f])/,
  /\\c(?![A-Za-z])/,

  /\{[0-9]{5,}|,[0-9]{5,}\}/, // a repeat count beyond 65535
]

function backReferences(pattern: string): number[] {
  return [...pattern.replaceAll('\\\\', '').matchAll(/\\([1-9])/g)].map((match) => Number(match[1]))
}
