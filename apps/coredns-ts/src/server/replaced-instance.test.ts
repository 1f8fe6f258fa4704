// Tests that a reload lets the garbage collector free the previous configuration.

import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { Agent, createServer, get } from 'node:http'
import { connect } from 'node:net'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { queryOf, rrType } from '@kubewire/dns-core'
import { encodeQuery } from '@kubewire/dns-core/internal'
import { describe, expect, it, onTestFinished } from 'vitest'
import { createDaemonLog } from '../process/daemon-log.ts'
import { serve } from '../serve.ts'

setFlagsFromString('--expose-gc')
const collect = runInNewContext('gc')

// Use ports below the ephemeral range, so that no other test is assigned one while it is closed.
const [port, http, added] = [0, 1, 2].map((at) => 9000 + (process.pid % 300) * 3 + at)
const block = (key, lines) => `${key} {\nbind 127.0.0.1\ncache\n${lines}\n}\n`
const query = Buffer.from(encodeQuery(queryOf('a.test.', rrType.A)))

/** Serves empty lists, and watches that stay quiet. */
async function startApiServer() {
  const server = createServer((request, response) => {
    response.setHeader('content-type', 'application/json')
    if (request.url.includes('watch=')) response.flushHeaders()
    else response.end(JSON.stringify({ metadata: { resourceVersion: '1' }, items: [] }))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => server.close().closeAllConnections())
  return `http://127.0.0.1:${server.address().port}`
}

function connectOverTcp(to) {
  const socket = connect(to, '127.0.0.1')
  onTestFinished(() => void socket.destroy())
  return () => socket.write(Buffer.from([0, query.length, ...query])) && once(socket, 'data')
}

function connectOverHttp(to) {
  const agent = new Agent({ keepAlive: true })
  onTestFinished(() => agent.destroy())
  const url = `http://127.0.0.1:${to}/dns-query?dns=${query.toString('base64url')}`
  return () => once(get(url, { agent }), 'response').then(([response]) => once(response.resume(), 'end'))
}

describe.each(['auto', 'dgram'])('with the backend %s', (udpBackendName) => {
  async function start(text) {
    const conf = { text, fileName: 'Corefile' }
    const log = createDaemonLog(false, () => {})
    const serving = await serve({ conf, defaultPort: port, extensionPath: '', udpBackendName, workerCount: 1, log })
    onTestFinished(serving.shutDown)
    const replaced = []
    const rememberPlugins = () => {
      for (const { name, plugin } of serving.server().blocks.flatMap(({ plugins }) => plugins))
        replaced.push({ name, plugin: new WeakRef(plugin) })
    }
    const reload = async (next = conf.text) => {
      rememberPlugins()
      conf.text = next
      expect(await serving.reload()).toBe(true)
    }
    const retainedPlugins = () => {
      collect()
      return replaced.filter(({ plugin }) => plugin.deref() !== undefined).map(({ name }) => name)
    }
    return { reload, expectFreed: () => expect.poll(retainedPlugins, { timeout: 8000 }).toEqual([]) }
  }

  it('frees the plugins of the first and later configurations, also on a port that a reload opened', async () => {
    const cluster = `kubernetes cluster.local {\nendpoint ${await startApiServer()}\n}\nk8s_gateway example.org\nlog\nloop\nloadbalance`
    const endpoints = ['ready', 'health', 'prometheus'].map((name) => `${name} 127.0.0.1:${http}`).join('\n')
    const text =
      block('.', `errors\nreload\n${endpoints}\n${cluster}\nwhoami`) +
      block('stub.test', `forward . 127.0.0.1:${added}`)
    const { reload, expectFreed } = await start(text)
    const resolver = new Resolver()
    resolver.setServers([`127.0.0.1:${port}`])
    const names = ['a.test', 'a.test', 'a.test', 'a.stub.test', 'a.shop.svc.cluster.local', 'a.example.org']
    for (let round = 0; round < 2; round++) {
      for (const name of names) await resolver.resolve4(name).catch(() => {})
      await reload(text + block(`.:${added}`, 'whoami'))
    }
    await expectFreed()
  })

  it.each([
    ['dns', connectOverTcp],
    ['https', connectOverHttp],
  ])('frees the plugins although a %s:// connection stays in use', async (scheme, open) => {
    const { reload, expectFreed } = await start(block(`${scheme}://.:${port}`, 'whoami\ntimeouts {\nidle 1m\n}'))
    const ask = open(port)
    await ask()
    await reload()
    await reload()
    await ask()
    await expectFreed()
  })
})
