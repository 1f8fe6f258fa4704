import { service } from '@kubewire/kube-model/testing'
import { describe, expect, it } from 'vitest'
import { secret } from '../../testing/objects.ts'
import { pem } from '../../testing/pem.ts'
import { answerOf, hostsIn } from '../../testing/sync-checks.ts'
import { around, backend, gateway, httpRoute, settings, site, tea, withBasics } from '../../testing/sync-objects.ts'
import { Simulation } from '../../testing/sync-simulation.ts'
import { wholeData } from './pending.ts'

const started = (...objects) => new Simulation(withBasics(objects)).settled()
const timeout = (name, seconds, options = {}) => site(name, { 'proxy-next-upstream-timeout': String(seconds) }, options)
const pair = secret('shop/cert', { 'tls.crt': pem.certificate, 'tls.key': pem.key })
const password = { 'auth-type': 'basic', 'auth-secret': 'users' }
const users = (name) => secret('shop/users', { auth: `${name}:hash` })
const reportsOf = (world, kind) => world.reports.filter((one) => one.kind === kind)

/** The calls to nginx that a change takes. */
async function costOf(world, change) {
  world.calls.length = 0
  await change(world).settled()
  return world.calls
}

describe('the cost of a change', () => {
  it.each([
    ['an Ingress', site('new'), ['push routes:1']],
    ['a route', httpRoute('new'), ['push routes:2']],
    ['endpoints', backend('shop/tea', '10.20.3.5')[1], ['push backends:1']],
    ['an unchanged Ingress', site('a'), []],
    ['a regex', site('a', { 'use-regex': 'true' }, { path: '/t.a' }), ['compile', 'push routes:1']],
    ['new settings', timeout('a', 61), ['test', 'reload', 'switch', 'push all']],
  ])('of %s', async (_, object, calls) => {
    expect(
      await costOf(await started(site('a'), ...(object.kind === 'HTTPRoute' ? [httpRoute('r')] : [])), (world) =>
        world.put(object),
      ),
    ).toEqual(calls)
  })

  it('is no reload for settings that come back', async () => {
    const world = await started(timeout('a', 61))
    await world.put(timeout('a', 62)).settled()
    expect(await costOf(world, () => world.put(timeout('a', 61)))).toEqual(['push routes:1'])
  })

  it('is no reload for a path beside an Ingress without a host that asks for client certificates', async () => {
    const hostless = site('tenant/all', { 'auth-tls-secret': 'tenant/ca' }, { host: '' })
    const world = await started(site('a'), hostless, secret('tenant/ca', { 'ca.crt': pem.certificate }))
    expect(await costOf(world, () => world.put(site('a', {}, { path: '/new' })))).toEqual(['push routes:1'])
  })
})

