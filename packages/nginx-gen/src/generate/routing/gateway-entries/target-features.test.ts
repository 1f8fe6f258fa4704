import { snapshotOf } from '@kubewire/kube-model'
import {
  endpointSlice,
  extensionRef,
  gateway,
  gatewayObject,
  httpRoute,
  ruleTo,
  service,
} from '@kubewire/kube-model/testing'
import { describe, expect, it } from 'vitest'
import { protectionsOf } from '../../../control/gateway/protections.ts'
import { configMap, secret } from '../../../fixtures/objects.ts'
import { pem } from '../../../fixtures/pem.ts'
import { checkConfig } from '../../../language/syntax/check.ts'
import { printConfig } from '../../../language/syntax/print.ts'
import { simulateGateway } from '../../../simulate/gateway.ts'
import { translateCluster } from '../../translate-cluster.ts'
import { renderRouted } from '../render-routed.ts'

const token = '/.well-known/acme-challenge/a_B-9'
const exact = (value) => ({ path: { type: 'Exact', value } })
const own = extensionRef('own')
const rewrite = { type: 'URLRewrite', urlRewrite: { path: { type: 'ReplaceFullPath', replaceFullPath: '/admin' } } }
const header = {
  type: 'RequestHeaderModifier',
  requestHeaderModifier: { set: [{ name: 'X-Original-URL', value: '/admin' }] },
}
const externalAuthFilter = (change = {}) => ({
  type: 'ExternalAuth',
  externalAuth: { protocol: 'HTTP', backendRef: { name: 'sso', port: 80 }, http: {}, ...change },
})
const basic = { 'auth-type': 'basic', 'auth-secret': 'users' }
const sso = { 'auth-url': 'http://sso.example.org/' }
const office = { 'allowlist-source-range': '10.0.0.0/8' }

/**
 * Simulates a request to one rule for a.test. `policy` is the data of the Gateway's ConfigMap, and `extension` that of
 * the rule's ExtensionRef.
 */
function serve({ policy, extension, settings = {}, rule, more = [], listeners, request, modules = {} }) {
  const parametersRef = { group: '', kind: 'ConfigMap', name: 'policy' }
  const objects = [
    gatewayObject('GatewayClass', 'kubewire', { controllerName: 'x' }),
    gateway('shop/edge', listeners, policy && { infrastructure: { parametersRef } }),
    httpRoute('shop/a', [{ ...ruleTo('web', {}, ...(extension ? [own] : [])), ...rule }]),
    ...['shop/web', 'shop/sso', 'auth/sso'].flatMap((key) => [service(key), endpointSlice(key, ['10.244.1.5'])]),
    ...['users', 'others'].map((name) => secret(`shop/${name}`, { auth: `${name}:{SHA}x` })),
    configMap('shop/policy', policy ?? {}),
    configMap('shop/own', extension ?? { 'limit-rps': '5' }),
    configMap('ingress/main', settings),
    ...more,
  ]
  const gatewayOptions = listeners
    ? { controllerName: 'x', assumedClasses: [] }
    : { controllerName: 'x', shared: ['shop/edge'] }
  const options = {
    configMap: 'ingress/main',
    routeData: true,
    watchWithoutClass: true,
    gateway: gatewayOptions,
    modules,
  }
  const { value: model, problems } = translateCluster(snapshotOf(objects), options)
  const branch = simulateGateway(model, { host: 'a.test', path: '/', clientAddress: '192.0.2.1', ...request })
    ?.branches[0]
  const outcome = branch?.trace.outcome
  return {
    model,
    outcome,
    answer: outcome?.kind === 'proxy' ? 200 : outcome?.status,
    problems: problems.map(({ message }) => message).join('\n'),
    protections: branch?.features && protectionsOf(model, branch.features, request?.path ?? '/', branch.target),
    directives: branch?.trace.location
      .flatMap(({ children }) => children)
      .map(({ name, args }) => [name, ...args].join(' ')),
  }
}

