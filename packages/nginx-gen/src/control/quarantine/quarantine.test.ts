import { describe, expect, it } from 'vitest'
import { configMap, secret } from '../../fixtures/objects.ts'
import { pem } from '../../fixtures/pem.ts'
import { describeRouteFor, routingTableHosts } from '../../fixtures/sync-checks.ts'
import {
  backendTlsPolicy,
  gateway,
  httpRoute,
  settingsConfigMap,
  simpleIngress,
  snippetSettings,
  withBaseObjects,
} from '../../fixtures/sync-objects.ts'
import { SyncSimulation } from '../../fixtures/sync-simulation.ts'
import { raw } from '../../language/syntax/node.ts'
import { Graph } from '../graph/graph.ts'
import { Quarantine } from './quarantine.ts'

const started = (...objects) => new SyncSimulation(withBaseObjects(objects)).runUntilIdle()
const timeout = (name, seconds, more = {}, options = {}) =>
  simpleIngress(name, { 'proxy-next-upstream-timeout': String(seconds), ...more }, options)
const sites = ['b', 'c', 'd'].map((name) => timeout(name, 60))
const quarantined = (world, kind = 'ingress') =>
  world.pipeline.quarantine
    .list(kind)
    .map(({ key, reason }) => `${key}: ${reason}`)
    .sort()
const entries = (world) => world.reports.flatMap(({ entry }) => entry ?? [])
const guarded = { 'allowlist-source-range': '192.0.2.0/24' }
/** A CA bundle that parses as PEM, but that the simulated nginx rejects. */
const badCa = { 'ca.crt': `REJECTED\n${pem.certificate}` }

describe('an Ingress that nginx rejects', () => {
  it('is quarantined with its own reason, while the other Ingresses are served', async () => {
    const world = await started(...sites, timeout('a', 13), timeout('z', 666))
    expect(quarantined(world)).toEqual([
      'shop/a: proxy_next_upstream_timeout 13 is rejected',
      'shop/z: proxy_next_upstream_timeout 666 is rejected',
    ])
    expect(routingTableHosts(world)).toEqual(['b.example.org', 'c.example.org', 'd.example.org'])
    expect(entries(world).map(({ servesLastGood }) => servesLastGood)).toEqual([false, false])
    expect(world.reports.filter(({ kind }) => kind === 'rejected')).toEqual([
      { kind: 'rejected', message: expect.any(String) },
    ])
  })

  it('is served in its last good version until it changes', async () => {
    const world = await started(timeout('a', 61))
    await world.put(timeout('a', 13)).runUntilIdle()
    expect([describeRouteFor(world, 'a.example.org'), entries(world)[0].servesLastGood]).toEqual(['shop/a', true])
    expect(world.nginx.text).toContain('proxy_next_upstream_timeout 61')
    await world.put(timeout('a', 62)).runUntilIdle()
    expect([quarantined(world), world.nginx.text.includes('proxy_next_upstream_timeout 62')]).toEqual([[], true])
  })

  it('loses its quarantine entry and last good version when it is deleted', async () => {
    const world = await started(timeout('a', 61))
    await world.put(timeout('a', 13)).runUntilIdle()
    await world.remove(timeout('a', 13)).runUntilIdle()
    expect([quarantined(world), routingTableHosts(world), world.pipeline.quarantine.lastGood.ingresses.size]).toEqual([
      [],
      [],
      0,
    ])
  })

  it('is not tested again when another host changes', async () => {
    const world = await started(timeout('a', 13), ...sites)
    world.calls.length = 0
    await world.put(timeout('b', 60, {}, { path: '/new' }), timeout('a', 13)).runUntilIdle()
    expect(world.calls).toEqual(['push routes:1'])
  })

  it.each([1, 2, 3, 4, 5, 6])('is served if it is repaired after %i calls to nginx', async (calls) => {
    const world = await started(...sites)
    await world.put(timeout('a', 13)).run(calls)
    await world.put(timeout('a', 62), timeout('late', 13)).runUntilIdle()
    expect([quarantined(world), routingTableHosts(world).length]).toEqual([
      ['shop/late: proxy_next_upstream_timeout 13 is rejected'],
      4,
    ])
  })

  it('is released when its Secret is repaired', async () => {
    const tls = { 'backend-protocol': 'HTTPS', 'proxy-ssl-secret': 'shop/ca' }
    const world = await started(simpleIngress('a', tls), ...sites, secret('shop/ca', { 'ca.crt': pem.certificate }))
    await world.put(secret('shop/ca', badCa)).runUntilIdle()
    expect([quarantined(world), describeRouteFor(world, 'a.example.org')]).toEqual([
      ['shop/a: a file is rejected'],
      '404',
    ])
    expect(entries(world).map(({ servesLastGood }) => servesLastGood)).toEqual([false])
    await world.put(secret('shop/ca', { 'ca.crt': pem.certificate })).runUntilIdle()
    expect([quarantined(world), describeRouteFor(world, 'a.example.org')]).toEqual([[], 'shop/a'])
  })

  it('is released when the ConfigMap defines its variable', async () => {
    const world = await started(settingsConfigMap(snippetSettings), simpleIngress('a', { 'upstream-vhost': '$tier' }))
    expect(routingTableHosts(world)).toEqual([])
    await world.put(settingsConfigMap({ ...snippetSettings, 'http-snippet': 'map $host $tier {}' })).runUntilIdle()
    expect([quarantined(world), routingTableHosts(world)]).toEqual([[], ['a.example.org']])
  })

  it('is the newer of two that conflict, and is released when the other one is deleted', async () => {
    const [first, second] = ['server', 'configuration'].map((kind) =>
      simpleIngress(
        kind,
        { [`${kind}-snippet`]: 'location /twice {}' },
        { host: 'a.example.org', path: kind === 'server' ? '/server' : '/' },
      ),
    )
    const world = await started(
      settingsConfigMap(snippetSettings),
      first,
      ...sites,
      simpleIngress('other', {}, { host: 'a.example.org', path: '/other' }),
    )
    await world.put(second).runUntilIdle()
    expect(quarantined(world)).toEqual(['shop/configuration: location /twice is rejected'])
    await world.remove(first).runUntilIdle()
    expect([quarantined(world), world.nginx.text.includes('location /twice')]).toEqual([[], true])
  })

  it('has the field of its path in the reason if its regex does not compile', async () => {
    const world = await started(simpleIngress('b'))
    await world
      .put(
        simpleIngress('a', { 'use-regex': 'true' }, { path: '/(REJECTED)' }),
        simpleIngress('c', { 'use-regex': 'true' }),
      )
      .runUntilIdle()
    expect(quarantined(world)).toEqual(['shop/a: spec.rules[0].http.paths[0]: the path is not a valid regex: no'])
    expect(routingTableHosts(world)).toEqual(['b.example.org', 'c.example.org'])
  })
})

