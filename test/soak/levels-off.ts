// Tells a leak from warm-up and noise in a series of measurements.

/** Returns the median of each sixth of the samples. */
export function sixthsOf(samples: readonly number[]): number[] {
  const length = Math.floor(samples.length / 6)
  return [0, 1, 2, 3, 4, 5].map((at) => {
    const sorted = samples.slice(at * length, (at + 1) * length).sort((a, b) => a - b)
    return sorted[length >> 1] ?? Number.NaN
  })
}

/** Returns by what fraction the last sixth exceeds the third. The first half of a run is its warm-up. */
export function growthOf(sixths: readonly number[]): number {
  return (sixths[5] ?? Number.NaN) / (sixths[2] ?? Number.NaN) - 1
}

/**
 * A leak grows in every sixth of the second half, and by more than `limit` in all. A single step, as when a table or
 * the heap is resized, is none. A series with a missing value does not level off.
 */
export function levelsOff(sixths: readonly number[], limit: number): boolean {
  const keepsGrowing = [3, 4, 5].every((at) => (sixths[at] ?? 0) > (sixths[at - 1] ?? 0))
  return sixths.every(Number.isFinite) && !(keepsGrowing && growthOf(sixths) > limit)
}
