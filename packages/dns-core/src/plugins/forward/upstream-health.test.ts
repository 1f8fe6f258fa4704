// Tests the timing of health checks, and when an upstream is skipped.

import { expect, it, onTestFinished, vi } from 'vitest'
import { queryServer, testServer } from '../../fixtures/ask-corefile.ts'
import { emptyReply } from '../../message/reply.ts'

/** Forwards to three upstreams in sequence. The first one refuses every connection. */
function setUp(options) {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'Date'], now: 0 })
  onTestFinished(() => void vi.useRealTimers())
  const [checkTimes, asked, log] = [[], [], vi.fn()]
  const exchange = async ({ address }, question) => {
    if (question.name === '.') checkTimes.push(Date.now())
    else asked.push(address)
    if (address !== '192.0.2.1') return { kind: 'reply', reply: emptyReply, question }
    return { kind: 'error', error: 'connection refused', isTimeout: false, wasCached: false }
  }
  const schedule = (delayMs, callback) => {
    const timer = setTimeout(callback, delayMs)
    return () => clearTimeout(timer)
  }
  const server = testServer(`. {\nforward . 192.0.2.1 192.0.2.2 192.0.2.3 {\npolicy sequential\n${options}\n}\n}`, {
    ports: { exchange, schedule, log },
  })
  /** Returns the upstreams that a query goes to. */
  const ask = () => queryServer(server, 'a.test.').then(() => asked.splice(0))
  return { ask, checkTimes, log }
}

it.each([
  ['', 500],
  ['health_check 200ms', 200],
  ['health_check 3s', 3000],
])('with "%s", checks a failed upstream every %i ms, however many queries fail', async (options, intervalMs) => {
  const { ask, checkTimes } = setUp(options)
  await ask()
  await ask()
  await vi.advanceTimersByTimeAsync(3 * intervalMs)
  expect(checkTimes).toEqual([0, intervalMs, 2 * intervalMs, 3 * intervalMs])
})

it.each([
  ['', 2],
  ['max_fails 1', 1],
  ['max_fails 5', 5],
])(
  'with "%s", tries the upstreams in order, and skips one after more than %i failed checks',
  async (options, fails) => {
    const { ask, checkTimes } = setUp(options)
    await ask()
    while (checkTimes.length < fails) await vi.advanceTimersToNextTimerAsync()
    expect(await ask()).toEqual(['192.0.2.1', '192.0.2.2'])
    await vi.advanceTimersToNextTimerAsync()
    expect(await ask()).toEqual(['192.0.2.2'])
  },
)

it('names the query of a failing health check, and the option that changes it', async () => {
  const { ask, log } = setUp('')
  await ask()
  await vi.advanceTimersByTimeAsync(5000)
  expect(log.mock.calls).toEqual([['warning', expect.stringMatching(/"\. NS".*health_check 500ms domain NAME/)]])
})
