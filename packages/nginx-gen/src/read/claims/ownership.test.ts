import { printProblem, snapshotOf } from '@kubewire/kube-model'
import { describe, expect, it } from 'vitest'
import { admitIngress } from '../../control/admission/admit-ingress.ts'
import { admitRoute } from '../../control/admission/admit-route.ts'
import { simulatedOptions } from '../../fixtures/sync-cluster.ts'
import { gateway, gatewayBaseObjects, httpRoute, simpleIngress } from '../../fixtures/sync-objects.ts'
import { readHostClaimants, translateCluster } from '../../generate/translate-cluster.ts'
import { decideHostOwnership, whyHostClaimsRejected } from './ownership.ts'

const options = { ...simulatedOptions, hostOwnership: true }
const at = (key, host, annotations = {}, more = {}) => simpleIngress(key, annotations, { host, ...more })
const routeAt = (key, ...hostnames) => httpRoute(key, { hostnames })
const share = (others) => ({ 'kubewire/share-hosts-with': others })
const byAge = (objects) =>
  objects.map((one, minute) => ({
    ...one,
    metadata: { ...one.metadata, creationTimestamp: `2026-01-01T00:0${minute}:00Z` },
  }))
const snapshot = (objects) => snapshotOf([...gatewayBaseObjects, ...byAge(objects)])
const translated = (objects, flags = options) => translateCluster(snapshot(objects), flags)
const defaultBackend = { service: { name: 'tea', port: { number: 80 } } }
const withDefault = (one, rules = one.spec.rules) => ({ ...one, spec: { rules, defaultBackend } })

describe('with --host-ownership, given objects from oldest to newest,', () => {
  it.each([
    [
      'a host that another namespace owns',
      [at('a/a', 'x.example'), at('b/b', 'X.example'), at('a/c', 'x.example')],
      ['b/b x.example'],
    ],
    [
      'a host under a wildcard of another namespace',
      [at('a/a', '*.example'), at('b/b', ['x.example', 'x.y.example'])],
      ['b/b x.example'],
    ],
    [
      'a wildcard that covers a host of another namespace',
      [at('a/a', 'x.example'), at('a/b', 'y.example'), at('b/b', ['*.example', '*.x.example'])],
      ['b/b *.example'],
    ],
    [
      'a wildcard, but not a later host that only the rejected wildcard covers',
      [at('a/a', 'x.example'), at('b/b', '*.example'), at('c/c', 'y.example')],
      ['b/b *.example'],
    ],
    [
      'a host two labels below the wildcard of a route, which an Ingress wildcard would not cover',
      [at('a/a', '*.example'), routeAt('a/r', '*.example'), at('b/b', 'x.y.example')],
      ['b/b x.y.example'],
    ],
    [
      'catch-all Ingresses and routes after the first namespace',
      [at('a/a', ''), withDefault(simpleIngress('b/b'), []), routeAt('c/r'), at('d/d', 'x.example')],
      ['b/b _', 'c/r _'],
    ],
    [
      'an alias that overlaps a host of another namespace',
      [at('a/a', 'x.example'), at('b/b', 'b.test', { 'server-alias': '.x.example,*.example' })],
      ['b/b x.example', 'b/b *.example'],
    ],
    [
      'a host under a wildcard alias of another namespace',
      [at('a/a', 'a.test', { 'server-alias': '*.example' }), at('b/b', 'x.y.example')],
      ['b/b x.y.example'],
    ],
    [
      'a regex or prefix alias only if another namespace has the identical alias',
      [
        at('a/a', 'a.test', { 'server-alias': '~.+.example,x.*' }),
        at('b/b', ['x.example', '*.example'], { 'server-alias': '~.+.example,x.*,~.' }),
      ],
      ['b/b ~.+.example', 'b/b x.*'],
    ],
    [
      'a www redirect from a host of another namespace',
      [at('a/a', 'x.example'), at('b/b', 'www.x.example', { 'from-to-www-redirect': 'true' })],
      ['b/b x.example'],
    ],
    [
      'a canary for a host of another namespace, even if the canary is older',
      [at('b/b', 'x.example', { canary: 'true' }), at('a/a', 'x.example')],
      ['b/b x.example'],
    ],
    [
      'a spec.tls entry for a host of another namespace, even if the entry is older',
      [{ ...simpleIngress('b/b'), spec: { tls: [{ hosts: ['x.example'] }] } }, at('a/a', 'x.example')],
      ['b/b x.example'],
    ],
    [
      'nothing if only canaries claim a host',
      [at('a/a', 'x.example', { canary: 'true' }), at('b/b', 'x.example', { canary: 'true' })],
      [],
    ],
    [
      'an Ingress for the host of a route, and a route for the host of an Ingress',
      [routeAt('a/r', 'x.example'), at('b/b', ['x.example', 'y.example']), routeAt('a/s', 'y.example')],
      ['b/b x.example', 'a/s y.example'],
    ],
    [
      'hosts and namespaces that the owner has not shared',
      [
        at('a/a', 'x.example'),
        at('a/s', 'x.example', share('b, c')),
        at('a/y', 'y.example'),
        at('c/c', ['x.example', 'y.example']),
        at('d/d', 'x.example'),
      ],
      ['c/c y.example', 'd/d x.example'],
    ],
    [
      'a namespace with which only a guest shares the host',
      [
        at('a/a', 'x.example', share('b')),
        at('b/b', 'x.example', share('c')),
        at('c/c', 'x.example'),
        at('a/more', 'x.example'),
      ],
      ['c/c x.example'],
    ],
    [
      'nothing under a wildcard that is shared with all namespaces',
      [at('a/a', '*.example', share('*')), at('b/b', 'x.example'), at('c/c', 'y.example')],
      [],
    ],
  ])('rejects %s', (_, objects, rejected) => {
    const found = [...decideHostOwnership(readHostClaimants(snapshot(objects), options)).rejectedClaims]
    expect(found.flatMap(([object, claims]) => claims.map(({ name }) => `${object.split(' ')[1]} ${name}`))).toEqual(
      rejected,
    )
  })

  it('ignores the order of the input, and treats an object without a creation time as the newest', () => {
    const [a, b, c] = ['a/a', 'b/b', 'c/c'].map((key) => at(key, 'x.example'))
    delete c.metadata.creationTimestamp
    for (const objects of [
      [a, b, c],
      [c, b, a],
    ])
      expect([...decideHostOwnership(readHostClaimants(snapshotOf(objects), options)).rejectedClaims.keys()]).toEqual([
        'Ingress a/a',
        'Ingress c/c',
      ])
  })
})

