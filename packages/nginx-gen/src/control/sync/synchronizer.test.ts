import { service } from '@kubewire/kube-model/testing'
import { describe, expect, it } from 'vitest'
import { secret } from '../../fixtures/objects.ts'
import { pem } from '../../fixtures/pem.ts'
import { describeRouteFor, routingTableHosts } from '../../fixtures/sync-checks.ts'
import {
  backend,
  gateway,
  gatewayBaseObjects,
  httpRoute,
  settingsConfigMap,
  simpleIngress,
  teaServiceObjects,
  withBaseObjects,
} from '../../fixtures/sync-objects.ts'
import { SyncSimulation } from '../../fixtures/sync-simulation.ts'
import { allDynamicData } from './pending.ts'

const started = (...objects) => new SyncSimulation(withBaseObjects(objects)).runUntilIdle()
const timeout = (name, seconds, options = {}) =>
  simpleIngress(name, { 'proxy-next-upstream-timeout': String(seconds) }, options)
const pair = secret('shop/cert', { 'tls.crt': pem.certificate, 'tls.key': pem.key })
const password = { 'auth-type': 'basic', 'auth-secret': 'users' }
const users = (name) => secret('shop/users', { auth: `${name}:hash` })
const reportsOf = (world, kind) => world.reports.filter((one) => one.kind === kind)

/** Returns the calls to nginx that a change causes. */
async function costOf(world, change) {
  world.calls.length = 0
  await change(world).runUntilIdle()
  return world.calls
}

describe('the calls to nginx for a change', () => {
  it.each([
    ['one route push for a new Ingress', simpleIngress('new'), ['push routes:1']],
    ['one route push for a new HTTPRoute', httpRoute('new'), ['push routes:2']],
    ['one backend push for new endpoints', backend('shop/tea', '10.20.3.5')[1], ['push backends:1']],
    ['none for an unchanged Ingress', simpleIngress('a'), []],
    [
      'a regex check and a route push for a new regex',
      simpleIngress('a', { 'use-regex': 'true' }, { path: '/t.a' }),
      ['compile', 'push routes:1'],
    ],
    [
      'a test, a reload and a full push for a new settings class',
      timeout('a', 61),
      ['test', 'reload', 'switch', 'push all'],
    ],
  ])('are %s', async (_, object, calls) => {
    expect(
      await costOf(
        await started(simpleIngress('a'), ...(object.kind === 'HTTPRoute' ? [httpRoute('r')] : [])),
        (world) => world.put(object),
      ),
    ).toEqual(calls)
  })

  it('include no reload when an Ingress returns to its earlier settings', async () => {
    const world = await started(timeout('a', 61))
    await world.put(timeout('a', 62)).runUntilIdle()
    expect(await costOf(world, () => world.put(timeout('a', 61)))).toEqual(['push routes:1'])
  })

  it('include no reload for a new path while an Ingress without a host requires client certificates', async () => {
    const hostless = simpleIngress('tenant/all', { 'auth-tls-secret': 'tenant/ca' }, { host: '' })
    const world = await started(simpleIngress('a'), hostless, secret('tenant/ca', { 'ca.crt': pem.certificate }))
    expect(await costOf(world, () => world.put(simpleIngress('a', {}, { path: '/new' })))).toEqual(['push routes:1'])
  })
})

