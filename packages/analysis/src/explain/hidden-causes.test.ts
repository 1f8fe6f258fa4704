// Error pages, missing Pods, snippets and further entry points must not hide what decides a connection.

import { describe, expect, it } from 'vitest'
import { controllerSettings, secret } from '../fixtures/changes.ts'
import { app, configMap, deployment, gateway, ingress, route, routeRuleTo, service } from '../fixtures/objects.ts'
import { pem } from '../fixtures/pem.ts'
import { diff } from '../index.ts'
import { routedServices } from './current-rules.ts'
import { explain, explainVerdict } from './explain.ts'

const question = { from: '203.0.113.9', to: 'http://shop.test/' }
const allowList = { 'whitelist-source-range': '10.0.0.0/8' }
const site = (annotations = {}, path = '/') => ingress('shop/web', [`${path} Prefix web`], annotations)
const routed = (rule = {}) => [
  gateway('shop/edge', { gatewayClassName: 'kubewire' }),
  route('shop/web', [{ ...routeRuleTo('web'), ...rule }]),
]

it.each([
  ['a workload without replicas', [service('shop/web'), deployment('shop/web', { spec: { replicas: 0 } })], {}],
  ['a missing Service', [], {}],
  ['an allow list', app('shop/web'), allowList],
  [
    'a password',
    [...app('shop/web'), secret('shop/users', { auth: 'a:{PLAIN}b' })],
    { 'auth-type': 'basic', 'auth-secret': 'users' },
  ],
  ['a path without a rule', app('shop/web'), {}, '/other'],
])('gives the same cause and fix with error pages for %s', async (_, objects, annotations, path = '/') => {
  const codes = { 'custom-http-errors': '401,403,404,503' }
  const resultWith = async (settings, more) => {
    const { verdict, cause, fix } = await explain(
      [...objects, controllerSettings(settings), site({ ...annotations, ...more }, path)],
      question,
      { reviewed: ['custom-http-errors'] },
    )
    return { verdict, cause, fix }
  }
  const plain = await resultWith({}, {})
  expect([await resultWith(codes, {}), await resultWith({}, codes)]).toEqual([plain, plain])
})

describe.each([
  ['an Ingress', [site(allowList)]],
  [
    'a route',
    [
      configMap('shop/staff', allowList),
      ...routed({ filters: [{ type: 'ExtensionRef', extensionRef: { group: '', kind: 'ConfigMap', name: 'staff' } }] }),
    ],
  ],
])('the allow list of %s whose Pods are not in the files', (_, rules) => {
  it.each([
    ['203.0.113.9', 'fails', []],
    ['10.0.0.9', 'unknown', ['svc/shop/web']],
  ])('gives %s the verdict %s', async (from, verdict, backends) => {
    const diagnosis = await explainVerdict([service('shop/web'), ...rules], { ...question, from })
    expect([diagnosis.verdict, [...new Set(routedServices(diagnosis))]]).toEqual([verdict, backends])
  })
})

describe.each([
  ['an Ingress', [site()]],
  ['a route', routed()],
])('a snippet before %s', (_, rules) => {
  const withSnippet = (text) => [...app('shop/web'), ...rules, controllerSettings({ 'server-snippet': text })]

  it.each([
    ['if (-f /down) { return 503; }', 'unknown', 'if (-f /down)', false],
    ['return 403;', 'fails', '403', false],
    ['return 404;', 'fails', '404', false],
    ['expires 1h;', 'reaches', 'web', true],
  ])('%s gives %s', async (text, verdict, summary, isRouted) => {
    const diagnosis = await explainVerdict(withSnippet(text), question)
    expect(diagnosis).toMatchObject({ verdict, summary: expect.stringContaining(summary) })
    expect(routedServices(diagnosis).length > 0).toBe(isRouted)
  })

  it('does not fail diff while it is unchanged', () => {
    const objects = withSnippet('include acl.conf;')
    expect(diff(objects, [...objects, ...app('shop/other')])).toMatchObject({
      exposed: [],
      cut: [],
      lostProtections: [],
      hasUncomparedChanges: false,
    })
  })
})

