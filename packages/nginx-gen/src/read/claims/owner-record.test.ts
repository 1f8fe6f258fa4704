// Tests host ownership across sequences of changes to a cluster.

import { snapshotOf } from '@kubewire/kube-model'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { allDynamicData } from '../../control/sync/pending.ts'
import { configMap } from '../../fixtures/objects.ts'
import { incrementalAndFullOutputs } from '../../fixtures/sync-checks.ts'
import { SimulatedCluster } from '../../fixtures/sync-cluster.ts'
import { gateway, gatewayBaseObjects, gatewayObject, httpRoute, simpleIngress } from '../../fixtures/sync-objects.ts'
import { matchGateway } from '../../generate/routing/gateway-entries/gateway-match.ts'
import { planOwnerRecord, readRecordedOwners } from './owner-record.ts'

const at = (key, host, creationMinute = 0, guests = '', path = `/${key}`) =>
  simpleIngress(key, { 'kubewire/share-hosts-with': guests }, { host, creationMinute, path })
const routeAt = (key, hostnames, spec = {}) => httpRoute(key, { hostnames, ...spec }, 5)
const gone = (object) => ({ gone: object })
const edge = gateway('shop/edge', [{}, { hostname: '*.apps.test' }])
edge.spec.allowedListeners = { namespaces: { from: 'All' } }
const listenerSet = (key, hostname) =>
  gatewayObject('ListenerSet', key, {
    parentRef: { namespace: 'shop', name: 'edge' },
    listeners: gateway('any', [{ hostname }]).spec.listeners,
  })
const onSet = (namespace) => ({ parentRefs: [{ kind: 'ListenerSet', namespace, name: 'set' }] })
const onListener = (sectionName) => ({ parentRefs: [{ namespace: 'shop', name: 'edge', sectionName }] })
const token = '/.well-known/acme-challenge/abc'
const solving = { rules: [{ matches: [{ path: { type: 'Exact', value: token } }] }] }
const redirecting = (more) => ({
  rules: [{ filters: [{ type: 'RequestRedirect', requestRedirect: { scheme: 'https', ...more } }] }],
})
const withWildcard = (one) => ({ ...one, spec: { ...one.spec, tls: [{ hosts: ['*.corp.test'], secretName: 'star' }] } })
const step = (cluster, one) => (one.gone ? cluster.remove(one.gone) : cluster.put(one))

function after(history) {
  const hasGateways = history.some((one) => (one.gone ?? one).kind !== 'Ingress')
  const cluster = new SimulatedCluster(hasGateways ? [...gatewayBaseObjects, edge] : [], { hostOwnership: true })
  for (const one of history) step(cluster, one).recordHostOwners()
  return cluster
}

function rejectedBy(pipeline) {
  pipeline.update()
  return pipeline.outputs.rejectedClaims
    .entries()
    .map(([object]) => object.split(' ')[1])
    .sort()
}

const [owner, guest, stranger] = [at('a/a', 'x.test', 5, 'b'), at('b/b', 'x.test'), at('c/c', 'x.test')]

it.each([
  ['a guest adds the host to an older Ingress', [owner, guest, stranger], ['c/c']],
  ['the owner replaces its Ingress', [owner, guest, at('a/next', 'x.test', 9, 'b'), gone(owner)], []],
  ['an older Ingress moves below a shared wildcard', [at('a/a', '*.test', 5, '*'), guest, stranger], ['c/c']],
  ['the owner reinstalls', [owner, guest, gone(owner), stranger, owner], ['c/c']],
  ['both reinstall, the guest first', [owner, guest, gone(owner), gone(guest), guest, owner], []],
  ['the owner stops sharing', [owner, guest, at('a/a', 'x.test', 5)], ['b/b']],
  ['another namespace takes a name that its owner has released', [owner, gone(owner), stranger, owner], ['a/a']],
  [
    'two teams list the same wildcard in spec.tls',
    [withWildcard(at('a/a', 'a.corp.test')), withWildcard(at('b/b', 'b.corp.test'))],
    [],
  ],
  [
    "ACME solvers are created in the Gateway's namespace",
    [
      routeAt('shop/solver', ['x.test'], solving),
      at('shop/ingress', 'x.test', 0, '', token),
      routeAt('a/a', ['x.test']),
    ],
    [],
  ],
  [
    'ACME solvers are created in an unrelated namespace',
    [routeAt('b/solver', ['x.test'], solving), at('b/ingress', 'x.test', 0, '', token), routeAt('a/a', ['x.test'])],
    ['b/ingress', 'b/solver'],
  ],
  [
    "the platform adds its own site on a team's host",
    [
      routeAt('a/a', ['x.test']),
      routeAt('shop/site', ['x.test']),
      simpleIngress('shop/root', { 'app-root': '/a' }, { host: 'x.test', path: token }),
    ],
    ['shop/root', 'shop/site'],
  ],
  [
    'the platform adds a redirect to HTTPS',
    [routeAt('shop/https', [], redirecting()), routeAt('a/a', ['a.apps.test'])],
    [],
  ],
  [
    'other namespaces add other redirects for an owned host',
    [
      routeAt('a/a', ['x.test']),
      routeAt('b/b', ['x.test'], redirecting()),
      routeAt('shop/away', ['x.test'], redirecting({ hostname: 'y.test' })),
    ],
    ['b/b', 'shop/away'],
  ],
  [
    'other namespaces add listeners for an owned host',
    [routeAt('a/a', ['x.test']), listenerSet('b/set', 'x.test'), listenerSet('c/set', '*.test')],
    ['b/set', 'c/set'],
  ],
  [
    'another namespace adds its own Gateway for an owned host',
    [owner, gateway('c/own', [{ hostname: 'x.test', allowedRoutes: {} }])],
    ['c/own'],
  ],
  [
    'a wildcard listener is added alongside Ingresses',
    [owner, listenerSet('c/set', '*.test'), at('b/b', 'y.test')],
    [],
  ],
  [
    'a wildcard listener is created before the routes',
    [listenerSet('b/set', '*.test'), routeAt('a/a', ['x.test'], onSet('b')), routeAt('c/c', ['y.test'])],
    ['c/c'],
  ],
  [
    'the owner attaches a route to a listener of another namespace',
    [routeAt('a/a', ['x.test']), listenerSet('b/set', 'x.test'), routeAt('a/b', ['x.test'], onSet('b'))],
    [],
  ],
])('a running and a new controller reject the same objects after %s', (_, history, rejected) => {
  const cluster = after(history)
  expect([cluster.pipeline, cluster.newPipeline()].map(rejectedBy)).toEqual([rejected, rejected])
})

