import { endpointSlice, ingress, service } from '@kubewire/kube-model/testing'
import { expect, it } from 'vitest'
import { ingressNginxConfig, ingressNginxLocation, ingressNginxServer } from '../fixtures/nginx-conf.ts'
import { toInput } from '../input/to-input.ts'
import { compareIngress } from './compare-ingress.ts'
import { printComparison } from './print-comparison.ts'

const host = 'shop.example.org'

function objects(annotations = {}, spec = {}, name = host) {
  const paths = [{ path: '/', pathType: 'Prefix', backend: { service: { name: 'tea', port: { number: 80 } } } }]
  const front = ingress('shop/front', { ingressClassName: 'nginx', rules: [{ host: name, http: { paths } }], ...spec })
  const prefixed = Object.entries(annotations).map(([key, value]) => [`nginx.ingress.kubernetes.io/${key}`, value])
  return [service('shop/tea'), { ...front, metadata: { ...front.metadata, annotations: Object.fromEntries(prefixed) } }]
}

const root = (more = '') => ingressNginxLocation('"/"', 'shop-tea-80', more)
const site = (more = '', inServer = '') => ingressNginxServer(host, inServer + root(more))
const compareText = (text, input = objects(), options = {}) =>
  compareIngress(toInput(input), { nginxConf: { text, fileName: 'nginx.conf' }, ...options })
const compare = (servers, ...rest) => compareText(ingressNginxConfig(servers), ...rest)
const causes = (groups) => groups.map(({ cause }) => cause)
const loginHeaders = [
  'Content-Length ""',
  'X-Forwarded-Proto ""',
  'X-Request-ID $req_id',
  'Host login.example',
  'X-Original-URL $scheme://$http_host$request_uri',
  'X-Original-Method $request_method',
  'X-Sent-From "nginx-ingress-controller"',
  'X-Real-IP $remote_addr',
  'X-Forwarded-For $remote_addr',
  'X-Auth-Request-Redirect $request_uri',
].map((header) => `proxy_set_header ${header};`)
const login = (
  url,
) => `location = /_external-auth-a { internal; ${loginHeaders.join('\n')} set $target ${url}; proxy_pass $target; }
  auth_request_set $auth_cookie $upstream_http_set_cookie; add_header Set-Cookie $auth_cookie;`
const keptAlive =
  'set $auth_path /_external-auth-a; access_by_lua_file /etc/nginx/lua/nginx/ngx_conf_external_auth.lua;'
const www =
  'set_by_lua_file $redirect_to /etc/nginx/lua/nginx/ngx_srv_redirect.lua shop.example.org; return 308 $redirect_to;'
const tls = { tls: [{ hosts: [host] }] }

it.each([
  ['a plain host', site(), objects()],
  ['the www name of no host', site() + ingressNginxServer('www._', www), objects()],
  ['TLS', site(), objects({}, tls)],
  ['TLS without a redirect', site('set $ssl_redirect "false";'), objects({ 'ssl-redirect': 'false' }, tls)],
  ['a forced redirect', site('set $force_ssl_redirect "true";'), objects({ 'force-ssl-redirect': 'true' })],
  [
    'a wildcard',
    ingressNginxServer('~^(?<subdomain>[\\w-]+)\\.example\\.org$', root()),
    objects({}, {}, '*.example.org'),
  ],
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
  ['a redirect from www', site() + ingressNginxServer(`www.${host}`, www), objects({ 'from-to-www-redirect': 'true' })],
])('finds no difference in %s', (_, servers, input) => {
  const { counts, different, notCompared } = compare(servers, input)
  expect([counts.same > 5, different, notCompared]).toEqual([true, [], []])
})