describe('a rejected claim has no effect', () => {
  const owner = at('a/a', ['x.example', ''])
  const servedBy = ({ servers, wwwRedirects }) => [
    ...servers.flatMap(({ host, aliases, locations }) =>
      locations.some(({ route }) => route.ingress?.namespace === 'b') ? [host, ...aliases] : [],
    ),
    ...wwwRedirects.map(({ from }) => from),
  ]

  it.each([
    [
      'a rule',
      at(
        'b/b',
        ['x.example', 'b.example'],
        { 'server-alias': 'c.example,d.example', 'from-to-www-redirect': 'true' },
        { path: '/b' },
      ),
      ['b.example', 'c.example', 'd.example', 'www.b.example'],
    ],
    ['an alias', at('b/b', 'b.test', { 'server-alias': '*.example,c.test' }), ['b.test', 'c.test']],
    ['the only alias', at('b/b', 'b.test', { 'server-alias': '*.example' }), ['b.test']],
    ['the only rule, along with the default backend', withDefault(at('b/b', 'x.example')), []],
    ['a default backend', withDefault(simpleIngress('b/b'), []), []],
  ])('for %s', (_, object, names) => {
    const { value, problems, accepted } = translated([owner, object])
    expect([servedBy(value), accepted.length]).toEqual([names, names.length === 0 ? 1 : 2])
    const told = problems.filter(({ code }) => code !== 'NGX_BACKEND')
    expect(told.map(printProblem)).toEqual([
      expect.stringMatching(/^warning: Ingress b\/b .* to namespace a.*NGX_HOST_OWNED/),
    ])
  })

  it('for a www redirect from the hostname of a route', () => {
    const redirecting = at('b/b', 'www.x.example', { 'from-to-www-redirect': 'true' })
    expect(servedBy(translated([routeAt('a/r', 'x.example'), redirecting]).value)).toEqual(['www.x.example'])
  })

  it('for a canary, by its rule or by its default backend', () => {
    const canary = withDefault(at('b/b', ['x.example', 'b.example'], { canary: 'true' }))
    const { backends } = translated([owner, canary, at('b/main', 'b.example', {}, { serviceName: 'main' })]).value
    expect(backends.filter(({ alternatives }) => alternatives.length > 0).map(({ name }) => name)).toEqual([
      'b-main-80',
    ])
  })

  it('for a catch-all rule, and the default backend still serves the other hosts of its Ingress', () => {
    const { servers } = translated([owner, withDefault(at('b/b', ['', 'b.example'], {}, { path: '/b' }))]).value
    expect(servers.find(({ host }) => host === 'b.example').locations.at(-1).route.backend).toBe('b-tea-80')
  })

  it.each([
    [['x.example', 'b.example'], ['b.example'], ['Accepted True', 'ResolvedRefs False', 'kubewire/HostnameOwned True']],
    [['*.example', 'x.example'], [], ['Accepted False', 'ResolvedRefs False']],
    [[], [], ['Accepted False', 'ResolvedRefs False']],
  ])('for a route with the hostnames %j', (hostnames, kept, conditions) => {
    const [route] = translated([owner, routeAt('b/r', ...hostnames)]).value.gateway.resolution.routes
    expect([route.hostnames, route.parents[0].conditions.map(({ type, status }) => `${type} ${status}`)]).toEqual([
      kept,
      conditions,
    ])
    expect(route.parents[0].conditions.map(({ reason }) => reason)).toContain('HostnameOwned')
  })

  it('for a route that inherits the hostname from its listener', () => {
    const route = httpRoute('b/r', { hostnames: ['*.example', 'b.test'], parentRefs: [{ name: 'edge' }] })
    const { routes } = translated([
      owner,
      gateway('b/edge', [{ hostname: 'x.example' }, { hostname: 'b.test' }]),
      route,
    ]).value.gateway.resolution
    expect(routes[0].hostnames).toEqual(['b.test'])
  })
})

