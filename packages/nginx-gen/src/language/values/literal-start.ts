// Extracts the constant prefix and suffix of a regex. Callers use them to rule out a path or host without running the
// regex.

/**
 * Returns the lower-case text that every match of `^pattern` starts with: `/api/(.*)` gives `/api/`. Returns the empty
 * string if no prefix is certain.
 */
export function literalStart(pattern: string): string {
  if (hasTopLevelAlternation(pattern) || pattern.includes('(?') || pattern.includes('\\Q')) return ''
  const [plain = ''] = /^[A-Za-z0-9/_~!@%&=:;,'"<>#-]*/.exec(pattern) ?? []
  const next = pattern[plain.length] ?? ''
  // A quantifier such as `?` makes the last literal character optional.
  const isOptional = next !== '' && '?*{'.includes(next)
  return (isOptional ? plain.slice(0, -1) : plain).toLowerCase()
}

/**
 * Returns the lower-case text that every match ends with, for a pattern that ends in `$`. Returns the empty string if
 * no suffix is certain.
 */
export function literalEnd(pattern: string): string {
  // Inline options, comments, verbs, quoting and unusual character classes could hide a `|` from `hasTopLevelAlternation`.
  if (hasTopLevelAlternation(pattern) || /\(\?(?!:|P?<\w)|\(\*|\\[Qc]|\[\^?\]|\[[:.=]\w/.test(pattern)) return ''
  // Take the literal characters before the final `$`. Only the last 256 characters are searched, to bound the work.
  const [, backslash, plain = ''] = /(\\(?![.-])|)((?:[\w-]|\\[.-])*)\$$/.exec(pattern.slice(-256)) ?? []
  // The leading word characters may be the rest of an escape sequence, like the `d` of `\d`. Drop them if they follow a
  // backslash, or if the pattern was truncated.
  const whole = backslash === '' && pattern.length <= 256 ? plain : plain.replace(/^[\w-]*/, '')
  return whole.replaceAll('\\', '').toLowerCase()
}

function hasTopLevelAlternation(pattern: string): boolean {
  let depth = 0
  let isInClass = false
  for (let at = 0; at < pattern.length; at++) {
    const char = pattern[at]
    if (char === '\\') at++
    else if (isInClass) isInClass = char !== ']'
    else if (char === '[') isInClass = true
    else if (char === '(') depth++
    else if (char === ')') depth--
    else if (char === '|' && depth <= 0) return true
  }
  return false
}
