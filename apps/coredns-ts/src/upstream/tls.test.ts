// Tests certificate verification and HTTPS exchanges with upstreams, over real sockets to a second server.

import { execFileSync, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { constants, createSecureServer } from 'node:http2'
import { createServer } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { queryOf, rrType } from '@kubewire/dns-core'
import { divideMemory, emptyReply, encodeReply } from '@kubewire/dns-core/internal'
import { verifyHostname } from '@kubewire/informer/internal'
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { startDnsServer } from '../index.ts'
import { createUpstreamClient } from './upstream.ts'
import { UpstreamTlsCache } from './upstream-tls-cache.ts'

const it = test.skipIf(spawnSync('openssl', ['version']).error !== undefined)

// Use a port below the ephemeral range, so that the kernel does not assign it to another socket.
const port = 14_000 + (process.pid % 500)
let directory = ''
const at = (name) => join(directory, name)
beforeAll(() => {
  directory = mkdtempSync(join(tmpdir(), 'kwtest-upstream-'))
  const names =
    'subjectAltName=DNS:dns.test,DNS:*.wild.test,DNS:a*.part.test,IP:127.0.0.1,IP:192.0.2.53,IP:2001:db8::53'
  for (const [name, issuer] of [['root'], ['ca', 'root'], ['other', 'root'], ['leaf', 'ca']]) {
    const signed = issuer ? ` -CA ${issuer} -CAkey ${issuer}.key -addext ${names}` : ''
    const line = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=${name}.test -out ${name} -keyout ${name}.key${signed}`
    execFileSync('openssl', line.split(' '), { cwd: directory, stdio: 'pipe' })
  }
  mkdirSync(at('certs'))
  writeFileSync(at('certs/ca'), readFileSync(at('ca')))
})
afterAll(() => rmSync(directory, { recursive: true }))
afterEach(() => void vi.unstubAllEnvs())

const paths = (files) => Object.fromEntries(Object.entries(files).map(([name, file]) => [name, at(file)]))

function schedule(delayMs, callback) {
  const timer = setTimeout(callback, delayMs)
  return () => clearTimeout(timer)
}

function createClient(env = {}) {
  const all = { SSL_CERT_FILE: 'none', SSL_CERT_DIR: 'none', NODE_EXTRA_CA_CERTS: 'none', ...env }
  for (const [name, path] of Object.entries(paths(all))) vi.stubEnv(name, path)
  const errorBoundary = { guard: (_where, call) => call }
  const client = createUpstreamClient({ errorBoundary, memoryLimits: divideMemory(), schedule })
  onTestFinished(client.close)
  return client
}

describe.each(['tls', 'https'])('an upstream over %s', (transport) => {
  async function startUpstream(clientAuth = 'nocert') {
    const tls = `tls ${at('leaf')} ${at('leaf.key')} ${at('ca')} {\nclient_auth ${clientAuth}\n}`
    const corefile = `${transport}://.:${port} {\nbind 127.0.0.1\n${tls}\nwhoami\n}`
    const server = await startDnsServer({ corefile, log() {} })
    onTestFinished(server.close)
    return async (client, files, serverName) => {
      const options = { tls: paths(files), timeoutMs: 60_000, expireMs: 60_000, maxIdle: 1 }
      return (
        await client.exchange({ ...server.addresses[0], transport, serverName }, queryOf('a.test.', rrType.A), options)
      ).kind
    }
  }

  it('is verified only against the CA and server name of the directive', async () => {
    const [ask, client] = [await startUpstream(), createClient({ SSL_CERT_FILE: 'ca' })]
    expect([await ask(client, { ca: 'ca' }), await ask(client, { ca: 'ca' }, 'dns.test')]).toEqual(['reply', 'reply'])
    expect([await ask(client, { ca: 'other' }), await ask(client, { ca: 'ca' }, 'ab.part.test')]).toEqual([
      'error',
      'error',
    ])
  })

  it.each([
    [{}, 'error'],
    [{ SSL_CERT_FILE: 'ca' }, 'reply'],
    [{ SSL_CERT_DIR: 'certs' }, 'reply'],
    [{ NODE_EXTRA_CA_CERTS: 'ca' }, 'reply'],
  ])('without a configured CA and with the environment %j, gives the result: %s', async (env, expected) => {
    expect(await (await startUpstream())(createClient(env), {})).toBe(expected)
  })

  it.each([
    ['require_and_verify', { cert: 'leaf', key: 'leaf.key' }, 'reply'],
    ['require', {}, 'error'],
    ['verify_if_given', { cert: 'other', key: 'other.key' }, 'error'],
  ])('with client_auth %s and the client certificate %j, gives the result: %s', async (clientAuth, pair, expected) => {
    expect(await (await startUpstream(clientAuth))(createClient(), { ca: 'ca', ...pair })).toBe(expected)
  })
})

it.each([
  [{ ca: 'none' }, /error reading .* no such file/],
  [{ ca: 'ca.key' }, /no certificate in/],
  [{ cert: 'leaf', key: 'ca.key' }, /could not load TLS cert/],
])('loadTls throws for the files %j', (files, message) => {
  expect(() => createClient().loadTls({ tls: paths(files), to: [] })).toThrow(message)
})

it.each([
  ...['dns.test', 'DNS.test.', 'abc.wild.test', '127.0.0.1'].map((name) => ['leaf', name, true]),
  ...['wild.test', 'a.b.wild.test', 'ab.part.test', '.test', '127.0.0.2'].map((name) => ['leaf', name, false]),
  ['root', 'root.test', false],
])('the certificate %s is valid for %s: %s', (file, name, isValid) => {
  expect(verifyHostname(name, readFileSync(at(file))) === undefined).toBe(isValid)
})

it('creates separate TLS contexts for directives with the same CA but different client certificates', () => {
  const tls = new UpstreamTlsCache()
  const contextOf = (pair) => tls.loadContext(paths({ ca: 'ca', ...pair }))
  expect(new Set([{}, { cert: 'leaf', key: 'leaf.key' }, {}].map(contextOf)).size).toBe(2)
})

const query = queryOf('a.test.', rrType.A)
const reply = Buffer.from(encodeReply(query, emptyReply))

async function startHttpsUpstream(create, serverName = 'dns.test') {
  const [cert, key] = ['leaf', 'leaf.key'].map((name) => readFileSync(at(name)))
  const [server, sockets, client] = [create({ cert, key }), [], createClient()]
  await once(server.on('connection', (socket) => sockets.push(socket)).listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => {
    server.close()
    for (const socket of sockets) socket.destroy()
  })
  const upstream = { ...server.address(), transport: 'https', serverName }
  /** Sends a query. `onRequest` acts as the upstream's request handler. */
  const ask = async (onRequest = (response) => response.end(reply), more = {}) => {
    server
      .removeAllListeners('request')
      .on('request', (request, response) => request.resume().on('end', () => onRequest(response, request)))
    const result = await client.exchange(upstream, query, {
      tls: paths({ ca: 'ca' }),
      timeoutMs: 60_000,
      expireMs: 60_000,
      ...more,
    })
    if (result.wasCached) return 'stale'
    return result.isTimeout ? 'timeout' : (result.error ?? result.kind)
  }
  return { ask, server, sockets, close: client.close, abandon: () => client.abandonExchange(upstream, query) }
}

describe.each([
  ['HTTP/2', createSecureServer],
  ['HTTP/1.1', createServer],
])('an upstream that speaks %s', (_, create) => {
  const start = (serverName) => startHttpsUpstream(create, serverName)

  it.each([
    ['dns.test', 'dns.test'],
    ['dns.test.', 'dns.test'],
    ['192.0.2.53', false],
    ['2001:db8::53', false],
    ['[2001:db8::53]', false],
  ])('with the server name %s, receives the SNI %s', async (serverName, sni) => {
    const { ask, server } = await start(serverName)
    const names = new Set()
    server.on('secureConnection', ({ servername }) => names.add(servername))
    expect([await ask(), ...names]).toEqual(['reply', sni])
  })

  it.each([
    ['dns.test', 'POST', /^dns\.test$/],
    ['dns.test', 'GET', /^dns\.test$/],
    ['2001:db8::53', 'POST', /^\[2001:db8::53\]$/],
    ['', 'POST', /^127\.0\.0\.1:[0-9]+$/],
  ])('with the server name "%s", receives a %s for the host %s', async (serverName, method, host) => {
    const { ask } = await start(serverName)
    let received = {}
    const onRequest = (response, { headers }) => {
      received = { ...headers, host: headers[':authority'] ?? headers.host }
      response.end(reply)
    }
    expect(await ask(onRequest, { method })).toBe('reply')
    expect(received).toMatchObject({ host: expect.stringMatching(host), 'user-agent': 'coredns-ts' })
    expect('content-length' in received).toBe(method === 'POST')
  })

  it.each(['other.test.', '192.0.2.54'])(
    'is rejected as %s, although its certificate has its address',
    async (name) => {
      expect(await (await start(name)).ask()).toContain('x509: certificate is valid for')
    },
  )

  it.each(['after', 'during'])('is disconnected when the client closes %s a query, which is answered', async (when) => {
    const { ask, server, sockets, close } = await start()
    // Leave it to the client to end the connection.
    server.keepAliveTimeout = 0
    const result = await ask((response) => {
      if (when === 'during') close()
      response.end(reply)
    })
    if (when === 'after') close()
    expect(result).toBe('reply')
    // Wait less than the 5 s after which an idle HTTP/1.1 connection times out anyway.
    await vi.waitUntil(() => sockets.every((socket) => socket.destroyed), 4000)
  })

  it('is dialled again after a failed handshake, and the connection is then reused', async () => {
    const { ask, sockets } = await start()
    expect([await ask(undefined, { tls: paths({ ca: 'other' }) }), await ask()]).toEqual([
      expect.stringContaining('certificate'),
      'reply',
    ])
    const { length } = sockets
    const onlyGet = (response, { method, url }) =>
      response.end(method === 'GET' && url.startsWith('/dns-query?dns=AAA') ? reply : '')
    expect([await ask(onlyGet, { method: 'GET' }), sockets.length]).toEqual(['reply', length])
  })

  it('causes an error if it closes the connection instead of responding', async () => {
    const { ask } = await start()
    expect([await ask((_response, { socket }) => socket.destroy()), await ask()]).toEqual([
      expect.stringMatching(/EOF|socket hang up/),
      'reply',
    ])
  })

  it('has a stale connection if it closes one that has answered before', async () => {
    const { ask, sockets } = await start()
    const hangUp = () => sockets.at(-1).destroy()
    expect([await ask(), await ask(hangUp), await ask(hangUp)]).toEqual([
      'reply',
      'stale',
      expect.stringMatching(/EOF|socket hang up/),
    ])
  })

  it('answers a query that waits for the handshake when the client closes', async () => {
    const { ask, close } = await start()
    const result = ask()
    close()
    expect(await result).toBe('reply')
  })

  it('causes an error that names its status, unless the body is a DNS message', async () => {
    const { ask } = await start()
    expect(await ask((response) => response.writeHead(302).end('<html>Found</html>'))).toContain('302')
    expect(await ask((response) => response.writeHead(503).end(reply))).toBe('reply')
    expect(await ask((response) => response.end(Buffer.concat([reply], 65_536)))).toContain('larger')
  })

  it('is dialled once more after a timeout', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
    onTestFinished(() => void vi.useRealTimers())
    const { ask, sockets } = await start()
    expect(await ask(() => vi.advanceTimersByTime(60_000))).toBe('timeout')
    const { length } = sockets
    expect([await ask(), sockets.length]).toEqual(['reply', length + 1])
  })

  it('can be queried again after a request timed out or was abandoned', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
    onTestFinished(() => void vi.useRealTimers())
    const { ask, abandon } = await start()
    const duringHandshake = ask()
    vi.advanceTimersByTime(60_000)
    expect([await duringHandshake, await ask(() => vi.advanceTimersByTime(60_000))]).toEqual(['timeout', 'timeout'])
    expect([await ask(abandon), await ask()]).toEqual([expect.stringContaining('abort'), 'reply'])
  })
})