describe('a change during a pending reload', () => {
  const neighbour = [
    simpleIngress('a'),
    simpleIngress('gone'),
    httpRoute('r'),
    httpRoute('gone'),
    simpleIngress('locked', password),
    users('alice'),
  ]

  it.each([
    ['testing', 13, 'test'],
    ['isolating', 13, 'test'],
    ['reloading', 61, 'reload'],
    ['reloading', 61, 'switch'],
  ])('is pushed while %s an Ingress with a timeout of %i s, before the call %s', async (phase, seconds, call) => {
    const world = await started(...neighbour, pair)
    await world.put(timeout('tenant/slow', seconds)).runUntil(call)
    if (phase === 'isolating') await world.run(1)
    await world
      .put(simpleIngress('new', { 'use-regex': 'true' }, { host: 'tea.example', tlsSecretName: 'cert' }), users('bob'))
      .runPushes()
    await world.put(...backend('shop/tea', '10.9.9.1'), httpRoute('new')).runPushes()
    await world.put(simpleIngress('bad', { 'use-regex': 'true' }, { path: '/(REJECTED)' })).runPushes()
    await world.remove(simpleIngress('gone'), httpRoute('gone')).runPushes()
    const { servers, backends, routes } = world.nginx.data
    expect(world.synchronizer.state.phase).toBe(phase)
    expect(routingTableHosts(world)).toEqual(['a.example.org', 'locked.example.org', 'tea.example'])
    expect([servers['tea.example'].length, JSON.stringify(backends).includes('10.9.9.1')]).toEqual([32, true])
    expect(Object.keys(routes).filter((key) => key.startsWith('R'))).toEqual([
      'Rhttp * r.routes.example',
      'Rhttp * new.routes.example',
    ])
    // The master has already read its routes, so the new workers get the change with the push right after the reload.
    if (call === 'switch') await world.run(3)
    while (await world.run(1)) expect(describeRouteFor(world, 'tea.example')).toBe('shop/new')
    expect([world.nginx.data, world.violations]).toEqual([allDynamicData(world.pipeline.outputs), []])
  })

  it('is pushed while the rate limit delays the reload', async () => {
    const world = await started(simpleIngress('a'))
    await world.put(timeout('tenant/slow', 61), simpleIngress('b')).run(2)
    expect([routingTableHosts(world), world.nowMs < 1000]).toEqual([['a.example.org', 'b.example.org'], true])
  })

  it('does not remove a host from the routing table before its server block is loaded', async () => {
    const world = await started(simpleIngress('a'), httpRoute('r'))
    await world
      .put(simpleIngress('a', { 'ssl-ciphers': 'HIGH' }), simpleIngress('all', { 'ssl-ciphers': 'HIGH' }, { host: '' }))
      .runUntil('switch')
    expect([describeRouteFor(world, 'a.example.org'), describeRouteFor(world, 'unknown.example')]).toEqual([
      'shop/a',
      '404',
    ])
  })

  it('is held back if its route uses a settings class that the next configuration drops', async () => {
    const tls = (name) => simpleIngress(name, { 'backend-protocol': 'HTTPS', 'proxy-ssl-secret': 'shop/cert' })
    const world = await started(tls('a'), pair)
    await world.put(timeout('a', 61)).runUntil('reload')
    await (await world.put(tls('a')).runPushes()).runUntilIdle()
    expect(world.violations).toEqual([])
  })

  it('is held back if it moves a backend name to another namespace while old routes use it', async () => {
    const old = simpleIngress('a', {}, { serviceName: 'eu-api' })
    const world = await started(...backend('shop/eu-api', '10.20.0.1'), ...backend('shop-eu/api', '10.20.0.2'), old)
    await world
      .put(timeout('a', 61), simpleIngress('shop-eu/b', {}, { serviceName: 'api' }), simpleIngress('c'))
      .runUntil('switch')
    expect([world.nginx.data.backends['shop-eu-api-80'].includes('10.20.0.1'), routingTableHosts(world)]).toEqual([
      true,
      ['a.example.org', 'c.example.org'],
    ])
    expect((await world.runUntilIdle()).nginx.data.backends['shop-eu-api-80']).toContain('10.20.0.2')
  })

  it('is sent again if its push fails', async () => {
    const world = await started(simpleIngress('a'))
    await world.put(timeout('tenant/slow', 61)).runUntil('switch')
    await world.injectCrash('worker-before')
    await (await world.put(...backend('shop/tea', '10.9.9.1'), simpleIngress('b')).runPushes()).runUntilIdle()
    expect(world.nginx.data).toEqual(allDynamicData(world.pipeline.outputs))
  })
})

