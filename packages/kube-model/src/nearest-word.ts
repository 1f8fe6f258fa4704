// Finds the word that a user probably meant, for "did you mean" hints and typo detection.

/**
 * Returns the candidate with the smallest edit distance to `word`, if that is at most `maxEdits` and less than the
 * candidate's length. The first one wins a tie.
 */
export function nearestWord(word: string, candidates: readonly string[], maxEdits = 2): string | undefined {
  let best: string | undefined
  let minDistance = maxEdits + 1
  for (const candidate of candidates) {
    // The distance is at least the difference in length.
    if (Math.abs(word.length - candidate.length) >= minDistance) continue
    const distance = editDistance(word, candidate)
    // Without the second test, a short candidate such as `ip` would match any other two-letter word.
    if (distance < minDistance && distance < candidate.length) {
      minDistance = distance
      best = candidate
    }
  }
  return best
}

/** Reports whether two words differ by one inserted, deleted or changed letter, or by one swap of adjacent letters. */
export function isOneEditAway(one: string, other: string): boolean {
  return Math.abs(one.length - other.length) <= 1 && editDistance(one, other) === 1
}

/** Computes the Levenshtein distance, counting a swap of adjacent letters as one edit. */
function editDistance(a: string, b: string): number {
  // In row i, entry j is the distance between the first i letters of `a` and the first j letters of `b`. Each row is
  // computed from the two before it. All reads are in range, so `?? 0` only satisfies the type checker.
  let twoRowsBack: readonly number[] = []
  let previousRow = Array.from({ length: b.length + 1 }, (_, i) => i)
  for (let i = 1; i <= a.length; i++) {
    const row = [i]
    for (let j = 1; j <= b.length; j++) {
      const cost = a[i - 1] === b[j - 1] ? 0 : 1
      const isSwap = i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1]
      const swapped = isSwap ? (twoRowsBack[j - 2] ?? 0) + 1 : Number.POSITIVE_INFINITY
      const inserted = (row[j - 1] ?? 0) + 1
      const deleted = (previousRow[j] ?? 0) + 1
      const replaced = (previousRow[j - 1] ?? 0) + cost
      row.push(Math.min(swapped, inserted, deleted, replaced))
    }
    twoRowsBack = previousRow
    previousRow = row
  }
  return previousRow[b.length] ?? 0
}
