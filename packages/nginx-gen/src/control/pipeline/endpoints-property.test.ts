import { endpointSlice, service } from '@kubewire/kube-model/testing'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { configMap } from '../../fixtures/objects.ts'
import { SimulatedCluster } from '../../fixtures/sync-cluster.ts'
import {
  gateway,
  gatewayBaseObjects,
  gatewayObject,
  httpRoute,
  settingsConfigMap,
  simpleIngress,
  withDefaultBackend,
} from '../../fixtures/sync-objects.ts'

const names = ['tea', 'sorry', 'vault']
const ports = (port) => ['TCP', 'UDP'].map((protocol) => ({ name: protocol.toLowerCase(), protocol, ...port }))
const tls = { protocol: 'TLS', tls: { mode: 'Passthrough' } }
const backendRefs = names.map((name) => ({ name, port: 80 }))
const routeOf = (kind, parent, spec = {}) =>
  gatewayObject(kind, parent, { parentRefs: [{ name: parent }], rules: [{ backendRefs }], ...spec })

const fixed = [
  ...gatewayBaseObjects,
  gateway('shop/edge', [{}, { ...tls, port: 443, hostname: 'vault.test' }]),
  gateway('shop/own', [
    { protocol: 'TCP', port: 1 },
    { protocol: 'UDP', port: 2 },
    { ...tls, port: 3 },
  ]),
  configMap('shop/ports', { 20001: 'shop/own:1', 20002: 'shop/own:2/UDP', 20003: 'shop/own:3' }),
  configMap('shop/streams', { 9000: 'shop/vault:80' }),
  ...['edge', 'own'].map((parent) => routeOf('TLSRoute', parent, { hostnames: ['vault.test'] })),
  ...['TCPRoute', 'UDPRoute'].map((kind) => routeOf(kind, 'own')),
  httpRoute('menu', { rules: [{ backendRefs }] }),
]

const options = {
  tcpServices: 'shop/streams',
  udpServices: 'shop/streams',
  defaultBackendService: 'shop/sorry',
  host: { addresses: [], hasResolver: true },
  gateway: {
    controllerName: 'kubewire/ingress-ts',
    shared: ['shop/edge'],
    serviceType: 'ClusterIP',
    portsConfigMap: 'shop/ports',
  },
}

const annotations = {
  'default-backend': 'sorry',
  'custom-http-errors': '404,503',
  'ssl-passthrough': 'true',
  'ssl-ciphers': 'HIGH',
  'service-upstream': 'true',
  'backend-protocol': 'GRPC',
  affinity: 'cookie',
}

const worlds = fc.record({
  headless: fc.subarray(names),
  routes: fc.constantFrom('data', 'static'),
  texts: fc.constantFrom({}, { 'custom-http-errors': '502' }, { 'ssl-reject-handshake': 'true' }),
  sites: fc.array(
    fc.record({
      keys: fc.oneof(
        { arbitrary: fc.subarray(Object.entries(annotations)), weight: 5 },
        fc.constant([['canary', 'true']]),
      ),
      host: fc.constantFrom('a.test', 'b.test', '*.a.test', ''),
      serviceName: fc.constantFrom(...names),
      hasDefault: fc.boolean(),
    }),
    { minLength: 1, maxLength: 4 },
  ),
})

const slices = fc
  .tuple(fc.constantFrom(...names), fc.subarray(['10.0.0.1', '10.0.0.2']), fc.constantFrom(53, 8080))
  .map(([name, addresses, port]) => ({ ...endpointSlice(`shop/${name}`, addresses), ports: ports({ port }) }))

function clusterOf({ headless, routes, texts, sites }) {
  const services = names.map((name, at) =>
    service(`shop/${name}`, {
      clusterIP: headless.includes(name) ? 'None' : `10.96.0.${at + 1}`,
      ports: ports({ port: 80, targetPort: 'named' }),
    }),
  )
  const ingresses = sites.map(({ keys, hasDefault, ...rule }, at) => {
    const one = simpleIngress(`site${at}`, Object.fromEntries(keys), rule)
    return hasDefault ? withDefaultBackend(one) : one
  })
  const streamNginx = { directory: '/run/streams', script: 'source' }
  return new SimulatedCluster([...fixed, settingsConfigMap(texts), ...services, ...ingresses], options, {
    routes,
    streamNginx,
  })
}

const configurationsOf = ({ baseConfig, outputs, streams }) => [
  baseConfig.printWithClasses([]),
  outputs.settingsClasses
    .entries()
    .map(([name]) => name)
    .sort(),
  streams.text,
]
const dataOf = ({ outputs, streams }) => [new Map(outputs.sharedDictData.backends.entries()), streams.tables]

it('EndpointSlice changes alter neither nginx.conf, and give the same data as a fresh start', async () => {
  await fc.assert(
    fc.property(worlds, fc.array(slices, { minLength: 4, maxLength: 6 }), (world, changes) => {
      const cluster = clusterOf(world)
      const before = configurationsOf(cluster.updatePipeline())
      const { streams, passthrough } = cluster.pipeline.model().gateway
      expect([streams.length, passthrough.length]).toEqual([3, 1])
      for (const slice of changes) expect(configurationsOf(cluster.put(slice).updatePipeline())).toEqual(before)
      const fresh = cluster.newPipeline()
      fresh.update()
      expect(dataOf(cluster.pipeline)).toEqual(dataOf(fresh))
    }),
    { numRuns: process.env.KUBEWIRE_THOROUGH ? 25 : 5 },
  )
})
