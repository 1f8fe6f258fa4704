// `explain`, lint and diff on TLS, TCP and UDP routes, for ingress-ts and for another controller.

import { diff, explain, lint, printDiagnosis } from '@kubewire/analysis'
import { describe, expect, it } from 'vitest'
import { outcomeOf, shop } from './shop.ts'

const apiVersion = 'gateway.networking.k8s.io/v1'
const address = '203.0.113.7'
const route = (kind, parentRef, backendRefs, hostnames, name = 'main') => ({
  apiVersion,
  kind,
  metadata: { namespace: 'shop', name },
  spec: { parentRefs: [{ name: 'data', ...parentRef }], ...(hostnames && { hostnames }), rules: [{ backendRefs }] },
})
const grant = (kind, namespace) => ({
  apiVersion,
  kind: 'ReferenceGrant',
  metadata: { namespace, name: 'routes' },
  spec: {
    from: [{ group: 'gateway.networking.k8s.io', kind, namespace: 'shop' }],
    to: [{ group: '', kind: 'Service' }],
  },
})
const api = { name: 'api', port: 80 }
const gone = { name: 'gone', port: 80 }
const db = { name: 'db', namespace: 'data', port: 5432 }
const dns = { name: 'kube-dns', namespace: 'kube-system', port: 53 }
const tcp = (...backendRefs) => route('TCPRoute', { sectionName: 'tcp' }, backendRefs)
const tls = (host, backend = api, name = 'main') => route('TLSRoute', {}, [backend], [host], name)
const udp = (backend) => route('UDPRoute', { port: 53 }, [backend])

function cluster(gatewayClassName, more, listeners = []) {
  const { gateway: _gateway, route: _route, controller: _controller, ...objects } = shop()
  const spec = {
    gatewayClassName,
    listeners: [
      { name: 'tcp', protocol: 'TCP', port: 5432 },
      { name: 'udp', protocol: 'UDP', port: 53 },
      { name: 'tls', protocol: 'TLS', port: 443, hostname: '*.example.net', tls: { mode: 'Passthrough' } },
      ...listeners,
    ],
  }
  const status = { addresses: [{ value: address }] }
  return [
    ...Object.values(objects),
    { apiVersion, kind: 'Gateway', metadata: { namespace: 'shop', name: 'data' }, spec, status },
    ...more,
  ]
}
const ask = async (objects, to, more = {}) => {
  const diagnosis = await explain(objects, { to, ...more }, { isComplete: true })
  return [outcomeOf(diagnosis), printDiagnosis(diagnosis)]
}
const errors = (objects) =>
  lint(objects)
    .findings.filter(({ severity }) => severity === 'error')
    .map(({ rule }) => rule)
const backendRef = (kind, at = 0) => `${kind} shop/main spec.rules[0].backendRefs[${at}]`
const listeners = 'Gateway shop/data spec.listeners'
const [port, byName] = [`${address}:5432`, 'db.example.net:443']

