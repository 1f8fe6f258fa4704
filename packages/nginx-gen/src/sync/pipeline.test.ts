// Each scenario is a list of changes. After each of them, the pipeline must have what a translation of the whole cluster gives.

import { ingress, service } from '@kubewire/kube-model/testing'
import { describe, expect, it } from 'vitest'
import { ingressClaimant } from '../claims/claims.ts'
import { configMap, secret } from '../testing/objects.ts'
import { pem } from '../testing/pem.ts'
import { answerOf, withFullTranslation } from '../testing/sync-checks.ts'
import {
  around,
  backend,
  gateway,
  gatewayObject,
  httpRoute,
  settings,
  site,
  withSnippets,
} from '../testing/sync-objects.ts'
import { Simulation } from '../testing/sync-simulation.ts'

const gone = (object) => ({ gone: object })
const milk = backend('shop/milk', '10.20.3.6')
const pair = secret('shop/cert', { 'tls.crt': pem.certificate, 'tls.key': pem.key, 'ca.crt': pem.certificate })
const canary = site('canary', { canary: 'true', 'canary-weight': '30' }, { host: 'a.example.org', to: 'milk' })
const block = { 'ssl-ciphers': 'HIGH' }
const withDefault = (one, rules = one.spec.rules) => ({
  ...one,
  spec: { rules, defaultBackend: one.spec.rules[0].http.paths[0].backend },
})
const ewma = { 'load-balance': 'ewma' }
const to = (more) => ({ rules: [{ backendRefs: [{ name: 'tea', port: 80 }], ...more }] })
const https = { protocol: 'HTTPS', port: 443, tls: { certificateRefs: [{ name: 'cert' }] } }
const policy = (hostname) =>
  gatewayObject('BackendTLSPolicy', 'tea', {
    targetRefs: [{ group: '', kind: 'Service', name: 'tea' }],
    validation: { hostname, caCertificateRefs: [{ group: '', kind: 'ConfigMap', name: 'ca' }] },
  })
const withParameters = gateway('shop/edge')
withParameters.spec.infrastructure = { parametersRef: { group: '', kind: 'ConfigMap', name: 'parameters' } }
const guarded = to({ filters: [{ type: 'ExtensionRef', extensionRef: { group: '', kind: 'ConfigMap', name: 'own' } }] })
const withClientPair = { ...gateway('shop/second', [{ hostname: '*.example' }]) }
withClientPair.spec.tls = { backend: { clientCertificateRef: { name: 'cert' } } }
const className = (controller) => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'IngressClass',
  metadata: { name: 'nginx' },
  spec: { controller },
})
const ofClass = (one) => ({ ...one, spec: { ...one.spec, ingressClassName: 'nginx' } })