describe('the HTTP/2 connections to an upstream', () => {
  const start = (maxConcurrentStreams) =>
    startHttpsUpstream((pair) => createSecureServer({ ...pair, settings: { maxConcurrentStreams } }))

  /** Sends queries that the upstream does not answer, and returns the responses that it holds. */
  function hold(ask, count) {
    const held = []
    const send = () => ask((response) => held.push(response))
    const results = Array.from({ length: count }, async () => {
      const result = await send()
      return result === 'stale' ? send() : result
    })
    return { held, results: Promise.all(results) }
  }

  it.each([
    [100, 99, 1],
    [100, 100, 2],
    [250, 200, 1],
    [4, 70, 18],
  ])(
    'with a limit of %i streams and %i silent queries, answer another one, and are %i',
    async (limit, silent, count) => {
      const { ask, sockets } = await start(limit)
      await ask()
      const { held } = hold(ask, silent)
      await vi.waitUntil(() => held.length === silent, 20_000)
      expect([await ask(), sockets.length]).toEqual(['reply', count])
    },
  )

  it('carry a burst that exceeds the limit before the limit is known', async () => {
    const { held } = hold((await start(10)).ask, 50)
    await expect.poll(() => held.length, { timeout: 20_000 }).toBe(50)
  })

  it('are at most 32, and further queries wait for a stream', async () => {
    const { ask, sockets } = await start(1)
    await ask()
    const { held, results } = hold(ask, 40)
    for (const count of [32, 8]) {
      await vi.waitUntil(() => held.length === count, 20_000)
      for (const response of held.splice(0)) response.end(reply)
    }
    expect([new Set(await results), sockets.length]).toEqual([new Set(['reply']), 32])
  })

  it.each(['a used', 'a new'])('share %s one if the upstream accepts no further connection', async (kind) => {
    const { ask, server } = await start(100)
    server.maxConnections = 1
    if (kind === 'a used') await ask()
    const results = await Promise.all(Array.from({ length: 250 }, () => ask()))
    expect(new Set(results)).toEqual(new Set(['reply']))
  })

  it('take a stream that becomes free while the handshake of a further one stalls', async () => {
    const { ask, server, sockets } = await start(2)
    await ask()
    server.removeAllListeners('connection').on('connection', (socket) => sockets.push(socket))
    const results = await Promise.all(Array.from({ length: 7 }, () => ask(undefined, { handshakeTimeoutMs: 600_000 })))
    expect(new Set(results)).toEqual(new Set(['reply']))
  })

  it.each([
    [429, 'reply'],
    [503, 'reply'],
    [500, 'http status 500'],
  ])('give a query that gets %i on a further one the result %j', async (status, result) => {
    const { ask } = await start(1)
    await ask()
    const { held } = hold(ask, 1)
    await vi.waitUntil(() => held.length === 1, 20_000)
    const first = held[0].stream.session
    const answer = (response) => {
      if (response.stream.session === first) return response.end(reply)
      response.writeHead(status).end()
      held[0].end(reply)
    }
    expect(await ask(answer)).toBe(result)
  })

  it('send a query only once if a further connection resets its stream', async () => {
    const { ask } = await start(2)
    await ask()
    const { held } = hold(ask, 2)
    await vi.waitUntil(() => held.length === 2, 20_000)
    const reset = ({ stream }) => stream.on('error', () => {}).close(constants.NGHTTP2_INTERNAL_ERROR)
    expect([await ask(reset), await ask()]).toEqual([expect.stringContaining('INTERNAL_ERROR'), 'reply'])
  })

  it.each([
    ['closes it after the handshake', (session) => session.destroy()],
    [
      'answers 429 on it',
      (session) => session.on('stream', (stream) => stream.respond({ ':status': 429 }, { endStream: true })),
    ],
  ])('open no further one after the upstream %s, until the oldest ends', async (_, refuse) => {
    const { ask, server, sockets } = await start(2)
    const sessions = []
    server.on('session', (session) => sessions.push(session))
    await ask()
    // The refused connection must not get the server's own handler of requests.
    const onSession = (session) => refuse(session.removeAllListeners('stream'))
    server.on('session', onSession)
    const { held, results } = hold(ask, 2)
    await vi.waitUntil(() => held.length === 2, 20_000)
    const waiting = ask()
    await vi.waitUntil(() => sessions.length === 2, 20_000)
    for (const response of held) response.end(reply)
    await vi.waitUntil(() => sockets[1].destroyed, 20_000)
    const burst = await Promise.all([waiting, ...Array.from({ length: 9 }, () => ask())])
    expect([new Set([...(await results), ...burst]), sockets.length]).toEqual([new Set(['reply']), 2])

    server.off('session', onSession)
    await new Promise((resolve) => sessions[0].close(resolve))
    const silent = hold(ask, 2)
    await vi.waitUntil(() => silent.held.length === 2, 20_000)
    expect(await ask()).toBe('reply')
  })

  it('keep using two if the upstream refuses a third', async () => {
    const { ask, server } = await start(1)
    server.maxConnections = 2
    await ask()
    await Promise.all(Array.from({ length: 9 }, () => ask()))
    const { held } = hold(ask, 2)
    await expect.poll(() => held.length, { timeout: 20_000 }).toBe(2)
  })

  it.each([429, 503])('keep using two if the upstream answers %i on a third', async (status) => {
    const { ask, server } = await start(1)
    const sessions = []
    server.on('session', (session) => sessions.push(session))
    await ask()
    const { held } = hold(ask, 1)
    await vi.waitUntil(() => held.length === 1, 20_000)
    await ask()
    const second = hold(ask, 1)
    await vi.waitUntil(() => second.held.length === 1, 20_000)
    const answer = (response) => {
      if (response.stream.session !== sessions[2]) return response.end(reply)
      response.writeHead(status).end()
      held[0].end(reply)
    }
    expect(await ask(answer)).toBe('reply')
    second.held[0].end(reply)
    await second.results
    const silent = hold(ask, 1)
    await vi.waitUntil(() => silent.held.length === 1, 20_000)
    expect([await ask(undefined, { timeoutMs: 20_000 }), sessions.length]).toEqual(['reply', 3])
  })

  it.each([429, 503])('still include further ones after a query got %i on the oldest too', async (status) => {
    const { ask, sockets } = await start(1)
    await ask()
    const { held } = hold(ask, 1)
    await vi.waitUntil(() => held.length === 1, 20_000)
    const fail = (response) => {
      response.writeHead(status).end()
      held.pop()?.end(reply)
    }
    expect(await ask(fail)).toBe(`http status ${status}`)
    const silent = hold(ask, 2)
    await expect.poll(() => silent.held.length, { timeout: 20_000 }).toBe(2)
    expect([await ask(), sockets.length]).toEqual(['reply', 3])
  })

  it('do not include an idle one that is closing', async () => {
    const { ask, server, sockets } = await start(100)
    const second = new Promise((resolve) =>
      server.once('session', (session) => session.once('goaway', () => resolve(ask()))),
    )
    expect([await ask(undefined, { expireMs: 200 }), await second, sockets.length]).toEqual(['reply', 'reply', 2])
  })

  it('are stale if the upstream refuses the stream, but not after another reset', async () => {
    const { ask } = await start(100)
    const reset = (code) => ask(({ stream }) => stream.on('error', () => {}).close(code))
    expect([await reset(constants.NGHTTP2_REFUSED_STREAM), await reset(constants.NGHTTP2_INTERNAL_ERROR)]).toEqual([
      'stale',
      expect.stringContaining('INTERNAL_ERROR'),
    ])
  })
})
