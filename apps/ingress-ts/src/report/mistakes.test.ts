// Tests what the controller reports for common mistakes of operators. The comments in the table name the file, under
// internal/ingress/controller, where ingress-nginx 1.15 logs the same mistake.

import { snapshotOf } from '@kubewire/kube-model'
import { endpointSlice, service } from '@kubewire/kube-model/testing'
import { addedEntries, Pipeline } from '@kubewire/nginx-gen/internal'
import { expect, it } from 'vitest'
import { createProblemReporter } from './problem-reporter.ts'

const flags = { 'controller-class': 'k8s.io/ingress-nginx', 'ingress-class': 'nginx' }
const gatewayApi = 'gateway.networking.k8s.io/v1'
const object = (apiVersion, kind, name, rest) => ({ apiVersion, kind, metadata: { namespace: 'shop', name }, ...rest })
const configMap = (name, data = {}) => object('v1', 'ConfigMap', name, { data })
const web = (name = 'web', spec = {}) =>
  service(`shop/${name}`, { ports: [{ port: 80, targetPort: 8080, protocol: 'TCP' }], ...spec })
const ingressClass = (name, controller) =>
  object('networking.k8s.io/v1', 'IngressClass', name, { metadata: { name }, spec: { controller } })

function site({ name = 'a', to = 'web', port = 80, annotations = {}, ...spec } = {}) {
  const path = { path: '/', pathType: 'Prefix', backend: { service: { name: to, port: { number: port } } } }
  const prefixed = Object.entries(annotations).map(([key, value]) => [
    key.includes('/') ? key : `nginx.ingress.kubernetes.io/${key}`,
    value,
  ])
  return object('networking.k8s.io/v1', 'Ingress', name, {
    metadata: { namespace: 'shop', name, annotations: Object.fromEntries(prefixed) },
    spec: { ingressClassName: 'nginx', rules: [{ host: `${name}.example.org`, http: { paths: [path] } }], ...spec },
  })
}

const annotated = (name) => site({ ingressClassName: undefined, annotations: { 'kubernetes.io/ingress.class': name } })

const routeTo = (name, port, protocol = 'HTTP') => [
  object(gatewayApi, 'GatewayClass', 'ours', {
    metadata: { name: 'ours' },
    spec: { controllerName: 'kubewire/ingress-ts' },
  }),
  object(gatewayApi, 'Gateway', 'edge', {
    spec: { gatewayClassName: 'ours', listeners: [{ name: 'main', protocol, port: protocol === 'HTTP' ? 80 : 5432 }] },
  }),
  object(gatewayApi, `${protocol}Route`, 'r', {
    spec: { parentRefs: [{ name: 'edge' }], rules: [{ backendRefs: [{ name, port }] }] },
  }),
]

/** Starts a pipeline and a problem reporter on a healthy cluster, with these objects added or replaced. */
function start(objects, options = {}, firstPolls = 2) {
  const healthy = [ingressClass('nginx', flags['controller-class']), configMap('settings'), web()]
  const all = new Map([...healthy, ...objects].map((one) => [`${one.kind} ${one.metadata.name}`, one]))
  let snapshot = snapshotOf([...all.values()])
  const slices = new Map([['shop/web', [endpointSlice('shop/web', ['10.244.0.5'])]]])
  const gateway = snapshot.gateways && { controllerName: 'kubewire/ingress-ts', shared: ['*'] }
  const pipeline = new Pipeline(
    {
      snapshot: () => snapshot,
      endpointSlicesOf: (key) => slices.get(key) ?? [],
      unfetchedSecrets: () => new Set(),
      resolve: (name) => (name === 'db.example.net' ? ['203.0.113.5'] : []),
    },
    {
      options: { configMap: 'shop/settings', host: { addresses: [], hasResolver: true }, gateway, ...options },
      ...{ paths: {}, routes: 'data', filesDir: '', fallbackCertificate: '' },
    },
  )
  const [lines, events] = [[], []]
  const at = (level) => (message, fields) => lines.push(`${level} ${message} ${JSON.stringify(fields)}`)
  const log = { debug() {}, info: at('I'), warn: at('W'), error: at('E') }
  const tell = ({ object, reason }) => events.push(`${object.kind} ${object.metadata.name} ${reason}`)
  let nowMs = 0
  const reporter = createProblemReporter({ log, events: { record: tell }, flags }, pipeline, () => nowMs)
  const pass = (polls) => {
    pipeline.update()
    reporter.reportNewProblems(addedEntries(pipeline.outputs.problems).map(([, problem]) => problem))
    pipeline.outputs.problems.commit()
    for (let left = polls; left > 0; left--, nowMs += 500) reporter.reportDeferredProblems()
  }
  const setEndpoints = (key, addresses) => {
    slices.set(key, [endpointSlice(key, addresses)])
    pipeline.markChanged({ kind: 'endpointSlices', key })
  }
  const add = (added) => {
    snapshot = snapshotOf([...all.values(), added])
    pipeline.markChanged({ kind: 'kinds', key: '' })
  }
  pass(firstPolls)
  return { lines, events, pass, setEndpoints, add }
}

