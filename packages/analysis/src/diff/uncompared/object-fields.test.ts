import { describe, expect, it } from 'vitest'
import { withField } from '../../fixtures/api-fields.ts'
import { controllerSettings, secret } from '../../fixtures/changes.ts'
import {
  app,
  configMap,
  deployment,
  endpointSlice,
  gateway,
  ingress,
  object,
  peer,
  policy,
  route,
  routeRuleTo,
  service,
  withMetadata,
} from '../../fixtures/objects.ts'
import { toInput } from '../../input/to-input.ts'
import { diffDns, diffProxy } from '../diff.ts'
import { diff } from '../diff-all.ts'
import { failingSections } from '../report/network-diff.ts'

const inputOf = (objects, more) => ({ ...toInput([objects].flat(2)), ...more })
const compare = (before, after, more) => diff(inputOf(before, more), inputOf(after))
const sectionsOf = (...sides) => failingSections(compare(...sides)).filter((section) => section !== 'changes')
const reviewOf = (...sides) => (compare(...sides).uncomparedChanges ?? []).join('\n').replaceAll('default/', '')
const set = (one, path, value) => withField(one, path.split(' '), value)
const labelled = (one, labels) => withMetadata(one, { labels })
const namespace = (name, labels) => object('v1 Namespace', name, undefined, { labels })

const balancer = (spec) => service('web', { type: 'LoadBalancer', ...spec })
const knative = object('serving.knative.dev/v1 Service', 'web', { template: {} })
const local = { 'networking.knative.dev/visibility': 'cluster-local' }
const ingressRoute = (apiVersion) => object(`${apiVersion} IngressRoute`, 'web', { routes: [] })
const pool = object('cilium.io/v2 CiliumLoadBalancerIPPool', 'wan', {
  serviceSelector: { matchLabels: { pool: 'wan' } },
})
const farRoute = route('shop/web', [routeRuleTo('web')], { parentRefs: [{ name: 'edge', namespace: 'edge' }] })
const job = (name, labels) => object('batch/v1 Job', name, { template: { metadata: { labels }, spec: {} } })
const redirect = (requestRedirect) => route('web', [{ filters: [{ type: 'RequestRedirect', requestRedirect }] }])

it.each([
  ['a Knative Service becomes public', labelled(knative, local), knative, 'networking.knative.dev/visibility'],
  [
    'a load balancer gets another address',
    balancer({ loadBalancerIP: '192.0.2.1' }),
    balancer({ loadBalancerIP: '192.0.2.2' }),
    'spec.loadBalancerIP',
  ],
  ['a Service becomes headless', service('web'), service('web', { clusterIP: 'None' }), 'spec.clusterIP'],
  [
    'a route moves to another API group',
    ...['traefik.io/v1alpha1', 'traefik.containo.us/v1alpha1'].map(ingressRoute),
    'apiVersion',
  ],
  [
    'a label selects another pool',
    ...['lan', 'wan'].map((name) => [pool, labelled(balancer(), { pool: name })]),
    'metadata.labels.pool',
  ],
  [
    'a Namespace loses a label, and its Gateway is elsewhere',
    [farRoute, namespace('shop', { access: 'a' })],
    [farRoute, namespace('shop')],
    'Namespace shop access',
  ],
  ['such a Namespace is deleted', [farRoute, namespace('shop', { access: 'a' })], farRoute, 'Namespace shop access'],
  [
    'another Namespace takes a mesh label',
    ...['a', 'b'].map((name) => namespace(name, { 'istio-injection': 'enabled' })),
    'Namespace b',
  ],
  [
    'a label moves to another Job',
    [job('a', { 'x.test/db': 'yes' }), job('b')],
    [job('a'), job('b', { 'x.test/db': 'yes' })],
    'Job b',
  ],
  [
    'a Service gets further endpoints',
    app('web'),
    [app('web'), endpointSlice('web', ['192.0.2.1'])],
    'endpoints[*].addresses[*]',
  ],
  [
    'a redirect gets another host',
    ...['a.test', 'b.test'].map((hostname) => [gateway('edge'), redirect({ hostname })]),
    'requestRedirect.hostname',
  ],
  [
    'a Service becomes a hook',
    service('web'),
    withMetadata(service('web'), { annotations: { 'helm.sh/hook': 'pre-delete' } }),
    'helm.sh/hook',
  ],
])('names the field if %s', (_, before, after, field) => {
  expect(reviewOf(before, after)).toContain(field)
})

