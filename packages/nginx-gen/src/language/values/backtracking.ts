// Computes an upper bound on the work of a backtracking regex engine, from the pattern and the length of the subject
// alone. native-pattern.ts uses it so that a user's regex cannot hang the process.
//
// A choice between alternatives or repetitions is free if the next character decides it, as in `([a-z]+\.)*`. Every
// other choice multiplies the work.
//
// The pattern is parsed into `PatternPart`s, which `sequence`, `choice` and `repeat` combine. A part is evaluated in two
// stages: `part.matchCount(follow)` runs once for the pattern, and the function that it returns runs for each subject
// length. For `a*` followed by `a`, that function gives `length + 1`. Followed by `b`, it gives 1.

/**
 * A set of characters as a bit mask. Bits 0 to 127 are the ASCII characters. Three more bits stand for any non-ASCII
 * character, the end of the subject, and the end of the pattern.
 */
type Characters = bigint
const nonAscii = 1n << 128n
const endOfSubject = 1n << 129n
const endOfPattern = 1n << 130n
/** All bits below `endOfPattern`. */
const anyCharacter = endOfPattern - 1n

/** The analysis of one part of a pattern. */
interface PatternPart {
  /** The characters that a match of this part can start with. */
  readonly firstCharacters: Characters
  readonly mayBeEmpty: boolean
  /**
   * Returns a bound on the number of ways in which this part can match. `followCharacters` has the characters that the rest of
   * the pattern can start with: for `a*` in `a*[bc]`, these are `b` and `c`.
   */
  readonly matchCountGiven: (followCharacters: Characters) => MatchCountBound
}

/** Maps the length of the subject to the number of different matches that the engine may have to try. */
type MatchCountBound = (length: number) => number

const singleMatch: MatchCountBound = () => 1
const empty: PatternPart = { firstCharacters: 0n, mayBeEmpty: true, matchCountGiven: () => singleMatch }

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

/**
 * Returns the characters that a literal, escape or class matches. Both cases of a letter are included, so the bound is
 * valid with and without the `i` flag.
 */
function charactersOf(text: string): Characters {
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

function bitOf(code: number): Characters {
  return code < 128 ? 1n << BigInt(code) : nonAscii
}

/**
 * Returns the characters that the part and the rest of the pattern, taken together, can start with. The first
 * characters of the rest (`followCharacters`) count only if the part may match the empty string.
 */
function firstCharactersWith({ firstCharacters, mayBeEmpty }: PatternPart, followCharacters: Characters): Characters {
  return mayBeEmpty ? firstCharacters | followCharacters : firstCharacters
}

function sequence(items: readonly PatternPart[]): PatternPart {
  return {
    firstCharacters: items.reduceRight((followCharacters, item) => firstCharactersWith(item, followCharacters), 0n),
    mayBeEmpty: items.every(({ mayBeEmpty }) => mayBeEmpty),
    matchCountGiven: (followCharacters) => {
      const factors: MatchCountBound[] = []
      let next = followCharacters
      // Go from right to left, because each item needs the characters that may follow it.
      for (const item of items.toReversed()) {
        factors.push(item.matchCountGiven(next))
        next = firstCharactersWith(item, next)
      }
      const ambiguousFactors = factors.filter((matchCount) => matchCount !== singleMatch)
      return ambiguousFactors.length === 0
        ? singleMatch
        : (length) => ambiguousFactors.reduce((product, matchCount) => product * matchCount(length), 1)
    },
  }
}

/** One alternative of a choice, given what follows the choice. */
interface Branch {
  readonly firstCharacters: Characters
  readonly matchCount: MatchCountBound
}

function choice(alternatives: readonly PatternPart[]): PatternPart {
  return {
    firstCharacters: alternatives.reduce((characters, { firstCharacters }) => characters | firstCharacters, 0n),
    mayBeEmpty: alternatives.some(({ mayBeEmpty }) => mayBeEmpty),
    matchCountGiven: (followCharacters) => {
      const branches = alternatives.map(
        (part): Branch => ({
          firstCharacters: firstCharactersWith(part, followCharacters),
          matchCount: part.matchCountGiven(followCharacters),
        }),
      )
      // The engine may have to try all branches that can start with the same character, so their counts add up. The
      // largest such sum is the bound.
      const overlapSets = branches.map(({ firstCharacters }) =>
        branches.filter((other) => (other.firstCharacters & firstCharacters) !== 0n),
      )
      return (length) => Math.max(1, ...sumsOfCounts(overlapSets, branches, length))
    },
  }
}

/** Returns, for each set of branches, the sum of their match counts for a subject of this length. */
function sumsOfCounts(sets: readonly (readonly Branch[])[], allBranches: readonly Branch[], length: number): number[] {
  const counts = new Map(allBranches.map((branch) => [branch, branch.matchCount(length)]))
  return sets.map((set) => set.reduce((sum, branch) => sum + (counts.get(branch) ?? 1), 0))
}

/** A lookahead or lookbehind consumes nothing, but each attempt at it may scan the subject. */
function lookAround(body: PatternPart): PatternPart {
  const matchCount = body.matchCountGiven(endOfPattern)
  return { ...empty, matchCountGiven: () => (length) => matchCount(length) * (length + 1) }
}

function repeat(body: PatternPart, [min, max]: readonly [number, number]): PatternPart {
  return {
    firstCharacters: body.firstCharacters,
    mayBeEmpty: min === 0 || body.mayBeEmpty,
    matchCountGiven: (followCharacters) => {
      // If the body can repeat, it may be followed by itself.
      const bodyCount = body.matchCountGiven(max > 1 ? body.firstCharacters | followCharacters : followCharacters)
      // The number of repetitions is ambiguous if the next character could either repeat the body or continue after it.
      const hasChoice = min < max && (body.mayBeEmpty || (body.firstCharacters & followCharacters) !== 0n)
      return (length) => {
        // Beyond the required `min`, each repetition must consume a character, so `length` limits their number.
        const rounds = Math.min(max, Math.max(min, length))
        // A repeated body that may be empty, as in `(a?)*`, counts as at least two ways: it consumes text, or it does
        // not.
        const countPerRound = Math.max(bodyCount(length), body.mayBeEmpty && max > 1 ? 2 : 1)
        // If the body matches in only one way, the engine tries at most each number of repetitions. Otherwise, the
        // body's ways multiply with every repetition. With `hasChoice`, the engine also tries fewer repetitions, which
        // at most doubles the total: 1 + 2 + 4 + 8 is less than 2 * 8.
        if (countPerRound === 1) return hasChoice ? rounds + 1 : 1
        const total = countPerRound ** rounds
        return hasChoice ? 2 * total : total
      }
    },
  }
}
