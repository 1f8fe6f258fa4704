import { gatewayKinds } from '@kubewire/kube-model/gateway'
import { ingress, service } from '@kubewire/kube-model/testing'
import { expect, it } from 'vitest'
import { configMap, secret } from '../../fixtures/objects.ts'
import { pem } from '../../fixtures/pem.ts'
import {
  acceptPipelineOutput,
  desiredNginxState,
  incrementalAndFullOutputs,
  problemsOf,
} from '../../fixtures/sync-checks.ts'
import { SimulatedCluster } from '../../fixtures/sync-cluster.ts'
import {
  backend,
  backendTlsPolicy,
  gateway,
  gatewayBaseObjects,
  httpRoute,
  ingressClass,
  settingsConfigMap,
  simpleIngress,
  snippetSettings,
  teaServiceObjects,
  withDefaultBackend,
  withNginxClass,
} from '../../fixtures/sync-objects.ts'

const gone = (object) => ({ gone: object })
const milk = backend('shop/milk', '10.20.3.6')
const pair = secret('shop/cert', { 'tls.crt': pem.certificate, 'tls.key': pem.key, 'ca.crt': pem.certificate })
const canary = simpleIngress(
  'canary',
  { canary: 'true', 'canary-weight': '30' },
  { host: 'a.example.org', serviceName: 'milk' },
)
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
    simpleIngress('a'),
    simpleIngress('b'),
    canary,
    simpleIngress('c', {}, { creationMinute: 1 }),
    gone(simpleIngress('a')),
    simpleIngress('a'),
    gone(canary),
    simpleIngress('d'),
  ],
  'affinity on one host makes the Service sticky for all': [
    simpleIngress('a'),
    simpleIngress('b', { affinity: 'cookie' }),
    simpleIngress('c', { affinity: 'cookie' }),
    gone(simpleIngress('b')),
    simpleIngress('c'),
  ],
  'an Ingress with affinity shares a host with an Ingress of another Service': [
    ...milk,
    simpleIngress('x', { 'affinity-mode': 'persistent' }, { serviceName: 'milk' }),
    simpleIngress('a'),
    simpleIngress('b', { affinity: 'cookie' }, { host: 'a.example.org', path: '/b', serviceName: 'milk' }),
    simpleIngress('y', {}, { serviceName: 'milk' }),
  ],
  'a default-backend Service takes over while the main Service has no endpoints': [
    ...milk,
    simpleIngress('a', { 'default-backend': 'milk' }),
    simpleIngress('b', { 'default-backend': 'milk', 'custom-http-errors': '404' }, { serviceName: 'none' }),
    backend('shop/tea')[1],
    backend('shop/milk', '10.20.3.7')[1],
  ],
  'the oldest Ingress sets the load balancing, unless newer ones use the Service as default backend': [
    simpleIngress('a', {}, { creationMinute: 2 }),
    simpleIngress('b', ewma, { creationMinute: 1 }),
    simpleIngress('c', {}, { creationMinute: 3 }),
    withDefaultBackend(simpleIngress('d', {}, { creationMinute: 2 })),
    withDefaultBackend(simpleIngress('e', ewma, { creationMinute: 3 })),
    withDefaultBackend(simpleIngress('f', {}, { creationMinute: 1 })),
    gone(simpleIngress('e')),
  ],
  'two Services have the same backend name': [
    ...backend('shop/eu-api', '10.20.0.1'),
    ...backend('shop-eu/api', '10.20.0.2'),
    simpleIngress('a', {}, { serviceName: 'eu-api' }),
    simpleIngress('shop-eu/b', {}, { serviceName: 'api' }),
    gone(simpleIngress('a')),
  ],
  'Ingresses start and stop sharing a host': [
    simpleIngress('a'),
    simpleIngress('b', {}, { host: ['a.example.org', 'c.example.org'] }),
    simpleIngress('c', {}, { path: '/c' }),
    gone(simpleIngress('b')),
    simpleIngress('c', {}, { host: 'a.example.org', path: '/c' }),
    gone(simpleIngress('a')),
  ],
  'aliases and www redirects lose their names to real hosts': [
    simpleIngress('a', { 'server-alias': 'B.example.org,.c.example.org', 'from-to-www-redirect': 'true' }),
    simpleIngress('bar/b'),
    simpleIngress('c'),
    simpleIngress('w', {}, { host: 'www.a.example.org' }),
    gone(simpleIngress('w')),
    settingsConfigMap({ 'server-snippet': 'add_header a b;' }),
  ],
  'an alias loses its name to an older route or alias': [
    simpleIngress('bar/a', { 'server-alias': 'r.routes.example,x.example' }, { creationMinute: 1 }),
    httpRoute('r'),
    simpleIngress('b', { 'server-alias': 'x.example' }),
    gone(httpRoute('r')),
    gone(simpleIngress('b')),
  ],
  'wildcard server blocks cover names in the routing table': [
    pair,
    simpleIngress('a', { 'from-to-www-redirect': 'true' }),
    simpleIngress('x', {}, { host: 'x.tea.example' }),
    httpRoute('r', { hostnames: ['r.tea.example', '*.r.tea.example'] }),
    simpleIngress('t', { 'server-alias': '*.tea.example,*.org' }, { host: 'tea.example', tlsSecretName: 'cert' }),
    simpleIngress('w', block, { host: '*.example.org' }),
    gone(simpleIngress('t')),
  ],
  'an Ingress without a host is added, edited and deleted': [
    pair,
    simpleIngress('a'),
    httpRoute('r'),
    simpleIngress('all', {}, { host: '' }),
    simpleIngress('all', { 'auth-tls-secret': 'shop/cert' }, { host: '' }),
    simpleIngress('b', block),
    withDefaultBackend(simpleIngress('all'), []),
    gone(simpleIngress('all')),
  ],
  'passthrough hosts, exact and wildcard, are added while endpoints change': [
    service('shop/tea', { clusterIP: 'None', ports: [{ port: 80, targetPort: 8080 }] }),
    simpleIngress('a'),
    simpleIngress('p', { 'ssl-passthrough': 'true' }),
    backend('shop/tea', '10.20.3.9')[1],
    simpleIngress('w', { 'ssl-passthrough': 'true' }, { host: '*.example.org' }),
    simpleIngress('b'),
  ],
  'stream snippets are added out of age order': [
    settingsConfigMap(snippetSettings),
    simpleIngress('b', { 'stream-snippet': 'server { listen 1; }' }, { creationMinute: 1 }),
    simpleIngress('a', { 'stream-snippet': 'server { listen 2; }' }, { creationMinute: 2 }),
    simpleIngress('c', { 'stream-snippet': 'server { listen 3; }' }),
  ],
  'www redirects are added out of name order': [
    simpleIngress('b', { 'from-to-www-redirect': 'true', ...block }),
    simpleIngress('a', { 'from-to-www-redirect': 'true', ...block }),
  ],
  'a server snippet of the ConfigMap gives a redirect a server block': [
    settingsConfigMap({ 'server-snippet': 'gzip off;' }),
    simpleIngress('a'),
    simpleIngress('b', { 'from-to-www-redirect': 'true' }),
    gone(simpleIngress('b')),
  ],
  'one of several routes of a hostname changes': [
    httpRoute('a', { hostnames: ['x.example'] }),
    httpRoute('b', { hostnames: ['x.example'], ...to({ matches: [{ path: { value: '/b' } }] }) }),
    httpRoute('b', { hostnames: ['x.example'], ...to({ matches: [{ path: { value: '/c' } }] }) }),
  ],
  'ssl-reject-handshake gives every host a server block': [
    simpleIngress('a'),
    httpRoute('r'),
    settingsConfigMap({ 'ssl-reject-handshake': 'true' }),
    httpRoute('s'),
    simpleIngress('t', { 'server-alias': '*.example' }),
    settingsConfigMap({}),
  ],
  'referenced Secrets and ConfigMaps are added and deleted': [
    simpleIngress(
      'a',
      { 'auth-type': 'basic', 'auth-secret': 'users' },
      { host: 'tea.example', tlsSecretName: 'cert' },
    ),
    pair,
    secret('shop/users', { auth: 'a:b' }),
    secret('bar/cert', { 'tls.crt': pem.certificate, 'tls.key': pem.key }),
    simpleIngress('bar/b', {}, { host: 'b.tea.example', tlsSecretName: 'cert' }),
    gone(pair),
    settingsConfigMap({ 'add-headers': 'shop/more' }),
    configMap('shop/more', { a: 'b' }),
  ],
  'an IngressClass moves to another controller': [
    withNginxClass(simpleIngress('a')),
    ingressClass('k8s.io/ingress-nginx'),
    ingressClass('example.org/other'),
  ],
  'invalid Ingresses are added, with and without access rules': [
    simpleIngress('a', { 'auth-type': 'none' }),
    simpleIngress('b', { 'limit-rps': 'x' }),
    simpleIngress('c', { 'auth-url': 'http://a/' }, { serviceName: 'a b' }),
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
    gone(gatewayBaseObjects[1]),
    gatewayBaseObjects[1],
    gone(gatewayBaseObjects[0]),
  ],
  'a newer Gateway has a listener for the hostname of a route': [
    httpRoute('r'),
    gateway('bar/edge', [{ hostname: 'r.routes.example' }], 1),
    httpRoute('r', {}, 2),
    gone(httpRoute('r')),
  ],
  'an Ingress shadows a route': [
    httpRoute('r'),
    simpleIngress('a', {}, { host: 'r.routes.example' }),
    gone(simpleIngress('a')),
    httpRoute('other', { parentRefs: [{ name: 'none' }] }),
  ],
  'an ACME solver Ingress and a route share a host, while every host has a server block': [
    settingsConfigMap({ 'ssl-reject-handshake': 'true' }),
    simpleIngress('a', {}, { host: 'r.routes.example', path: '/.well-known/acme-challenge/x' }),
    httpRoute('r'),
    gone(httpRoute('r')),
    httpRoute('r'),
    gone(simpleIngress('a')),
  ],
  'an ACME solver Ingress shares a host with a route, and with another Ingress for a while': [
    httpRoute('r'),
    simpleIngress('a', {}, { host: 'r.routes.example', path: '/.well-known/acme-challenge/x' }),
    simpleIngress('b', {}, { host: 'r.routes.example' }),
    gone(simpleIngress('b')),
  ],
  ...Object.fromEntries(
    Object.entries({
      'a wildcard host': simpleIngress('b', {}, { host: '*.routes.example' }),
      'an alias': simpleIngress('b', { 'server-alias': 'r.routes.example' }),
      'a wildcard alias': simpleIngress('b', { 'server-alias': '*.example' }),
      'a www redirect': simpleIngress('b', { 'from-to-www-redirect': 'true' }, { host: 'www.r.routes.example' }),
      'the catch-all': simpleIngress('b', {}, { host: '' }),
    }).map(([name, site]) => {
      const solver = simpleIngress('a', {}, { host: 'r.routes.example', path: '/.well-known/acme-challenge/x' })
      const steps = [site, solver, httpRoute('r'), gone(httpRoute('r')), gone(site), site, gone(solver)]
      return [`an ACME solver Ingress comes and goes beside ${name}`, steps]
    }),
  ),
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
    simpleIngress('a', {}, { host: 'r.routes.example' }),
    gone(simpleIngress('a')),
  ],
  'a route gets a BackendTLSPolicy, a second Gateway and an ExtensionRef filter': [
    pair,
    configMap('shop/ca', { 'ca.crt': pem.certificate }),
    backendTlsPolicy('tea.example'),
    withClientPair,
    httpRoute('r', { parentRefs: [{ name: 'edge' }, { name: 'second' }] }),
    backendTlsPolicy('not a name'),
    gone(backendTlsPolicy('')),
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
      simpleIngress('a', block, { creationMinute: 1 }),
      simpleIngress('bar/b', block),
      simpleIngress('c', { ...block, 'auth-url': 'http://a/' }, { creationMinute: 2 }),
      simpleIngress('d', block),
      gone(simpleIngress('d')),
    ],
  ],
  'two namespaces claim the same hosts with --host-ownership': [
    { hostOwnership: true },
    [
      simpleIngress('a'),
      httpRoute('r'),
      simpleIngress('bar/b', {}, { host: ['a.example.org', 'r.routes.example', 'b.example'], creationMinute: 1 }),
      httpRoute('bar/r', { hostnames: ['a.example.org', 'c.example'] }, 1),
      simpleIngress('a', { 'kubewire/share-hosts-with': 'bar' }),
      gone(httpRoute('r')),
    ],
  ],
  'an Ingress has the hostname of a route whose Gateway has its own address': [
    ownAddress,
    [
      httpRoute('r'),
      simpleIngress('bar/a', {}, { host: 'r.routes.example', creationMinute: 1 }),
      simpleIngress('all', block, { host: '' }),
    ],
  ],
  'flags name a default backend, TCP services and a default certificate': [
    { defaultBackendService: 'shop/milk', tcpServices: 'shop/tcp', defaultCertificate: 'shop/cert' },
    [simpleIngress('a'), ...milk, configMap('shop/tcp', { 9000: 'shop/tea:80', 9001: 'none' }), pair],
  ],
  'only one namespace is watched': [
    { watchNamespace: 'shop' },
    [httpRoute('bar/r'), simpleIngress('bar/a'), httpRoute('r')],
  ],
  'Gateway API is disabled': [
    { gateway: undefined },
    [simpleIngress('a'), httpRoute('r'), simpleIngress('all', block, { host: '' }), gone(simpleIngress('a'))],
  ],
}

