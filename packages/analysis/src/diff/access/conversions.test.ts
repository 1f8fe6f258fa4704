// Ingresses against Gateway API objects.

import type { AnyObject } from '@kubewire/kube-model'
import type { RouteRule } from '@kubewire/kube-model/gateway'
import { extensionRef, gateway, httpRoute, ingress, ruleTo, service } from '@kubewire/kube-model/testing'
import { describe, expect, it } from 'vitest'
import { pem } from '../../fixtures/pem.ts'
import { toInput } from '../../input/to-input.ts'
import { diffIngress } from '../diff-ingress.ts'
import { prepareDiffSides } from '../evaluate/sides.ts'
import { diffGateways } from '../fields/gateway-effects.ts'

function site(
  annotations: Record<string, string> = {},
  { path = '/', host = 'web.test', name = 'tea', tls = false } = {},
) {
  const paths = [
    {
      path,
      pathType: path.includes('(') ? 'ImplementationSpecific' : 'Prefix',
      backend: { service: { name, port: { name: 'http' } } },
    },
  ]
  const prefixed = Object.entries(annotations).map(([key, value]) => [`nginx.ingress.kubernetes.io/${key}`, value])
  return ingress(
    `shop/${name}`,
    {
      ingressClassName: 'nginx',
      rules: [{ host, http: { paths } }],
      tls: tls ? [{ hosts: [host], secretName: 'tls' }] : [],
    },
    Object.fromEntries(prefixed),
  )
}
const configMap = (name: string, data: object) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { namespace: 'shop', name },
  data,
})
const converted = (...rules: RouteRule[]) => [gateway('shop/edge'), httpRoute('shop/web', rules)]
const guarded = (data: object, match = {}) => [
  ...converted(ruleTo('tea', match, extensionRef('guard'))),
  configMap('guard', data),
]
const changes = (before: AnyObject[], after: AnyObject[]) => diffIngress(before, after).changes