describe.each(['kubewire', 'cilium'])('a Gateway of class %s', (className) => {
  it.each([
    ['a TCPRoute', [tcp(api)], port, 'reaches'],
    ['a TCPRoute by any name', [tcp(api)], 'db.example.com:5432', 'reaches'],
    ['a ReferenceGrant', [tcp(db), grant('TCPRoute', 'data')], port, 'reaches'],
    ['a grant for another kind', [tcp(db), grant('HTTPRoute', 'data')], port, 'fails', backendRef('TCPRoute')],
    ['a missing backend with a weight', [tcp(api, gone)], port, 'partly', backendRef('TCPRoute', 1)],
    ['a missing backend without one', [tcp({ ...gone, weight: 0 }, api)], port, 'reaches'],
    ['no weight at all', [tcp({ ...api, weight: 0 })], port, 'fails', 'TCPRoute shop/main spec.rules[0].backendRefs'],
    [
      'a wrong section',
      [route('TCPRoute', { sectionName: 'sql' }, [api])],
      port,
      'fails',
      'TCPRoute shop/main spec.parentRefs[0]',
    ],
    ['a host that an Ingress has', [tcp(api)], 'front.example.org:5432', 'unknown', 'Gateway shop/data'],
    ['no route', [], port, 'fails', listeners],
    ['no listener', [tcp(api)], `${address}:5433`, 'fails', listeners],
    ['UDP to a TCP listener', [tcp(api)], `${port}/udp`, 'fails', listeners],
    [
      'two routes of unknown age',
      [tcp(gone), route('TCPRoute', {}, [api], undefined, 'next')],
      port,
      'unknown',
      backendRef('TCPRoute'),
    ],
    ['a UDPRoute', [udp(dns), grant('UDPRoute', 'kube-system')], `${address}:53/udp`, 'reaches'],
    ['a UDPRoute to a TCP port', [udp(api)], `${address}:53/udp`, 'fails', backendRef('UDPRoute')],
    ['a TLSRoute', [tls('db.example.net')], byName, 'reaches'],
    ['a TLSRoute and a URL', [tls('db.example.net')], 'https://db.example.net/cups', 'reaches'],
    [
      'an exact name before a wildcard',
      [tls('*.example.net', api, 'all'), tls('db.example.net', gone)],
      byName,
      'fails',
      backendRef('TLSRoute'),
    ],
    [
      'a name outside the listener',
      [tls('db.example.com')],
      'db.example.com:443',
      'fails',
      'TLSRoute shop/main spec.parentRefs[0]',
    ],
    ['plain HTTP to a TLSRoute', [tls('db.example.net')], 'http://db.example.net:443/', 'fails', listeners],
    ['an address without a server name', [tls('db.example.net')], `${address}:443`, 'unknown', listeners],
  ])('explains %s', async (_, more, to, ...expected) => {
    const [outcome, text] = await ask(cluster(className, more), to)
    expect(outcome, text).toEqual(expected)
  })

  it("follows a Pod's connection through the Gateway's Service", async () => {
    const labels = { 'gateway.networking.k8s.io/gateway-name': 'data' }
    const { web, api: service } = shop()
    const proxy = {
      ...web,
      metadata: { namespace: 'shop', name: 'proxy', labels },
      status: { ...web.status, podIP: '10.244.1.9', podIPs: [] },
    }
    const spec = {
      selector: labels,
      ports: [
        { name: 'tcp', port: 5432 },
        { name: 'status', port: 15_021 },
      ],
    }
    const objects = cluster(className, [tcp(gone), proxy, { ...service, metadata: proxy.metadata, spec }])
    const at = async (to) => (await ask(objects, to, { from: 'pod/shop/web' }))[0]
    for (const to of ['proxy:5432', 'svc/shop/proxy:tcp'])
      expect(await at(to)).toEqual(['fails', backendRef('TCPRoute')])
    expect(await at('proxy:15021')).toEqual(['reaches'])
    expect(await at('proxy:22')).toEqual(['fails', listeners])
  })

  it.each([
    [[tcp(api), tls('db.example.net'), udp(dns), grant('UDPRoute', 'kube-system')], []],
    [[tcp({ ...api, port: 8080 })], ['route-invalid']],
    [[tcp(db)], ['route-invalid']],
    [[tcp({ ...db, namespace: 'elsewhere' })], []],
    [[udp(api)], ['route-invalid']],
    [[route('TCPRoute', { sectionName: 'udp' }, [api])], ['route-not-attached']],
    [[tls('db.example.com')], ['route-not-attached']],
  ])('lints routes, case %#', (more, expected) => {
    expect(errors(cluster(className, more))).toEqual(expected)
  })

  it.each([
    ['a new route', [], [tcp(api)], 'port 5432/TCP to Service shop/api:80'],
    ['a new grant', [tcp(db)], [tcp(db), grant('TCPRoute', 'data')], 'port 5432/TCP to Service data/db:5432'],
    ['a new weight', [tcp(api, { ...gone, weight: 0 })], [tcp(api, gone)], 'port 5432/TCP to Service shop/gone:80'],
    ['a new server name', [], [tls('db.example.net')], 'port 443/TLS for db.example.net to Service shop/api:80'],
  ])('diff shows the port that %s exposes, before a new host', (_, before, after, question) => {
    const [old, now] = [
      cluster(className, before).filter(({ metadata }) => metadata.name !== 'front'),
      cluster(className, after),
    ]
    expect(diff(old, now).exposed.map((one) => one.question)).toEqual([question, '/api'])
    expect(diff(now, old).cut.map((one) => one.question)).toContain(question)
  })
})

