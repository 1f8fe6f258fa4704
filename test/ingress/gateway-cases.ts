// Routes, requests and their answers. gateway.kernel.ts asks a real nginx, gateway.test.ts the simulator.

import { createHash } from 'node:crypto'
import type { ConfigMap, KubeObject, Secret } from '@kubewire/kube-model'
import type { RequestRedirect, RouteFilter, RouteRule, RuleMatch, UrlRewrite } from '@kubewire/kube-model/gateway'
import { extensionRef, gateway, gatewayObject, httpRoute, ruleTo } from '@kubewire/kube-model/testing'
import { serviceAt, site, type Texts } from './sites.ts'

const gatewayClass: KubeObject = gatewayObject('GatewayClass', 'kubewire', {
  controllerName: 'kubewire/ingress-ts',
})

export function configMap(name: string, data: Texts): ConfigMap {
  return { apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace: 'shop', name }, data }
}

export const prefix = (value: string): RuleMatch => ({ path: { value } })
const regex = (value: string): RuleMatch => ({ path: { type: 'RegularExpression', value } })
const newPrefix = (replacePrefixMatch: string): UrlRewrite => ({
  path: { type: 'ReplacePrefixMatch', replacePrefixMatch },
})
const rewrite = (urlRewrite: UrlRewrite): RouteFilter => ({ type: 'URLRewrite', urlRewrite })
const redirect = (path: string, requestRedirect: RequestRedirect): RouteRule => ({
  matches: [prefix(path)],
  filters: [{ type: 'RequestRedirect', requestRedirect }],
})
export const setHeader = (name: string, value: string): RouteFilter => ({
  type: 'RequestHeaderModifier',
  requestHeaderModifier: { set: [{ name, value }] },
})
const hostile = '$host ${uri}"; } \\ #'
export const passwords: Secret = {
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { namespace: 'shop', name: 'users' },
  data: { auth: btoa(`ann:{SHA}${createHash('sha1').update('tea').digest('base64')}`) },
}
const basic = { 'auth-type': 'basic', 'auth-secret': 'users' }