it.each([
  ['a missing host', '', 'only ingress-ts leads to a backend'],
  ['a stale host', site() + ingressNginxServer('old.example.org', root()), 'only ingress-nginx leads to a backend'],
  ['another Service', ingressNginxServer(host, ingressNginxLocation('"/"', 'shop-coffee-80')), 'another backend'],
  ['one more path', site('', ingressNginxLocation('"/admin/"', 'shop-admin-80')), 'another backend'],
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

it.each([
  ['/index.php?a=b&c=d', 'before 1.12, annotation values are not validated'],
  ['/index.php', undefined],
])('blames the version for a rewrite to %s only if validation drops it', (target, known) => {
  const input = objects({ 'rewrite-target': target })
  const today = site('set $namespace "shop"; set $ingress_name "front"; rewrite "(?i)/" /index.php?a=b&c=d break;')
  const { different } = compare(today, input, { runningVersion: '1.11' })
  expect(different.find(({ cause }) => cause === 'another rewrite').known).toBe(known)
})

it.each([
  ['gzip on;', 'check use-gzip'],
  ['proxy_intercept_errors on;', 'check custom-http-errors'],
])('names the key behind %s', (directive, fix) => {
  expect(compare(site(directive)).different).toContainEqual(expect.objectContaining({ fix }))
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
    subject: host,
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
    compare(site() + ingressNginxServer('other.example.org', root()), objects(), { hasPartialInput: true }).different,
  ).toEqual([])
})

it.each([
  ['', 'expected the nginx.conf of ingress-nginx'],
  ['http { server { location / { return 200; } } }', 'expected the nginx.conf of ingress-nginx'],
  [
    'http { server { location / { rewrite_by_lua_block { kubewire.rewrite() } } } }',
    'expected the nginx.conf of ingress-nginx',
  ],
  [ingressNginxConfig(site()).slice(0, -3), 'cut off'],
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

const configMap = (data, name = 'ingress-nginx-controller') => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name, namespace: 'edge' },
  data,
})
const oldSite = (minor, more = '', name = host) =>
  ingressNginxServer(name, ingressNginxLocation('/', 'shop-tea-80', more, minor), minor)
const oldWww = `set_by_lua_block $redirect_to {
\tlocal redirectScheme = ngx.var.scheme
\t
\treturn string.format("%s://%s%s", redirectScheme, "${host}", request_uri)
\t
}
return 308 $redirect_to;`

it.each([
  [8, '\t', '1.8'],
  [11, '\t', '1.10 to 1.11'],
  [11, '', '1.10 to 1.11'],
])('reads the redirects of 1.%i, indented with %j', (minor, indent, version) => {
  const text = ingressNginxConfig(oldSite(minor) + ingressNginxServer(`www.${host}`, oldWww, minor), minor).replaceAll(
    '\t',
    indent,
  )
  const against = (more) => compareText(text, objects({ 'from-to-www-redirect': 'true', ...more }, tls))
  expect(against({})).toMatchObject({
    different: [],
    notCompared: [],
    read: [expect.any(String), `ingress-nginx ${version}, according to File nginx.conf`],
  })
  expect(causes(against({ 'ssl-redirect': 'false' }).different)).toEqual(['HTTPS redirect: ingress-nginx is stricter'])
})

it('names each lost host once, with the setting that brings it back', () => {
  const hosts = ['a', 'b', 'c', 'd'].map((name) => `${name}.example.org`)
  const text = ingressNginxConfig(hosts.map((name) => oldSite(11, 'expires 1d;', name)).join(''), 11)
  const fronts = hosts.map((name, at) => {
    const [, front] = objects({ 'configuration-snippet': 'expires 1d;' }, {}, name)
    return { ...front, metadata: { ...front.metadata, name: `front${at}` } }
  })
  const against = (data) =>
    compareText(text, [service('shop/tea'), ...fronts, configMap({ 'allow-snippet-annotations': 'true', ...data })])
  const report = printComparison(against({}), 'text')
  expect(report.match(/\w\.example\.org/g)).toEqual(hosts)
  expect(report).toMatch(/between versions: before 1.12.*\n {2}fix: set annotations-risk-level: "Critical".*risk: /)
  const after = against({ 'annotations-risk-level': 'Critical' })
  expect([after.different, after.changes.filter(({ setting }) => setting)]).toEqual([[], []])
})

