import { describe, expect, it } from 'vitest'
import { configMap, secret } from '../../fixtures/objects.ts'
import { pem } from '../../fixtures/pem.ts'
import { acceptPipelineOutput, desiredNginxState, problemsOf } from '../../fixtures/sync-checks.ts'
import { SimulatedCluster } from '../../fixtures/sync-cluster.ts'
import {
  backend,
  backendTlsPolicy,
  gateway,
  gatewayBaseObjects,
  httpRoute,
  settingsConfigMap,
  simpleIngress,
} from '../../fixtures/sync-objects.ts'
import { parseRulesEntry } from '../../generate/routing/gateway-entries/gateway-entry-json.ts'
import { allDynamicData, unpushedDataChange } from '../sync/pending.ts'

const ownAddress = { gateway: { controllerName: 'kubewire/ingress-ts', assumedClasses: [] } }
const clusterOf = (objects, flags = {}, more = {}) =>
  new SimulatedCluster([...gatewayBaseObjects, ...objects], flags, more)
const ofKind = (kind, ...args) => ({ ...httpRoute(...args), kind })
const sending = (more, name = 'tea') => ({ rules: [{ backendRefs: [{ name, port: 80 }], ...more }] })
const onX = { hostnames: ['x.example'] }
const tls = { protocol: 'TLS', port: 443, hostname: 'r.routes.example', tls: { mode: 'Passthrough' } }
const routesOf = (cluster) => allDynamicData(cluster.updatePipeline().outputs).routes
const ruleKeys = (cluster) =>
  Object.keys(routesOf(cluster))
    .filter((key) => key.startsWith('R'))
    .sort()
const sourcesOf = (cluster) =>
  parseRulesEntry('Rhttp * x.example', routesOf(cluster)).routes.map(({ source }) => source[2])