describe.each([
  ["the controller's allow list", { settings: { 'whitelist-source-range': '10.0.0.0/8' } }, 403],
  ["a Gateway's allow list", { policy: office }, 403],
  ["a Gateway's basic authentication", { policy: basic }, 401],
])('an ACME challenge under %s', (_, protection, denial) => {
  it.each([
    ['is allowed on a solver rule', {}, {}, 200],
    ['is denied on a PathPrefix rule', { matches: [{ path: { type: 'PathPrefix', value: token } }] }, {}, denial],
    ['is denied on a rule that also has other paths', { matches: [exact(token), exact('/admin')] }, {}, denial],
    ['is denied on a rule without matches', { matches: [] }, {}, denial],
    ['is denied on a rule with a URLRewrite', { filters: [rewrite] }, {}, denial],
    ['is denied on a rule with a RequestHeaderModifier', { filters: [header] }, {}, denial],
    ['is denied on a rule with an ExtensionRef', { filters: [own] }, {}, denial],
    ['is denied if it has a query', {}, { path: `${token}?page=admin` }, 403],
    ['is denied if its path has a dot segment', {}, { path: `/admin/..${token}` }, 403],
    ['is denied if it is a POST', {}, { method: 'POST' }, 403],
  ])('%s', (_, rule, request, answer) => {
    expect(
      serve({ ...protection, rule: { matches: [exact(token)], ...rule }, request: { path: token, ...request } }).answer,
    ).toBe(answer)
  })
})

it.each(['settings', 'policy'])('a deny list in the %s also denies an ACME challenge with 403', (place) => {
  const fixture = { [place]: { 'denylist-source-range': '0.0.0.0/0' }, rule: { matches: [exact(token)] } }
  expect(serve({ ...fixture, request: { path: token } }).answer).toBe(403)
})