describe('diffIngress with Gateway API', () => {
  it("compares protections under the ConfigMap's ModSecurity, which routes keep", () => {
    const waf = configMap('ingress-nginx-controller', {
      'enable-modsecurity': 'true',
      'modsecurity-snippet': 'SecRuleEngine On',
    })
    const lost = (...before: AnyObject[]) =>
      changes(before, converted(ruleTo('tea')))
        .filter(({ verdict }) => verdict === 'lost-protection')
        .map(({ question }) => question.split(' on ')[0])
    expect(lost(waf, site({ 'auth-url': 'http://sso.test/' }))).toEqual(['external authentication'])
    expect(lost(site({ 'enable-modsecurity': 'true' }))).toEqual(['ModSecurity'])
  })

  it.each([{ 'global-auth-url': 'not a URL' }, { 'location-snippet': 'alias /srv;' }])(
    'does not pass a conversion that %o keeps from being served',
    (data) => {
      const found = changes([site(), configMap('ingress-nginx-controller', data)], converted(ruleTo('tea')))
      expect(found).toContainEqual(
        expect.objectContaining({ after: expect.stringContaining('none of its routes is served') }),
      )
    },
  )

  it.each<[Record<string, string>, string, string]>([
    [{ 'auth-type': 'basic', 'auth-secret': 'users' }, 'basic authentication', "curl -i 'http://web.test/'"],
    [{ 'auth-url': 'http://sso.test/check' }, 'external authentication', 'curl'],
    [{ 'whitelist-source-range': '10.0.0.0/8' }, 'source ranges', '# from 192.0.2.99'],
    [{ 'denylist-source-range': '10.1.2.3' }, 'source ranges', '# from 10.1.2.3'],
    [{ 'limit-rps': '2' }, 'rate limit', 'seq 20 | xargs'],
    [{ 'proxy-body-size': '1m' }, 'body size limit', 'head -c 1048577'],
  ])('misses %o unless an ExtensionRef has it', (annotations, name, curl) => {
    expect(changes([site(annotations)], converted(ruleTo('tea')))[0]).toMatchObject({
      verdict: 'lost-protection',
      question: `${name} on GET http://web.test/`,
      curl: expect.stringContaining(curl),
    })
    expect(changes([site(annotations)], guarded(annotations))).toEqual([])
    expect(changes(guarded(annotations), converted(ruleTo('tea')))[0]?.verdict).toBe('lost-protection')
  })

  it('compares a body limit with the default of an Ingress', () => {
    expect(changes([site()], guarded({ 'proxy-body-size': '1m' }))).toEqual([])
    expect(changes([site()], guarded({ 'proxy-body-size': '2m' }))).toMatchObject([
      { before: 'proxy-body-size 1048576 bytes' },
    ])
  })

  it("loses the controller's ConfigMap only with another implementation", () => {
    const before = [site(), configMap('ingress-nginx-controller', { 'global-auth-url': 'http://sso.test/' })]
    expect(changes(before, converted(ruleTo('tea')))).toEqual([])
    expect(
      changes(before, [...converted(ruleTo('tea')), gateway('shop/edge', [{}], { gatewayClassName: 'other' })])[0]
        ?.question,
    ).toContain('external authentication')
  })

  it('misses the HTTPS redirect and what a snippet denied', () => {
    const edge = gateway('shop/edge', [
      {},
      { name: 'https', protocol: 'HTTPS', port: 443, tls: { certificateRefs: [{ name: 'tls' }] } },
    ])
    expect(changes([site({}, { tls: true })], [...converted(ruleTo('tea')), edge])).toMatchObject([
      { question: 'HTTPS redirect on GET http://web.test/' },
    ])
    expect(
      changes([site({ 'server-snippet': 'location /admin { deny all; }' })], converted(ruleTo('tea'))).map(
        ({ question }) => question,
      ),
    ).toContain('denial on GET http://web.test/admin')
  })

  it('misses client certificates and backend TLS although their Secrets are not in the files', () => {
    const before = site({
      'auth-tls-secret': 'shop/ca',
      'auth-tls-verify-client': 'on',
      'backend-protocol': 'HTTPS',
      'proxy-ssl-secret': 'shop/ca',
      'proxy-ssl-verify': 'on',
    })
    expect(changes([before], converted(ruleTo('tea'))).map(({ question }) => question.split(' on ')[0])).toEqual([
      'client certificate',
      'TLS to the backend',
    ])
  })

  it("leaves a vendor's filter to its implementation", () => {
    const filter = { type: 'ExtensionRef', extensionRef: { group: 'vendor.example', kind: 'Middleware', name: 'auth' } }
    const after = [...converted(ruleTo('tea', {}, filter)), gateway('shop/edge', [{}], { gatewayClassName: 'other' })]
    expect(changes([site()], after).at(-1)?.verdict).toBe('implementation-specific')
  })

  it('shows capture groups that became text', () => {
    const before = [service('shop/tea'), site({ 'rewrite-target': '/$2' }, { path: '/api(/|$)(.*)' })]
    const match = { path: { type: 'RegularExpression', value: '(?i)/api(/|$)(.*)' } }
    const literal = { type: 'URLRewrite', urlRewrite: { path: { type: 'ReplaceFullPath', replaceFullPath: '/$2' } } }
    expect(changes(before, converted(ruleTo('tea', match, literal)))).toMatchObject([
      { before: 'goes to shop/tea:80 as GET /x', after: 'goes to shop/tea:80 as GET /$2' },
    ])
    expect(changes(before, guarded({ 'rewrite-target': '/$2' }, match))).toEqual([])
  })

  it('compares a canary with weights', () => {
    const before = [
      site(),
      site({ canary: 'true', 'canary-weight': '10', 'canary-by-cookie': 'beta' }, { name: 'next' }),
    ]
    const found = changes(
      before,
      converted({
        backendRefs: [
          { name: 'tea', port: 80, weight: 9 },
          { name: 'next', port: 80 },
        ],
      }),
    )
    expect(found.map(({ curl }) => /beta=\w+/.exec(curl ?? '')?.[0])).toEqual(['beta=always', 'beta=never'])
  })

  it('shows that a wildcard covers more labels', () => {
    expect(
      changes(
        [site({}, { host: '*.test' })],
        [gateway('shop/edge'), httpRoute('shop/web', [ruleTo('tea')], { hostnames: ['*.test'] })],
      ),
    ).toMatchObject([{ question: 'GET http://deep.any.test/', before: 'answers 404' }])
  })

  it('says why a route does not attach', () => {
    expect(changes([site()], converted(ruleTo('tea')).slice(1))).toMatchObject([
      { after: 'Gateway shop/edge does not exist; it does not attach' },
      { after: 'answers 404' },
    ])
  })

  it('follows one host that moves while others stay', () => {
    const stays = site({}, { name: 'other', host: 'other.test' })
    expect(changes([stays, site()], [stays, ...converted(ruleTo('tea'))])).toEqual([])
    expect(changes([stays, site({ 'limit-rps': '1' })], [stays, ...converted(ruleTo('tea'))])).toMatchObject([
      { verdict: 'lost-protection' },
    ])
  })
})

