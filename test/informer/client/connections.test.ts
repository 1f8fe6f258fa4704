import { getEventListeners, once } from 'node:events'
import { constants } from 'node:http2'
import { createServer } from 'node:net'
import { gzipSync } from 'node:zlib'
import { ConfigMaps } from '@kubewire/informer/resources'
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { keyPair } from '../../harness/cluster-pki.ts'
import { listen } from '../../harness/listen.ts'
import { added, json, startTestServer, testFiles, until } from './test-server.ts'

afterEach(() => vi.useRealTimers())

const lost = { code: 'INF_CONNECT' }
const status =
  (code, headers = {}, body = '') =>
  (response) =>
    response.writeHead(code, headers).end(body)
const hang = () => {}
const noDelay = { nowMs: () => 0, sleep: async () => {} }

describe.each(['2.0', '1.1'])('HTTP/%s', (version) => {
  const start = (options) => startTestServer({ version, ...options })

  it('uses one connection for concurrent watches if it can, and closes them all', async () => {
    const { ask, watch, balancer, cluster } = await start()
    const [next] = await Promise.all([watch(), watch(), watch()])
    expect([await ask(), await ask()]).toEqual([version, version])
    expect(balancer.accepted()).toBe(version === '2.0' ? 1 : 4)
    await cluster.close()
    await expect(next()).rejects.toMatchObject(lost)
    await until(() => balancer.sockets.size === 0)
    expect(await ask()).toBe(version)
  })

  it('keeps the process alive only while a request is open', async () => {
    const { ask, watch, watches } = await start()
    const held = () => process.getActiveResourcesInfo().filter((kind) => kind === 'TCPSocketWrap').length
    await ask()
    const next = await watch()
    const during = held()
    watches[0].end()
    await next()
    await new Promise(setImmediate)
    expect(held()).toBeLessThan(during)
  })

  it('holds up no other watch and no Lease renewal behind an unread watch and a large list', async () => {
    const { ask, watch, watches, script, cluster } = await start()
    const [slow, other] = [await watch(), await watch()]
    const large = 'x'.repeat(3 << 20)
    watches[0].write(added('large', large))
    script.push(status(200, json, JSON.stringify({ items: [{ metadata: { name: 'a' }, large }] })))
    const page = await cluster.source(ConfigMaps).list({}, new AbortController().signal)
    for (let round = 0; round < 20; round++) {
      watches[1].write(added('small'))
      expect([await other(), await ask({ method: 'PUT', body: {} })]).toEqual(['small', version])
    }
    expect(await slow()).toBe('large')
    expect((await page.items.next()).value.large.length).toBe(large.length)
  })

  it('ends only the watch that is aborted', async () => {
    const { watch, watches } = await start()
    const stop = new AbortController()
    const [first, second] = [await watch(stop.signal), await watch()]
    const ended = expect(first()).rejects.toMatchObject(lost)
    stop.abort()
    await Promise.all([once(watches[0], 'close'), ended])
    watches[1].write(added('a'))
    expect(await second()).toBe('a')
  })

  it('leaves no listener on a signal that outlives its watch', async () => {
    const { watch, watches, ask } = await start()
    const { signal } = new AbortController()
    const next = await watch(signal)
    watches[0].end()
    expect(await next()).toBeUndefined()
    await ask({ signal })
    expect(getEventListeners(signal, 'abort')).toEqual([])
  })

  it('does not take a lost connection for the end of a response', async () => {
    const { watch, cutConnections } = await start()
    const next = await watch()
    cutConnections()
    await expect(next()).rejects.toMatchObject(lost)
  })

  it('delivers each event of a compressed watch at once', async () => {
    const { watch, script, watches } = await start()
    script.push((response) => {
      watches.push(response)
      response.writeHead(200, { ...json, 'content-encoding': 'gzip' }).write(gzipSync(added('a')))
    })
    const next = await watch()
    expect(await next()).toBe('a')
    watches[0].write(gzipSync(added('b')))
    expect(await next()).toBe('b')
  })

  it('signs in with a rotated certificate, and closes the old connection after its watch', async () => {
    const file = testFiles()
    const rotate = (name) => file('pair', keyPair(name).cert + keyPair(name).key)
    const path = rotate('alice')
    const { ask, watch, watches, script, requests, balancer, cluster } = await start({
      user: { 'client-certificate': path, 'client-key': path },
    })
    const next = await watch()
    rotate('bob')
    script.push(status(401))
    const later = await watch()
    expect(requests.map(({ user }) => user)).toEqual(['alice', 'alice', 'bob'])
    watches[0].end(added('a'))
    expect([await next(), await next()]).toEqual(['a', undefined])
    await until(() => balancer.sockets.size === 1)

    rotate('alice')
    script.push(status(401))
    await ask()
    await cluster.close()
    await expect(later()).rejects.toMatchObject(lost)
  })

  it('repeats a GET whose connection was lost, but never a write', async () => {
    const { ask, watch, script, cutConnections, requests } = await start({ clock: noDelay })
    script.push(cutConnections)
    await expect(watch()).rejects.toMatchObject(lost)
    script.push(cutConnections, cutConnections, cutConnections)
    await expect(ask()).rejects.toMatchObject(lost)
    expect(await ask()).toBe(version)
    script.push(cutConnections)
    await watch()
    await ask()
    script.push(cutConnections)
    await expect(ask({ method: 'POST', body: {} })).rejects.toMatchObject(lost)
    expect(requests.filter(({ method }) => method === 'POST')).toHaveLength(1)
  })

  it('gives up a request at its time limit', async () => {
    const { ask, script } = await start()
    await ask()
    script.push(hang)
    await expect(ask({ timeoutMs: 5 })).rejects.toThrow('GET /version: the request timed out')
  })
})

