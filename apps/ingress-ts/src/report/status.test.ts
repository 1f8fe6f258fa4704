import { createLog } from '@kubewire/daemon-kit'
import { type Cluster, WatchError } from '@kubewire/informer'
import type { Ingress } from '@kubewire/kube-model'
import { describe, expect, it, vi } from 'vitest'
import { createIngressStatusWriter, type IngressStatusWriterParts } from './status.ts'

/** API responses by path. A missing path gives 404, and an Error is thrown. */
type Answers = { readonly [path: string]: object }

const notFound = new WatchError({ code: 'INF_CONNECT', step: 'request', message: 'none', status: { code: 404 } })
const forbidden = new WatchError({ code: 'INF_CONNECT', step: 'request', message: 'no', status: { code: 403 } })
const down = new WatchError({ code: 'INF_CONNECT', step: 'request', message: 'ECONNREFUSED' })
const front: Ingress = {
  metadata: { namespace: 'shop', name: 'front' },
  status: { loadBalancer: { ingress: [{ ip: '192.0.2.1' }] } },
}

/** Returns the bodies that the leader writes in its first iteration and at shutdown. */
async function written(answers: Answers, parts: Partial<IngressStatusWriterParts>): Promise<readonly unknown[]> {
  const bodies: unknown[] = []
  const cluster = {
    request: async ({ method, path, body }: { method: string; path: string; body?: unknown }) => {
      if (method === 'PATCH' && answers['PATCH'] !== undefined) throw answers['PATCH']
      if (method === 'PATCH' || method === 'PUT') return void bodies.push(body)
      const answer = answers[path] ?? notFound
      if (answer instanceof Error) throw answer
      return answer
    },
  } as unknown as Cluster
  const writer = createIngressStatusWriter({
    cluster,
    pod: { name: 'controller-0', namespace: 'ingress' },
    servedIngresses: () => [front],
    publishStatusAddress: '',
    publishService: '',
    usesInternalAddresses: false,
    intervalMs: 60_000,
    clearsOnShutdown: false,
    election: undefined,
    onLeadershipChange: () => {},
    log: createLog({ format: 'klog', level: 'error', write: () => {} }),
    ...parts,
  })
  await new Promise((resolve) => setImmediate(resolve))
  await writer.close()
  return bodies
}

describe('the status of Ingresses', () => {
  const service = '/api/v1/namespaces/ingress/services/front'
  const pod = '/api/v1/namespaces/ingress/pods/controller-0'
  const balancer = { spec: { type: 'LoadBalancer' }, status: { loadBalancer: { ingress: [{ ip: '192.0.2.9' }] } } }
  const rows: readonly (readonly [string, Answers, Partial<IngressStatusWriterParts>, readonly unknown[]])[] = [
    [
      'gets the address of --publish-status-address',
      {},
      { publishStatusAddress: '192.0.2.8' },
      [[{ ip: '192.0.2.8' }]],
    ],
    [
      'gets the address of the --publish-service',
      { [service]: balancer },
      { publishService: 'ingress/front' },
      [[{ ip: '192.0.2.9' }]],
    ],
    [
      'is cleared if the published Service has no address',
      { [service]: { spec: { type: 'LoadBalancer' } } },
      { publishService: 'ingress/front' },
      [[]],
    ],
    ['is unchanged if the published Service does not exist', {}, { publishService: 'ingress/front' }, []],
    [
      'is unchanged if the published Service cannot be read',
      { [service]: down },
      { publishService: 'ingress/front' },
      [],
    ],
    ['is unchanged if the controller Pod does not exist', {}, {}, []],
    [
      'is unchanged if Nodes cannot be read',
      { [pod]: { metadata: {}, spec: { nodeName: 'edge' } }, '/api/v1/nodes': down },
      {},
      [],
    ],
    ['is not written if it already has the address', {}, { publishStatusAddress: '192.0.2.1' }, []],
  ]
  it.each(rows)('%s', async (_, answers, parts, addresses) => {
    expect(await written(answers, parts)).toEqual(
      addresses.map((ingress) => ({ status: { loadBalancer: { ingress } } })),
    )
  })

  it('is written with PUT if PATCH is forbidden', async () => {
    const path = '/apis/networking.k8s.io/v1/namespaces/shop/ingresses/front'
    const answers = { PATCH: forbidden, [path]: { ...front, spec: {} } }
    expect(await written(answers, { publishStatusAddress: '192.0.2.8' })).toEqual([
      { ...front, spec: {}, status: { loadBalancer: { ingress: [{ ip: '192.0.2.8' }] } } },
    ])
  })
})

