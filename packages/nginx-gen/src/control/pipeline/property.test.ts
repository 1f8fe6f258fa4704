// Applies random changes to objects that draw on only a few names, so that they often affect each other.

import { keyOf } from '@kubewire/kube-model'
import { endpointSlice, service } from '@kubewire/kube-model/testing'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { configMap, secret } from '../../fixtures/objects.ts'
import { pem } from '../../fixtures/pem.ts'
import { incrementalAndFullOutputs } from '../../fixtures/sync-checks.ts'
import { SimulatedCluster } from '../../fixtures/sync-cluster.ts'
import {
  backend,
  gateway,
  gatewayBaseObjects,
  gatewayObject,
  httpRoute,
  settingsConfigMap,
  simpleIngress,
  teaServiceObjects,
} from '../../fixtures/sync-objects.ts'
import { crashKinds, SyncSimulation } from '../../fixtures/sync-simulation.ts'
import { planGatewayStatuses } from '../status/gateway-status.ts'
import { allDynamicData } from '../sync/pending.ts'

const runs = { numRuns: process.env.KUBEWIRE_THOROUGH ? 30 : 1, endOnFailure: true }
const hosts = ['tea.example', 'www.tea.example', 'b.example.org', 'c.example.org', '*.tea.example']
const minutes = fc.integer({ min: 0, max: 3 })

const validAnnotations = [
  {},
  {},
  { 'proxy-next-upstream-timeout': '70' },
  { 'proxy-read-timeout': '70', 'denylist-source-range': '192.0.2.1' },
  { 'rewrite-target': '/$1' },
  { canary: 'true', 'canary-weight': '30' },
  { affinity: 'cookie' },
  { 'load-balance': 'ewma' },
  { 'server-alias': 'x.tea.example,b.example.org' },
  { 'server-alias': '.tea.example,~^c\\..+$' },
  { 'from-to-www-redirect': 'true' },
  { 'ssl-passthrough': 'true' },
  { 'ssl-ciphers': 'HIGH' },
  { 'default-backend': 'milk' },
  { 'auth-type': 'basic', 'auth-secret': 'users' },
  { 'auth-tls-secret': 'shop/authority' },
  { 'auth-url': 'http://auth.example.org/' },
  { 'service-upstream': 'true' },
  { 'custom-headers': 'headers' },
  { 'proxy-next-upstream-timeout': 'never' },
  { 'limit-rps': '5' },
  { 'auth-type': 'none' },
  { 'kubewire/share-hosts-with': 'bar' },
]

function anIngress(mayBeRejected) {
  const rejected = mayBeRejected ? [{ 'proxy-next-upstream-timeout': '13' }, { 'upstream-vhost': '$tier' }] : []
  return fc
    .record({
      key: fc.constantFrom('shop/one', 'shop/two', 'shop/three', 'shop/four', 'bar/one'),
      host: fc.constantFrom(...hosts, ''),
      path: fc.constantFrom('/', '/tea', '/tea/', '/a(b)', ...(mayBeRejected ? ['/(REJECTED)'] : [])),
      pathType: fc.constantFrom('Exact', 'Prefix', 'ImplementationSpecific'),
      serviceName: fc.constantFrom('tea', 'milk', 'none'),
      tlsSecretName: fc.constantFrom(undefined, 'cert', 'missing'),
      fallback: fc.constantFrom(false, false, true, 'only'),
      creationMinute: minutes,
      annotations: fc.constantFrom(...validAnnotations, ...rejected, ...rejected),
    })
    .map(({ key, annotations, pathType, fallback, ...options }) => {
      const one = simpleIngress(key, annotations, options)
      const [path] = one.spec.rules[0].http.paths
      path.pathType = pathType
      if (fallback) one.spec.defaultBackend = path.backend
      if (fallback === 'only') one.spec.rules = []
      return one
    })
}

/**
 * A canary with its main Ingress. The canary changes the main backend, which affects the other hosts of that Service
 * too.
 */
const aCanaryAndItsMain = fc
  .tuple(fc.constantFrom(...hosts), fc.constantFrom(...hosts), minutes)
  .map(([host, other, creationMinute]) => [
    simpleIngress('one', {}, { host: other }),
    simpleIngress('two', {}, { host, creationMinute }),
    simpleIngress('three', { canary: 'true', 'canary-weight': '30' }, { host, serviceName: 'milk', creationMinute }),
  ])