const tcp = { tcpServices: 'shop/tcp' }
const external = (externalName) => web('db', { type: 'ExternalName', externalName })

it.each([
  // store/store.go: "Ignoring ingress because of error while validating ingress class"
  [
    'no class',
    [site({ ingressClassName: undefined })],
    /^W .*Ingress shop\/a .*has no class.*set spec.ingressClassName/,
  ],
  [
    'an unknown class',
    [site({ ingressClassName: 'ngnix' })],
    /^W .*Ingress shop\/a .*ngnix.* does not exist.*create one/,
  ],
  ['an unknown class annotation', [annotated('public')], /^W .*Ingress shop\/a .*got "public".*--ingress-class/],
  [
    'another controller in the class nginx',
    [site(), ingressClass('nginx', 'nginx.org/ingress-controller')],
    /^I .*Ingress shop\/a .*nginx.org\/ingress-controller.*--controller-class/,
  ],
  [
    'no permission for IngressClasses',
    [site()],
    /^W .*Ingress shop\/a .*not readable.*ServiceAccount/,
    [],
    { hasIngressClasses: false },
  ],
  // controller.go: "Service … does not have any active Endpoint"
  [
    'no ready endpoint',
    [site({ to: 'idle' }), web('idle')],
    /^W .*Service shop\/idle: .*no ready endpoint.*Ingress shop\/a.*selector/,
  ],
  [
    'a route to no ready endpoint',
    [...routeTo('idle', 80), web('idle')],
    /^W .*Service shop\/idle: .*no ready endpoint.*selector/,
  ],
  [
    'a TCPRoute to no ready endpoint',
    [...routeTo('idle', 80, 'TCP'), web('idle')],
    /^W .*Service shop\/idle: .*TCPRoute shop\/r.*selector/,
    [],
    { gateway: { controllerName: 'kubewire/ingress-ts', assumedClasses: [] } },
  ],
  [
    'a TCP port without an endpoint',
    [configMap('tcp', { 5432: 'shop/idle:80' }), web('idle')],
    /^W .*Service shop\/idle: .*TCP port 5432.*selector/,
    [],
    tcp,
  ],
  [
    'a port that the Service lacks',
    [site({ port: 81 })],
    /^W .*Ingress shop\/a .*Service shop\/web has no port "81", only 80.*name a port/,
    ['Ingress a BackendNotFound'],
  ],
  [
    'a route to a port that the Service lacks',
    routeTo('web', 81),
    /^E .*HTTPRoute shop\/r .*81.*correct the backendRef/,
    ['HTTPRoute r BackendNotFound'],
  ],
  [
    'an ExternalName that does not resolve',
    [site({ to: 'db' }), external('typo.example.net')],
    /^W .*Service shop\/db .*does not resolve.*correct spec.externalName/,
  ],
  // controller.go: "Service … of type ExternalName not allowed"
  [
    'a disabled ExternalName',
    [site({ to: 'db' }), external('db.example.net')],
    /^W .*Service shop\/db .*disabled.*--disable-svc-external-name/,
    [],
    { disableExternalName: true },
  ],
  // controller.go: "Error obtaining Endpoints for Service", "Error getting Service"
  [
    'a missing Service',
    [site({ to: 'wbe' })],
    /^W .*Ingress shop\/a .*does not exist.*create Service shop\/wbe/,
    ['Ingress a BackendNotFound'],
  ],
  [
    'a TCP port to a missing Service',
    [configMap('tcp', { 5432: 'shop/db:80' })],
    /^W .*ConfigMap shop\/tcp .*shop\/db does not exist.*give the entry/,
    [],
    tcp,
  ],
  // store/store.go: "Unexpected error reading configuration configmap"; controller.go: "Error getting ConfigMap"
  [
    'a missing --configmap',
    [],
    /^W .*ConfigMap shop\/typo: --configmap.*create ConfigMap/,
    [],
    { configMap: 'shop/typo' },
  ],
  [
    'a --configmap that is not watched',
    [],
    /^W .*ConfigMap lab\/main: .*--watch-namespace.*move/,
    [],
    { configMap: 'lab/main', watchNamespace: 'shop' },
  ],
  [
    'a missing --tcp-services-configmap',
    [],
    /^W .*ConfigMap shop\/tcp: --tcp-services-configmap.*create ConfigMap/,
    [],
    tcp,
  ],
  // controller.go: "Error getting SSL certificate"
  [
    'a missing TLS Secret',
    [site({ tls: [{ hosts: ['a.example.org'], secretName: 'cert' }] })],
    /^W .*Ingress shop\/a .*default certificate.*create Secret shop\/cert/,
  ],
  [
    'a TLS Secret that was never usable',
    [
      site({ tls: [{ hosts: ['a.example.org'], secretName: 'cert' }] }),
      object('v1', 'Secret', 'cert', { data: { 'tls.crt': btoa('-----BEGIN CERTIFICATE-----'), 'tls.key': 'a2V5' } }),
    ],
    /^W .*Ingress shop\/a .*tls.crt is damaged.*default certificate/,
    ['Ingress a Ignored'],
  ],
  // store/store.go: the Event AnnotationParsingFailed, and the error of the annotation parser
  [
    'a missing auth-secret',
    [site({ annotations: { 'auth-type': 'basic', 'auth-secret': 'users' } })],
    /^E .*Ingress shop\/a .*auth-secret.*create Secret shop\/users/,
    ['Ingress a AnnotationParsingFailed'],
  ],
  [
    'a snippet above annotations-risk-level',
    [site({ annotations: { 'configuration-snippet': 'gzip on;' } })],
    /^E .*Ingress shop\/a .*configuration-snippet.*change .* in the controller's ConfigMap/,
    ['Ingress a AnnotationParsingFailed'],
  ],
  // controller.go: "cannot merge alternative backend … into hostname … that does not exist"
  [
    'a canary without a main Ingress',
    [site({ annotations: { canary: 'true', 'canary-weight': '5' } })],
    /^W .*Ingress shop\/a .*found none.*give the canary/,
    ['Ingress a Ignored'],
  ],
])('logs the object, cause and fix of %s once', (_, objects, line, events = [], options = {}) => {
  const controller = start(objects, options)
  controller.pass(4)
  expect([controller.lines, controller.events]).toEqual([[expect.stringMatching(line)], events])
})

