// Compiles the regular expressions of a Corefile with re2js, which gives them Go's syntax, error messages and linear
// matching time.

import { RE2JS, RE2JSSyntaxException } from 're2js'

/** Why a regular expression does not compile. */
export interface RegexpError {
  /** `error parsing regexp: missing closing ): ...`, as Go prints it. */
  readonly error: string
}

/** A compiled regular expression. */
export interface GoRegexp {
  readonly groupCount: number
  /** Group numbers by name. */
  readonly namedGroups: { readonly [name: string]: number }
  test(text: string): boolean
  /**
   * Returns the leftmost match followed by its groups. A group that did not match is empty (Go's FindStringSubmatch).
   */
  exec(text: string): readonly string[] | undefined
}

/** Compiles a pattern from a Corefile. */
export function compileGoRegexp(pattern: string): GoRegexp | RegexpError {
  try {
    return mustCompile(pattern)
  } catch (cause) {
    if (!(cause instanceof RE2JSSyntaxException)) throw cause
    return { error: `error parsing regexp: ${cause.getDescription()}: \`${cause.getPattern() ?? ''}\`` }
  }
}

/** Compiles a pattern that is known to be valid; throws otherwise. */
export function mustCompile(pattern: string): GoRegexp {
  const compiled = RE2JS.compile(pattern)
  const groupCount = compiled.groupCount()
  return {
    groupCount,
    namedGroups: compiled.namedGroups(),
    test: (text) => compiled.matcher(text).find(),
    exec(text) {
      const matcher = compiled.matcher(text)
      return matcher.find() ? Array.from({ length: groupCount + 1 }, (_, i) => matcher.group(i) ?? '') : undefined
    },
  }
}

/** Substitutes groups into a replacement: `{1}` is the first group, and `{0}` is the whole match. */
export function fillGroups(replacement: string, match: readonly string[]): string {
  return replacement.replaceAll(/\{([0-9]{1,3})\}/g, (whole, index: string) => match[Number(index)] ?? whole)
}
