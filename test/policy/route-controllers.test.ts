// A route has the settings of the controller that serves its Gateway, in every tool.

import { diff, explain, explainIngress, lint } from '@kubewire/analysis'
import { assertThat, loadCluster } from '@kubewire/testing'
import { describe, expect, it } from 'vitest'
import {
  application,
  configMap,
  controller,
  ingressClass,
  ingressWith,
  routeWith,
  secondArgs,
} from './closed/objects.ts'
import { object } from './referee-cluster.ts'

const office = { 'whitelist-source-range': '10.0.0.0/8' }
const login = { 'global-auth-url': 'https://login.example.org/check' }
const first = (settings, args = []) => [ingressClass('nginx'), ...controller('ingress-nginx', { args, settings })]
const second = (settings, args = []) => controller('ingress-ts', { args: [...secondArgs, ...args], settings })
const web = application('web')
const [ingress, route] = [[ingressWith('web', {})], routeWith('web', {})]
const stranger = { from: '203.0.113.9', to: 'http://web.test/' }
const verdictOf = async (objects, options = {}, question = stranger) =>
  (await explain([...web, ...objects], question, options)).verdict
const lostBetween = (before, after) => diff(before.flat(), after.flat()).lostProtections.length

describe('beside ingress-nginx', () => {
  it.each([
    ['only ingress-nginx', office, {}, 'fails', 'reaches'],
    ['only ingress-ts', {}, office, 'reaches', 'fails'],
  ])('applies an allow list that %s has to its own objects', async (_, old, next, ofIngress, ofRoute) => {
    expect(await verdictOf([...first(old), ...second(next), ...ingress])).toBe(ofIngress)
    expect(await verdictOf([...first(old), ...second(next), ...route])).toBe(ofRoute)
  })

  it.each([office, login])('reports %j as lost if the host moves to a route', (settings) => {
    const both = [first(settings), second({}), web].flat()
    expect(lostBetween([both, ingress], [both, route])).toBeGreaterThan(0)
    expect(lostBetween([first(settings), web, ingress], [second({}), web, route])).toBeGreaterThan(0)
  })

  it('reports no loss if ingress-ts has the list too, or if only routes are given', () => {
    const both = [first(office), second(office), web].flat()
    expect(lostBetween([both, ingress], [both, route])).toBe(0)
    expect(lostBetween([first(office), web, ingress], [route])).toBe(0)
  })

  it('requires only the login of the controller that serves the route', async () => {
    const check = (...controllers) => assertThat(loadCluster([controllers, web, route])).toRequireLogin(stranger.to)
    await check(first({}), second(login))
    await expect(async () => check(first(login), second({}))).rejects.toThrow()
  })

  it('leaves toServe undecided only if the two controllers respond differently', () => {
    const on = (settings) => assertThat(loadCluster([first(settings), second({}), web, route]))
    on({}).toServe(stranger.to, 'svc/shop/web')
    expect(() => on(office).toServe(stranger.to, '403')).toThrow(/another controller/)
  })

  it('traces a request with the settings of ingress-ts', () => {
    const { trace } = explainIngress([first(office), second({}), web, route].flat(), { url: stranger.to })
    expect(trace.outcome.kind).toBe('proxy')
  })

  it('warns of a sign-in loop only in the controller that serves the route', () => {
    const loop = { ...login, 'global-auth-signin': 'http://web.test/start' }
    const count = (...parts) => lint([...parts, web, route].flat(), { only: ['auth-signin-loop'] }).findings.length
    expect([count(first(loop), second({})), count(first({}), second(loop))]).toEqual([0, 1])
  })
})

it.each([
  ['kubewire/ingress-ts', 'fails'],
  ['example.org/next', 'reaches'],
])('gives a Gateway of %s to that one of two installations of ingress-ts', async (controllerName, verdict) => {
  const gatewayClass = object('gateway.networking.k8s.io/v1 GatewayClass', undefined, 'kubewire', {
    spec: { controllerName },
  })
  const controllers = [
    first(office, ['--enable-gateway-api']),
    second({}, ['--gateway-controller-name=example.org/next']),
  ]
  expect(await verdictOf([gatewayClass, ...controllers.flat(), ...route])).toBe(verdict)
})

describe('an object that the files lack', () => {
  const [gateway, httpRoute] = route
  const gatewayWith = (spec) => ({ ...gateway, spec: { ...gateway.spec, ...spec } })
  const infrastructure = { parametersRef: { group: '', kind: 'ConfigMap', name: 'edge' } }
  const password = { 'auth-type': 'basic', 'auth-secret': 'staff' }
  const validation = { caCertificateRefs: [{ group: '', kind: 'Secret', name: 'ca' }], mode: 'AllowInsecureFallback' }
  const listeners = [{ name: 'https', protocol: 'HTTPS', port: 443, tls: { certificateRefs: [{ name: 'tls' }] } }]
  const secure = gatewayWith({ listeners, tls: { frontend: { default: { validation } } } })
  it.each([
    ["a filter's ConfigMap", routeWith('web', password).slice(1), 'http'],
    ["a filter's Secret", routeWith('web', password), 'http'],
    ["a Gateway's parameters", [gatewayWith({ infrastructure }), httpRoute], 'http'],
    ["a Gateway's Secret", [gatewayWith({ infrastructure }), configMap('shop', 'edge', password), httpRoute], 'http'],
    ["a Gateway's CA", [secure, httpRoute], 'https'],
  ])('leaves a URL undecided if it is %s, unless the files are complete', async (_, objects, scheme) => {
    const question = { to: `${scheme}://web.test/` }
    expect(await verdictOf(objects, {}, question)).toBe('unknown')
    expect(await verdictOf(objects, { isComplete: true }, question)).toBe('fails')
  })
})