describe('a rejected Ingress on a host that has another Ingress', () => {
  const open = simpleIngress('open', {}, { host: 'a.example.org' })
  const admin = (annotations, path = '/admin') => simpleIngress('admin', annotations, { host: 'a.example.org', path })

  it.each([
    ['nginx rejects it', admin({ ...guarded, 'proxy-next-upstream-timeout': '13' })],
    ['an annotation is invalid', admin({ ...guarded, 'limit-rps': 'many' })],
    [
      'a Service name is invalid',
      simpleIngress('admin', guarded, { host: 'a.example.org', path: '/admin', serviceName: 'a b' }),
    ],
    ['nginx cannot compile its regex', admin({ ...guarded, 'use-regex': 'true' }, '/admin/(REJECTED)')],
  ])('answers 503 on its paths if it has access rules and %s', async (_, rejected) => {
    const world = await started(open, rejected)
    expect(['/admin/x', '/shop'].map((uri) => describeRouteFor(world, 'a.example.org', uri))).toEqual([
      '503',
      'shop/open',
    ])
    expect([...world.pipeline.quarantine.lastGood.ingresses.keys()]).toEqual(['shop/open'])
    await world.put(admin(guarded)).runUntilIdle()
    expect(describeRouteFor(world, 'a.example.org', '/admin/x')).toBe('shop/admin')
  })

  it('makes the host answer 403 if nginx rejects its client CA', async () => {
    const world = await started(
      open,
      admin({ 'auth-tls-secret': 'shop/ca' }),
      secret('shop/ca', { 'ca.crt': pem.certificate }),
    )
    await world.put(secret('shop/ca', badCa)).runUntilIdle()
    expect(world.nginx.text).toMatch(/server_name a\.example\.org;[^}]*return 403;/)
  })

  it('lets its paths fall through to the other Ingress if it has no access rules', async () => {
    expect(
      describeRouteFor(await started(open, admin({ 'proxy-next-upstream-timeout': '13' })), 'a.example.org', '/admin'),
    ).toBe('shop/open')
  })
})

