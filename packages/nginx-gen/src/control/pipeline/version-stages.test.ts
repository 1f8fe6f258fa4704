import { describe, expect, it } from 'vitest'
import { ingressClaimant } from '../../read/claims/claims.ts'
import { secret } from '../../testing/objects.ts'
import { accept, answerOf, problemsOf, wantedBy } from '../../testing/sync-checks.ts'
import { SimulatedCluster } from '../../testing/sync-cluster.ts'
import {
  httpRoute,
  ingressClass,
  ofClass,
  settings,
  site,
  tea,
  withBasics,
  withDefault,
} from '../../testing/sync-objects.ts'

const guarded = { 'allowlist-source-range': '192.0.2.0/24' }
const invalid = { 'limit-rps': 'many' }
const onA = { host: 'a.example.org' }
const versionOf = (cluster, key = 'shop/a') => cluster.updated().outputs.translated.get(key)?.version

/** Creates a cluster whose objects nginx has accepted. */
function running(objects, flags = {}) {
  const cluster = new SimulatedCluster(withBasics(objects), flags)
  accept(cluster)
  return cluster
}

/** Quarantines the version of an Ingress that is currently translated, and returns the entry. */
function reject(cluster, reason = 'no', key = 'shop/a') {
  const [entry] = cluster.updated().quarantineEntryBuilder()(key, reason)
  if (entry !== undefined) cluster.pipeline.quarantine.add(entry)
  return entry
}

describe('an Ingress that nginx rejects', () => {
  it('falls back to its next version on each rejection, and keeps the first reason', () => {
    // Each case has the accepted version, the current version, and the expected fallbacks in order.
    const cases = {
      changed: [site('changed'), site('changed', {}, { path: '/new' }), ['last-good']],
      guarded: [
        site('guarded', guarded),
        site('guarded', guarded, { path: '/new' }),
        ['last-good', 'denial', 'prefix-denial'],
      ],
      gained: [site('gained'), site('gained', guarded), ['denial', 'prefix-denial']],
      new: [[], site('new', guarded), ['denial', 'prefix-denial']],
      recreated: [site('recreated'), site('recreated', {}, { uid: 'again' }), []],
      accepted: [site('accepted', guarded), site('accepted', guarded), ['denial', 'prefix-denial']],
    }
    const cluster = running(Object.values(cases).flatMap(([before]) => before))
    for (const [name, [, present, later]] of Object.entries(cases)) {
      const key = `shop/${name}`
      const versions = ['wanted', ...later]
      cluster.put(present)
      expect(
        versions.map((_, at) => [versionOf(cluster, key), reject(cluster, `${name} ${at}`, key)]),
        name,
      ).toMatchObject(
        versions.map((version, at) => [version, { reason: `${name} 0`, servesLastGood: later[at] === 'last-good' }]),
      )
      expect([versionOf(cluster, key), reject(cluster, 'no', key)], name).toEqual([undefined, undefined])
    }
  })

  it('is finally denied by prefix if nginx also rejects the denial with its regex', () => {
    const cluster = running([
      site('a', { ...guarded, 'use-regex': 'true' }, { path: '/admin/(a|b)' }),
      site('open', {}, onA),
    ])
    const answers = () =>
      reject(cluster) && ['/admin/a', '/admin/c'].map((uri) => answerOf(wantedBy(cluster), 'a.example.org', uri))
    expect([answers(), answers()]).toEqual([
      ['503', 'shop/open'],
      ['503', '503'],
    ])
  })

  it('gets its own quarantine entry, even if a rejected Ingress has the same spec', () => {
    const cluster = running([site('a'), site('b', {}, onA)])
    expect([reject(cluster, 'first').reason, reject(cluster, 'second', 'shop/b').reason]).toEqual(['first', 'second'])
  })
})

describe('a quarantined Ingress', () => {
  const users = (auth) => secret('shop/users', { auth })
  const a = site('a', { 'auth-type': 'basic', 'auth-secret': 'users' })
  const neighbour = site('b', {}, { ...onA, path: '/b' })

  it('is tried again when it, its Secret, another Ingress on its host or the ConfigMap changes, but not on a status change', () => {
    const cluster = new SimulatedCluster([
      ...tea,
      a,
      neighbour,
      site('c', {}, { ...onA, path: '/d' }),
      users('ann:hash'),
    ])
    const withStatus = (one) => ({ ...one, status: { loadBalancer: {} } })
    const afterPut = (...changes) => {
      if (versionOf(cluster) === 'wanted') for (const _ of ['wanted', 'denial']) reject(cluster)
      return versionOf(cluster.put(...changes))
    }
    expect(afterPut(withStatus(a), withStatus(neighbour), site('elsewhere'))).toBe('prefix-denial')
    for (const change of [users('bob:hash'), site('b', {}, { ...onA, path: '/c' }), site('a', guarded), settings({})])
      expect(afterPut(change), JSON.stringify(change)).toBe('wanted')
  })
})

