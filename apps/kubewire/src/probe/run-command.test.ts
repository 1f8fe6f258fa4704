// The probe's programs for real, against servers on loopback. kubectl is a script that runs its command here.

import { once } from 'node:events'
import { existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { clusterInput, explain } from '@kubewire/analysis'
import { planProbe, probe } from '@kubewire/analysis/internal'
import { afterAll, afterEach, expect, it, vi } from 'vitest'
import { runCli } from '../run-cli.ts'
import { commandRunner } from './run-command.ts'
import { scripts } from './scripts.ts'

const scratch = mkdtempSync(join(tmpdir(), 'kubewire-'))
const path = process.env.PATH.split(':')
afterAll(() => rmSync(scratch, { recursive: true }))
afterEach(() => vi.unstubAllEnvs())

/** Leaves only these programs on PATH. */
function install(kubectl, ...programs) {
  const dir = mkdtempSync(join(scratch, 'bin-'))
  for (const name of ['sh', 'head', 'sleep', 'cat', ...programs])
    symlinkSync(path.map((one) => join(one, name)).find(existsSync), join(dir, name))
  if (kubectl) writeFileSync(join(dir, 'kubectl'), `#!/bin/sh\n${kubectl}\n`, { mode: 0o755 })
  vi.stubEnv('PATH', dir)
  return dir
}

it.each([
  ['curl', 'pod/client', ['curl']],
  ['bash', 'pod/client', ['bash']],
  ['this machine', '', []],
])('sends one request as it was given, with %s', async (_, from, programs) => {
  const dir = install('while [ "$1" != -- ]; do shift; done; shift; exec "$@"', ...programs)
  vi.stubEnv('http_proxy', 'http://127.0.0.1:1')
  const requests = []
  const server = createServer(({ method, url, headers }, response) => {
    requests.push([method, url, headers.host, headers['x-note']])
    response.writeHead(302, { location: `http://localhost:${server.address().port}/other` }).end()
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const hostile = `$(>${dir}/run)\`>${dir}/run\`;'"*%s\\n{a,b}`
  const question = {
    from,
    method: 'HEAD',
    to: `http://127.0.0.1:${server.address().port}/${hostile}`,
    headers: [`X-Note: ${hostile} *`, 'Host: shop.test'],
  }
  const input = clusterInput([
    {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'client', namespace: 'default' },
      spec: { containers: [{ name: 'main' }] },
    },
  ])
  const probed = await probe(
    await planProbe(input, question, { scripts }),
    await explain(input, question),
    commandRunner(),
  )
  server.close()
  expect(requests).toEqual([['HEAD', `/${hostile}`, 'shop.test', `${hostile} *`]])
  expect(probed.probe.connections).toEqual([expect.stringContaining('gets 302')])
  expect(existsSync(join(dir, 'run'))).toBe(false)
})

it('ends a kubectl that hangs, even if its child keeps the pipes, and starts no other', async () => {
  const dir = install('sleep 2 & while :; do sleep 1; done')
  vi.useFakeTimers({ toFake: ['setTimeout'] })
  const run = commandRunner()
  const hanging = run({ kubectl: [] })
  vi.advanceTimersByTime(29_000)
  vi.useRealTimers()
  expect(await hanging).toMatchObject({ failure: 'deadline' })
  rmSync(join(dir, 'kubectl'))
  expect(await run({ kubectl: [] })).toMatchObject({ failure: 'deadline' })
})

it('gives Node the port of a port-forward, and then ends it', async () => {
  const dir = install('echo $$ > "$0.pid"; echo "Forwarding from 127.0.0.1:4321 -> 80"; exec sleep 600')
  const result = await commandRunner()({ kubectl: [], node: (port) => ['-p', `'HTTP/' + ${port}`] })
  expect(result).toEqual({ stdout: 'HTTP/4321\n', stderr: '' })
  expect(() => process.kill(Number(readFileSync(join(dir, 'kubectl.pid'), 'utf8')), 0)).toThrow('ESRCH')
})

it('says when there is no kubectl', async () => {
  install('')
  expect(await commandRunner()({ kubectl: [] })).toMatchObject({ failure: 'no-kubectl' })
})

it.each([
  ['POST http://api --probe', 'only GET or HEAD'],
  ['http://api --probe -f a.yaml', 'needs a cluster'],
  ['http://api --probe -o yaml', 'expected -o text'],
  ['http://api --probe-image busybox', '--probe-image needs --probe'],
  ['http://api --dry-run', '--dry-run needs --probe'],
])('explain %s is a usage error', async (line, message) => {
  const notes = []
  const args = ['explain', ...line.split(' '), '--kubeconfig', join(scratch, 'none')]
  expect(await runCli(args, { data: () => {}, note: (text) => notes.push(text) })).toBe(2)
  expect(notes.join('')).toContain(message)
})
