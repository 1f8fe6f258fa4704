// Tests the writers to the API server with fake timers: which replica writes, how often, and how errors are retried.

import { errorOfStatus } from '@kubewire/informer/internal'
import { gateway, gatewayObject, ingress, pod } from '@kubewire/kube-model/testing'
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { createEventWriter } from './events.ts'
import { createGatewayWriter } from './gateway-writer.ts'
import { createIngressStatusWriter } from './status.ts'
import { writeObject } from './write-object.ts'
import { createWriteQueue } from './write-queue.ts'

beforeEach(() => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
})

const log = { debug() {}, warn() {}, error() {} }
const refuse = (code) => Promise.reject(errorOfStatus({ code }, 'request', 'test'))
const never = () => new Promise(() => {})
const callsAfter = (spy, ms) => vi.advanceTimersByTimeAsync(ms).then(() => spy.mock.calls.length)

describe('Events', () => {
  function start(answer = async () => {}) {
    const request = vi.fn(answer)
    const writer = createEventWriter({ request }, 'edge-0', log)
    return { request, tell: (namespace, message) => writer.record({ object: ingress(`${namespace}/a`, {}), message }) }
  }

  it('are truncated to 1,024 characters, and repeated only after ten minutes', async () => {
    const { request, tell } = start(() => refuse(403))
    for (const [ms, calls] of [
      [599_999, 1],
      [1, 1],
      [0, 2],
    ]) {
      tell('shop', 'x'.repeat(2000))
      expect(await callsAfter(request, ms)).toBe(calls)
    }
    expect(request.mock.lastCall[0].body.message).toHaveLength(1024)
  })

  it('are dropped beyond 1,000 queued in one namespace, and only the last 2,000 are deduplicated', async () => {
    const { request, tell } = start()
    for (const round of [1, 2]) {
      for (let at = 0; at < 1100; at++) tell('noisy', `${round} ${at}`)
      tell('shop', `${round}`)
      expect(await callsAfter(request, 0)).toBe(1001 * round)
    }
    tell('noisy', '1 0')
    expect(await callsAfter(request, 0)).toBe(2003)
  })

  it('are sent four at a time, at most one per namespace', async () => {
    const { request, tell } = start(never)
    for (const [at, namespace] of [...'aabcde'].entries()) tell(namespace, `${at}`)
    await callsAfter(request, 0)
    expect(request.mock.calls.map(([{ body }]) => body.metadata.namespace)).toEqual([...'abcd'])
  })
})

describe('a write', () => {
  const write = (send, fingerprint = '', namespace = 'shop') => ({
    objectRef: { kind: 'Ingress', namespace, name: 'a' },
    fingerprint,
    send,
  })

  it.each([
    [403, 3],
    [500, 3],
    [404, 1],
    [409, 1],
  ])('that fails with HTTP %i is sent %i times in the first second', async (code, calls) => {
    const send = vi.fn(() => refuse(code))
    createWriteQueue('', log).replacePending([write(send)])
    expect(await callsAfter(send, 1000)).toBe(calls)
  })

  it.each([
    ['keeps its back-off when it is queued again', (queue, same) => queue.replacePending([same]), 2],
    [
      'is still retried after the writes of other objects are replaced',
      (queue) => queue.replacePending([], () => false),
      2,
    ],
    ['is dropped when it is no longer needed', (queue) => queue.replacePending([]), 1],
  ])('that failed %s', async (_, act, calls) => {
    const [queue, send] = [createWriteQueue('', log), vi.fn(() => refuse(500))]
    queue.replacePending([write(send)])
    await callsAfter(send, 1)
    act(queue, write(send))
    expect([await callsAfter(send, 1), await callsAfter(send, 300)]).toEqual([1, calls])
  })

  const slowly = () => new Promise((done) => setTimeout(done, 100))

  it('that is queued while an earlier one for the object is in flight is sent afterwards', async () => {
    const [queue, send] = [createWriteQueue('', log), vi.fn(slowly)]
    queue.replacePending([write(send, 'old')])
    await callsAfter(send, 1)
    queue.replacePending([write(send, 'new')])
    expect([await callsAfter(send, 1), await callsAfter(send, 1000)]).toEqual([1, 2])
  })

  it('is awaited by close if it is among the 32 in flight, and dropped otherwise', async () => {
    const [queue, send, closed] = [createWriteQueue('', log), vi.fn(slowly), vi.fn()]
    queue.replacePending(Array.from({ length: 40 }, (_, at) => write(send, '', `n${at}`)))
    await callsAfter(send, 1)
    void queue.close().then(closed)
    expect([await callsAfter(closed, 1), await callsAfter(send, 1000), await callsAfter(closed, 0)]).toEqual([0, 32, 1])
  })

  it.each([
    ['create', 'ConfigMap', { method: 'POST', path: '/api/v1/namespaces/shop/configmaps' }],
    [
      'delete',
      'EndpointSlice',
      { method: 'DELETE', path: '/apis/discovery.k8s.io/v1/namespaces/shop/endpointslices/a' },
    ],
    [
      'apply',
      'Service',
      {
        method: 'PATCH',
        contentType: 'application/apply-patch+yaml',
        query: { fieldManager: 'ingress-ts', force: 'true' },
      },
    ],
  ])('to %s a %s sends the request %j', (verb, kind, expected) => {
    const object = { kind, metadata: { namespace: 'shop', name: 'a' } }
    expect(writeObject({ request: (sent) => sent }, { verb, object })).toMatchObject(expected)
  })
})