it.each([
  ...Object.entries(scenarios).map(([name, changes]) => [name, {}, changes]),
  ...Object.entries(withFlags).map(([name, row]) => [name, ...row]),
])('matches a full translation when %s', (_, options, changes) => {
  const world = new SimulatedCluster(
    JSON.stringify(changes).includes('gateway.networking') ? gatewayBaseObjects : teaServiceObjects,
    options,
  )
  for (const [at, change] of changes.entries()) {
    const [found, wanted] = incrementalAndFullOutputs(change.gone ? world.remove(change.gone) : world.put(change))
    expect(found, `change ${at}`).toEqual(wanted)
  }
})

it('admissionSnapshot() returns the Ingresses that share a host name, and those that the pipeline has not processed yet', () => {
  const world = new SimulatedCluster([
    ...teaServiceObjects,
    simpleIngress('a'),
    simpleIngress('b', {}, { host: 'a.example.org', path: '/b' }),
    simpleIngress('c'),
    simpleIngress('all', {}, { host: '' }),
  ])
  const near = (one) => [...world.pipeline.admissionSnapshot(one).ingresses].map(({ metadata }) => metadata.name).sort()
  expect(near(simpleIngress('a'))).toEqual(['a', 'all', 'b', 'c'])
  world.updatePipeline()
  world.put(simpleIngress('new'), simpleIngress('gone')).remove(simpleIngress('gone'))
  expect(world.pipeline.admissionSnapshot(simpleIngress('a')).endpointSlices.size).toBe(0)
  expect([
    near(simpleIngress('a')),
    near(withDefaultBackend(simpleIngress('x'), [])),
    near(ingress('shop/x', {})),
  ]).toEqual([['a', 'b', 'new'], ['all', 'new'], ['new']])
})

