import { describe, expect, it } from 'vitest'
import { controllerSettings } from '../../fixtures/changes.ts'
import { inferMainController } from '../../fixtures/main-controller.ts'
import { gateway, ingress, object, route, routeRuleTo, service } from '../../fixtures/objects.ts'
import { servedRules } from '../../input/served-routes.ts'
import { toInput } from '../../input/to-input.ts'
import { serverSamples } from './ingress-samples.ts'
import { routeSamples } from './route-samples.ts'
import { buildHostRequests } from './sample-requests.ts'

const https = { name: 'https', protocol: 'HTTPS', port: 8443, tls: { certificateRefs: [{ name: 'tls' }] } }
const edge = (spec) => gateway('edge', { gatewayClassName: 'kubewire', ...spec })
const base = [
  edge(),
  service('tea'),
  controllerSettings({ 'allow-snippet-annotations': 'true', 'annotations-risk-level': 'Critical' }),
]
const modelOf = (objects) => inferMainController(toInput([...base, objects].flat())).translation.value
const requestsOf = (...sides) =>
  buildHostRequests(
    sides.map(modelOf).flatMap((model) => [...serverSamples(model), ...routeSamples(servedRules(model))]),
  ).flatMap(({ sockets, requests }) =>
    sockets.flatMap((socket) => requests.map((request) => ({ ...socket, ...request }))),
  )
const distinct = (objects, print) => [...new Set(requestsOf(objects).map(print))]

const site = (path, annotations, more) => ingress('x', [`${path} ImplementationSpecific tea`], annotations, more)
const matching = (match, spec) => route('x', [routeRuleTo('tea', match)], spec)
const path = (value, type = 'PathPrefix') => matching({ path: { type, value } })

describe('paths', () => {
  it.each([
    ['the root', path('/'), ['/', '/below?a=1']],
    ['a prefix', path('/a/b'), ['/a/b', '/', '/a/b/', '/a/b/below?a=1', '/a/bx', '/A/B']],
    ['one with a final slash', path('/a/', 'Exact'), ['/a/', '/', '/a/below?a=1', '/a', '/ax', '/A']],
  ])('%s is asked for first, and then its near misses', (_, objects, paths) => {
    expect(distinct(objects, (request) => request.path)).toEqual(paths)
  })

  const grpc = object('gateway.networking.k8s.io/v1 GRPCRoute', 'x', {
    parentRefs: [{ name: 'edge' }],
    rules: [routeRuleTo('tea', { method: { method: 'Brew' } })],
  })

  it.each([
    ['a regex of a route', path('/(a|b|c|d)', 'RegularExpression'), ['/a', '/b', '/c', '/d']],
    ['one without a slash', path('.*\\.php', 'RegularExpression'), ['/x.php']],
    ['characters that would end the path', path('/a\\?b#%', 'RegularExpression'), ['/a%3Fb%23%25']],
    ['a regex of an Ingress', site('/(a|b)', { 'use-regex': 'true' }), ['/a', '/b']],
    ['a plain path that looks like one', [site('/a.b'), path('/c.d')], ['/a.b', '/c.d']],
    ['a gRPC method of any service', grpc, ['/any.Service/Brew']],
    [
      'the locations of a snippet',
      site('/', {
        'server-snippet':
          'location /a.a { deny all; }\nlocation  = /b{ deny all; }\nlocation ~* "^/(c|d)" { deny all; }\nlocation ^~ /e.e { deny all; }',
      }),
      ['/a.a', '/b', '/c', '/d', '/e.e'],
    ],
  ])('%s', (_, objects, paths) => {
    expect(distinct(objects, (request) => request.path)).toEqual(expect.arrayContaining(paths))
  })
})

