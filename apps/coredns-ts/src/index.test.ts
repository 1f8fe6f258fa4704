// Tests `startDnsServer` against a stub API server that records its requests.

import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { startDnsServer } from './index.ts'

// Use ports below the ephemeral range, so that the kernel does not assign them to other sockets.
const [port, http] = [0, 1].map((at) => 27_000 + (process.pid % 500) * 2 + at)
const until = (condition) => vi.waitUntil(condition, { timeout: 60_000, interval: 10 })
const kubernetes = (lines) => `kubernetes cluster.local {\n${lines}\n}`
const isListening = (on, socket = connect(on, '127.0.0.1')) =>
  once(socket, 'connect').then(
    () => socket.destroy() && true,
    () => false,
  )

async function start(lines, options = {}) {
  const server = await startDnsServer({ corefile: `. {\nbind 127.0.0.1\n${lines}\n}`, port, log() {}, ...options })
  onTestFinished(server.close)
  return server
}

/** Starts a stub API server whose requests stay open until the test answers them. */
async function startApi() {
  const open = new Set()
  const server = createServer((_, response) => open.add(response.on('close', () => open.delete(response))))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => server.close().closeAllConnections())
  return { open, server: `http://127.0.0.1:${server.address().port}` }
}

it('does not listen for queries before the initial lists, and closes its watches on close', async () => {
  const { open, server } = await startApi()
  const starting = start(`${kubernetes('startup_timeout 10m')}\nhealth 127.0.0.1:${http}`, { cluster: { server } })
  await until(() => open.size > 0 && isListening(http))
  expect(await isListening(port)).toBe(false)
  await until(() => {
    for (const response of open) {
      const { url } = response.req
      if (url.includes('sendInitialEvents')) response.writeHead(422).end()
      else if (!url.includes('watch='))
        response.setHeader('content-type', 'application/json').end('{"metadata":{"resourceVersion":"1"},"items":[]}')
      if (response.writableEnded) open.delete(response)
    }
    return isListening(port)
  })
  const { isReady, close } = await starting
  expect([isReady(), await close().then(isReady)]).toEqual([true, false])
  await until(() => open.size === 0)
})

it.each([
  ['the kubeconfig context of the cluster option', false],
  ["the Corefile's endpoint in preference to the cluster option", true],
])('watches %s', async (_, hasEndpoint) => {
  const apis = { current: await startApi(), given: await startApi(), endpoint: await startApi() }
  const directory = mkdtempSync(join(tmpdir(), 'kwtest-embedded-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const [kubeconfig, names] = [join(directory, 'config'), Object.keys(apis)]
  writeFileSync(
    kubeconfig,
    JSON.stringify({
      'current-context': 'current',
      clusters: names.map((name) => ({ name, cluster: { server: apis[name].server } })),
      contexts: names.map((name) => ({ name, context: { cluster: name } })),
    }),
  )
  const lines = kubernetes(`startup_timeout 1ms\n${hasEndpoint ? `endpoint ${apis.endpoint.server}` : ''}`)
  const { isReady } = await start(lines, { cluster: { kubeconfig, context: 'given' } })
  expect([isReady(), await until(() => names.find((name) => apis[name].open.size > 0))]).toEqual([
    false,
    hasEndpoint ? 'endpoint' : 'given',
  ])
})

it('rejects with EADDRINUSE if its port is in use, and leaves no socket or watch open', async () => {
  const { open, server } = await startApi()
  await start('whoami')
  await expect(
    start(`${kubernetes('startup_timeout 1ms')}\nready 127.0.0.1:${http}`, { cluster: { server } }),
  ).rejects.toThrow('EADDRINUSE')
  expect(await isListening(http)).toBe(false)
  await until(() => open.size === 0)
})

it('logs FATAL and closes when it detects a forwarding loop', async () => {
  const log = vi.fn()
  const { isReady } = await start(`loop\nforward . 127.0.0.1:${port} {\nmax_concurrent 10\n}`, { log })
  await until(() => !isReady())
  expect(log.mock.calls.join()).toMatch(/FATAL.*loop/)
})