const defaults = {
  type: 'ClusterIP',
  sessionAffinity: 'None',
  internalTrafficPolicy: 'Cluster',
  ipFamilyPolicy: 'SingleStack',
  ipFamilies: ['IPv4'],
  publishNotReadyAddresses: false,
}
const podDefaults = {
  dnsPolicy: 'ClusterFirst',
  dnsConfig: {},
  hostAliases: [],
  hostNetwork: false,
  serviceAccountName: 'default',
}
const release = (version) => ({ 'helm.sh/chart': version, 'app.kubernetes.io/version': version, chart: version })
const ownedSlice = (address) =>
  withMetadata(endpointSlice('web', [address]), { ownerReferences: [{ kind: 'Service', name: 'web' }] })

it.each([
  ['a Service writes out its defaults', service('web'), service('web', defaults)],
  ['a Pod writes out its defaults', deployment('web'), deployment('web', { pod: podDefaults })],
  [
    'a Namespace writes out its name label',
    namespace('shop'),
    namespace('shop', { 'kubernetes.io/metadata.name': 'shop' }),
  ],
  [
    'the replica count stays above zero',
    ...[1, 5].map((replicas) => [deployment('web', { spec: { replicas } }), service('web')]),
  ],
  [
    "a vendor's route gets a release",
    ...['1', '2'].map((version) => labelled(ingressRoute('traefik.io/v1alpha1'), release(version))),
  ],
  ['a route moves to another version of its group', ...['traefik.io/v1alpha1', 'traefik.io/v1'].map(ingressRoute)],
  ['a Service gets a label that nothing mentions', [pool, balancer()], [pool, labelled(balancer(), { team: 'a' })]],
  [
    'a Namespace without routes loses a label',
    [farRoute, namespace('blog', { access: 'a' })],
    [farRoute, namespace('blog')],
  ],
  [
    'a Namespace with routes gets a Pod Security level',
    [farRoute, namespace('shop')],
    [farRoute, namespace('shop', { 'pod-security.kubernetes.io/enforce': 'baseline' })],
  ],
  ['a workload with a service account is added', [], deployment('web', { pod: { serviceAccountName: 'web' } })],
  [
    'a Pod repeats its service account',
    ...[{}, { serviceAccount: 'a' }].map((more) => deployment('web', { pod: { serviceAccountName: 'a', ...more } })),
  ],
  ['a headless Service is added', [], service('web', { clusterIP: 'None' })],
  [
    'a Job with a mesh label is renamed',
    ...['a', 'b'].map((name) => job(name, { 'sidecar.istio.io/inject': 'false' })),
  ],
  [
    'a generated ConfigMap gets another hash',
    ...['a', 'b'].map((name) => labelled(configMap(name, {}), { 'x.test/team': 'a' })),
  ],
  [
    "the controller's EndpointSlice changes",
    ...['10.0.0.1', '10.0.0.2'].map((address) => [service('web'), ownedSlice(address)]),
  ],
])('passes if %s', (_, before, after) => {
  expect(sectionsOf(before, after)).toEqual([])
})

it('leaves such a field out of the diffs of single components', () => {
  const sides = ['192.0.2.1', '192.0.2.2'].map((address) => [service('web'), endpointSlice('web', [address])])
  expect([diff, diffDns, diffProxy].map((one) => one(...sides).hasUncomparedChanges)).toEqual([true, false, false])
})