describe('a controller that finds nginx running', () => {
  it.each(['data', 'static'])('takes it over without a reload, with --routes=%s', async (routes) => {
    const world = await new SyncSimulation([...teaServiceObjects, simpleIngress('a')], {}, routes).runUntilIdle()
    await world.injectCrash('controller')
    expect(await costOf(world, () => world)).toEqual(['take over', 'push all'])
    expect(reportsOf(world, 'adopted')).toEqual([{ kind: 'adopted', text: world.nginx.text }])
    await world.put(settingsConfigMap({ 'keep-alive': '70' })).runUntilIdle()
    expect(reportsOf(world, 'reloaded').at(-1).reasons).toEqual(['setting keep-alive changed'])
  })

  it.each([
    ['is unknown', undefined],
    ['differs', 'events {}'],
  ])('reloads it if its configuration %s, and marks the reload as foreign', async (_, text) => {
    const world = await started(simpleIngress('a'))
    const { reload } = world.port
    const requests = []
    world.port.reload = (request) => requests.push(request) && reload(request)
    world.nginx.text = text
    await world.injectCrash('controller')
    expect(world.synchronizer.text).toBe(text ?? '')
    await world.runUntilIdle()
    expect([requests, reportsOf(world, 'reloaded').at(-1).reasons]).toMatchObject([[{ isForeign: true }], ['start']])
  })
})

describe('the reports of the synchronizer', () => {
  it('name each accepted Ingress, route, problem and certificate once', async () => {
    const world = await started(
      simpleIngress('a'),
      simpleIngress('b', {}, { serviceName: 'none' }),
      httpRoute('r'),
      pair,
    )
    const accepted = async (change) => {
      await change.runUntilIdle()
      const { ingresses, problems, certificates, routes, haveGatewaysChanged } = world.reports.at(-1)
      const names = [...ingresses.map(({ metadata }) => metadata.name), ...problems.map(({ code }) => code)]
      return [
        ...names,
        ...certificates.map(([host, { secret }]) => `${host} ${secret.name}`),
        ...routes,
        haveGatewaysChanged,
      ]
    }
    expect((await accepted(world)).toSorted()).toEqual(['HTTPRoute shop/r', 'NGX_BACKEND', 'a', 'b', true])
    expect(
      await accepted(
        world.put(simpleIngress('a'), simpleIngress('c', {}, { host: 'tea.example', tlsSecretName: 'cert' })),
      ),
    ).toEqual(['c', 'tea.example cert', false])
    expect(await accepted(world.put(simpleIngress('a', {}, { uid: 'again' })))).toEqual(['a', false])
    expect(await accepted(world.remove(httpRoute('r'), simpleIngress('b')))).toEqual(['HTTPRoute shop/r', false])
    const https = {
      hostname: 'x.tea.example',
      protocol: 'HTTPS',
      port: 443,
      tls: { certificateRefs: [{ name: 'cert' }] },
    }
    expect(await accepted(world.put(gateway('shop/edge', [https])))).toEqual(['x.tea.example cert', true])
  })

  it('name only what nginx serves, while later changes are still pending', async () => {
    const world = await started(...gatewayBaseObjects, simpleIngress('a'))
    await world.put(timeout('a', 61), httpRoute('r')).runUntil('reload')
    await world.put(timeout('a', 62), httpRoute('later')).runUntil('test')
    expect(reportsOf(world, 'accepted').at(-1)).toMatchObject({
      ingresses: [timeout('a', 61)],
      routes: ['HTTPRoute shop/r'],
    })
    expect(world.pipeline.acceptedState().model.gateway.resolution.routes.map(({ ref }) => ref.name)).toEqual(['r'])
    expect(reportsOf(await world.runUntilIdle(), 'accepted').at(-1)).toMatchObject({
      ingresses: [timeout('a', 62)],
      routes: ['HTTPRoute shop/later'],
    })
  })

  it('give the reasons for a reload', async () => {
    const world = await (await started(simpleIngress('a'))).put(timeout('a', 61)).runUntilIdle()
    expect(reportsOf(world, 'reloaded')).toMatchObject([
      { reasons: ['start'], causes: ['start'] },
      { reasons: ['host a.example.org has settings that are new'], causes: ['host'], text: world.nginx.text },
    ])
  })

  it('name each certificate once, whether it came with a start, a push or a reload', async () => {
    const secure = (name, annotations) =>
      simpleIngress(name, annotations, { host: `${name}.tea.example`, tlsSecretName: 'cert' })
    const world = await started(pair, secure('a'))
    await world.put(secure('b')).runUntilIdle()
    await world.put(secure('c', { 'proxy-next-upstream-timeout': '61' })).runUntilIdle()
    expect(reportsOf(world, 'accepted').map(({ certificates }) => certificates.map(([host]) => host))).toEqual(
      ['a', 'b', 'c'].map((name) => [`${name}.tea.example`]),
    )
  })

  it('include failures, and Secrets that delay the start', async () => {
    const world = new SyncSimulation([...teaServiceObjects, simpleIngress('a')])
    world.unreadSecrets.add('shop/cert')
    expect([(await world.runUntilIdle()).reports, world.nginx]).toEqual([
      [{ kind: 'unread-secrets', count: 1 }],
      undefined,
    ])
    world.unreadSecrets.clear()
    await world.injectCrash('worker-before')
    await world.put(simpleIngress('a')).runUntilIdle()
    expect([reportsOf(world, 'failed').map(({ failures }) => failures), routingTableHosts(world)]).toEqual([
      [1],
      ['a.example.org'],
    ])
  })
})

