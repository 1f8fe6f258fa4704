import { expect, it } from 'vitest'
import { WatchError } from '../api/watch-error.ts'
import { fakeClock } from '../testing/scripted-source.ts'
import { createRetryDelays } from './retry-delay.ts'

const failure = (code) =>
  new WatchError({ code: 'INF_CONNECT', step: 'list', message: '', cause: Object.assign(new Error(), { code }) })
const tenTimes = (ms) => Array(10).fill(ms)

it.each([
  ['Retry-After', failure(), 2000, [...tenTimes(2000), 2000, 2000]],
  ['a connection reset', failure('ECONNRESET'), 0, [...tenTimes(1000), 800, ...tenTimes(1000), 1600]],
  ['a stalled handshake', failure('ETIMEDOUT'), 0, [1000, 1000]],
  ['a refused connection', failure('ECONNREFUSED'), 0, [800, 1600, 3200]],
  ['a truncated response', undefined, 1000, [1000, 1600, 3200]],
])('waits as client-go does after %s', (_name, refusal, atLeastMs, expected) => {
  const delays = createRetryDelays(undefined, fakeClock(), () => 0)
  expect(expected.map(() => delays.nextDelayMs(refusal, atLeastMs))).toEqual(expected)
})

it('uses a custom backoff even for the first retries after a reset', () => {
  const delays = createRetryDelays({ next: () => 5000, reset() {} }, fakeClock(), () => 0)
  expect(delays.nextDelayMs(failure('ECONNRESET'), 0)).toBe(5000)
})
