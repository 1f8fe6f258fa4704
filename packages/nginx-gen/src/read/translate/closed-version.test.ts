import { snapshotOf } from '@kubewire/kube-model'
import { describe, expect, it } from 'vitest'
import { secret } from '../../fixtures/objects.ts'
import { pem } from '../../fixtures/pem.ts'
import { simulatedOptions } from '../../fixtures/sync-cluster.ts'
import { gatewayBaseObjects, settingsConfigMap, simpleIngress } from '../../fixtures/sync-objects.ts'
import { renderConfig } from '../../generate/nginx-conf/render.ts'
import { renderRouted } from '../../generate/routing/render-routed.ts'
import { translateCluster } from '../../generate/translate-cluster.ts'
import { simulateRequest } from '../../simulate/run.ts'

const translated = (objects, options = {}) =>
  translateCluster(snapshotOf([...gatewayBaseObjects, ...objects]), { ...simulatedOptions, ...options })

function statusOf({ value }, path, host = 'a.example.org') {
  const { outcome } = simulateRequest(renderConfig(value), { host, path })
  return outcome.status ?? (outcome.upstream === 'upstream-default-backend' ? 404 : 200)
}

it.each([
  [{ 'auth-url': 'http://auth.example/' }, {}, '/admin', 503, 200],
  [{ 'denylist-source-range': '192.0.2.0/24', 'use-regex': 'true' }, {}, '/[a-z]dmin', 503, 200],
  [{ 'auth-type': 'basic', 'rewrite-target': '/' }, {}, '/adm(', 503, 200],
  [{ 'configuration-snippet': 'deny all;' }, {}, '/admin', 503, 200],
  [{ 'auth-tls-secret': 'shop/ca' }, {}, '/admin', 403, 403],
  [
    { 'server-snippet': 'location /metrics { deny all; }' },
    { 'allow-snippet-annotations': 'true' },
    '/admin',
    503,
    503,
  ],
  [
    { 'server-snippet': 'location /metrics { deny all; }' },
    { 'allow-snippet-annotations': 'false' },
    '/admin',
    503,
    200,
  ],
  [{ 'server-snippet': 'expires 1h;' }, { 'allow-snippet-annotations': 'true' }, '/admin', 200, 200],
  [{ 'auth-type': 'basic', 'use-regex': 'ture' }, {}, '/[a-z]dmin', 503, 200],
  [{}, { 'global-auth-url': 'http://auth.example/' }, '/admin', 503, 200],
  [{ 'enable-global-auth': 'false' }, { 'global-auth-url': 'http://auth.example/' }, '/admin', 200, 200],
  [{}, { 'whitelist-source-range': '10.0.0.0/8, 127.0.0.1' }, '/admin', 503, 200],
  [{}, { 'denylist-source-range': '203.0.113.0/24' }, '/admin', 200, 200],
  [{ 'configuration-snippet': 'add_header a b;' }, {}, '/admin', 200, 200],
  [{ 'auth-type': 'basic', canary: 'true' }, {}, '/admin', 200, 200],
])(
  'a rejected Ingress with %j, the settings %j and the path %s gives %i there, and %i on the rest of the host',
  (annotations, data, path, ...statuses) => {
    const rejected = simpleIngress('admin', { ...annotations, 'limit-rps': 'many' }, { host: 'a.example.org', path })
    const translation = translated([
      simpleIngress('a', { 'enable-global-auth': 'false' }),
      rejected,
      settingsConfigMap(data),
    ])
    expect([statusOf(translation, '/admin'), statusOf(translation, '/shop')]).toEqual(statuses)
    expect([translation.accepted, translation.refused]).toMatchObject([[{ name: 'a' }], [{ name: 'admin' }]])
  },
)

it('a closed version omits the hosts and paths that got its Ingress rejected', () => {
  const one = simpleIngress('a', { 'auth-type': 'basic' }, { host: ['a.example.org', 'a;b'], tlsSecretName: 'x\ny' })
  one.spec.rules[0].http.paths.push({ path: '/\n' })
  expect(translated([one]).value.servers.map(({ host, locations }) => [host, locations.length])).toEqual([
    ['_', 1],
    ['a.example.org', 1],
  ])
})