it('writes a status once per interval, however often another controller overwrites it', async () => {
  let writes = 0
  const writer = createIngressStatusWriter({
    cluster: { request: async () => writes++ },
    servedIngresses: () => [front],
    publishStatusAddress: '192.0.2.9',
    publishService: '',
    intervalMs: 600_000,
    onLeadershipChange: () => {},
  })
  for (let round = 0; round < 20; round++) {
    await new Promise((resolve) => setImmediate(resolve))
    writer.scheduleReconcile()
  }
  await writer.close()
  expect(writes).toBe(1)
})

it.each([
  [
    'clears the status and removes the finalizers as the last replica',
    ['controller-0'],
    { clearsOnShutdown: true },
    true,
    true,
  ],
  [
    'keeps the status and the finalizers during a rollout',
    ['controller-0', 'next'],
    { clearsOnShutdown: true },
    false,
    false,
  ],
  [
    'keeps the status but removes the finalizers with --update-status-on-shutdown=false',
    ['controller-0'],
    {},
    false,
    true,
  ],
  [
    'keeps a status with two addresses but removes the finalizers',
    ['controller-0'],
    { clearsOnShutdown: true, publishStatusAddress: '192.0.2.1,192.0.2.2' },
    false,
    true,
  ],
])('at shutdown, %s', async (_, names, parts, isCleared, isReleased) => {
  const items = names.map((name) => ({ metadata: { name, labels: { app: 'edge' } }, status: { phase: 'Running' } }))
  const answers = {
    '/api/v1/namespaces/ingress/pods': { items },
    '/api/v1/namespaces/ingress/pods/controller-0': items[0],
  }
  const onLastReplicaStopping = vi.fn()
  const bodies = await written(answers, { publishStatusAddress: '192.0.2.1', onLastReplicaStopping, ...parts })
  expect(bodies.some(({ status }) => status.loadBalancer.ingress.length === 0)).toBe(isCleared)
  expect(onLastReplicaStopping).toHaveBeenCalledTimes(Number(isReleased))
})

it('at shutdown, keeps the status and the finalizers if the replicas cannot be listed', async () => {
  const answers = {
    '/api/v1/namespaces/ingress/pods': down,
    '/api/v1/namespaces/ingress/pods/controller-0': { metadata: { name: 'controller-0', labels: { app: 'edge' } } },
  }
  const onLastReplicaStopping = vi.fn()
  expect(
    await written(answers, { publishStatusAddress: '192.0.2.1', clearsOnShutdown: true, onLastReplicaStopping }),
  ).toEqual([])
  expect(onLastReplicaStopping).not.toHaveBeenCalled()
})

it('does not fall back to PUT if PATCH fails with an error other than 403', async () => {
  const answers = { PATCH: down, '/apis/networking.k8s.io/v1/namespaces/shop/ingresses/front': front }
  expect(await written(answers, { publishStatusAddress: '192.0.2.8' })).toEqual([])
})

it('logs a missing controller Pod once, and again after another error', async () => {
  const log = { warn: vi.fn(), debug() {} }
  let error = notFound
  const writer = createIngressStatusWriter({
    cluster: { request: () => Promise.reject(error) },
    pod: { name: 'controller-0', namespace: 'ingress' },
    publishStatusAddress: '',
    publishService: '',
    intervalMs: 600_000,
    onLeadershipChange: () => {},
    log,
  })
  for (error of [notFound, notFound, notFound, down, down, notFound]) {
    writer.scheduleReconcile()
    await new Promise((resolve) => setImmediate(resolve))
  }
  await writer.close()
  const missing = expect.stringContaining('--publish-status-address')
  expect(log.warn.mock.calls.map(([, fields]) => fields.error)).toEqual([missing, String(down), missing])
})

it.each([
  ['status write', { publishStatusAddress: '192.0.2.8' }],
  ['Lease', { election: { id: 'leader', ttlMs: 1000 } }],
])('logs a forbidden %s once while it is retried', async (_, parts) => {
  const log = { warn: vi.fn(), debug: vi.fn() }
  const writer = createIngressStatusWriter({
    cluster: { request: () => Promise.reject(forbidden) },
    pod: { name: 'controller-0', namespace: 'ingress' },
    servedIngresses: () => [front],
    publishService: '',
    intervalMs: 600_000,
    onLeadershipChange: () => {},
    log: { ...log, error: log.warn },
    ...parts,
  })
  await vi.waitFor(() => expect(log.debug).toHaveBeenCalled(), 10_000)
  await writer.close()
  expect(log.warn).toHaveBeenCalledTimes(1)
})
