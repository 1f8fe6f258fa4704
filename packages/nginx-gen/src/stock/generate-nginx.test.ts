import { snapshotOf } from '@kubewire/kube-model'
import { endpointSlice, ingress, service } from '@kubewire/kube-model/testing'
import { expect, it } from 'vitest'
import { configMap, secret } from '../fixtures/objects.ts'
import { pem } from '../fixtures/pem.ts'
import { checkConfig, generateNginx, parseConfig, simulateRequest, translateIngresses } from '../index.ts'

const paths = [{ path: '/', pathType: 'Prefix', backend: { service: { name: 'web', port: { number: 80 } } } }]

function site(name, annotations = {}, spec = {}) {
  const prefixed = Object.entries(annotations).map(([key, value]) => [`nginx.ingress.kubernetes.io/${key}`, value])
  return ingress(
    `shop/${name}`,
    { ingressClassName: 'nginx', rules: [{ host: `${name}.test`, http: { paths } }], ...spec },
    Object.fromEntries(prefixed),
  )
}

function generate(objects, settings = {}) {
  const data = { 'allow-snippet-annotations': 'true', 'annotations-risk-level': 'Critical', ...settings }
  const main = { kind: 'ConfigMap', metadata: { name: 'main', namespace: 'edge' }, data }
  const rest = [site('other'), service('shop/web'), endpointSlice('shop/web', ['10.244.0.1']), main]
  const { files, problems } = generateNginx([rest, objects], { configMap: 'edge/main' })
  const text = files.at(-1).content
  const tree = parseConfig(text).value
  expect(checkConfig(tree)).toEqual([])
  expect(text).not.toMatch(/load_module|more_|lua|include /)
  const statusOf = (name) => simulateRequest(tree, { host: `${name}.test`, path: '/' }).outcome.status ?? 'proxied'
  return { files, text, codes: problems.map(({ code }) => code), statusOf }
}

it('generates one file and no HTTPS listener for a plain Ingress', () => {
  const { files, text, codes, statusOf } = generate([])
  expect([files.length, codes, statusOf('other')]).toEqual([1, [], 'proxied'])
  expect(text).not.toContain('listen 443')
})

it.each([
  [{ 'configuration-snippet': 'more_clear_input_headers X-User;', 'denylist-source-range': '10.9.0.0/16' }],
  [{ 'configuration-snippet': 'more_set_headers -s 404 "A: b"; deny 10.9.0.0/16;' }],
  [{ 'server-snippet': 'auth_jwt on;' }],
  [{ 'enable-modsecurity': 'true', 'modsecurity-snippet': 'SecRuleEngine On' }],
])('denies only the Ingress with %j', (annotations) => {
  const { codes, statusOf } = generate(site('a', annotations))
  expect([statusOf('a'), statusOf('other')]).toEqual([503, 'proxied'])
  expect(codes).not.toEqual([])
})

it.each([
  [{ 'location-snippet': 'access_by_lua_block { ngx.exit(403) }' }],
  [{ 'use-proxy-protocol': 'true', 'use-forwarded-headers': 'true' }],
])('denies every host with the setting %j', (settings) => {
  const { codes, statusOf } = generate([], settings)
  expect([statusOf('other'), codes]).toEqual([503, ['NGX_NEEDS_MODULE']])
})

