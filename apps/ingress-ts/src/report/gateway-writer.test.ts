// Tests the writes of Gateway API statuses, Services and EndpointSlices, with fake timers.

import { errorOfStatus } from '@kubewire/informer/internal'
import { snapshotOf } from '@kubewire/kube-model'
import { endpointSlice, gateway, gatewayObject, httpRoute, ruleTo } from '@kubewire/kube-model/testing'
import { translateIngresses } from '@kubewire/nginx-gen'
import { expect, it, onTestFinished, vi } from 'vitest'
import { createGatewayWriter } from './gateway-writer.ts'

const options = {
  gateway: { controllerName: 'example.org/edge', serviceType: 'LoadBalancer', portsConfigMap: 'edge/ports' },
}

function start() {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const objects = [
    gatewayObject('GatewayClass', 'kubewire', { controllerName: 'example.org/edge' }),
    gateway('shop/edge'),
    httpRoute('shop/route', [ruleTo('tea')]),
  ]
  let snapshot = snapshotOf(objects)
  const put = (...more) => {
    objects.push(...more)
    snapshot = snapshotOf(objects)
  }
  const acceptedState = vi.fn(() => ({
    model: translateIngresses(snapshot, options).value,
    classes: [{}],
    routed: new Set(),
  }))
  const request = vi.fn(async () => {})
  const writer = createGatewayWriter({
    cluster: { request },
    log: { debug() {}, warn() {} },
    pipeline: { acceptedState, view: { snapshot: () => snapshot }, options: { options } },
    controllerService: 'edge/controller',
  })
  /** Advances one second, and returns the bodies sent to paths that contain `part`. */
  const written = async (part) => {
    request.mockClear()
    await vi.advanceTimersByTimeAsync(1000)
    return request.mock.calls.flatMap(([{ path, body }]) => (path.includes(part) ? body : []))
  }
  const refuseRoute = (...codes) =>
    request.mockImplementation(async ({ path }) => {
      if (path.endsWith('route/status') && codes.length > 0)
        throw errorOfStatus({ code: codes.shift() }, 'request', 'test')
    })
  return { writer, put, written, refuseRoute, acceptedState, request }
}

it.each([
  [409, 2, [undefined, new Set(['HTTPRoute shop/route'])]],
  [500, 2, [undefined]],
  [404, 1, [undefined]],
])(
  'sends a status that gets HTTP %i %i times in total, and plans it again only after a 409',
  async (code, count, plans) => {
    const { writer, written, refuseRoute, acceptedState } = start()
    refuseRoute(code)
    writer.onLeadershipChange(true)
    expect(await written('route/status')).toHaveLength(count)
    expect(acceptedState.mock.calls.flat().filter((routes) => !Array.isArray(routes))).toEqual(plans)
  },
)

it('does not write a status again while the informer cache lags behind', async () => {
  const { writer, written } = start()
  writer.onLeadershipChange(true)
  expect(await written('/status')).toHaveLength(3)
  writer.onConfigAccepted({ routes: [], haveGatewaysChanged: true })
  expect(await written('/status')).toEqual([])
})

it.each([
  ['has lost the Lease', (writer) => writer.onLeadershipChange(false)],
  ['is closed', (writer) => writer.close()],
])('stops retrying a status when the writer %s', async (_, stop) => {
  const { writer, written, refuseRoute } = start()
  refuseRoute(500, 500, 500)
  writer.onLeadershipChange(true)
  expect(await written('route/status')).toHaveLength(3)
  await stop(writer)
  expect(await written('route/status')).toEqual([])
})

it('creates the Service of a Gateway only as the leader, and updates its EndpointSlice on any replica', async () => {
  const { writer, put, written } = start()
  const accept = () => writer.onConfigAccepted({ routes: [], haveGatewaysChanged: true })
  accept()
  expect(await written('/')).toEqual([])
  writer.onLeadershipChange(true)
  put(...(await written('/configmaps')))
  accept()
  const [service] = await written('/services/')
  expect(service.spec).toMatchObject({ type: 'LoadBalancer', ports: [{ port: 80 }] })
  writer.onLeadershipChange(false)
  expect(await written('/')).toEqual([])

  put(service, endpointSlice('edge/controller', ['10.244.1.5']))
  const slice = { kind: 'EndpointSlice', endpoints: [{ addresses: ['10.244.1.5'] }] }
  for (const [kind, key, expected] of [
    ['services', `shop/${service.metadata.name}`, [slice]],
    ['endpointSlices', 'edge/controller', [slice]],
    ['endpointSlices', 'shop/tea', []],
    ['secrets', 'edge/controller', []],
  ]) {
    writer.onChange({ kind, key })
    expect(await written('/'), `${kind} ${key}`).toMatchObject(expected)
  }
})

it.each([
  [[422], 'ServiceRejected'],
  [[403], 'ServiceRejected'],
  [[422, 500], 'ServiceRejected'],
  [[422, 409], 'ServiceRejected'],
  [[422, 200], 'AddressNotAssigned'],
  ...[401, 409, 429, 500, undefined].map((code) => [[code], 'AddressNotAssigned']),
])('after the responses %j to the write of its Service, a Gateway has the reason %s', async (codes, reason) => {
  const { writer, put, written, request } = start()
  writer.onLeadershipChange(true)
  put(...(await written('/configmaps')))
  let status: object
  request.mockImplementation(async ({ path, body }) => {
    if (path.endsWith('edge/status')) status = body.status
    if (!path.includes('/services/')) return
    const code = codes.length > 1 ? codes.shift() : codes[0]
    if (code !== 200) throw errorOfStatus({ code }, 'request', 'test')
  })
  // A new version of the Gateway gets its status even if that is unchanged.
  put(gateway('shop/edge'))
  writer.onConfigAccepted({ routes: [], haveGatewaysChanged: true })
  await written('/')
  expect(status.conditions.find(({ type }) => type === 'Programmed').reason).toBe(reason)
})
