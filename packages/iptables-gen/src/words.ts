// Splits the arguments of an iptables rule as iptables-restore does, and quotes them in the syntax of iptables-save
// (`xtables_save_string`). Spaces separate arguments, double quotes group them, and inside quotes a backslash escapes
// the next character.

/** Splits a rule line into arguments. An unclosed quote extends to the end of the line. */
export function splitWords(line: string): string[] {
  const args: string[] = []
  let arg = ''
  // Whether an argument has started. Testing for a non-empty text would lose the empty argument `""`.
  let hasArgument = false
  let isQuoted = false
  for (let i = 0; i < line.length; i++) {
    const char = line[i] as string
    if (isQuoted) {
      if (char === '"') isQuoted = false
      else if (char === '\\' && i + 1 < line.length) arg += line[++i] as string
      else arg += char
    } else if (char === '"') {
      isQuoted = true
      hasArgument = true
    } else if (char === ' ' || char === '\t') {
      if (hasArgument) args.push(arg)
      arg = ''
      hasArgument = false
    } else {
      arg += char
      hasArgument = true
    }
  }
  if (hasArgument) args.push(arg)
  return args
}

const unquotedArgumentPattern = /^[A-Za-z0-9_.:/,@%+=![\]-]+$/

/** Quotes an argument, unless it consists only of characters that need no quotes. */
export function quoteArgument(arg: string): string {
  return unquotedArgumentPattern.test(arg) ? arg : forceQuotes(arg)
}

const needsEscaping = /[\u0000-\u001f\u007f"'\\]/

/**
 * Always double-quotes an argument. Quotes and backslashes are escaped, and control characters become spaces. Unlike
 * this function, iptables-save leaves a comment bare if it consists only of letters, digits, `_` and `-`.
 */
export function forceQuotes(arg: string): string {
  return needsEscaping.test(arg)
    ? `"${arg.replaceAll(/[\u0000-\u001f\u007f]/g, ' ').replaceAll(/["'\\]/g, '\\$&')}"`
    : `"${arg}"`
}

/** Returns the argument that follows an option, or `undefined` if the option is absent or last. */
export function valueAfter(args: readonly string[], option: string): string | undefined {
  return args.includes(option) ? args[args.indexOf(option) + 1] : undefined
}
