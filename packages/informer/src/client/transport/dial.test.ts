import { once } from 'node:events'
import { createServer } from 'node:net'
import { afterEach, expect, it, onTestFinished, vi } from 'vitest'
import { createDial } from './dial.ts'

afterEach(() => vi.useRealTimers())

it.each([
  ['the TLS handshake', 10, (address) => ({ server: new URL(`https://${address}`) })],
  [
    "the proxy's tunnel",
    60,
    (address) => ({ server: new URL('https://api.invalid'), proxy: new URL(`http://${address}`) }),
  ],
])('times out waiting for %s after %i s', async (step, seconds, routeTo) => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  const silent = createServer().listen(0, '127.0.0.1')
  onTestFinished(() => silent.close())
  await once(silent, 'listening')
  const dial = createDial({
    tls: { rejectUnauthorized: false },
    env: {},
    ...routeTo(`127.0.0.1:${silent.address().port}`),
  })
  const dialed = dial(new AbortController().signal).catch((error) => error)
  const [socket] = await once(silent, 'connection')
  await once(socket, 'data')
  await vi.advanceTimersByTimeAsync(seconds * 1000 - 1)
  expect(vi.getTimerCount()).toBe(1)
  await vi.advanceTimersByTimeAsync(1)
  expect(await dialed).toMatchObject({ code: 'ETIMEDOUT', message: expect.stringContaining(step) })
  await once(socket, 'close')
})
