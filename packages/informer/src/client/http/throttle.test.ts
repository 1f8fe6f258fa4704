import { expect, it } from 'vitest'
import { errorOfStatus } from '../../api/watch-error.ts'
import { withRateLimit, withRetries } from './throttle.ts'

function bench(status, failures = 0) {
  let nowMs = 0
  const sentAt = []
  const clock = {
    nowMs: () => nowMs,
    sleep: async (ms) => {
      nowMs += ms
    },
  }
  const send = async () => {
    if (sentAt.push(nowMs) <= failures) throw errorOfStatus(status, 'request', 'GET /')
    return 'ok'
  }
  return { sentAt, clock, client: { send, delay: (_request, ms) => clock.sleep(ms) } }
}
const { signal } = new AbortController()

it('delays requests beyond the burst, except watches', async () => {
  const { sentAt, clock, client } = bench()
  const limited = withRateLimit(client, { qps: 5, burst: 2 }, clock)
  for (const step of ['list', 'request', 'watch', 'list', 'request']) await limited.send({ step, signal })
  expect(sentAt).toEqual([0, 0, 0, 200, 400])
})

it.each([
  [{ code: 429, retryAfterSeconds: 2 }, 1, 'ok', 2000],
  [{ code: 503, retryAfterSeconds: 1 }, 10, 'ok', 10_000],
  [{ code: 429, retryAfterSeconds: 1 }, 11, 429, 10_000],
  [{ code: 500 }, 1, 500, 0],
  [{ code: 409, retryAfterSeconds: 1 }, 1, 409, 0],
])('a request that fails with %j %i times ends with %s after %i ms', async (status, failures, result, lastMs) => {
  const { sentAt, client } = bench(status, failures)
  expect(
    await withRetries(client)
      .send({ signal })
      .catch((error) => error.status.code),
  ).toBe(result)
  expect(sentAt.at(-1)).toBe(lastMs)
})
