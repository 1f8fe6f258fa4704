// Checks that close() leaves no operator timer running, and that nothing that used the cluster sends another request.

import { createServer } from 'node:http'
import { expect, it, onTestFinished, vi } from 'vitest'
import { batchByKey, coalesce, createInformer, runAsLeader, watchLeadership, watchResource } from '../index.ts'
import { Services } from '../resources.ts'
import { createHttpCluster } from './http/http-cluster.ts'

const web = { apiVersion: 'v1', kind: 'Service', metadata: { name: 'web', namespace: 'shop', resourceVersion: '1' } }

/** A server with one Service and no Lease, which accepts every write. */
async function startCluster() {
  const requests = []
  const server = createServer((request, response) => {
    requests.push(`${request.method} ${request.url}`)
    response.setHeader('content-type', 'application/json')
    if (request.method !== 'GET') request.pipe(response)
    else if (request.url.includes('/leases/')) response.writeHead(404).end('{}')
    else if (request.url.includes('sendInitialEvents')) response.writeHead(422).end('{}')
    else if (request.url.includes('watch=')) response.flushHeaders()
    else response.end(JSON.stringify({ kind: 'ServiceList', metadata: { resourceVersion: '1' }, items: [web] }))
  })
  await new Promise((listening) => server.listen(0, '127.0.0.1', listening))
  const credentials = async () => ({ headers: {}, tls: {} })
  const cluster = createHttpCluster({ server: `http://127.0.0.1:${server.address().port}`, credentials, refresh() {} })
  onTestFinished(async () => {
    await cluster.close()
    server.close()
  })
  return { cluster, requests }
}

it.each([
  ['batchByKey', batchByKey({ maxMs: 60_000 })],
  ['coalesce', coalesce({ minMs: 60_000, maxMs: 120_000 })],
])('%s leaves no timer running after its informer is closed', async (_, operator) => {
  const { cluster } = await startCluster()
  const informer = createInformer(cluster.source(Services)).start()
  await informer.synced()
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] })
  onTestFinished(() => vi.useRealTimers())
  const subscription = informer.events$.pipe(operator).subscribe()
  await informer.close()
  expect([subscription.closed, vi.getTimerCount()]).toEqual([true, 0])
})

it('closing the cluster ends its informers and watches', async () => {
  const { cluster } = await startCluster()
  const informer = createInformer(cluster.source(Services)).start()
  const subscriptions = [informer.events$.subscribe(), watchResource(cluster.source(Services)).subscribe()]
  await informer.synced()
  await cluster.close()
  expect(subscriptions.map(({ closed }) => closed)).toEqual([true, true])
})

it('closing the cluster ends its elections without another request', async () => {
  const { cluster, requests } = await startCluster()
  const lease = { name: 'lock', namespace: 'shop', identity: 'a' }
  const seen = []
  const subscription = watchLeadership(cluster, lease).subscribe(({ isLeader }) => seen.push(isLeader))
  const terms = []
  const led = runAsLeader(cluster, { ...lease, signal: new AbortController().signal }, (signal) => {
    terms.push(signal)
    return new Promise((ended) => signal.addEventListener('abort', ended))
  })
  await vi.waitUntil(() => seen.length > 0 && terms.length > 0, 30_000)
  await cluster.close()
  const count = requests.length
  await led
  expect([seen, subscription.closed, terms[0].aborted, requests.length]).toEqual([[true, false], true, true, count])
})

it('a request after close() connects again', async () => {
  const { cluster } = await startCluster()
  await cluster.close()
  expect(await cluster.request({ method: 'GET', path: '/api/v1/services' })).toMatchObject({ kind: 'ServiceList' })
})

it('closes the informers of a cluster that was declared with await using', async () => {
  const { cluster } = await startCluster()
  const completed = vi.fn()
  {
    await using scoped = cluster
    const informer = createInformer(scoped.source(Services)).start()
    informer.events$.subscribe({ complete: completed })
    await informer.synced()
  }
  expect(completed).toHaveBeenCalledOnce()
})