describe('an HTTP/2 connection', () => {
  it('is joined by another at the limit on streams, and takes requests again below it', async () => {
    const { ask, watch, watches, balancer } = await startTestServer({ settings: { maxConcurrentStreams: 2 } })
    const readers = await Promise.all([watch(), watch(), watch(), watch()])
    expect(balancer.accepted()).toBe(2)
    for (const response of watches) response.end()
    for (const next of readers) await next()
    await ask()
    expect(balancer.accepted()).toBe(2)
  })

  it('reads a response that arrives in one piece, as Go sends it', async () => {
    const { ask, script } = await startTestServer()
    script.push(({ stream }) => {
      stream.respond()
      stream.end('whole')
    })
    expect(await ask({ method: 'DELETE' })).toBe('whole')
  })

  it.each(['NGHTTP2_NO_ERROR', 'NGHTTP2_CANCEL'])('fails a request that is reset with %s', async (code) => {
    const { ask, script } = await startTestServer()
    script.push(({ stream }) => stream.close(constants[code]))
    await expect(ask({ method: 'DELETE' })).rejects.toThrow('was closed')
  })

  it('is not dialed in a loop if the server allows no stream', async () => {
    const { watch, balancer } = await startTestServer({ settings: { maxConcurrentStreams: 0 } })
    await expect(watch()).rejects.toThrow('takes no request')
    expect(balancer.accepted()).toBe(1)
  })

  it('keeps its watches after a GOAWAY, while new requests take a new one', async () => {
    const { ask, watch, watches, sessions, balancer } = await startTestServer()
    const next = await watch()
    sessions[0].goaway()
    // It crosses the GOAWAY.
    expect(await ask({ method: 'POST', body: {} })).toBe('2.0')
    await ask()
    expect(balancer.accepted()).toBe(2)
    watches[0].end(added('a'))
    expect([await next(), await next()]).toEqual(['a', undefined])
    await until(() => balancer.sockets.size === 1)
  })

  it('fails its watches at a GOAWAY with an error', async () => {
    const { ask, watch, sessions } = await startTestServer()
    const next = await watch()
    sessions[0].goaway(constants.NGHTTP2_INTERNAL_ERROR)
    await expect(next()).rejects.toMatchObject(lost)
    expect(await ask()).toBe('2.0')
  })

  it.each([
    [3, '2.0'],
    [4, 'INF_CONNECT'],
  ])('sends a write again that was refused %i times: %s', async (times, expected) => {
    const { ask, script } = await startTestServer()
    script.push(...Array(times).fill(({ stream }) => stream.close(constants.NGHTTP2_REFUSED_STREAM)))
    expect(await ask({ method: 'POST', body: {} }).catch(({ code }) => code)).toBe(expected)
  })

  it.each([
    ['', 'ping'],
    [' after a GOAWAY', 'remoteSettings'],
  ])('is kept busy%s, and given up after 50 s of silence', async (goaway, event) => {
    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] })
    const { watch, watches, sessions, links, ask } = await startTestServer()
    const next = await watch()
    const deliver = async () => {
      watches[0].write(added('a'))
      expect(await next()).toBe('a')
    }
    if (goaway) sessions[0].goaway()
    await deliver()
    for (let round = 0; round < 3; round++) {
      vi.advanceTimersByTime(25_000)
      await once(sessions[0], event)
      vi.advanceTimersByTime(10_000)
      await deliver()
    }
    links[0].upstream.unpipe()
    vi.advanceTimersByTime(50_000)
    await expect(next()).rejects.toThrow('did not answer an HTTP/2 ping')
    expect(await ask()).toBe('2.0')
  })

  it.each([
    [999, 1],
    [1000, 2],
  ])('on which a request hung for %i ms makes %i in all, and keeps its watch', async (waitedMs, connections) => {
    vi.useFakeTimers({ toFake: ['performance'] })
    const { ask, watch, watches, script, balancer } = await startTestServer()
    const next = await watch()
    const stop = new AbortController()
    vi.advanceTimersByTime(5000)
    script.push(() => {
      vi.advanceTimersByTime(waitedMs)
      stop.abort()
    })
    await expect(ask({ signal: stop.signal })).rejects.toMatchObject(lost)
    await ask()
    watches[0].write(added('a'))
    expect([balancer.accepted(), await next()]).toEqual([connections, 'a'])
  })

  it('is still opened for the others when one request gives up', async () => {
    const { ask, balancer } = await startTestServer()
    const stop = new AbortController()
    const results = Promise.allSettled([ask({ signal: stop.signal }), ask()])
    await new Promise(setImmediate)
    stop.abort()
    expect((await results).map(({ status }) => status)).toEqual(['rejected', 'fulfilled'])
    expect(balancer.accepted()).toBe(1)
  })
})

