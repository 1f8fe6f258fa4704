import { snapshotOf } from '@kubewire/kube-model'
import { describe, expect, it } from 'vitest'
import { simulatedOptions } from '../../../fixtures/sync-cluster.ts'
import { gatewayBaseObjects, httpRoute, settingsConfigMap, simpleIngress } from '../../../fixtures/sync-objects.ts'
import { checkConfig } from '../../../language/syntax/check.ts'
import { printConfig } from '../../../language/syntax/print.ts'
import { simulateGateway } from '../../../simulate/gateway.ts'
import { translateCluster } from '../../translate-cluster.ts'
import { renderRouted } from '../render-routed.ts'

const host = 'a.example.org'
const token = '/.well-known/acme-challenge/a_B-9'
const solver = (annotations = {}) => simpleIngress('solver', annotations, { host, path: token })
const route = (...hostnames) => httpRoute('r', { hostnames })
const modules = { modsecurity: { rules: '/rules.conf' } }

/** Returns how the host is served, according to the simulator, the problems and nginx.conf. */
function served(objects) {
  const snapshot = snapshotOf([...gatewayBaseObjects, ...objects])
  const { value: model, problems } = translateCluster(snapshot, { ...simulatedOptions, modules })
  const { tree, table } = renderRouted(model)
  const blocks = printConfig(tree).split(/^ *server \{$/m)
  const named = blocks.filter((text) => text.includes(`server_name ${host};`))
  expect(checkConfig(tree)).toEqual([])
  return {
    routedPaths: ['/', token].filter((path) => simulateGateway(model, { host, path })?.rules.length > 0),
    isShadowed: problems.some(({ message }) => message.includes(`serves ${host}`)),
    servers: named.map((text) => (text.includes('route_shared') ? 'router' : 'own')),
    hasEntry: host in table,
  }
}

const shared = { routedPaths: ['/'], isShadowed: false, hasEntry: true }
const kept = { routedPaths: [], isShadowed: true }
const inBlock = { servers: ['own'], hasEntry: false }

describe.each([
  ['with the default settings', {}, []],
  ['with ssl-reject-handshake', { 'ssl-reject-handshake': 'true' }, ['router']],
  ['with ModSecurity', { 'enable-modsecurity': 'true' }, ['router']],
  ['with a server snippet', { 'server-snippet': 'location /metrics { return 410; }' }, ['router']],
])('%s', (_, data, servers) => {
  const beside = (...objects) => served([settingsConfigMap(data), ...objects])

  it.each([[[host]], [['*.example.org']], [[]]])(
    'an ACME solver Ingress takes only its challenge path from a route with the hostnames %j',
    (hostnames) => {
      expect(beside(solver(), route(...hostnames))).toEqual({ ...shared, servers })
    },
  )

  it('an Ingress with a path other than a challenge takes the whole host from a route', () => {
    expect(beside(solver(), simpleIngress('page', {}, { host, path: '/page' }), route(host))).toMatchObject(kept)
  })

  it('a solver Ingress that needs a server block takes the whole host, and the route gets a problem', () => {
    const firewall = { 'enable-modsecurity': String(!('enable-modsecurity' in data)) }
    for (const annotations of [{ 'ssl-ciphers': 'HIGH' }, firewall])
      expect(beside(solver(annotations), route(host))).toEqual({ ...kept, ...inBlock })
  })
})

describe('where Ingress hosts have server blocks', () => {
  const beside = (...objects) => served([settingsConfigMap({ 'ssl-reject-handshake': 'true' }), solver(), ...objects])
  const hostless = simpleIngress('all', {}, { host: '' })

  it.each([
    ['an Ingress without a host', hostless],
    ['a wildcard alias', simpleIngress('alias', { 'server-alias': '*.example.org' }, { host: 'other.test' })],
  ])('a solver Ingress and a route share their host alongside %s', (_, other) => {
    expect(beside(route(host), other)).toEqual({ ...shared, servers: ['router'] })
  })

  it.each([
    ['no route has its host', [route('b.example.org')]],
    [
      'a wildcard Ingress takes the host from the route',
      [route(host), simpleIngress('wild', {}, { host: '*.example.org' })],
    ],
    ['a catch-all Ingress takes the host from a route without hostnames', [route(), hostless]],
    ['no Gateway is served', [route(host), settingsConfigMap({ 'server-snippet': 'include more.conf;' })]],
  ])('a solver Ingress gets a server block if %s', (_, objects) => {
    expect(beside(...objects)).toMatchObject({ routedPaths: [], ...inBlock })
  })
})