export const gatewayObjects: readonly KubeObject[] = [
  gatewayClass,
  ...serviceAt('one', '10.20.3.4'),
  ...serviceAt('two', '10.20.3.5'),
  ...serviceAt('empty', '').slice(0, 1),
  gateway('shop/edge', [{}, { name: 'isolated', hostname: '*.isolated.test' }], {
    allowedListeners: { namespaces: { from: 'Same' } },
  }),
  gatewayObject('ListenerSet', 'shop/team', {
    parentRef: { name: 'edge' },
    listeners: [{ name: 'team', protocol: 'HTTP', port: 80, hostname: 'team.test' }],
  }),
  httpRoute('shop/team', [ruleTo('two')], { parentRefs: [{ kind: 'ListenerSet', name: 'team' }] }),
  httpRoute('shop/match', [
    ruleTo('one'),
    ruleTo('two', prefix('/v2/')),
    ruleTo('one', { path: { type: 'Exact', value: '/v2/exact' } }),
    ruleTo('two', prefix('/caf%C3%A9')),
    ruleTo('two', regex('/id/[0-9]+')),
    ruleTo('two', regex('(?i)/any.*')),
    ruleTo('one', prefix('/id/7')),
    ruleTo('one', { ...regex('/id/[0-9]+'), method: 'DELETE' }),
    ruleTo('one', { path: { type: 'Exact', value: '/v2' }, method: 'DELETE' }),
    ruleTo('two', { headers: [{ name: 'Version', value: '2' }] }),
    ruleTo('two', { headers: [{ name: 'Color', type: 'RegularExpression', value: 'red|blue' }] }),
    ruleTo('one', { method: 'PUT' }),
    ruleTo('two', { ...prefix('/query'), queryParams: [{ name: 'q', value: 'a b' }] }),
  ]),
  httpRoute('shop/wild', [ruleTo('one', prefix('/long/path')), ruleTo('one')], { hostnames: ['*.wild.test'] }),
  httpRoute('shop/a.wild', [ruleTo('two', prefix('/long'))]),
  httpRoute('shop/a.isolated', [ruleTo('one')], { parentRefs: [{ name: 'edge', sectionName: 'http' }] }),
  httpRoute('shop/rewrite', [
    ruleTo('one', prefix('/strip'), rewrite(newPrefix('/'))),
    ruleTo('one', prefix('/a'), rewrite({ ...newPrefix('/public/'), hostname: 'inner.test' })),
    ruleTo('one', prefix('/full'), rewrite({ path: { type: 'ReplaceFullPath', replaceFullPath: '/$host ?x' } })),
  ]),
  httpRoute('shop/redirect', [
    redirect('/scheme', { scheme: 'https', statusCode: 308 }),
    redirect('/host', { hostname: 'other.test', port: 8080 }),
    redirect('/old', { ...newPrefix('/new'), statusCode: 301 }),
  ]),
  httpRoute('shop/headers', [
    ruleTo(
      'one',
      {},
      {
        type: 'RequestHeaderModifier',
        requestHeaderModifier: {
          set: [
            { name: 'Text', value: hostile },
            { name: 'X-Forwarded-Proto', value: hostile },
          ],
          add: [{ name: 'List', value: 'b' }],
          remove: ['Secret', 'X-Real-IP'],
        },
      },
      {
        type: 'ResponseHeaderModifier',
        responseHeaderModifier: { set: [{ name: 'Text', value: hostile }], remove: ['Content-Type'] },
      },
    ),
  ]),
  httpRoute('shop/cors', [
    ruleTo(
      'one',
      {},
      { type: 'CORS', cors: { allowOrigins: ['https://*.app.test'], allowMethods: ['*'], allowCredentials: true } },
    ),
  ]),
  httpRoute('shop/broken', [
    ruleTo('one'),
    ruleTo('absent', prefix('/absent')),
    ruleTo('empty', prefix('/empty')),
    { matches: [prefix('/none')] },
    {
      matches: [prefix('/zero')],
      backendRefs: [
        { name: 'one', port: 80, weight: 0 },
        { name: 'two', port: 80 },
      ],
    },
    ruleTo('two', prefix('/split'), setHeader('A', 'b\r\nC: d')),
    ruleTo('two', regex('/(')),
    ruleTo('two', prefix('/auth'), { type: 'ExternalAuth' }),
  ]),
  passwords,
  configMap('basic', basic),
  configMap('office', { 'allowlist-source-range': '198.51.100.0/24' }),
  configMap('either', { ...basic, 'allowlist-source-range': '198.51.100.0/24', satisfy: 'any' }),
  configMap('small', { 'proxy-body-size': '1k' }),
  configMap('groups', { 'rewrite-target': '/v1/$2' }),
  configMap('typo', { 'allowlist-source-ranges': '10.0.0.0/8' }),
  configMap('half', { 'auth-secret': 'users' }),
  httpRoute('shop/guard', [
    ruleTo('one'),
    ...['office', 'small', 'typo', 'half', 'absent'].map((name) =>
      ruleTo('one', prefix(`/${name}`), extensionRef(name)),
    ),
    ruleTo('one', prefix('/basic'), extensionRef('basic'), setHeader('Authorization', `Basic ${btoa('ann:tea')}`)),
    ruleTo('one', prefix('/either'), extensionRef('either'), setHeader('A', 'b')),
    ruleTo('one', regex('/api(/|$)(.*)'), extensionRef('groups')),
    ruleTo('one', regex('(?i)/both(/|$)(.*)'), extensionRef('groups'), setHeader('A', 'b')),
  ]),
  site('both', {}, { service: 'one' }),
  httpRoute('shop/both', [ruleTo('two')]),
]

/** `[METHOD ]host/path`; then `backend path`, or a status and a location. An empty header value means absent. */
type GatewayCase = readonly [
  request: string,
  answer: string,
  headers?: { readonly sent?: Texts; readonly upstream?: Texts; readonly response?: Texts },
]

const origin = 'https://a.b.app.test'

