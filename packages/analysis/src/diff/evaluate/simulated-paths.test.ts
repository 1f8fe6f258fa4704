import { describe, expect, it } from 'vitest'
import { controllerSettings, secret } from '../../fixtures/changes.ts'
import { configMap, gateway, ingress, object, route, routeRuleTo, service } from '../../fixtures/objects.ts'
import { pem } from '../../fixtures/pem.ts'
import { toInput } from '../../input/to-input.ts'
import { sampleClientAddresses, sampleClientsAt } from '../classify/compare-host.ts'
import { evaluateClientAccess } from './access-path.ts'
import { createRequestEvaluator } from './entry-points.ts'
import { prepareDiffSides } from './sides.ts'

const edge = (spec) => gateway('edge', { gatewayClassName: 'kubewire', ...spec })
const base = [
  edge(),
  service('tea', {
    ports: [
      { name: 'http', port: 80, targetPort: 8080 },
      { name: 'other', port: 81 },
    ],
  }),
]

/** The answer for the first client that gets in, or else for the first client. */
function observe(objects, { scheme = 'http', ...request } = {}) {
  const [side, other] = prepareDiffSides([toInput([...base, objects].flat()), toInput([])], {}, false)
  const ask = createRequestEvaluator(side, other, { includesServer: () => true, includesAllControllers: false })
  const waysFrom = (clientAddress) =>
    [...ask({ scheme, host: 'shop.test', path: '/', ...request, clientAddress }).values()].flat()
  const answers = sampleClientAddresses(waysFrom('192.0.2.99')).flatMap((address) =>
    sampleClientsAt(address, waysFrom(address)).map((client) => ({
      ...evaluateClientAccess(waysFrom(address), client),
      client,
    })),
  )
  return answers.find(({ outcome }) => outcome === 'admitted') ?? answers[0]
}

const site = (annotations, more, path = '/ Prefix tea') => ingress('x', [path], annotations, more)
const ruled = (rule) => route('x', [{ ...routeRuleTo('tea'), ...rule }])
const filtered = (...filters) => ruled({ filters })
const extended = (data) => [
  filtered({ type: 'ExtensionRef', extensionRef: { group: '', kind: 'ConfigMap', name: 'own' } }),
  configMap('own', data),
]
const redirect = (requestRedirect) => filtered({ type: 'RequestRedirect', requestRedirect })
const secured = {
  tls: [
    { hosts: ['b.test'], secretName: 'b' },
    { secretName: 'c' },
    { hosts: ['a.test', 'shop.test'], secretName: 'tls' },
  ],
}
const https = { name: 'https', protocol: 'HTTPS', port: 443, tls: { certificateRefs: [{ name: 'a' }, { name: 'b' }] } }
const overTls = { scheme: 'https' }
const ca = secret('ca', { 'ca.crt': pem.certificate, 'tls.crt': pem.certificate, 'tls.key': pem.key })
const toTea = 'goes to default/tea:80 as GET /'

