import { expect, it } from 'vitest'
import { configMap } from '../../fixtures/objects.ts'
import { desiredNginxState, problemsOf } from '../../fixtures/sync-checks.ts'
import { SimulatedCluster } from '../../fixtures/sync-cluster.ts'
import {
  backend,
  gatewayBaseObjects,
  httpRoute,
  settingsConfigMap,
  simpleIngress,
  teaServiceObjects,
  withDefaultBackend,
} from '../../fixtures/sync-objects.ts'
import { raw } from '../../language/syntax/node.ts'

const ewma = { 'load-balance': 'ewma' }
const at = (name, creationMinute, annotations = {}) => simpleIngress(name, annotations, { creationMinute })
const endpoints = backend('shop/tea', '10.9.9.1')[1]

it('takes the load balancing of a Service from the newest Ingress that has it as default backend, or else from the oldest Ingress', () => {
  const cluster = new SimulatedCluster([...teaServiceObjects, at('a', 2), at('b', 1, ewma), at('c', 3)])
  const afterPut = (...objects) =>
    JSON.parse(
      cluster
        .put(...objects)
        .updatePipeline()
        .outputs.sharedDictData.backends.get('shop-tea-80'),
    ).algorithm === 'ewma'
  expect([
    afterPut(),
    afterPut(withDefaultBackend(at('d', 2))),
    afterPut(withDefaultBackend(at('e', 4, ewma)), withDefaultBackend(at('f', 3)), at('g', 5)),
    afterPut(at('oldest', 0)),
  ]).toEqual([true, false, true, true])
})

it('removes a backend when the last Ingress that uses it is deleted', () => {
  const cluster = new SimulatedCluster([...teaServiceObjects, simpleIngress('a'), simpleIngress('b')])
  const names = () => Object.keys(desiredNginxState(cluster).nginx.data.backends).sort()
  expect(names()).toEqual(['shop-tea-80', 'upstream-default-backend'])
  cluster.remove(simpleIngress('a'), simpleIngress('b'))
  expect(names()).toEqual(['upstream-default-backend'])
})

it('serves the default backend and TCP services that flags name, and reports an invalid entry', () => {
  const flags = { defaultBackendService: 'shop/tea', tcpServices: 'shop/tcp' }
  const cluster = new SimulatedCluster(
    [...teaServiceObjects, simpleIngress('a'), configMap('shop/tcp', { 9000: 'shop/tea:80', 9001: 'none' })],
    flags,
  )
  const { text, data } = desiredNginxState(cluster).nginx
  expect([text.includes('listen 9000;'), data.backends['upstream-default-backend'].includes('10.20.3.4')]).toEqual([
    true,
    true,
  ])
  expect(problemsOf(cluster)).toEqual([expect.stringMatching(/ tcp$/)])
})

it('does not render nginx.conf again when the endpoints of the default backend change', () => {
  const cluster = new SimulatedCluster(teaServiceObjects, { defaultBackendService: 'shop/tea' })
  const { baseConfig } = cluster.updatePipeline()
  expect(cluster.put(endpoints).updatePipeline().baseConfig).toBe(baseConfig)
})

it('writes endpoints into nginx.conf when there is no Lua', () => {
  const cluster = new SimulatedCluster(
    [...teaServiceObjects, simpleIngress('a')],
    { balancing: 'static' },
    { routes: 'static' },
  )
  cluster.updatePipeline()
  expect(desiredNginxState(cluster.put(endpoints)).nginx.text).toContain('server 10.9.9.1:8080;')
})

it('emits the default certificate as a file, which nginx.conf names under filesDir', () => {
  const cluster = new SimulatedCluster([...teaServiceObjects, simpleIngress('a')])
  const [file] = cluster.updatePipeline().outputs.files.values()
  expect([
    file.content,
    desiredNginxState(cluster).nginx.text.includes(`ssl_certificate /files/${file.name};`),
  ]).toEqual(['PEM', true])
})

it.each([
  [
    'with a routing table',
    [simpleIngress('a', { 'ssl-ciphers': 'HIGH' }), simpleIngress('p', { 'ssl-passthrough': 'true' })],
    ['_', 'p.example.org'],
    true,
  ],
  ['without a routing table', [settingsConfigMap({ 'location-snippet': 'location /a {}' })], [], false],
])('%s, the base configuration lists its routed hosts and settings classes', (_, objects, routed, hasClasses) => {
  const { baseConfig } = new SimulatedCluster([...backend('shop/tea'), ...objects], {
    gateway: undefined,
  }).updatePipeline()
  expect([[...baseConfig.routingTableHosts], baseConfig.classes.length > 0]).toEqual([routed, hasClasses])
})

it('passes every host, backend and route to the transform of an extension', () => {
  const cluster = new SimulatedCluster([...gatewayBaseObjects, simpleIngress('a'), httpRoute('r')])
  const transform = (tree, { servers, backends, gateway }) => {
    const names = [servers.at(-1).host, backends[0].name, gateway.ports[0].listeners[0].routes[0].ref.name]
    return [...tree, raw(`# ${names.join(' ')}`)]
  }
  cluster.pipeline.configure({}, { extension: { file: 'a.mjs', transform } })
  expect(desiredNginxState(cluster).nginx.text).toMatch(
    /server_name a\.example\.org;[\s\S]*# a\.example\.org shop-tea-80 r\n/,
  )
})

it('keeps hosts in the routing table with an extension that has no transform', () => {
  const cluster = new SimulatedCluster([...teaServiceObjects, simpleIngress('a')])
  cluster.pipeline.configure({}, { extension: { file: 'a.mjs', families: [] } })
  expect(desiredNginxState(cluster).nginx.data.routes).toHaveProperty(['a.example.org'])
})
