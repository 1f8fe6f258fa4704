// Represents the set of characters that one token of a regex matches. backtracking.ts uses these sets to determine
// whether the next character of the subject (the text being matched) decides between two choices.

/**
 * A set of characters as a bit mask. Bits 0 to 127 are the ASCII characters. Three more bits stand for any non-ASCII
 * character, the end of the subject, and the end of the pattern.
 */
export type Characters = bigint
const nonAscii = 1n << 128n
export const endOfSubject: Characters = 1n << 129n
export const endOfPattern: Characters = 1n << 130n
/** All bits below `endOfPattern`. */
export const anyCharacter: Characters = endOfPattern - 1n

/**
 * Returns the characters that a literal, escape or class matches. Both cases of a letter are included, so the bound is
 * valid with and without the `i` flag.
 */
export function charactersOf(text: string): Characters {
  if (text.length === 1 && text !== '.')
    return bitOf(text.toLowerCase().charCodeAt(0)) | bitOf(text.toUpperCase().charCodeAt(0))
  const matchers = [new RegExp(text, 's'), new RegExp(text, 'is')]
  // These tokens may match a non-ASCII character: `.`, a negated class, `\s`, `\S`, `\D`, `\W`,
  // a numeric escape (`\x`, `\u` or octal), or a non-ASCII literal.
  let characters = /^\.|^\[\^|\\[sSDWxu0-7]|[^\0-\x7f]/.test(text) ? nonAscii : 0n
  for (let code = 0; code < 128; code++)
    if (matchers.some((matcher) => matcher.test(String.fromCharCode(code)))) characters |= bitOf(code)
  return characters
}

/** Returns the set that contains only the character with this code. */
export function bitOf(code: number): Characters {
  return code < 128 ? 1n << BigInt(code) : nonAscii
}
