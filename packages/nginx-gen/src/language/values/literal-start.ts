// The constant start and end of a regex, which tell without running it what it cannot match.

/** Lower-case text that every match of `^pattern` starts with; empty where the pattern says nothing for sure. */
export function literalStart(pattern: string): string {
  if (hasTopLevelChoice(pattern) || pattern.includes('(?') || pattern.includes('\\Q')) return ''
  const [plain = ''] = /^[A-Za-z0-9/_~!@%&=:;,'"<>#-]*/.exec(pattern) ?? []
  const next = pattern[plain.length] ?? ''
  const isOptional = next !== '' && '?*{'.includes(next)
  return (isOptional ? plain.slice(0, -1) : plain).toLowerCase()
}

/** Lower-case text that every match ends with; empty where the pattern says nothing for sure. */
export function literalEnd(pattern: string): string {
  // Options, comments, verbs, quoting and odd classes could hide a choice from `hasTopLevelChoice`.
  if (hasTopLevelChoice(pattern) || /\(\?(?!:|P?<\w)|\(\*|\\[Qc]|\[\^?\]|\[[:.=]\w/.test(pattern)) return ''
  const [, backslash, plain = ''] = /(\\(?![.-])|)((?:[\w-]|\\[.-])*)\$$/.exec(pattern.slice(-256)) ?? []
  // After a backslash, the first label may be the rest of an escape.
  const whole = backslash === '' && pattern.length <= 256 ? plain : plain.replace(/^[\w-]*/, '')
  return whole.replaceAll('\\', '').toLowerCase()
}

function hasTopLevelChoice(pattern: string): boolean {
  let depth = 0
  let isClass = false
  for (let at = 0; at < pattern.length; at++) {
    const char = pattern[at]
    if (char === '\\') at++
    else if (isClass) isClass = char !== ']'
    else if (char === '[') isClass = true
    else if (char === '(') depth++
    else if (char === ')') depth--
    else if (char === '|' && depth <= 0) return true
  }
  return false
}
