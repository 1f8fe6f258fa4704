// Tests the server on loopback through its life cycle: startup, a failed reload, a corrected reload and shutdown.

import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { createServer, get as httpGet } from 'node:http'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { definePlugin, pluginKit, queryOf, rrType } from '@kubewire/dns-core'
import { encodeQuery } from '@kubewire/dns-core/internal'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { createDaemonLog } from './process/daemon-log.ts'
import { serve } from './serve.ts'

// Use ports below the ephemeral range, so that no other test is assigned one while it is closed.
const [port, http, added, health] = [0, 1, 2, 3].map((at) => 12_000 + (process.pid % 500) * 4 + at)
const block = (key, lines) => `${key} {\nbind 127.0.0.1\n${lines}\n}\n`
const hosts = (last) => `hosts /dev/null {\n192.0.2.${last} a.test\n}`
const until = (condition) => vi.waitUntil(condition, { timeout: 60_000, interval: 2 })

function resolve(port) {
  const resolver = new Resolver()
  resolver.setServers([`127.0.0.1:${port}`])
  return resolver.resolve4('a.test').then(String, ({ code }) => code)
}

function status(port, path) {
  const request = httpGet({ host: '127.0.0.1', port, path, agent: false })
  return once(request, 'response').then(
    ([response]) => response.resume().statusCode,
    ({ code }) => code,
  )
}

/** Occupies a port with a server that never responds, and returns the port. */
async function silentPort() {
  const server = createServer(() => {})
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => server.close().closeAllConnections())
  return server.address().port
}
const unsynced = (port) => `kubernetes cluster.local {\nendpoint http://127.0.0.1:${port}\nstartup_timeout 1ms\n}`