describe('the answer', () => {
  const weights = (...pairs) => ruled({ backendRefs: pairs.map(([name, weight]) => ({ name, port: 80, weight })) })

  it.each([
    ['an Ingress', site(), toTea, undefined],
    ['a route', ruled(), toTea, undefined],
    ['a port by its name', site({}, {}, '/ Prefix tea other'), 'goes to default/tea:81 as GET /', undefined],
    ['a port by its targetPort', site({}, {}, '/ Prefix tea 8080'), toTea, undefined],
    ['a port that the Service lacks', site({}, {}, '/ Prefix tea 82'), 'goes to default/tea:82 as GET /', undefined],
    [
      'a named port of a Service that is not in the files',
      site({}, {}, '/ Prefix far http'),
      'goes to default/far as GET /',
      undefined,
    ],
    [
      'weights',
      weights(['tea', 1], ['next', 2], ['tea', 1]),
      `goes to default/next:80 as GET / [50%] or ${toTea} [50%]`,
      undefined,
    ],
    [
      'a share that fails',
      ruled({
        backendRefs: [
          { name: 'a', port: 80, kind: 'Bucket' },
          { name: 'tea', port: 80 },
        ],
      }),
      `answers 500 [50%] or ${toTea} [50%]`,
      undefined,
    ],
    [
      'a status page',
      site({ 'server-snippet': 'location = / { stub_status; }' }, {}, '/a Prefix tea'),
      'is answered by stub_status',
      404,
    ],
    ['no rule', [], 'answers 404', 404],
    ['no path of a route', route('x', [routeRuleTo('tea', { path: { value: '/a' } })]), 'answers 404', 404],
    ['a redirect to a host', site({ 'permanent-redirect': 'https://b.test' }), 'answers 301 to https://b.test/', 301],
    ['a redirect to a path', site({ 'permanent-redirect': 'http://b.test/a' }), 'answers 301 to http://b.test/a', 301],
    ['source ranges, for a client in them', site({ 'allowlist-source-range': '10.0.0.0/8' }), toTea, undefined],
    ['ranges that admit nobody', site({ 'denylist-source-range': '0.0.0.0/0,::/0' }), 'answers 403', 403],
    ['a password, for a client that has it', site({ 'auth-type': 'basic', 'auth-secret': 'users' }), toTea, undefined],
  ])('of %s', (_, objects, text, status) => {
    expect(observe(objects)).toMatchObject({ text, outcome: status === undefined ? 'admitted' : 'not-admitted' })
  })

  it.each([
    ['an Ingress', site({}, secured), '/', 308],
    ['an Ingress, with a final slash', site({}, secured), '/a/b/', 308],
    ['a route', redirect({ scheme: 'https', statusCode: 301 }), '/a', 301],
  ])('of the HTTPS redirect of %s does not depend on the URL', (_, objects, path, status) => {
    expect(observe(objects, { path })).toMatchObject({
      deniedBy: 'HTTPS redirect',
      text: `answers ${status} to the same URL with https`,
    })
  })

  it('of a redirect loop over HTTPS is no HTTPS redirect', () => {
    expect(observe(site({ 'permanent-redirect': 'https://shop.test/' }, secured), overTls).deniedBy).toBeUndefined()
  })

  it('of a port that nothing listens on is that of no rule', () => {
    expect(observe(site(), { port: 8080 })).toMatchObject({ text: 'answers 404', outcome: 'not-admitted' })
  })
})

it.each([
  [site({}, {}, '/a Prefix tea'), { ruleId: 'Ingress default/x /a' }],
  [
    route('x', [routeRuleTo('tea', { path: { value: '/b' } }), routeRuleTo('tea')]),
    { ruleId: 'HTTPRoute default/x spec.rules[1]', isGatewayApiRoute: true },
  ],
])('names the rule that takes the request (%#)', (objects, wanted) => {
  expect(observe(objects, { path: '/a' }).rule ?? {}).toMatchObject(wanted)
})

describe('the implementation decides', () => {
  const other = edge({ gatewayClassName: 'other' })
  const regex = routeRuleTo('tea', { path: { type: 'RegularExpression', value: '/.*' } })
  const vendor = { type: 'ExtensionRef', extensionRef: { group: 'x.test', kind: 'A', name: 'a' } }
  const shares = [
    { name: 'tea', port: 80 },
    { name: 'a', port: 80, kind: 'Bucket' },
  ]

  it.each([
    ['between a regex and a prefix of another class', [other, route('x', [regex, routeRuleTo('tea')])], true],
    ['not for our class', [route('x', [regex, routeRuleTo('tea')])], false],
    ['nor for our class beside another', [route('x', [regex, routeRuleTo('tea')]), gateway('second')], false],
    ['nor for a regex alone', [other, route('x', [regex])], false],
    ['nor between prefixes', [other, route('x', [routeRuleTo('tea'), routeRuleTo('tea')])], false],
    ['nor without any rule', [other, route('x', [routeRuleTo('tea', { method: 'PUT' })])], false],
    ["about a vendor's filter", [other, filtered(vendor)], true],
    ["about a share for a vendor's backend", [other, ruled({ backendRefs: shares })], true],
  ])('%s', (_, objects, isUncertain) => {
    expect(observe(objects).rule?.isImplementationSpecific ?? false).toBe(isUncertain)
  })
})

it('a regex that cannot be simulated leaves the request open', () => {
  const recursive = site({ 'server-snippet': 'location ~ "^/(a(?1)?b)" { deny all; }' })
  expect(observe(recursive).rule.isImplementationSpecific).toBe(true)
})