it('compares the settings in the Lua of older versions', () => {
  const fields = [
    'use_forwarded_headers = false',
    'http_redirect_code = 308',
    'hsts = true',
    'hsts_max_age = 15724800',
    'hsts_include_subdomains = true',
    'hsts_preload = false',
  ]
  const init = `init_by_lua_block {\n\tlua_ingress.set_config({\n\t\t${fields.join(',\n\t\t')},\n\t})\n\tok, res = pcall(require, "monitor")\n}\n`
  const text = ingressNginxConfig(init + oldSite(8), 8)
  expect(compareText(text).changes.flatMap(({ setting }) => setting ?? [])).toEqual([
    'hsts-max-age',
    '--enable-metrics',
  ])
  const kept = (conf) =>
    compareText(conf, [...objects(), configMap({ 'hsts-max-age': '15724800' })], { flags: { metrics: true } }).different
  expect(kept(text)).toEqual([])
  expect(causes(kept(text.replaceAll('limit = 0', 'limit = 9')))).toEqual(['global-rate-limit differs'])
})

it.each([
  ['client_max_body_size', site().replace(' 1m;', ' 100m;')],
  ['proxy_read_timeout', site().replace(/read_timeout +60s/, 'read_timeout 5s')],
  ['ssl_protocols', site('', 'ssl_protocols TLSv1.3;')],
  ['listen', site().replace('listen 80', 'listen 80 proxy_protocol')],
  ['http2', site().replace('http2 on;', '')],
  ['real_ip_header', `real_ip_header X-Forwarded-For;${site()}`],
  ['limit_except', site('limit_except GET { deny all; }')],
  ['modsecurity', site('modsecurity on;')],
  ['expires', site('', ingressNginxLocation('/static', 'shop-tea-80', 'expires 1d;'))],
  ['proxy_set_header authorization', site('proxy_set_header Authorization "Bearer hunter2";')],
  ['more_set_headers x-frame-options', `more_set_headers "X-Frame-Options: DENY";${site()}`],
  ['map $block_ua', `map $http_user_agent $block_ua { default 0; ~*bot 1; }${site()}`],
])('finds that %s differs', (name, servers) => {
  const { different } = compare(servers)
  expect(causes(different)).toEqual([`${name} differs`])
  expect(JSON.stringify(different)).not.toContain('hunter2')
})

it('compares a rate limit by its rate and exempt clients, not by the name of its zone', () => {
  const zone = `geo $remote_addr $allowlist_a { default 0; 10.0.0.0/8 1; } map $allowlist_a $limit_a { 0 $binary_remote_addr; 1 ""; }
    limit_req_zone $limit_a zone=shop_front_rps:5m rate=5r/s;${site('limit_req zone=shop_front_rps burst=25 nodelay;')}`
  const input = objects({ 'limit-rps': '5', 'limit-whitelist': '10.0.0.0/8' })
  const found = [zone, zone.replace('5r/s', '6r/s'), zone.replace('/8', '/9')].map(
    (text) => compare(text, input).different.length,
  )
  expect(found).toEqual([0, 1, 1])
})

it.each([
  ['shop/tea:80', []],
  ['shop/tea:80:PROXY', ['TCP port 9000 differs']],
  ['shop/none:80', ['TCP port 9000 differs']],
])('compares a TCP port with %s', (target, found) => {
  const stream = `stream { server { preread_by_lua_block {\n\tngx.var.proxy_upstream_name="tcp-shop-tea-80";\n}
    listen 9000; listen [::]:9000; proxy_timeout 600s; proxy_next_upstream on; proxy_next_upstream_timeout 600s;
    proxy_next_upstream_tries 3; proxy_pass upstream_balancer; } }`
  const input = [...objects(), endpointSlice('shop/tea', ['10.244.1.5']), configMap({ 9000: target }, 'tcp')]
  expect(
    causes(compareText(ingressNginxConfig(site()) + stream, input, { flags: { tcpServices: 'edge/tcp' } }).different),
  ).toEqual(found)
})

it('says which ConfigMap it used, and rejects a name that is not there', () => {
  const used = (flags, ...more) => compare(site(), [...objects(), ...more], { flags }).read[0]
  expect(used({})).toContain('no ConfigMap was found')
  expect(used({}, configMap({}))).toContain('edge/ingress-nginx-controller, which is assumed')
  expect(used({ configMap: 'edge/own' }, configMap({}, 'own'))).toMatch(/ConfigMap edge\/own$/)
  expect(() => used({ configMap: 'edge/own' }, configMap({}))).toThrow('did you mean edge/ingress-nginx-controller?')
})