describe('when the ConfigMap stops allowing a snippet', () => {
  const blocked = { ...snippetSettings, 'annotation-value-word-blocklist': 'other,secret' }

  it('an Ingress whose snippet restricts access answers 503, and a harmless snippet is only removed', async () => {
    const snippet = (text) => ({ 'configuration-snippet': text })
    const world = await started(
      settingsConfigMap(snippetSettings),
      simpleIngress('a', { ...snippet('deny all;'), 'server-snippet': 'gzip off;' }),
      timeout('b', 61, snippet('add_header secret 1;')),
    )
    await world.put(settingsConfigMap({})).runUntilIdle()
    expect([describeRouteFor(world, 'a.example.org'), describeRouteFor(world, 'b.example.org')]).toEqual([
      '503',
      'shop/b',
    ])
    expect(
      ['add_header secret', 'proxy_next_upstream_timeout 61'].map((text) => world.nginx.text.includes(text)),
    ).toEqual([false, true])
  })

  it.each([
    ['configuration-snippet', 'deny all;', 'High', 'no version'],
    ['configuration-snippet', 'deny all; # secret', 'Critical', 'no version'],
    ['auth-snippet', 'proxy_set_header a b;', 'High', 'no version'],
    ['modsecurity-snippet', 'SecRuleEngine On', 'High', 'no version'],
    ['configuration-snippet', 'add_header a 1;', 'High', 'a version without it'],
    ['server-snippet', 'add_header secret 1;', 'Critical', 'a version without it'],
    ['configuration-snippet', 'deny all;', 'Critical', 'its version'],
    ['example.org/my-snippet', 'deny secret', 'High', 'its version'],
    ['upstream-vhost', 'secret', 'High', 'its version'],
  ])('with the %s "%s" and the risk level %s, an Ingress keeps %s', (name, text, level, kept) => {
    const quarantine = new Quarantine(new Graph(), () => {})
    const good = timeout('a', 61, { [name]: text })
    const settings = { 'annotations-risk-level': level, 'annotation-value-word-blocklist': ['other', 'secret'] }
    quarantine.lastGood.ingresses.set('shop/a', good)
    expect(
      quarantine.lastGoodIngress(simpleIngress('a'), {
        settings,
        options: { annotationsPrefix: 'nginx.ingress.kubernetes.io' },
      }),
    ).toEqual({ 'its version': good, 'a version without it': timeout('a', 61) }[kept])
  })

  it('the last good version keeps a snippet that is still allowed', async () => {
    const world = await started(
      settingsConfigMap(blocked),
      simpleIngress('a', { 'configuration-snippet': 'deny all;' }),
    )
    await world.put(timeout('a', 13)).runUntilIdle()
    expect([
      describeRouteFor(world, 'a.example.org'),
      world.nginx.text.includes('proxy_next_upstream_timeout 13'),
    ]).toEqual(['shop/a', false])
  })
})

describe('a setting that nginx rejects', () => {
  it('is found among several keys, and is released when the ConfigMap changes', async () => {
    const world = await started(...sites)
    await world.put(settingsConfigMap({ 'client-body-timeout': '666', 'keep-alive': '70' })).runUntilIdle()
    expect(quarantined(world, 'setting')).toEqual(['client-body-timeout: client_body_timeout 666s is rejected'])
    expect([world.nginx.text.includes('keepalive_timeout 70s'), routingTableHosts(world).length]).toEqual([true, 3])
    await world.put(settingsConfigMap({ 'client-body-timeout': '67' })).runUntilIdle()
    expect([quarantined(world, 'setting'), world.nginx.text.includes('client_body_timeout 67s')]).toEqual([[], true])
  })

  it('is found even if it appears only in the location of an Ingress', async () => {
    const world = await started(
      simpleIngress('a'),
      settingsConfigMap({ 'global-auth-url': 'http://auth.example.org/$tier' }),
    )
    expect([quarantined(world, 'setting'), quarantined(world)]).toEqual([['global-auth-url: $tier is rejected'], []])
  })

  it('falls back to its last good value if it restricts access, and denies requests once nginx rejects that too', async () => {
    const map = { 'http-snippet': 'map $host $tier {}' }
    const world = await started(
      simpleIngress('a'),
      settingsConfigMap({ ...map, 'global-auth-url': 'http://auth.example.org/$tier' }),
    )
    await world.put(settingsConfigMap({ 'global-auth-url': 'http://other.example.org/$tier' })).runUntilIdle()
    expect([describeRouteFor(world, 'a.example.org'), world.violations]).toEqual(['503', []])
  })

  it('causes no quarantine if only an unused settings class reads the undefined variable', async () => {
    const reader = simpleIngress('a', { 'upstream-vhost': '$tier' })
    const definer = simpleIngress('z', { 'server-snippet': '# map $host $tier' })
    const world = await started(...sites, settingsConfigMap(snippetSettings), definer, reader)
    await world.remove(reader).runUntilIdle()
    expect(world.nginx.text).toContain('$tier;')
    await world.remove(definer).runUntilIdle()
    expect([world.nginx.text.includes('$tier'), entries(world), world.violations]).toEqual([false, [], []])
  })
})