describe('what needs no reload does not wait for one', () => {
  const neighbour = [
    site('a'),
    site('gone'),
    httpRoute('r'),
    httpRoute('gone'),
    site('locked', password),
    users('alice'),
  ]

  it.each([
    ['testing', 13, 'test'],
    ['isolating', 13, 'test'],
    ['reloading', 61, 'reload'],
    ['reloading', 61, 'switch'],
  ])('while %s, with a timeout of %i s, before the call %s', async (phase, seconds, call) => {
    const world = await started(...neighbour, pair)
    await world.put(timeout('tenant/slow', seconds)).runUntil(call)
    if (phase === 'isolating') await world.run(1)
    await world
      .put(site('new', { 'use-regex': 'true' }, { host: 'tea.example', tls: 'cert' }), users('bob'))
      .runPushes()
    await world.put(...backend('shop/tea', '10.9.9.1'), httpRoute('new')).runPushes()
    await world.put(site('bad', { 'use-regex': 'true' }, { path: '/(REJECTED)' })).runPushes()
    await world.remove(site('gone'), httpRoute('gone')).runPushes()
    const { servers, backends, routes } = world.nginx.data
    expect(world.synchronizer.state.phase).toBe(phase)
    expect(hostsIn(world)).toEqual(['a.example.org', 'locked.example.org', 'tea.example'])
    expect([servers['tea.example'].length, JSON.stringify(backends).includes('10.9.9.1')]).toEqual([32, true])
    expect(Object.keys(routes).filter((key) => key.startsWith('R'))).toEqual([
      'Rhttp * r.routes.example',
      'Rhttp * new.routes.example',
    ])
    // Once the master has read its routes, the new workers get the change with the push that follows at once.
    if (call === 'switch') await world.run(3)
    while (await world.run(1)) expect(answerOf(world, 'tea.example')).toBe('shop/new')
    expect([world.nginx.data, world.violations]).toEqual([wholeData(world.pipeline.outputs), []])
  })

  it('also while the rate limit holds one back', async () => {
    const world = await started(site('a'))
    await world.put(timeout('tenant/slow', 61), site('b')).run(2)
    expect([hostsIn(world), world.nowMs < 1000]).toEqual([['a.example.org', 'b.example.org'], true])
  })

  it('but a host keeps its route until its server block is loaded', async () => {
    const world = await started(site('a'), httpRoute('r'))
    await world
      .put(site('a', { 'ssl-ciphers': 'HIGH' }), site('all', { 'ssl-ciphers': 'HIGH' }, { host: '' }))
      .runUntil('switch')
    expect([answerOf(world, 'a.example.org'), answerOf(world, 'unknown.example')]).toEqual(['shop/a', '404'])
  })

  it('and a route does not enter a class that the next configuration drops', async () => {
    const tls = (name) => site(name, { 'backend-protocol': 'HTTPS', 'proxy-ssl-secret': 'shop/cert' })
    const world = await started(tls('a'), pair)
    await world.put(timeout('a', 61)).runUntil('reload')
    await (await world.put(tls('a')).runPushes()).settled()
    expect(world.violations).toEqual([])
  })

  it('and a backend name does not pass to another namespace under its old routes', async () => {
    const old = site('a', {}, { to: 'eu-api' })
    const world = await started(...backend('shop/eu-api', '10.20.0.1'), ...backend('shop-eu/api', '10.20.0.2'), old)
    await world.put(timeout('a', 61), site('shop-eu/b', {}, { to: 'api' }), site('c')).runUntil('switch')
    expect([world.nginx.data.backends['shop-eu-api-80'].includes('10.20.0.1'), hostsIn(world)]).toEqual([
      true,
      ['a.example.org', 'c.example.org'],
    ])
    expect((await world.settled()).nginx.data.backends['shop-eu-api-80']).toContain('10.20.0.2')
  })

  it('and a push that fails is made up for', async () => {
    const world = await started(site('a'))
    await world.put(timeout('tenant/slow', 61)).runUntil('switch')
    await world.suffer('worker-before')
    await (await world.put(...backend('shop/tea', '10.9.9.1'), site('b')).runPushes()).settled()
    expect(world.nginx.data).toEqual(wholeData(world.pipeline.outputs))
  })
})

describe('a controller that finds nginx running', () => {
  it.each(['data', 'static'])('takes it over without a reload, with routes as %s', async (routes) => {
    const world = await new Simulation([...tea, site('a')], {}, routes).settled()
    await world.suffer('controller')
    expect(await costOf(world, () => world)).toEqual(['take over', 'push all'])
    expect(reportsOf(world, 'adopted')).toEqual([{ kind: 'adopted', text: world.nginx.text }])
    await world.put(settings({ 'keep-alive': '70' })).settled()
    expect(reportsOf(world, 'reloaded').at(-1).reasons).toEqual(['setting keep-alive changed'])
  })

  it.each([
    ['is not known', undefined],
    ['is another', 'events {}'],
  ])('reloads it if its configuration %s, and says that its data is foreign', async (_, text) => {
    const world = await started(site('a'))
    const { reload } = world.port
    const requests = []
    world.port.reload = (request) => requests.push(request) && reload(request)
    world.nginx.text = text
    await world.suffer('controller')
    expect(world.synchronizer.text).toBe(text ?? '')
    await world.settled()
    expect([requests, reportsOf(world, 'reloaded').at(-1).reasons]).toMatchObject([[{ isForeign: true }], ['start']])
  })
})

