// Bounds the number of ways in which a part of a regex can match a subject (the text being matched), for
// backtracking.ts. `sequence`, `choice`, `lookAround` and `repeat` build larger parts from smaller ones.
//
// A part is evaluated in two stages. `matchCountGiven` runs once for the pattern, and the function that it returns runs
// for each subject length. For `a*` followed by `a`, that function gives `length + 1`. Followed by `b`, it gives 1,
// because the next character decides when to stop repeating.

import { type Characters, endOfPattern } from './character-set.ts'

/** The analysis of one part of a pattern. */
export interface PatternPart {
  /** The characters that a match of this part can start with. */
  readonly firstCharacters: Characters
  readonly mayBeEmpty: boolean
  /**
   * Returns a bound on the number of ways in which this part can match. `followCharacters` are those that the rest of
   * the pattern can start with: for `a*` in `a*[bc]`, these are `b` and `c`.
   */
  readonly matchCountGiven: (followCharacters: Characters) => MatchCountBound
}

/** Maps the length of the subject to the number of different matches that the engine may have to try. */
type MatchCountBound = (length: number) => number

export const singleMatch: MatchCountBound = () => 1
export const empty: PatternPart = { firstCharacters: 0n, mayBeEmpty: true, matchCountGiven: () => singleMatch }

/**
 * Returns the characters that the part and the rest of the pattern, taken together, can start with. The first
 * characters of the rest (`followCharacters`) count only if the part may match the empty string.
 */
function firstCharactersWith({ firstCharacters, mayBeEmpty }: PatternPart, followCharacters: Characters): Characters {
  return mayBeEmpty ? firstCharacters | followCharacters : firstCharacters
}

/** Combines parts that match one after the other. Their counts multiply. */
export function sequence(items: readonly PatternPart[]): PatternPart {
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

/** Combines the alternatives of `a|b`. */
export function choice(alternatives: readonly PatternPart[]): PatternPart {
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
export function lookAround(body: PatternPart): PatternPart {
  const matchCount = body.matchCountGiven(endOfPattern)
  return { ...empty, matchCountGiven: () => (length) => matchCount(length) * (length + 1) }
}

/** Applies a quantifier, such as `*` or `{2,5}`, to a part. */
export function repeat(body: PatternPart, [min, max]: readonly [number, number]): PatternPart {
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