describe('a push', () => {
  it('of all data includes the routes after a data loss, but not after a reload', async () => {
    const world = new SyncSimulation([...teaServiceObjects, simpleIngress('a')])
    const { pushAll } = world.port
    const hadRoutes = []
    world.port.pushAll = (data) => hadRoutes.push('routes' in data) && pushAll(data)
    await world.runUntilIdle()
    world.nginx.data.routes = {}
    world.synchronizer.dispatch({ kind: 'data-lost' })
    expect([routingTableHosts(await world.runUntilIdle()), hadRoutes]).toEqual([['a.example.org'], [false, true]])
  })

  it('happens only after the password file of its route is written', async () => {
    const world = await started(simpleIngress('locked', password), users('alice'))
    const { size } = world.files
    expect(await costOf(world, () => world.put(users('bob')))).toEqual(['push routes:1'])
    expect([world.files.size, world.violations]).toEqual([size + 1, []])
  })

  it('during a reload waits until nginx has compiled its regexes, and omits those that do not compile', async () => {
    const regex = (name, path) => simpleIngress(name, { 'use-regex': 'true' }, { path })
    const world = await (await started(simpleIngress('a'))).put(timeout('a', 61)).runUntil('reload')
    await world.put(regex('bad', '/(REJECTED)'), regex('good', '/t.a')).runPushes()
    expect([routingTableHosts(world), reportsOf(world, 'quarantined').length]).toEqual([
      ['a.example.org', 'good.example.org'],
      1,
    ])
    await world.runUntilIdle()
    expect(await costOf(world, () => world.put(regex('again', '/t.a')))).toEqual(['push routes:1'])
  })

  it('that fails during a reload causes a full push', async () => {
    const world = await (await started(simpleIngress('a'))).put(timeout('a', 61)).runUntil('switch')
    await world.injectCrash('worker-after')
    await world.put(simpleIngress('b')).runPushes()
    expect(world.synchronizer.state.nextPushScope).toBe('all')
  })
})