describe('a Gateway API resource that nginx rejects', () => {
  const accepted = (world, name) =>
    world.pipeline.gateway.routesWithStatus.get(`HTTPRoute shop/${name}`).parents[0].conditions[0].status
  const rules = (value) => [
    { matches: [{ path: { type: 'RegularExpression', value } }], backendRefs: [{ name: 'tea', port: 80 }] },
  ]

  it('makes only its own route unaccepted if it is a regex, and is released when that route is deleted', async () => {
    const bad = httpRoute('bad', { rules: rules('/(REJECTED)') })
    const world = await started(bad, httpRoute('good', { rules: rules('/t.a') }))
    expect([accepted(world, 'bad'), accepted(world, 'good')]).toEqual(['False', 'True'])
    await world.put(settingsConfigMap({ 'keep-alive': '70' })).runUntilIdle()
    expect(entries(world).length).toBe(1)
    await world.remove(bad).runUntilIdle()
    expect(quarantined(world, 'content')).toEqual([])
  })

  it('is quarantined by version if it is a CA bundle, so that the next version is used', async () => {
    const bundle = (name, data, resourceVersion) => ({
      ...configMap(`shop/${name}`, data),
      metadata: { namespace: 'shop', name, resourceVersion },
    })
    const https = { protocol: 'HTTPS', port: 443, tls: { certificateRefs: [{ name: 'cert' }] } }
    const good = { 'ca.crt': pem.certificate }
    const world = await started(
      simpleIngress('a'),
      httpRoute('r'),
      backendTlsPolicy(),
      bundle('ca', badCa, '1'),
      secret('shop/cert', { 'tls.crt': pem.certificate, 'tls.key': pem.key }),
      gateway('shop/edge', [{}, https]),
    )
    expect([quarantined(world, 'content'), routingTableHosts(world)]).toEqual([
      ['shop/ca@1: nginx rejects it: a file is rejected'],
      ['a.example.org'],
    ])
    await world.put(timeout('b', 13)).runUntilIdle()
    expect([quarantined(world, 'content').length, quarantined(world).length]).toEqual([1, 1])
    await world.put(bundle('ca', good, '2')).runUntilIdle()
    expect([quarantined(world, 'content'), world.nginx.text.includes('proxy_ssl_verify on')]).toEqual([[], true])
  })
})