it.each([
  ['a rejected listener receives no requests', listenerSet('b/set', 'x.test'), 'x.test/own', 'a'],
  [
    "another namespace's route without hostnames gets no requests for an owned host",
    routeAt('b/rest', [], onListener('l0')),
    'x.test/',
    undefined,
  ],
  [
    "another namespace's route without hostnames gets the requests for unowned hosts",
    routeAt('b/rest', [], onListener('l0')),
    'y.test/',
    'b',
  ],
  [
    "the owner's route without hostnames gets the requests for its host",
    routeAt('a/rest', [], onListener('l0')),
    'x.test/',
    'a',
  ],
  [
    "the platform's route without hostnames gets the requests for an owned host",
    routeAt('shop/rest', [], onListener('l0')),
    'x.test/',
    'shop',
  ],
])('%s', (_, object, url, namespace) => {
  const cluster = after([routeAt('a/a', ['x.test'], { rules: [{ matches: [{ path: { value: '/own' } }] }] }), object])
  const [host, path] = url.split('/')
  const request = { host, uri: `/${path}`, args: '', method: 'GET', headers: new Map() }
  const [incremental, whole] = incrementalAndFullOutputs(cluster)
  expect(incremental.data).toEqual(whole.data)
  expect(matchGateway(whole.data.routes, 'http', request).matches[0]?.source[1]).toBe(namespace)
})

it('after random changes, a new controller agrees with the running one, and the record stops changing', async () => {
  const change = fc
    .tuple(
      fc.constantFrom('a/one', 'a/two', 'b/one', 'c/one'),
      fc.constantFrom('x.test', 'y.test', '*.test', 'x.y.test', ''),
      fc.nat(3),
      fc.constantFrom('', 'a', 'b', '*'),
      fc.nat(2),
      fc.nat(3),
    )
    .map(([key, host, minute, guests, kind, fate]) => {
      const ingress = at(key, host, minute, guests)
      const object = {
        ...[ingress, routeAt(key, host ? [host] : []), listenerSet(key, host || 'z.test')][kind],
        metadata: ingress.metadata,
      }
      return fate === 0 ? gone(object) : object
    })
  const property = fc.property(fc.array(fc.tuple(change, fc.boolean()), { minLength: 4, maxLength: 14 }), (history) => {
    const cluster = after([edge])
    for (const [one, hasLeader] of history) {
      step(cluster, one).updatePipeline()
      if (hasLeader) cluster.recordHostOwners()
    }
    const [running, started] = [cluster.pipeline, cluster.newPipeline()]
    expect(rejectedBy(started)).toEqual(rejectedBy(running))
    expect(allDynamicData(started.outputs)).toEqual(allDynamicData(running.outputs))
    expect(cluster.recordHostOwners().recordHostOwners().updatePipeline().outputs.hostOwnersWrite.values()).toEqual([])
  })
  await fc.assert(property, { numRuns: process.env.KUBEWIRE_THOROUGH ? 12 : 1 })
})

describe('the ConfigMap of host owners', () => {
  const options = { hostOwnersConfigMap: 'edge/leader-host-owners' }
  const line = (name, namespace, guestNamespaces = []) => ({ name, kind: 'exact', namespace, guestNamespaces })
  const stored = (owners) => snapshotOf([planOwnerRecord(owners, snapshotOf([]), options).object])

  it('is found by offline tools only in the namespace of the main ConfigMap', () => {
    const owners = [line('x.test', 'a', ['b', 'c'])]
    expect(['edge/main', 'other/main'].map((name) => readRecordedOwners(stored(owners), { configMap: name }))).toEqual([
      owners,
      [],
    ])
  })

  it('skips malformed lines', () => {
    const snapshot = snapshotOf([
      configMap(options.hostOwnersConfigMap, { owners: 'x.test a\ny.test exact\n z.test  exact c' }),
    ])
    expect(readRecordedOwners(snapshot, options)).toEqual([line('z.test', 'c')])
  })

  it('cannot be injected into through a line break in a name or guest', () => {
    const text = 'a\nx.test exact b\n'
    expect(readRecordedOwners(stored([line(text, 'b'), line('b.test', 'b', [text])]), options)).toEqual([
      line('b.test', 'b'),
    ])
  })

  it('keeps the entries of other namespaces if one namespace exceeds the size limit', () => {
    const many = Array.from({ length: 5000 }, (_, number) => line(`${'x'.repeat(240)}.${number}`, 'b'))
    const owners = readRecordedOwners(stored([...many, line('x.test', 'a')]), options)
    expect(owners.length).toBeLessThan(4100)
    expect(owners.at(-1)).toEqual(line('x.test', 'a'))
  })
})