describe('an Ingress with access rules that exceeds a limit returns 503 on its own paths only', () => {
  const times = (count, make) => Array.from({ length: count }, (_, at) => make(at))
  const long = (at) => `/${at}${'x'.repeat(1000)}`
  const addPaths = (paths) => (spec) => {
    const [first] = spec.rules[0].http.paths
    spec.rules[0].http.paths.push(...paths.map((path) => ({ ...first, path })))
  }
  const addCertificates = (spec) => {
    spec.rules.push(...times(400, (at) => ({ host: `h${at}.example.org` })))
    spec.tls = times(400, (at) => ({ secretName: `s${at}` }))
  }

  it.each([
    ['paths', {}, '/admin', addPaths(times(2400, long))],
    ['certificates', {}, '/admin', addCertificates],
    ['capture groups', { 'use-regex': 'true' }, `/admin${times(33, (at) => `(?<g${at}>x?)`).join('')}`, () => {}],
  ])('too many %s', (_, annotations, path, grow) => {
    const large = simpleIngress(
      'admin',
      { ...annotations, 'auth-url': 'http://auth.example/' },
      { host: 'a.example.org', path, creationMinute: 5 },
    )
    grow(large.spec)
    const translation = translated([simpleIngress('a'), large])
    expect(translation.problems).toContainEqual(expect.objectContaining({ code: 'NGX_BUDGET' }))
    expect([statusOf(translation, '/admin'), statusOf(translation, '/shop')]).toEqual([503, 200])
    expect(translation.refused).toMatchObject([{ name: 'admin' }])
  })

  it('a rejected Ingress with client certificates and no server block left', () => {
    const annotations = { 'auth-tls-secret': 'shop/ca', 'limit-rps': 'many' }
    const late = simpleIngress('admin', annotations, { host: 'a.example.org', path: '/admin', creationMinute: 5 })
    const translation = translated([simpleIngress('a'), late], { maxServerBlocks: 0 })
    expect([statusOf(translation, '/admin'), statusOf(translation, '/shop')]).toEqual([503, 200])
  })

  it('a named capture group with no server block left', () => {
    const annotations = { 'auth-url': 'http://auth.example/', 'use-regex': 'true' }
    const late = simpleIngress('admin', annotations, {
      host: 'a.example.org',
      path: '/admin/(?<rest>.*)',
      creationMinute: 5,
    })
    const translation = translated([simpleIngress('a'), late], { maxServerBlocks: 0 })
    expect([statusOf(translation, '/admin/x'), statusOf(translation, '/shop')]).toEqual([503, 200])
  })
})

describe('--max-server-blocks', () => {
  const ca = secret('shop/ca', { 'ca.crt': pem.certificate })
  const blocks = ({ value }) => renderRouted(value).hosts.filter(({ kind }) => kind === 'static').length

  it.each([
    [{ 'auth-tls-secret': 'shop/ca' }, '/'],
    [{ 'ssl-ciphers': 'HIGH' }, '/'],
    [{ 'ssl-prefer-server-ciphers': 'false' }, '/'],
    [{ 'server-alias': '*.a.example' }, '/'],
    [{ 'use-regex': 'true', 'auth-type': 'basic' }, '/(?<rest>.*)'],
    [{ 'use-regex': 'true', 'upstream-vhost': '$1' }, '/(.*)'],
  ])('counts %j with the path %s', (annotations, path) => {
    const objects = [ca, simpleIngress('a', annotations, { path })]
    expect([
      blocks(translated(objects, { maxServerBlocks: 1 })),
      blocks(translated(objects, { maxServerBlocks: 0 })),
    ]).toEqual([1, 0])
  })

  it('favours the older Ingresses of each namespace, and denies a protected one over the limit', () => {
    const tls = { 'auth-tls-secret': 'shop/ca' }
    const objects = [
      simpleIngress('a', tls, { creationMinute: 2 }),
      simpleIngress('b', tls),
      simpleIngress('same-host', tls, { host: 'b.example.org', path: '/x', creationMinute: 3 }),
      simpleIngress('routed', { 'rewrite-target': '/$1', 'server-alias': 'x.example' }, { creationMinute: 3 }),
      simpleIngress('bar/c', { 'ssl-ciphers': 'HIGH' }, { creationMinute: 3 }),
    ]
    const translation = translated([ca, ...objects], { maxServerBlocks: 1 })
    expect([translation.refused, statusOf(translation, '/')]).toMatchObject([[{ name: 'a' }], 503])
  })
})
