// Ingresses against Gateway API objects.

import type { AnyObject } from '@kubewire/kube-model'
import type { RouteRule } from '@kubewire/kube-model/gateway'
import { extensionRef, gateway, httpRoute, ingress, ruleTo, service } from '@kubewire/kube-model/testing'
import { describe, expect, it } from 'vitest'
import { diffIngress } from './diff.ts'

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

  it('tells a wider range from a narrower one', () => {
    const to = (range: string) =>
      changes([site({ 'allowlist-source-range': '10.0.0.0/16' })], guarded({ 'allowlist-source-range': range }))
    expect(to('10.0.0.0/8')).toMatchObject([{ verdict: 'lost-protection', after: 'admits 10.1.0.0' }])
    expect(to('10.0.0.0/24')).toMatchObject([{ verdict: 'different' }])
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

  it('says that a route is not compared while the Ingress keeps its host', () => {
    expect(diffIngress([site()], [site(), ...converted({})]).notCompared.join()).toContain('still serves')
  })

  it('follows one host that moves while others stay', () => {
    const stays = site({}, { name: 'other', host: 'other.test' })
    expect(changes([stays, site()], [stays, ...converted(ruleTo('tea'))])).toEqual([])
    expect(changes([stays, site({ 'limit-rps': '1' })], [stays, ...converted(ruleTo('tea'))])).toMatchObject([
      { verdict: 'lost-protection' },
    ])
  })
})
