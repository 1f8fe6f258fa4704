// The probe's programs for real, against servers on loopback. kubectl is a script that runs its command here.

import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import { createServer as createTcpServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { clusterInput, explain } from '@kubewire/analysis'
import { planProbe, probe } from '@kubewire/analysis/internal'
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest'
import { runCli } from '../run-cli.ts'
import { createCommandRunner } from './run-command.ts'
import { scripts } from './scripts.ts'

const scratch = mkdtempSync(join(tmpdir(), 'kubewire-'))
const path = process.env.PATH.split(':')
const locate = (name) => path.map((one) => join(one, name)).find(existsSync)
afterAll(() => rmSync(scratch, { recursive: true }))
afterEach(() => vi.unstubAllEnvs())

/** Leaves only these programs on PATH. */
function install(kubectl, ...programs) {
  const dir = mkdtempSync(join(scratch, 'bin-'))
  for (const name of ['sh', 'head', 'sleep', 'cat', ...programs]) symlinkSync(locate(name), join(dir, name))
  if (kubectl) writeFileSync(join(dir, 'kubectl'), `#!/bin/sh\n${kubectl}\n`, { mode: 0o755 })
  vi.stubEnv('PATH', dir)
  return dir
}

const runsHere = 'while [ "$1" != -- ]; do shift; done; shift; exec "$@"'

async function probeHere(question, run = createCommandRunner(), options = {}) {
  const input = clusterInput([
    {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'client', namespace: 'default' },
      spec: { containers: [{ name: 'main' }] },
    },
  ])
  return probe(await planProbe(input, question, { scripts, ...options }), await explain(input, question), run)
}

it.for([
  ['curl', 'pod/client', ['curl']],
  ['bash', 'pod/client', ['bash']],
  ['this machine', '', []],
])('sends one request as it was given, with %s', async ([_, from, programs], { skip }) => {
  skip(!programs.every(locate))
  const dir = install(runsHere, ...programs)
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
  const probed = await probeHere(question)
  server.close()
  expect(requests).toEqual([['HEAD', `/${hostile}`, 'shop.test', `${hostile} *`]])
  expect(probed.probe.connections).toEqual([expect.stringContaining('gets 302')])
  expect(existsSync(join(dir, 'run'))).toBe(false)
})

it.for([
  ['curl', 'pod/client', ['curl']],
  ['openssl', 'pod/client', ['openssl']],
  ['this machine', '', []],
])(
  'takes the server name from the URL and not from the Host header, with %s',
  async ([_, from, programs], { skip }) => {
    skip(!programs.every(locate))
    install(runsHere, ...programs)
    const hellos = []
    const server = createTcpServer((socket) =>
      socket.once('data', (hello) => {
        hellos.push(hello.includes('shop.test'))
        socket.destroy()
      }),
    ).listen(0, '127.0.0.1')
    await once(server, 'listening')
    const { port } = server.address()
    const run = createCommandRunner()
    await probeHere({ from, to: `https://127.0.0.1:${port}/`, headers: ['Host: shop.test'] }, run)
    const toAddress = hellos.splice(0)
    await probeHere({ from, to: `https://shop.test:${port}/`, resolve: `shop.test:${port}:127.0.0.1` }, run)
    server.close()
    // On a machine without trusted CAs, curl connects a second time and does not verify.
    expect([new Set(toAddress), new Set(hellos)]).toEqual([new Set([false]), new Set([true])])
  },
)

describe.for([
  ['curl', 'pod/client', ['curl']],
  ['openssl', 'pod/client', ['openssl']],
  ['Node.js in a Pod', 'pod/client', []],
  ['this machine', '', []],
])('the headers of -H, with %s', ([_, from, programs]) => {
  const [cert, key] = ['tls.crt', 'tls.key'].map((name) => join(scratch, name))
  beforeAll(() => {
    const request = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=shop.test'.split(' ')
    const files = ['-addext', 'subjectAltName=DNS:shop.test', '-out', cert, '-keyout', key]
    execFileSync(locate('openssl'), [...request, ...files], { stdio: 'ignore' })
  })

  it.for([
    ['go to a verified server', { isTrusted: true }, 'Bearer example', 'reaches', /gets 200/],
    ['go to any server with --insecure', { isInsecure: true }, 'Bearer example', 'reaches', /gets 200/],
    ['do not go to a server of an unknown CA', {}, undefined, 'unknown', /does not accept the certificate/],
    ['do not go to a server of another name', { isTrusted: true, host: 'pay.test' }, undefined, 'fails', /certificate/],
  ])('%s', async ([_, { isTrusted, isInsecure, host = 'shop.test' }, token, verdict, summary], { skip }) => {
    skip(!programs.every(locate))
    symlinkSync(process.execPath, join(install(runsHere, ...programs), 'node'))
    if (isTrusted) for (const name of ['CURL_CA_BUNDLE', 'SSL_CERT_FILE', 'NODE_EXTRA_CA_CERTS']) vi.stubEnv(name, cert)
    const received = []
    const server = createTlsServer({ cert: readFileSync(cert), key: readFileSync(key) }, ({ headers }, response) => {
      received.push([headers.host, headers['user-agent'], headers.authorization])
      response.writeHead(headers.authorization ? 200 : 403).end()
    }).listen(0, '127.0.0.1')
    await once(server, 'listening')
    const site = `${host}:${server.address().port}`
    const question = { from, to: `https://${site}/`, resolve: `${site}:127.0.0.1` }
    const headers = ['Authorization: Bearer example']
    const probed = await probeHere({ ...question, headers }, createCommandRunner(), { isInsecure })
    server.close()
    expect(received).toEqual([[site, 'kubewire-probe', token]])
    expect(probed).toMatchObject({ verdict, summary: expect.stringMatching(summary) })
  })
})

it.each([
  [10_000, 19_000],
  [60_000, 15_000],
])('after %i ms, ends a kubectl that hangs within %i, even if its child keeps the pipes', async (spentMs, leftMs) => {
  const dir = install('sleep 2 & while :; do sleep 1; done')
  vi.useFakeTimers({ toFake: ['setTimeout'] })
  const run = createCommandRunner(spentMs)
  const hanging = run({ kubectlArgs: [] })
  vi.advanceTimersByTime(leftMs)
  vi.useRealTimers()
  expect(await hanging).toMatchObject({ failure: 'deadline' })
  rmSync(join(dir, 'kubectl'))
  expect(await run({ kubectlArgs: [] })).toMatchObject({ failure: 'deadline' })
})

it('gives Node the port of a port-forward, and then ends it', async () => {
  const dir = install('echo $$ > "$0.pid"; echo "Forwarding from 127.0.0.1:4321 -> 80"; exec sleep 600')
  const result = await createCommandRunner()({ kubectlArgs: [], node: (port) => ['-p', `'HTTP/' + ${port}`] })
  expect(result).toEqual({ stdout: 'HTTP/4321\n', stderr: '' })
  expect(() => process.kill(Number(readFileSync(join(dir, 'kubectl.pid'), 'utf8')), 0)).toThrow('ESRCH')
})

it('says when there is no kubectl', async () => {
  install('')
  expect(await createCommandRunner()({ kubectlArgs: [] })).toMatchObject({ failure: 'no-kubectl' })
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
  expect(await runCli(args, { writeStdout: () => {}, writeStderr: (text) => notes.push(text) })).toBe(2)
  expect(notes.join('')).toContain(message)
})
