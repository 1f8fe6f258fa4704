import { expect, it } from 'vitest'
import { desiredNginxState, routingTableHosts } from '../../fixtures/sync-checks.ts'
import { SimulatedCluster } from '../../fixtures/sync-cluster.ts'
import {
  backend,
  settingsConfigMap,
  simpleIngress,
  snippetSettings,
  teaServiceObjects,
} from '../../fixtures/sync-objects.ts'

const named = (host, annotations = {}, more = {}) =>
  simpleIngress(host.replace('*', 'any') || 'all', annotations, { host, ...more })
const moved = (host, path) => named(host, {}, { path })
const block = { 'ssl-ciphers': 'HIGH' }
const www = { 'from-to-www-redirect': 'true' }
const passing = { 'ssl-passthrough': 'true' }
const a = named('a.test')

function started(objects, flags = {}, more = {}) {
  const cluster = new SimulatedCluster([...teaServiceObjects, ...objects], flags, more)
  cluster.updatePipeline()
  return cluster
}

/** Reports whether a change causes nginx.conf to be rendered again. */
function rendersFor(cluster, ...objects) {
  const { baseConfig } = cluster.updatePipeline()
  return cluster.put(...objects).updatePipeline().baseConfig !== baseConfig
}

/** Returns the hosts in the routing table, and those that nginx.conf names. */
function placesOf(cluster) {
  const wanted = desiredNginxState(cluster)
  const names = wanted.nginx.text.match(/(?<=server_name )[\w.]+\.(?:test|example)(?=;)/g) ?? []
  return { routed: routingTableHosts(wanted).join(' '), inText: names.sort().join(' ') }
}

it('puts a host into the routing table, and lists it in nginx.conf only if a wildcard server block could capture it', () => {
  const cluster = started([a, named('own.test', block)])
  expect(rendersFor(cluster, named('b.test', www), named('*.other'))).toBe(false)
  cluster.put(named('*.test', { ...block, 'server-alias': '*.b.test' }))
  expect(placesOf(cluster)).toEqual({
    routed: '*.other a.test b.test www.b.test',
    inText: 'a.test b.test own.test www.b.test',
  })
  expect(rendersFor(cluster, moved('a.test', '/new'), named('c.example'), backend('shop/tea', '10.9.9.1')[1])).toBe(
    false,
  )
  expect(cluster.pipeline.baseConfig.model.servers.map(({ host }) => host)).toEqual(['*.test', '_', 'own.test'])
})

it('replaces the built-in default server with an Ingress that has no host', () => {
  const cluster = started([a, named('b.test', {}, { creationMinute: 1 })])
  expect(rendersFor(cluster, simpleIngress('all', {}, { host: ['', 'a.test'], path: '/all' }))).toBe(true)
  const { servers } = cluster.pipeline.model()
  expect(servers.map(({ host, locations }) => [host, locations.some(({ route }) => route.path === '/all')])).toEqual([
    ['_', true],
    ['a.test', true],
    ['b.test', false],
  ])
})

it('renders nginx.conf for a passthrough host, and for every host once a wildcard host has passthrough', () => {
  const beside = (host) =>
    simpleIngress(
      `beside-${host.replace('*', 'any')}`,
      {},
      { host: [host, `other.${host.slice(2)}`], path: '/b', creationMinute: 1 },
    )
  const cluster = started([a, named('*.example', block)])
  expect(rendersFor(cluster, named('p.test', passing), beside('p.test'))).toBe(true)
  cluster.put(named('p.example', { ...passing, ...block }))
  expect(rendersFor(cluster, moved('a.test', '/1'))).toBe(false)
  cluster.put(named('*.wild', passing), beside('*.wild'))
  expect(rendersFor(cluster, moved('a.test', '/2'))).toBe(true)
})

it('puts www redirects into nginx.conf if the ConfigMap has a server-snippet, and orders stream snippets by age', () => {
  const streaming = (host, minute) =>
    named(host, { 'stream-snippet': `server { listen ${minute}; }` }, { creationMinute: minute })
  const snippet = settingsConfigMap({ ...snippetSettings, 'server-snippet': 'gzip off;' })
  const cluster = started([
    snippet,
    named('c.test', www),
    named('b.test', www),
    streaming('s.test', 2),
    streaming('t.test', 1),
  ])
  const { wwwRedirects, streamSnippets } = cluster.pipeline.baseConfig.model
  expect([wwwRedirects.map(({ from }) => from), streamSnippets.join().match(/\d/g)]).toEqual([
    ['www.b.test', 'www.c.test'],
    ['1', '2'],
  ])
  expect(rendersFor(cluster, a)).toBe(false)
})

it.each([
  ['ssl-reject-handshake', [settingsConfigMap({ 'ssl-reject-handshake': 'true' })], {}],
  ['--routes=static', [], { routes: 'static' }],
])('every host has a server block with %s', (_, objects, more) => {
  expect(placesOf(started([a, ...objects], {}, more))).toEqual({ routed: '', inText: 'a.test' })
})

it('tracks the endpoints of a default-backend Service that is set with a custom annotation prefix', () => {
  const annotations = { 'own.example/default-backend': 'milk', 'own.example/server-alias': 'b.test' }
  const cluster = started([...backend('shop/milk', '10.20.3.6'), named('a.test', annotations), named('b.test')], {
    annotationsPrefix: 'own.example',
  })
  const { sharedDictData } = cluster.pipeline.outputs
  expect([sharedDictData.routes.getAll('b.test').length, sharedDictData.routes.get('a.test').includes('milk')]).toEqual(
    [1, true],
  )
  cluster.put(backend('shop/milk', '10.20.3.7')[1]).updatePipeline()
  expect(sharedDictData.backends.get('custom-default-backend-shop-milk')).toContain('10.20.3.7')
})

it('lists each regex path, with its field, for nginx to compile', () => {
  const regex = named('b.test', { 'use-regex': 'true' }, { path: '/t.a' })
  const { regexUses } = started([moved('a.test', '/plain'), regex]).pipeline.outputs
  expect(['^/t.a', '^/plain'].map((pattern) => regexUses.getAll(pattern))).toEqual([
    [{ ingress: { key: 'shop/b.test', field: 'spec.rules[0].http.paths[0]' } }],
    [],
  ])
})
