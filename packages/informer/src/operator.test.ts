// Tests the helpers that operators use besides the informer.

import { afterEach, expect, it, vi } from 'vitest'
import { errorOfStatus } from './api/watch-error.ts'
import { readListPage } from './client/http/read-page.ts'
import { createInformer, createWorkQueue, defineResource, isConflict, ownerKeyOf, runWorkers } from './index.ts'
import { EndpointSlices } from './resources.ts'

afterEach(() => vi.restoreAllMocks())

const Teas = defineResource({ group: 'example.org', version: 'v1', plural: 'teas', kind: 'Tea', isNamespaced: true })
const owned = (reference) => ({ metadata: { name: 'x', namespace: 'shop', ownerReferences: [reference] } })
const reference = { apiVersion: 'example.org/v2', kind: 'Tea', name: 'green', controller: true }

it.each([
  ['its controller in any API version', reference, Teas, 'shop/green'],
  [
    'a key without a namespace if the controller is cluster-scoped',
    reference,
    { ...Teas, isNamespaced: false },
    'green',
  ],
  ['undefined if the owner is not its controller', { ...reference, controller: false }, Teas, undefined],
  ['undefined if the controller is in another API group', { ...reference, apiVersion: 'v1' }, Teas, undefined],
])('ownerKeyOf maps an object to %s', (_, given, resource, key) => {
  expect(ownerKeyOf(owned(given), resource)).toBe(key)
})

it('a 409 is recognized by isConflict and is not retryable', () => {
  const error = errorOfStatus({ code: 409, reason: 'AlreadyExists' }, 'request', 'POST teas')
  expect(error).toMatchObject({ code: 'INF_CONFLICT', isRetryable: false })
  expect([error, { code: 409 }, { code: 404 }, null].map(isConflict)).toEqual([true, true, false, false])
})

it("a worker's exception is logged if there is no onError", async () => {
  const stop = new AbortController()
  const log = vi.spyOn(console, 'error').mockImplementation(() => stop.abort())
  const queue = createWorkQueue()
  queue.add('shop/green')
  const bug = new TypeError('a bug')
  await runWorkers(queue, { concurrency: 1, maxRetries: 0, signal: stop.signal }, () => Promise.reject(bug))
  expect(log.mock.calls[0]).toEqual(expect.arrayContaining(['shop/green', bug]))
})

it("an aborted synced() rejects with the server's last error and the name of the abort reason", async () => {
  const refuse = () => Promise.reject(errorOfStatus({ code: 403, message: 'teas is forbidden' }, 'list', 'list teas'))
  const informer = createInformer({ list: refuse, watch: refuse })
  const stop = new AbortController()
  informer.errors$.subscribe(() => stop.abort())
  await expect(informer.start().synced({ signal: stop.signal })).rejects.toMatchObject({
    name: 'AbortError',
    code: 'INF_FORBIDDEN',
    status: { code: 403 },
    message: expect.stringContaining('teas is forbidden'),
  })
  await informer.close()
})

it.each([
  [EndpointSlices, { kind: 'EndpointSlice', apiVersion: 'discovery.k8s.io/v1' }],
  [Teas, { kind: 'Tea', apiVersion: 'example.org/v1', ports: null }],
])('listed objects get a kind and apiVersion, and only custom resources keep nulls', async (resource, expected) => {
  async function* body() {
    yield Buffer.from('{"kind":"List","items":[{"metadata":{"name":"a"},"ports":null}]}')
  }
  const items = []
  for await (const item of readListPage(body(), resource, {}).items) items.push(item)
  expect(items).toStrictEqual([{ metadata: { name: 'a' }, ...expected }])
})
