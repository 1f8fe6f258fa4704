// A kustomization with a remote resource, served on loopback by a thread: rendering blocks this one.
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Worker } from 'node:worker_threads'
import { isInstalled } from '@kubewire/manifests/internal'
import { afterAll, expect, it } from 'vitest'
import { runCli } from '../run-cli.ts'

const server = new Worker(
  `const server = require('node:http').createServer((request, response) => {
  response.statusCode = request.url === '/wiki.yaml' ? 200 : 404
  response.end('{"apiVersion":"v1","kind":"Service","metadata":{"name":"wiki"},"spec":{"ports":[{"port":80}]}}')
}).listen(0, '127.0.0.1', () => require('node:worker_threads').parentPort.postMessage(server.address().port))`,
  { eval: true, execArgv: [] },
)
const [port] = await once(server, 'message')
const directory = mkdtempSync(join(tmpdir(), 'remote-base-'))
afterAll(() => {
  rmSync(directory, { recursive: true })
  return server.terminate()
})

it.skipIf(!isInstalled('kubectl')).each([
  ['-k', 'wiki.yaml', 0, true],
  ['-k', 'absent.yaml', 3, false],
  ['--allow-downloads=false -k', 'wiki.yaml', 3, false],
  ['-R -f', 'wiki.yaml', 0, false],
])('%s with a remote %s exits %i', async (flags, file, code, isFetched) => {
  writeFileSync(join(directory, 'kustomization.yaml'), `resources: ["http://127.0.0.1:${port}/${file}"]`)
  const zone = []
  const output = { writeStdout: (text) => zone.push(text), writeStderr: () => {} }
  expect(await runCli(['dns', 'render', ...flags.split(' '), directory], output)).toBe(code)
  expect(zone.join('').includes('wiki.default')).toBe(isFetched)
})
