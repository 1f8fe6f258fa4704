import { expect, it } from 'vitest'
import { controllerSettings } from '../../fixtures/changes.ts'
import { app, deployment, gateway, ingress, route, routeRuleTo, service } from '../../fixtures/objects.ts'
import { toInput } from '../../input/to-input.ts'
import { diff } from '../diff-all.ts'
import { findEditedFields } from '../edited-fields.ts'
import { failingSections } from '../report/network-diff.ts'

const compare = (...sides) => diff(...sides.map((side) => [side].flat(3)))
const sectionsOf = (...sides) => failingSections(compare(...sides)).filter((section) => section !== 'changes')
const reviewOf = (...sides) => (compare(...sides).uncomparedChanges ?? []).join('\n')

const site = (annotations, more) => [app('web'), ingress('web', ['/ Prefix web'], annotations, more)]
const routed = (filter, rule = routeRuleTo('web')) => [
  app('web'),
  gateway('edge'),
  route('web', [{ ...rule, filters: [filter] }]),
]
const redirect = (requestRedirect) => routed({ type: 'RequestRedirect', requestRedirect }, {})
const corsRoute = (cors) => routed({ type: 'CORS', cors: { allowOrigins: ['https://a.test'], ...cors } })
const authUrl = { 'auth-url': 'https://sso.test/auth' }
const sso = { ...authUrl, 'auth-signin': 'https://sso.test/start' }
const cors = { 'enable-cors': 'true', 'cors-allow-origin': 'https://a.test, https://b.test' }
const moved = { 'permanent-redirect': 'https://new.test' }