describe('an extension', () => {
  const adding = (text) => ({ file: text, families: [], transform: (tree) => [...tree, raw(text)] })
  const use = (world, extension) => {
    world.pipeline.configure({}, { extension })
    world.synchronizer.dispatch({ kind: 'changed' })
    return world.runUntilIdle()
  }
  const throwing = {
    file: 'throws',
    families: [],
    transform: () => {
      throw new Error('broken')
    },
  }

  it.each([
    [adding('client_body_timeout 13s;'), 'client_body_timeout 13s is rejected'],
    [throwing, 'broken'],
  ])('is replaced by the last good extension if it throws or nginx rejects its output', async (extension, message) => {
    const world = await use(await use(await started(simpleIngress('a')), adding('# good')), extension)
    expect(world.reports).toContainEqual({ kind: 'extension-rejected', file: extension.file, message })
    expect(world.nginx.text).toMatch(/server_name a\.example\.org;[\s\S]*# good/)
  })

  it('stays active when nginx rejects an Ingress', async () => {
    const world = await use(await started(simpleIngress('a')), adding('# good'))
    await world.put(timeout('b', 13)).runUntilIdle()
    expect([quarantined(world).length, world.nginx.text.includes('# good')]).toEqual([1, true])
  })
})

describe('a TLS Secret', () => {
  const pair = (key) => secret('shop/cert', { 'tls.crt': pem.certificate, 'tls.key': key })
  const user = simpleIngress('a', {}, { host: 'tea.example', tlsSecretName: 'cert' })
  const servedKey = ({ nginx: { data } }) =>
    data.certificates[data.servers['tea.example']]?.includes(pem.key.trim()) ?? false

  it('keeps its last good pair while it is half rotated, with a warning', async () => {
    const world = await started(user, pair(pem.key))
    await world.put(pair(pem.otherKey)).runUntilIdle()
    expect(world.reports.at(-1).problems).toMatchObject([
      { code: 'NGX_CERTIFICATE', severity: 'warning', object: { kind: 'Secret' } },
    ])
    await world.put(settingsConfigMap({ 'keep-alive': '70' }), timeout('b', 13)).runUntilIdle()
    expect(servedKey(world)).toBe(true)
  })

  it('loses its last good pair once no Ingress uses it', async () => {
    const world = await started(user, pair(pem.key))
    await world.remove(user).runUntilIdle()
    expect(servedKey(await world.put(pair(pem.otherKey), user).runUntilIdle())).toBe(false)
  })
})

it('a recreated Ingress does not get the last good version of its predecessor', () => {
  const quarantine = new Quarantine(new Graph(), () => {})
  const context = { settings: {}, options: {} }
  quarantine.lastGood.ingresses.set('shop/a', simpleIngress('a', {}, { uid: 'one' }))
  expect(
    ['one', 'two'].map((uid) => quarantine.lastGoodIngress(simpleIngress('a', {}, { uid }), context)?.metadata.uid),
  ).toEqual(['one', undefined])
})

it('releaseIfSettingsChanged() releases a quarantined Ingress only if the data of the ConfigMap differs', () => {
  const quarantine = new Quarantine(new Graph(), () => {})
  quarantine.releaseIfSettingsChanged({ hsts: 'false' })
  quarantine.add({ kind: 'ingress', key: 'shop/a', ingress: simpleIngress('a') })
  const isKeptAfter = (data) => {
    quarantine.releaseIfSettingsChanged(data)
    return quarantine.getOrReleaseIngress('shop/a', simpleIngress('a'), () => true) !== undefined
  }
  expect([{ hsts: 'false' }, {}].map(isKeptAfter)).toEqual([true, false])
})

describe('a quarantined Gateway API resource', () => {
  /** Builds a graph with a stage that calls `contentRejectionReason` for each key in `used`. */
  function parsed(...keys) {
    const graph = new Graph()
    const quarantine = new Quarantine(graph, () => {})
    const used = new Set(keys)
    const reasons = {}
    const stage = graph.stage('routes', (key) => {
      if (used.has(key)) reasons[key] = quarantine.contentRejectionReason(key)
    })
    const update = (...changed) => {
      for (const key of changed) stage.dirtyKeys.add(key)
      graph.run()
      quarantine.forgetUnused()
      return { ...reasons }
    }
    update(...keys)
    quarantine.add({ kind: 'content', key: 'a', reason: 'no' })
    return { quarantine, used, update }
  }

  it('is omitted from usedContents(), and stays quarantined when the ConfigMap changes', () => {
    const { quarantine, update } = parsed('a', 'b')
    quarantine.add({ kind: 'setting', key: 'b', value: '', reason: 'no' })
    expect([quarantine.list('content').length, quarantine.list('setting').length]).toEqual([1, 1])
    quarantine.releaseIfSettingsChanged({ hsts: 'false' })
    expect([update(), quarantine.usedContents(), quarantine.list('setting')]).toEqual([{ a: 'no' }, ['b'], []])
    quarantine.releaseContent('a')
    expect([update(), quarantine.usedContents()]).toEqual([{}, ['a', 'b']])
  })

  it('is dropped when no cell reads it any more', () => {
    const { quarantine, used, update } = parsed('a', 'b')
    used.clear()
    update('a', 'b')
    expect([quarantine.list('content'), quarantine.usedContents()]).toEqual([[], []])
  })
})