describe.each(['its signal', 'close()'])('%s ends the wait', (how) => {
  async function cancel({ ask, cluster }, isWaiting) {
    const stop = new AbortController()
    const result = ask({ signal: stop.signal, timeoutMs: 1e9 }).catch(({ code }) => code)
    await until(isWaiting)
    await (how === 'close()' ? cluster.close() : stop.abort())
    return result
  }
  const stoppedClock = () => ({ nowMs: () => 0, sleep: vi.fn(() => new Promise(hang)) })

  it.each(['a handshake', 'http', 'socks5'])('for %s', async (scheme) => {
    const silent = await listen(
      createServer((socket) => socket.resume()),
      'https',
    )
    onTestFinished(silent.close)
    const proxied = { server: 'https://api.invalid', env: { HTTPS_PROXY: `${scheme}://127.0.0.1:${silent.port}` } }
    const server = await startTestServer(scheme === 'a handshake' ? { server: silent.url } : proxied)
    expect(await cancel(server, () => [...silent.sockets][0]?.bytesRead)).toBe('INF_CONNECT')
    await until(() => silent.sockets.size === 0)
  })

  it('for a response', async () => {
    const server = await startTestServer()
    await server.ask()
    server.script.push(hang)
    expect(await cancel(server, () => server.requests.length === 2)).toBe('INF_CONNECT')
  })

  it('after a 429', async () => {
    const clock = stoppedClock()
    const server = await startTestServer({ clock })
    server.script.push(status(429, { 'retry-after': 600 }))
    expect(await cancel(server, () => clock.sleep.mock.calls.length)).toBe('INF_THROTTLED')
    expect(clock.sleep.mock.calls).toMatchObject([[600_000, { aborted: true }]])
  })

  it('for the rate limit', async () => {
    const clock = stoppedClock()
    const server = await startTestServer({ clock, qps: 1, burst: 1 })
    await server.ask()
    expect(await cancel(server, () => clock.sleep.mock.calls.length)).toBe('INF_CONNECT')
  })
})