it.each([
  ['a healthy Ingress and route', [site(), ...routeTo('web', 80)]],
  ['a backend that names the targetPort', [site({ port: 8080 })]],
  ['an ExternalName without that port', [site({ to: 'db', port: 5432 }), external('db.example.net')]],
  [
    'a broken Ingress of another class',
    [site({ ingressClassName: 'alb', to: 'none' }), ingressClass('alb', 'aws/alb')],
  ],
  ['the annotation of another class', [annotated('alb'), ingressClass('alb', 'aws/alb')]],
  [
    'an Ingress without a class in an unwatched namespace',
    [site({ ingressClassName: undefined })],
    { watchNamespaceSelector: 'team=a' },
  ],
  ['an unused Service without endpoints', [web('idle')]],
])('reports nothing for %s', (_, objects, options = {}) => {
  const { lines, events } = start(objects, options)
  expect([...lines, ...events]).toEqual([])
})

it('logs each time that a Service is scaled to zero, but not a gap of under half a second', () => {
  const { lines, events, pass, setEndpoints } = start([site()])
  const scale = (addresses, polls) => {
    setEndpoints('shop/web', addresses)
    pass(polls)
    return lines.length
  }
  const ready = ['10.244.0.6']
  const counts = [scale([], 1), scale(ready, 2), scale([], 2), scale([], 2), scale(ready, 2), scale([], 2)]
  expect([counts, events]).toEqual([[0, 0, 1, 1, 1, 2], []])
})

