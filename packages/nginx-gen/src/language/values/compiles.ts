// Predicts whether PCRE2, nginx's regex library, accepts a pattern. Used to validate annotations and routes. Source:
// pcre2pattern(3).
//
// One invalid pattern would make every later reload fail, so doubtful patterns are rejected. The pattern is compiled
// with JavaScript's engine, with extra checks for the syntax where JavaScript is more lenient than PCRE2.

import { translatePcre } from './pcre-source.ts'

/** nginx limits the length of an argument, and real patterns are far shorter than this. */
const maxPatternLength = 1024

/** Predicts whether PCRE2 compiles `pattern`, given without nginx's `~` prefix. Some valid patterns give false. */
export function isValidPcre(pattern: string): boolean {
  if (pattern.length > maxPatternLength) return false
  // The pattern in JavaScript syntax, or `undefined` if it cannot be translated.
  const source = translatePcre(pattern)?.source
  if (source === undefined || lenientInJavaScript.some((syntax) => syntax.test(source))) return false
  try {
    new RegExp(source)
    // Counts the capture groups, plus one for the whole match. The empty alternative matches first, so the pattern
    // itself never runs.
    const groupCount = new RegExp(`|${source}`).exec('')?.length ?? 1
    // PCRE2 rejects a back-reference to a group that does not exist, whereas JavaScript reads it as an escape.
    return backReferences(source).every((number) => number < groupCount)
  } catch {
    return false
  }
}

/** Syntax that JavaScript accepts but PCRE2 may reject. These checks also match some patterns that PCRE2 accepts. */
const lenientInJavaScript: readonly RegExp[] = [
  /\(\?<[=!][^)]*[*+{?]/, // a look-behind of variable length

  /\\x(?![0-9A-Fa-f])/, // `\x` without a hexadecimal digit
  /\\c(?![A-Za-z])/, // `\c`, the escape for control characters, without a letter

  /\{[0-9]{5,}|,[0-9]{5,}\}/, // a repeat count of five or more digits; the limit is 65535
]

/** Returns the group numbers of `\1` to `\9`. Escaped backslashes are removed first, so that `\\1` does not count. */
function backReferences(pattern: string): number[] {
  return [...pattern.replaceAll('\\\\', '').matchAll(/\\([1-9])/g)].map((match) => Number(match[1]))
}