describe('guards', () => {
  const clients = (verify, name = 'ca') =>
    site({ 'auth-tls-secret': `default/${name}`, 'auth-tls-verify-client': verify }, secured)
  const validating = (mode) => [
    edge({
      listeners: [https],
      tls: {
        frontend: {
          default: { validation: { mode, caCertificateRefs: [{ group: '', kind: 'ConfigMap', name: 'ca' }] } },
        },
      },
    }),
    configMap('ca', { 'ca.crt': pem.certificate }),
    ruled(),
  ]
  const backendTls = (protocol, verify) =>
    site({ 'backend-protocol': protocol, 'proxy-ssl-secret': 'default/ca', 'proxy-ssl-verify': verify }, secured)
  const verified = object('gateway.networking.k8s.io/v1 BackendTLSPolicy', 'tea', {
    targetRefs: [{ group: '', kind: 'Service', name: 'tea' }],
    validation: { hostname: 'tea.test', wellKnownCACertificates: 'System' },
  })
  const secure = edge({ listeners: [https] })
  const [encrypted, checked] = ['TLS to the backend', "verification of the backend's certificate"]

  it.each([
    ['none', site({}, secured), []],
    ['required client certificates', [ca, clients('on')], ['client certificate']],
    ['optional ones', [ca, clients('optional')], []],
    ['those of a CA that is not in the files', clients('on'), ['client certificate']],
    ["a Gateway's client certificates", validating('AllowValidOnly'), ['client certificate']],
    ['its optional ones', validating('AllowInsecureFallback'), []],
    ['unverified TLS to the backend', [ca, backendTls('HTTPS', 'off')], [encrypted]],
    ['verified TLS to the backend', [ca, backendTls('HTTPS', 'on')], [encrypted, checked]],
    ['gRPC over TLS', site({ 'backend-protocol': 'GRPCS' }, secured), [encrypted]],
    ['a BackendTLSPolicy', [secure, verified, ruled()], [encrypted, checked]],
    [
      'one for only one share',
      [secure, verified, ruled({ backendRefs: ['tea', 'next'].map((name) => ({ name, port: 80 })) })],
      [],
    ],
    [
      'one for the only share that is served',
      [
        secure,
        verified,
        ruled({
          backendRefs: [
            { name: 'tea', port: 80 },
            { name: 'a', port: 80, kind: 'Bucket' },
          ],
        }),
      ],
      [encrypted, checked],
    ],
    ['a redirect', site({ 'permanent-redirect': 'https://b.test/' }, secured), []],
    ['ModSecurity', site({ 'enable-modsecurity': 'true' }, secured), ['ModSecurity']],
    ['passthrough', site({ 'ssl-passthrough': 'true' }, secured), ['TLS passthrough']],
    [
      'a snippet',
      site({ 'configuration-snippet': 'add_header A b;' }, secured),
      [expect.stringContaining('configuration-snippet')],
    ],
  ])('%s', (_, objects, guards) => {
    const names = (observe(objects, overTls).guards ?? [])
      .filter(({ permissiveness = 0 }) => permissiveness === 0)
      .map(({ name }) => name)
    expect(names.filter((name) => !['TLS', 'client certificate headers'].includes(name))).toEqual(guards)
  })
})

describe('protections', () => {
  const ranges = { 'allowlist-source-range': '10.0.0.0/8' }

  it.each([
    ['its host', site(ranges), 'shop.test'],
    ['a wildcard', site(ranges, { host: '*.test' }), 'shop.test'],
    ['an alias', site({ ...ranges, 'server-alias': 'b.test' }), 'b.test'],
    ['any host', site(ranges, { host: '' }), 'b.test'],
    [
      'a host that others share',
      [site(ranges), ingress('y', ['/a Prefix tea']), ingress('far/x', ['/b Prefix tea'])],
      'shop.test',
    ],
  ])('are those of the Ingress that serves %s', (_, objects, host) => {
    expect(observe(objects, { host }).client.address).toBe('10.0.0.1')
  })

  it.each([
    ['an Ingress', site({ 'auth-url': 'http://sso.test/' })],
    ['a route', extended({ 'auth-url': 'http://sso.test/' })],
  ])('of %s ask for authentication', (_, objects) => {
    expect(observe(objects).client.credentials).toMatchObject([{ id: 'http://sso.test/' }])
  })

  it.each([
    ['nobody', site(), true],
    ['the Ingress', site({ 'proxy-body-size': '1m' }), false],
    ['the ConfigMap', [site(), controllerSettings({ 'proxy-body-size': '2m' })], false],
  ])('know that %s has set the body limit', (_, objects, hasDefaultBodyLimit) => {
    expect(observe(objects).guards).toMatchObject([{ name: 'body size limit', isImplicit: hasDefaultBodyLimit }])
  })
})

