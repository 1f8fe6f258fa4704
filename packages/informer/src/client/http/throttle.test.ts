import { once } from 'node:events'
import { createServer } from 'node:http'
import { expect, it, onTestFinished } from 'vitest'
import { errorOfStatus } from '../../api/watch-error.ts'
import { runAsLeader } from '../../leader-election/leadership.ts'
import { fakeClock } from '../../testing/fake-clock.ts'
import { connectKubeconfig } from '../connect-kubeconfig.ts'
import { withRateLimit, withRetries } from './throttle.ts'

function bench(status, failures = 0) {
  let nowMs = 0
  const sentAt = []
  const clock = {
    nowMs: () => nowMs,
    sleep: async (ms) => {
      nowMs += ms
    },
  }
  const send = async () => {
    if (sentAt.push(nowMs) <= failures) throw errorOfStatus(status, 'request', 'GET /')
    return 'ok'
  }
  return { sentAt, clock, client: { send, delay: (_request, ms) => clock.sleep(ms) } }
}
const { signal } = new AbortController()

it('delays requests beyond the burst, except watches', async () => {
  const { sentAt, clock, client } = bench()
  const limited = withRateLimit(client, { qps: 5, burst: 2 }, clock)
  for (const step of ['list', 'request', 'watch', 'list', 'request']) await limited.send({ step, signal })
  expect(sentAt).toEqual([0, 0, 0, 200, 400])
})

it.each([
  [{ code: 429, retryAfterSeconds: 2 }, 1, 'ok', 2000],
  [{ code: 503, retryAfterSeconds: 1 }, 10, 'ok', 10_000],
  [{ code: 429, retryAfterSeconds: 1 }, 11, 429, 10_000],
  [{ code: 500 }, 1, 500, 0],
  [{ code: 409, retryAfterSeconds: 1 }, 1, 409, 0],
])('a request that fails with %j %i times ends with %s after %i ms', async (status, failures, result, lastMs) => {
  const { sentAt, client } = bench(status, failures)
  expect(
    await withRetries(client)
      .send({ signal })
      .catch((error) => error.status.code),
  ).toBe(result)
  expect(sentAt.at(-1)).toBe(lastMs)
})

it("sends an election's requests while the program's own wait for qps", async () => {
  const methods = []
  const server = createServer((request, response) => {
    methods.push(request.method)
    response.setHeader('content-type', 'application/json').end('{"spec":{"holderIdentity":"one"}}')
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => server.close().closeAllConnections())
  const cluster = await connectKubeconfig({
    text: '',
    server: `http://127.0.0.1:${server.address().port}`,
    qps: 0.001,
    burst: 1,
  })
  const own = { method: 'DELETE', path: '/apis/coordination.k8s.io/v1/namespaces/n/leases/other' }
  await cluster.request(own)
  const waiting = cluster.request(own).catch(() => 'cancelled')
  await runAsLeader(cluster, { name: 'l', namespace: 'n', identity: 'one', clock: fakeClock(), signal }, async () => {})
  await cluster.close()
  expect([await waiting, ...methods]).toEqual(['cancelled', 'DELETE', 'GET', 'PUT', 'GET', 'PUT'])
})

it.each([
  ['close() ends a pending GET', (cluster) => cluster.close(), 'GET /version: the client was closed', 1],
  ['a GET that the server resets is sent again', (_, socket) => socket.resetAndDestroy(), 'again', 2],
])('%s', async (_, interrupt, result, count) => {
  let requests = 0
  const server = createServer((request, response) =>
    ++requests === 1 ? interrupt(cluster, request.socket) : response.end('again'),
  )
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const cluster = await connectKubeconfig({ server: `http://127.0.0.1:${server.address().port}`, text: '' })
  onTestFinished(() => cluster.close().then(() => void server.close()))
  const outcome = await cluster.request({ method: 'GET', path: '/version' }).catch(({ message }) => message)
  expect([outcome, requests]).toEqual([result, count])
})
