// Generates a string that a regex probably matches, for use in sample requests and queries: `^/api/(v\d+)` gives
// `/api/v7`. Callers only simulate the sample, so a string that does not match is harmless.

import { compilePattern } from '@kubewire/nginx-gen/internal'

const maxRepetitions = 64
const maxPartLength = 256

/** Such as `\d`. */
const escapeSequence = /\\./
/** Such as `[^a-z]`. */
const characterClass = /\[\^?\]?(?:\\.|[^\]\\])*\]/
/** `(`, or a form such as `(?:`, `(?i:`, `(?=`, `(?<!` or `(?P<name>`. */
const groupStart = /\((?:\?(?:[a-z]*:|<?[=!]|P?<\w+>))?/
/** Such as `{2}` or `{2,3}`. */
const repetitionCount = /\{\d+(?:,\d*)?\}/
const anyCharacter = /./

/** Matches one token of a regex: the first of these alternatives that fits. */
const tokenPattern = new RegExp(
  [escapeSequence, characterClass, groupStart, repetitionCount, anyCharacter].map(({ source }) => source).join('|'),
  'gs',
)

/**
 * Returns an example string for `pattern`. Where there are alternatives, it takes the one at index `choice`, wrapping
 * around.
 */
export function regexExample(pattern: string, choice = 0): string {
  // Inline flags such as `(?i)` are dropped.
  const tokens = pattern.replaceAll(/\(\?[a-z]+\)/g, '').match(tokenPattern) ?? []
  let position = 0
  // Consumes the tokens up to the end of the current group, and returns their example. A count repeats the previous
  // part its minimum number of times, within a size limit. Anchors and `*`, `+` and `?` are skipped, so an optional
  // part appears once.
  const readGroup = (): string => {
    const alternatives: string[] = []
    let parts: string[] = []
    for (let token = tokens[position++]; token !== undefined && token !== ')'; token = tokens[position++]) {
      if (token === '|') {
        alternatives.push(parts.join(''))
        parts = []
      } else if (token.startsWith('(')) {
        const inner = readGroup()
        // A lookaround, such as `(?=` or `(?<!`, adds no text.
        parts.push(/[=!]$/.test(token) ? '' : inner)
      } else if (/^\{\d/.test(token)) {
        const count = Math.min(Number.parseInt(token.slice(1), 10), maxRepetitions)
        const previous = parts.pop() ?? ''
        parts.push(previous.repeat(count).slice(0, maxPartLength))
      } else if (!'^$*+?'.includes(token)) parts.push(characterOf(token))
    }
    alternatives.push(parts.join(''))
    return alternatives[choice % alternatives.length] ?? ''
  }
  return readGroup()
}

/** Returns a character that a single token, such as `a`, `\d` or `[a-z]`, matches, or `''` if none is found. */
function characterOf(token: string): string {
  if (token.length === 1) return token === '.' ? 'x' : token
  try {
    const set = new RegExp(token)
    // Try a few typical characters, and then those of the token itself.
    return [...`x7aA-/${token}`].find((character) => set.test(character)) ?? ''
  } catch {
    // The token is not valid in JavaScript's regex syntax, so guess a character.
    return 'x'
  }
}

/** Reports whether a regex certainly matches a sample. That is not known for syntax that only PCRE has. */
export function matchesSample(pattern: string, sample: string): boolean {
  return compilePattern(pattern, false)?.test(sample) ?? false
}