describe('harmlessValues', () => {
  const harmlessValues = ['serviceAccountName', 'metadata.labels*', 'spec.type']
  const pods = (labels) => deployment('web', { labels: { app: 'web', ...labels } })
  const guarded = (one, more) => inputOf([], { guardedObjects: [one], ...more })

  it.each([
    ['a service account', deployment('web', { pod: { serviceAccountName: 'web' } }), []],
    ['a label with an unknown prefix', pods({ 'x.test/commit': 'a' }), []],
    ['a mesh label', pods({ 'istio.io/rev': 'a' }), ['notCompared']],
  ])('with a pattern for %s gives %#', (_, after, sections) => {
    expect(sectionsOf(deployment('web'), after, { harmlessValues })).toEqual(sections)
  })

  it('does not exempt a field of a guarded Service', () => {
    expect(diff(guarded(service('web'), { harmlessValues }), guarded(balancer())).hasUncomparedChanges).toBe(true)
  })
})

describe('against a cluster', () => {
  const live = { wasAskedFor: ({ kind }) => kind !== 'Job' }
  const marks = { 'kustomize.toolkit.fluxcd.io/name': 'apps', 'x.test/owner': 'a' }

  it.each([
    [
      'fields that the cluster has added',
      [labelled(balancer({ loadBalancerClass: 'a' }), marks), labelled(knative, marks)],
      [balancer(), knative],
      [],
    ],
    ['a kind that was not listed', [], job('a', { 'sidecar.istio.io/inject': 'false' }), []],
    ['another value', balancer({ loadBalancerClass: 'a' }), balancer({ loadBalancerClass: 'b' }), ['notCompared']],
    ['a new label', knative, labelled(knative, local), ['notCompared']],
    ['a removed mesh label', namespace('shop', { 'istio-injection': 'enabled' }), namespace('shop'), ['notCompared']],
  ])('judges %s', (_, cluster, files, sections) => {
    expect(sectionsOf(cluster, files, live)).toEqual(sections)
  })
})

describe('a list whose items have fields that are not judged', () => {
  const http = { name: 'http', port: 80, appProtocol: 'http' }
  const grpc = { name: 'grpc', port: 90, appProtocol: 'grpc' }
  const withPorts = (...ports) => service('web', { ports })
  const to = (hostname) => ({ filters: [{ type: 'RequestRedirect', requestRedirect: { hostname } }] })
  const at = (hostname, type, ...values) => ({
    ...to(hostname),
    matches: values.map((value) => ({ path: { type, value } })),
  })
  const swapped = (a, b) => [withRules(a, b), withRules(b, a)]
  const api = routeRuleTo('web', { path: { type: 'PathPrefix', value: '/api' } })
  const withRules = (...rules) => [...app('web'), gateway('edge'), route('web', rules)]
  const plain = { name: 'a', port: 80, protocol: 'HTTP' }
  const passthrough = { name: 'b', port: 443, protocol: 'TLS', tls: { mode: 'Passthrough' } }
  const withListeners = (...listeners) => [...app('web'), gateway('edge', { listeners }), route('web', [api])]

  it.each([
    ['ports are reordered', withPorts(http, grpc), withPorts(grpc, http)],
    ['a port is added', withPorts(http), withPorts(grpc, http)],
    ['rules are reordered', withRules(to('a.test'), api), withRules(api, to('a.test'))],
    ['redirects are reordered', ...swapped(at('a.test', 'Exact', '/a'), at('b.test', 'Exact', '/b'))],
    ['an exact path and its prefix are swapped', ...swapped(at('a.test', 'Exact', '/'), to('b.test'))],
    [
      'a redirect moves past two rules with a common path',
      withRules(to('a.test'), api, api),
      withRules(api, api, to('a.test')),
    ],
    ['listeners are reordered', withListeners(plain, passthrough), withListeners(passthrough, plain)],
  ])('needs no review if %s', (_, before, after) => {
    expect(reviewOf(before, after)).toBe('')
  })

  it.each([
    ['ports swap a field', withPorts(http, grpc), withPorts({ ...grpc, port: 80 }, { ...http, port: 90 })],
    ['a new port has a typo', withPorts(http), withPorts(http, { name: 'b', port: 90, targetport: 1 })],
    [
      'rules with one common path are swapped',
      ...swapped(at('a.test', 'Exact', '/a', '/b'), at('b.test', 'Exact', '/a')),
    ],
    ['a prefix and a rule without matches are swapped', ...swapped(at('a.test', 'PathPrefix', '/'), to('b.test'))],
    [
      'regexes are swapped',
      ...swapped(at('a.test', 'RegularExpression', '/a.*'), at('b.test', 'RegularExpression', '/.*')),
    ],
    [
      'one of two definitions gets another protocol',
      ...['grpc', 'http'].map((appProtocol) => [withPorts(http), withPorts(http, { ...grpc, appProtocol })]),
    ],
    ['another rule comes to win', withRules(to('a.test'), to('b.test')), withRules(to('b.test'), to('a.test'))],
  ])('needs review if %s', (_, before, after) => {
    expect(reviewOf(before, after)).toContain('fields that are not evaluated')
  })
})