it('marks the differences of canaries as intended', () => {
  const canary = JSON.parse(
    JSON.stringify(objects({ canary: 'true', 'canary-weight': '5' })).replaceAll(/front|tea/g, 'next'),
  )
  const input = (stable) => [
    ...objects(),
    ...canary,
    endpointSlice('shop/tea', stable),
    endpointSlice('shop/next', ['10.244.1.6']),
  ]
  const ordinary = ingressNginxServer(
    host,
    ingressNginxLocation('/', 'shop-next-80', 'set $namespace shop; set $ingress_name next;'),
  )
  expect(compare(site(), input(['10.244.1.5'])).different).toEqual([])
  for (const { different } of [compare(site(), input([])), compare(ordinary, input(['10.244.1.5']))])
    expect(different).toMatchObject([{ intended: 'docs/compat/ingress-nginx.md#improvements' }])
})

it.each([
  ['proxy_set_header X-Forwarded-Proto "https";', true],
  ['', false],
])('tells a header that is sent twice from one that is missing: %j', (line, isIntended) => {
  const maps = [configMap({ 'proxy-set-headers': 'edge/up' }), configMap({ 'X-Forwarded-Proto': 'https' }, 'up')]
  const { different } = compare(site(line), [...objects(), ...maps], { hasPartialInput: true })
  expect(different.map(({ intended }) => intended !== undefined)).toEqual([isIntended])
})

it.each([
  ['', true],
  ['/check', false],
])('marks the slash after an auth-url with the path %j', (path, isIntended) => {
  const url = `http://login.example${path}`
  const { different } = compare(
    site('auth_request /_external-auth-a;', login(url)),
    objects({ 'auth-url': path ? `${url}/` : url }),
  )
  expect(different.map(({ intended }) => intended !== undefined)).toEqual([isIntended])
})

it.each([
  ['http://login.example', 'http://login.example', true],
  ['http://login.example/check', 'http://login.example/check/', false],
  ['http://other.example', 'http://login.example', false],
])('excuses a login at %s against the auth-url %s: %s', (running, url, isIntended) => {
  const { different } = compare(site('auth_request /_external-auth-a;', login(running)), objects({ 'auth-url': url }))
  expect(different.map(({ intended }) => intended !== undefined)).toEqual([isIntended])
})

it.each([
  [308, 'redirect port differs'],
  [301, 'another redirect or refusal'],
])('names the cause for a %i from www that lacks our port', (status, cause) => {
  const servers = site() + ingressNginxServer(`www.${host}`, `return ${status} $scheme://${host}$request_uri;`)
  const flags = { httpPort: 8080, httpsPort: 8443 }
  const { different } = compare(servers, objects({ 'from-to-www-redirect': 'true' }), { flags })
  expect(causes(different)).toContain(cause)
  expect(causes(different).includes('redirect port differs')).toBe(status === 308)
})

it('does not excuse a lost password beside an auth-url without a path', () => {
  const both = 'auth_basic "a"; auth_basic_user_file /a; auth_request /_external-auth-a;'
  const { different } = compare(
    site(both, login('http://login.example')),
    objects({ 'auth-url': 'http://login.example' }),
  )
  expect(different.some(({ intended }) => intended === undefined)).toBe(true)
})

const grpcSite = (more = '') =>
  site(`grpc_connect_timeout 5s; ${more}`)
    .replaceAll('proxy_set_header', 'grpc_set_header')
    .replace('proxy_pass http', 'grpc_pass grpc')
const grpc = { 'backend-protocol': 'GRPC' }