function aRoute(mayBeRejected) {
  return fc
    .record({
      key: fc.constantFrom('shop/one', 'shop/two', 'shop/three', 'bar/one', 'bar/two'),
      parent: fc.constantFrom({ namespace: 'shop', name: 'edge' }, { namespace: 'bar', name: 'edge' }),
      hostnames: fc.subarray(hosts, { maxLength: 2 }),
      match: fc.constantFrom(
        { path: { type: 'PathPrefix', value: '/' } },
        { path: { type: 'Exact', value: '/tea' }, headers: [{ name: 'x-one', value: '1' }] },
        { path: { type: 'RegularExpression', value: mayBeRejected ? '/(REJECTED)' : '/t.a' } },
      ),
      more: fc.constantFrom(
        {},
        { timeouts: { request: '5s' } },
        { filters: [{ type: 'RequestHeaderModifier', requestHeaderModifier: { set: [{ name: 'a', value: 'b' }] } }] },
      ),
      to: fc.constantFrom({ name: 'tea' }, { name: 'milk' }, { name: 'tea', namespace: 'shop' }),
      creationMinute: minutes,
    })
    .map(({ key, parent, hostnames, match, more, to, creationMinute: minute }) => {
      const rules = [{ matches: [match], backendRefs: [{ ...to, port: 80 }], ...more }]
      return httpRoute(key, { parentRefs: [parent], hostnames, rules }, minute)
    })
}

const https = { protocol: 'HTTPS', port: 443, tls: { certificateRefs: [{ name: 'cert' }] } }
const others = [
  ...gatewayBaseObjects,
  gateway('shop/edge', [{ hostname: '*.tea.example' }, https]),
  gateway('bar/edge', [{ hostname: 'b.example.org' }], 1),
  gateway('bar/edge', [{}], 1),
  gatewayObject('ReferenceGrant', 'shop/bar', {
    from: [{ group: 'gateway.networking.k8s.io', kind: 'HTTPRoute', namespace: 'bar' }],
    to: [{ group: '', kind: 'Service' }],
  }),
  gatewayObject('BackendTLSPolicy', 'shop/tea', {
    targetRefs: [{ group: '', kind: 'Service', name: 'tea' }],
    validation: { hostname: 'tea.example', caCertificateRefs: [{ group: '', kind: 'ConfigMap', name: 'ca' }] },
  }),
  service('shop/tea', { clusterIP: 'None', ports: [{ port: 80, protocol: 'TCP' }] }),
  service('shop/milk', { type: 'ExternalName', externalName: 'milk.example', ports: [{ port: 80 }] }),
  ...backend('shop/milk', '10.20.3.6'),
  backend('bar/tea')[0],
  endpointSlice('shop/tea', []),
  secret('shop/cert', { 'tls.crt': pem.certificate, 'tls.key': pem.key }),
  secret('shop/cert', { 'tls.crt': pem.certificate }),
  secret('shop/authority', { 'ca.crt': pem.certificate }),
  secret('shop/users', { auth: 'alice:hash' }),
  secret('shop/users', { auth: 'bob:hash' }),
  configMap('shop/ca', { 'ca.crt': pem.certificate }),
  configMap('shop/headers', { 'x-one': '1' }),
  configMap('shop/headers', { 'x-one': '2' }),
  settingsConfigMap({ 'proxy-next-upstream-timeout': '61' }),
  settingsConfigMap({ 'http-snippet': 'map $host $tier {}', hsts: 'false' }),
  settingsConfigMap({ 'global-auth-url': 'http://auth.example.org/', 'custom-http-errors': '404' }),
  settingsConfigMap({ 'global-allowed-response-headers': 'x-one' }),
  settingsConfigMap({ 'ssl-reject-handshake': 'true' }),
  settingsConfigMap({ 'server-snippet': 'add_header a b;' }),
]

function aChange(mayBeRejected) {
  const rejected = mayBeRejected ? [settingsConfigMap({ 'client-body-timeout': '666', 'keep-alive': '70' })] : []
  const objects = fc.oneof(
    { weight: 3, arbitrary: anIngress(mayBeRejected) },
    { weight: 2, arbitrary: aRoute(mayBeRejected) },
    { weight: 3, arbitrary: fc.constantFrom(...others, ...rejected) },
  )
  return fc.oneof(
    { weight: 20, arbitrary: objects.map((one) => ({ put: [one] })) },
    { weight: 4, arbitrary: objects.map((one) => ({ remove: one })) },
    { weight: 1, arbitrary: aCanaryAndItsMain.map((put) => ({ put })) },
  )
}

const apply = (world, { put, remove }) => (put ? world.put(...put) : world.remove(remove))