const scenarios = {
  'a canary changes the backend for every host of the Service': [
    ...milk,
    site('a'),
    site('b'),
    canary,
    site('c', {}, { minute: 1 }),
    gone(site('a')),
    site('a'),
    gone(canary),
    site('d'),
  ],
  'affinity on one host makes the Service sticky for all': [
    site('a'),
    site('b', { affinity: 'cookie' }),
    site('c', { affinity: 'cookie' }),
    gone(site('b')),
    site('c'),
  ],
  'a host links a group that changes its backends to the users of its other Services': [
    ...milk,
    site('x', { 'affinity-mode': 'persistent' }, { to: 'milk' }),
    site('a'),
    site('b', { affinity: 'cookie' }, { host: 'a.example.org', path: '/b', to: 'milk' }),
    site('y', {}, { to: 'milk' }),
  ],
  'a default backend takes over while there are no endpoints': [
    ...milk,
    site('a', { 'default-backend': 'milk' }),
    site('b', { 'default-backend': 'milk', 'custom-http-errors': '404' }, { to: 'none' }),
    backend('shop/tea')[1],
    backend('shop/milk', '10.20.3.7')[1],
  ],
  'the oldest Ingress decides the balancing, or the newest default backend': [
    site('a', {}, { minute: 2 }),
    site('b', ewma, { minute: 1 }),
    site('c', {}, { minute: 3 }),
    withDefault(site('d', {}, { minute: 2 })),
    withDefault(site('e', ewma, { minute: 3 })),
    withDefault(site('f', {}, { minute: 1 })),
    gone(site('e')),
  ],
  'two Services have one backend name': [
    ...backend('shop/eu-api', '10.20.0.1'),
    ...backend('shop-eu/api', '10.20.0.2'),
    site('a', {}, { to: 'eu-api' }),
    site('shop-eu/b', {}, { to: 'api' }),
    gone(site('a')),
  ],
  'Ingresses share a host and leave it': [
    site('a'),
    site('b', {}, { host: ['a.example.org', 'c.example.org'] }),
    site('c', {}, { path: '/c' }),
    gone(site('b')),
    site('c', {}, { host: 'a.example.org', path: '/c' }),
    gone(site('a')),
  ],
  'aliases and redirects give way to hosts': [
    site('a', { 'server-alias': 'B.example.org,.c.example.org', 'from-to-www-redirect': 'true' }),
    site('bar/b'),
    site('c'),
    site('w', {}, { host: 'www.a.example.org' }),
    gone(site('w')),
    settings({ 'server-snippet': 'add_header a b;' }),
  ],
  'an alias gives way to an older route or alias': [
    site('bar/a', { 'server-alias': 'r.routes.example,x.example' }, { minute: 1 }),
    httpRoute('r'),
    site('b', { 'server-alias': 'x.example' }),
    gone(httpRoute('r')),
    gone(site('b')),
  ],
  'names under the pattern of a server block are listed': [
    pair,
    site('a', { 'from-to-www-redirect': 'true' }),
    site('x', {}, { host: 'x.tea.example' }),
    httpRoute('r', { hostnames: ['r.tea.example', '*.r.tea.example'] }),
    site('t', { 'server-alias': '*.tea.example,*.org' }, { host: 'tea.example', tls: 'cert' }),
    site('w', block, { host: '*.example.org' }),
    gone(site('t')),
  ],
  'an Ingress without a host': [
    pair,
    site('a'),
    httpRoute('r'),
    site('all', {}, { host: '' }),
    site('all', { 'auth-tls-secret': 'shop/cert' }, { host: '' }),
    site('b', block),
    withDefault(site('all'), []),
    gone(site('all')),
  ],
  'passthrough follows endpoints, and leaves exact hosts to their Ingress': [
    service('shop/tea', { clusterIP: 'None', ports: [{ port: 80, targetPort: 8080 }] }),
    site('a'),
    site('p', { 'ssl-passthrough': 'true' }),
    backend('shop/tea', '10.20.3.9')[1],
    site('w', { 'ssl-passthrough': 'true' }, { host: '*.example.org' }),
    site('b'),
  ],
  'stream snippets stay in the order of age': [
    settings(withSnippets),
    site('b', { 'stream-snippet': 'server { listen 1; }' }, { minute: 1 }),
    site('a', { 'stream-snippet': 'server { listen 2; }' }, { minute: 2 }),
    site('c', { 'stream-snippet': 'server { listen 3; }' }),
  ],
  'redirects stay in order': [
    site('b', { 'from-to-www-redirect': 'true', ...block }),
    site('a', { 'from-to-www-redirect': 'true', ...block }),
  ],
  'a server snippet of the ConfigMap gives a redirect a server block': [
    settings({ 'server-snippet': 'gzip off;' }),
    site('a'),
    site('b', { 'from-to-www-redirect': 'true' }),
    gone(site('b')),
  ],
  'one of several routes of a hostname changes': [
    httpRoute('a', { hostnames: ['x.example'] }),
    httpRoute('b', { hostnames: ['x.example'], ...to({ matches: [{ path: { value: '/b' } }] }) }),
    httpRoute('b', { hostnames: ['x.example'], ...to({ matches: [{ path: { value: '/c' } }] }) }),
  ],
  'a setting gives every host a server block': [
    site('a'),
    httpRoute('r'),
    settings({ 'ssl-reject-handshake': 'true' }),
    httpRoute('s'),
    site('t', { 'server-alias': '*.example' }),
    settings({}),
  ],
  'Secrets and ConfigMaps come and go': [
    site('a', { 'auth-type': 'basic', 'auth-secret': 'users' }, { host: 'tea.example', tls: 'cert' }),
    pair,
    secret('shop/users', { auth: 'a:b' }),
    secret('bar/cert', { 'tls.crt': pem.certificate, 'tls.key': pem.key }),
    site('bar/b', {}, { host: 'b.tea.example', tls: 'cert' }),
    gone(pair),
    settings({ 'add-headers': 'shop/more' }),
    configMap('shop/more', { a: 'b' }),
  ],
  'an IngressClass changes hands': [
    ofClass(site('a')),
    className('k8s.io/ingress-nginx'),
    className('example.org/other'),
  ],
  'invalid Ingresses with and without access rules': [
    site('a', { 'auth-type': 'none' }),
    site('b', { 'limit-rps': 'x' }),
    site('c', { 'auth-url': 'http://a/' }, { to: 'a b' }),
  ],
  'routes are ordered by kind, age and name': [
    httpRoute('b', { hostnames: ['x.example'] }, 1),
    httpRoute('c', { hostnames: ['x.example'] }, 0),
    httpRoute('a', { hostnames: ['x.example'] }, 1),
    { ...httpRoute('g', { hostnames: ['y.example'] }), kind: 'GRPCRoute' },
    httpRoute('h', { hostnames: ['y.example'] }, 2),
    gone(httpRoute('c')),
  ],
  'listeners change under their routes': [
    pair,
    httpRoute('r', { hostnames: ['x.tea.example', 'b.example'] }),
    gateway('shop/edge', [{ hostname: '*.tea.example' }, https]),
    gone(pair),
    gone(around[1]),
    around[1],
    gone(around[0]),
  ],
  'a newer Gateway does not take the host of a route': [
    httpRoute('r'),
    gateway('bar/edge', [{ hostname: 'r.routes.example' }], 1),
    httpRoute('r', {}, 2),
    gone(httpRoute('r')),
  ],
  'an Ingress shadows a route': [
    httpRoute('r'),
    site('a', {}, { host: 'r.routes.example' }),
    gone(site('a')),
    httpRoute('other', { parentRefs: [{ name: 'none' }] }),
  ],
  'a solver Ingress comes and goes': [
    httpRoute('r'),
    site('a', {}, { host: 'r.routes.example', path: '/.well-known/acme-challenge/x' }),
    site('b', {}, { host: 'r.routes.example' }),
    gone(site('b')),
  ],
  "a Gateway's parameters change under its routes": [
    [withParameters, configMap('shop/own', { 'auth-url': 'http://a.example/' }), httpRoute('r', guarded)],
    configMap('shop/parameters', { 'auth-type': 'basic', 'auth-secret': 'users', 'use-gzip': 'true' }),
    secret('shop/users', { auth: 'ann:{SHA}x' }),
    configMap('shop/parameters', { 'auth-url': 'http://b.example/' }),
    configMap('shop/own', { 'backend-protocol': 'HTTPS', 'proxy-ssl-verify': 'off' }),
  ],
  'a TLSRoute shares the HTTPS port': [
    gateway('shop/edge', [{ protocol: 'TLS', port: 443, hostname: 'r.routes.example', tls: { mode: 'Passthrough' } }]),
    { ...httpRoute('r'), kind: 'TLSRoute' },
    site('a', {}, { host: 'r.routes.example' }),
    gone(site('a')),
  ],
  'policies and filters of routes': [
    pair,
    configMap('shop/ca', { 'ca.crt': pem.certificate }),
    policy('tea.example'),
    withClientPair,
    httpRoute('r', { parentRefs: [{ name: 'edge' }, { name: 'second' }] }),
    policy('not a name'),
    gone(policy('')),
    secret('shop/users', { auth: 'a:b' }),
    configMap('shop/auth', { 'auth-type': 'basic', 'auth-secret': 'users' }),
    httpRoute(
      'r',
      to({ filters: [{ type: 'ExtensionRef', extensionRef: { group: '', kind: 'ConfigMap', name: 'auth' } }] }),
    ),
  ],
}

