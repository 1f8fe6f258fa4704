// Credentials over time: rotation, expiry, and plugins that take long.

import { readFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { KubeConfig } from '@kubernetes/client-node/dist/config.js'
import { connectCluster } from '@kubewire/informer/connect'
import { connectInCluster, inClusterNamespace } from '@kubewire/informer/in-cluster'
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { keyPair } from '../../harness/cluster-pki.ts'
import { startTestServer, testFiles, until } from './test-server.ts'

afterEach(() => vi.useRealTimers())

const get = { method: 'GET', path: '/version' }
const unauthorized = (response) => response.writeHead(401).end()
const tokensOf = (requests) => requests.map(({ headers }) => headers.authorization?.replace('Bearer ', ''))
const shell = (script, ...args) => ({ user: { exec: { command: 'sh', args: ['-c', script, ...args] } } })
const printToken = (more = '') => `echo '{"status":{"token":"'$$'"${more}}}'`

function isRunning(pid) {
  try {
    return process.kill(pid, 0)
  } catch {
    return false
  }
}

describe('a service account', () => {
  async function startPod(authority = 'ca') {
    const server = await startTestServer()
    const file = testFiles()
    file('token', 'first\n')
    const directory = dirname(file('ca.crt', keyPair(authority).cert))
    const env = { KUBERNETES_SERVICE_HOST: '127.0.0.1', KUBERNETES_SERVICE_PORT: String(server.balancer.port) }
    const cluster = await connectInCluster({ directory, env })
    onTestFinished(() => cluster.close())
    return { ...server, file, directory, env, ask: () => cluster.request(get) }
  }

  it('reads its token again after a minute or a 401, and keeps it while the file is empty', async () => {
    vi.useFakeTimers({ toFake: ['performance'] })
    const { ask, file, script, requests, balancer } = await startPod()
    for (const [afterMs, token] of [
      [1000, 'first'],
      [59_999, 'second'],
      [1, 'second'],
      [60_000, ''],
      [0, 'third'],
    ]) {
      vi.advanceTimersByTime(afterMs)
      file('token', token)
      await ask()
    }
    file('token', 'fourth')
    script.push(unauthorized)
    await ask()
    expect(tokensOf(requests)).toEqual(['first', 'first', 'second', 'second', 'third', 'third', 'fourth'])
    expect([balancer.accepted(), requests[0].headers['accept-encoding']]).toEqual([1, 'gzip'])
  })

  it('reads the CA again after a failed handshake', async () => {
    const { ask, file } = await startPod('sibling')
    await expect(ask()).rejects.toMatchObject({ code: 'INF_TLS' })
    file('ca.crt', keyPair('ca').cert)
    expect(await ask()).toBe('2.0')
  })

  it('is used only in a Pod, and not in place of a text', async () => {
    const { directory, env, file } = await startPod()
    const refused = { code: 'INF_CONNECT', step: 'connect' }
    for (const name of Object.keys(env))
      await expect(connectInCluster({ directory, env: { ...env, [name]: '' } })).rejects.toMatchObject(refused)
    await expect(connectInCluster({ directory: `${directory}/none`, env })).rejects.toThrow('ENOENT')
    await expect(connectCluster({ directory, env, text: '' })).rejects.toMatchObject(refused)
    await expect(connectCluster({ directory, env: { HOME: directory } })).rejects.toThrow('no kubeconfig found')
    expect(await inClusterNamespace({ directory })).toBeUndefined()
    file('namespace', 'shop\n')
    expect(await inClusterNamespace({ directory })).toBe('shop')
  })

  it('is used if the home directory cannot be entered', async () => {
    const { directory, env } = await startPod()
    await expect(connectCluster({ directory, env: { ...env, HOME: '/dev/null' } })).resolves.toHaveProperty('source')
  })
})

describe('a credential plugin', () => {
  it('outlives a request that gives up, and ends with close()', async () => {
    const path = testFiles()('pid', '')
    const { ask, cluster } = await startTestServer(shell('echo $$ >> "$0"; exec sleep 200', path))
    const pid = () => Number(readFileSync(path, 'utf8'))
    await expect(ask({ timeoutMs: 1 })).rejects.toThrow('timed out')
    const waiting = expect(ask()).rejects.toHaveProperty('code')
    await until(pid)
    expect(isRunning(pid())).toBe(true)
    await Promise.all([cluster.close(), waiting])
    await until(() => !isRunning(pid()))
  })

  it('may leave an agent running', async () => {
    const path = testFiles()('pid', '')
    const { ask } = await startTestServer(shell(`sleep 200 > /dev/null & echo $! > "$0"; ${printToken()}`, path))
    const result = await ask().catch((error) => error)
    const agent = Number(readFileSync(path, 'utf8'))
    expect(agent).toBeGreaterThan(1)
    process.kill(agent)
    expect(result).toBe('2.0')
  })

  it('is ended when it prints too much', async () => {
    const { ask } = await startTestServer(shell('exec head -c 2000000 /dev/zero 2> /dev/null'))
    await expect(ask()).rejects.toMatchObject({
      code: 'INF_UNAUTHORIZED',
      message: expect.stringContaining('too long'),
    })
  })

  it('runs again ten seconds before its token expires', async () => {
    vi.useFakeTimers({ toFake: ['Date'] })
    const { ask, requests } = await startTestServer(shell(printToken(',"expirationTimestamp":"2099-01-01T00:01:00Z"')))
    for (const second of ['00', '49', '50']) {
      vi.setSystemTime(`2099-01-01T00:00:${second}Z`)
      await ask()
    }
    expect(tokensOf(requests).map((token, _at, [first]) => token === first)).toEqual([true, true, false])
  })
})

describe('a KubeConfig', () => {
  async function connect(options, change = () => {}) {
    const server = await startTestServer(options)
    const config = new KubeConfig()
    config.loadFromString(server.text)
    change(config)
    const cluster = await connectCluster(config)
    onTestFinished(() => cluster.close())
    return { ...server, config, ask: () => cluster.request(get) }
  }

  it("does not send another context's token after the caller has selected that", async () => {
    const { ask, config, requests } = await connect({ user: { token: 'staging' } })
    config.addUser({ name: 'other', token: 'production' })
    config.addContext({ name: 'other', cluster: 'c', user: 'other' })
    config.setCurrentContext('other')
    await ask()
    config.getUser('u').token = 'renewed'
    await ask()
    expect(tokensOf(requests)).toEqual(['staging', 'renewed'])
  })

  it('connects to the named context, and stays on its current one', async () => {
    const { config, requests } = await connect({ user: { token: 'staging' } })
    const current = config.getCurrentContext()
    config.addUser({ name: 'other', token: 'production' })
    config.addContext({ name: 'other', cluster: 'c', user: 'other' })
    const cluster = await connectCluster({ kubeConfig: config, context: 'other' })
    onTestFinished(() => cluster.close())
    await cluster.request(get)
    expect([tokensOf(requests), config.getCurrentContext()]).toEqual([['production'], current])
  })

  it.each([
    ['a frozen KubeConfig', (config) => Object.freeze(config)],
    ['an object without getCurrentContext', (config) => Object.assign(config, { getCurrentContext: undefined })],
  ])('connects to the named context of %s without switching it', async (_, adapt) => {
    const { config, requests } = await connect({ user: { token: 'staging' } })
    const current = config.currentContext
    config.addUser({ name: 'other', token: 'production' })
    config.addContext({ name: 'other', cluster: 'c', user: 'other' })
    const kubeConfig = adapt(config)
    await expect(connectCluster({ kubeConfig, context: 'absent' })).rejects.toMatchObject({ code: 'INF_CONNECT' })
    for (const options of [{ kubeConfig, context: 'other' }, { kubeConfig }]) {
      const cluster = await connectCluster(options)
      onTestFinished(() => cluster.close())
      await cluster.request(get)
    }
    expect([tokensOf(requests), config.currentContext]).toEqual([['production', 'staging'], current])
  })

  it("connects to the named context of the caller's own class with private fields", async () => {
    const { config, requests } = await connect({ user: { token: 'staging' } })
    config.addUser({ name: 'other', token: 'production' })
    config.addContext({ name: 'other', cluster: 'c', user: 'other' })
    class Wrapper {
      #config = config
      setCurrentContext(name) {
        this.#config.setCurrentContext(name)
      }
      getCurrentCluster() {
        return this.#config.getCurrentCluster()
      }
      applyToHTTPSOptions(options) {
        return this.#config.applyToHTTPSOptions(options)
      }
    }
    const cluster = await connectCluster({ kubeConfig: new Wrapper(), context: 'other' })
    onTestFinished(() => cluster.close())
    await cluster.request(get)
    expect(tokensOf(requests)).toEqual(['production'])
  })

  it('stays on its current context when the named one does not exist', async () => {
    const { config } = await connect({})
    const current = config.getCurrentContext()
    await expect(connectCluster({ kubeConfig: config, context: 'absent' })).rejects.toMatchObject({
      code: 'INF_CONNECT',
    })
    expect(config.getCurrentContext()).toBe(current)
  })

  it('keeps its own authenticators', async () => {
    const applyAuthentication = (_user, { headers }) => Object.assign(headers, { Authorization: 'Bearer mine' })
    const { ask, requests } = await connect({}, (config) =>
      config.addAuthenticator({ isAuthProvider: () => true, applyAuthentication }),
    )
    await ask()
    expect(tokensOf(requests)).toEqual(['mine'])
  })

  describe('with an auth provider', () => {
    const { cert, key } = keyPair('alice')
    const withProvider = (applyAuthentication, more = {}) =>
      connect({}, (config) => {
        config.users = [{ name: config.getCurrentUser().name, authProvider: { name: 'own' }, ...more }]
        if (applyAuthentication) config.addAuthenticator({ isAuthProvider: () => true, applyAuthentication })
      })

    it.each([
      ['that client-node lacks', undefined, {}],
      ['that gives nothing', () => {}, {}],
      ['that gives nothing beside a certificate', () => {}, { certData: btoa(cert), keyData: btoa(key) }],
    ])('%s sends no request', async (_name, applyAuthentication, more) => {
      const { ask, requests } = await withProvider(applyAuthentication, more)
      await expect(ask()).rejects.toThrow('auth provider "own" of the KubeConfig gave no token')
      expect(requests).toEqual([])
    })

    it.each([
      ['a token', (_user, { headers }) => Object.assign(headers, { Authorization: 'Bearer mine' }), 'mine'],
      ['a lower-case header', (_user, { headers }) => Object.assign(headers, { authorization: 'Bearer mine' }), 'mine'],
      ['a certificate', (_user, options) => Object.assign(options, { cert, key }), undefined],
    ])('that gives %s sends the request', async (_name, applyAuthentication, token) => {
      const { ask, requests } = await withProvider(applyAuthentication)
      await ask()
      expect(tokensOf(requests)).toEqual([token])
    })
  })

  it('trusts the CA without a user', async () => {
    const { ask } = await connect({}, (config) => config.users.pop())
    expect(await ask()).toBe('2.0')
  })

  it('runs its plugin again after a 401, on the same connection', async () => {
    const { ask, script, requests, balancer } = await connect(shell(printToken()))
    await ask()
    script.push(unauthorized)
    await ask()
    expect([new Set(tokensOf(requests)).size, balancer.accepted()]).toEqual([2, 1])
  })
})