describe('a conversion of CORS', () => {
  const origin = 'https://app.test'
  const lists = { allowMethods: ['PUT', 'GET'], allowHeaders: ['x-a'], maxAge: 60 }
  const cors = (annotations, filter) =>
    changes(
      [
        site({
          'enable-cors': 'true',
          'cors-allow-methods': 'GET, PUT',
          'cors-allow-headers': 'X-A',
          'cors-max-age': '60',
          ...annotations,
        }),
      ],
      converted(ruleTo('tea', {}, { type: 'CORS', cors: { ...lists, ...filter } })),
    )

  it('loses a protection if * becomes any origin with credentials', () => {
    expect(cors({}, { allowOrigins: ['*'], allowCredentials: true })).toMatchObject([
      { verdict: 'lost-protection', before: 'origin allowed', after: 'origin allowed with credentials' },
    ])
  })

  it('loses nothing for * without credentials, or for a named origin', () => {
    expect(cors({}, { allowOrigins: ['*'] })).toEqual([])
    expect(cors({ 'cors-allow-origin': origin }, { allowOrigins: [origin], allowCredentials: true })).toEqual([])
  })

  it('loses no protection if * becomes a named origin with credentials', () => {
    const verdicts = cors({}, { allowOrigins: [origin], allowCredentials: true }).map(({ verdict }) => verdict)
    expect(new Set(verdicts)).toEqual(new Set(['different']))
  })

  it('reports a method that the preflight no longer allows', () => {
    expect(cors({}, { allowOrigins: ['*'], allowMethods: ['GET'] })).toMatchObject([
      { before: 'response header access-control-allow-methods: GET, PUT' },
    ])
  })
})

describe('a conversion with an HTTPS redirect', () => {
  const listeners = [{}, { name: 'https', protocol: 'HTTPS', port: 443, tls: { certificateRefs: [{ name: 'tls' }] } }]
  const on = (sectionName, ...rules) =>
    httpRoute(`shop/${sectionName}`, rules, { hostnames: ['web.test'], parentRefs: [{ name: 'edge', sectionName }] })
  const redirect = { filters: [{ type: 'RequestRedirect', requestRedirect: { scheme: 'https', statusCode: 308 } }] }
  const offloaded = ruleTo('tea', { headers: [{ name: 'X-Forwarded-Proto', value: 'https' }] })
  const trust = configMap('ingress-nginx-controller', {
    'use-forwarded-headers': 'true',
    'proxy-real-ip-cidr': '10.9.0.0/16',
  })
  const moved = (...rules) => [gateway('shop/edge', listeners), on('https', ruleTo('tea')), on('http', ...rules)]
  const before = site({}, { tls: true })

  it('reports a loop only if forwarded headers are trusted', () => {
    expect(changes([before], moved(redirect))).toEqual([])
    expect(changes([before, trust], moved(redirect))).toMatchObject([
      { question: expect.stringContaining('via the proxy 10.9.0.1'), after: expect.stringContaining('redirect loop') },
    ])
  })

  it('accepts a match on X-Forwarded-Proto only if forwarded headers are trusted', () => {
    expect(changes([before, trust], moved(offloaded, redirect))).toEqual([])
    expect(changes([before], moved(offloaded, redirect))).toMatchObject([{ verdict: 'lost-protection' }])
  })

  it('reports client certificate headers that a backend no longer gets, or that a client can set', () => {
    const pass = { 'auth-tls-pass-certificate-to-upstream': 'true' }
    const optional = { 'auth-tls-secret': 'shop/ca', 'auth-tls-verify-client': 'optional_no_ca', ...pass }
    const ca = [{ group: '', kind: 'ConfigMap', name: 'ca' }]
    const frontend = { default: { validation: { mode: 'AllowInsecureFallback', caCertificateRefs: ca } } }
    const validating = [...moved(redirect), gateway('shop/edge', listeners, { tls: { frontend } })]
    const old = [site(optional, { tls: true }), configMap('ca', { 'ca.crt': pem.certificate }), configMap('pass', pass)]
    expect(changes(old, moved(redirect))[0]).toMatchObject({
      verdict: 'lost-protection',
      question: 'client certificate headers on GET https://web.test/',
    })
    expect(changes(old, validating)).toMatchObject([{ before: expect.stringContaining('ssl-client-cert') }])
    expect(changes(old, [...validating, on('https', ruleTo('tea', {}, extensionRef('pass')))])).toEqual([])
  })
})

