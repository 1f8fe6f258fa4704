import { type Ingress, type KubeObject, snapshotOf } from '@kubewire/kube-model'
import { describe, expect, it } from 'vitest'
import { settingsConfigMap, snippetSettings } from '../../fixtures/sync-objects.ts'
import { translateCluster } from '../../generate/translate-cluster.ts'
import type { ControllerOptions } from '../../read/flags/controller-options.ts'
import { admitIngress } from './admit-ingress.ts'
import { predictSnippetFaults } from './snippet-faults.ts'

interface Given {
  readonly name?: string
  readonly host?: string
  readonly path?: string
  readonly pathType?: string
  readonly annotations?: { readonly [name: string]: string }
  readonly uid?: string
  readonly spec?: object
}

function ingress(given: Given = {}): Ingress {
  const { name = 'new', host = 'a.example.org', path = '/', pathType = 'Prefix', annotations = {} } = given
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'Ingress',
    metadata: { name, namespace: 'shop', uid: given.uid ?? '6f2a5a8e-0000-4000-8000-000000000001', annotations },
    spec: given.spec ?? { rules: [{ host, http: { paths: [{ path, pathType, backend }] } }] },
  } as Ingress
}

const backend = { service: { name: 'tea', port: { number: 80 } } }

const prefix = 'nginx.ingress.kubernetes.io'
const snippet = { [`${prefix}/server-snippet`]: 'return 200;' }
const canary = { [`${prefix}/canary`]: 'true' }

function answer(one: Ingress, others: readonly KubeObject[] = [], options: Partial<ControllerOptions> = {}): string {
  const admission = admitIngress(snapshotOf(others), one, { watchWithoutClass: true, ...options })
  return admission.isAllowed ? 'allowed' : admission.message
}

describe('the admission webhook', () => {
  const taken = ingress({ name: 'old', path: '/a' })
  const rows: readonly (readonly [fact: string, found: () => string, wanted: RegExp])[] = [
    ['allows an ordinary Ingress', () => answer(ingress()), /^allowed$/],
    [
      'allows an Ingress of another class without checking its snippet',
      () => answer(ingress({ annotations: snippet }), [], { watchWithoutClass: false }),
      /^allowed$/,
    ],
    ['rejects a regex in a Prefix path', () => answer(ingress({ path: '/[a-z]' })), /path/],
    [
      'allows a regex in an ImplementationSpecific path',
      () => answer(ingress({ path: '/[a-z]', pathType: 'ImplementationSpecific' })),
      /^allowed$/,
    ],
    [
      'rejects a host and path that another Ingress has',
      () => answer(ingress({ path: '/a' }), [taken]),
      /already defined in ingress shop\/old/,
    ],
    [
      'rejects the Prefix path /a/ if another Ingress has the Prefix path /a',
      () => answer(ingress({ path: '/a/' }), [taken]),
      /already defined in ingress shop\/old/,
    ],
    [
      'allows the Exact path /a if another Ingress has the Prefix path /a',
      () => answer(ingress({ path: '/a', pathType: 'Exact' }), [taken]),
      /^allowed$/,
    ],
    [
      'rejects the Prefix path /a if another Ingress has the Exact path /a',
      () => answer(ingress({ path: '/a' }), [ingress({ name: 'old', path: '/a', pathType: 'Exact' })]),
      /already defined in ingress shop\/old/,
    ],
    [
      'rejects / without a host if another Ingress has a catch-all default backend',
      () => answer(ingress({ host: '' }), [ingress({ name: 'all', spec: { defaultBackend: backend } })]),
      /host "_" and path "\/" is already defined in ingress shop\/all/,
    ],
    [
      'allows an invalid allow list, which denies only its own locations',
      () => answer(ingress({ annotations: { [`${prefix}/allowlist-source-range`]: 'bad' } })),
      /^allowed$/,
    ],
    [
      'allows a duplicate path with canary: "false", as ingress-nginx does',
      () => answer(ingress({ path: '/a', annotations: { 'nginx.ingress.kubernetes.io/canary': 'false' } }), [taken]),
      /^allowed$/,
    ],
    [
      'allows a canary on the path of its main Ingress',
      () => answer(ingress({ path: '/a', annotations: canary }), [taken]),
      /^allowed$/,
    ],
    [
      'rejects a second canary on the same path',
      () =>
        answer(ingress({ path: '/a', annotations: canary }), [
          { ...taken, metadata: { ...taken.metadata, annotations: canary } },
        ]),
      /already defined/,
    ],
    [
      'allows an update that keeps its own path',
      () => answer(ingress({ name: 'old', path: '/a' }), [taken]),
      /^allowed$/,
    ],
    ['rejects a snippet while snippets are disabled', () => answer(ingress({ annotations: snippet })), /snippet/i],
    ['rejects a uid that is not a UUID', () => answer(ingress({ uid: '../x' })), /uid/],
    [
      'rejects the path /etc/passwd as a protected file',
      () => answer(ingress({ path: '/etc/passwd' })),
      /protected file/,
    ],
    [
      'rejects the standard annotation prefix when a custom one is configured',
      () => answer(ingress({ annotations: canary }), [], { annotationsPrefix: 'x.example' }),
      /prefix/,
    ],
    [
      'rejects spec.defaultBackend with --disable-catch-all',
      () => answer(ingress({ spec: { defaultBackend: {} } }), [], { disableCatchAll: true }),
      /catch-all/,
    ],
  ]
  it.each(rows)('%s', (_, found, wanted) => {
    expect(found()).toMatch(wanted)
  })
})

