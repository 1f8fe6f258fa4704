import { describe, expect, it } from 'vitest'
import { parseRetryAfter } from './retry-after.ts'

const nowMs = Date.UTC(2026, 0, 1, 12, 0, 0)

describe('parseRetryAfter', () => {
  it.each<[string, string | undefined, string | undefined, number]>([
    ['returns 0 for a missing header', undefined, undefined, 0],
    ['parses a number of seconds', '3', undefined, 3],
    ['ignores surrounding spaces', ' 3 ', undefined, 3],
    ['parses fractional seconds, which some proxies send', '0.05', undefined, 0.05],
    ['measures a date against the Date header', 'Thu, 01 Jan 2026 12:00:30 GMT', date('12:00:10'), 20],
    [
      'measures a date against the local clock if there is no Date header',
      'Thu, 01 Jan 2026 12:00:30 GMT',
      undefined,
      30,
    ],
    [
      'measures a date against the local clock if the Date header is invalid',
      'Thu, 01 Jan 2026 12:00:30 GMT',
      'noon',
      30,
    ],
    ['returns 0 for a date in the past', 'Thu, 01 Jan 2026 11:59:00 GMT', undefined, 0],
    ['returns 0 for an invalid date', 'Thu, 41 Foo 2026 12:00:30 GMT', undefined, 0],
    ['parses a number with several digits', '120', undefined, 120],
    ['returns 0 for a number with a unit', '3s', undefined, 0],
    ['returns 0 for a date with a time zone offset', 'Thu, 01 Jan 2026 12:00:30 GMT-0100', undefined, 0],
    ['returns 0 for a date after other text', 'on Thu, 01 Jan 2026 12:00:30 GMT', undefined, 0],
    ['returns 0 for a negative number', '-5', undefined, 0],
    ['returns 0 for arbitrary text', 'soon', undefined, 0],
    ['returns 0 for an empty header', '', undefined, 0],
  ])('%s', (_name, text, sentAt, seconds) => {
    expect(parseRetryAfter(text, sentAt, nowMs)).toBe(seconds)
  })
})

function date(time: string): string {
  return `Thu, 01 Jan 2026 ${time} GMT`
}
