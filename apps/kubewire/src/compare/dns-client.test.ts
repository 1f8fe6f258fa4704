import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { expect, it } from 'vitest'
import { runCli } from '../run-cli.ts'
import { createRateLimiter } from './dns-client.ts'

async function compare(...words) {
  const notes = []
  const output = {
    writeStdout() {},
    writeStderr: (text) => notes.push(text),
    readStdin: async () => '{apiVersion: v1, kind: Namespace, metadata: {name: shop}}',
  }
  return [await runCli(['dns', 'compare', '-f', '-', ...words], output), notes.join('')]
}

it('spaces queries evenly, also after a pause', async () => {
  let nowMs = 0
  const waits = []
  const turn = createRateLimiter(100, { nowMs: () => nowMs, sleep: async (ms) => waits.push(ms) })
  await Promise.all([turn(), turn(), turn()])
  nowMs = 5000
  await Promise.all([turn(), turn()])
  expect(waits).toEqual([10, 20, 10])
})

it.each([
  [[], 'expected --server with an IP address'],
  [['--server', 'dns.example.org'], 'expected --server with an IP address'],
  [['--server', '127.0.0.1:0'], 'expected --server with an IP address'],
  [['--server', '[::1]:65536'], 'expected --server with an IP address'],
  [['--server', '127.0.0.1:1', '--rate', '0'], 'expected --rate of 1 or more'],
  [['--server', '127.0.0.1:1', '-o', 'yaml'], 'expected -o text, markdown or json'],
])('rejects %j before it sends anything', async (words, message) => {
  expect(await compare(...words)).toEqual([2, expect.stringContaining(message)])
})

it('gives up on a server that never sends a valid reply', async () => {
  const server = createSocket('udp4').bind(0, '127.0.0.1')
  let queries = 0
  server.on('message', (query, { port, address }) => {
    queries++
    server.send(Uint8Array.of(query[0], query[1], 0x80, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0xff), port, address)
  })
  await once(server, 'listening')
  const result = await compare('--server', `127.0.0.1:${server.address().port}`)
  server.close()
  expect([...result, queries]).toEqual([4, expect.stringMatching(/does not reply: .*port-forward needs --tcp/), 3])
})