it('counts the bytes of each kind of data as an Ingress is added and removed', () => {
  const world = new SimulatedCluster([...teaServiceObjects, pair])
  const secure = simpleIngress('a', {}, { host: 'tea.example', tlsSecretName: 'cert', path: `/${'茶'.repeat(1000)}` })
  const before = { ...world.updatePipeline().outputs.sharedDictBytes }
  const grown = Object.entries(world.put(secure).updatePipeline().outputs.sharedDictBytes).filter(
    ([kind, bytes]) => bytes > before[kind],
  )
  expect(grown.map(([kind]) => kind)).toEqual(['backends', 'servers', 'certificates', 'routes'])
  expect(world.pipeline.outputs.sharedDictBytes.routes).toBeGreaterThan(
    Buffer.byteLength(world.pipeline.outputs.sharedDictData.routes.get('tea.example')),
  )
  expect(world.remove(secure).updatePipeline().outputs.sharedDictBytes).toEqual(before)
})

it('grows a shared dictionary beyond its configured size to fit its data, and shrinks it again', () => {
  const pages = Array.from({ length: 8 }, (_, at) => simpleIngress(`p${at}`, {}, { path: `/${'茶'.repeat(1000)}` }))
  const world = new SimulatedCluster([
    ...teaServiceObjects,
    settingsConfigMap({ 'lua-shared-dicts': 'route_table: 200k' }),
    ...pages,
  ])
  const size = () => /lua_shared_dict route_table (\w+)/.exec(desiredNginxState(world).nginx.text)[1]
  expect(size()).toMatch(/^\d+m$/)
  world.remove(...pages)
  expect(size()).toMatch(/^200k$/i)
})

