// Extracts the constant prefix and suffix of a regex. Callers use them to rule out a path or host without running the
// regex.

/**
 * Returns the lower-case text that every match of `^pattern` starts with: `/api/(.*)` gives `/api/`. Returns the empty
 * string if no prefix is certain.
 */
export function regexLiteralPrefix(pattern: string): string {
  // `a|b` has no single prefix. PCRE's `(?...)` groups and `\Q` quoting are not analysed, and could hide such a `|`.
  if (hasTopLevelAlternation(pattern) || pattern.includes('(?') || pattern.includes('\\Q')) return ''
  const [prefix = ''] = /^[A-Za-z0-9/_~!@%&=:;,'"<>#-]*/.exec(pattern) ?? []
  const next = pattern[prefix.length] ?? ''
  // A quantifier such as `?` makes the last literal character optional.
  const isOptional = next !== '' && '?*{'.includes(next)
  return (isOptional ? prefix.slice(0, -1) : prefix).toLowerCase()
}

/**
 * Matches PCRE syntax in which `hasTopLevelAlternation` could miss a `|`: inline options, comments, verbs such as
 * `(*ACCEPT)`, `\Q` quoting and unusual character classes.
 */
const mayHideAlternation = /\(\?(?!:|P?<\w)|\(\*|\\[Qc]|\[\^?\]|\[[:.=]\w/

/**
 * Group 2 is the run of word characters, `-`, `\.` and `\-` before a final `$`. Group 1 is the backslash of any other
 * escape directly before that run, or empty.
 */
const literalsBeforeEnd = /(\\(?![.-])|)((?:[\w-]|\\[.-])*)\$$/

/** Only this many characters at the end of a pattern are searched, to bound the work. */
const maxSearchedLength = 256

/**
 * Returns the lower-case text that every match ends with, for a pattern that ends in `$`: `.*\.example\.org$` gives
 * `.example.org`. Returns the empty string if no suffix is certain.
 */
export function regexLiteralSuffix(pattern: string): string {
  if (hasTopLevelAlternation(pattern) || mayHideAlternation.test(pattern)) return ''
  const [, backslash, suffix = ''] = literalsBeforeEnd.exec(pattern.slice(-maxSearchedLength)) ?? []
  // The suffix may begin inside an escape: in `\d\.org$`, the `d` is not a literal. That is possible if a backslash
  // precedes the suffix, or if the pattern was cut for the search. The suffix then counts only from its first `\.` or
  // `\-`, here `.org`.
  const mayStartInEscape = backslash !== '' || pattern.length > maxSearchedLength
  const certainSuffix = mayStartInEscape ? suffix.replace(/^[\w-]*/, '') : suffix
  return certainSuffix.replaceAll('\\', '').toLowerCase()
}

/** Reports whether the pattern has an unescaped `|` outside all groups and character classes. */
function hasTopLevelAlternation(pattern: string): boolean {
  let depth = 0
  let isInClass = false
  for (let index = 0; index < pattern.length; index++) {
    const char = pattern[index]
    if (char === '\\') index++
    else if (isInClass) isInClass = char !== ']'
    else if (char === '[') isInClass = true
    else if (char === '(') depth++
    else if (char === ')') depth--
    else if (char === '|' && depth <= 0) return true
  }
  return false
}
