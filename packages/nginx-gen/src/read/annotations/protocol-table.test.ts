import { expect, it } from 'vitest'
import { secret } from '../../fixtures/objects.ts'
import { locationLines, renderShop } from '../../fixtures/shop.ts'
import { raw } from '../../language/syntax/node.ts'
import { simulateRequest } from '../../simulate/run.ts'
import { at } from '../model/placed-output.ts'

const raised = { 'proxy-buffer-size': '16k', 'proxy-read-timeout': '300' }
const lowered = { 'proxy-buffer-size': '2k', 'proxy-read-timeout': '5' }

it.each([
  ['GRPC', raised, {}, ['client_body_timeout 300s', 'grpc_buffer_size 16k']],
  ['GRPC', {}, raised, ['client_body_timeout 300s', 'grpc_buffer_size 16k']],
  ['GRPC', lowered, {}, []],
  ['GRPC', raised, { 'grpc-buffer-size-kb': '64', 'client-body-timeout': '600' }, []],
  ['GRPC', raised, { 'client-body-timeout': '10' }, ['grpc_buffer_size 16k']],
  ['GRPC', raised, { 'server-snippet': 'client_body_timeout 1h;' }, ['grpc_buffer_size 16k']],
  ['FCGI', { ...raised, 'proxy-send-timeout': '90' }, {}, ['fastcgi_send_timeout 90s', 'fastcgi_read_timeout 300s']],
  ['FCGI', lowered, {}, []],
  ['HTTP', raised, {}, []],
])('%s with the annotations %j and the ConfigMap %j gets %j', (protocol, annotations, configMap, expected) => {
  const lines = locationLines(renderShop({ annotations: { 'backend-protocol': protocol, ...annotations }, configMap }))
  expect(
    lines.filter((line) => /^(?:grpc_buffer_size|(?:client_body|fastcgi_read|fastcgi_send)_timeout) /.test(line)),
  ).toEqual(expected)
})

const fastcgi = (annotations, configMap = {}) =>
  renderShop({
    annotations: { 'backend-protocol': 'FCGI', ...annotations },
    configMap,
    objects: [secret('shop/users', { auth: 'ann:{SHA}x' })],
  })
const login = (header) => ({ 'auth-url': 'http://login.example/', 'auth-response-headers': header })
const password = { 'auth-type': 'basic', 'auth-secret': 'users' }

it.each([
  ['fastcgi_connect_timeout 5s', true, {}, {}],
  ['fastcgi_connect_timeout', true, {}, { 'location-snippet': 'include fastcgi_params;' }],
  ['fastcgi_connect_timeout', false, {}, { 'location-snippet': 'include own.conf;' }],
  ['fastcgi_connect_timeout', false, {}, { 'http-snippet': 'fastcgi_connect_timeout 9s;' }],
  ['fastcgi_next_upstream_timeout 9s', true, { 'proxy-next-upstream-timeout': '9' }, {}],
  ['fastcgi_next_upstream off', true, { 'proxy-next-upstream': 'http_502' }, {}],
  ['fastcgi_buffer', false, lowered, {}],
  ['fastcgi_param HTTP_AUTHORIZATION', false, password, {}],
  ['fastcgi_param HTTP_AUTHORIZATION', true, { ...password, ...login('Authorization') }, {}],
  ['fastcgi_param HTTP_X_USER', true, login('X-User'), { 'location-snippet': 'include own.conf;' }],
  ['fastcgi_param HTTP_X_USER', true, login('X-User'), { 'server-snippet': 'fastcgi_param HTTP_X_USER a;' }],
  ['fastcgi_param HTTP_X_REAL_IP', false, {}, { 'location-snippet': 'more_set_input_headers "X-Real-IP: $http_a";' }],
  ['return 400', false, login('x'.repeat(46)), {}],
  ['return 400', true, login('x'.repeat(47)), {}],
])('a FastCGI location has "%s": %s, with %j and the ConfigMap %j', (start, isPresent, annotations, configMap) => {
  const lines = locationLines(fastcgi(annotations, configMap))
  expect(lines.at(-2)).toMatch(/^fastcgi_/)
  expect(lines.some((line) => line.startsWith(start))).toBe(isPresent)
})

it.each([
  ['HTTP', 'PUT', 'proxy', 'http'],
  ['GRPC', 'GET', 'grpc', 'http'],
  ['FCGI', 'GET', 'fastcgi', undefined],
])('the simulator reads only the directives of %s', (protocol, method, module, scheme) => {
  const snippet =
    'proxy_method PUT; proxy_set_header X-By proxy; grpc_set_header X-By grpc; fastcgi_param HTTP_X_BY fastcgi;'
  const { tree } = renderShop({
    annotations: { 'backend-protocol': protocol },
    configMap: { 'location-snippet': snippet },
  })
  const { outcome } = simulateRequest(tree, { host: 'tea.example', path: '/' })
  expect([outcome.method, outcome.headers['x-by'], outcome.headers['x-forwarded-proto']]).toEqual([
    method,
    module,
    scheme,
  ])
})

it("does not repeat the directives of an extension's family", () => {
  const render = () => [at('pass', raw('grpc_next_upstream_tries 9;\nheader_filter_by_lua_file own.lua;'))]
  const options = { extraFamilies: [{ name: 'own', annotations: [], resolve: () => true, render }] }
  const lines = locationLines(renderShop({ annotations: { 'backend-protocol': 'GRPC', ...login('X-User') }, options }))
  expect(lines.filter((line) => /^(?:grpc_next_upstream|header_filter)/.test(line))).toHaveLength(2)
})
