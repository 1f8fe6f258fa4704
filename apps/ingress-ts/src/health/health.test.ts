import { expect, it } from 'vitest'
import { whyUnhealthy } from './health.ts'

const saying = (reason) => ({ whyNotServing: async () => reason })
const healthy = {
  isShuttingDown: () => false,
  nginx: { pid: 7 },
  controlClient: saying(undefined),
  streams: saying(undefined),
}

it.each([
  ['passes when both nginx instances serve', {}, undefined],
  ['fails during shutdown', { isShuttingDown: () => true }, expect.stringContaining('shutting down')],
  ['fails when nginx has exited', { nginx: {} }, expect.stringContaining('not running')],
  ['fails when nginx has no backends', { controlClient: saying('no backends') }, 'no backends'],
  [
    'fails when nginx does not respond',
    { controlClient: { whyNotServing: () => Promise.reject(new Error('timeout')) } },
    expect.stringContaining('not answer'),
  ],
  ['fails when the TCP/UDP nginx is down', { streams: saying('no streams') }, 'no streams'],
])('/healthz %s', async (_, change, reason) => {
  expect(await whyUnhealthy({ ...healthy, ...change })).toEqual(reason)
})