describe('the response of the admission webhook', () => {
  const rewrite = { [`${prefix}/rewrite-target`]: '/x' }
  const warnings = (one: Ingress, others: readonly KubeObject[] = []): readonly string[] =>
    admitIngress(snapshotOf(others), one, { watchWithoutClass: true, configMap: 'shop/settings' }).warnings.filter(
      (text) => !text.includes('the Service does not exist'),
    )
  const lenient = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'settings', namespace: 'shop' },
    data: { 'strict-validate-path-type': 'false' },
  } as KubeObject

  it('has no warning for an ordinary Ingress', () => {
    expect(warnings(ingress())).toEqual([])
  })

  it('warns about a regex in a Prefix path when strict-validate-path-type is off', () => {
    expect(warnings(ingress({ path: '/[a-z]' }), [lenient]).join()).toMatch(
      /pathType Prefix \(strict-validate-path-type/,
    )
  })

  it('warns that an Exact path becomes a regex through the rewrite-target of another Ingress', () => {
    const other = ingress({ name: 'old', path: '/a', annotations: rewrite })
    expect(warnings(ingress({ path: '/b', pathType: 'Exact' }), [other])).toEqual([
      'host a.example.org: its paths are regexes, so Exact /b matches every path that begins with it, ignoring case',
    ])
  })

  it('warns that a rewrite-target turns the paths of another Ingress into regexes', () => {
    const other = ingress({ name: 'old', path: '/a' })
    expect(warnings(ingress({ path: '/b', annotations: rewrite }), [other])).toEqual([
      'host a.example.org: rewrite-target or use-regex makes regexes of all its paths, also those of shop/old',
    ])
  })

  it('warns about the obsolete annotation enable-influxdb', () => {
    expect(warnings(ingress({ annotations: { [`${prefix}/enable-influxdb`]: 'true' } })).join()).toMatch(/influxdb/)
  })

  it('reports the size of the checked configuration', () => {
    expect(admitIngress(snapshotOf([]), ingress(), { watchWithoutClass: true }).configBytes).toBeGreaterThan(5000)
  })
})