describe('a request that differs', () => {
  const requests = (before, after) => changes(before, after).filter(({ verdict }) => verdict !== undefined)

  it('is shown once, with its rules on both sides and a command', () => {
    expect(changes([site()], converted(ruleTo('milk')))).toEqual([
      {
        subject: 'host web.test',
        verdict: 'different',
        question: 'GET http://web.test/',
        before: 'goes to shop/tea as GET /',
        after: 'goes to shop/milk:80 as GET /',
        curl: "curl -i 'http://web.test/'",
        because: ['Ingress shop/tea /', 'HTTPRoute shop/web spec.rules[0]'],
      },
    ])
  })

  it('has its method, headers and port, quoted for a shell', () => {
    const match = {
      method: 'PUT',
      headers: [
        { name: 'a', value: "it's" },
        { name: 'b', value: 'c' },
      ],
    }
    const after = [...converted(ruleTo('tea', match)), gateway('shop/edge', [{ port: 8080 }])]
    expect(changes([], after)).toMatchObject([
      {
        question: "PUT http://web.test:8080/ with a: it's, b: c",
        curl: "curl -i -X PUT -H 'a: it'\\''s' -H 'b: c' 'http://web.test:8080/'",
        because: ['HTTPRoute shop/web spec.rules[0]'],
      },
    ])
  })

  it('is shown once for redirects that differ only in the URL', () => {
    const away = { type: 'RequestRedirect', requestRedirect: { hostname: 'b.test' } }
    expect(requests(converted(ruleTo('tea')), converted({ filters: [away] }))).toHaveLength(1)
  })

  it('is told as a loss and as a difference if its backend changes too', () => {
    expect(changes([site({ 'enable-modsecurity': 'true' })], converted(ruleTo('milk')))).toMatchObject([
      { verdict: 'lost-protection', before: 'applies', after: 'does not apply' },
      { verdict: 'different' },
    ])
  })

  it('says so if it depends on the implementation', () => {
    const regex = ruleTo('milk', { path: { type: 'RegularExpression', value: '/.*' } })
    const after = [...converted(regex, ruleTo('next')), gateway('shop/edge', [{}], { gatewayClassName: 'other' })]
    expect(requests([site()], after)[0]).toMatchObject({
      verdict: 'implementation-specific',
      question: expect.stringContaining('depends on the implementation'),
    })
  })

  it('is left to the comparison of Ingresses if no route gets it', () => {
    const [stays, edge] = [site({}, { name: 'other', host: 'other.test' }), gateway('shop/edge')]
    const found = changes([stays, edge], [stays, edge, site()])
    expect(found[0]).toMatchObject({ subject: 'host web.test' })
    expect(found.filter(({ verdict }) => verdict !== undefined)).toEqual([])
  })

  it('is found below a wildcard that an Ingress has on both sides', () => {
    const wildcard = [site({}, { host: '*.test' }), gateway('shop/edge')]
    expect(
      requests(wildcard, [...wildcard, httpRoute('shop/web', [ruleTo('tea')], { hostnames: ['*.test'] })]),
    ).toMatchObject([{ question: 'GET http://deep.any.test/' }])
  })
})

describe('fields that no request shows', () => {
  const [a, b] = [
    { name: 'a', hostname: 'a.test' },
    { name: 'b', hostname: 'b.test' },
  ]
  const named = (name) => converted({ ...ruleTo('tea'), name })

  it.each([
    [
      'of a rule',
      named('a'),
      named('b'),
      [{ subject: 'HTTPRoute shop/web', question: 'spec.rules.0.name', before: 'a', after: 'b' }],
    ],
    [
      'of a listener',
      [gateway('shop/edge', [a])],
      [gateway('shop/edge', [b, a])],
      [{ question: 'spec.listeners.b', after: expect.stringContaining('b.test') }],
    ],
    ['but not the order of listeners', [gateway('shop/edge', [a, b])], [gateway('shop/edge', [b, a])], []],
  ])('are compared: %s', (_, before, after, wanted) => {
    expect(changes(before, after)).toMatchObject(wanted)
  })
})

