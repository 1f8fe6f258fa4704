// Extracts the constant prefix and suffix of a regex. Callers use them to rule out a path or host without running the
// regex.

/**
 * Returns the lower-case text that every match of `^pattern` starts with: `/api/(.*)` gives `/api/`. Returns the empty
 * string if no prefix is certain.
 */
export function literalStart(pattern: string): string {
  if (hasTopLevelAlternation(pattern) || pattern.includes('(?') || pattern.includes('\\Q')) return ''
  const [prefix = ''] = /^[A-Za-z0-9/_~!@%&=:;,'"<>#-]*/.exec(pattern) ?? []
  const next = pattern[prefix.length] ?? ''
  // A quantifier such as `?` makes the last literal character optional.
  const isOptional = next !== '' && '?*{'.includes(next)
  return (isOptional ? prefix.slice(0, -1) : prefix).toLowerCase()
}

/**
 * Returns the lower-case text that every match ends with, for a pattern that ends in `$`. Returns the empty string if
 * no suffix is certain.
 */
export function literalEnd(pattern: string): string {
  if (hasTopLevelAlternation(pattern) || mayHideAlternation.test(pattern)) return ''
  const [, backslash, suffix = ''] = literalsBeforeEnd.exec(pattern.slice(-maxSearchedLength)) ?? []
  // If a backslash precedes the suffix, or only the end of a long pattern was searched, the suffix may start with the
  // rest of an escape, like the `d` of `\d`. Its leading word characters are then dropped.
  const mayStartInEscape = backslash !== '' || pattern.length > maxSearchedLength
  const certainSuffix = mayStartInEscape ? suffix.replace(/^[\w-]*/, '') : suffix
  return certainSuffix.replaceAll('\\', '').toLowerCase()
}

/**
 * Matches PCRE syntax in which `hasTopLevelAlternation` could miss a `|`: inline options, comments, verbs such as
 * `(*ACCEPT)`, `\Q` quoting and unusual character classes.
 */
const mayHideAlternation = /\(\?(?!:|P?<\w)|\(\*|\\[Qc]|\[\^?\]|\[[:.=]\w/

/** Matches the literal characters before a final `$` (group 2), and a backslash that precedes them (group 1). */
const literalsBeforeEnd = /(\\(?![.-])|)((?:[\w-]|\\[.-])*)\$$/

/** Only this many characters at the end of a pattern are searched, to bound the work. */
const maxSearchedLength = 256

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
