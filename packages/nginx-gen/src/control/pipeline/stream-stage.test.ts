import { endpointSlice, service } from '@kubewire/kube-model/testing'
import { expect, it } from 'vitest'
import { configMap } from '../../fixtures/objects.ts'
import { SimulatedCluster } from '../../fixtures/sync-cluster.ts'
import { gateway, gatewayBaseObjects, gatewayObject } from '../../fixtures/sync-objects.ts'

const options = { tcpServices: 'shop/tcp', sslPassthrough: false, host: { addresses: [], hasResolver: true } }
const exposed = configMap('shop/tcp', { 9000: 'shop/tea:80' })
const settings = (data) => configMap('shop/settings', data)

function start(objects, hasNjs = true) {
  const streamNginx = { directory: '/run/streams', script: hasNjs ? 'source' : undefined }
  const world = new SimulatedCluster(
    [service('shop/tea'), endpointSlice('shop/tea', ['10.244.1.5']), ...objects],
    options,
    {
      streamNginx,
    },
  )
  const { pipeline } = world
  const stateOf = (one) => {
    one.update()
    return { http: one.baseConfig.printWithClasses([]), text: one.streams?.text, tables: one.streams?.tables }
  }
  return { world, pipeline, now: () => stateOf(pipeline), fresh: () => stateOf(world.newPipeline()) }
}

const targetsOf = ({ tables }) => tables.get(tables.get('tcp-9000').trim().split(' ')[2])?.trim().split(/\s+/) ?? []

it('adds a TCP service to the model and the TCP/UDP nginx, without changing the HTTP nginx.conf', () => {
  const { world, pipeline, now } = start([])
  const before = now()
  expect(pipeline.streams?.hasStreams).toBe(false)
  world.put(exposed)
  expect(now().http).toBe(before.http)
  expect(now().text).toContain('listen 9000;')
  expect([pipeline.model().stream.length, pipeline.streams?.hasStreams]).toEqual([1, true])
})

it('applies endpoint changes only to the stream tables, which equal those of a fresh start', () => {
  const { world, now, fresh } = start([exposed])
  const { text } = now()
  for (const [endpoints, targets] of [
    [[], []],
    [['10.244.1.6'], ['10.244.1.6:8080']],
    [['127.0.0.1'], []],
    [
      ['10.0.0.1', '10.0.0.2'],
      ['0a000001.0a000002.addresses.invalid:8080', '0a000002.0a000001.addresses.invalid:8080'],
    ],
  ]) {
    world.put(endpointSlice('shop/tea', endpoints))
    expect([now().text, targetsOf(now())]).toEqual([text, targets])
    expect(now()).toEqual(fresh())
  }
  world.remove(exposed)
  expect([...now().tables.keys()]).toEqual([expect.stringMatching(/\.js$/)])
})

it.each([2, 6, 7, 13, 100])(
  'gives each of %i endpoints an equal share and a fallback endpoint, encoded in a valid DNS name',
  (count) => {
    const addresses = Array.from({ length: count }, (_, at) => `2001:db8::${at + 1}`)
    const targets = targetsOf(start([exposed, endpointSlice('shop/tea', addresses)]).now())
    const shares = new Map()
    for (const group of targets.map((target) => target.split('.').slice(0, -2))) {
      expect(group.length).toBeGreaterThan(1)
      for (const address of group) shares.set(address, (shares.get(address) ?? 0) + 1 / group.length)
    }
    expect([...shares.values()]).toEqual(Array(count).fill(expect.closeTo(1)))
    expect(Math.max(...targets.map(({ length }) => length))).toBeLessThan(253)
  },
)

it('resolves an ExternalName Service, and drops its loopback address', () => {
  const { world, pipeline, now } = start([
    exposed,
    service('shop/tea', { type: 'ExternalName', externalName: 'db.test' }),
  ])
  expect(targetsOf(now())).toEqual([])
  expect(pipeline.outputs.externalNames.get('db.test')).toBe(true)
  world.dnsAddresses.set('db.test', ['127.0.0.1', '192.0.2.7'])
  pipeline.markChanged({ kind: 'names', key: 'db.test' })
  expect(targetsOf(now())).toEqual([expect.stringMatching(/^192\.0\.2\.7:/)])
})

it('writes endpoints into the configuration text if njs is not available', () => {
  const { text, tables } = start([exposed], false).now()
  expect([tables.size, text.includes('js_')]).toEqual([0, false])
  expect(text).toContain('server 10.244.1.5:8080;')
})

