// Computes an upper bound on the work of a backtracking regex engine, from the pattern and the length of the subject
// alone. native-pattern.ts uses it so that a user's regex cannot hang the process.
//
// A choice between alternatives or repetitions is free if the next character decides it, as in `([a-z]+\.)*`. Every
// other choice multiplies the work.
//
// For example, take `(a|ab)*c` and a subject of length n. Both alternatives start with `a`, so each repetition can
// match in 2 ways, and n repetitions in 2ⁿ. The next character decides whether to repeat or to go on to `c`, so that
// choice is free. The pattern is not anchored and has 8 tokens, so the bound is 2ⁿ · (n + 1)² · 2.
//
// This file parses the pattern. match-count.ts counts the ways in which its parts can match.

import { anyCharacter, bitOf, charactersOf, endOfPattern, endOfSubject } from './character-set.ts'
import { choice, empty, lookAround, type PatternPart, repeat, sequence, singleMatch } from './match-count.ts'

/**
 * Splits a pattern into back references, escapes, character classes, group openers, quantifiers and single characters.
 */
const tokenPattern =
  /\\k<\w+>|\\[1-9]\d*|\\x[0-9a-f]{2}|\\u[0-9a-f]{4}|\\c[a-z]|\\.|\[(?:\\.|[^\]\\])*\]|\(\?(?:<?[=!]|<\w+>|:)|(?:[*+?]|\{\d+(?:,\d*)?\})\??|./gis

/**
 * Returns a function that bounds the steps needed to match a subject of a given length. `source` must be a valid
 * JavaScript pattern. The bound may be `Infinity`.
 */
export function createBacktrackingBound(source: string): (length: number) => number {
  const tokens = source.match(tokenPattern) ?? []
  const alternatives = parseAlternatives(tokens.values())
  const matchCount = choice(alternatives).matchCountGiven(endOfPattern)
  const isAnchored = tokens[0] === '^' && alternatives.length === 1
  // Each attempt scans the subject, which costs one factor of `length + 1`. An unanchored pattern is retried at every
  // position, which costs another. The last factor makes the bound grow with the size of the pattern.
  return (length) => matchCount(length) * (length + 1) ** (isAnchored ? 1 : 2) * (1 + tokens.length / 8)
}

/**
 * Consumes the tokens up to the next `)`, and returns one part for each alternative. A recursive call advances the same
 * iterator, so its caller continues after the group.
 */
function parseAlternatives(tokens: IterableIterator<string>): PatternPart[] {
  const alternatives: PatternPart[][] = [[]]
  for (const text of tokens) {
    if (text === ')') break
    const items = alternatives.at(-1) as PatternPart[]
    const counts = parseQuantifier(text)
    if (text === '|') alternatives.push([])
    else if (counts !== undefined) items.push(repeat(items.pop() ?? empty, counts))
    else if (text.startsWith('(')) {
      const group = choice(parseAlternatives(tokens))
      // The openers of lookarounds are `(?=`, `(?!`, `(?<=` and `(?<!`.
      const isLookAround = /[=!]$/.test(text)
      items.push(isLookAround ? lookAround(group) : group)
    } else items.push(atom(text))
  }
  return alternatives.map(sequence)
}

/** Parses a quantifier, such as `*` or `{2,5}`. Returns `undefined` for any other token. */
function parseQuantifier(text: string): readonly [min: number, max: number] | undefined {
  if (text.startsWith('*')) return [0, Infinity]
  if (text.startsWith('+')) return [1, Infinity]
  if (text.startsWith('?')) return [0, 1]
  const [, min, comma, max] = /^\{(\d+)(,?)(\d*)\}/.exec(text) ?? []
  if (min === undefined) return undefined
  if (comma === '') return [Number(min), Number(min)]
  return [Number(min), max === '' ? Infinity : Number(max)]
}

/** Analyzes a token that is not a group, a quantifier or `|`: an anchor, a back reference, or a single character. */
function atom(text: string): PatternPart {
  if (text === '^' || text === '\\b' || text === '\\B') return empty
  // A back reference can match any text, of any length up to that of the subject.
  if (/^\\(?:[1-9]|k<)/.test(text))
    return { firstCharacters: anyCharacter, mayBeEmpty: true, matchCountGiven: () => (length) => length + 1 }
  // `$` also matches before a final newline.
  const firstCharacters = text === '$' ? endOfSubject | bitOf('\n'.charCodeAt(0)) : charactersOf(text)
  return { firstCharacters, mayBeEmpty: false, matchCountGiven: () => singleMatch }
}
