import { keyOf, snapshotOf } from '@kubewire/kube-model'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { simpleIngress } from '../../fixtures/sync-objects.ts'
import { defaultExtendedOptions } from '../../read/model/extended-options.ts'
import { translateBase } from '../../read/translate/model-parts.ts'
import { IngressGroups } from './ingress-groups.ts'

const { ingressReader } = translateBase(snapshotOf([]), defaultExtendedOptions, {})
const gone = (key) => ({ gone: key })
const entryOf = (change) => (change.gone ? [change.gone, undefined] : [keyOf(change), ingressReader(change)])

/** Applies each list of changes as one update, and rereads only the groups that the update returns. */
function grouped(...updates) {
  const groups = new IngressGroups(() => defaultExtendedOptions.annotationsPrefix)
  const known = new Map()
  let changed = []
  for (const changes of updates) {
    changed = [...groups.update(new Map([changes].flat().map(entryOf)))]
    for (const group of changed)
      known.set(
        group,
        groups
          .members(group)
          .map(({ name }) => name)
          .sort()
          .join('+'),
      )
  }
  const print = (names) => names.filter(Boolean).sort().join(' ')
  return { groups, all: print([...known.values()]), changed: print(changed.map((group) => known.get(group))) }
}

const onA = { host: 'a.example.org' }
const sticky = { affinity: 'cookie' }
const canary = simpleIngress('canary', { canary: 'true' }, { ...onA, serviceName: 'milk' })
const milk = simpleIngress('m', {}, { serviceName: 'milk' })
const euApi = [
  simpleIngress('a', {}, { serviceName: 'eu-api' }),
  simpleIngress('shop-eu/b', {}, { serviceName: 'api' }),
]
const withTlsFor = (one, host) => ({ ...one, spec: { ...one.spec, tls: [{ hosts: [host] }] } })
const withBackend = (name, backend) => ({
  ...simpleIngress(name),
  spec: { rules: [{ host: name, http: { paths: [{ path: '/', pathType: 'Prefix', backend }] } }] },
})

it.each([
  ['does not group Ingresses that share only a Service', [simpleIngress('a'), simpleIngress('b')], 'a b'],
  [
    'groups Ingresses that share a host, directly or through a third Ingress',
    [
      simpleIngress('a'),
      simpleIngress('c'),
      simpleIngress('b', {}, { host: ['a.example.org', 'c.example.org'] }),
      simpleIngress('d'),
    ],
    'a+b+c d',
  ],
  [
    'groups an Ingress with one whose alias is its host',
    [simpleIngress('a'), simpleIngress('b', { 'server-alias': 'a.example.org' })],
    'a+b',
  ],
  [
    'groups an Ingress that has from-to-www-redirect with the Ingress of the www host',
    [simpleIngress('a', { 'from-to-www-redirect': 'true' }), simpleIngress('w', {}, { host: 'www.a.example.org' })],
    'a+w',
  ],
  [
    'does not group Ingresses that share a host only under spec.tls',
    [withTlsFor(simpleIngress('a'), 'c.example.org'), withTlsFor(simpleIngress('b'), 'a.example.org')],
    'a b',
  ],
  [
    'groups all users of a Service if one of them has cookie affinity',
    [simpleIngress('a'), simpleIngress('b', sticky), simpleIngress('c'), milk],
    'a+b+c m',
  ],
  [
    'does not group Ingresses with affinity whose Services have the same name in different namespaces',
    [simpleIngress('a', sticky), simpleIngress('bar/b', sticky)],
    'a b',
  ],
  [
    'groups a canary with the users of its own Service and of the main Service',
    [simpleIngress('a'), simpleIngress('b'), milk, canary, simpleIngress('x', {}, { serviceName: 'x' })],
    'a+b+canary+m x',
  ],
  [
    'groups Ingresses that have the same default-backend annotation',
    ['a', 'b'].map((serviceName) => simpleIngress(serviceName, { 'default-backend': 'milk' }, { serviceName })),
    'a+b',
  ],
  [
    'does not group Ingresses that have different default-backend annotations',
    ['a', 'b'].map((serviceName) => simpleIngress(serviceName, { 'default-backend': serviceName }, { serviceName })),
    'a b',
  ],
  [
    'groups the users of two Services that have the same backend name',
    [...euApi, simpleIngress('c', {}, { serviceName: 'eu-api' }), simpleIngress('d')],
    'a+b+c d',
  ],
  [
    'does not group Ingresses whose backends are resources instead of Services',
    ['a', 'b'].map((name) => ({
      ...withBackend(name, { resource: { kind: 'Bucket', name } }),
      metadata: simpleIngress(name, sticky).metadata,
    })),
    'a b',
  ],
])('%s', (_, ingresses, wanted) => {
  const orders = [[ingresses], ingresses, ingresses.toReversed()]
  expect(orders.map((updates) => grouped(...updates).all)).toEqual([wanted, wanted, wanted])
})

