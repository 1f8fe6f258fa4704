import { describe, expect, it } from 'vitest'
import { secret } from '../../fixtures/objects.ts'
import { acceptPipelineOutput, describeRouteFor, desiredNginxState, problemsOf } from '../../fixtures/sync-checks.ts'
import { SimulatedCluster } from '../../fixtures/sync-cluster.ts'
import {
  httpRoute,
  ingressClass,
  settingsConfigMap,
  simpleIngress,
  teaServiceObjects,
  withBaseObjects,
  withDefaultBackend,
  withNginxClass,
} from '../../fixtures/sync-objects.ts'
import { buildIngressClaimant } from '../../read/claims/claims.ts'

const guarded = { 'allowlist-source-range': '192.0.2.0/24' }
const invalid = { 'limit-rps': 'many' }
const onA = { host: 'a.example.org' }
const versionOf = (cluster, key = 'shop/a') => cluster.updatePipeline().outputs.ingressesToTranslate.get(key)?.version

/** Creates a cluster whose objects nginx has accepted. */
function running(objects, flags = {}) {
  const cluster = new SimulatedCluster(withBaseObjects(objects), flags)
  acceptPipelineOutput(cluster)
  return cluster
}

/** Quarantines the version of an Ingress that is currently translated, and returns the entry. */
function reject(cluster, reason = 'no', key = 'shop/a') {
  const [entry] = cluster.updatePipeline().createQuarantineEntryBuilder()(key, reason)
  if (entry !== undefined) cluster.pipeline.quarantine.add(entry)
  return entry
}

