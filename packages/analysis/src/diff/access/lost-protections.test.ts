// Each expected entry is what release 0.2.0 gives for the same objects.

import { expect, it } from 'vitest'
import { app, configMap, gateway, ingress, route, routeRuleTo, service } from '../../fixtures/objects.ts'
import { diff } from '../diff-all.ts'

const lost = (before, after) => diff([...app('web'), ...before], [...app('web'), ...after]).lostProtections
const site = (annotations, more) => [ingress('x', ['/a/ Prefix web'], annotations, more)]
const parametersRef = { group: '', kind: 'ConfigMap', name: 'edge' }
const routed = (filters = [], parameters = {}) => [
  gateway('edge', { gatewayClassName: 'kubewire', infrastructure: { parametersRef } }),
  configMap('edge', parameters),
  configMap('limits', { 'limit-rps': '1' }),
  route('x', [{ ...routeRuleTo('web', { path: { value: '/a/' } }), filters }]),
]

const nginx = 'nginx.ingress.kubernetes.io'
const tls = { tls: [{ hosts: ['shop.test'], secretName: 'tls' }] }
const sso = { 'auth-url': 'http://sso' }
const office = { 'allowlist-source-range': '10.0.0.0/8' }
const login = { type: 'ExternalAuth', externalAuth: { protocol: 'HTTP', backendRef: { name: 'web', port: 80 } } }
const limits = { type: 'ExtensionRef', extensionRef: { ...parametersRef, name: 'limits' } }

it.each([
  [`${nginx}/auth-url`, site(sso), site(), 'http://sso'],
  [`${nginx}/auth-type`, site({ 'auth-type': 'basic', 'auth-secret': 'users' }), site(), 'basic'],
  [`${nginx}/auth-tls-secret`, site({ 'auth-tls-secret': 'default/ca' }, tls), site({}, tls), 'default/ca'],
  [`${nginx}/denylist-source-range`, site({ 'denylist-source-range': '10.0.0.0/8' }), site(), '10.0.0.0/8'],
  ['TLS', site({}, tls), site(), 'configured'],
  ['source ranges', site(office), site(), '10.0.0.0/8', 'any client'],
  ['source ranges', routed([], office), routed(), '10.0.0.0/8', 'any client'],
  ['filter ExternalAuth', routed([login]), routed(), 'applies'],
  ['filter ConfigMap limits', routed([limits]), routed(), 'applies'],
  ['auth-url of the Gateway', routed([], sso), routed(), 'applies'],
])('the loss of %s is named by host and path', (name, old, now, before, after = 'none') => {
  const entry = { subject: 'host shop.test', question: `/a: ${name}`, before, after }
  expect(lost(old, now)).toContainEqual(expect.objectContaining(entry))
})

it.each([
  ['external authentication on GET http://shop.test/a/', site(sso)],
  ['external authentication on GET http://shop.test/a', routed([login])],
  ['rate limit on GET http://shop.test/a', routed([limits])],
])('with a route, %s is named by its request', (question, old) => {
  expect(lost(old, routed())[0]).toMatchObject({ subject: 'lost protections', verdict: 'lost-protection', question })
})

it('with a route, satisfy: any is named by its request', () => {
  const [all, any] = ['all', 'any'].map((satisfy) => routed([], { ...sso, ...office, satisfy }))
  const entry = {
    question: 'satisfy on GET http://shop.test/a',
    before: 'every check must pass',
    after: 'one check suffices',
  }
  expect(lost(all, any)).toContainEqual(expect.objectContaining(entry))
  expect(lost(any, all)).toEqual([])
})

it("the loss of a load balancer's annotation is named by its port", () => {
  const balancer = (annotations) => [service('edge', { type: 'LoadBalancer' }, { annotations })]
  expect(lost(balancer({ 'x.test/waf': 'a' }), balancer({}))).toMatchObject([
    { question: 'port 80/TCP on a load balancer: x.test/waf', before: 'a', after: 'none' },
  ])
})