describe('the Ingress status writer', () => {
  function start() {
    const world = {
      lease: undefined,
      isCutOff: false,
      patch: vi.fn(),
      onLeadershipChange: vi.fn(),
      onLastReplicaStopping: vi.fn(),
    }
    const request = async ({ method, path, body }) => {
      if (!path.includes('leases')) return method === 'PATCH' ? world.patch(body) : pod('edge/edge-0', [])
      if (world.isCutOff) return refuse(500)
      world.lease = body ?? world.lease
      return world.lease ?? refuse(404)
    }
    const writer = createIngressStatusWriter({
      ...world,
      cluster: { request },
      pod: { namespace: 'edge', name: 'edge-0' },
      servedIngresses: () => [
        { ...ingress('shop/a', {}), status: { loadBalancer: { ingress: [{ ip: '192.0.2.1' }] } } },
      ],
      publishStatusAddress: '192.0.2.9',
      publishService: '',
      intervalMs: 5000,
      clearsOnShutdown: true,
      election: { id: 'leader', ttlMs: 40_000 },
      log,
    })
    return { world, writer }
  }

  it('corrects a status at every interval while it renews its Lease', async () => {
    const { world, writer } = start()
    expect(await callsAfter(world.patch, 59_000)).toBe(12)
    await writer.close()
    expect(world.onLeadershipChange.mock.calls).toEqual([[true], [false]])
  })

  it('stops leading before its Lease expires if the API server fails, and then writes nothing, even at shutdown', async () => {
    const { world, writer } = start()
    world.patch.mockImplementation(() => refuse(500))
    await callsAfter(world.patch, 1)
    world.isCutOff = true
    const calls = await callsAfter(world.patch, 39_000)
    expect(world.onLeadershipChange.mock.calls).toEqual([[true], [false]])
    await writer.close()
    expect([await callsAfter(world.patch, 60_000), world.onLastReplicaStopping.mock.calls]).toEqual([calls, []])
  })
})

it('only the leader sets the finalizer of a GatewayClass, and does not set it again after release', async () => {
  const gatewayClass = gatewayObject('GatewayClass', 'kubewire', { controllerName: 'own' })
  Object.assign(gatewayClass.metadata, { resourceVersion: '7', finalizers: ['other'] })
  const snapshot = { gatewayClasses: [gatewayClass], gateways: [gateway('shop/edge')] }
  const pipeline = {
    acceptedState() {},
    view: { snapshot: () => snapshot },
    options: { options: { gateway: { controllerName: 'own' } } },
  }
  const request = vi.fn(async ({ body }) => Object.assign(gatewayClass.metadata, body.metadata))
  const writer = createGatewayWriter({ cluster: { request }, log, pipeline })
  const change = () => writer.onChange({ kind: 'gateways', key: 'shop/edge' })
  const steps = [
    [change, 1],
    [() => writer.onLeadershipChange(true), 2],
    [() => [snapshot.gateways.pop(), change()], 1],
    [() => [snapshot.gateways.push(gateway('shop/edge')), writer.onLeadershipChange(false)], 1],
    [() => writer.onLeadershipChange(true), 2],
    [writer.removeClassFinalizers, 1],
    [change, 1],
  ]
  for (const [step, finalizers] of steps) {
    await Promise.all([step(), callsAfter(request, 1000)])
    expect(gatewayClass.metadata.finalizers).toHaveLength(finalizers)
  }
  expect(request.mock.lastCall[0].body).toEqual({ metadata: { resourceVersion: '7', finalizers: ['other'] } })
})