it.each([
  [
    'the Ingress that links it is deleted',
    [
      simpleIngress('a'),
      simpleIngress('c'),
      simpleIngress('b', {}, { host: ['a.example.org', 'c.example.org'] }),
      gone('shop/b'),
    ],
    'a c',
  ],
  [
    'a member moves to another host',
    [simpleIngress('a'), simpleIngress('b', {}, onA), simpleIngress('b'), simpleIngress('c', {}, onA)],
    'a+c b',
  ],
  [
    'affinity is turned off',
    [simpleIngress('a'), simpleIngress('b', sticky), simpleIngress('b'), simpleIngress('c')],
    'a b c',
  ],
  [
    'only one Service is left with an ambiguous backend name',
    [...euApi, simpleIngress('c', {}, { serviceName: 'eu-api' }), gone('shop-eu/b')],
    'a c',
  ],
  [
    'all its members are deleted',
    [simpleIngress('a'), simpleIngress('b', {}, onA), [gone('shop/a'), gone('shop/b'), gone('shop/never')]],
    '',
  ],
])('splits or removes a group when %s', (_, updates, wanted) => {
  expect(grouped(...updates).all).toBe(wanted)
})

it('update() returns only the group of the changed Ingress', () => {
  expect(
    grouped(
      [simpleIngress('a'), simpleIngress('b', {}, onA), simpleIngress('c')],
      simpleIngress('b', {}, { ...onA, path: '/b' }),
    ).changed,
  ).toBe('a+b')
})

it('ingressesSharingHosts() returns the Ingresses that share a host, and onHosts() returns whole groups', () => {
  const b = simpleIngress('b', sticky, { host: ['a.example.org', 'b.example.org'] })
  const { groups } = grouped([simpleIngress('a'), b, simpleIngress('c'), simpleIngress('d', {}, onA), milk])
  expect([b, simpleIngress('new')].map((one) => groups.ingressesSharingHosts(ingressReader(one)).toSorted())).toEqual([
    ['shop/a', 'shop/d'],
    [],
  ])
  expect(groups.membersOfHostGroups(['a.example.org', 'c.example.org', 'new.example.org']).toSorted()).toEqual([
    'shop/a',
    'shop/b',
    'shop/c',
    'shop/d',
  ])
})

it('incremental updates give the same groups as a fresh start, for random changes', async () => {
  const keys = fc.constantFrom('shop/a', 'shop/b', 'shop/c', 'shop/d', 'shop-eu/e')
  const annotations = fc.constantFrom({}, {}, {}, sticky, { 'default-backend': 'milk' })
  const options = fc.record({
    host: fc.constantFrom('a', 'b', 'c', 'd'),
    serviceName: fc.constantFrom('tea', 'api', 'eu-api'),
  })
  const change = fc.oneof(keys.map(gone), {
    weight: 3,
    arbitrary: fc.tuple(keys, annotations, options).map((args) => simpleIngress(...args)),
  })
  const property = fc.property(fc.array(change, { minLength: 6 }), (changes) => {
    expect(grouped(...changes).all).toBe(grouped(changes).all)
  })
  await fc.assert(property, { numRuns: 30, endOnFailure: true })
})