it.each([
  ['cookie affinity', site('other', { affinity: 'cookie' }), 'NGX_NEEDS_MODULE'],
  ['ewma', site('other', { 'load-balance': 'ewma' }), 'NGX_NEEDS_MODULE'],
  ['passthrough', site('a', { 'ssl-passthrough': 'true' }), 'NGX_NEEDS_MODULE'],
  ['an ExternalName', service('shop/web', { type: 'ExternalName', externalName: 'example.org' }), 'NGX_NEEDS_MODULE'],
  [
    'a route',
    { apiVersion: 'gateway.networking.k8s.io/v1', kind: 'HTTPRoute', metadata: { name: 'a' } },
    'NGX_NEEDS_MODULE',
  ],
  [
    'a host name in auth-url without resolvers',
    site('a', { 'auth-url': 'http://auth.example.org/' }),
    'NGX_NEEDS_OPTION',
  ],
  ['a missing certificate', site('a', {}, { tls: [{ hosts: ['a.test'], secretName: 'a' }] }), 'NGX_NEEDS_OPTION'],
  [
    'a redirect of the catch-all host',
    site('a', {}, { tls: [{ secretName: 'a' }], rules: [{ http: { paths } }] }),
    'NGX_NEEDS_MODULE',
  ],
  ['an Ingress without a class', site('a', {}, { ingressClassName: undefined }), 'NGX_INGRESS_NOT_SELECTED'],
  ['an unknown class', site('a', {}, { ingressClassName: 'public' }), 'NGX_INGRESS_NOT_SELECTED'],
])('reports a problem for %s', (_, object, code) => {
  expect(generate(object).codes).toContain(code)
})

it.each([Number.NaN, 0, 65_536, 80.5, '80'])('rejects the port %j', (httpPort) => {
  expect(() => generateNginx([], { httpPort })).toThrow('httpPort')
})

it('accepts the ports 1 and 65535', () => {
  expect(generateNginx([], { httpPort: 1, httpsPort: 65_535 }).files[0].content).toContain('listen 1 ')
})

it('refers to no path outside its directory, and makes only password files readable by the workers', () => {
  const ticketKey = Uint8Array.from({ length: 48 }, (_, at) => 200 + at)
  const objects = [
    site('a', { 'auth-type': 'basic', 'auth-secret': 'keys' }),
    secret('shop/keys', { auth: 'a:b', 'tls.crt': pem.certificate, 'tls.key': pem.key }),
    configMap('edge/main', { 'ssl-session-ticket-key': Buffer.from(ticketKey).toString('base64') }),
  ]
  const { files } = generateNginx(objects, { configMap: 'edge/main', defaultCertificate: 'shop/keys' })
  const byKind = Object.fromEntries(files.map((file) => [file.name.split('-')[0], file]))
  expect(byKind).toMatchObject({
    passwd: { mode: 0o644 },
    ticket: { mode: 0o600, content: ticketKey },
    default: { mode: 0o600, content: expect.stringContaining(pem.key.trim()) },
    'nginx.conf': { mode: 0o600 },
  })
  const text = byKind['nginx.conf'].content
  expect(text).not.toMatch(/^\s*(?:pid|\w+_log|\w+_path|ssl_\w+|auth_basic_user_file) "?\//m)
  for (const line of ['pid nginx.pid;', 'access_log access.log', 'error_log error.log']) expect(text).toContain(line)
  expect(files.filter(({ name }) => name.includes('/'))).toEqual([])
})

it('denies each Ingress whose snippet needs a module, and serves the others', () => {
  const needing = { 'configuration-snippet': 'js_content a; deny all;' }
  const foreign = site('c', { 'upstream-vhost': 'js_a' })
  foreign.metadata.annotations['example.org/server-snippet'] = 'js_content a;'
  const { statusOf } = generate([site('a', needing), site('b', needing), foreign], { 'use-forwarded-headers': 'true' })
  expect(['a', 'b', 'c'].map(statusOf)).toEqual([503, 503, 'proxied'])
})

it('translateIngresses reports each Ingress that it skips, unless it belongs to another controller', () => {
  const ofClass = (controller) => ({ kind: 'IngressClass', metadata: { name: 'nginx' }, spec: { controller } })
  const paths = (objects, options) => translateIngresses(snapshotOf(objects), options).problems.map(({ path }) => path)
  expect(paths([site('a'), { metadata: { name: 'b' } }])).toEqual(['kind', 'spec.ingressClassName'])
  expect(paths([site('a'), ofClass('k8s.io/ingress-nginx')], { watchNamespaceSelector: 'a=b' })).toEqual([
    'metadata.namespace',
  ])
  expect(paths([site('a'), ofClass('example.org/other')])).toEqual([])
})