describe('a sign-in page', () => {
  const keys = (host) => ({ 'auth-url': 'https://login.example.org/check', 'auth-signin': `http://${host}/start` })
  const withHost = (objects, host) => JSON.parse(JSON.stringify(objects).replaceAll('"web.test"', `"${host}"`))
  const isolate = (objects) => assertThat(loadCluster([first({}), web, objects])).toIsolate('', 'svc/shop/web')

  it.each([
    ['an Ingress', [ingressWith('web', keys('web.test'))]],
    ['a route', routeWith('web', keys('web.test'))],
  ])('in a loop does not isolate the backend of %s from a client with a session', async (_, objects) => {
    await expect(async () => isolate(objects)).rejects.toThrow(/credentials/)
  })

  it.each([
    ['sso.example.org', 1],
    ['*.example.org', 0],
  ])('under the hostname %s of a route gives %i findings of a loop', (host, count) => {
    const objects = [...web, ...withHost(routeWith('web', keys('sso.example.org')), host)]
    expect(lint(objects, { only: ['auth-signin-loop'] }).findings).toHaveLength(count)
  })
})

it.each([
  [office, 'fails'],
  [{}, 'unknown'],
])(
  'with the settings %j, a route whose backend and grant are elsewhere has the verdict %s',
  async (settings, verdict) => {
    const [gateway, httpRoute] = route
    const rules = [{ backendRefs: [{ name: 'api', namespace: 'other', port: 80 }] }]
    expect(await verdictOf([...second(settings), gateway, { ...httpRoute, spec: { ...httpRoute.spec, rules } }])).toBe(
      verdict,
    )
  },
)

describe('toIsolate, if an exact rule takes the sample request of a prefix rule,', () => {
  const list = { 'allowlist-source-range': '10.0.0.0/8' }
  const loop = { 'auth-url': 'https://login.example.org/check', 'auth-signin': 'http://web.test/start' }
  const isolate = async (objects) =>
    assertThat(loadCluster([web, application('home'), objects], { isComplete: true })).toIsolate(
      stranger.from,
      'svc/shop/web',
    )
  const withExactRule = (keys, editExact, editPrefix = (rule) => rule) =>
    routeWith('web', keys).map((one) => {
      if (one.kind !== 'HTTPRoute') return one
      const [rule] = one.spec.rules
      const exact = { ...rule, matches: [{ path: { type: 'Exact', value: '/' } }], ...editExact }
      return { ...one, spec: { ...one.spec, rules: [editPrefix(rule), exact] } }
    })
  const toHome = (port) => ({ backendRefs: [{ name: 'home', port }] })
  const ofIngress = ingressWith('web', {})
  const backend = { service: { name: 'home', port: { number: 81 } } }
  ofIngress.spec.rules[0].http.paths.push({ path: '/', pathType: 'Exact', backend })

  it.each([
    ['has a wrong port', withExactRule({}, toHome(81))],
    ['has a wrong port behind a sign-in loop', withExactRule(loop, toHome(81))],
    ['has an invalid filter', withExactRule({ 'limit-rps': 'many' }, {}, (rule) => ({ ...rule, filters: [] }))],
    ['has a wrong port in an Ingress', [first({}), ofIngress]],
    ['alone has an allow list', withExactRule(list, toHome(80), (rule) => ({ ...rule, filters: [] }))],
  ])('is undecided if that rule %s', async (_, objects) => {
    await expect(isolate(objects)).rejects.toThrow(/another request may|with credentials may/)
  })

  const [{ filters }] = routeWith('web', list).at(-1).spec.rules
  const header = { type: 'RequestHeaderModifier', requestHeaderModifier: { set: [{ name: 'X-A', value: 'b' }] } }
  const wrongPort = { backendRefs: [{ name: 'web', port: 81 }] }
  it.each([
    ['the allow list', withExactRule(list, { ...toHome(80), filters: [...filters, header] })],
    ['the same wrong port', withExactRule({}, wrongPort, (rule) => ({ ...rule, ...wrongPort }))],
  ])('passes if both rules have %s', async (_, objects) => {
    await expect(isolate(objects)).resolves.toBeUndefined()
  })
})

it('toIsolate is undecided for a TLSRoute whose host has an Ingress with a sign-in loop', async () => {
  const loop = { 'auth-url': 'https://login.example.org/check', 'auth-signin': 'https://web.test/start' }
  const tls = { mode: 'Terminate', certificateRefs: [{ name: 'tls' }] }
  const caCertificateRefs = [{ group: '', kind: 'ConfigMap', name: 'ca' }]
  const gateway = object('gateway.networking.k8s.io/v1 Gateway', 'shop', 'edge', {
    spec: {
      gatewayClassName: 'kubewire',
      listeners: [{ name: 'tls', port: 443, protocol: 'TLS', tls }],
      tls: { frontend: { default: { validation: { caCertificateRefs } } } },
    },
  })
  const rules = [{ backendRefs: [{ name: 'web', port: 80 }] }]
  const tlsRoute = object('gateway.networking.k8s.io/v1 TLSRoute', 'shop', 'web', {
    spec: { parentRefs: [{ name: 'edge' }], hostnames: ['web.test'], rules },
  })
  const cluster = loadCluster([first({}, ['--enable-gateway-api']), web, gateway, tlsRoute, ingressWith('web', loop)])
  await expect(async () => assertThat(cluster).toIsolate('', 'svc/shop/web')).rejects.toThrow(/found unknown/)
})
