// Tests the listening sockets of a Corefile on loopback: client admission, connection limits and timeouts.

import { execFileSync, spawnSync } from 'node:child_process'
import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { request } from 'node:http'
import { connect as connectHttp2 } from 'node:http2'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect as connectTls } from 'node:tls'
import { createHttpBudget } from '@kubewire/daemon-kit/internal'
import { createDnsServer, plainPorts, queryOf, rrType } from '@kubewire/dns-core'
import { createErrorBoundary, divideMemory, encodeQuery, metricDefinitions } from '@kubewire/dns-core/internal'
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { planCorefile } from '../config/plan-corefile.ts'
import { createRequestCounter } from '../metrics/count-requests.ts'
import { createMetricStore } from '../metrics/metric-store.ts'
import { InFlightQueries } from '../query/in-flight.ts'
import { chooseUdpBackend } from '../udp/choose-udp-backend.ts'
import { checkBindAddresses, createDnsSockets } from './open-listeners.ts'

const it = test.skipIf(spawnSync('openssl', ['version']).error !== undefined)

// Use a port below the ephemeral range, so that the kernel does not assign it to another socket.
const port = 24_000 + (process.pid % 500)
const host = '127.0.0.1'
let directory = ''

beforeAll(() => {
  directory = mkdtempSync(join(tmpdir(), 'kwtest-listeners-'))
  const line = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=a -out cert -keyout key'
  execFileSync('openssl', line.split(' '), { cwd: directory, stdio: 'pipe' })
})
afterAll(() => rmSync(directory, { recursive: true }))

const tls = (line = '') => `tls ${directory}/cert ${directory}/key ${directory}/cert {\n${line}\n}\n`
const block = (scheme, lines = '', last = 1, bind = `bind ${host}`) =>
  `${scheme}://.:${port} {\n${bind}\ntimeouts {\nidle 10m\n}\n${lines}\nhosts /dev/null {\n192.0.2.${last} a.test\nttl 7\n}\n}\n`
const query = Buffer.from(encodeQuery(queryOf('a.test.', rrType.A)))

function serverOf(text) {
  const { value, problems } = planCorefile({ text, fileName: 'Corefile' }, port)
  expect(problems).toEqual([])
  return createDnsServer(value, plainPorts())
}

async function listen(text, limits = {}, backend = 'auto') {
  const metrics = createMetricStore(metricDefinitions)
  const listeners = createDnsSockets({
    socketOptions: { backend: chooseUdpBackend(backend), checksPortIsUnused: true },
    metrics,
    requestCounter: createRequestCounter(metrics),
    errorBoundary: createErrorBoundary(plainPorts()),
    memoryLimits: { ...divideMemory(), ...limits },
    dohBudget: createHttpBudget({ limitBytes: 0, minBytes: limits.httpBytes ?? 2 ** 24 }),
    inFlight: new InFlightQueries(),
  })
  onTestFinished(listeners.close)
  const reload = (next) => listeners.switchTo(serverOf(next))
  await reload(text)
  return { reload, metrics, close: listeners.close }
}

/**
 * Returns a function that sends a query over the socket, and resolves to the last byte of the answer, or to `closed`.
 */
function asking(socket) {
  const closed = new Promise((resolve) => socket.on('error', () => {}).on('close', () => resolve('closed')))
  return () => {
    socket.write(Buffer.from([0, query.length, ...query]))
    return Promise.race([closed, new Promise((resolve) => socket.once('data', (bytes) => resolve(bytes.at(-1))))])
  }
}

function askUdp(address, from = host) {
  const resolver = new Resolver()
  resolver.setServers([`${address}:${port}`])
  resolver.setLocalAddress(from)
  return resolver.resolve4('a.test').then(
    ([found]) => Number(found.at(-1)),
    ({ code }) => code,
  )
}

const dialTls = () => connectTls({ host, port, rejectUnauthorized: false, ALPNProtocols: ['dot'] })

// Only Linux has all of 127.0.0.0/8 on its loopback interface.
describe.runIf(process.platform === 'linux').each(['auto', 'dgram'])('with the backend %s', (backend) => {
  it('answers on each bound address from its own server block, and not on unbound addresses', async () => {
    const own = block('dns', '', 2, 'bind 127.0.0.2')
    const { reload } = await listen(own, {}, backend)
    const answers = () => Promise.all([host, '127.0.0.2'].flatMap((to) => [askUdp(to), asking(connect(port, to))()]))
    expect(await answers()).toEqual(['ECONNREFUSED', 'closed', 2, 2])
    await reload(own + block('dns', '', 1, '').replace('//.', '//test'))
    expect(await answers()).toEqual([1, 1, 2, 2])
    await expect(reload(block('dns') + block('tls'))).rejects.toThrow('already in use')
    await reload(own)
    expect(await answers()).toEqual(['ECONNREFUSED', 'closed', 2, 2])
  })

  it('applies acl to the sender of each datagram separately', async () => {
    await listen(block('dns', 'acl {\nblock net 127.0.0.3\n}'), {}, backend)
    for (let round = 0; round < 4; round++)
      expect(await Promise.all([askUdp(host), askUdp(host, '127.0.0.3')])).toEqual([1, 'EREFUSED'])
  })

  it('applies separate connection limits to TCP and TLS, and closes connections on close', async () => {
    const { reload, metrics, close } = await listen(block('dns'), { clientConnections: 2, tlsConnections: 1 }, backend)
    const first = asking(connect(port, host))
    const another = () => asking(connect(port, host))()
    expect([await first(), await another(), await another()]).toEqual([1, 1, 'closed'])
    await reload(block('tls', tls()))
    expect(await first()).toBe('closed')
    const secure = asking(dialTls())
    expect([await secure(), await asking(dialTls())()]).toEqual([1, 'closed'])
    expect(metrics.text()).toMatch(/connections_refused_total{.*tls:.*"listener"} 1/)
    await close()
    expect(await secure()).toBe('closed')
  })
})