describe('a diff', () => {
  const stays = [ingress('shop/other', { ingressClassName: 'nginx' })]
  const routed = converted(ruleTo('tea'))
  const compare = (before, after) => diffGateways(prepareDiffSides([toInput(before), toInput(after)], {}))

  it('without Gateway API objects is left to the other comparisons', () => {
    expect(compare([site()], [])).toBeUndefined()
  })

  it.each([
    ['of routes', routed, routed, false, []],
    ['of routes beside an Ingress', [...stays, ...routed], [...stays, ...routed], false, []],
    ['that converts', [site()], routed, true, ['host web.test']],
    ['that converts no host', stays, [gateway('shop/edge')], true, []],
    ['that moves one host', [...stays, site()], [...stays, ...routed], false, ['host web.test']],
  ])('%s states its limits only if something passes to a route', (_, before, after, isConversion, moved) => {
    const result = compare(before, after)
    expect([result.isMigration, [...result.movedHostSubjects]]).toEqual([isConversion, moved])
    expect(result.notCompared).toHaveLength(isConversion || moved.length > 0 ? 2 : 0)
  })

  it('tells lost protections, then what is not served, then requests, then fields', () => {
    const after = [...converted(ruleTo('milk')), httpRoute('shop/lost', [{}], { parentRefs: [{ name: 'gone' }] })]
    expect([...new Set(changes(guarded({ 'limit-rps': '1' }), after).map(({ subject }) => subject))]).toEqual([
      'lost protections',
      'HTTPRoute shop/lost',
      'host web.test',
      'HTTPRoute shop/web',
    ])
  })
})

describe('settings whose default differs on a route', () => {
  const settings = (data) => configMap('ingress-nginx-controller', data)
  const plainRoute = converted(ruleTo('tea'))
  const buffered = { 'proxy-request-buffering': 'on' }
  const streamed = { 'proxy-request-buffering': 'off' }
  const meshed = { 'service-upstream': 'true' }
  const headless = service('shop/tea', { clusterIP: 'None' })

  it.each([
    [buffered, 'proxy-request-buffering: on'],
    [meshed, 'service-upstream: true'],
    [
      { 'proxy-redirect-from': 'http://a/', 'proxy-redirect-to': 'https://b/' },
      'proxy-redirect: http://a/ to https://b/',
    ],
  ])('reports %j, as an annotation or ConfigMap key, unless an ExtensionRef has it', (data, text) => {
    const services = [[], [service('shop/tea')]]
    for (const before of [[site(data)], ...services.map((one) => [site(), settings(data), ...one])]) {
      expect(changes(before, plainRoute)).toMatchObject([{ before: text }])
      expect(changes(before, guarded(data))).toEqual([])
    }
  })

  it.each([
    ['an Ingress that streams', [site(streamed), settings(buffered)]],
    ['a ConfigMap that streams', [site(), settings(streamed)]],
    ['service-upstream to a headless Service', [site(meshed), headless]],
    ['an Ingress that opts out of service-upstream', [site({ 'service-upstream': 'false' }), settings(meshed)]],
    ['proxy-redirect-to alone', [site({ 'proxy-redirect-to': 'https://b/' })]],
    [
      'HSTS and redirect keys on a host without TLS',
      [site(), settings({ 'hsts-preload': 'true', 'ssl-redirect': 'true' })],
    ],
  ])('reports no change for %s', (_, before) => {
    expect(changes(before, plainRoute)).toEqual([])
  })

  it('reports that a body limit makes the route of a streaming Ingress buffer', () => {
    expect(changes([site(streamed)], guarded({ 'proxy-body-size': '1m' }))).toMatchObject([
      { after: 'proxy-request-buffering: on' },
    ])
  })

  it('reports a configured HSTS header unless a filter sets it', () => {
    const edge = gateway('shop/edge', [
      {},
      { name: 'https', protocol: 'HTTPS', port: 443, tls: { certificateRefs: [{ name: 'tls' }] } },
    ])
    const before = (data) => [site({ 'ssl-redirect': 'false' }, { tls: true }), settings(data)]
    const set = [{ name: 'Strict-Transport-Security', value: 'max-age=60;includeSubdomains' }]
    const restored = converted(ruleTo('tea', {}, { type: 'ResponseHeaderModifier', responseHeaderModifier: { set } }))
    expect(changes(before({ 'hsts-max-age': '60' }), [...plainRoute, edge])).toMatchObject([{ after: 'hsts: off' }])
    expect(changes(before({ 'hsts-max-age': '60' }), [...restored, edge])).toEqual([])
    expect(changes(before({ hsts: 'false' }), [...plainRoute, edge])).toEqual([])
  })
})