it('the pipeline matches a full translation of the cluster after each random change', async () => {
  const flags = fc.constantFrom({}, {}, { maxServerBlocks: 1 })
  const changes = fc.array(aChange(false), { minLength: 8, maxLength: 30 })
  const property = fc.property(flags, changes, (options, all) => {
    const world = new SimulatedCluster(gatewayBaseObjects, options)
    for (const one of all) {
      const [found, wanted] = incrementalAndFullOutputs(apply(world, one))
      expect(found).toEqual(wanted)
    }
    // Test ownership on a fresh cluster: owners depend on the order of changes, which a full translation cannot see.
    const [found, wanted] = incrementalAndFullOutputs(
      new SimulatedCluster(world.objects(), { ...options, hostOwnership: true }),
    )
    expect(found).toEqual(wanted)
  })
  await fc.assert(property, runs)
})

it('the pipeline and a full translation report the same for a route with both HostnameOwned and HostnameConflict', () => {
  const parentRefs = [{ namespace: 'bar', name: 'edge' }]
  const objects = [
    ...gatewayBaseObjects,
    gateway('shop/edge', [{ hostname: '*.tea.example' }]),
    gateway('bar/edge', [{}], 1),
    simpleIngress('one', {}, { host: '*.tea.example' }),
    httpRoute('bar/two', { parentRefs, hostnames: ['b.example.org', '*.tea.example'], rules: [{}] }, 3),
  ]
  const [found, wanted] = incrementalAndFullOutputs(new SimulatedCluster(objects, { hostOwnership: true }))
  expect(found.problems.join()).toMatch(/HostnameOwned.*HostnameConflict/)
  expect(found).toEqual(wanted)
})

const step = fc.oneof(
  { weight: 6, arbitrary: aChange(true) },
  { weight: 6, arbitrary: fc.integer({ min: 1, max: 6 }).map((calls) => ({ calls })) },
  { weight: 2, arbitrary: fc.constant({ pushes: true }) },
  { weight: 1, arbitrary: fc.constantFrom(...crashKinds).map((fault) => ({ fault })) },
)

it('nginx ends in the same state as after a fresh start, after random changes, rejections and crashes', async () => {
  const property = fc.property(fc.array(step, { minLength: 15, maxLength: 50 }), async (steps) => {
    const world = await new SyncSimulation(gatewayBaseObjects).runUntilIdle()
    for (const one of steps) {
      if (one.calls) await world.run(one.calls)
      else if (one.pushes) await world.runPushes()
      else if (one.fault) await world.injectCrash(one.fault)
      else apply(world, one)
    }
    await world.runUntilIdle()
    expect(world.violations).toEqual([])
    const { outputs, settings: used } = world.pipeline
    const served = new Map(outputs.servedIngresses.entries())
    const fresh = await new SyncSimulation(world.objects()).runUntilIdle()
    const isFaulty = (one) => /"13"|\$tier|REJECTED/.test(JSON.stringify(one))
    for (const [key, { ingress }] of fresh.pipeline.outputs.servedIngresses.entries())
      if (!isFaulty(ingress)) expect(served.get(key)?.ingress, key).toBe(ingress)
    const lastGood = world.objects().flatMap((one) => {
      if (one.kind === 'Ingress') return outputs.ingressesToTranslate.get(keyOf(one))?.parsed.ingress ?? []
      return keyOf(one) === 'shop/settings' ? settingsConfigMap(used.configMapData) : one
    })
    const wanted = await new SyncSimulation(lastGood).runUntilIdle()
    expect(world.nginx.data).toEqual(allDynamicData(outputs))
    expect(world.nginx.data).toEqual(wanted.nginx.data)
    expect(world.synchronizer.state.loaded.baseConfigId).toBe(wanted.pipeline.baseConfig.id)
    const statuses = (one) => [
      ...planGatewayStatuses(one.pipeline.acceptedState(), one.snapshot(), [{ ip: '192.0.2.1' }], 'now'),
    ]
    expect(statuses(world)).toEqual(statuses(wanted))
  })
  await fc.assert(property, runs)
})

it.each(crashKinds)('a crash of the %s at any step loses no update', async (fault) => {
  const before = [simpleIngress('a'), simpleIngress('b', { 'use-regex': 'true' })]
  const after = [
    simpleIngress('a', { 'auth-url': 'http://auth.example.org/' }),
    simpleIngress('b', { 'use-regex': 'true' }, { path: '/x' }),
    simpleIngress('c', { 'proxy-next-upstream-timeout': '13' }),
  ]
  const wanted = await new SyncSimulation([...teaServiceObjects, ...after]).runUntilIdle()
  const stride = process.env.KUBEWIRE_THOROUGH ? 1 : 36
  for (let calls = 1, isBusy = true; isBusy; calls += stride) {
    const world = await new SyncSimulation([...teaServiceObjects, ...before]).runUntilIdle()
    isBusy = await world.put(...after).run(calls)
    await world.injectCrash(fault)
    await world.runUntilIdle()
    expect([world.nginx.data, world.violations], `after ${calls} calls`).toEqual([wanted.nginx.data, []])
  }
})