describe('details', () => {
  const moved = ['proxy-request-buffering', 'proxy-redirect', 'service-upstream', 'hsts']
  /** What is set, but for `moved` and the headers that every request gets. */
  const detailsOf = (objects, request) =>
    Object.fromEntries(
      Object.entries(observe(objects, request).details).filter(
        ([name, value]) => value && !moved.includes(name) && !/^request header (?!x-a$)/.test(name),
      ),
    )
  const plain = { protocol: 'HTTP/1.1' }
  const set = { set: [{ name: 'X-A', value: 'b' }] }
  const mirror = { type: 'RequestMirror', requestMirror: { backendRef: { name: 'copy', port: 80 } } }
  const asks = {
    type: 'ExternalAuth',
    externalAuth: { protocol: 'HTTP', backendRef: { name: 'tea', port: 80 }, http: { allowedHeaders: ['X-B'] } },
  }
  const parameters = { infrastructure: { parametersRef: { group: '', kind: 'ConfigMap', name: 'edge' } } }

  it.each([
    ['an Ingress', site(), {}, {}],
    ['a route', ruled(), {}, {}],
    ['gRPC', site({ 'backend-protocol': 'GRPC' }), {}, { protocol: 'HTTP/2' }],
    ['FastCGI', site({ 'backend-protocol': 'FCGI' }), {}, { protocol: 'FastCGI' }],
    ['a timeout of an Ingress', site({ 'proxy-read-timeout': '9' }), {}, { 'proxy.readTimeout': '9' }],
    ['a timeout in an ExtensionRef', extended({ 'proxy-read-timeout': '9' }), {}, { 'proxy.readTimeout': '9' }],
    ['limits, which are protections', site({ 'proxy-body-size': '2m', 'limit-rps': '1' }), {}, {}],
    ['the certificate of an Ingress', site({}, secured), overTls, { 'TLS Secret': 'tls' }],
    ['no certificate over HTTP', site({ 'ssl-redirect': 'false' }, secured), {}, {}],
    ['the certificates of a listener', [edge({ listeners: [https] }), ruled()], overTls, { 'TLS Secret': 'a,b' }],
    ['deadlines', ruled({ timeouts: { request: '9s', backendRequest: '2s' } }), {}, { deadline: '9s,2s' }],
    ['a mirror', filtered(mirror), {}, { mirrors: 'default/copy' }],
    [
      'a request header',
      filtered({ type: 'RequestHeaderModifier', requestHeaderModifier: set }),
      {},
      { 'request header x-a': 'b' },
    ],
    [
      'a response header',
      filtered({ type: 'ResponseHeaderModifier', responseHeaderModifier: set }),
      {},
      { 'response header x-a': 'b' },
    ],
    [
      'compression',
      [edge(parameters), configMap('edge', { 'use-gzip': 'true', 'gzip-level': '7' }), ruled()],
      {},
      { compression: expect.stringMatching(/level=7/i) },
    ],
    [
      'a second Gateway',
      [
        gateway('second', { gatewayClassName: 'kubewire' }),
        route('x', [routeRuleTo('tea')], { parentRefs: [{ name: 'edge' }, { name: 'second' }] }),
      ],
      {},
      { 'also routed, at another address, by': 'Gateway default/second' },
    ],
  ])('of %s', (_, objects, request, details) => {
    expect(detailsOf(objects, request)).toEqual({ ...plain, ...details })
  })

  it.each([
    ['an Ingress', site({}, secured), [undefined, 'off', 'false', undefined]],
    ['a route', [edge({ listeners: [https] }), ruled()], ['off', 'off', 'false', 'off']],
  ])('of %s include the settings that a move to routes compares', (_, objects, values) => {
    const { details } = observe(objects, overTls)
    expect(moved.map((name) => details[name])).toEqual(values)
  })

  it('include the headers that go to an authentication service', () => {
    expect(detailsOf(filtered(asks))).toMatchObject({
      'headers to the authentication service': expect.stringMatching(/x-b/i),
    })
  })

  it('leave out the address of the client', () => {
    expect(Object.values(observe(site()).details).join()).not.toContain('192.0.2.99')
  })

  it.each([[[]], [site({ 'permanent-redirect': 'https://b.test/', 'proxy-read-timeout': '9' })]])(
    'are none where no backend gets the request (%#)',
    (objects) => {
      expect(observe(objects).details).toEqual({})
    },
  )
})