it('note() requests a sync only for an object that is served or referenced', () => {
  const pipeline = new SimulatedCluster([
    ...gatewayBaseObjects,
    httpRoute('r'),
    simpleIngress('a', {}, { tlsSecretName: 'cert' }),
  ]).updatePipeline()
  const changeOf = (line) => ({ kind: line.split(' ')[0], key: line.split(' ')[1] })
  const used = ['services shop/tea', 'endpointSlices shop/tea', 'secrets shop/cert'].map(changeOf)
  const unused = ['secrets', 'configMaps', 'services', 'endpointSlices', 'names'].map((kind) => ({
    kind,
    key: 'shop/unused',
  }))
  const served = ['ingresses shop/new', 'httpRoutes shop/new', 'ingressClasses new', 'kinds '].map(changeOf)
  expect([...used, ...unused].filter((one) => pipeline.dependsOn(one))).toEqual(used)
  expect([...used, ...unused, ...served].filter((one) => pipeline.markChanged(one))).toEqual([...used, ...served])
})

it('reads Gateway API objects once their kinds appear in the cluster', () => {
  const world = new SimulatedCluster([...gatewayBaseObjects, httpRoute('r')])
  const snapshot = world.pipeline.view.snapshot()
  const whole = { ...snapshot }
  for (const kind of Object.values(gatewayKinds)) delete snapshot[kind]
  acceptPipelineOutput(world.notifyChange({ kind: 'httpRoutes', key: 'shop/r' }))
  expect([world.pipeline.model().gateway, world.pipeline.acceptedState()]).toEqual([undefined, undefined])
  Object.assign(snapshot, whole)
  expect(acceptPipelineOutput(world.notifyChange({ kind: 'kinds', key: '' })).routes).toEqual(['HTTPRoute shop/r'])
})