it('fails a denied client although Lua runs after the allow list', async () => {
  const settings = controllerSettings({ 'location-snippet': 'access_by_lua_file a.lua;' })
  expect(await explain([...app('shop/web'), site(allowList), settings], question)).toMatchObject({ verdict: 'fails' })
})

it.each([
  ['/open', 'reaches'],
  ['/other', 'fails'],
])('with an auth-snippet that exempts /open, a request for %s without credentials %s', async (path, verdict) => {
  const settings = controllerSettings({
    'global-auth-url': 'http://auth.test/',
    'global-auth-snippet': 'if ($request_uri = /open) { return 200; }',
  })
  const diagnosis = await explain([...app('shop/web'), site(), settings], {
    to: `http://shop.test${path}`,
    credentials: ['none'],
  })
  expect(diagnosis.verdict).toBe(verdict)
})

it.each([
  ['https', 'reaches'],
  ['http', 'fails'],
])('with auth-tls-match-cn, a request over %s with all credentials %s', async (scheme, verdict) => {
  const rule = site({ 'auth-tls-secret': 'shop/ca', 'auth-tls-match-cn': 'CN=a', 'force-ssl-redirect': 'true' })
  const objects = [...app('shop/web'), rule, secret('shop/ca', { 'ca.crt': pem.certificate })]
  expect(await explain(objects, { to: `${scheme}://shop.test/`, credentials: ['all'] })).toMatchObject({ verdict })
})

const ca = secret('shop/ca', { 'ca.crt': pem.certificate })
const withFilter = routed({
  filters: [{ type: 'ExtensionRef', extensionRef: { group: '', kind: 'ConfigMap', name: 'own' } }],
})
const ownRange = (range) => [
  controllerSettings(allowList),
  configMap('shop/own', { 'whitelist-source-range': range }),
  ...withFilter,
]
const secure = { to: 'https://shop.test/', credentials: ['all'] }
it.each([
  ["a route's own allow list with the client", ownRange('203.0.113.0/24'), {}, 'reaches'],
  ["a route's own allow list without the client", ownRange('192.0.2.0/24'), {}, 'fails'],
  [
    'a preflight behind a client certificate',
    [ca, site({ 'auth-tls-secret': 'shop/ca', 'enable-cors': 'true' })],
    { ...secure, method: 'OPTIONS' },
    'fails',
  ],
  [
    'a GET behind a client certificate',
    [ca, site({ 'auth-tls-secret': 'shop/ca', 'enable-cors': 'true' })],
    secure,
    'reaches',
  ],
  ['an unknown host and an include', [controllerSettings({ 'http-snippet': 'include sites.conf;' })], {}, 'unknown'],
  ['an unknown host and a harmless snippet', [controllerSettings({ 'http-snippet': 'expires 1h;' })], {}, 'fails'],
])('decides a request with %s', async (_, objects, more, verdict) => {
  expect(await explain([...app('shop/web'), ...objects], { ...question, ...more }, { isComplete: true })).toMatchObject(
    { verdict },
  )
})

it('names no backend if a snippet proxies elsewhere', async () => {
  const settings = controllerSettings({ 'location-snippet': 'if ($uri) { proxy_pass http://192.0.2.1; }' })
  expect(routedServices(await explainVerdict([...app('shop/web'), site(), settings], question))).toEqual([])
})

const restricted = { type: 'LoadBalancer', loadBalancerSourceRanges: ['10.0.0.0/8'] }
const externalIPs = ['203.0.113.30']
it.each([
  [{ externalIPs }, 'reaches'],
  [{ ...restricted, externalIPs }, 'reaches'],
  [restricted, 'fails'],
  [{ clusterIP: 'None', externalIPs }, 'fails'],
  [{}, 'fails'],
])('from outside, a Service with %j gives %s', async (spec, verdict) => {
  const objects = [deployment('shop/web'), service('shop/web', spec)]
  expect(await explain(objects, { ...question, to: 'svc/shop/web:80' })).toMatchObject({ verdict })
})