it('closes a TLS connection without a client certificate when a reload starts to require one', async () => {
  const { reload } = await listen(block('tls', tls(`keylog ${directory}/keys`)))
  const socket = dialTls()
  const ask = asking(socket)
  expect([await ask(), socket.alpnProtocol]).toEqual([1, 'dot'])
  expect(readFileSync(`${directory}/keys`, 'utf8')).toContain('SECRET')
  await reload(block('tls', tls(), 2))
  expect(await ask()).toBe(2)
  await reload(block('tls', tls('client_auth require_and_verify')))
  expect([await ask(), await asking(dialTls())()]).toEqual(['closed', 'closed'])
})

it('rejects a bind address that the machine does not have with EADDRNOTAVAIL', async () => {
  await expect(checkBindAddresses(serverOf(block('dns', '', 1, 'bind 198.51.100.77')))).rejects.toThrow('EADDRNOTAVAIL')
})

describe('DNS over HTTP', () => {
  const padded = (bytes) => Buffer.concat([query], bytes)
  function send(body, options = {}) {
    const headers = { 'content-type': 'application/dns-message' }
    const sent = request({ host, port, path: '/dns-query', method: 'POST', headers, agent: false, ...options })
    return once(sent.on('error', () => {}).end(body), 'response').then(
      ([response]) => response.resume().headers['cache-control'] ?? response.statusCode,
      () => 'closed',
    )
  }
  const inUrl = `/dns-query?dns=${query.toString('base64url')}`

  it.each([
    ['a GET request with a reply', '', { method: 'GET', path: inUrl }, 'max-age=7'],
    ['a message of 65,535 bytes with a reply', padded(65_535), {}, 'max-age=7'],
    ['a message of 65,536 bytes with 400 or by closing', padded(65_536), {}, expect.toBeOneOf([400, 'closed'])],
    ['two dns parameters with 400', '', { method: 'GET', path: `${inUrl}&dns=a` }, 400],
    ['a path other than /dns-query with 404', query, { path: '/' }, 404],
    ['a PUT request with 400', query, { method: 'PUT' }, 400],
    ['a POST without a content type with 400', query, { headers: {} }, 400],
    ['a body that is not a DNS message with 400', 'text', {}, 400],
  ])('answers %s', async (_, body, options, expected) => {
    await listen(block('https'))
    expect(await send(body, options)).toEqual(expected)
  })

  it('closes the connection if a body exceeds the memory budget, and releases the memory of each body', async () => {
    const { metrics } = await listen(block('https'), { httpBytes: 50_000 })
    expect([await send(padded(30_000)), await send(padded(40_000)), await send(padded(30_000))]).toEqual([
      'max-age=7',
      'closed',
      'max-age=7',
    ])
    expect(metrics.text()).toMatch(/shed_total{.*"connection"} 1/)
  })

  async function openSession() {
    const session = connectHttp2(`https://${host}:${port}`, { rejectUnauthorized: false }).on('error', () => {})
    await once(session, 'remoteSettings')
    return session
  }

  it.each([
    ['', 250],
    ['max_streams 3', 3],
  ])('enforces max_connections, and with "%s" limits streams to %i', async (line, streams) => {
    await listen(block('https', `${tls()}https {\nmax_connections 1\n${line}\n}`))
    expect((await openSession()).remoteSettings.maxConcurrentStreams).toBe(streams)
    await expect(openSession()).rejects.toThrow()
  })

  it('keeps an active connection open across a reload, and closes it after the idle timeout', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
    onTestFinished(() => void vi.useRealTimers())
    const { reload } = await listen(block('https', tls()))
    const session = await openSession()
    const closed = new Promise((resolve) => session.on('close', () => resolve('closed')))
    const askAfter = (ms) => {
      vi.advanceTimersByTime(ms)
      return Promise.race([
        closed,
        once(session.request({ ':path': inUrl }), 'data').then(
          ([bytes]) => bytes.at(-1),
          () => 'closed',
        ),
      ])
    }
    await reload(block('https', tls(), 2))
    expect([await askAfter(599_000), await askAfter(599_000), await askAfter(600_000)]).toEqual([2, 2, 'closed'])
  })
})