describe('the routing table entries of a route', () => {
  it('exist for the hostnames that its listener covers, and are removed when it is deleted or has no Gateway', () => {
    const route = httpRoute('r', { hostnames: ['a.tea.example', 'b.example'] })
    const cluster = clusterOf([gateway('shop/edge', [{ hostname: '*.tea.example' }]), route])
    const found = () => [
      ruleKeys(cluster),
      JSON.stringify(cluster.pipeline.outputs.sharedDictData.backends.values()).includes('10.20.3.4'),
    ]
    expect(found()).toEqual([['Rhttp *.tea.example a.tea.example'], true])
    cluster.remove(route)
    expect(found()).toEqual([[], false])
    cluster.put(httpRoute('r', { parentRefs: [{ name: 'none' }] }))
    expect([...found(), problemsOf(cluster)]).toEqual([[], false, []])
  })

  it('order equal matches by age, then by name, with a route without a creation time last', () => {
    const ageless = { ...httpRoute('a', onX), metadata: { namespace: 'shop', name: 'a' } }
    const others = [
      httpRoute('c', onX, 1),
      httpRoute('b', onX, 1),
      httpRoute('d', onX, 0),
      httpRoute('bar/unwatched', onX),
    ]
    expect(sourcesOf(clusterOf([ageless, ...others], { watchNamespace: 'shop' }))).toEqual(['d', 'b', 'c', 'a'])
  })

  it('are split into parts for 130 routes on one hostname, and a change rewrites only a few parts', () => {
    const routeAt = (name, value) =>
      httpRoute(name, { ...onX, ...sending({ matches: [{ path: { type: 'PathPrefix', value } }] }) })
    const cluster = clusterOf(Array.from({ length: 130 }, (_, at) => routeAt(`r${at}`, `/p${at}`)))
    acceptPipelineOutput(cluster)
    const written = Object.values(
      unpushedDataChange(cluster.put(routeAt('r7', '/moved'), routeAt('new', '/new')).updatePipeline().outputs).routes,
    ).join()
    expect([written.includes('/moved'), written.includes('/new'), written.match(/"prefix":"/g).length < 40]).toEqual([
      true,
      true,
      true,
    ])
    expect(new Set(sourcesOf(cluster)).size).toBe(131)
    acceptPipelineOutput(cluster)
    const narrowed = sending({ matches: [{ path: { type: 'PathPrefix', value: '/p8' }, method: 'GET' }] })
    const rewritten = unpushedDataChange(
      cluster.put(httpRoute('r8', { ...onX, ...narrowed })).updatePipeline().outputs,
    ).routes
    expect(Object.keys(rewritten).filter((key) => /^[PR]/.test(key))).toEqual([expect.stringMatching(/^P/)])
  })

  it('use a backend client certificate only on the Gateway that configures one', () => {
    const second = gateway('shop/second', [{ hostname: '*.example' }])
    second.spec.tls = { backend: { clientCertificateRef: { name: 'cert' } } }
    const pair = secret('shop/cert', { 'tls.crt': pem.certificate, 'tls.key': pem.key })
    const route = httpRoute('r', { ...onX, parentRefs: [{ name: 'edge' }, { name: 'second' }] })
    const { text, data } = desiredNginxState(
      clusterOf([second, pair, route, backendTlsPolicy(), configMap('shop/ca', { 'ca.crt': pem.certificate })]),
    ).nginx
    const sendsCertificate = (key) =>
      text
        .split(`location ${parseRulesEntry(key, data.routes).routes[0].targets[0].class} {`)[1]
        .split('location @')[0]
        .includes('proxy_ssl_certificate')
    expect(['Rhttp * x.example', 'Rhttp *.example x.example'].map(sendsCertificate)).toEqual([false, true])
  })
})

describe('routes alongside Ingresses', () => {
  const objects = [gateway('shop/edge', [{}, tls]), httpRoute('web'), ofKind('TLSRoute', 'r')]
  const hosts = ['r.routes.example', 'web.routes.example']
  const wildcard = simpleIngress('w', { 'ssl-ciphers': 'HIGH', 'server-alias': '*.example' })
  const passed = ({ baseConfig }) =>
    baseConfig.model.gateway.passthrough.flatMap(({ hosts }) => hosts.map(({ hostname }) => hostname))
  const listed = ({ baseConfig }) => baseConfig.model.tableNames.map(({ name }) => name)

  it('are listed in nginx.conf if a wildcard alias covers them, and lose their hostname to an Ingress host', () => {
    const cluster = clusterOf([...objects, wildcard])
    expect([problemsOf(cluster), passed(cluster.pipeline), listed(cluster.pipeline)]).toEqual([
      [],
      [hosts[0]],
      [hosts[1]],
    ])
    cluster.put(simpleIngress('a', {}, { host: hosts }))
    expect([problemsOf(cluster), passed(cluster.pipeline)]).toEqual([['NGX_GATEWAY r', 'NGX_GATEWAY web'], []])
  })

  it('have their TLS passthrough in acceptedState once nginx has accepted it', () => {
    const cluster = clusterOf(objects)
    acceptPipelineOutput(cluster)
    expect(passed({ baseConfig: cluster.pipeline.acceptedState() })).toEqual([hosts[0]])
  })

  const later = [simpleIngress('bar/a', {}, { host: hosts, creationMinute: 1 }), ...backend('bar/tea', '10.0.0.1')]

  it('keep their hostnames against a newer Ingress of another namespace with --host-ownership', () => {
    const cluster = clusterOf([...objects, ...later], { hostOwnership: true })
    expect(problemsOf(cluster)).toEqual(['NGX_HOST_OWNED a', 'NGX_HOST_OWNED a'])
  })

  it('do not conflict with Ingress hosts, and are not listed in nginx.conf, if their Gateway has its own address', () => {
    const cluster = clusterOf([...objects, ...later], { ...ownAddress, hostOwnership: true })
    expect(problemsOf(cluster)).toEqual([])
    expect(listed(clusterOf([...objects, wildcard], ownAddress).updatePipeline())).toEqual([])
  })

  it('are served from the routing table even if every Ingress host has a server block', () => {
    const cluster = clusterOf([
      settingsConfigMap({ 'ssl-reject-handshake': 'true' }),
      httpRoute('b', onX),
      httpRoute('a', onX),
    ])
    expect([
      sourcesOf(cluster),
      cluster.pipeline.outputs.sharedDictData.routes.getAll('Rhttp * x.example').length,
    ]).toEqual([['a', 'b'], 1])
  })
})

it('without --enable-gateway-api, Gateways and routes have no effect', () => {
  const cluster = clusterOf([httpRoute('r'), backendTlsPolicy()], { gateway: undefined })
  expect([ruleKeys(cluster), problemsOf(cluster), cluster.pipeline.model().gateway]).toEqual([[], [], undefined])
})

it('adding a route changes neither the Gateways nor nginx.conf', () => {
  const cluster = clusterOf([httpRoute('r')])
  acceptPipelineOutput(cluster)
  const { baseConfig } = cluster.pipeline
  expect(acceptPipelineOutput(cluster.put(httpRoute('s'))).haveGatewaysChanged).toBe(false)
  expect(cluster.pipeline.baseConfig).toBe(baseConfig)
})

describe('a TCP listener', () => {
  const objects = [
    gateway('shop/edge', [{ protocol: 'TCP', port: 5432 }]),
    ofKind('TCPRoute', 'new', { hostnames: undefined }, 1),
    ofKind('TCPRoute', 'old', { hostnames: undefined }),
  ]
  const streamNginx = { directory: '/run/streams', script: 'source' }
  const routeNames = ({ gateway }) => gateway.streams.flatMap(({ hosts }) => hosts.map(({ route }) => route.name))

  it('is enough to start the TCP/UDP nginx', () => {
    expect(clusterOf(objects, ownAddress, { streamNginx }).updatePipeline().streams.hasStreams).toBe(true)
  })

  it('serves its oldest route in the TCP/UDP nginx, and is in acceptedState only once that nginx has confirmed it', () => {
    const cluster = clusterOf(
      [...objects, configMap('shop/tcp', { 9000: 'shop/tea:80' })],
      { ...ownAddress, tcpServices: 'shop/tcp' },
      { streamNginx },
    )
    const { pipeline } = cluster
    acceptPipelineOutput(cluster)
    expect([routeNames(pipeline.baseConfig.model), pipeline.streams.hasStreams, pipeline.acceptedState()]).toEqual([
      [],
      true,
      undefined,
    ])
    pipeline.acceptedStreams = pipeline.streams
    const { model } = pipeline.acceptedState()
    expect([routeNames(model), model.stream.map(({ port }) => port), model.gateway.passthrough]).toEqual([
      ['old'],
      [9000],
      [],
    ])
  })
})

describe('a BackendTLSPolicy', () => {
  const ancestorsOf = (cluster) =>
    cluster
      .updatePipeline()
      .model()
      .gateway.resolution.policies.map(({ ancestors }) => ancestors.map(({ name }) => name))

  it('lists as ancestors the Gateways whose routes use its Service, and is reported if its CA is missing', () => {
    const cluster = clusterOf([
      backendTlsPolicy(),
      gateway('shop/idle', [{ hostname: 'idle.example' }]),
      httpRoute('r'),
      httpRoute('s', sending({}, 'milk')),
    ])
    expect([ancestorsOf(cluster), problemsOf(cluster).includes('NGX_GATEWAY tea')]).toEqual([[['edge']], true])
    expect(acceptPipelineOutput(cluster).routes).toHaveLength(2)
    expect(acceptPipelineOutput(cluster.put(httpRoute('r', sending({}, 'milk'))))).toMatchObject({
      routes: ['HTTPRoute shop/r'],
      haveGatewaysChanged: true,
    })
    expect(ancestorsOf(cluster)).toEqual([[]])
  })
})

it('an ExtensionRef filter with basic authentication adds its password file and its values to the model', () => {
  const filters = [{ type: 'ExtensionRef', extensionRef: { group: '', kind: 'ConfigMap', name: 'auth' } }]
  const auth = [
    configMap('shop/auth', { 'auth-type': 'basic', 'auth-secret': 'users' }),
    secret('shop/users', { auth: 'ann:hash' }),
  ]
  const pipeline = clusterOf([...auth, httpRoute('r', sending({ filters }))]).updatePipeline()
  expect(pipeline.outputs.files.values().map(({ content }) => content)).toContainEqual(
    expect.stringContaining('ann:hash'),
  )
  expect(Object.keys(pipeline.model().gateway.features)).toEqual(['', expect.stringContaining('auth')])
})

it('routes answer 503 if the global-auth-url of the ConfigMap is invalid', () => {
  const cluster = clusterOf([settingsConfigMap({ 'global-auth-url': 'no URL' }), httpRoute('r', onX)])
  expect(parseRulesEntry('Rhttp * x.example', routesOf(cluster)).routes[0].targets[0].action.status).toBe(503)
  expect(problemsOf(cluster)).toContain('NGX_GATEWAY edge')
})

it('a change to the status of a Gateway triggers a status check of the Gateways, but of no route', () => {
  const other = gateway('bar/other', [{ hostname: 'other.example' }])
  const cluster = clusterOf([other, httpRoute('r')])
  acceptPipelineOutput(cluster)
  expect(acceptPipelineOutput(cluster.put({ ...other, status: {} }))).toMatchObject({
    routes: [],
    haveGatewaysChanged: true,
  })
})