it('stops serving an Ingress when its IngressClass moves to another controller', () => {
  const world = new SimulatedCluster([...teaServiceObjects, withNginxClass(simpleIngress('a')), ingressClass()])
  expect(world.updatePipeline().model().servers).toHaveLength(2)
  expect(world.put(ingressClass('example.org/other')).updatePipeline().model().servers).toHaveLength(1)
})

it('ignores a quarantined setting until the data of the ConfigMap changes, and reports an invalid value', () => {
  const world = new SimulatedCluster([settingsConfigMap({ 'keep-alive': '70', hsts: 'false' })])
  world.updatePipeline().quarantine.add({ kind: 'setting', key: 'keep-alive', value: '70', reason: 'no' })
  const { baseConfig } = world.updatePipeline()
  expect(world.pipeline.settings.configMapData).toEqual({ hsts: 'false' })
  expect(world.put(settingsConfigMap({ 'keep-alive': '70', hsts: 'false' })).updatePipeline().baseConfig).toBe(
    baseConfig,
  )
  expect(problemsOf(world.put(settingsConfigMap({ 'keep-alive': '70', hsts: 'maybe' })))).toEqual([
    'NGX_SETTING_VALUE settings',
  ])
  expect(world.pipeline.settings.configMapData).toMatchObject({ 'keep-alive': '70' })
})

it('names the file of proxy-ssl-secret under filesDir in nginx.conf', () => {
  const world = new SimulatedCluster([
    ...teaServiceObjects,
    pair,
    simpleIngress('a', { 'backend-protocol': 'HTTPS', 'proxy-ssl-secret': 'shop/cert' }),
  ])
  expect(desiredNginxState(world).nginx.text).toMatch(/proxy_ssl_certificate \/files\//)
})
