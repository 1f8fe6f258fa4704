import { gatewayKinds } from '@kubewire/kube-model/gateway'
import { ingress, service } from '@kubewire/kube-model/testing'
import { expect, it } from 'vitest'
import { configMap, secret } from '../../testing/objects.ts'
import { pem } from '../../testing/pem.ts'
import { accept, problemsOf, wantedBy, withFullTranslation } from '../../testing/sync-checks.ts'
import { SimulatedCluster } from '../../testing/sync-cluster.ts'
import {
  backend,
  gateway,
  gatewayBasics,
  httpRoute,
  ingressClass,
  ofClass,
  settings,
  site,
  tea,
  tlsPolicy,
  withDefault,
  withSnippets,
} from '../../testing/sync-objects.ts'

const gone = (object) => ({ gone: object })
const milk = backend('shop/milk', '10.20.3.6')
const pair = secret('shop/cert', { 'tls.crt': pem.certificate, 'tls.key': pem.key, 'ca.crt': pem.certificate })
const canary = site('canary', { canary: 'true', 'canary-weight': '30' }, { host: 'a.example.org', to: 'milk' })
const block = { 'ssl-ciphers': 'HIGH' }
const ewma = { 'load-balance': 'ewma' }
const to = (more) => ({ rules: [{ backendRefs: [{ name: 'tea', port: 80 }], ...more }] })
const https = { protocol: 'HTTPS', port: 443, tls: { certificateRefs: [{ name: 'cert' }] } }
const withParameters = gateway('shop/edge')
withParameters.spec.infrastructure = { parametersRef: { group: '', kind: 'ConfigMap', name: 'parameters' } }
const guarded = to({ filters: [{ type: 'ExtensionRef', extensionRef: { group: '', kind: 'ConfigMap', name: 'own' } }] })
const withClientPair = { ...gateway('shop/second', [{ hostname: '*.example' }]) }
withClientPair.spec.tls = { backend: { clientCertificateRef: { name: 'cert' } } }

