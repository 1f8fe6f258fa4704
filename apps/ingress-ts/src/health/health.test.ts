import { expect, it } from 'vitest'
import { whyUnhealthy } from './health.ts'

const saying = (reason) => ({ whyNotServing: async () => reason })
const healthy = { isShuttingDown: () => false, nginx: { pid: 7 }, push: saying(undefined), streams: saying(undefined) }

it.each([
  ['both nginx serve', {}, undefined],
  ['the Pod stops', { isShuttingDown: () => true }, expect.stringContaining('shutting down')],
  ['nginx has exited', { nginx: {} }, expect.stringContaining('not running')],
  ['nginx has no backends', { push: saying('no backends') }, 'no backends'],
  [
    'nginx hangs',
    { push: { whyNotServing: () => Promise.reject(new Error('timeout')) } },
    expect.stringContaining('not answer'),
  ],
  ['the streams are down', { streams: saying('no streams') }, 'no streams'],
])('/healthz when %s', async (_, change, reason) => {
  expect(await whyUnhealthy({ ...healthy, ...change })).toEqual(reason)
})