describe('conflicting paths', () => {
  function site(name, services, annotations = {}) {
    const paths = Object.entries(services).map(([path, to]) => ({
      path,
      pathType: 'Prefix',
      backend: { service: { name: to, port: { number: 80 } } },
    }))
    return ingress({ name, annotations, spec: { rules: [{ host: 'a.example.org', http: { paths } }] } })
  }
  const weighted = (weight) => ({ ...canary, [`${prefix}/canary-weight`]: weight })
  const main = site('main', { '/': 'store', '/api': 'api' })
  const storeCanary = site('store', { '/': 'store-next', '/api': 'api' }, weighted('50'))
  const rival = (annotations) => site('rival', { '/': 'store-other', '/api': 'api' }, annotations)
  const copy = (annotations, more = {}) => site('copy', { '/': 'other', ...more }, annotations)
  const otherClass = { 'kubernetes.io/ingress.class': 'traefik' }
  const stored = copy({})

  it.each([
    ['a second canary that changes another path', site('api', { '/': 'store', '/api': 'api-next' }, canary), []],
    ['a new weight for a canary that already conflicts', rival(weighted('0')), [rival(weighted('50'))]],
    ['a new annotation on an Ingress that already conflicts', copy({ note: 'new' }), [stored]],
    ['an update that removes one of two conflicts', copy({}), [copy({}, { '/api': 'other' })]],
  ])('allows %s', (_, one, others) => {
    expect(answer(one, [main, storeCanary, ...others])).toBe('allowed')
  })

  it.each([
    ['a second canary that changes the same path', rival(canary), [], '"/" is already defined in ingress shop/store'],
    ['an update that adds a second conflict', copy({}, { '/api': 'other' }), [stored], '"/api" is already defined'],
    ['an update from another class', copy({}), [copy(otherClass)], '"/" is already defined in ingress shop/main'],
    ['a canary that becomes an ordinary Ingress', rival({}), [rival(canary)], 'in ingress shop/main'],
    ['an Ingress of the snapshot itself', stored, [stored], 'in ingress shop/main'],
  ])('rejects %s', (_, one, others, message) => {
    expect(answer(one, [main, storeCanary, ...others])).toContain(message)
  })
})

it.each([
  ['/.well-known/acme-challenge/token', 0],
  ['/page', 1],
])('gives the Exact path %s on a host with regex paths %i warnings', (path, count) => {
  const site = ingress({ name: 'site', annotations: { [`${prefix}/use-regex`]: 'true' } })
  const { warnings } = admitIngress(snapshotOf([site]), ingress({ path, pathType: 'Exact' }), {
    watchWithoutClass: true,
  })
  expect(warnings.filter((warning) => warning.includes('regexes'))).toHaveLength(count)
})

describe.each(['', 'include /etc/maps.conf;'])('with the http-snippet %j', (httpSnippet) => {
  const settings = settingsConfigMap({ ...snippetSettings, 'http-snippet': httpSnippet })
  const options = { watchWithoutClass: true, configMap: 'shop/settings' }

  it.each([
    ['if ($arg_a) { allow 10.0.0.0/8; }', false],
    ['if ($arg_a) { deny all; }', false],
    ['if ($arg_a) { auth_basic off; }', false],
    ['if ($arg_a) { auth_request /check; }', false],
    ['location /a { if ($arg_a) { deny all; } }', false],
    ['if ($arg_a) { return 403; }', true],
    ['if ($arg_a = deny) { set $a deny; } deny all;', true],
    ['location /a { limit_except GET { deny all; } }', true],
    ['# if ($arg_a) { deny all; }', true],
  ])('the webhook and predictSnippetFaults both accept the snippet %j: %s', (text, isValid) => {
    for (const name of ['server-snippet', 'configuration-snippet']) {
      const one = ingress({ annotations: { [`${prefix}/${name}`]: text } })
      const snapshot = snapshotOf([settings, one])
      const faults = predictSnippetFaults(snapshot, translateCluster(snapshot, options))
      expect([answer(one, [settings], options) === 'allowed', faults.length === 0], name).toEqual([isValid, isValid])
    }
  })
})
