import { ingress, service } from '@kubewire/kube-model/testing'
import { expect, it } from 'vitest'
import { toInput } from '../input/to-input.ts'
import { upstreamConfig, upstreamLocation, upstreamServer } from '../testing/nginx-conf.ts'
import { compareIngress } from './compare-ingress.ts'

const host = 'shop.example.org'

function objects(annotations = {}, spec = {}, name = host) {
  const paths = [{ path: '/', pathType: 'Prefix', backend: { service: { name: 'tea', port: { number: 80 } } } }]
  const front = ingress('shop/front', { ingressClassName: 'nginx', rules: [{ host: name, http: { paths } }], ...spec })
  const prefixed = Object.entries(annotations).map(([key, value]) => [`nginx.ingress.kubernetes.io/${key}`, value])
  return [service('shop/tea'), { ...front, metadata: { ...front.metadata, annotations: Object.fromEntries(prefixed) } }]
}

const root = (more = '') => upstreamLocation('"/"', 'shop-tea-80', more)
const site = (more = '', inServer = '') => upstreamServer(host, inServer + root(more))
const compareText = (text, input = objects(), options = {}) =>
  compareIngress(toInput(input), { config: { text, fileName: 'nginx.conf' }, ...options })
const compare = (servers, ...rest) => compareText(upstreamConfig(servers), ...rest)
const causes = (groups) => groups.map(({ cause }) => cause)
const login = (url) => `location = /_external-auth-a { internal; set $target ${url}; proxy_pass $target; }`
const keptAlive =
  'set $auth_path /_external-auth-a; access_by_lua_file /etc/nginx/lua/nginx/ngx_conf_external_auth.lua;'
const www =
  'set_by_lua_file $redirect_to /etc/nginx/lua/nginx/ngx_srv_redirect.lua shop.example.org; return 308 $redirect_to;'
const tls = { tls: [{ hosts: [host] }] }

it.each([
  ['a plain host', site(), objects()],
  ['the www name of no host', site() + upstreamServer('www._', www), objects()],
  ['TLS', site(), objects({}, tls)],
  ['TLS without a redirect', site('set $ssl_redirect "false";'), objects({ 'ssl-redirect': 'false' }, tls)],
  ['a forced redirect', site('set $force_ssl_redirect "true";'), objects({ 'force-ssl-redirect': 'true' })],
  [
    'the Lua blocks of older versions',
    site().replace(
      /rewrite_by_lua_file.*/,
      'rewrite_by_lua_block { lua_ingress.rewrite({ force_ssl_redirect = true }) }',
    ),
    objects({ 'force-ssl-redirect': 'true' }),
  ],
  ['a wildcard', upstreamServer('~^(?<subdomain>[\\w-]+)\\.example\\.org$', root()), objects({}, {}, '*.example.org')],
  ['source ranges', site('allow 10.0.0.0/8; deny all;'), objects({ 'whitelist-source-range': '10.0.0.0/8' })],
  [
    'a login',
    site('auth_request /_external-auth-a;', login('http://login.example/check')),
    objects({ 'auth-url': 'http://login.example/check' }),
  ],
  [
    'a login that is kept alive',
    `upstream a { server login.example:80; }${site(keptAlive, login('http://a/check'))}`,
    objects({ 'auth-url': 'http://login.example/check' }),
  ],
  ['a redirect from www', site() + upstreamServer(`www.${host}`, www), objects({ 'from-to-www-redirect': 'true' })],
])('finds no difference in %s', (_, servers, input) => {
  const { counts, different, notCompared } = compare(servers, input)
  expect([counts.same > 5, different, notCompared]).toEqual([true, [], []])
})

it.each([
  ['a missing host', '', 'only ingress-ts leads to a backend'],
  ['a stale host', site() + upstreamServer('old.example.org', root()), 'only ingress-nginx leads to a backend'],
  ['another Service', upstreamServer(host, upstreamLocation('"/"', 'shop-coffee-80')), 'another backend'],
  ['one more path', site('', upstreamLocation('"/admin/"', 'shop-admin-80')), 'another backend'],
  ['a rewrite', site('rewrite "(?i)/" /app break;'), 'another rewrite'],
  ['a redirect', site('return 301 https://example.org/;'), 'only ingress-ts leads to a backend'],
  ['a redirect to HTTPS', site('set $force_ssl_redirect "true";'), 'HTTPS redirect: ingress-nginx is stricter'],
  ['a denied range', site('deny 172.16.5.0/24;'), 'source ranges: ingress-nginx is stricter'],
  ['a password', site('auth_basic "a"; auth_basic_user_file /a;'), 'basic authentication: ingress-nginx is stricter'],
  ['a digest', site('auth_digest "a";'), 'basic authentication: ingress-nginx is stricter'],
  [
    'a login',
    site('auth_request /_external-auth-a;', login('http://login.example/')),
    'external authentication: ingress-nginx is stricter',
  ],
  ['client certificates', site('', 'ssl_verify_client on;'), 'client certificate: ingress-nginx is stricter'],
  [
    'a certificate name',
    site('', 'if ($ssl_client_s_dn !~ "CN=a") { return 403; }'),
    'client certificate: ingress-nginx is stricter',
  ],
  [
    'TLS to the backend',
    site().replace('http://upstream', 'https://upstream'),
    'TLS to the backend: ingress-nginx is stricter',
  ],
  ['gRPC', site().replace('proxy_pass http', 'grpc_pass grpc'), 'another setting'],
])('finds %s', (_, servers, cause) => {
  expect(causes(compare(servers).different)).toContain(cause)
})