describe.each(['app', 'app.kubernetes.io/version', 'name'])("a Service's label %s", (key) => {
  const selector = { matchLabels: { [key]: 'a' } }
  const ciliumPolicy = (spec) => object('cilium.io/v2 CiliumNetworkPolicy', 'a', spec)
  const reviewBeside = (other) => reviewOf(...['a', 'b'].map((one) => [other, labelled(balancer(), { [key]: one })]))

  it.each([
    ciliumPolicy({ endpointSelector: selector, ingress: [{ fromEndpoints: [selector] }] }),
    object('security.istio.io/v1 AuthorizationPolicy', 'a', { selector }),
    object('traefik.io/v1alpha1 IngressRoute', 'a', { routes: [{ services: [{ name: 'app' }] }] }),
  ])('needs no review beside a $kind that selects no Service', (other) => {
    expect(reviewBeside(other)).toBe('')
  })

  it('needs review beside a policy that selects Services by it', () => {
    const egress = [{ toServices: [{ k8sServiceSelector: { selector } }] }]
    expect(reviewBeside(ciliumPolicy({ endpointSelector: {}, egress }))).toContain('metadata.labels')
  })
})

it('evaluates a wider path of another controller, whose Ingress says `canary: "True"`', () => {
  const site = (path) => [
    app('web'),
    ingress('web', [`${path} Prefix web`], { canary: 'True' }, { ingressClassName: 'traefik' }),
  ]
  expect(sectionsOf(site('/a'), site('/'))).toContain('exposed')
})

