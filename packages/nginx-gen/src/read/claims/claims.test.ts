import { ingress } from '@kubewire/kube-model/testing'
import { describe, expect, it } from 'vitest'
import { simpleIngress } from '../../fixtures/sync-objects.ts'
import { listHostClaims } from './claims.ts'
import {
  aliasPatterns,
  createOverlapTest,
  gatewayHostnamePattern,
  ingressHostPattern,
  matchesHost,
  mayOverlap,
  toServerNameRegex,
} from './name-pattern.ts'

const defaultBackend = { service: { name: 'tea', port: { number: 80 } } }
const withDefault = (one) => ({ ...one, spec: { ...one.spec, defaultBackend } })
const redirect = { 'from-to-www-redirect': ' true ' }

it.each([
  [
    'hosts',
    simpleIngress('a', {}, { host: ['Shop.example', '*.shop.example', ''] }),
    ['rule exact shop.example', 'rule one-label *.shop.example', 'rule unclaimed _'],
  ],
  ['only a default backend', ingress('shop/a', { defaultBackend }), ['rule unclaimed _']],
  ['a default backend of its hosts', withDefault(simpleIngress('a')), ['rule exact a.example.org']],
  ['no spec', {}, []],
  [
    'a canary',
    withDefault(simpleIngress('a', { canary: 'true', 'server-alias': 'b.example', ...redirect })),
    ['canary exact a.example.org', 'canary unclaimed _'],
  ],
  ['canary: "false"', simpleIngress('a', { canary: 'false' }), ['rule exact a.example.org']],
  [
    'redirects',
    simpleIngress('a', redirect, { host: ['www.a.example', 'b.example', '*.c.example'] }),
    [
      'rule exact www.a.example',
      'rule exact b.example',
      'rule one-label *.c.example',
      'redirect exact a.example',
      'redirect exact www.b.example',
    ],
  ],
  [
    'aliases',
    simpleIngress('a', { 'server-alias': 'B.example, .c.example,*.d.example,e.*,~^F$' }, { host: [] }),
    [
      'alias exact b.example',
      'alias exact c.example',
      'alias subdomains *.c.example',
      'alias subdomains *.d.example',
      'alias prefix e.*',
      'alias regex ~^F$',
    ],
  ],
  [
    'TLS names',
    ingress('shop/a', { tls: [{ hosts: ['*.a.example', ''] }, { secretName: 'any' }] }),
    ['tls one-label *.a.example'],
  ],
])('lists the claimed names of an Ingress with %s', (_, one, claims) => {
  expect(listHostClaims(one).map(({ source, match, name }) => `${source} ${match} ${name}`)).toEqual(claims)
})

it('each claim names its field, using the configured annotation prefix', () => {
  const annotations = {
    'example.org/server-alias': 'b.example',
    'example.org/from-to-www-redirect': 'true',
    'server-alias': 'c.example',
  }
  expect(
    listHostClaims(simpleIngress('a', annotations, { tlsSecretName: 'cert' }), 'example.org').map(
      ({ fieldPath }) => fieldPath,
    ),
  ).toEqual([
    'spec.rules[0].host',
    'metadata.annotations["example.org/from-to-www-redirect"]',
    'metadata.annotations["example.org/server-alias"]',
    'spec.tls[0].hosts',
  ])
})

/** Builds a pattern from `rule NAME`, `route NAME` or `alias NAME`. */
function pattern(text) {
  const [kind, name] = text.split(' ')
  return kind === 'rule'
    ? ingressHostPattern(name)
    : kind === 'route'
      ? gatewayHostnamePattern(name)
      : aliasPatterns(name)[0]
}

describe('a pattern', () => {
  it.each([
    ['rule a.example', ['a.example'], ['b.example', 'x.a.example']],
    ['rule *.a.example', ['xy.a.example'], ['a.example', 'x.y.a.example', 'xa.example']],
    ['route *.a.example', ['x.a.example', 'x.y.a.example'], ['a.example', 'xa.example', 'x.a.example.org']],
    ['alias a.*', ['a.example', 'a.example.org'], ['ab.example', 'x.a.example']],
    ['alias ~^[A-C]\\.example$', ['b.example'], ['d.example']],
    ['alias ~(?R)', [], ['a.example']],
    ['route *', ['a.example'], []],
  ])('for %s matches exactly the hosts that it covers', (text, hosts, others) => {
    const one = pattern(text)
    expect([...hosts, ...others].filter((host) => matchesHost(one, host))).toEqual(hosts)
    if (/^(?:one-label|subdomains|prefix)$/.test(one.match))
      expect([...hosts, ...others].filter((host) => new RegExp(toServerNameRegex(one).slice(1)).test(host))).toEqual(
        hosts,
      )
  })

  it('as a server_name regex keeps a regex alias, and captures a wildcard label as $subdomain', () => {
    expect(toServerNameRegex(pattern('alias ~^a$'))).toBe('~^a$')
    expect(new RegExp(toServerNameRegex(pattern('rule *.example')).slice(1)).exec('a-b.example').groups.subdomain).toBe(
      'a-b',
    )
  })

  it.each([
    ['rule a.example', 'route a.example', true],
    ['rule a.example', 'rule b.example', false],
    ['rule *.example', 'rule a.example', true],
    ['rule *.example', 'rule a.b.example', false],
    ['route *.example', 'rule a.b.example', true],
    ['rule *.example', 'alias *.example', true],
    ['rule *.example', 'rule *.example', true],
    ['rule *.example', 'rule *.b.example', false],
    ['rule *.example', 'route *.b.example', false],
    ['route *.example', 'rule *.b.example', true],
    ['route *.a.example', 'route *.b.example', false],
    ['alias a.*', 'rule *.example', true],
    ['alias a.*', 'rule a.example', true],
    ['alias a.*', 'rule b.example', false],
    ['alias ~^a.*\\.test$', 'rule b.test', true],
    ['alias ~^a.*\\.test$', 'rule a.example', false],
    ['alias ~^a.*\\.test$', 'rule *.b.test', true],
    ['alias ~^a.*\\.test$', 'rule *.example', false],
    ['alias ~^a\\.b\\.test$', 'rule *.b.test', true],
    ['alias ~a|\\.test$', 'rule a.example', true],
    ['rule ', 'route *', true],
    ['rule ', 'alias ~.', false],
    ['rule ', 'rule a.example', false],
  ])('%s may overlap %s: %s', (a, b, overlaps) => {
    const [one, other] = [a, b].map(pattern)
    const far = pattern('rule *.unrelated.invalid')
    const isFar = mayOverlap(far, other)
    expect([
      mayOverlap(one, other),
      mayOverlap(other, one),
      createOverlapTest([one])(other),
      createOverlapTest([other])(one),
    ]).toEqual(Array(4).fill(overlaps))
    expect(createOverlapTest([far, pattern('alias ~\\.unrelated\\.invalid$'), one])(other)).toBe(overlaps || isFar)
  })
})
