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

/** Applies each list of changes as one update, and reads only the groups that the update names. */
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
  ['a Service in common links nothing', [site('a'), site('b')], 'a b'],
  [
    'a host does, also through a third',
    [site('a'), site('c'), site('b', {}, { host: ['a.example.org', 'c.example.org'] }), site('d')],
    'a+b+c d',
  ],
  ['an alias does', [site('a'), site('b', { 'server-alias': 'a.example.org' })], 'a+b'],
  [
    'a redirect does',
    [site('a', { 'from-to-www-redirect': 'true' }), site('w', {}, { host: 'www.a.example.org' })],
    'a+w',
  ],
  ['a TLS entry does not', [withTlsFor(site('a'), 'c.example.org'), withTlsFor(site('b'), 'a.example.org')], 'a b'],
  ['affinity links the users of its Service', [site('a'), site('b', sticky), site('c'), milk], 'a+b+c m'],
  ['but not those of its name in another namespace', [site('a', sticky), site('bar/b', sticky)], 'a b'],
  [
    'a canary links the users of its own Service and of the main one',
    [site('a'), site('b'), milk, canary, site('x', {}, { to: 'x' })],
    'a+b+canary+m x',
  ],
  [
    'a default backend links those who have it too',
    ['a', 'b'].map((to) => site(to, { 'default-backend': 'milk' }, { to })),
    'a+b',
  ],
  ['and no one who has another', ['a', 'b'].map((to) => site(to, { 'default-backend': to }, { to })), 'a b'],
  [
    'two Services with one backend name link their users',
    [...euApi, site('c', {}, { to: 'eu-api' }), site('d')],
    'a+b+c d',
  ],
  [
    'backends that are no Services link nothing',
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
    'its link is deleted',
    [site('a'), site('c'), site('b', {}, { host: ['a.example.org', 'c.example.org'] }), gone('shop/b')],
    'a c',
  ],
  ['a member moves to another host', [site('a'), site('b', {}, onA), site('b'), site('c', {}, onA)], 'a+c b'],
  ['affinity is turned off', [site('a'), site('b', sticky), site('b'), site('c')], 'a b c'],
  ['a backend name has one Service again', [...euApi, site('c', {}, { to: 'eu-api' }), gone('shop-eu/b')], 'a c'],
  ['all are deleted', [site('a'), site('b', {}, onA), [gone('shop/a'), gone('shop/b'), gone('shop/never')]], ''],
])('a group falls apart when %s', (_, updates, wanted) => {
  expect(grouped(...updates).all).toBe(wanted)
})

it('a change names only its own group', () => {
  expect(grouped([site('a'), site('b', {}, onA), site('c')], site('b', {}, { ...onA, path: '/b' })).changed).toBe('a+b')
})

it('the neighbours of an Ingress have one of its hosts, and the Ingresses on a host are its whole group', () => {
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

it('after any changes, the groups are those of a fresh start', () => {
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