it('a recorded owner keeps its name, even if it recreates its Ingress after a guest', () => {
  const [guest, ...owned] = [at('b/b', 'x.example'), at('a/a', 'x.example', share('b')), at('a/c', 'x.example')]
  const { owners } = decideHostOwnership(readHostClaimants(snapshot([owned[0], guest, owned[1]]), options))
  const later = readHostClaimants(snapshot([guest, at('a/a', 'x.example')]), options)
  expect([...decideHostOwnership(later, owners).rejectedClaims.keys()]).toEqual(['Ingress b/b'])
})

describe('without --host-ownership', () => {
  const aliased = (key, host) => at(key, host, { 'server-alias': 'x.example' })
  const aliases = (objects) =>
    translated(objects, simulatedOptions).value.servers.flatMap(({ host, aliases }) =>
      aliases.map((alias) => `${alias} of ${host}`),
    )

  it.each([
    [
      'loses to an older alias of another namespace',
      [aliased('a/a', 'z.test'), aliased('b/b', 'b.test')],
      ['x.example of z.test'],
    ],
    ['loses to an older route of another namespace', [routeAt('a/r', 'x.example'), aliased('b/b', 'b.test')], []],
    [
      'does not lose to an older spec.tls entry',
      [{ ...simpleIngress('a/a'), spec: { tls: [{ hosts: ['x.example'] }] } }, aliased('b/b', 'b.test')],
      ['x.example of b.test'],
    ],
    ['loses to a host, even a newer one', [aliased('b/b', 'b.test'), at('a/a', 'x.example')], []],
    [
      'does not lose to a newer route',
      [aliased('b/b', 'b.test'), routeAt('a/r', 'x.example')],
      ['x.example of b.test'],
    ],
    [
      'does not lose to an older wildcard, which is less specific',
      [at('a/a', '*.example'), routeAt('a/r', '*.example'), aliased('b/b', 'b.test')],
      ['x.example of b.test'],
    ],
  ])('an alias %s', (_, objects, kept) => {
    expect(aliases(objects)).toEqual(kept)
  })

  it('hosts and routes are never rejected', () => {
    const { value, accepted } = translated(
      [aliased('a/a', 'a.test'), routeAt('b/r', 'x.example'), at('c/c', 'x.example')],
      simulatedOptions,
    )
    expect([accepted.length, value.gateway.resolution.routes[0].hostnames]).toEqual([2, ['x.example']])
  })
})

describe('the webhook', () => {
  const uid = '0e0e0e0e-0e0e-0e0e-0e0e-0e0e0e0e0e0e'
  const owner = at('a/a', 'x.example', share('guest'), { uid })
  const cluster = snapshot([
    at('old/old', 'old.example'),
    owner,
    at('guest/g', 'x.example', {}, { path: '/g' }),
    at('b/b', 'x.example', {}, { path: '/b' }),
  ])

  it.each([
    ['rejects a new Ingress for the host of another namespace', at('c/c', 'x.example', {}, { path: '/c', uid }), false],
    ['rejects an older Ingress that adds the host', at('old/old', 'x.example', {}, { path: '/c', uid }), false],
    ['admits the owner, although a guest and a rejected claim exist', owner, true],
    ['admits a guest', at('guest/h', 'x.example', {}, { path: '/h', uid }), true],
  ])('%s', (_, object, isAllowed) => {
    expect(admitIngress(cluster, object, options)).toMatchObject({
      isAllowed,
      message: expect.stringMatching(isAllowed ? /^$/ : /^spec.rules\[0\].host: x.example/),
    })
    expect(admitIngress(cluster, object, simulatedOptions).isAllowed).toBe(true)
  })

  it('rejects a route for an owned host, and admits one for a free host', () => {
    const whyForeign = (claimant) => whyHostClaimsRejected(claimant, readHostClaimants(cluster, options))
    const answers = ['x.example', 'free.example'].map((name) =>
      admitRoute(cluster, routeAt('c/r', name), options, whyForeign),
    )
    expect(answers).toMatchObject([
      { isAllowed: false, message: expect.stringMatching(/^spec.hostnames/) },
      { isAllowed: true },
    ])
  })
})