describe('reports', () => {
  it('name what was accepted, once', async () => {
    const world = await started(site('a'), site('b', {}, { to: 'none' }), httpRoute('r'), pair)
    const accepted = async (change) => {
      await change.settled()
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
    expect(await accepted(world.put(site('a'), site('c', {}, { host: 'tea.example', tls: 'cert' })))).toEqual([
      'c',
      'tea.example cert',
      false,
    ])
    expect(await accepted(world.put(site('a', {}, { uid: 'again' })))).toEqual(['a', false])
    expect(await accepted(world.remove(httpRoute('r'), site('b')))).toEqual(['HTTPRoute shop/r', false])
    const https = {
      hostname: 'x.tea.example',
      protocol: 'HTTPS',
      port: 443,
      tls: { certificateRefs: [{ name: 'cert' }] },
    }
    expect(await accepted(world.put(gateway('shop/edge', [https])))).toEqual(['x.tea.example cert', true])
  })

  it('name only what nginx serves, while later changes still wait', async () => {
    const world = await started(...around, site('a'))
    await world.put(timeout('a', 61), httpRoute('r')).runUntil('reload')
    await world.put(timeout('a', 62), httpRoute('later')).runUntil('test')
    expect(reportsOf(world, 'accepted').at(-1)).toMatchObject({
      ingresses: [timeout('a', 61)],
      routes: ['HTTPRoute shop/r'],
    })
    expect(world.pipeline.acceptedState().model.gateway.resolution.routes.map(({ ref }) => ref.name)).toEqual(['r'])
    expect(reportsOf(await world.settled(), 'accepted').at(-1)).toMatchObject({
      ingresses: [timeout('a', 62)],
      routes: ['HTTPRoute shop/later'],
    })
  })

  it('give the reasons of a reload', async () => {
    const world = await (await started(site('a'))).put(timeout('a', 61)).settled()
    expect(reportsOf(world, 'reloaded')).toMatchObject([
      { reasons: ['start'], causes: ['start'] },
      { reasons: ['host a.example.org has settings that are new'], causes: ['host'], text: world.nginx.text },
    ])
  })

  it('name a certificate once, whichever push has brought it', async () => {
    const secure = (name, annotations) => site(name, annotations, { host: `${name}.tea.example`, tls: 'cert' })
    const world = await started(pair, secure('a'))
    await world.put(secure('b')).settled()
    await world.put(secure('c', { 'proxy-next-upstream-timeout': '61' })).settled()
    expect(reportsOf(world, 'accepted').map(({ certificates }) => certificates.map(([host]) => host))).toEqual(
      ['a', 'b', 'c'].map((name) => [`${name}.tea.example`]),
    )
  })

  it('tell of failures, and of Secrets that hold up the start', async () => {
    const world = new Simulation([...tea, site('a')])
    world.unread.add('shop/cert')
    expect([(await world.settled()).reports, world.nginx]).toEqual([[{ kind: 'unread-secrets', count: 1 }], undefined])
    world.unread.clear()
    await world.suffer('worker-before')
    await world.put(site('a')).settled()
    expect([reportsOf(world, 'failed').map(({ failures }) => failures), hostsIn(world)]).toEqual([
      [1],
      ['a.example.org'],
    ])
  })
})

describe('a push', () => {
  it('of all data has the routes after a loss, and not after a reload, which has brought them', async () => {
    const world = new Simulation([...tea, site('a')])
    const { pushAll } = world.port
    const hadRoutes = []
    world.port.pushAll = (data) => hadRoutes.push('routes' in data) && pushAll(data)
    await world.settled()
    world.nginx.data.routes = {}
    world.synchronizer.dispatch({ kind: 'data-lost' })
    expect([hostsIn(await world.settled()), hadRoutes]).toEqual([['a.example.org'], [false, true]])
  })

  it('comes after the password file that its route names', async () => {
    const world = await started(site('locked', password), users('alice'))
    const { size } = world.files
    expect(await costOf(world, () => world.put(users('bob')))).toEqual(['push routes:1'])
    expect([world.files.size, world.violations]).toEqual([size + 1, []])
  })

  it('beside a reload waits until nginx has compiled its regexes, and leaves out those that it refuses', async () => {
    const regex = (name, path) => site(name, { 'use-regex': 'true' }, { path })
    const world = await (await started(site('a'))).put(timeout('a', 61)).runUntil('reload')
    await world.put(regex('bad', '/(REJECTED)'), regex('good', '/t.a')).runPushes()
    expect([hostsIn(world), reportsOf(world, 'quarantined').length]).toEqual([['a.example.org', 'good.example.org'], 1])
    await world.settled()
    expect(await costOf(world, () => world.put(regex('again', '/t.a')))).toEqual(['push routes:1'])
  })

  it('beside a reload that fails has all data sent again', async () => {
    const world = await (await started(site('a'))).put(timeout('a', 61)).runUntil('switch')
    await world.suffer('worker-after')
    await world.put(site('b')).runPushes()
    expect(world.synchronizer.state.nextPush).toBe('all')
  })
})

describe('a configuration that nginx rejects', () => {
  /** The next test fails, whatever the configuration. */
  async function rejectedOnce() {
    const world = await started(site('a'))
    const { test } = world.port
    world.port.test = async (candidate) => {
      world.port.test = test
      return (await test(candidate)) ?? { message: 'out of memory' }
    }
    return world.put(settings({ 'keep-alive': '70' }))
  }

  it('without a culprit is a failure, and is tried again', async () => {
    const world = await (await rejectedOnce()).settled()
    expect(reportsOf(world, 'failed').map(({ error }) => error.message)).toEqual([
      expect.stringContaining('out of memory'),
    ])
    expect([reportsOf(world, 'quarantined'), world.nginx.text.includes('keepalive_timeout 70s')]).toEqual([[], true])
  })

  it('is no failure if the cluster has changed meanwhile', async () => {
    const world = await (await rejectedOnce()).runUntil('test')
    await world.put(site('b')).settled()
    expect([reportsOf(world, 'rejected').length, reportsOf(world, 'failed')]).toEqual([1, []])
  })

  it('with a culprit is no failure, also beside an unused class', async () => {
    const world = await (await started(timeout('a', 61))).put(timeout('a', 13)).settled()
    expect(world.reports.slice(2).map(({ kind }) => kind)).toEqual(['rejected', 'quarantined', 'accepted'])
  })
})

it.each([
  [1, 2],
  [Number.POSITIVE_INFINITY, 4],
])(
  'if Secrets arrive %d times while it waits for them, a sync reads the cluster %i times',
  async (arrivals, readings) => {
    const world = new Simulation(tea)
    let count = 0
    world.port.beforeUpdate = () => count++
    world.port.settle = async () => count <= arrivals
    await world.settled()
    expect(count).toBe(readings)
  },
)

it('the names of ExternalName Services are followed', async () => {
  const external = service('shop/milk', { type: 'ExternalName', externalName: 'milk.example', ports: [{ port: 80 }] })
  const world = await started(site('a', {}, { to: 'milk' }), external)
  world.addresses.set('milk.example', ['192.0.2.7', '127.0.0.1'])
  await world.note({ kind: 'names', key: 'milk.example' }).settled()
  expect([world.followed, JSON.parse(world.nginx.data.backends['shop-milk-80']).endpoints]).toEqual([
    ['milk.example'],
    [{ address: '192.0.2.7', port: '80' }],
  ])
  expect(world.reports.at(-1).problems).toMatchObject([{ code: 'NGX_DESTINATION' }])
  world.followed = ['unchanged']
  expect((await world.put(site('b')).settled()).followed).toEqual(['unchanged'])
  expect((await world.remove(external).settled()).followed).toEqual([])
})

it.each([
  [{ 'enable-serial-reloads': 'true' }, false],
  [{}, true],
])('with %o, a reload beside old workers happens: %s', async (data, reloads) => {
  const world = await started(site('a'), settings(data))
  world.hasOldWorkers = true
  await world.put(timeout('a', 61)).run(12)
  expect(world.nginx.text.includes('upstream_timeout 61')).toBe(reloads)
  world.hasOldWorkers = false
  expect((await world.settled()).nginx.text).toContain('upstream_timeout 61')
})

it('closing waits for the call under way, and starts no other', async () => {
  const world = await (await started(site('a'))).put(timeout('a', 61)).runUntil('test')
  let isClosed = false
  void world.synchronizer.close().then(() => (isClosed = true))
  await world.runPushes()
  expect(isClosed).toBe(false)
  await world.run(3)
  expect([isClosed, world.calls.at(-1)]).toEqual([true, 'test'])
})