it('gives the TCP/UDP nginx the stream modules and plain directives of snippets, but not their servers or upstreams', () => {
  const main = ['stream_geoip2', 'stream_js', 'http_perl'].map((name) => `load_module /m/ngx_${name}_module.so;`)
  const stream =
    '# both\nupstream u { server 192.0.2.1:1; } deny 192.0.2.0/24;\n  server { listen 9010; }\ntcp_nodelay off;'
  const { text, http } = start([exposed, settings({ 'main-snippet': main.join('\n'), 'stream-snippet': stream })]).now()
  expect(text.match(/\/m\/\w+/g)).toEqual(['/m/ngx_stream_geoip2_module'])
  expect(text).toMatch(/deny 192\.0\.2\.0\/24;\s+tcp_nodelay off;/)
  expect([text, http].map((one) => /listen 9010|upstream u/.test(one))).toEqual([false, true])
})

it('keeps streams in the HTTP nginx.conf if an extension has a transform', () => {
  const { pipeline, now } = start([exposed])
  pipeline.configure({}, { extension: { file: 'x.mjs', transform: (tree) => tree } })
  expect(now().http).toContain('listen 9000;')
  expect(pipeline.streams?.hasStreams).toBe(false)
})

it('skips and reports a busy port until it is free', () => {
  const { world, pipeline, now } = start([configMap('shop/tcp', { 9000: 'shop/tea:80', 9001: 'shop/tea:80' })])
  const withBusy = (busy) => {
    pipeline.view.isPortBusy = (port) => port === busy
    world.notifyChange({ kind: 'busyPorts', key: '' })
    return [now().text.match(/(?<=listen )900\d/g), pipeline.outputs.problems.values().length]
  }
  expect(withBusy('TCP 9000')).toEqual([['9001'], 1])
  expect(withBusy('UDP 9000')).toEqual([['9000', '9001'], 0])
})

it('changes only the stream tables when a listener or route is removed, until a new listener needs a reload', () => {
  const listening = (...ports) =>
    gateway(
      'shop/edge',
      ports.map((port) => ({ protocol: 'UDP', port })),
    )
  const route = gatewayObject('UDPRoute', 'dns', {
    parentRefs: [{ name: 'edge' }],
    rules: [{ backendRefs: [{ name: 'dns', port: 53 }] }],
  })
  const record = configMap(
    'shop/ports',
    Object.fromEntries([1, 2, 3].map((port) => [20_000 + port, `shop/edge:${port}/UDP`])),
  )
  const world = new SimulatedCluster(
    [
      ...gatewayBaseObjects,
      listening(1, 2),
      route,
      record,
      service('shop/dns', { ports: [{ port: 53, protocol: 'UDP' }] }),
    ],
    {
      ...options,
      gateway: { controllerName: 'kubewire/ingress-ts', serviceType: 'ClusterIP', portsConfigMap: 'shop/ports' },
    },
    { streamNginx: { directory: '/run/streams', script: 'source' } },
  )
  const { text } = world.updatePipeline().streams
  const after = world.put(listening(1)).remove(route).updatePipeline().streams
  expect(text).toContain('proxy_responses 1')
  expect([after.text, after.tables.has('udp-20002')]).toEqual([text, false])
  expect(
    world
      .put(listening(1, 3))
      .updatePipeline()
      .streams.text.match(/(?<=listen )2000\d/g),
  ).toEqual(['20001', '20003'])
})

it("drops a Gateway's busy port from nginx.conf, where nginx itself could keep the port busy", () => {
  const listeners = [1, 2].map((port) => ({ protocol: 'TCP', port }))
  const record = configMap('shop/ports', { 20001: 'shop/edge:1', 20002: 'shop/edge:2' })
  const world = new SimulatedCluster(
    [...gatewayBaseObjects, gateway('shop/edge', listeners), record],
    { gateway: { controllerName: 'kubewire/ingress-ts', serviceType: 'ClusterIP', portsConfigMap: 'shop/ports' } },
    { streamNginx: { directory: '/run/streams', script: 'source' } },
  )
  const portsWithBusy = (busy) => {
    world.pipeline.view.isPortBusy = (port) => port === busy
    world.notifyChange({ kind: 'busyPorts', key: '' })
    return world.updatePipeline().streams?.text.match(/(?<=listen )2000\d/g)
  }
  expect(['', 'TCP 20001', 'UDP 20001'].map(portsWithBusy)).toEqual([['20001', '20002'], ['20002'], ['20001', '20002']])
})