it('another controller may terminate TLS for a TCPRoute, and share a port between HTTPS and TLS', async () => {
  const secured = { mode: 'Terminate', certificateRefs: [{ name: 'key' }] }
  const more = [
    { name: 'amqps', protocol: 'TLS', port: 5671, tls: secured },
    { name: 'https', protocol: 'HTTPS', port: 443, hostname: 'www.example.net', tls: secured },
  ]
  const routes = [
    route('TCPRoute', { sectionName: 'amqps' }, [api]),
    tls('db.example.net'),
    route('HTTPRoute', {}, [api], ['www.example.net']),
  ]
  const objects = cluster('cilium', routes, more)
  expect(errors(objects)).toEqual([])
  for (const to of [byName, 'https://www.example.net/']) expect((await ask(objects, to))[0]).toEqual(['reaches'])
  expect((await ask(objects, `${address}:5671`, { headers: ['Host: mq.example.net'] }))[0]).toEqual(['reaches'])
  expect(errors(cluster('kubewire', routes, more))).toEqual(['route-not-attached'])
})

describe.each(['kubewire', 'cilium'])('a terminating listener of class %s', (className) => {
  const withTls = (settings, ...more) =>
    cluster(
      className,
      [route('TLSRoute', { sectionName: 'mq' }, [api], ['mq.example.net']), ...more],
      [{ name: 'mq', protocol: 'TLS', port: 5671, tls: settings }],
    )
  const terminate = { certificateRefs: [{ name: 'key' }] }
  const question = 'port 5671/TLS for mq.example.net to Service shop/api:80'

  it('reaches the backend of its TLSRoute', async () => {
    expect(errors(withTls(terminate))).toEqual([])
    expect(await ask(withTls(terminate), 'mq.example.net:5671')).toEqual([
      ['reaches'],
      expect.stringMatching(/terminates\s+TLS/),
    ])
  })

  it('fails in explain, lint and diff if its Secret lacks a ReferenceGrant', async () => {
    const broken = withTls({ certificateRefs: [{ name: 'key', namespace: 'data' }] })
    expect((await ask(broken, 'mq.example.net:5671'))[0][0]).toBe('fails')
    expect(lint(broken).findings.map(({ rule }) => rule)).toContain('gateway-invalid')
    expect(diff(withTls(terminate), broken).cut.map((one) => one.question)).toContain(question)
  })

  it('notes in explain that its Secret is not in the input', async () => {
    const notes = async (settings) => (await explain(withTls(settings), { to: 'mq.example.net:5671' })).notes
    const note = 'Secret shop/key of listener mq is not in the input, and is assumed to exist'
    expect(await notes(terminate)).toContain(note)
    expect(await notes({ ...terminate, mode: 'Passthrough' })).not.toContain(note)
  })

  it('loses TLS to the backend when it replaces passthrough, unless a BackendTLSPolicy applies', () => {
    const spec = {
      targetRefs: [{ group: '', kind: 'Service', name: 'api' }],
      validation: { hostname: 'api.example.net', wellKnownCACertificates: 'System' },
    }
    const policy = { apiVersion, kind: 'BackendTLSPolicy', metadata: { namespace: 'shop', name: 'api' }, spec }
    const lost = (after) => diff(withTls({ mode: 'Passthrough' }), after).lostProtections.map((one) => one.question)
    expect(lost(withTls(terminate))).toEqual([`${question}: TLS to the backend`])
    expect(lost(withTls(terminate, policy))).toEqual([])
  })
})

