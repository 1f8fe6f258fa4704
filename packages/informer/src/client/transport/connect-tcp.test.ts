import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { raceAddresses } from './connect-tcp.ts'

beforeEach(() => vi.useFakeTimers())
afterEach(() => vi.useRealTimers())

/**
 * Runs a race and returns its log. In `plan`, a positive number connects after that many ms, a negative one fails after
 * that many, and `undefined` hangs.
 */
async function race(plan, abortWhileTrying) {
  const caller = new AbortController()
  const startMs = Date.now()
  const log = []
  const note = (text) => log.push(`${Date.now() - startMs} ${text}`)
  const attempt = (address, stop) =>
    new Promise((resolve, reject) => {
      note(`try ${address}`)
      stop.addEventListener('abort', () => {
        note(`stop ${address}`)
        reject('stopped')
      })
      if (address === abortWhileTrying) caller.abort()
      const ms = plan[address]
      if (ms !== undefined) setTimeout(ms > 0 ? resolve : reject, Math.abs(ms), address)
    })
  raceAddresses(Object.keys(plan), attempt, caller.signal).then(
    (address) => note(`connected ${address}`),
    (error) => note(`failed ${error}`),
  )
  await vi.runAllTimersAsync()
  return log.join(', ')
}

it.each([
  ['tries only the first address if it connects quickly', { a: 10, b: 10 }, '0 try a, 10 connected a'],
  [
    'keeps waiting for a slow address after the next one fails',
    { a: 640, b: -1 },
    '0 try a, 300 try b, 640 connected a',
  ],
  [
    'tries the next address after 300 ms without a response',
    { a: undefined, b: 10 },
    '0 try a, 300 try b, 310 stop a, 310 connected b',
  ],
  ['tries the next address immediately after a failure', { a: -5, b: 10 }, '0 try a, 5 try b, 15 connected b'],
  ['reports the first error if all addresses fail', { a: -5, b: -5 }, '0 try a, 5 try b, 10 failed a'],
  [
    'alternates between IPv6 and IPv4 addresses',
    { '::1': -1, '::2': -1, a: -1 },
    '0 try ::1, 1 try a, 2 try ::2, 3 failed ::1',
  ],
])('%s', async (_name, plan, expected) => expect(await race(plan)).toBe(expected))

it('tries no further address once it is aborted', async () => {
  expect(await race({ a: undefined, b: 10 }, 'a')).toBe('0 try a, 0 stop a, 0 failed stopped')
})