describe("an Ingress's certificate", () => {
  const certificate = (secretName) => object('cert-manager.io/v1 Certificate', secretName, { secretName })
  const issuer = { 'cert-manager.io/cluster-issuer': 'ca' }
  const site = (secretName, { name = 'web', hosts = ['shop.test'], annotations, ...spec } = {}) => [
    ...app('web'),
    ingress(
      name,
      ['/ Prefix web'],
      { 'ssl-redirect': 'false', ...annotations },
      { tls: [{ hosts, secretName }], ...spec },
    ),
  ]
  const withoutTls = site('', { tls: undefined })
  const traefik = { ingressClassName: 'traefik' }
  const withAlias = (host) => site('site', { hosts: [host], annotations: { 'server-alias': 'www.test' } })
  const blog = (tls) => ingress('blog', ['/ Prefix web'], {}, { host: 'blog.test', tls })
  const sharing = (host) =>
    [undefined, [{ secretName: 'site' }]].map((tls) => [
      site('site', { hosts: [host], annotations: issuer }),
      blog(tls),
    ])

  it.each([
    ['the name has a typo', [certificate('site'), site('site')], [certificate('site'), site('stie')], 'secretName'],
    ['it has one for another controller', site('site', traefik), site('stie', traefik), 'secretName'],
    ['it has one after a rename', site('site'), site('stie', { name: 'shop' }), 'secretName'],
    ['the Certificate is deleted', [certificate('site'), site('site')], site('site'), 'secretName'],
    ['the name is removed', [certificate('site'), site('site')], [certificate('site'), site(undefined)], 'secretName'],
    ['TLS is added with a typo in the name', withoutTls, [certificate('site'), site('stie')], 'secretName'],
    [
      'TLS is added without the issuer that others have',
      ...[undefined, [{ secretName: 'blog' }]].map((tls) => [site('site', { annotations: issuer }), blog(tls)]),
      'secretName',
    ],
    ['TLS is added with the Secret that is issued for another host', ...sharing('shop.test'), 'secretName'],
    ['an entry for another name is removed', site('site', { hosts: ['test'] }), withoutTls, 'hosts'],
    [
      'an entry for another name is removed, and its Secret with it',
      site('', { tls: ['a', 'b'].map((name) => ({ hosts: [`${name}.test`], secretName: name })) }),
      site('a', { hosts: ['a.test'] }),
      'hosts',
    ],
    ['its host is corrected, but the name gets a typo', site('site', { hosts: ['test'] }), site('stie'), 'secretName'],
    [
      'a wildcard no longer covers an Ingress without a Secret',
      ...['*.test', 'shop.test'].map((host) => [site('site', { hosts: [host] }), blog([{ hosts: ['blog.test'] }])]),
      'hosts',
    ],
    ['a wildcard no longer covers an alias', ...['*.test', 'shop.test'].map(withAlias), 'hosts'],
    [
      'the host of another Ingress is removed',
      ...[['shop.test', 'blog.test'], ['shop.test']].map((hosts) => [site('site', { hosts }), blog()]),
      'hosts',
    ],
    ['the host has a typo', site('site'), site('site', { hosts: ['shpo.test'] }), 'hosts'],
    [
      'a wildcard has a typo',
      ...['*.test', '*.tset'].map((host) => site('site', { hosts: [host], annotations: issuer })),
      'hosts',
    ],
  ])('needs review if %s', (_, before, after, field) => {
    expect(reviewOf(before, after)).toContain(`spec.tls[*].${field}`)
  })

  it.each([
    ['cert-manager issues it under a new name', ...['a', 'b'].map((name) => site(name, { annotations: issuer }))],
    ['the Certificate is renamed with it', ...['a', 'b'].map((name) => [certificate(name), site(name)])],
    ['its Secret joins the files', site('site'), [secret('site', {}), site('site')]],
    ['TLS is added with an issued Secret', withoutTls, site('site', { annotations: issuer })],
    ['TLS is added, and the files provide no certificates', withoutTls, site('site')],
    [
      'TLS is added with a Secret that is in use',
      ...[undefined, [{ secretName: 'site' }]].map((tls) => [certificate('other'), site('site'), blog(tls)]),
    ],
    ['TLS is added with the wildcard that is issued for another Ingress', ...sharing('*.test')],
    [
      'another name is removed from an entry that keeps its Secret',
      ...[['a.test', 'b.test'], ['a.test']].map((hosts) => site('site', { hosts })),
    ],
    ['a wildcard replaces the host', site('site'), site('site', { hosts: ['*.test'] })],
    ['the host replaces a wildcard', site('site', { hosts: ['*.test'] }), site('site')],
    ['it does so for the default certificate', site(undefined, { hosts: ['*.test'] }), site(undefined)],
    ['a typo in the host is corrected', site('site', { hosts: ['shpo.test'] }), site('site')],
    ['TLS is added with the default certificate', withoutTls, site(undefined)],
    ['the Ingress is renamed', site('site', { hosts: ['*.test'] }), site('site', { hosts: ['*.test'], name: 'shop' })],
  ])('needs none if %s', (_, before, after) => {
    expect(reviewOf(before, after)).toBe('')
  })
})