it('summarizes the log lines of 300 Services without endpoints, and still logs a different mistake individually', () => {
  const names = Array.from({ length: 300 }, (_, at) => `app${at}`)
  const { lines } = start([...names.flatMap((name) => [web(name), site({ name, to: name })]), site({ port: 81 })])
  expect(lines).toHaveLength(22)
  expect(lines.at(-1)).toMatch(/^W more Services have no ready endpoint.*"count":280,"examples":"Service shop\/app/)
  expect(lines.join()).toContain('has no port "81"')
})

const snippetsAllowed = configMap('settings', {
  'allow-snippet-annotations': 'true',
  'annotations-risk-level': 'Critical',
})
const moved = { 'permanent-redirect': 'https://new.example.org' }
const notFound = ['Ingress a BackendNotFound']

it.each([
  [moved, []],
  [{ 'temporal-redirect': 'https://new.example.org' }, []],
  [{ 'rewrite-target': 'https://new.example.org/' }, []],
  [{ 'configuration-snippet': 'return 410;' }, []],
  [{ 'configuration-snippet': 'rewrite ^/(.*)$ /new/$1 permanent;' }, []],
  [{ 'server-snippet': 'return 301 https://new.example.org;' }, []],
  [{ 'app-root': '/app' }, notFound],
  [{ 'configuration-snippet': 'if ($arg_old) { return 410; }' }, notFound],
  [{ 'configuration-snippet': 'if ($arg_new) { break; } return 410;' }, notFound],
  [{ 'configuration-snippet': 'rewrite ^/$ /new permanent;' }, notFound],
])('a placeholder Service or port with %j gets the Events %j', (annotations, events) => {
  for (const backend of [{ to: 'placeholder' }, { port: 81 }])
    expect(start([snippetsAllowed, site({ ...backend, annotations })]).events).toEqual(events)
})

function besideA(options) {
  const other = site({ name: 'b', ...options })
  other.spec.rules[0].host = 'a.example.org'
  return other
}

it('reports a missing Service that an older redirect of the host names too', () => {
  const api = besideA({ to: 'wbe' })
  api.spec.rules[0].http.paths[0].path = '/api'
  expect(start([site({ to: 'wbe', annotations: moved }), api]).events).toEqual(['Ingress b BackendNotFound'])
})

it.each(['idle', 'wbe'])('states no status for the Service %s of a canary, or beside a default-backend', (to) => {
  const canary = [site(), besideA({ to, annotations: { canary: 'true' } })]
  for (const objects of [canary, [site({ to, annotations: { 'default-backend': 'web' } })]])
    expect(start([web('idle'), ...objects]).lines).toEqual([expect.not.stringContaining('503')])
})

function routeWith(rule) {
  const objects = routeTo('web', 80)
  Object.assign(objects.at(-1).spec.rules[0], rule)
  return objects
}

const filtered = routeWith({
  filters: [{ type: 'ExtensionRef', extensionRef: { group: '', kind: 'ConfigMap', name: 'login' } }],
})
const login = { 'auth-type': 'basic', 'auth-secret': 'users' }
const users = object('v1', 'Secret', 'users', { data: { auth: btoa('ann:{PLAIN}secret') } })
const grant = object(gatewayApi, 'ReferenceGrant', 'shop', {
  metadata: { namespace: 'data', name: 'shop' },
  spec: {
    from: [{ group: 'gateway.networking.k8s.io', kind: 'HTTPRoute', namespace: 'shop' }],
    to: [{ group: '', kind: 'Service' }],
  },
})

it('does not suggest a Service for the missing ConfigMap of an ExtensionRef', () => {
  expect(start(filtered).lines).toEqual([expect.stringMatching(/ConfigMap shop\/login.*"fix":"(?!.*Service)/)])
})

it.each([
  ["an Ingress's Secret", [site({ annotations: login })], users],
  ["an ExtensionRef's Secret", [...filtered, configMap('login', login)], users],
  [
    'a ReferenceGrant',
    [service('data/db'), ...routeWith({ backendRefs: [{ namespace: 'data', name: 'db', port: 80 }] })],
    grant,
  ],
])('records an Event for %s only if it is more than one poll late', (_, objects, late) => {
  const counts = [1, 2].map((polls) => {
    const { events, add, pass } = start(objects, {}, polls)
    add(late)
    pass(3)
    return events.length
  })
  expect(counts).toEqual([0, 1])
})

const challengePath = '/.well-known/acme-challenge/token'

function withPaths(ingress, ...paths) {
  const [rule] = ingress.spec.rules
  rule.http.paths = paths.map((path) => ({ ...rule.http.paths[0], path }))
  return ingress
}

function routeWithPath(value) {
  const objects = routeTo('solver', 80)
  objects.at(-1).spec.rules[0].matches = [{ path: { type: 'Exact', value } }]
  return objects
}

it.each([
  ["an Ingress's challenge path", [withPaths(site({ to: 'solver' }), challengePath)], []],
  ["a route's challenge path", routeWithPath(challengePath), []],
  ['a challenge path and a page', [withPaths(site({ to: 'solver' }), challengePath, '/page')], notFound],
  ["a route's page", routeWithPath('/page'), ['HTTPRoute r BackendNotFound']],
])('the deleted Service of %s gets the Events that its owner needs', (_, objects, expected) => {
  const { events, lines } = start(objects)
  expect([events, lines.length]).toEqual([expected, expected.length])
})

it('reports a route that loses every match, and names the winner', () => {
  const objects = routeTo('web', 80)
  const copy = { ...objects.at(-1), metadata: { namespace: 'shop', name: 'second' } }
  const { events, lines } = start([...objects, copy])
  expect(events).toEqual(['HTTPRoute second DuplicateMatches'])
  expect(lines).toEqual([expect.stringMatching(/^W .*HTTPRoute shop\/second .*HTTPRoute shop\/r;/)])
})