describe('an Ingress that becomes invalid', () => {
  it('is reported and keeps its last good version, unless it changes class or --disable-catch-all rejects it', () => {
    const cluster = running([site('a'), site('b'), site('c')], { disableCatchAll: true })
    accept(
      cluster.put(
        site('a', invalid),
        ofClass(site('b')),
        withDefault(site('c')),
        site('denied', { ...guarded, ...invalid }),
      ),
    )
    expect([...cluster.pipeline.quarantine.lastGood.ingresses.keys()]).toEqual(['shop/a'])
    cluster.remove(site('c'), site('denied')).put(site('a', invalid, { path: '/again' }))
    expect([versionOf(cluster), problemsOf(cluster)]).toEqual(['last-good', ['NGX_ANNOTATION_VALUE a']])
  })

  it('keeps its last good version when annotations-risk-level no longer allows one of its annotations', () => {
    const cluster = running([settings({ 'annotations-risk-level': 'High' }), site('a', { 'auth-url': 'http://a/' })])
    expect(versionOf(cluster.put(settings({ 'annotations-risk-level': 'Low' })))).toBe('last-good')
  })

  it('is not served in its last good version if that now belongs to another controller', () => {
    const cluster = running([ingressClass(), ofClass(site('a'))])
    expect(versionOf(cluster.put(site('a', invalid), ingressClass('example.org/other')))).toBeUndefined()
  })
})

it('while a TLS Secret is being fetched, a new Ingress waits, a changed one keeps its last good version, and an invalid one is denied', () => {
  const withTls = (one) => ({
    ...one,
    spec: { ...one.spec, tls: [{}, { secretName: 'read' }, { secretName: 'next' }] },
  })
  const ingresses = [site('new', guarded), site('changed'), site('invalid', { ...guarded, ...invalid })].map(withTls)
  const versions = (cluster) => ingresses.map(({ metadata }) => versionOf(cluster, `shop/${metadata.name}`))
  const cluster = running([site('changed')])
  cluster.unread.add('shop/next')
  expect(versions(cluster.put(...ingresses))).toEqual([undefined, 'last-good', 'denial'])
  cluster.unread.clear()
  expect(versions(cluster.note({ kind: 'secrets', key: 'shop/next' }))).toEqual(['wanted', 'wanted', 'denial'])
})

it('denies the newer Ingress over the limit on server blocks, and accepts it only once there is room', () => {
  const block = { ...guarded, 'ssl-ciphers': 'HIGH' }
  const cluster = running(
    [site('old', block), site('plain'), site('a', block, { minute: 1 }), site('bar/b', block, { to: 'tea' })],
    { maxServerBlocks: 1 },
  )
  expect([answerOf(wantedBy(cluster), 'a.example.org'), problemsOf(cluster)]).toEqual([
    '503',
    ['NGX_BACKEND b', 'NGX_BUDGET a'],
  ])
  expect(accept(cluster.remove(site('old'))).ingresses.map(({ metadata }) => metadata.name)).toEqual(['a'])
})

describe('without --host-ownership', () => {
  it('two namespaces can serve paths on the same host', () => {
    const cluster = running([
      site('a'),
      site('bar/b', { 'server-alias': 'x.example' }, { ...onA, path: '/b', minute: 1 }),
      site('c', { 'server-alias': 'y.example' }, onA),
    ])
    expect(answerOf(wantedBy(cluster), 'a.example.org', '/b')).toBe('bar/b')
  })

  it('an alias belongs to the older of two Ingresses in different namespaces, until that one is deleted', () => {
    const alias = { 'server-alias': 'x.example' }
    const cluster = running([site('z', alias), site('bar/a', alias, { minute: 1 })])
    expect(answerOf(wantedBy(cluster), 'x.example')).toBe('shop/z')
    expect(answerOf(wantedBy(cluster.remove(site('z'))), 'x.example')).toBe('bar/a')
  })
})

describe('with --host-ownership', () => {
  const owning = (...objects) => running(objects, { hostOwnership: true }).recordOwners()
  const thief = site('bar/old', {}, { ...onA, path: '/longer' })
  const longer = (cluster) => answerOf(wantedBy(cluster), 'a.example.org', '/longer')

  it('an older Ingress cannot take a host by being edited, and gets it once the owner is deleted', () => {
    const owner = site('a', {}, { minute: 5 })
    const cluster = owning(site('bar/old'), owner).put(thief)
    expect([longer(cluster), problemsOf(cluster)]).toEqual(['shop/a', ['NGX_HOST_OWNED old']])
    expect(longer(cluster.remove(owner))).toBe('bar/old')
  })

  it('an invalid Ingress keeps its hosts, and an Ingress of another class owns none', () => {
    const hosts = ['a.example.org', 'never.example.org', 'other.example.org']
    const cluster = owning(site('a'), site('never', invalid), ofClass(site('other')))
    cluster.put(
      site('a', invalid, { host: 'moved.example.org' }),
      site('bar/b', {}, { host: hosts, path: '/longer', minute: 1 }),
    )
    const wanted = wantedBy(cluster)
    expect(hosts.map((host) => answerOf(wanted, host, '/longer'))).toEqual(['shop/a', '404', 'bar/b'])
  })

  it('whyNotAdmitted() names the owning namespace of a host, and allows the owner and unclaimed hosts', () => {
    const { pipeline } = owning(site('a', {}, { minute: 5 }), httpRoute('r'))
    const why = (key, host) =>
      pipeline.whyNotAdmitted(ingressClaimant(site(key, {}, { host }), 'nginx.ingress.kubernetes.io'))
    expect([why('bar/b', 'a.example.org'), why('bar/b', 'r.routes.example')]).toEqual([
      expect.stringContaining('shop'),
      expect.stringContaining('shop'),
    ])
    expect([why('shop/a', 'a.example.org'), why('bar/b', 'free.example')]).toEqual([undefined, undefined])
  })
})
