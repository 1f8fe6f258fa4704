import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { findGuilty } from './search.ts'

// Creates a test that reports the first bad item, as nginx reports the first invalid line.
const refusing = (bad: ReadonlySet<number>) => async (kept: readonly number[]) => {
  const first = kept.find((item) => bad.has(item))
  return first === undefined ? undefined : `${first} is bad`
}

describe('findGuilty', () => {
  it('finds exactly the bad items among 500, each with its own error, in a bounded number of tests', async () => {
    const bads = fc.uniqueArray(fc.nat(499), { minLength: 1, maxLength: 8 })
    await fc.assert(
      fc.property(bads, async (bad) => {
        const items = Array.from({ length: 500 }, (_, at) => at)
        const { guilty, isResolved, testCount } = await findGuilty(items, 'all', refusing(new Set(bad)))
        expect(new Set(guilty.map(({ item }) => item))).toEqual(new Set(bad))
        // If only the last item is bad, no shorter prefix fails, so it keeps the initial error.
        const isLastAlone = bad.length === 1 && bad[0] === 499
        for (const { item, refusal } of guilty) expect(refusal).toBe(isLastAlone ? 'all' : `${item} is bad`)
        expect(isResolved).toBe(true)
        expect(testCount).toBeLessThanOrEqual(bad.length * 11)
      }),
      { numRuns: 50 },
    )
  })

  it('returns the initial error if the last item is the bad one', async () => {
    const { guilty } = await findGuilty([1, 2, 3], '3 is bad', refusing(new Set([3])))
    expect(guilty).toEqual([{ item: 3, refusal: '3 is bad' }])
  })

  it('finds nothing if even the empty list fails', async () => {
    expect(await findGuilty([1, 2], 'no', async () => 'no')).toMatchObject({ guilty: [], isResolved: false })
  })

  it('stops after `limit` items, and reports the search as unresolved', async () => {
    const found = await findGuilty([1, 2, 3], 'no', refusing(new Set([1, 2, 3])), 2)
    expect(found).toMatchObject({ guilty: [{ item: 1 }, { item: 2 }], isResolved: false })
  })
})
