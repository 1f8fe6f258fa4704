// Compiles the regular expressions of a Corefile, and substitutes their groups into replacements. CoreDNS is written in
// Go, so Corefiles use Go's regexp syntax. The re2js library has that syntax, Go's error messages and linear-time
// matching.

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
   * Returns the leftmost match followed by its groups, or `undefined` if there is no match. A group that did not match
   * is an empty string, as in Go's FindStringSubmatch.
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

/**
 * Substitutes a result of `exec` into a replacement: `{1}` is the first group, and `{0}` is the whole match. A
 * placeholder for a group that does not exist is left unchanged.
 */
export function fillGroups(replacement: string, match: readonly string[]): string {
  return replacement.replaceAll(/\{([0-9]{1,3})\}/g, (whole, index: string) => match[Number(index)] ?? whole)
}
