// One mistake in a scenario or a manifest is reported as such, and leaves the other results.
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are Flux variables
import { symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import {
  app,
  config,
  deployment,
  diff,
  ingress,
  object,
  repository,
  run,
  service,
  useScratch,
} from '../fixtures/charts.ts'

useScratch()

const url = 'http://web.example.org/'
const runScenario = (objects, keys) =>
  run('test', join(repository({ 'all.yaml': objects, 'test.yaml': { manifests: ['all.yaml'], ...keys } }), 'test.yaml'))
const lint = (objects) => run('lint', '-f', join(repository({ 'all.yaml': objects }), 'all.yaml'))

describe('an unknown name', () => {
  const site = [app('web'), app('db'), ingress()]
  const reaches = { to: url, expect: { verdict: 'reaches' } }
  const query = (name) => ({
    q: 'web.default.svc.cluster.local A',
    expect: { answer: [`web.default.svc.cluster.local. 5 IN A {{service/default/${name}}}`] },
  })
  const flow = (name) => ({
    from: { kind: 'pod', ip: '10.244.0.9' },
    to: { ip: `{{service/default/${name}}}`, port: 80, protocol: 'tcp' },
    expect: { verdict: 'accept' },
  })
  const request = (name) => ({
    host: 'web.example.org',
    headers: { 'X-Peer': `{{service/default/${name}}}` },
    expect: { status: 200 },
  })

  it.each([
    { connections: [{ ...reaches, from: 'deploy/default/wbe', expect: { verdict: 'fails' } }, reaches] },
    { connections: [{ ...reaches, from: 'node/wbe' }, reaches] },
    { connections: [reaches], requireLogin: [{ from: 'deploy/default/wbe', to: url }] },
    { connections: [reaches], isolated: [{ from: 'deploy/default/wbe', to: 'svc/default/db' }] },
    { connections: [reaches], isolated: [{ to: 'svc/default/wbe' }] },
    { connections: [reaches], isolated: [{ to: 'deploy/default/wbe' }] },
    { queries: [query('wbe'), query('web')] },
    { config: { nodeName: 'a' }, flows: [flow('web')], steps: [{ flows: [flow('wbe')] }] },
    { requests: [request('wbe'), request('web')] },
  ])('fails only its assertion in %j', async (keys) => {
    expect(await runScenario(site, keys)).toMatch(/^1.*wbe.*# [1-9] passed, 1 failed/s)
  })

  it('differs from a malformed name, which is an error of the file', async () => {
    expect(await runScenario(site, { connections: [reaches], isolated: [{ to: 'db:80' }] })).toMatch(/^3/)
  })
})

it.each([
  [3, { scenario: 'closed', isolate: [] }],
  [3, { manifests: ['../all.yaml'], isolate: [] }],
  [3, { environment: 'prod', isolate: [{ to: 'svc/default/db' }] }],
  [3, { conections: [{ to: 'db:80', expect: { verdict: 'fails' } }] }],
  [0, { environment: 'prod', manifests: [{ kind: 'Service' }], mail: [{ to: 'a@example.org' }] }],
])('exits with %i for a link to %j', async (code, linked) => {
  const good = { manifests: ['../all.yaml'], connections: [{ to: url, expect: { verdict: 'reaches' } }] }
  const directory = repository({ 'all.yaml': [app('web'), ingress()], 'tests/good.yaml': good, 'shared.yaml': linked })
  symlinkSync('../shared.yaml', join(directory, 'tests/linked.yaml'))
  expect(await run('test', join(directory, 'tests'))).toMatch(new RegExp(`^${code}.*1 passed`, 's'))
})

const gateway = object('gateway.networking.k8s.io/v1', 'Gateway', 'edge', {
  gatewayClassName: 'kubewire',
  listeners: [{ name: 'http', port: 80, protocol: 'HTTP' }],
})
const route = (host, rule = {}) =>
  object('gateway.networking.k8s.io/v1', 'HTTPRoute', 'web', {
    parentRefs: [{ name: 'edge' }],
    hostnames: [host],
    rules: [{ backendRefs: [{ name: 'web', port: 80 }], ...rule }],
  })

describe('an unresolved variable in a Secret', () => {
  const secret = (data) => ({ ...object('v1', 'Secret', 'users'), data })
  const annotated = (settings) => {
    const entries = Object.entries(settings).map(([key, value]) => [`nginx.ingress.kubernetes.io/${key}`, value])
    return { ...ingress(), metadata: { name: 'web', annotations: Object.fromEntries(entries) } }
  }
  const login = { 'auth-type': 'basic', 'auth-secret': 'users' }
  const filter = { type: 'ExtensionRef', extensionRef: { group: '', kind: 'ConfigMap', name: 'login' } }
  const filtered = [
    gateway,
    route('web.example.org', { filters: [filter] }),
    { ...object('v1', 'ConfigMap', 'login'), data: login },
  ]
  const infrastructure = { parametersRef: { group: '', kind: 'ConfigMap', name: 'login' } }
  const withParameters = [
    { ...gateway, spec: { ...gateway.spec, infrastructure } },
    route('web.example.org'),
    filtered[2],
  ]

  it.each([
    ['a password file', annotated(login), 'auth'],
    ['a password', annotated({ ...login, 'auth-secret-type': 'auth-map' }), 'ann'],
    ['a CA for clients', annotated({ 'auth-tls-secret': 'default/users' }), 'ca.crt'],
    ['a CA for the backend', annotated({ 'proxy-ssl-secret': 'default/users', 'backend-protocol': 'HTTPS' }), 'ca.crt'],
    ["a route filter's password file", filtered, 'auth'],
    ["a Gateway's password file", withParameters, 'auth'],
  ])('for %s passes lint, and leaves a denial undecided', async (_, routing, key) => {
    const objects = [app('web'), routing, secret({ [key]: '${USERS}' })]
    expect(await lint(objects)).toMatch(
      key === 'ca.crt' ? /^0.*defined elsewhere/s : /^0.*unresolved variable \$\{USERS\}.*variables in kubewire\.yaml/s,
    )
    const connections = [{ to: url, expect: { verdict: 'fails' } }]
    expect(await runScenario(objects, { connections })).toMatch(
      /^1.*found unknown.*USERS.*variables in kubewire\.yaml/s,
    )
  })

  it('does not excuse a missing key', async () => {
    expect(await lint([app('web'), annotated(login), secret({ users: '${USERS}' })])).toMatch(/^1.*has no key "auth"/s)
  })
})

describe.each([{ file: 'k8s/all.yaml' }, { directory: 'k8s' }])('an unresolved variable in a route of %j', (source) => {
  const files = (...routes) => ({ 'k8s/all.yaml': [app('web'), app('db'), gateway, ...routes], ...config([source]) })
  const unresolved = route('web.${DOMAIN}')

  it('fails diff with the place for its value, until it is accepted', async () => {
    const [before, after] = [repository(files()), repository(files(unresolved))]
    const check = () => run('diff', before, after, '--accepted=kubewire-accepted.yaml', '-o', 'markdown')
    expect(await check()).toMatch(/^1.*DOMAIN.*variables in kubewire\.yaml/s)
    expect(await run('init', '--accept', before, after)).toMatch(/^0/)
    expect(await check()).toMatch(/^0/)
  })

  it('does not fail the diff of another change', async () => {
    expect(await diff(files(unresolved), files(unresolved, object('v1', 'ServiceAccount', 'a')))).toMatch(/^0/)
  })

  it.each([
    [1, 'office'],
    [0, 'unused'],
  ])('exits with %i for a wider allow list in the ConfigMap %s', async (code, name) => {
    const filter = { type: 'ExtensionRef', extensionRef: { group: '', kind: 'ConfigMap', name: 'office' } }
    const allowing = (range) =>
      files(route('web.${DOMAIN}', { filters: [filter] }), {
        ...object('v1', 'ConfigMap', name),
        data: { 'whitelist-source-range': range },
      })
    expect(await diff(allowing('10.0.0.0/8'), allowing('0.0.0.0/0'))).toMatch(new RegExp(`^${code}`))
  })

  const withLogin = (settings) => {
    const entries = Object.entries(settings).map(([key, value]) => [`nginx.ingress.kubernetes.io/${key}`, value])
    const annotations = Object.fromEntries(entries)
    const [rule] = ingress().spec.rules
    return { ...ingress(), metadata: { name: 'web', annotations }, spec: { rules: [{ ...rule, host: 'a.${DOMAIN}' }] } }
  }
  const login = { 'auth-type': 'basic', 'auth-secret': 'users' }
  const loginFilter = { type: 'ExtensionRef', extensionRef: { group: '', kind: 'ConfigMap', name: 'login' } }

  it.each([
    ['an Ingress', [withLogin(login)]],
    ["an Ingress's client certificates", [withLogin({ 'auth-tls-secret': 'default/users' })]],
    [
      "a route's filter",
      [route('web.${DOMAIN}', { filters: [loginFilter] }), { ...object('v1', 'ConfigMap', 'login'), data: login }],
    ],
  ])('fails diff for an edit of the Secret of %s, and passes for another Secret', async (_, routing) => {
    const secret = (name, auth) => ({ ...object('v1', 'Secret', name), stringData: { auth } })
    const editing = (name) => diff(...['ann:x', 'ann:x\nbob:y'].map((auth) => files(...routing, secret(name, auth))))
    expect(await editing('users')).toMatch(/^1.*Secret default\/users/s)
    expect(await editing('unused')).toMatch(/^0/)
    const renewed = (text) => files(...routing, { ...secret('users'), stringData: { auth: 'ann:x', 'tls.crt': text } })
    expect(await diff(renewed('old'), renewed('new'))).toMatch(/^0/)
  })

  it.each([
    [1, 'Gateway', 'second'],
    [0, 'Gateway', 'unused'],
    [1, 'ConfigMap', 'office'],
    [0, 'ConfigMap', 'unused'],
  ])('exits with %i for removing the %s %s', async (code, kind, name) => {
    const filter = { type: 'ExtensionRef', extensionRef: { group: '', kind: 'ConfigMap', name: 'office' } }
    const skipped = route('web.${DOMAIN}', { filters: [filter] })
    skipped.spec.parentRefs = [{ name: 'second' }]
    const removed = kind === 'Gateway' ? { ...gateway, metadata: { name } } : object('v1', kind, name)
    expect(await diff(files(skipped, removed), files(skipped))).toMatch(new RegExp(`^${code}`))
  })

  it.each([
    [1, 'may have any namespace', { kind: 'Gateway', namespace: '${EDGE}' }],
    [1, 'has no namespace', { kind: 'Gateway' }],
    [0, 'has another namespace', { kind: 'Gateway', namespace: 'edge' }],
    [0, 'has another kind', { kind: 'ListenerSet', namespace: 'old' }],
  ])('exits with %i for removing a Gateway if the parent of its name %s', async (code, _, parent) => {
    const skipped = route('web.${DOMAIN}')
    skipped.spec.parentRefs = [{ name: 'second', ...parent }]
    const removed = { ...gateway, metadata: { namespace: 'old', name: 'second' } }
    expect(await diff(files(skipped, removed), files(skipped))).toMatch(new RegExp(`^${code}`))
  })

  it('lets no assertion call its backend closed', async () => {
    const scenario = {
      complete: true,
      connections: [
        { from: 'deploy/default/web', to: 'db:80', expect: { verdict: 'reaches' } },
        { to: url, expect: { verdict: 'fails' } },
      ],
      isolated: [{ from: '203.0.113.9', to: 'svc/default/web' }],
    }
    const directory = repository({ ...files(unresolved), 'test.yaml': scenario })
    expect(await run('test', join(directory, 'test.yaml'))).toMatch(
      source.file ? /^3.*variables in kubewire\.yaml/s : /^1.*variables in kubewire\.yaml.*1 passed, 2 failed/s,
    )
  })
})

describe('an unresolved variable in a named file', () => {
  const admin = { ...ingress('/admin'), metadata: { name: 'admin' } }
  admin.spec.rules[0].http.paths[0].backend.service.port.number = '${PORT}'
  const site = [app('web'), ingress('/public'), admin]
  const unreadable = /^3.*\$\{PORT\} is unresolved.*variables in kubewire\.yaml/s

  it.each([
    [site, { connections: [{ to: `${url}admin`, expect: { verdict: 'fails' } }] }],
    [site, { requests: [{ host: 'web.example.org', path: '/admin', expect: { status: 404 } }] }],
    [app('web', '${PORT}'), { queries: [{ q: 'web.default.svc.cluster.local A', expect: { rcode: 'NXDOMAIN' } }] }],
  ])('passes no assertion that holds only without its object (%#)', async (objects, keys) => {
    expect(await runScenario(objects, keys)).toMatch(unreadable)
  })

  it.each([['audit'], ['ingress', 'render'], ['explain', url]])('gives exit code 3 in %s', async (...command) => {
    expect(await run(...command, '-f', join(repository({ 'all.yaml': site }), 'all.yaml'))).toMatch(unreadable)
  })

  it('fails the diff that adds Pods to a LoadBalancer Service with the variable', async () => {
    const exposed = service('db', '${PORT}', { type: 'LoadBalancer' })
    const before = { 'all.yaml': [app('web'), exposed], ...config([{ file: 'all.yaml' }]) }
    expect(await diff(before, { 'all.yaml': [app('web'), exposed, deployment('db')] })).toMatch(unreadable)
  })
})

it('exits with 3 for a route that is malformed without a variable', async () => {
  const before = { 'all.yaml': app('web'), ...config([{ file: 'all.yaml' }]) }
  expect(await diff(before, { 'all.yaml': [app('web'), route('Web_Example')] })).toMatch(/^3/)
})