it('tells two refusals apart', () => {
  const { different } = compare(site('return 403;'), objects({ 'permanent-redirect': 'https://example.org/' }))
  expect(causes(different)).toEqual(['another redirect or refusal'])
})

it('names a client that a wider range lets in', () => {
  const { different } = compare(
    site('allow 10.0.0.0/9; deny all;'),
    objects({ 'whitelist-source-range': '10.0.0.0/8' }),
  )
  expect(different[0].witnesses[0]).toEqual({
    question: 'GET http://shop.example.org/ from 10.128.0.0 without credentials',
    running: 'answers 403',
    kubewire: 'goes to shop-tea-80 as GET /',
  })
})

it('prints no password of a URL', () => {
  const result = compare(site('auth_request /_external-auth-a;', login('http://ann:canary@login.example/')))
  expect(JSON.stringify(result)).toMatch(/^(?!.*canary).*…@login.example/)
})

it('links an intended difference', () => {
  const invalid = objects({ 'auth-url': 'http://login.example/', 'auth-cache-duration': 'soon' })
  const settings = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'a', namespace: 'a' },
    data: { 'block-cidrs': '10.1.0.0/16' },
  }
  const blocked = [...objects({ 'whitelist-source-range': '10.0.0.0/8' }), settings]
  for (const { different } of [
    compare(site(), invalid),
    compare(`deny 10.1.0.0/16;${site('allow 10.0.0.0/8; deny all;')}`, blocked, { flags: { configMap: 'a/a' } }),
  ])
    expect(different).toMatchObject([{ intended: 'docs/compat/ingress-nginx.md#stricter' }])
})

it.each([
  ['Lua code or a file decides', site('access_by_lua_block { check() }'), objects()],
  ['Lua code or a file decides', site('', 'location /files/ { root /srv; }'), objects()],
  [
    'the input has no Secrets; read the cluster with --context',
    site('auth_basic "a"; auth_basic_user_file /a;'),
    objects({ 'auth-type': 'basic', 'auth-secret': 'users' }),
  ],
])('does not compare where %s', (cause, servers, input) => {
  expect(causes(compare(servers, input).notCompared)).toEqual([cause])
})

it('expects hosts of Ingresses that were not selected', () => {
  expect(
    compare(site() + upstreamServer('other.example.org', root()), objects(), { isPartial: true }).different,
  ).toEqual([])
})

it.each([
  ['', 'expected the nginx.conf of ingress-nginx'],
  ['http { server { location / { return 200; } } }', 'expected the nginx.conf of ingress-nginx'],
  [
    'http { server { location / { rewrite_by_lua_block { kubewire.rewrite() } } } }',
    'expected the nginx.conf of ingress-nginx',
  ],
  [upstreamConfig(site()).slice(0, -3), 'cut off'],
])('rejects file %#', (text, message) => {
  expect(() => compareText(text)).toThrow(message)
})

it.each(['$uri = /metrics', '$request_method = DELETE', '$http_x_token = hunter2'])(
  'does not pass a refusal that no question meets: %s',
  (condition) => {
    const snippet = `if (${condition}) { return 403; }`
    const missing = compare(site(snippet))
    expect(causes(missing.notCompared)).toEqual(['only nginx.conf has a rule for some of these requests'])
    expect(JSON.stringify(missing)).not.toContain('hunter2')

    const data = { 'allow-snippet-annotations': 'true', 'annotations-risk-level': 'Critical' }
    const settings = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'main', namespace: 'edge' }, data }
    const input = [...objects({ 'configuration-snippet': snippet }), settings]
    const shared = compare(site(snippet), input, { flags: { configMap: 'edge/main' } })
    expect([shared.different, shared.notCompared]).toEqual([[], []])
  },
)

it('sees that an allowed address needs no login under satisfy any', () => {
  const url = 'http://login.example/check'
  const running = site('satisfy any; allow 10.0.0.0/8; deny all; auth_request /_external-auth-a;', login(url))
  const withRange = (range) => objects({ satisfy: 'any', 'auth-url': url, 'whitelist-source-range': range })
  expect(compare(running, withRange('10.0.0.0/8')).different).toEqual([])
  expect(causes(compare(running, withRange('10.0.0.0/9')).different)).toEqual([
    'external authentication: ingress-ts is stricter',
  ])
})
