import { once } from 'node:events'
import { get } from 'node:http'
import { expect, it, onTestFinished } from 'vitest'
import { createHttpServers } from './http-servers.ts'

// Use a port below the ephemeral range, so that the kernel does not assign it to another socket.
const port = 18_000 + (process.pid % 500)

const readyAt = (host) => ({
  blocks: [
    { plugins: [], plan: { plugins: [{ definition: { name: 'ready' }, config: { address: `${host}:${port}` } }] } },
  ],
})
const status = () =>
  once(get({ host: '127.0.0.1', port, path: '/ready', agent: false }), 'response').then(
    ([response]) => response.resume().statusCode,
    ({ code }) => code,
  )

it.each([
  ['127.0.0.1', ''],
  ['', '127.0.0.1'],
])('reopens the socket on %j after a failed reload had closed it to listen on %j', async (before, after) => {
  const servers = createHttpServers({ server: readyAt(before), isListening: true }, console, {})
  onTestFinished(servers.close)
  await servers.switchTo(readyAt(before))
  await expect(servers.switchTo(readyAt(after), () => Promise.reject(new Error('DNS')))).rejects.toThrow('DNS')
  expect(await status()).toBe(200)
  await servers.switchTo(readyAt(after))
  expect(await status()).toBe(200)
  await servers.close()
  expect(await status()).toBe('ECONNREFUSED')
})