describe.each(['auto', 'dgram'])('with the backend %s', (udpBackendName) => {
  async function start(lines, plugins = []) {
    const own = (more) => block('.', `ready 127.0.0.1:${http}\n${more.replace('HTTP', `127.0.0.1:${http}`)}`)
    const conf = { text: own(lines), fileName: 'Corefile' }
    const log = createDaemonLog(false, () => {})
    const serving = await serve({
      conf,
      defaultPort: port,
      extensionPath: '',
      udpBackendName,
      workerCount: 1,
      log,
      plugins,
    })
    onTestFinished(serving.shutDown)
    const reload = (text) => Object.assign(conf, { text }) && serving.reload()
    return { conf, own, reload, shutDown: serving.shutDown }
  }

  it.each([
    ['an unknown directive', () => block('b.test', 'nonsense')],
    ['a DNS port that is in use', (taken) => block(`.:${taken}`, 'whoami')],
    ['an HTTP port that is in use', (taken) => block('b.test', `prometheus 127.0.0.1:${taken}`)],
    ['an unknown interface', () => 'b.test {\nbind nowhere0\n}'],
    ['a missing certificate', () => block('b.test', 'tls /none /none')],
    ['a missing CA file for an upstream', () => block('b.test', 'forward . tls://127.0.0.1:1 {\ntls /none\n}')],
    ['a plugin that cannot start', () => block('b.test', 'autopath /none')],
    ['an unresponsive API server', (taken) => block('cluster.local', unsynced(taken))],
  ])('keeps the old configuration after a reload with %s, and loads the corrected one', async (_name, broken) => {
    const { own, reload } = await start(hosts(1))
    const taken = await silentPort()
    const next = own(`${hosts(2)}\nhealth 127.0.0.1:${health}`) + block(`.:${added}`, hosts(3))
    const served = () => Promise.all([resolve(port), resolve(added), status(http, '/ready'), status(health, '/health')])
    const before = ['192.0.2.1', 'ECONNREFUSED', 200, 'ECONNREFUSED']
    expect([await reload(next + broken(taken)), await served()]).toEqual([false, before])
    expect([await reload(next), await served()]).toEqual([true, ['192.0.2.2', '192.0.2.3', 200, 200]])
    expect([await reload(own(hosts(1))), await served()]).toEqual([true, before])
  })

  it('applies a reload that names a new, unreadable hosts file, as CoreDNS does', async () => {
    const { own, reload } = await start(hosts(1))
    // Not even root can read a directory as a file.
    expect([await reload(own(hosts(2).replace('/dev/null', tmpdir()))), await resolve(port)]).toEqual([
      true,
      '192.0.2.2',
    ])
  })

  it('keeps polling the Corefile after both failed and successful reloads', async () => {
    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] })
    onTestFinished(() => void vi.useRealTimers())
    const { conf, own, reload } = await start(`reload\n${hosts(1)}`)
    expect(await reload(own('nonsense'))).toBe(false)
    for (const last of [2, 3]) {
      conf.text = own(`reload\n${hosts(last)}`)
      await until(async () => vi.advanceTimersByTime(60_000) && (await resolve(port)) === `192.0.2.${last}`)
    }
  })

  it('keeps a TCP connection open across a reload, but closes it when the listener switches to TLS', async () => {
    const { own, reload } = await start(hosts(1))
    const socket = connect(port, '127.0.0.1')
    const query = encodeQuery(queryOf('a.test.', rrType.A))
    const lastByte = async () => {
      socket.write(Buffer.from([0, query.length, ...query]))
      return (await once(socket, 'data'))[0].at(-1)
    }
    expect([await lastByte(), await reload(own(hosts(2))), await lastByte()]).toEqual([1, true, 2])
    const closed = once(socket, 'close').catch(() => {})
    await reload(block(`tls://.:${port}`, hosts(3)))
    expect(await Promise.race([lastByte().catch(() => 'closed'), closed.then(() => 'closed')])).toBe('closed')
  })

  it('is healthy but not ready without the API server, and returns 404 for paths that are not configured', async () => {
    const { own, reload } = await start(`health HTTP\n${unsynced(await silentPort())}`)
    const statuses = () => Promise.all(['/health', '/ready', '/metrics'].map((path) => status(http, path)))
    expect(await statuses()).toEqual([200, 503, 404])
    await reload(own('prometheus HTTP'))
    expect(await statuses()).toEqual([404, 200, 200])
  })

  it('is not ready during shutdown, and answers a query in flight before it closes', async () => {
    const waiting = []
    const slow = definePlugin({
      name: 'slow',
      create: () => ({ handle: () => new Promise((done) => waiting.push(done)) }),
    })
    const { shutDown } = await start(`slow\n${hosts(1)}`, [slow])
    const answer = resolve(port)
    await until(() => waiting.length)
    const ended = shutDown()
    expect(await status(http, '/ready')).toBe(503)
    for (const done of waiting) done(pluginKit.next)
    expect(await answer).toBe('192.0.2.1')
    await ended
    expect([await resolve(port), await status(http, '/ready')]).toEqual(['ECONNREFUSED', 'ECONNREFUSED'])
  })

  it('keeps answering queries during the lameduck period', async () => {
    const { shutDown } = await start(`health HTTP {\nlameduck 30ms\n}\n${hosts(1)}`)
    vi.useFakeTimers({ toFake: ['setTimeout'] })
    const ended = shutDown()
    await vi.advanceTimersByTimeAsync(29)
    const answer = await resolve(port)
    vi.advanceTimersByTime(1).useRealTimers()
    await ended
    expect(answer).toBe('192.0.2.1')
  })
})

it("offers all of a worker's cache memory to each cache plugin", async () => {
  const limit = vi.spyOn(process, 'constrainedMemory').mockReturnValue(4e7)
  onTestFinished(() => limit.mockRestore())
  const create = vi.fn(() => ({}))
  const plugins = [{ ...definePlugin({ name: 'own', create }), create }]
  const conf = { text: block('a.test', 'cache\nown') + block('b.test', 'cache'), fileName: 'Corefile' }
  const log = createDaemonLog(false, () => {})
  const serving = await serve({
    conf,
    defaultPort: port,
    extensionPath: '',
    udpBackendName: 'dgram',
    workerCount: 2,
    log,
    plugins,
  })
  onTestFinished(serving.shutDown)
  expect(create.mock.lastCall[1].cacheBytes).toBe(2e6)
})