describe('a workload that is renamed or changes its kind', () => {
  const client = { app: 'web', db: 'client' }
  const allowed = { podSelector: { matchLabels: { db: 'client' } } }
  const around = [
    namespace('default'),
    app('db'),
    policy('db', 'db', { ingress: [{ from: [allowed] }] }),
    deployment('worker', { labels: { db: 'client' } }),
  ]
  const workload = (kind, name, labels = client, more = {}) => ({
    ...deployment(name, { labels, ...more, spec: kind === 'StatefulSet' ? { serviceName: 'web' } : {} }),
    kind,
  })
  const behindService = (...workloads) => [...around, service('web'), workloads]
  const before = workload('Deployment', 'web')

  describe.each([
    ['StatefulSet', 'web'],
    ['Deployment', 'shop'],
    ['StatefulSet', 'shop'],
  ])('to %s %s', (kind, name) => {
    it.each([
      ['nothing else', client, {}, []],
      ['a lost label', { app: 'web' }, {}, ['cut']],
      ['no cluster DNS', client, { pod: { dnsPolicy: 'Default' } }, ['cut']],
      ['a host alias', client, { pod: { hostAliases: [{ ip: '192.0.2.1', hostnames: ['db'] }] } }, ['notCompared']],
      ['a variable of its login', client, { container: { env: [{ name: 'AUTH', value: 'off' }] } }, ['notCompared']],
    ])('with %s', (_, labels, more, sections) => {
      expect(sectionsOf(behindService(before), behindService(workload(kind, name, labels, more)))).toEqual(sections)
    })
  })

  it('is compared with its namesake without a Service', () => {
    expect(sectionsOf([...around, before], [...around, workload('DaemonSet', 'web', { app: 'web' })])).toEqual(['cut'])
  })

  it('passes with a mesh label and without a Service, if its labels stay', () => {
    const sides = ['a', 'b'].map((name) => workload('Deployment', name, { app: 'web', 'istio.io/rev': 'a' }))
    expect(sectionsOf(...sides)).toEqual([])
  })

  it('is reported if it gains the label', () => {
    expect(sectionsOf(behindService(workload('Deployment', 'shop', { app: 'web' })), behindService(before))).toEqual([
      'opened',
    ])
  })

  it('is paired with the workload whose labels are closest', () => {
    const both = (suffix) => [
      workload('Deployment', `a${suffix}`),
      workload('Deployment', `b${suffix}`, { app: 'web', track: 'b' }),
    ]
    expect(sectionsOf(behindService(...both('')), behindService(...both('2').reverse()))).toEqual([])
  })

  it('passes if its labels, its Service and its policy follow', () => {
    const named = (name) => [
      namespace('default'),
      app('front'),
      deployment(name, { labels: { app: name, 'istio.io/rev': 'a' } }),
      service('web', { selector: { app: name } }),
      policy('web', name, { ingress: [{ from: [peer('front'), peer(name)] }] }),
    ]
    expect(sectionsOf(named('web'), named('shop'))).toEqual([])
  })

  it('is not compared with a workload that stays', () => {
    expect(
      sectionsOf(behindService(before), behindService(before, workload('Deployment', 'shop', { app: 'web' }))),
    ).toEqual([])
  })
})

it.each([
  [
    'a Knative Service',
    knative,
    app('web'),
    [deployment('web'), service('web', { ports: [{ port: 80, targetPort: 8081 }] })],
  ],
  [
    'an Istio Gateway',
    object('networking.istio.io/v1 Gateway', 'edge', {}),
    ...['site', 'stie'].map((name) => [
      app('web'),
      route('web', [routeRuleTo('web')]),
      gateway('edge', {
        listeners: [{ name: 'a', port: 443, protocol: 'HTTPS', tls: { certificateRefs: [{ name }] } }],
      }),
    ]),
  ],
])('finds the same beside %s of the same name', (_, namesake, before, after) => {
  expect(sectionsOf(before, after)).not.toEqual([])
  expect(sectionsOf([...before, namesake], [...after, namesake])).toEqual(sectionsOf(before, after))
})