export const gatewayCases: readonly GatewayCase[] = [
  ['match.test/v2', 'two /v2'],
  ['match.test/v2/a%2Fb//c?x', 'two /v2/a%2Fb//c?x'],
  ['match.test/v2x', 'one /v2x'],
  ['match.test/V2', 'one /V2'],
  ['match.test/x/..//%762', 'two /x/..//%762'],
  ['match.test/v2/exact', 'one /v2/exact'],
  ['match.test/v2/exact/', 'two /v2/exact/'],
  ['match.test/caf%C3%A9/x', 'two /caf%C3%A9/x'],
  ['match.test/id/7', 'two /id/7'],
  ['DELETE match.test/id/7', 'one /id/7'],
  ['DELETE match.test/v2', 'one /v2'],
  ['match.test/ID/7', 'one /ID/7'],
  ['match.test/id/7x', 'one /id/7x'],
  ['match.test/ANYthing', 'two /ANYthing'],
  ['match.test/', 'two /', { sent: { version: '2' } }],
  ['PUT match.test/', 'one /', { sent: { version: '2' } }],
  ['match.test/', 'two /', { sent: { color: 'blue' } }],
  ['match.test/', 'one /', { sent: { color: 'reddish' } }],
  ['match.test/query?q=a+b&q=c', 'two /query?q=a+b&q=c'],
  ['match.test/query?Q=a+b', 'one /query?Q=a+b'],
  ['x.y.wild.test/', 'one /'],
  ['a.wild.test/long/path', 'two /long/path'],
  ['a.wild.test/other', 'one /other'],
  ['wild.test/', '404'],
  ['a.isolated.test/', '404'],
  ['team.test/', 'two /'],
  ['both.test/', 'one /'],
  ['rewrite.test/strip', 'one /'],
  ['rewrite.test/strip/a%2Fb//c?x=1', 'one /a%2Fb//c?x=1'],
  ['rewrite.test/a/b', 'one /public/b', { upstream: { host: 'inner.test' } }],
  ['rewrite.test/a/%2e%2e/a/b%3F', 'one /public/b%3F'],
  ['rewrite.test/full/x?y', 'one /$host%20%3Fx?y'],
  ['rewrite.test/other', '404'],
  ['redirect.test/scheme/?a', '308 https://redirect.test/scheme/?a'],
  ['redirect.test/host', '302 http://other.test:8080/host'],
  ['redirect.test/old/x', '301 http://redirect.test/new/x'],
  [
    'headers.test/a%2Fb//c',
    'one /a%2Fb//c',
    {
      sent: { list: 'a', secret: 's' },
      upstream: {
        text: hostile,
        'x-forwarded-proto': hostile,
        'x-forwarded-port': '80',
        list: 'a,b',
        secret: '',
        'x-real-ip': '',
      },
      response: { text: hostile, 'content-type': '' },
    },
  ],
  [
    'OPTIONS cors.test/',
    '204',
    {
      sent: { origin, 'access-control-request-method': 'PUT' },
      response: {
        'access-control-allow-origin': origin,
        'access-control-allow-methods': 'PUT',
        'access-control-max-age': '5',
      },
    },
  ],
  [
    'cors.test/',
    'one /',
    { sent: { origin }, response: { 'access-control-allow-credentials': 'true', vary: 'Origin' } },
  ],
  [
    'cors.test/',
    'one /',
    { sent: { origin: `${origin}.other.test` }, response: { 'access-control-allow-origin': '' } },
  ],
  ['broken.test/absent', '500'],
  ['broken.test/empty', '503'],
  ['broken.test/none', '500'],
  ['broken.test/zero', 'two /zero'],
  ['broken.test/split', 'one /split'],
  ['broken.test/auth', '500'],
  ['guard.test/basic', '401'],
  ['guard.test/basic', 'one /basic', { sent: { authorization: `Basic ${btoa('ann:tea')}` } }],
  ['guard.test/either', '401'],
  ['guard.test/office', '403'],
  ['POST guard.test/small', '413', { sent: { 'content-length': '2000' } }],
  ['guard.test/typo', '500'],
  ['guard.test/half', '500'],
  ['guard.test/absent', '500'],
  ['guard.test/api/cups?x', 'one /v1/cups?x'],
  ['guard.test/Both/cups?x', 'one /v1/cups?x', { upstream: { a: 'b' } }],
]

/** The parts of a case's request. */
export function parseCaseRequest(text: string): {
  readonly method: string
  readonly host: string
  readonly path: string
} {
  const [, method = 'GET', host = '', path = ''] = /^(?:(\w+) )?([^/]+)(.*)$/.exec(text) ?? []
  return { method, host, path }
}