describe('a configuration that nginx rejects', () => {
  /** Makes the next `nginx -t` fail, whatever the configuration. */
  async function rejectedOnce() {
    const world = await started(simpleIngress('a'))
    const { test } = world.port
    world.port.test = async (candidate) => {
      world.port.test = test
      return (await test(candidate)) ?? { message: 'out of memory' }
    }
    return world.put(settingsConfigMap({ 'keep-alive': '70' }))
  }

  it('is reported as a failure and retried if no invalid object is found', async () => {
    const world = await (await rejectedOnce()).runUntilIdle()
    expect(reportsOf(world, 'failed').map(({ error }) => error.message)).toEqual([
      expect.stringContaining('out of memory'),
    ])
    expect([reportsOf(world, 'quarantined'), world.nginx.text.includes('keepalive_timeout 70s')]).toEqual([[], true])
  })

  it('is not reported as a failure if the cluster has changed during the test', async () => {
    const world = await (await rejectedOnce()).runUntil('test')
    await world.put(simpleIngress('b')).runUntilIdle()
    expect([reportsOf(world, 'rejected').length, reportsOf(world, 'failed')]).toEqual([1, []])
  })

  it('is not reported as a failure if an Ingress is quarantined, even with an unused settings class', async () => {
    const world = await (await started(timeout('a', 61))).put(timeout('a', 13)).runUntilIdle()
    expect(world.reports.slice(2).map(({ kind }) => kind)).toEqual(['rejected', 'quarantined', 'accepted'])
  })
})

it.each([
  [1, 2],
  [Number.POSITIVE_INFINITY, 4],
])('if Secrets arrive %d times during a sync, the sync reads the cluster %i times', async (arrivals, readings) => {
  const world = new SyncSimulation(teaServiceObjects)
  let count = 0
  world.port.afterUpdate = () => count++
  world.port.waitForDependencies = async () => count <= arrivals
  await world.runUntilIdle()
  expect(count).toBe(readings)
})

it('resolves the names of ExternalName Services, and drops a loopback address', async () => {
  const external = service('shop/milk', { type: 'ExternalName', externalName: 'milk.example', ports: [{ port: 80 }] })
  const world = await started(simpleIngress('a', {}, { serviceName: 'milk' }), external)
  world.dnsAddresses.set('milk.example', ['192.0.2.7', '127.0.0.1'])
  await world.notifyChange({ kind: 'names', key: 'milk.example' }).runUntilIdle()
  expect([world.watchedDnsNames, JSON.parse(world.nginx.data.backends['shop-milk-80']).endpoints]).toEqual([
    ['milk.example'],
    [{ address: '192.0.2.7', port: '80' }],
  ])
  expect(world.reports.at(-1).problems).toMatchObject([{ code: 'NGX_DESTINATION' }])
  world.watchedDnsNames = ['unchanged']
  expect((await world.put(simpleIngress('b')).runUntilIdle()).watchedDnsNames).toEqual(['unchanged'])
  expect((await world.remove(external).runUntilIdle()).watchedDnsNames).toEqual([])
})

it.each([
  [{ 'enable-serial-reloads': 'true' }, false],
  [{}, true],
])('with %o, whether nginx reloads while old workers are running is %s', async (data, reloads) => {
  const world = await started(simpleIngress('a'), settingsConfigMap(data))
  world.hasOldWorkers = true
  await world.put(timeout('a', 61)).run(12)
  expect(world.nginx.text.includes('upstream_timeout 61')).toBe(reloads)
  world.hasOldWorkers = false
  expect((await world.runUntilIdle()).nginx.text).toContain('upstream_timeout 61')
})

it('close() waits for the running call, and starts no other', async () => {
  const world = await (await started(simpleIngress('a'))).put(timeout('a', 61)).runUntil('test')
  let isClosed = false
  void world.synchronizer.close().then(() => (isClosed = true))
  await world.runPushes()
  expect(isClosed).toBe(false)
  await world.run(3)
  expect([isClosed, world.calls.at(-1)]).toEqual([true, 'test'])
})
