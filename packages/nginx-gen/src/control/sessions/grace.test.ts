import { expect, it } from 'vitest'
import { nginxTimeToMs } from './grace.ts'

it.each([
  ['90', 90_000],
  ['500ms', 500],
  ['1m30s', 90_000],
  ['1M', 30 * 86_400_000],
  ['1y', 365 * 86_400_000],
])('converts the nginx time %s to %d ms', (time, ms) => {
  expect(nginxTimeToMs(time)).toBe(ms)
})
