import { expect, it } from 'vitest'
import { levelsOff, sixthsOf } from './levels-off.ts'

it.each([
  ['a slow leak', (at) => 100 + at / 5, false],
  ['a leak that starts from nothing', (at) => at, false],
  ['a missing measurement', () => Number.NaN, false],
  ['a constant', () => 100, true],
  ['a warm-up', (at) => 100 - 50 / 1.2 ** at, true],
  ['one late step', (at) => (at < 52 ? 100 : 130), true],
  ['spikes towards the end', (at) => (at % 3 === 0 ? 100 + at : 100), true],
  ['a drift within the limit', (at) => 100 + at / 10, true],
])('%s', (_series, valueAt, isLevel) => {
  expect(levelsOff(sixthsOf(Array.from({ length: 60 }, (_, at) => valueAt(at))), 0.05)).toBe(isLevel)
})