it.each([
  ['mq.example.net', 443, ['port 443/TLS for mq.example.net to Service shop/api:80']],
  ['mq.example.net', 5671, []],
  ['db.example.net', 443, []],
  [undefined, 443, []],
])('diff of adding a broken listener for %s on port %i beside a wildcard cuts %j', (hostname, port, expected) => {
  const certificateRefs = [{ name: 'key', namespace: 'data' }]
  const broken = { name: 'mq', protocol: 'TLS', port, hostname, tls: { certificateRefs } }
  const routes = [tls('mq.example.net')]
  const { cut } = diff(cluster('kubewire', routes), cluster('kubewire', routes, [broken]))
  expect(cut.map(({ question }) => question).filter((text) => text.startsWith('port'))).toEqual(expected)
})

it("the source ranges of ingress-ts's ConfigMap apply to a stream", async () => {
  const metadata = { namespace: 'shop', name: 'ingress-ts-controller' }
  const objects = cluster('kubewire', [
    tcp(api),
    { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { 'denylist-source-range': '192.0.2.1' } },
  ])
  const verdict = async (from) => (await explain(objects, { from, to: port })).verdict
  expect([await verdict('192.0.2.1'), await verdict('192.0.2.2')]).toEqual(['fails', 'reaches'])
})

it('a route whose Gateway is not in the files is unknown, is linted, and counts as exposed', async () => {
  const without = (...more) => cluster('cilium', more).filter(({ kind }) => kind !== 'Gateway')
  expect((await explain(without(tls('db.example.net')), { to: byName })).verdict).toBe('unknown')
  expect(errors(without(tcp(api), tls('db.example.net')))).toEqual([])
  expect(errors(without(tcp({ ...api, port: 81 })))).toEqual(['route-invalid'])
  expect(diff(without(), without(tcp(api))).exposed[0].question).toBe('listener tcp to Service shop/api:80')
})

it.each(['load-balancer-source-ranges', 'allowlist-source-range'])(
  "%s of a Gateway's parameters counts in explain and diff",
  async (key) => {
    const withData = (data) => {
      const objects = cluster('kubewire', [
        tcp(api),
        { apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace: 'shop', name: 'office' }, data },
      ])
      objects.find(({ kind }) => kind === 'Gateway').spec.infrastructure = {
        parametersRef: { group: '', kind: 'ConfigMap', name: 'office' },
      }
      return objects
    }
    const office = withData({ [key]: '198.51.100.0/24' })
    const verdict = async (from) => (await explain(office, { from, to: port })).verdict
    expect(await Promise.all(['198.51.100.1', '192.0.2.1', ''].map(verdict))).toEqual(['reaches', 'fails', 'unknown'])
    expect(diff(withData({ [key]: '10.0.0.0/8' }), withData({})).lostProtections).toMatchObject([
      { before: '10.0.0.0/8', after: 'any client' },
    ])
  },
)

it.each(['kubewire', 'istio'])('a TLSRoute of class %s shares its port with HTTPS', async (className) => {
  const https = { name: 'https', protocol: 'HTTPS', port: 443, tls: { certificateRefs: [{ name: 'later' }] } }
  const objects = cluster(className, [tls('db.example.net')], [https])
  expect((await ask(objects, byName))[1]).toMatch(/reaches.*TLSRoute shop\/main/s)
  expect(errors(objects)).toEqual([])
  expect(diff(cluster(className, [], [https]), objects).exposed[0].question).toContain('for db.example.net')
})