describe('hosts', () => {
  const secured = { tls: [{ hosts: ['shop.test'] }] }
  const both = (...hosts) =>
    [hosts.map((host) => `http://${host}:80`), hosts.map((host) => `https://${host}:443`)].flat()

  it.each([
    ['nothing', [], []],
    ['an Ingress', site('/'), both('shop.test')],
    ['one with TLS', site('/', {}, secured), ['https://shop.test:443', 'http://shop.test:80']],
    ['one for any host', site('/', {}, { host: '' }), both('unknown.invalid')],
    ['a wildcard', site('/', {}, { host: '*.test' }), both('any.test', 'deep.any.test')],
    [
      'aliases, and an example of a regex',
      site('/', { 'server-alias': 'a.test,~^b\\d+\\.test$' }),
      ['a.test', 'b7.test', 'shop.test'].flatMap((host) => both(host)),
    ],
    [
      'a redirect from www',
      site('/', { 'from-to-www-redirect': 'true' }),
      [...both('shop.test'), ...both('www.shop.test')],
    ],
    ['a listener', [edge({ listeners: [https] }), path('/')], ['https://shop.test:8443']],
  ])('of %s', (_, objects, origins) => {
    expect(distinct(objects, ({ scheme, host, port }) => `${scheme}://${host}:${port}`)).toEqual(origins)
  })

  it('get the paths and ports of both sides, and of the wildcards that cover them', () => {
    const wildcard = [edge({ listeners: [https] }), matching({ path: { value: '/b' } }, { hostnames: ['*.test'] })]
    const urls = requestsOf(site('/a'), wildcard).map(({ host, port, path: asked }) => `${host}:${port}${asked}`)
    expect(urls).toEqual(expect.arrayContaining(['shop.test:80/b', 'shop.test:8443/a']))
    expect(urls).not.toContain('any.test:8443/a')
  })
})

describe('conditions', () => {
  const conditionsOf = (objects) =>
    distinct(objects, ({ method = '', headers = {}, path: asked }) =>
      [method, ...Object.entries(headers).map((header) => header.join('=')), /\?(?!a=1).*/.exec(asked) ?? '']
        .join(' ')
        .trim(),
    ).filter(Boolean)
  const canary = (annotations) => [site('/'), ingress('y', ['/ Prefix next'], { canary: 'true', ...annotations })]
  const header = { 'canary-by-header': 'X-Next' }
  const preflights = (...origins) =>
    [...origins, 'https://unknown.invalid'].flatMap((one) => [
      `origin=${one}`,
      `OPTIONS origin=${one} access-control-request-method=GET`,
    ])
  const cors = { type: 'CORS', cors: { allowOrigins: ['https://*.a.test'] } }

  it.each([
    ['none', [site('/'), path('/')], []],
    ['a method', matching({ method: 'PUT' }), ['PUT', 'POST', 'DELETE']],
    [
      'headers and a query',
      matching({
        headers: [
          { name: 'x-a', value: 'a.b' },
          { name: 'x-b', value: 'v[0-9]', type: 'RegularExpression' },
        ],
        queryParams: [{ name: 'q', value: 'a&b' }],
      }),
      [expect.stringMatching(/^x-a=a\.b x-b=v\d \?q=a%26b$/)],
    ],
    ["a canary's header", canary(header), ['x-next=always', 'x-next=never']],
    ['its value', canary({ ...header, 'canary-by-header-value': 'yes' }), ['x-next=yes']],
    ['its pattern', canary({ ...header, 'canary-by-header-pattern': '^(on|1)$' }), ['x-next=on']],
    ["a canary's cookie", canary({ 'canary-by-cookie': 'beta' }), ['cookie=beta=always', 'cookie=beta=never']],
    ['CORS for any origin', site('/', { 'enable-cors': 'true' }), preflights()],
    [
      'CORS of an Ingress',
      site('/', { 'enable-cors': 'true', 'cors-allow-origin': 'http://a.test:81' }),
      preflights('http://a.test:81'),
    ],
    [
      'CORS of a route',
      route('x', [{ ...routeRuleTo('tea'), filters: [cors] }]),
      preflights('https://any.a.test', 'https://deep.any.a.test'),
    ],
  ])('%s', (_, objects, conditions) => {
    expect(conditionsOf(objects)).toEqual(conditions)
  })
})