const ownAddress = {
  gateway: { controllerName: 'kubewire/ingress-ts', serviceType: 'ClusterIP', portsConfigMap: 'shop/ports' },
  hostOwnership: true,
}
const withFlags = {
  'a namespace has a budget of server blocks': [
    { maxServerBlocks: 1 },
    [
      site('a', block, { minute: 1 }),
      site('bar/b', block),
      site('c', { ...block, 'auth-url': 'http://a/' }, { minute: 2 }),
      site('d', block),
      gone(site('d')),
    ],
  ],
  'hosts have owners': [
    { hostOwnership: true },
    [
      site('a'),
      httpRoute('r'),
      site('bar/b', {}, { host: ['a.example.org', 'r.routes.example', 'b.example'], minute: 1 }),
      httpRoute('bar/r', { hostnames: ['a.example.org', 'c.example'] }, 1),
      site('a', { 'kubewire/share-hosts-with': 'bar' }),
      gone(httpRoute('r')),
    ],
  ],
  'a Gateway with its own address claims no host': [
    ownAddress,
    [httpRoute('r'), site('bar/a', {}, { host: 'r.routes.example', minute: 1 }), site('all', block, { host: '' })],
  ],
  'flags name Services and ConfigMaps': [
    { defaultBackendService: 'shop/milk', tcpServices: 'shop/tcp', defaultCertificate: 'shop/cert' },
    [site('a'), ...milk, configMap('shop/tcp', { 9000: 'shop/tea:80', 9001: 'none' }), pair],
  ],
  'one namespace is watched': [{ watchNamespace: 'shop' }, [httpRoute('bar/r'), site('bar/a'), httpRoute('r')]],
  'there is no Gateway API': [
    { gateway: undefined },
    [site('a'), httpRoute('r'), site('all', block, { host: '' }), gone(site('a'))],
  ],
}

