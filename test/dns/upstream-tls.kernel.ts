// DNS over TLS to upstreams: whom the daemon trusts, and what a connection costs.

import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createServer, rootCertificates } from 'node:tls'
import { startDnsServer } from '@kubewire/coredns-ts'
import { verifyHostname } from '@kubewire/informer/internal'
import { connectKubeconfig } from '@kubewire/informer/kubeconfig'
import { afterAll, expect, it, onTestFinished } from 'vitest'
import { kubeconfigWith } from '../harness/cluster-pki.ts'
import { startDaemonWorld } from './daemon-world.ts'
import { frame } from './frames.ts'
import { replyTo } from './mock-upstream.ts'

const dir = mkdtempSync(join(tmpdir(), 'kwtest-ca-'))
afterAll(() => rmSync(dir, { recursive: true }))
for (const [name, issuer, extension] of [
  ['root', '', 'keyUsage=keyCertSign'],
  ['issuing', 'root', 'keyUsage=keyCertSign'],
  ['leaf', 'issuing', 'subjectAltName=DNS:dot.test'],
  ['unnamed.test', '', 'subjectAltName=IP:192.0.2.1'],
  ['wild', '', 'subjectAltName=DNS:*.test,DNS:d*.part.example'],
]) {
  const signer = issuer && ` -CA ${issuer}.pem -CAkey ${issuer}.key`
  const words = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=${name} -keyout ${name}.key -out ${name}.pem -addext ${extension}${signer}`
  execFileSync('openssl', words.split(' '), { cwd: dir, stdio: 'ignore' })
}
const read = (name: string) => readFileSync(join(dir, name), 'utf8')
writeFileSync(join(dir, 'bundle.txt'), `${rootCertificates.join('\n')}\n${read('root.pem')}`)

// As behind a proxy that ends TLS: a client that offers only `dot` is rejected.
const ALPNProtocols = ['h2', 'http/1.1']

async function start(lines: string, env = {}, closesConnections = false) {
  const resumed = []
  const upstream = createServer(
    { key: read('leaf.key'), cert: read('leaf.pem') + read('issuing.pem'), ALPNProtocols },
    (socket) => {
      resumed.push(socket.isSessionReused())
      socket.on('error', () => {})
      socket.on('data', (bytes) => socket[closesConnections ? 'end' : 'write'](frame(replyTo(bytes.subarray(2)))))
    },
  )
  await once(upstream.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void upstream.close())
  const forward = `forward . tls://127.0.0.1:${upstream.address().port} {\ntls_servername dot.test\n${lines}\n}`
  const world = await startDaemonWorld(`.:{{port}} {\n${forward}\n}`, { env })
  onTestFinished(world.close)
  return { world, resumed }
}

it.each([
  ['SSL_CERT_FILE', '', { SSL_CERT_FILE: `${dir}/root.pem` }, 'NOERROR'],
  ['SSL_CERT_DIR', '', { SSL_CERT_DIR: dir }, 'NOERROR'],
  ['an intermediate CA', `tls ${dir}/issuing.pem`, {}, 'NOERROR'],
  ['no trusted CA', '', {}, 'SERVFAIL'],
  ['another server name', `tls ${dir}/root.pem\ntls_servername other.test`, {}, 'SERVFAIL'],
])('with %s', async (_name, lines, env, rcode) => {
  const { world } = await start(lines, env)
  expect([(await world.ask('a.test.'))?.rcode, (await world.ask('b.test.'))?.rcode]).toEqual([rcode, rcode])
})

it.each([
  ['leaf', 'DOT.test.', true],
  ['leaf', '.test', false],
  ['unnamed.test', 'unnamed.test', false],
  ['unnamed.test', '192.0.2.1', true],
  ['unnamed.test', '192.0.2.2', false],
  ['wild', 'dot.test', true],
  ['wild', 'a.dot.test', false],
  ['wild', 'test', false],
  ['wild', 'dot.part.example', false],
])('checks names as Go does: the certificate %s for %s', (file, host, isValid) => {
  expect(verifyHostname(host, read(`${file}.pem`)) === undefined).toBe(isValid)
})

it('reads a CA bundle once, and resumes sessions', async () => {
  const { world, resumed } = await start(`tls ${dir}/bundle.txt`, {}, true)
  rmSync(join(dir, 'bundle.txt'))
  for (const name of ['a', 'b', 'c']) expect((await world.ask(`${name}.test.`))?.rcode).toBe('NOERROR')
  expect(resumed.at(-1)).toBe(true)
})

it.each([
  ['mistyped.pem', 'plugin/forward: error reading mistyped.pem: open mistyped.pem: no such file or directory'],
  [`${dir}/root.key`, 'plugin/forward: could not read root certs'],
  [`${dir}/leaf.pem ${dir}/root.key`, 'plugin/forward: could not load TLS cert'],
])('does not start with files that cannot be used: %#', async (files, message) => {
  await expect(start(`tls ${files}`)).rejects.toThrow(message)
})

it.each([
  [1024, true],
  [2048, false],
])(
  'an RSA key of %i bits is reported as too small for an upstream, the API server and a listener: %s',
  async (bits, isSmall) => {
    const words = `req -x509 -newkey rsa:${bits} -nodes -subj /CN=a -keyout rsa.key -out rsa.pem -addext subjectAltName=IP:127.0.0.1`
    execFileSync('openssl', words.split(' '), { cwd: dir, stdio: 'ignore' })
    const peer = createServer(
      { key: read('rsa.key'), cert: read('rsa.pem'), ciphers: 'DEFAULT@SECLEVEL=0' },
      (socket) => socket.destroy(),
    )
    await once(peer.listen(0, '127.0.0.1'), 'listening')
    onTestFinished(() => void peer.close())
    const address = `127.0.0.1:${peer.address().port}`
    const world = await startDaemonWorld(`.:{{port}} {\nerrors\nforward . tls://${address} {\ntls ${dir}/rsa.pem\n}\n}`)
    onTestFinished(world.close)
    await world.ask('a.test.')
    await world.daemon.waitUntil(() => world.daemon.output().includes('a.test. A: '))

    const cluster = { server: `https://${address}`, 'certificate-authority': `${dir}/rsa.pem` }
    const api = await connectKubeconfig({ text: JSON.stringify(kubeconfigWith(cluster, { token: 'a' })) })
    onTestFinished(() => api.close())
    const corefile = `tls://. {\nbind 127.0.0.1\ntls ${dir}/rsa.pem ${dir}/rsa.key\n}`
    const messages = [
      world.daemon.output(),
      await api.request({ method: 'POST', path: '/' }).catch(String),
      await startDnsServer({ corefile, port: 0, log() {} }).then((server) => server.close().then(String), String),
    ]
    expect(messages.map((message) => message.includes('key is too small'))).toEqual([isSmall, isSmall, isSmall])
  },
)
