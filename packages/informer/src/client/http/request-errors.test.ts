// Tests which errors of the client say that the same call may succeed later.

import { once } from 'node:events'
import { createServer } from 'node:http'
import { expect, it, onTestFinished } from 'vitest'
import { runAsLeader } from '../../leader-election/leadership.ts'
import { connectCluster } from '../connect.ts'
import { connectInCluster } from '../in-cluster.ts'

/** The path says what the server does. `onRequest` is called for each request that arrives. */
async function connect(onRequest = () => {}) {
  const server = createServer(({ url, socket }, response) => {
    if (url === '/reset') socket.destroy()
    else if (url === '/stalled-body') response.writeHead(200, { 'content-type': 'application/json' }).write('{')
    else if (url === '/throttled') response.writeHead(429, { 'retry-after': '60' }).end()
    else if (url !== '/silent') response.writeHead(Number(url.slice(1))).end()
    onRequest()
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const cluster = await connectCluster({ text: '{}', server: `http://127.0.0.1:${server.address().port}` })
  onTestFinished(async () => {
    await cluster.close()
    server.close().closeAllConnections()
  })
  return cluster
}

const errorOf = (call) => call.then(expect.unreachable, (error) => error)

it.each([
  [false, { method: 'DELETE', path: '/api/v1/namespaces/shop/pods/' }],
  [false, { method: 'GET', path: '/a b' }],
  [false, { method: 'G T', path: '/500' }],
  [false, { method: 'PUT', path: '/500', body: {}, contentType: 'a\nb' }],
  [false, { method: 'GET', path: '/500', signal: AbortSignal.abort() }],
  [false, { method: 'GET', path: '/400' }],
  [true, { method: 'GET', path: '/429' }],
  [true, { method: 'GET', path: '/500' }],
  [true, { method: 'PUT', path: '/reset', body: {} }],
  [true, { method: 'GET', path: '/silent', timeoutMs: 1 }],
])('isRetryable is %s for %j', async (isRetryable, request) => {
  expect(await errorOf((await connect()).request(request))).toMatchObject({ name: 'WatchError', isRetryable })
})

it.each(['/silent', '/stalled-body', '/throttled'])(
  'after an abort of %s, only a timeout is retryable',
  async (path) => {
    const abortedWith = async (reason) => {
      const controller = new AbortController()
      const cluster = await connect(() => setImmediate(() => controller.abort(reason)))
      return (await errorOf(cluster.request({ method: 'GET', path, signal: controller.signal }))).isRetryable
    }
    const reasons = [undefined, null, 'shutdown', new DOMException('late', 'TimeoutError')]
    expect(await Promise.all(reasons.map(abortedWith))).toEqual([false, false, false, true])
  },
)

it.each([
  [{ timeoutMs: 1 }, 'GET /silent: the request timed out'],
  [{ signal: AbortSignal.abort() }, 'GET /silent: the request was aborted'],
])('with %j, says "%s"', async (option, message) => {
  const error = await errorOf((await connect()).request({ method: 'GET', path: '/silent', ...option }))
  expect(error.message).toBe(message)
})

it('says that the object of a lost POST may exist', async () => {
  const cluster = await connect()
  const lost = (method) => errorOf(cluster.request({ method, path: '/reset', body: {} }))
  expect(await lost('POST')).toMatchObject({ isRetryable: true, message: expect.stringContaining('may exist') })
  expect((await lost('PUT')).message).not.toContain('may exist')
})

it.each([
  ['a context that does not exist', () => connectCluster({ text: '{}', context: 'staging' })],
  ['a kubeconfig that is not YAML', () => connectCluster({ text: '{' })],
  ['a KubeConfig without a cluster', () => connectCluster({ applyToHTTPSOptions() {}, getCurrentCluster: () => null })],
  ['a process outside a Pod', () => connectInCluster({ env: {} })],
])('is not retryable for %s', async (_, call) => {
  expect(await errorOf(call())).toMatchObject({ code: 'INF_CONNECT', isRetryable: false })
})

it('is not retryable for a Lease without a namespace', async () => {
  const stop = new AbortController()
  const lease = { name: 'l', namespace: '', identity: 'a', signal: stop.signal, onError: (error) => stop.abort(error) }
  await runAsLeader(await connect(), lease, async () => {})
  expect(stop.signal.reason).toMatchObject({ code: 'INF_REQUEST', isRetryable: false })
})

it.each([
  [true, { method: 'PATCH', path: '/415' }],
  [false, { method: 'PATCH', path: '/415', contentType: 'text/plain' }],
  [false, { method: 'PATCH', path: '/400' }],
  [false, { method: 'PUT', path: '/415' }],
])('names the option contentType (%s) for %j', async (isNamed, request) => {
  const { message, isRetryable } = await errorOf((await connect()).request({ ...request, body: {} }))
  expect([message.includes('contentType'), isRetryable]).toEqual([isNamed, false])
})
