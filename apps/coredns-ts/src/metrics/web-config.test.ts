// Tests the web configuration file of `prometheus { tls FILE }` against a server on loopback.

import { execFileSync, spawnSync } from 'node:child_process'
import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import http from 'node:http'
import https from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { createDaemonLog } from '../process/daemon-log.ts'
import { serve } from '../serve.ts'
import { readWebConfig } from './web-config.ts'

const it = test.skipIf(spawnSync('openssl', ['version']).error !== undefined)

// Use ports below the ephemeral range, so that the kernel does not assign them to other sockets.
const [dnsPort, port] = [0, 1].map((at) => 17_000 + (process.pid % 500) * 2 + at)
let directory = ''
const at = (name) => join(directory, name)
const read = (name) => readFileSync(at(name), 'utf8')
beforeAll(() => {
  directory = mkdtempSync(join(tmpdir(), 'kwtest-web-'))
  for (const name of ['a', 'b']) {
    const line = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=${name} -addext subjectAltName=IP:127.0.0.1 -out ${name} -keyout ${name}.key`
    execFileSync('openssl', line.split(' '), { cwd: directory, stdio: 'pipe' })
  }
})
afterAll(() => rmSync(directory, { recursive: true }))

const write = (text) => writeFileSync(at('web.yml'), text) ?? at('web.yml')
const tls = (more = '', cert = 'a', key = cert) =>
  `tls_server_config: {cert_file: ${cert}, key_file: ${key}.key, ${more}}\n`
const users = 'basic_auth_users: {alice: secret-hash}'

async function start(lines) {
  const conf = {
    text: `. {\nbind 127.0.0.1\nhosts /dev/null {\n192.0.2.1 a.test\n}\n${lines}\n}`,
    fileName: 'Corefile',
  }
  const log = createDaemonLog(false, () => {})
  const error = vi.spyOn(log, 'error')
  const serving = await serve({
    conf,
    defaultPort: dnsPort,
    extensionPath: '',
    udpBackendName: 'dgram',
    workerCount: 1,
    log,
  })
  onTestFinished(serving.shutDown)
  return { error, reload: serving.reload }
}
const startWith = (text) => start(`prometheus 127.0.0.1:${port} {\ntls ${write(text)}\n}`)

async function scrape(options = {}, client = https) {
  const request = client.get({ host: '127.0.0.1', port, path: '/metrics', agent: false, ca: read('a'), ...options })
  return (await once(request, 'response'))[0].resume()
}
const status = (...how) =>
  scrape(...how).then(
    ({ statusCode }) => statusCode,
    () => 'no handshake',
  )

it.each([
  ['basic_auth_users', tls() + users, https],
  ['basic_auth_users', users, http],
  ['basic_auth_user', `${tls()}basic_auth_user: {a: b}`, https],
  ['tls_server_config', 'tls_server_config: [a]', http],
  ['tls_server_config.client_auth_type', tls('client_auth_type: RequireAndVerifyClientCert'), https],
  ['tls_server_config.client_ca_file', tls('client_ca_file: a'), https],
  ['tls_server_config.client_allowed_sans', tls('client_allowed_sans: [a]'), https],
  ['tls_server_config.min_version', tls('min_version: 1.3'), https],
  ['tls_server_config.curve_preferences', tls('curve_preferences: [other]'), https],
  ['http_server_config.headers.X-Frame-Options', 'http_server_config: {headers: {X-Frame-Options: "a\\nb"}}', http],
  ['rate_limit.interval, rate_limit.burst', 'rate_limit: {interval: soon, burst: few}', http],
])('denies scrapes, logs an error and still serves DNS if it cannot apply %s', async (key, text, client) => {
  const { error } = await startWith(text)
  const resolver = new Resolver()
  resolver.setServers([`127.0.0.1:${dnsPort}`])
  expect([await status({}, client), await resolver.resolve4('a.test')]).toEqual([403, ['192.0.2.1']])
  expect(error.mock.calls).toEqual([[`plugin/prometheus: ${at('web.yml')}: cannot apply ${key}; denying all scrapes`]])
})

const tls12 = (cipher) => ({ maxVersion: 'TLSv1.2', ciphers: cipher && `ECDHE-ECDSA-${cipher}` })
const tls13 = { minVersion: 'TLSv1.3' }

it.each([
  ['min_version: TLS13', tls13, tls12()],
  ['max_version: TLS12', tls12(), tls13],
  ['cipher_suites: [TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384]', tls12('AES256-GCM-SHA384'), tls12('AES128-GCM-SHA256')],
  ['cipher_suites: [TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384]', tls13, tls12()],
  ['cipher_suites: [TLS_AES_128_GCM_SHA256]', tls13, tls12()],
  ['curve_preferences: [CurveP384]', { ecdhCurve: 'P-384' }, { ecdhCurve: 'X25519' }],
])('enforces %s at startup and after a reload', async (line, admitted, refused) => {
  const { reload } = await startWith(tls(line))
  const statuses = async () => [await status(admitted), await status(refused)]
  expect(await statuses()).toEqual([200, 'no handshake'])
  write(tls())
  expect([await reload(), await statuses()]).toEqual([true, [200, 200]])
  write(tls(line))
  expect([await reload(), await statuses()]).toEqual([true, [200, 'no handshake']])
})

it('serves scrapes with an inline key pair, response headers and empty settings', async () => {
  await startWith(
    JSON.stringify({
      tls_server_config: { cert: read('a'), key: read('a.key'), client_auth_type: 'NoClientCert', client_ca_file: '' },
      http_server_config: { http2: false, headers: { 'X-Frame-Options': 'deny' } },
      basic_auth_users: {},
    }),
  )
  const { statusCode, headers } = await scrape()
  expect([statusCode, headers['x-frame-options']]).toEqual([200, 'deny'])
})

it('requires basic authentication, and rejects a cached password after its hash changes', async () => {
  // These hashes were generated with crypt(3).
  const tea = '$2y$04$abcdefghijklmnopqrstuuPHboQSso93A9LgX56mhJlsAVxcpLvtq'
  const milk = '$2b$04$abcdefghijklmnopqrstuuMAvqy8bQDqijQ5kH1lf2yD6nlRQxXZC'
  const { reload } = await startWith(`${tls()}basic_auth_users: {alice: ${tea}, bob: ${tea}}`)
  expect(await scrape()).toMatchObject({ statusCode: 401, headers: { 'www-authenticate': 'Basic' } })
  expect([await status({ auth: 'alice:tea' }), await status({ auth: 'bob:milk' })]).toEqual([200, 401])
  write(`${tls()}basic_auth_users: {alice: ${milk}, bob: ${milk}}`)
  await reload()
  expect([await status({ auth: 'alice:tea' }), await status({ auth: 'bob:milk' })]).toEqual([401, 200])
})

it('answers 429 to a second password while the first is being checked', async () => {
  const config = readWebConfig(write(`basic_auth_users: {alice: $2b$04$${'.'.repeat(53)}}`))
  const replies = ['a', 'b'].map((guess) => config.guard(async () => ({}), `Basic ${btoa(`alice:${guess}`)}`))
  expect(await Promise.all(replies)).toMatchObject([{ status: 401 }, { status: 429 }])
})

it('applies a changed basic_auth_users without a reload', async () => {
  await startWith(tls())
  expect(await status()).toBe(200)
  write(tls() + users)
  await vi.waitUntil(async () => (await status()) === 403, { timeout: 60_000, interval: 200 })
})

it.each([
  ['tls_server_config: {cert_file: a}', 'missing cert_file or key_file'],
  ['tls_server_config: {key_file: a.key}', 'missing cert_file or key_file'],
  [tls('', 'a', 'none'), 'no such file'],
  [tls('', 'a', 'b'), 'mismatch'],
  [tls('', '/dev/null', 'a'), 'is empty'],
  ['text', 'expected a mapping'],
])('throws for the file %j', (text, message) => expect(() => readWebConfig(write(text))).toThrow(message))

const statusFrom = async (config) => (await config.guard(async () => ({ status: 200, body: '' }))).status

it.each([
  ['gains users while its certificate and key do not match', tls(), tls('', 'b', 'a') + users],
  ['is not valid YAML', tls(), `${users}}`],
  ['is emptied', tls(), ''],
  ['enables TLS on a plain HTTP socket', '{}', tls()],
])('denies scrapes while the file %s, and logs that once', async (_name, good, bad) => {
  const config = readWebConfig(write(good))
  const log = { warn() {}, error: vi.fn() }
  const statuses = []
  for (const text of [good, bad, bad, good]) {
    write(text)
    config.refresh(() => {}, log)
    statuses.push(await statusFrom(config))
  }
  expect(statuses).toEqual([200, 403, 403, 200])
  expect(log.error.mock.calls).toEqual([[expect.not.stringContaining('secret-hash')]])
})

it('keeps the old certificate and warns once while only half of the key pair is renewed', async () => {
  const config = readWebConfig(write(tls()))
  const [use, warn] = [vi.fn(), vi.fn()]
  for (const [cert, key] of ['aa', 'ba', 'ba', 'bb', 'bb']) {
    write(tls('', at(cert), key))
    config.refresh(use, { warn })
    expect(await statusFrom(config)).toBe(200)
  }
  expect(use.mock.calls.map(([{ cert }]) => cert)).toEqual([read('b')])
  expect(warn).toHaveBeenCalledOnce()
})

it('answers 429 to scrapes above rate_limit', async () => {
  let nowMs = 0
  const config = readWebConfig(write('rate_limit: {interval: 1s, burst: 2}'), () => nowMs)
  const statuses = []
  for (nowMs of [0, 0, 500, 1000, 1000, 9000, 9000, 9000]) statuses.push(await statusFrom(config))
  expect(statuses).toEqual([200, 200, 429, 200, 429, 200, 200, 429])
})

it.each([
  [['ready'], 'plugin/ready'],
  [['health'], 'plugin/health'],
  [['prometheus'], 'plugin/prometheus'],
  [['ready', 'health'], 'plugin/ready, plugin/health'],
])('names the plugins %j in the error if their port is in use', async (plugins, named) => {
  const other = http.createServer()
  await once(other.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void other.close())
  const address = `127.0.0.1:${other.address().port}`
  await expect(start(plugins.map((plugin) => `${plugin} ${address}`).join('\n'))).rejects.toMatchObject({
    code: 'EADDRINUSE',
    message: `${named}: listen EADDRINUSE: address already in use ${address}`,
  })
})