describe('an Ingress that nginx rejects', () => {
  it('falls back to its next version on each rejection, and keeps the first reason', () => {
    // Each case has the accepted version, the current version, and the expected fallbacks in order.
    const cases = {
      changed: [simpleIngress('changed'), simpleIngress('changed', {}, { path: '/new' }), ['last-good']],
      guarded: [
        simpleIngress('guarded', guarded),
        simpleIngress('guarded', guarded, { path: '/new' }),
        ['last-good', 'closed', 'closed-prefixes'],
      ],
      gained: [simpleIngress('gained'), simpleIngress('gained', guarded), ['closed', 'closed-prefixes']],
      new: [[], simpleIngress('new', guarded), ['closed', 'closed-prefixes']],
      recreated: [simpleIngress('recreated'), simpleIngress('recreated', {}, { uid: 'again' }), []],
      accepted: [simpleIngress('accepted', guarded), simpleIngress('accepted', guarded), ['closed', 'closed-prefixes']],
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

  it('is closed once in each form with its last good host settings, and once without them', () => {
    const aliased = (more, path) =>
      simpleIngress('a', { 'server-alias': 'old.test', 'use-regex': 'true', ...more }, { path })
    const cluster = running([aliased({}, '/old')]).put(aliased(guarded, '/admin/(a|b)'))
    const next = () => reject(cluster) && versionOf(cluster)
    expect(Array.from({ length: 5 }, next)).toEqual([
      'closed',
      'closed-prefixes',
      'closed',
      'closed-prefixes',
      undefined,
    ])
  })

  it('does not return to a rejected closed version when the last good TLS Secret is deleted', () => {
    const old = secret('shop/old', {})
    const update = simpleIngress('a', guarded, { tlsSecretName: 'next' })
    const cluster = running([old, simpleIngress('a', {}, { tlsSecretName: 'old' })]).put(update)
    for (const _ of ['wanted', 'closed']) reject(cluster)
    expect(versionOf(cluster.remove(old))).toBe('closed-prefixes')
  })

  it('is finally denied by prefix if nginx also rejects the closed version with its regex', () => {
    const cluster = running([
      simpleIngress('a', { ...guarded, 'use-regex': 'true' }, { path: '/admin/(a|b)' }),
      simpleIngress('open', {}, onA),
    ])
    const answers = () =>
      reject(cluster) &&
      ['/admin/a', '/admin/c'].map((uri) => describeRouteFor(desiredNginxState(cluster), 'a.example.org', uri))
    expect([answers(), answers()]).toEqual([
      ['503', 'shop/open'],
      ['503', '503'],
    ])
  })

  it('gets its own quarantine entry, even if a rejected Ingress has the same spec', () => {
    const cluster = running([simpleIngress('a'), simpleIngress('b', {}, onA)])
    expect([reject(cluster, 'first').reason, reject(cluster, 'second', 'shop/b').reason]).toEqual(['first', 'second'])
  })
})

describe('a quarantined Ingress', () => {
  const users = (auth) => secret('shop/users', { auth })
  const a = simpleIngress('a', { 'auth-type': 'basic', 'auth-secret': 'users' })
  const neighbour = simpleIngress('b', {}, { ...onA, path: '/b' })

  it('is tried again when it, its Secret, another Ingress on its host or the ConfigMap changes, but not on a status change', () => {
    const cluster = new SimulatedCluster([
      ...teaServiceObjects,
      a,
      neighbour,
      simpleIngress('c', {}, { ...onA, path: '/d' }),
      users('ann:hash'),
    ])
    const withStatus = (one) => ({ ...one, status: { loadBalancer: {} } })
    const afterPut = (...changes) => {
      if (versionOf(cluster) === 'wanted') for (const _ of ['wanted', 'closed']) reject(cluster)
      return versionOf(cluster.put(...changes))
    }
    expect(afterPut(withStatus(a), withStatus(neighbour), simpleIngress('elsewhere'))).toBe('closed-prefixes')
    for (const change of [
      users('bob:hash'),
      simpleIngress('b', {}, { ...onA, path: '/c' }),
      simpleIngress('a', guarded),
      settingsConfigMap({}),
    ])
      expect(afterPut(change), JSON.stringify(change)).toBe('wanted')
  })
})

describe('an Ingress that becomes invalid', () => {
  it('is reported and keeps its last good version, unless it changes class or --disable-catch-all rejects it', () => {
    const cluster = running([simpleIngress('a'), simpleIngress('b'), simpleIngress('c')], { disableCatchAll: true })
    acceptPipelineOutput(
      cluster.put(
        simpleIngress('a', invalid),
        withNginxClass(simpleIngress('b')),
        withDefaultBackend(simpleIngress('c')),
        simpleIngress('denied', { ...guarded, ...invalid }),
      ),
    )
    expect([...cluster.pipeline.quarantine.lastGood.ingresses.keys()]).toEqual(['shop/a'])
    cluster.remove(simpleIngress('c'), simpleIngress('denied')).put(simpleIngress('a', invalid, { path: '/again' }))
    expect([versionOf(cluster), problemsOf(cluster)]).toEqual(['last-good', ['NGX_ANNOTATION_VALUE a']])
  })

  it('keeps its last good version when annotations-risk-level no longer allows one of its annotations', () => {
    const cluster = running([
      settingsConfigMap({ 'annotations-risk-level': 'High' }),
      simpleIngress('a', { 'auth-url': 'http://a/' }),
    ])
    expect(versionOf(cluster.put(settingsConfigMap({ 'annotations-risk-level': 'Low' })))).toBe('last-good')
  })

  it('is not served in its last good version if that now belongs to another controller', () => {
    const cluster = running([ingressClass(), withNginxClass(simpleIngress('a'))])
    expect(versionOf(cluster.put(simpleIngress('a', invalid), ingressClass('example.org/other')))).toBeUndefined()
  })
})

it('while a TLS Secret is being fetched, a new Ingress waits, a changed one keeps its last good version, and an invalid one is denied', () => {
  const withTls = (one) => ({
    ...one,
    spec: { ...one.spec, tls: [{}, { secretName: 'read' }, { secretName: 'next' }] },
  })
  const ingresses = [
    simpleIngress('new', guarded),
    simpleIngress('changed'),
    simpleIngress('invalid', { ...guarded, ...invalid }),
  ].map(withTls)
  const versions = (cluster) => ingresses.map(({ metadata }) => versionOf(cluster, `shop/${metadata.name}`))
  const cluster = running([simpleIngress('changed')])
  cluster.unreadSecrets.add('shop/next')
  expect(versions(cluster.put(...ingresses))).toEqual([undefined, 'last-good', 'closed'])
  cluster.unreadSecrets.clear()
  expect(versions(cluster.notifyChange({ kind: 'secrets', key: 'shop/next' }))).toEqual(['wanted', 'wanted', 'closed'])
})

it('denies the newer Ingress over the limit on server blocks, and accepts it only once there is room', () => {
  const block = { ...guarded, 'ssl-ciphers': 'HIGH' }
  const cluster = running(
    [
      simpleIngress('old', block),
      simpleIngress('plain'),
      simpleIngress('a', block, { creationMinute: 1 }),
      simpleIngress('bar/b', block, { serviceName: 'tea' }),
    ],
    { maxServerBlocks: 1 },
  )
  expect([describeRouteFor(desiredNginxState(cluster), 'a.example.org'), problemsOf(cluster)]).toEqual([
    '503',
    ['NGX_BACKEND b', 'NGX_BUDGET a'],
  ])
  expect(
    acceptPipelineOutput(cluster.remove(simpleIngress('old'))).ingresses.map(({ metadata }) => metadata.name),
  ).toEqual(['a'])
})

describe('without --host-ownership', () => {
  it('two namespaces can serve paths on the same host', () => {
    const cluster = running([
      simpleIngress('a'),
      simpleIngress('bar/b', { 'server-alias': 'x.example' }, { ...onA, path: '/b', creationMinute: 1 }),
      simpleIngress('c', { 'server-alias': 'y.example' }, onA),
    ])
    expect(describeRouteFor(desiredNginxState(cluster), 'a.example.org', '/b')).toBe('bar/b')
  })

  it('an alias belongs to the older of two Ingresses in different namespaces, until that one is deleted', () => {
    const alias = { 'server-alias': 'x.example' }
    const cluster = running([simpleIngress('z', alias), simpleIngress('bar/a', alias, { creationMinute: 1 })])
    expect(describeRouteFor(desiredNginxState(cluster), 'x.example')).toBe('shop/z')
    expect(describeRouteFor(desiredNginxState(cluster.remove(simpleIngress('z'))), 'x.example')).toBe('bar/a')
  })
})

describe('with --host-ownership', () => {
  const owning = (...objects) => running(objects, { hostOwnership: true }).recordHostOwners()
  const thief = simpleIngress('bar/old', {}, { ...onA, path: '/longer' })
  const longer = (cluster) => describeRouteFor(desiredNginxState(cluster), 'a.example.org', '/longer')

  it('an older Ingress cannot take a host by being edited, and gets it once the owner is deleted', () => {
    const owner = simpleIngress('a', {}, { creationMinute: 5 })
    const cluster = owning(simpleIngress('bar/old'), owner).put(thief)
    expect([longer(cluster), problemsOf(cluster)]).toEqual(['shop/a', ['NGX_HOST_OWNED old']])
    expect(longer(cluster.remove(owner))).toBe('bar/old')
  })

  it('an invalid Ingress keeps its hosts, and an Ingress of another class owns none', () => {
    const hosts = ['a.example.org', 'never.example.org', 'other.example.org']
    const cluster = owning(simpleIngress('a'), simpleIngress('never', invalid), withNginxClass(simpleIngress('other')))
    cluster.put(
      simpleIngress('a', invalid, { host: 'moved.example.org' }),
      simpleIngress('bar/b', {}, { host: hosts, path: '/longer', creationMinute: 1 }),
    )
    const wanted = desiredNginxState(cluster)
    expect(hosts.map((host) => describeRouteFor(wanted, host, '/longer'))).toEqual(['shop/a', '404', 'bar/b'])
  })

  it('whyNotAdmitted() names the owning namespace of a host, and allows the owner and unclaimed hosts', () => {
    const { pipeline } = owning(simpleIngress('a', {}, { creationMinute: 5 }), httpRoute('r'))
    const why = (key, host) =>
      pipeline.whyNotAdmitted(buildIngressClaimant(simpleIngress(key, {}, { host }), 'nginx.ingress.kubernetes.io'))
    expect([why('bar/b', 'a.example.org'), why('bar/b', 'r.routes.example')]).toEqual([
      expect.stringContaining('shop'),
      expect.stringContaining('shop'),
    ])
    expect([why('shop/a', 'a.example.org'), why('bar/b', 'free.example')]).toEqual([undefined, undefined])
  })
})