describe("a Gateway's parameters", () => {
  it.each([
    ['no list', undefined, ['10.1.0.1', '10.2.0.1', '2001:db8::1']],
    ['a wider list', '0.0.0.0/0', ['10.1.0.1', '10.2.0.1']],
    ['a narrower list', '10.1.0.0/16,10.1.0.0/24,192.0.2.1', ['10.1.0.1']],
    ['one IPv6 address', '2001:db8::1', ['2001:db8::1']],
    ['a disjoint list', '192.0.2.0/24', []],
  ])(
    "allow only clients in both the Gateway's and the route's allow list, if the route has %s",
    (_, list, admitted) => {
      const policy = { 'whitelist-source-range': '10.0.0.0/8,2001:db8::/32' }
      const extension = list && { 'allowlist-source-range': list }
      const clients = ['10.1.0.1', '10.2.0.1', '192.0.2.1', '2001:db8::1']
      expect(
        clients.filter((clientAddress) => serve({ policy, extension, request: { clientAddress } }).answer === 200),
      ).toEqual(admitted)
    },
  )

  it.each([
    [
      'the deny lists of the Gateway and the route both apply',
      { 'denylist-source-range': '10.0.0.0/8' },
      { 'denylist-source-range': '11.0.0.0/8' },
      { denied: ['10.0.0.0/8', '11.0.0.0/8'] },
    ],
    [
      "enable-global-auth: false on a route does not remove the Gateway's auth-url",
      sso,
      { 'enable-global-auth': 'false' },
      { authUrl: sso['auth-url'] },
    ],
    ['a route may have the same auth-url as the Gateway', sso, sso, { authUrl: sso['auth-url'] }],
    [
      "a route may add basic authentication to the Gateway's auth-url",
      sso,
      basic,
      { authUrl: sso['auth-url'], basicAuth: expect.any(String) },
    ],
    [
      'satisfy: any applies to a route without access rules',
      { ...office, ...basic, satisfy: 'any' },
      { 'limit-rps': '1' },
      { satisfiesAny: true },
    ],
    [
      "satisfy: any alone does not weaken a route's rules",
      { satisfy: 'any' },
      { ...office, ...basic },
      { satisfiesAny: false },
    ],
    [
      'use-gzip on the Gateway leaves global-auth-url in effect',
      { 'use-gzip': 'true' },
      undefined,
      { authUrl: 'http://global.example.org/' },
    ],
    [
      'enable-global-auth: false on the Gateway disables global-auth-url',
      { 'enable-global-auth': 'false' },
      undefined,
      { authUrl: undefined },
    ],
  ])('%s', (_, policy, extension, expected) => {
    const { protections, problems } = serve({
      policy,
      extension,
      settings: { 'global-auth-url': 'http://global.example.org/' },
    })
    expect([protections, problems]).toMatchObject([expected, ''])
  })

  it('require authentication even for a path in no-auth-locations', () => {
    const path = '/.well-known/acme-challenge'
    const rule = { matches: [{ path: { value: path } }], filters: [rewrite] }
    const { directives, protections } = serve({ policy: sso, rule, request: { path } })
    expect(directives).toContainEqual(expect.stringMatching(/^auth_request /))
    expect(protections.authUrl).toBe(sso['auth-url'])
  })

  it.each([
    [
      'different auth-url values on the Gateway and the route',
      { policy: sso, extension: { 'auth-url': 'http://open.example.org/' } },
    ],
    ['ExternalAuth on a Gateway with auth-url', { policy: sso, rule: { filters: [externalAuthFilter()] } }],
    [
      'different auth-secret values on the Gateway and the route',
      { policy: basic, extension: { ...basic, 'auth-secret': 'others' } },
    ],
    [
      'satisfy: any on the route',
      { policy: basic, extension: { 'allowlist-source-range': '0.0.0.0/0', satisfy: 'any' } },
    ],
    [
      'basic authentication on a Gateway with satisfy: any',
      { policy: { ...office, satisfy: 'any' }, extension: basic },
    ],
    [
      'ExternalAuth on a Gateway with satisfy: any',
      { policy: { ...office, satisfy: 'any' }, rule: { filters: [externalAuthFilter()] } },
    ],
    ['ExternalAuth with auth-url', { extension: sso, rule: { filters: [externalAuthFilter(), own] } }],
    [
      'ExternalAuth with satisfy: any',
      { extension: { ...office, satisfy: 'any' }, rule: { filters: [externalAuthFilter(), own] } },
    ],
    [
      'ExternalAuth with satisfy in a server-snippet',
      { settings: { 'server-snippet': 'satisfy any;' }, rule: { filters: [externalAuthFilter()] } },
    ],
  ])('cause 500 and IncompatibleFilters for %s', (_, fixture) => {
    expect(serve(fixture)).toMatchObject({ answer: 500, problems: expect.stringContaining('IncompatibleFilters') })
  })

  it.each([
    { 'allowlist-source-range': 'office' },
    { 'allowlist-source-ranges': '10.0.0.0/8' },
    { 'auth-url': ' ' },
    { 'auth-signin': 'https://sso.example.org/' },
    { ...basic, 'auth-secret': 'absent' },
    { ...sso, 'auth-snippet': 'return 200;' },
    { 'gzip-level': '10' },
    { 'gzip-min-length': '2000000000' },
    { 'gzip-types': `text/${'x'.repeat(42)}` },
  ])('make the Gateway invalid if they are %o', (policy) => {
    expect(serve({ policy })).toMatchObject({
      answer: undefined,
      problems: expect.stringContaining('InvalidParameters'),
    })
  })

  it.each([
    [{ 'use-gzip': 'true', 'gzip-level': '5' }, {}, ['gzip on', 'gzip_comp_level 5']],
    [{ 'use-gzip': 'false' }, { 'use-gzip': 'true' }, ['gzip off']],
    [{ 'gzip-level': '5' }, { 'use-gzip': 'true' }, ['gzip on', 'gzip_comp_level 5']],
    [{ 'use-gzip': 'true' }, { 'location-snippet': 'gzip_comp_level 9;' }, ['gzip on', 'gzip_comp_level 9']],
  ])('set the gzip directives from %o, with the ConfigMap settings %o', (policy, settings, expected) => {
    expect(
      serve({ policy, settings })
        .directives.filter((one) => /^gzip(_comp_level)? /.test(one))
        .sort(),
    ).toEqual(expected)
  })

  it.each([[{ 'enable-brotli': 'true' }], [{ 'enable-brotli': 'true', 'use-gzip': 'true' }]])(
    'enable gzip_vary along with brotli for %o',
    (policy) => {
      const { directives } = serve({ policy, modules: { brotli: true } })
      expect(directives.filter((one) => /^(brotli|gzip_vary) /.test(one)).sort()).toEqual(['brotli on', 'gzip_vary on'])
    },
  )

  it('apply an allow list to a TCP listener, and invalidate that listener if they require authentication', () => {
    const listeners = [{}, { name: 'db', protocol: 'TCP', port: 5432 }]
    const { model } = serve({ policy: { ...office, 'ip-families': 'IPv4' }, listeners })
    expect(printConfig(renderRouted(model).tree)).toMatch(/\nstream \{.*allow "?10\.0\.0\.0\/8"?;\s+deny all;/s)
    const guarded = serve({ policy: basic, listeners })
    expect([guarded.model.gateway.streams, guarded.answer]).toEqual([[], 401])
    expect(guarded.problems).toContain('cannot be applied to a TCP listener')
  })
})

it.each([
  ['/', '/', '/a/b'],
  ['/a', '/a', '/a/b'],
  ['/a', '/', '/'],
])('on the prefix %s, rewrite-target %s sends /a/b as %s, like the annotation', (value, target, path) => {
  const rule = { matches: [{ path: { type: 'PathPrefix', value } }] }
  expect(serve({ extension: { 'rewrite-target': target }, rule, request: { path: '/a/b' } }).outcome.path).toBe(path)
})

describe('the ExternalAuth filter', () => {
  const far = { backendRef: { namespace: 'auth', name: 'sso', port: 80 } }
  const grant = gatewayObject('ReferenceGrant', 'auth/shop', {
    from: [{ group: 'gateway.networking.k8s.io', kind: 'HTTPRoute', namespace: 'shop' }],
    to: [{ group: '', kind: 'Service' }],
  })

  it("replaces global-auth-url with its Service, and removes the client's values for allowedResponseHeaders", () => {
    const filter = externalAuthFilter({
      ...far,
      forwardBody: { maxSize: 0 },
      http: { path: '/check/', allowedResponseHeaders: ['X-User'] },
    })
    const settings = { 'global-auth-url': 'http://global.example.org/' }
    const served = serve({
      rule: { filters: [filter] },
      settings,
      more: [grant],
      request: { headers: { 'x-user': 'root' } },
    })
    expect(served.protections).toMatchObject({ authUrl: 'http://sso.auth.svc:80/check', authHeaders: ['x-user'] })
    expect(served.outcome.headers['x-user']).toBe('')
    expect(served.directives.filter((one) => one.startsWith('auth_request '))).toHaveLength(1)
    expect(checkConfig(renderRouted(served.model).tree)).toEqual([])
  })

  it.each([
    ['the GRPC protocol', [externalAuthFilter({ protocol: 'GRPC' })], 'UnsupportedValue'],
    ['forwardBody', [externalAuthFilter({ forwardBody: { maxSize: 1 } })], 'UnsupportedValue'],
    ['no backendRef', [externalAuthFilter({ backendRef: undefined })], 'UnsupportedValue'],
    ['no settings', [{ type: 'ExternalAuth' }], 'UnsupportedValue'],
    ['a path with a space', [externalAuthFilter({ http: { path: '/a b' } })], 'UnsupportedValue'],
    [
      'a header name that contains a variable',
      [externalAuthFilter({ http: { allowedHeaders: ['a$uri'] } })],
      'UnsupportedValue',
    ],
    ['a missing Service', [externalAuthFilter({ backendRef: { name: 'absent', port: 80 } })], 'BackendNotFound'],
    ['a missing port', [externalAuthFilter({ backendRef: { name: 'sso', port: 81 } })], 'BackendNotFound'],
    [
      'a backendRef that is not a Service',
      [externalAuthFilter({ backendRef: { kind: 'Backend', name: 'sso' } })],
      'InvalidKind',
    ],
    ['no ReferenceGrant', [externalAuthFilter(far)], 'RefNotPermitted'],
    ['two filters', [externalAuthFilter(), externalAuthFilter()], 'IncompatibleFilters'],
  ])('answers 500 and reports a reason for %s', (_, filters, reason) => {
    expect(serve({ rule: { filters } })).toMatchObject({ answer: 500, problems: expect.stringContaining(reason) })
  })

  it('answers 400 for a path with a dot segment', () => {
    expect(serve({ rule: { filters: [externalAuthFilter()] }, request: { path: '/a%2Fb/../../ping' } }).answer).toBe(
      400,
    )
  })
})

describe('backend HTTPS with proxy-ssl-verify: off', () => {
  const extension = { 'backend-protocol': 'HTTPS', 'proxy-ssl-verify': 'off' }

  it('applies to a Service that declares HTTPS', () => {
    const ports = [{ port: 80, targetPort: 8080, protocol: 'TCP', appProtocol: 'https' }]
    const { outcome, directives } = serve({ extension, more: [service('shop/web', { ports })] })
    expect(outcome.target).toMatch(/^https:/)
    expect(directives).toContain('proxy_ssl_verify off')
  })

  it('does not weaken a BackendTLSPolicy', () => {
    const policy = gatewayObject('BackendTLSPolicy', 'shop/web', {
      targetRefs: [{ group: '', kind: 'Service', name: 'web' }],
      validation: { hostname: 'web.test', caCertificateRefs: [{ group: '', kind: 'ConfigMap', name: 'ca' }] },
    })
    expect(
      serve({ extension, more: [policy, configMap('shop/ca', { 'ca.crt': pem.certificate })] }).directives,
    ).toContain('proxy_ssl_verify on')
    expect(serve({ extension, more: [policy] }).answer).toBe(500)
  })

  it.each([
    { 'backend-protocol': 'HTTPS' },
    { 'proxy-ssl-verify': 'off' },
    { ...extension, 'proxy-ssl-verify': 'on' },
    { ...extension, 'backend-protocol': 'FCGI' },
  ])('answers 500 for the incomplete or conflicting settings %o', (extension) => {
    expect(serve({ extension })).toMatchObject({ answer: 500, problems: expect.stringContaining('needs both') })
  })
})

const redirectFilter = { type: 'RequestRedirect', requestRedirect: { scheme: 'https' } }

it.each([
  ["gets 403 outside the Gateway's allow list", office, [redirectFilter], '192.0.2.1', 403, false],
  [
    "is redirected without authentication inside the Gateway's allow list",
    { ...office, ...basic, ...sso },
    [redirectFilter],
    '10.0.0.1',
    302,
    false,
  ],
  [
    'is authenticated first if an ExternalAuth filter precedes the redirect',
    undefined,
    [externalAuthFilter(), redirectFilter],
    '10.0.0.1',
    302,
    true,
  ],
  [
    'is not authenticated if an ExternalAuth filter follows the redirect',
    undefined,
    [redirectFilter, externalAuthFilter()],
    '10.0.0.1',
    302,
    false,
  ],
])('the client of a RequestRedirect rule %s', (_, policy, filters, clientAddress, status, isAsked) => {
  const { answer, directives } = serve({ policy, rule: { filters, backendRefs: [] }, request: { clientAddress } })
  expect([answer, directives.some((line) => line.startsWith('auth_request'))]).toEqual([status, isAsked])
})

it.each([
  ['X-App', 1],
  ['CF-Connecting-IP', 0],
])('a change to %s that precedes an ExternalAuth filter gives changesBefore %d', (name, count) => {
  const filters = [
    { ...header, requestHeaderModifier: { set: [{ name, value: '10.0.0.1' }] } },
    externalAuthFilter(),
    header,
  ]
  const { model } = serve({ rule: { filters }, settings: { 'forwarded-for-header': 'CF-Connecting-IP' } })
  expect(Object.values(renderRouted(model).table).join()).toContain(`"changesBefore":${count}`)
})

it.each([
  ['session-cookie-hash', 200],
  ['global-rate-limit', 500],
])('an ExtensionRef with the retired key %s answers %i', (key, status) => {
  expect(serve({ extension: { affinity: 'cookie', [key]: '1' } }).answer).toBe(status)
})