it.each([
  ['auth-signin is removed', sso, authUrl, 'external-auth.signin is now not set'],
  ['auth-signin gets another host', sso, { ...sso, 'auth-signin': 'https://oss.test/' }, 'is now https://oss.test/'],
  ['a redirect gets another host', moved, { 'permanent-redirect': 'https://nwe.test' }, '301 to https://nwe.test/'],
  ['app-root gets another path', { 'app-root': '/ui' }, { 'app-root': '/iu' }, '/iu'],
  ['an origin is removed', cors, { ...cors, 'cors-allow-origin': 'https://b.test' }, 'CORS allows less'],
  ['CORS is turned off', cors, {}, 'CORS allows less'],
  ['CORS credentials are turned off', cors, { ...cors, 'cors-allow-credentials': 'false' }, 'CORS allows less'],
  ['backend-protocol GRPC is removed', { 'backend-protocol': 'GRPC' }, {}, 'over HTTP/1.1'],
  ['backend-protocol becomes FCGI', {}, { 'backend-protocol': 'FCGI' }, 'over FastCGI'],
  ['backend-protocol becomes HTTPS', {}, { 'backend-protocol': 'HTTPS' }, 'over HTTP/1.1 with TLS'],
])('an Ingress needs review if %s', (_, before, after, text) => {
  expect(reviewOf(site(before), site(after))).toMatch(/^requests that are served in another way: \d \(host shop.test/)
  expect(reviewOf(site(before), site(after))).toContain(text)
})

it.each([
  ['a redirect of a route gets another port', redirect({ scheme: 'https' }), redirect({ scheme: 'https', port: 8443 })],
  ['a route drops an origin', corsRoute({ allowOrigins: ['https://a.test', 'https://b.test'] }), corsRoute()],
  [
    'an origin is removed while a canary gains weight',
    ...[
      ['10', cors],
      ['50', { ...cors, 'cors-allow-origin': 'https://b.test' }],
    ].map(([weight, annotations]) => [
      site(annotations),
      app('next'),
      ingress('next', ['/ Prefix next'], { canary: 'true', 'canary-weight': weight }),
    ]),
  ],
  [
    'a new Ingress takes a path, and sends another Host',
    site({ 'upstream-vhost': 'a.test' }),
    [site({ 'upstream-vhost': 'a.test' }), ingress('api', ['/api Prefix web'])],
  ],
  ['use-http2 is turned off', ...[{}, { 'use-http2': 'false' }].map((data) => [site(), controllerSettings(data)])],
  [
    'global-auth-signin is removed',
    ...[{ 'global-auth-signin': 'https://sso.test/start' }, {}].map((data) => [
      site(),
      controllerSettings({ 'global-auth-url': 'https://sso.test/auth', ...data }),
    ]),
  ],
  [
    "an ALB's target-type is removed",
    ...[{ 'alb.ingress.kubernetes.io/target-type': 'ip' }, {}].map((one) => site(one, { ingressClassName: 'alb' })),
  ],
])('needs review: %s', (_, before, after) => {
  expect(sectionsOf(before, after)).toEqual(['notCompared'])
})

const tls = { tls: [{ hosts: ['shop.test'] }] }

it.each([
  ['HTTPS is enforced', site({ 'ssl-redirect': 'false' }, tls), site({}, tls)],
  ['auth-signin is added', site(authUrl), site(sso)],
  ['a redirect gets another status', site(moved), site({ ...moved, 'permanent-redirect-code': '308' })],
  [
    'a route redirects with another status',
    redirect({ scheme: 'https' }),
    redirect({ scheme: 'https', statusCode: 301 }),
  ],
  ['a host that answered 404 redirects', app('web'), site(moved)],
  ['backend-protocol HTTP is written out', site(), site({ 'backend-protocol': 'HTTP' })],
  ['a timeout is removed', site({ 'proxy-read-timeout': '600' }), site()],
  ['connection-proxy-header is removed', site({ 'connection-proxy-header': 'keep-alive' }), site()],
  ['a rate limit is added', site(), site({ 'limit-rps': '20' })],
  ['a preflight is cached for less time', corsRoute({ maxAge: 600 }), corsRoute({ maxAge: 60 })],
])('passes: %s', (_, before, after) => {
  expect(sectionsOf(before, after)).toEqual([])
})

it.each([
  ['is exposed if the old port stays', [4180, 3000], ['exposed']],
  ['is exposed if the old port stays and another goes', [4180, 3000], ['exposed'], [4180, 9090]],
  ['passes if the old port goes', [3000], []],
])('a newly declared port behind a Service %s', (_, newPorts, sections, oldPorts = [4180]) => {
  const side = (ports, targetPort) => [
    deployment('web', { container: { ports: ports.map((containerPort) => ({ containerPort })) } }),
    service('web', { ports: [{ port: 80, targetPort }] }),
    ingress('web', ['/ Prefix web']),
  ]
  expect(sectionsOf(side(oldPorts, 4180), side(newPorts, 3000))).toEqual(sections)
})

it.each([
  ['a removed host whose root has no rule', [app('web'), ingress('web', ['/a Prefix web'], {}, tls)], app('web')],
  [
    'a new host with /healthz, which the default server answered',
    app('web'),
    [app('web'), ingress('web', ['/ Prefix web', '/healthz Prefix web', '/healthz/a Exact web'])],
  ],
  ['a host that moves to a Gateway elsewhere', site({}, tls), [app('web'), route('web', [routeRuleTo('web')])]],
  ['a host that gains a protection', site({}, tls), site({ 'allowlist-source-range': '192.0.2.0/24' }, tls)],
  ['a host that moves to Traefik', site(), site({}, { ingressClassName: 'traefik' })],
  ['a host that moves from Traefik', site({}, { ingressClassName: 'traefik' }), site()],
])('reports %s without a further line for its requests', (_, before, after) => {
  expect(sectionsOf(before, after)).not.toEqual([])
  expect(reviewOf(before, after)).not.toContain('served in another way')
})

it('keeps auth-signin out of the digests of accepted changes, as 0.10.0 stored them', () => {
  expect(findEditedFields(toInput(site(authUrl).flat()), toInput(site(sso).flat()))).toEqual([])
})