describe('a request', () => {
  it('is not sent if it was aborted, or if its path is not escaped', async () => {
    const { ask, requests } = await startTestServer()
    await expect(ask({ signal: AbortSignal.abort() })).rejects.toMatchObject(lost)
    await expect(ask({ path: '/a b' })).rejects.toThrow('not escaped')
    expect(requests).toEqual([])
  })

  it.each([
    [undefined, 'kubewire-informer'],
    ['operator/1', 'operator/1'],
  ])('with the userAgent %s is from %s', async (userAgent, expected) => {
    const { ask, requests } = await startTestServer({ userAgent })
    await ask({ method: 'PUT', body: 'ä', query: { dryRun: 'All' } })
    const headers = { ...json, 'user-agent': expected, accept: 'application/json', 'content-length': '4' }
    expect(requests).toMatchObject([{ url: '/version?dryRun=All', headers }])
  })

  it('reports each warning once, and remembers a bounded number', async () => {
    const warnings = []
    const { ask, script } = await startTestServer({ onWarning: (text) => warnings.push(text) })
    const warn = (warning) => script.push(status(200, { warning })) && ask()
    await warn(['299 - "v1 is \\"old\\", use v2"', '110 - "stale"', '299 agent "b"'])
    await warn(['299 - "b"'])
    expect(warnings).toEqual(['v1 is "old", use v2', 'b'])
    await warn([...Array(100).keys(), 'b'].map((text) => `299 - "${text}"`).join())
    expect(warnings.at(-1)).toBe('b')
  })

  it.each([
    [
      'a Status',
      status(409, json, '{"reason":"AlreadyExists"}'),
      { code: 'INF_CONFLICT', step: 'request', status: { reason: 'AlreadyExists' } },
    ],
    ['half a Status', status(404, json, '{"rea'), { code: 'INF_NOT_FOUND' }],
    ['text', status(502, {}, ' no backend\n'), { message: 'GET /version: 502 no backend' }],
    [
      'an error without end',
      (response) => response.writeHead(500).write('x'.repeat(70_000)),
      { status: { message: 'x'.repeat(200) } },
    ],
    ['broken JSON', status(200, json, '{'), { code: 'INF_REQUEST' }],
    ['a redirect without a target', status(307), { status: { code: 307 } }],
  ])('that is answered with %s fails', async (_name, answer, error) => {
    const { ask, script } = await startTestServer()
    script.push(answer)
    await expect(ask({ query: { a: 1 } })).rejects.toMatchObject(error)
  })

  it.each([
    ['GET', 302, 10, '/next?a=1'],
    ['GET', 301, 11, 301],
    ['DELETE', 308, 1, '/next?a=1'],
    ['DELETE', 302, 1, 302],
  ])('%s that is redirected with %i, %i times, ends with %s', async (method, code, times, expected) => {
    const { ask, script, requests } = await startTestServer()
    script.push(...Array(times).fill(status(code, { location: '/next?a=1' })))
    expect(
      await ask({ method }).then(
        () => requests.at(-1).url,
        (error) => error.status.code,
      ),
    ).toBe(expected)
  })
})