// Each scenario is a list of changes. After each change, the pipeline's result must equal a full translation of the
// cluster.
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
  'an Ingress with affinity shares a host with an Ingress of another Service': [
    ...milk,
    site('x', { 'affinity-mode': 'persistent' }, { to: 'milk' }),
    site('a'),
    site('b', { affinity: 'cookie' }, { host: 'a.example.org', path: '/b', to: 'milk' }),
    site('y', {}, { to: 'milk' }),
  ],
  'a default-backend Service takes over while the main Service has no endpoints': [
    ...milk,
    site('a', { 'default-backend': 'milk' }),
    site('b', { 'default-backend': 'milk', 'custom-http-errors': '404' }, { to: 'none' }),
    backend('shop/tea')[1],
    backend('shop/milk', '10.20.3.7')[1],
  ],
  'the oldest Ingress sets the load balancing, unless newer ones use the Service as default backend': [
    site('a', {}, { minute: 2 }),
    site('b', ewma, { minute: 1 }),
    site('c', {}, { minute: 3 }),
    withDefault(site('d', {}, { minute: 2 })),
    withDefault(site('e', ewma, { minute: 3 })),
    withDefault(site('f', {}, { minute: 1 })),
    gone(site('e')),
  ],
  'two Services have the same backend name': [
    ...backend('shop/eu-api', '10.20.0.1'),
    ...backend('shop-eu/api', '10.20.0.2'),
    site('a', {}, { to: 'eu-api' }),
    site('shop-eu/b', {}, { to: 'api' }),
    gone(site('a')),
  ],
  'Ingresses start and stop sharing a host': [
    site('a'),
    site('b', {}, { host: ['a.example.org', 'c.example.org'] }),
    site('c', {}, { path: '/c' }),
    gone(site('b')),
    site('c', {}, { host: 'a.example.org', path: '/c' }),
    gone(site('a')),
  ],
  'aliases and www redirects lose their names to real hosts': [
    site('a', { 'server-alias': 'B.example.org,.c.example.org', 'from-to-www-redirect': 'true' }),
    site('bar/b'),
    site('c'),
    site('w', {}, { host: 'www.a.example.org' }),
    gone(site('w')),
    settings({ 'server-snippet': 'add_header a b;' }),
  ],
  'an alias loses its name to an older route or alias': [
    site('bar/a', { 'server-alias': 'r.routes.example,x.example' }, { minute: 1 }),
    httpRoute('r'),
    site('b', { 'server-alias': 'x.example' }),
    gone(httpRoute('r')),
    gone(site('b')),
  ],
  'wildcard server blocks cover names in the routing table': [
    pair,
    site('a', { 'from-to-www-redirect': 'true' }),
    site('x', {}, { host: 'x.tea.example' }),
    httpRoute('r', { hostnames: ['r.tea.example', '*.r.tea.example'] }),
    site('t', { 'server-alias': '*.tea.example,*.org' }, { host: 'tea.example', tls: 'cert' }),
    site('w', block, { host: '*.example.org' }),
    gone(site('t')),
  ],
  'an Ingress without a host is added, edited and deleted': [
    pair,
    site('a'),
    httpRoute('r'),
    site('all', {}, { host: '' }),
    site('all', { 'auth-tls-secret': 'shop/cert' }, { host: '' }),
    site('b', block),
    withDefault(site('all'), []),
    gone(site('all')),
  ],
  'passthrough hosts, exact and wildcard, are added while endpoints change': [
    service('shop/tea', { clusterIP: 'None', ports: [{ port: 80, targetPort: 8080 }] }),
    site('a'),
    site('p', { 'ssl-passthrough': 'true' }),
    backend('shop/tea', '10.20.3.9')[1],
    site('w', { 'ssl-passthrough': 'true' }, { host: '*.example.org' }),
    site('b'),
  ],
  'stream snippets are added out of age order': [
    settings(withSnippets),
    site('b', { 'stream-snippet': 'server { listen 1; }' }, { minute: 1 }),
    site('a', { 'stream-snippet': 'server { listen 2; }' }, { minute: 2 }),
    site('c', { 'stream-snippet': 'server { listen 3; }' }),
  ],
  'www redirects are added out of name order': [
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
  'ssl-reject-handshake gives every host a server block': [
    site('a'),
    httpRoute('r'),
    settings({ 'ssl-reject-handshake': 'true' }),
    httpRoute('s'),
    site('t', { 'server-alias': '*.example' }),
    settings({}),
  ],
  'referenced Secrets and ConfigMaps are added and deleted': [
    site('a', { 'auth-type': 'basic', 'auth-secret': 'users' }, { host: 'tea.example', tls: 'cert' }),
    pair,
    secret('shop/users', { auth: 'a:b' }),
    secret('bar/cert', { 'tls.crt': pem.certificate, 'tls.key': pem.key }),
    site('bar/b', {}, { host: 'b.tea.example', tls: 'cert' }),
    gone(pair),
    settings({ 'add-headers': 'shop/more' }),
    configMap('shop/more', { a: 'b' }),
  ],
  'an IngressClass moves to another controller': [
    ofClass(site('a')),
    ingressClass('k8s.io/ingress-nginx'),
    ingressClass('example.org/other'),
  ],
  'invalid Ingresses are added, with and without access rules': [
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
    gone(gatewayBasics[1]),
    gatewayBasics[1],
    gone(gatewayBasics[0]),
  ],
  'a newer Gateway has a listener for the hostname of a route': [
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
  'an ACME solver Ingress and a route share a host, while every host has a server block': [
    settings({ 'ssl-reject-handshake': 'true' }),
    site('a', {}, { host: 'r.routes.example', path: '/.well-known/acme-challenge/x' }),
    httpRoute('r'),
    gone(httpRoute('r')),
    httpRoute('r'),
    gone(site('a')),
  ],
  'an ACME solver Ingress shares a host with a route, and with another Ingress for a while': [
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
  'a route gets a BackendTLSPolicy, a second Gateway and an ExtensionRef filter': [
    pair,
    configMap('shop/ca', { 'ca.crt': pem.certificate }),
    tlsPolicy('tea.example'),
    withClientPair,
    httpRoute('r', { parentRefs: [{ name: 'edge' }, { name: 'second' }] }),
    tlsPolicy('not a name'),
    gone(tlsPolicy('')),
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
  'a namespace exceeds its limit on server blocks': [
    { maxServerBlocks: 1 },
    [
      site('a', block, { minute: 1 }),
      site('bar/b', block),
      site('c', { ...block, 'auth-url': 'http://a/' }, { minute: 2 }),
      site('d', block),
      gone(site('d')),
    ],
  ],
  'two namespaces claim the same hosts with --host-ownership': [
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
  'an Ingress has the hostname of a route whose Gateway has its own address': [
    ownAddress,
    [httpRoute('r'), site('bar/a', {}, { host: 'r.routes.example', minute: 1 }), site('all', block, { host: '' })],
  ],
  'flags name a default backend, TCP services and a default certificate': [
    { defaultBackendService: 'shop/milk', tcpServices: 'shop/tcp', defaultCertificate: 'shop/cert' },
    [site('a'), ...milk, configMap('shop/tcp', { 9000: 'shop/tea:80', 9001: 'none' }), pair],
  ],
  'only one namespace is watched': [{ watchNamespace: 'shop' }, [httpRoute('bar/r'), site('bar/a'), httpRoute('r')]],
  'Gateway API is disabled': [
    { gateway: undefined },
    [site('a'), httpRoute('r'), site('all', block, { host: '' }), gone(site('a'))],
  ],
}

it.each([
  ...Object.entries(scenarios).map(([name, changes]) => [name, {}, changes]),
  ...Object.entries(withFlags).map(([name, row]) => [name, ...row]),
])('matches a full translation when %s', (_, options, changes) => {
  const world = new SimulatedCluster(
    JSON.stringify(changes).includes('gateway.networking') ? gatewayBasics : tea,
    options,
  )
  for (const [at, change] of changes.entries()) {
    const [found, wanted] = withFullTranslation(change.gone ? world.remove(change.gone) : world.put(change))
    expect(found, `change ${at}`).toEqual(wanted)
  }
})

it('snapshotAround() returns the Ingresses that share a host name, and those that the pipeline has not processed yet', () => {
  const world = new SimulatedCluster([
    ...tea,
    site('a'),
    site('b', {}, { host: 'a.example.org', path: '/b' }),
    site('c'),
    site('all', {}, { host: '' }),
  ])
  const near = (one) => [...world.pipeline.snapshotAround(one).ingresses].map(({ metadata }) => metadata.name).sort()
  expect(near(site('a'))).toEqual(['a', 'all', 'b', 'c'])
  world.updated()
  world.put(site('new'), site('gone')).remove(site('gone'))
  expect(world.pipeline.snapshotAround(site('a')).endpointSlices.size).toBe(0)
  expect([near(site('a')), near(withDefault(site('x'), [])), near(ingress('shop/x', {}))]).toEqual([
    ['a', 'b', 'new'],
    ['all', 'new'],
    ['new'],
  ])
})

it('counts the bytes of each kind of data as an Ingress is added and removed', () => {
  const world = new SimulatedCluster([...tea, pair])
  const secure = site('a', {}, { host: 'tea.example', tls: 'cert', path: `/${'茶'.repeat(1000)}` })
  const before = { ...world.updated().outputs.bytes }
  const grown = Object.entries(world.put(secure).updated().outputs.bytes).filter(
    ([kind, bytes]) => bytes > before[kind],
  )
  expect(grown.map(([kind]) => kind)).toEqual(['backends', 'servers', 'certificates', 'routes'])
  expect(world.pipeline.outputs.bytes.routes).toBeGreaterThan(
    Buffer.byteLength(world.pipeline.outputs.data.routes.get('tea.example')),
  )
  expect(world.remove(secure).updated().outputs.bytes).toEqual(before)
})

it('grows a shared dictionary beyond its configured size to fit its data, and shrinks it again', () => {
  const pages = Array.from({ length: 8 }, (_, at) => site(`p${at}`, {}, { path: `/${'茶'.repeat(1000)}` }))
  const world = new SimulatedCluster([...tea, settings({ 'lua-shared-dicts': 'route_table: 200k' }), ...pages])
  const size = () => /lua_shared_dict route_table (\w+)/.exec(wantedBy(world).nginx.text)[1]
  expect(size()).toMatch(/^\d+m$/)
  world.remove(...pages)
  expect(size()).toMatch(/^200k$/i)
})

it('note() requests a sync only for an object that is served or referenced', () => {
  const pipeline = new SimulatedCluster([...gatewayBasics, httpRoute('r'), site('a', {}, { tls: 'cert' })]).updated()
  const changeOf = (line) => ({ kind: line.split(' ')[0], key: line.split(' ')[1] })
  const used = ['services shop/tea', 'endpointSlices shop/tea', 'secrets shop/cert'].map(changeOf)
  const unused = ['secrets', 'configMaps', 'services', 'endpointSlices', 'names'].map((kind) => ({
    kind,
    key: 'shop/unused',
  }))
  const served = ['ingresses shop/new', 'httpRoutes shop/new', 'ingressClasses new', 'kinds '].map(changeOf)
  expect([...used, ...unused].filter((one) => pipeline.references(one))).toEqual(used)
  expect([...used, ...unused, ...served].filter((one) => pipeline.note(one))).toEqual([...used, ...served])
})

it('reads Gateway API objects once their kinds appear in the cluster', () => {
  const world = new SimulatedCluster([...gatewayBasics, httpRoute('r')])
  const snapshot = world.pipeline.view.snapshot()
  const whole = { ...snapshot }
  for (const kind of Object.values(gatewayKinds)) delete snapshot[kind]
  accept(world.note({ kind: 'httpRoutes', key: 'shop/r' }))
  expect([world.pipeline.model().gateway, world.pipeline.acceptedState()]).toEqual([undefined, undefined])
  Object.assign(snapshot, whole)
  expect(accept(world.note({ kind: 'kinds', key: '' })).routes).toEqual(['HTTPRoute shop/r'])
})

it('stops serving an Ingress when its IngressClass moves to another controller', () => {
  const world = new SimulatedCluster([...tea, ofClass(site('a')), ingressClass()])
  expect(world.updated().model().servers).toHaveLength(2)
  expect(world.put(ingressClass('example.org/other')).updated().model().servers).toHaveLength(1)
})

it('ignores a quarantined setting until the data of the ConfigMap changes, and reports an invalid value', () => {
  const world = new SimulatedCluster([settings({ 'keep-alive': '70', hsts: 'false' })])
  world.updated().quarantine.add({ kind: 'setting', key: 'keep-alive', value: '70', reason: 'no' })
  const { baseConfig } = world.updated()
  expect(world.pipeline.settings.texts).toEqual({ hsts: 'false' })
  expect(world.put(settings({ 'keep-alive': '70', hsts: 'false' })).updated().baseConfig).toBe(baseConfig)
  expect(problemsOf(world.put(settings({ 'keep-alive': '70', hsts: 'maybe' })))).toEqual(['NGX_SETTING_VALUE settings'])
  expect(world.pipeline.settings.texts).toMatchObject({ 'keep-alive': '70' })
})

it('names the file of proxy-ssl-secret under filesDir in nginx.conf', () => {
  const world = new SimulatedCluster([
    ...tea,
    pair,
    site('a', { 'backend-protocol': 'HTTPS', 'proxy-ssl-secret': 'shop/cert' }),
  ])
  expect(wantedBy(world).nginx.text).toMatch(/proxy_ssl_certificate \/files\//)
})
