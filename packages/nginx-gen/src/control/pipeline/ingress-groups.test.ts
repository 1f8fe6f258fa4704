import { keyOf, snapshotOf } from '@kubewire/kube-model'
import fc from 'fast-check'
import { expect, it } from 'vitest'
import { defaultExtendedOptions } from '../../read/model/extended-options.ts'
import { translateBase } from '../../read/translate/model-parts.ts'
import { site } from '../../testing/sync-objects.ts'
import { IngressGroups } from './ingress-groups.ts'

const { reader } = translateBase(snapshotOf([]), defaultExtendedOptions, {})
const gone = (key) => ({ gone: key })
const entryOf = (change) => (change.gone ? [change.gone, undefined] : [keyOf(change), reader(change)])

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
const canary = site('canary', { canary: 'true' }, { ...onA, to: 'milk' })
const milk = site('m', {}, { to: 'milk' })
const euApi = [site('a', {}, { to: 'eu-api' }), site('shop-eu/b', {}, { to: 'api' })]
const withTlsFor = (one, host) => ({ ...one, spec: { ...one.spec, tls: [{ hosts: [host] }] } })
const withBackend = (name, backend) => ({
  ...site(name),
  spec: { rules: [{ host: name, http: { paths: [{ path: '/', pathType: 'Prefix', backend }] } }] },
})

it.each([
  ['does not group Ingresses that share only a Service', [site('a'), site('b')], 'a b'],
  [
    'groups Ingresses that share a host, directly or through a third Ingress',
    [site('a'), site('c'), site('b', {}, { host: ['a.example.org', 'c.example.org'] }), site('d')],
    'a+b+c d',
  ],
  [
    'groups an Ingress with one whose alias is its host',
    [site('a'), site('b', { 'server-alias': 'a.example.org' })],
    'a+b',
  ],
  [
    'groups an Ingress that has from-to-www-redirect with the Ingress of the www host',
    [site('a', { 'from-to-www-redirect': 'true' }), site('w', {}, { host: 'www.a.example.org' })],
    'a+w',
  ],
  [
    'does not group Ingresses that share a host only under spec.tls',
    [withTlsFor(site('a'), 'c.example.org'), withTlsFor(site('b'), 'a.example.org')],
    'a b',
  ],
  [
    'groups all users of a Service if one of them has cookie affinity',
    [site('a'), site('b', sticky), site('c'), milk],
    'a+b+c m',
  ],
  [
    'does not group Ingresses with affinity whose Services have the same name in different namespaces',
    [site('a', sticky), site('bar/b', sticky)],
    'a b',
  ],
  [
    'groups a canary with the users of its own Service and of the main Service',
    [site('a'), site('b'), milk, canary, site('x', {}, { to: 'x' })],
    'a+b+canary+m x',
  ],
  [
    'groups Ingresses that have the same default-backend annotation',
    ['a', 'b'].map((to) => site(to, { 'default-backend': 'milk' }, { to })),
    'a+b',
  ],
  [
    'does not group Ingresses that have different default-backend annotations',
    ['a', 'b'].map((to) => site(to, { 'default-backend': to }, { to })),
    'a b',
  ],
  [
    'groups the users of two Services that have the same backend name',
    [...euApi, site('c', {}, { to: 'eu-api' }), site('d')],
    'a+b+c d',
  ],
  [
    'does not group Ingresses whose backends are resources instead of Services',
    ['a', 'b'].map((name) => ({
      ...withBackend(name, { resource: { kind: 'Bucket', name } }),
      metadata: site(name, sticky).metadata,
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
    [site('a'), site('c'), site('b', {}, { host: ['a.example.org', 'c.example.org'] }), gone('shop/b')],
    'a c',
  ],
  ['a member moves to another host', [site('a'), site('b', {}, onA), site('b'), site('c', {}, onA)], 'a+c b'],
  ['affinity is turned off', [site('a'), site('b', sticky), site('b'), site('c')], 'a b c'],
  [
    'only one Service is left with an ambiguous backend name',
    [...euApi, site('c', {}, { to: 'eu-api' }), gone('shop-eu/b')],
    'a c',
  ],
  [
    'all its members are deleted',
    [site('a'), site('b', {}, onA), [gone('shop/a'), gone('shop/b'), gone('shop/never')]],
    '',
  ],
])('splits or removes a group when %s', (_, updates, wanted) => {
  expect(grouped(...updates).all).toBe(wanted)
})

it('update() returns only the group of the changed Ingress', () => {
  expect(grouped([site('a'), site('b', {}, onA), site('c')], site('b', {}, { ...onA, path: '/b' })).changed).toBe('a+b')
})

it('neighboursOf() returns the Ingresses that share a host, and onHosts() returns whole groups', () => {
  const b = site('b', sticky, { host: ['a.example.org', 'b.example.org'] })
  const { groups } = grouped([site('a'), b, site('c'), site('d', {}, onA), milk])
  expect([b, site('new')].map((one) => groups.neighboursOf(reader(one)).toSorted())).toEqual([['shop/a', 'shop/d'], []])
  expect(groups.onHosts(['a.example.org', 'c.example.org', 'new.example.org']).toSorted()).toEqual([
    'shop/a',
    'shop/b',
    'shop/c',
    'shop/d',
  ])
})

it('incremental updates give the same groups as a fresh start, for random changes', () => {
  const keys = fc.constantFrom('shop/a', 'shop/b', 'shop/c', 'shop/d', 'shop-eu/e')
  const annotations = fc.constantFrom({}, {}, {}, sticky, { 'default-backend': 'milk' })
  const options = fc.record({ host: fc.constantFrom('a', 'b', 'c', 'd'), to: fc.constantFrom('tea', 'api', 'eu-api') })
  const change = fc.oneof(keys.map(gone), {
    weight: 3,
    arbitrary: fc.tuple(keys, annotations, options).map((args) => site(...args)),
  })
  const property = fc.property(fc.array(change, { minLength: 6 }), (changes) => {
    expect(grouped(...changes).all).toBe(grouped(changes).all)
  })
  fc.assert(property, { numRuns: 30, endOnFailure: true })
})