describe.each([
  ['a list', { 'allowlist-source-range': '${LAN}' }, []],
  ['a login', { 'auth-url': 'https://login.${DOMAIN}/verify' }, []],
  ['the global list', {}, controllerSettings({ 'whitelist-source-range': '${LAN}' })],
  ["an ALB's list", { 'kubernetes.io/ingress.class': 'alb', 'alb.ingress.kubernetes.io/inbound-cidrs': '${LAN}' }, []],
])('behind %s with an unknown variable', (_, annotations, settings) => {
  const site = (rule, image = 'a') => [
    deployment('web', { container: { image } }),
    service('web'),
    app('admin'),
    settings,
    ingress(
      'web',
      [rule],
      annotations,
      annotations['kubernetes.io/ingress.class'] ? { ingressClassName: undefined } : {},
    ),
  ]

  it.each(['/ Prefix admin', '/x Prefix web'])('fails for the rule %s', (rule) => {
    expect(sectionsOf(site('/ Prefix web'), site(rule))).not.toEqual([])
  })

  it('fails if the Service selects other Pods', () => {
    const before = site('/ Prefix web')
    expect(sectionsOf(before, before.with(1, service('web', { selector: { app: 'admin' } })))).not.toEqual([])
  })

  it('passes a new image', () => {
    expect(sectionsOf(site('/ Prefix web'), site('/ Prefix web', 'b'))).toEqual([])
  })
})

it.each([
  ['without host ports', deployment('web'), false],
  ['with a host port', deployment('web', { container: { ports: [{ containerPort: 80, hostPort: 80 }] } }), true],
  ['on the host network', set(job('web'), 'spec template spec hostNetwork', true), true],
])('a new guarded workload %s needs review: %#', (_, added, needsReview) => {
  expect(diff(inputOf([]), inputOf([], { guardedObjects: [added] })).hasUncomparedChanges).toBe(needsReview)
})

it.each([
  ['${LAN}', ['notCompared']],
  ['10.0.0.0/8', ['exposed']],
])("a route gets another backend behind a Gateway's ranges %s", (ranges, sections) => {
  const infrastructure = { annotations: { 'service.beta.kubernetes.io/load-balancer-source-ranges': ranges } }
  const site = (name) => [
    app('web'),
    app('admin'),
    gateway('edge', { infrastructure }),
    route('web', [routeRuleTo(name)]),
  ]
  expect(sectionsOf(site('web'), site('admin'))).toEqual(sections)
  expect(sectionsOf(site('web'), site('web'))).toEqual([])
})

describe('behind a guard', () => {
  const changes = (before, after, objects = []) =>
    diff(...[before, after].map((one) => inputOf(objects, { guardedObjects: [one] }))).uncomparedChanges ?? []

  it('an Ingress of a removed API version is compared', () => {
    const of = (host) => object('extensions/v1beta1 Ingress', 'web', { rules: [{ host }] })
    expect(changes(of('a.test'), of('b.test'))).toHaveLength(1)
    expect(changes(of('a.test'), of('a.test'))).toEqual([])
  })

  it('a return to the default counts, although the object has the old value without the guard', () => {
    const [old, current] = ['Local', 'Cluster'].map((externalTrafficPolicy) => balancer({ externalTrafficPolicy }))
    expect(changes(old, current, [old])).toHaveLength(1)
    expect(changes(current, current, [old])).toEqual([])
  })
})

it('pairs renamed workloads that have equal labels by their Pods', () => {
  const of = (name, account) =>
    set(withMetadata(deployment('web'), { name }), 'spec template spec serviceAccountName', account)
  expect(reviewOf([of('a', 'one'), of('b', 'two')], [of('c', 'one'), of('d', 'two')])).toBe('')
  expect(reviewOf([of('a', 'one'), of('b', 'two')], [of('c', 'one'), of('d', 'three')])).toContain('serviceAccountName')
})