it.each([
  ['grpc_set_header connection is corrected', grpcSite(), grpc],
  ['grpc_buffer_size is corrected', grpcSite(), { ...grpc, 'proxy-buffer-size': '16k' }],
  ['grpc_buffer_size differs', grpcSite('grpc_buffer_size 64k;'), { ...grpc, 'proxy-buffer-size': '16k' }],
  ['client_body_timeout is corrected', grpcSite('grpc_read_timeout 300s;'), { ...grpc, 'proxy-read-timeout': '300' }],
  ['client_body_timeout differs', grpcSite('client_body_timeout 300s;'), grpc],
  [
    'fastcgi_read_timeout is corrected',
    site().replace('proxy_pass http://', 'fastcgi_pass '),
    { 'backend-protocol': 'FCGI', 'proxy-read-timeout': '300' },
  ],
  [
    'error_page 404 is corrected',
    site('proxy_intercept_errors on; error_page 404 = @custom_upstream-default-backend_404;'),
    { 'custom-http-errors': '404', 'enable-cors': 'true' },
  ],
])('reports "%s", and labels only a correction as intended', (cause, servers, annotations) => {
  const { different } = compare(servers, objects(annotations))
  expect(different.map((one) => [one.cause, one.intended !== undefined])).toContainEqual([
    cause,
    cause.endsWith('corrected'),
  ])
})

const fastcgiSite = (more = '') => site(more).replace('proxy_pass http://', 'fastcgi_pass ')
const fastcgi = { 'backend-protocol': 'FCGI' }
const limits = { 'proxy-buffer-size': '16k', 'proxy-next-upstream': 'off', 'proxy-next-upstream-timeout': '9' }
const token = '/.well-known/acme-challenge/a'

function otherIngress(name, year, annotations, ruleHost, services) {
  const paths = Object.entries(services).map(([path, to]) => ({
    path,
    pathType: path === '/' ? 'Prefix' : 'Exact',
    backend: { service: { name: to, port: { number: 80 } } },
  }))
  const [, one] = objects(annotations, { rules: [{ host: ruleHost, http: { paths } }] })
  return { ...one, metadata: { ...one.metadata, name, creationTimestamp: `${year}-01-01T00:00:00Z` } }
}
const withSolver = [
  ...objects({ 'server-alias': 'alias.test' }),
  otherIngress('solver', 2026, {}, 'alias.test', { [token]: 'tea' }),
]
const solverSite = (to) =>
  ingressNginxServer(
    'alias.test',
    ingressNginxLocation(`= ${token}`, to) + ingressNginxLocation('/', 'upstream-default-backend'),
  )
const withCanaryOf = (year) => [
  ...['tea', 'next', 'api'].map((name) => service(`shop/${name}`)),
  otherIngress('front', 2025, {}, host, { '/': 'tea', '/api': 'api' }),
  otherIngress('copy', year, { canary: 'true' }, host, { '/': 'next', '/api': 'api' }),
]
const withSnippet = (text) => [
  ...objects(grpc),
  {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { namespace: 'ingress-nginx', name: 'ingress-nginx-controller' },
    data: { 'location-snippet': text },
  },
]

it.each([
  ['gRPC', grpcSite(), objects({ ...grpc, ...limits }), []],
  ['FastCGI', fastcgiSite('fastcgi_param HTTP_A b;'), objects({ ...fastcgi, ...limits, 'upstream-vhost': 'a' }), []],
  ['a solver on an alias', site() + solverSite('shop-tea-80'), withSolver, []],
  ['an older canary', site(), withCanaryOf(2024), []],
  ['a solver with another backend', site() + solverSite('shop-old-80'), withSolver, ['another backend']],
  ['a missing path beside a newer canary', site(), withCanaryOf(2026), ['another backend']],
  [
    'a limit of the file',
    fastcgiSite('fastcgi_connect_timeout 9s;'),
    objects(fastcgi),
    ['fastcgi_connect_timeout differs'],
  ],
  [
    'a limit of a snippet',
    grpcSite(),
    withSnippet('grpc_next_upstream_tries 9;'),
    ['grpc_next_upstream_tries differs'],
  ],
  [
    'a rule of the file',
    grpcSite('if ($http_a) { return 403; }'),
    objects(grpc),
    ['only nginx.conf has a rule for some of these requests'],
  ],
])('tells corrections from other differences for %s', (_, servers, input, others) => {
  const { different, notCompared } = compare(servers, input)
  const groups = [...different, ...notCompared]
  expect(causes(groups.filter(({ isCorrection }) => !isCorrection))).toEqual(others)
  expect(groups).not.toEqual([])
})