it.each([
  ...Object.entries(scenarios).map(([name, changes]) => [name, {}, changes]),
  ...Object.entries(withFlags).map(([name, row]) => [name, ...row]),
])('%s', (_, options, changes) => {
  const world = new Simulation(around, options)
  for (const [at, change] of changes.entries()) {
    const [found, wanted] = withFullTranslation(change.gone ? world.remove(change.gone) : world.put(change))
    expect(found, `change ${at}`).toEqual(wanted)
  }
})

describe('with --host-ownership', () => {
  const started = (...objects) => new Simulation([...around, ...objects], { hostOwnership: true }).settled()
  const thief = site('bar/old', {}, { host: 'a.example.org', path: '/longer' })

  it('an older Ingress does not take a host by being edited, and gets it once the owner has left', async () => {
    const owner = site('a', {}, { minute: 5 })
    const world = await started(site('bar/old'), owner)
    await world.put(thief).settled()
    expect([answerOf(world, 'a.example.org', '/longer'), world.reports.at(-1).problems[0].code]).toEqual([
      'shop/a',
      'NGX_HOST_OWNED',
    ])
    expect(answerOf(await world.remove(owner).settled(), 'a.example.org', '/longer')).toBe('bar/old')
  })

  it('an owner keeps its host while its Ingress is invalid', async () => {
    const world = await started(site('a'))
    await world.put(site('a', { 'limit-rps': 'x' }, { host: 'moved.example.org' }), thief).settled()
    expect(answerOf(world, 'a.example.org', '/longer')).toBe('shop/a')
  })

  it('an Ingress of another class owns nothing', async () => {
    const world = await started(ofClass(site('a')), site('bar/b', {}, { host: 'a.example.org', minute: 1 }))
    expect(answerOf(world, 'a.example.org')).toBe('bar/b')
  })

  it('the webhook learns who owns a name', async () => {
    const { pipeline } = await started(site('a', {}, { minute: 5 }), httpRoute('r'))
    const why = (key, host) =>
      pipeline.whyNotAdmitted(ingressClaimant(site(key, {}, { host }), 'nginx.ingress.kubernetes.io'))
    expect([why('bar/b', 'a.example.org'), why('bar/b', 'r.routes.example')]).toEqual([
      expect.stringContaining('shop'),
      expect.stringContaining('shop'),
    ])
    expect([why('shop/a', 'a.example.org'), why('bar/b', 'free.example')]).toEqual([undefined, undefined])
  })
})

it('the webhook gets the Ingresses that share a name, and those that are not read yet', async () => {
  const world = new Simulation([
    ...around,
    site('a'),
    site('b', {}, { host: 'a.example.org', path: '/b' }),
    site('c'),
    site('all', {}, { host: '' }),
  ])
  const near = (one) => [...world.pipeline.snapshotAround(one).ingresses].map(({ metadata }) => metadata.name).sort()
  expect(near(site('a'))).toEqual(['a', 'all', 'b', 'c'])
  await world.settled()
  world.put(site('new'))
  expect([near(site('a')), near(withDefault(site('x'), [])), near(ingress('shop/x', {}))]).toEqual([
    ['a', 'b', 'new'],
    ['all', 'new'],
    ['new'],
  ])
})

it('a dictionary grows with the bytes of its data, and shrinks again', () => {
  const pages = Array.from({ length: 300 }, (_, at) => site(`p${at}`, {}, { path: `/${'茶'.repeat(1000)}` }))
  const world = new Simulation([...around, settings({ 'lua-shared-dicts': 'route_table: 1' }), ...pages])
  const size = () => {
    world.pipeline.update()
    return /lua_shared_dict route_table (\w+)/.exec(world.pipeline.frame.textWith([]))[1]
  }
  expect(size()).toBe('16m')
  world.remove(...pages)
  expect(size()).toMatch(/^(?:1m|1024k)$/i)
})

it('without Lua, the endpoints are in nginx.conf', () => {
  const world = new Simulation([...around, site('a')], { balancing: 'static' }, 'static')
  world.pipeline.update()
  world.put(...backend('shop/tea', '10.9.9.1')).pipeline.update()
  expect(world.pipeline.frame.textWith([])).toContain('server 10.9.9.1:8080;')
})
