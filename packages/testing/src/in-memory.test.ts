// Objects in memory, the answers that are not known, and the snapshots of routes and connections.
import { describe, expect, it } from 'vitest'
import { assertThat, loadCluster } from './index.ts'

const object = (type, name, spec, annotations) => ({
  apiVersion: type.split(' ')[0],
  kind: type.split(' ')[1],
  metadata: { name, annotations },
  spec,
})
const workload = (app, kind = 'Deployment', selected = app) =>
  object(`apps/v1 ${kind}`, app, {
    selector: { matchLabels: { app: selected } },
    template: {
      metadata: { labels: { app } },
      spec: { containers: [{ name: app, image: app, ports: [{ containerPort: 80 }] }] },
    },
  })
const service = (app, spec) => object('v1 Service', app, { selector: { app }, ports: [{ port: 80 }], ...spec })
const apps = ['a', 'b'].flatMap((name) => [workload(name), service(name)])
const nginx = (annotations) =>
  Object.fromEntries(Object.entries(annotations).map(([key, value]) => [`nginx.ingress.kubernetes.io/${key}`, value]))
const ingress = (name, annotations = {}, ingressClassName = 'nginx', host = 'shop.test') => {
  const paths = [{ path: '/', pathType: 'Prefix', backend: { service: { name, port: { number: 80 } } } }]
  return object(
    'networking.k8s.io/v1 Ingress',
    name,
    { ingressClassName, rules: [{ host, http: { paths } }] },
    nginx(annotations),
  )
}
const route = (rule, gatewayClassName = 'kubewire') => [
  object('gateway.networking.k8s.io/v1 Gateway', 'edge', {
    gatewayClassName,
    listeners: [{ name: 'http', port: 80, protocol: 'HTTP' }],
  }),
  object('gateway.networking.k8s.io/v1 HTTPRoute', 'shop', {
    parentRefs: [{ name: 'edge' }],
    hostnames: ['shop.test'],
    rules: [{ backendRefs: [{ name: 'a', port: 80 }], ...rule }],
  }),
]
const policy = (ingress) =>
  object('networking.k8s.io/v1 NetworkPolicy', 'p', { podSelector: { matchLabels: { app: 'a' } }, ingress })
const balancer = (loadBalancerSourceRanges) => [
  workload('c'),
  service('c', { type: 'LoadBalancer', loadBalancerSourceRanges }),
]
const load = (objects, options) => loadCluster([...apps, ...[objects].flat()], options)
const url = 'http://shop.test/admin'

it("takes client-node's classes, with their dates and their _from", async () => {
  class V1NetworkPolicy {
    metadata = { name: 'p', creationTimestamp: new Date(0) }
    spec = policy([{ _from: [{ podSelector: { matchLabels: { app: 'c' } } }] }]).spec
  }
  const that = assertThat(load([workload('c'), new V1NetworkPolicy()]))
  await that.toReach('deploy/c', 'http://a')
  await that.not.toReach('deploy/b', 'http://a')
})

it.each([
  ['a selector that misses its template', workload('c', 'Deployment', 'other'), 'does not match'],
  ['a misspelt type', service('c', { type: 'Nodeport' }), 'Nodeport'],
  ['a misspelt kind', { ...workload('c'), kind: 'DEPLOYMENT' }, 'DEPLOYMENT'],
  ['an invalid name', service('C_'), 'metadata.name'],
  ['an unknown field', policy([{ form: [] }]), 'form'],
  ['an object without a kind', { metadata: { name: 'c' } }, 'kind'],
])('rejects %s', (_, given, message) => {
  expect(() => load(given)).toThrow(message)
})

it.each([
  ['an Ingress of another class', ingress('a', {}, 'traefik'), 'toServe', [url, 'svc/a:80'], 'class traefik'],
  ['a wildcard of a second nginx', ingress('a', {}, 'internal', '*.test'), 'toServe', [url, '404'], 'class internal'],
  ['a rule of another class for every host', ingress('a', {}, 'traefik', ''), 'toServe', [url, '404'], 'class traefik'],
  ['a Gateway of another class', route({}, 'eg'), 'toServe', [url, '404'], 'class eg'],
  ['a Gateway that is not in the files', route({})[1], 'toServe', [url, '404'], 'Gateway default/edge'],
  [
    'another routing API',
    object('traefik.io/v1alpha1 IngressRoute', 'r', { routes: [{ match: 'Host(`shop.test`)' }] }),
    'toServe',
    [url, '404'],
    'IngressRoute',
  ],
  [
    'a release that is not rendered',
    object('helm.toolkit.fluxcd.io/v2 HelmRelease', 'r', {}),
    'toServe',
    [url, '404'],
    'HelmRelease',
  ],
  ["a backend with an operator's Pods", [service('c'), ingress('c')], 'toServe', [url, 'svc/c:80'], 'isComplete'],
  ["a Service with an operator's Pods", service('c'), 'toDeliver', ['deploy/a', 'svc/c:80', 'deploy/b'], 'isComplete'],
  [
    'a client that may be a Pod',
    balancer(['198.51.100.0/24']),
    'toDeliver',
    ['10.42.0.9', 'svc/c:80', 'dropped'],
    'podCidr',
  ],
  [
    'the source of a client that may be a Pod',
    [],
    'toDeliver',
    ['10.42.0.9', 'svc/a:80', 'deploy/a', { isSourceRewritten: false }],
    'podCidr',
  ],
  [
    "another class's backend for a shared host",
    [ingress('a'), ingress('b', {}, 'internal')],
    'toServe',
    [url, 'svc/b:80'],
    'class internal',
  ],
  [
    'a local Service with unplaced Pods',
    [workload('c'), service('c', { internalTrafficPolicy: 'Local' })],
    'toDeliver',
    ['deploy/a', 'svc/c:80', 'dropped'],
    'Local',
  ],
  [
    "a headless Service with an operator's Pods",
    service('c', { clusterIP: 'None' }),
    'toAnswer',
    ['c.default.svc.cluster.local. A', 'NOERROR'],
    'isComplete',
  ],
  ['the older of two Ingresses', [ingress('a'), ingress('b')], 'toServe', [url, 'svc/b:80'], 'older'],
  ['a name that is forwarded', [], 'toAnswer', ['example.test. A', 'NXDOMAIN'], 'forwarded'],
])('%s is not known, with and without not', async (_, objects, matcher, args, message) => {
  const that = assertThat(load(objects))
  for (const side of [that, that.not])
    await expect(async () => side[matcher](...args)).rejects.toThrow(new RegExp(`not known.*${message}`))
})

it.each([
  [
    'the class that is named',
    [ingress('a', {}, 'internal'), ingress('b', {}, 'traefik')],
    { ingress: { ingressClass: 'internal' } },
    'toServe',
    [url, 'svc/a:80'],
  ],
  [
    'another host than that of another class',
    [ingress('a'), ingress('b', {}, 'traefik', 'other.test')],
    {},
    'toServe',
    [url, 'svc/a:80'],
  ],
  ['a cloud Ingress in front', [ingress('a'), ingress('b', {}, 'alb', '*.test')], {}, 'toServe', [url, 'svc/a:80']],
  ['a host that another class shares', [ingress('a'), ingress('b', {}, 'internal')], {}, 'toServe', [url, 'svc/a:80']],
  ['a Service that is said to have no Pods', service('c'), {}, 'toDeliver', ['deploy/a', 'svc/c:80', 'rejected']],
  ...[
    [{}, 'deploy/c:80'],
    [{ podCidr: '10.42.0.0/16' }, 'deploy/c:80'],
    [{ podCidr: '10.1.0.0/16,fd00::/48' }, 'dropped'],
  ].map(([options, end]) => [
    `a private address with ${JSON.stringify(options)}`,
    balancer(['198.51.100.0/24']),
    options,
    'toDeliver',
    ['10.42.0.9', 'svc/c:80', end],
  ]),
  [
    'a named Pod in another Pod network',
    [],
    { podCidr: '10.42.0.0/16' },
    'toDeliver',
    ['deploy/b', 'svc/a:80', 'deploy/a', { isSourceRewritten: false }],
  ],
  ['a route of ingress-ts', route({}), {}, 'toServe', [url, 'svc/a:80']],
  ['complete files', service('c'), { isComplete: true }, 'toDeliver', ['deploy/a', 'svc/c:80', 'rejected']],
  [
    'a local Service of a DaemonSet',
    [workload('c', 'DaemonSet'), service('c', { internalTrafficPolicy: 'Local' })],
    {},
    'toDeliver',
    ['deploy/a', 'svc/c:80', 'ds/c:80'],
  ],
  [
    'a client in the source ranges',
    balancer(['198.51.100.0/24']),
    {},
    'toDeliver',
    ['198.51.100.7', 'svc/c:80', 'deploy/c:80'],
  ],
  ['a client outside them', balancer(['198.51.100.0/24']), {}, 'toDeliver', ['203.0.113.7', 'svc/c:80', 'dropped']],
  [
    'a Pod, which they do not restrict',
    balancer(['198.51.100.0/24']),
    {},
    'toDeliver',
    ['10.244.1.9', 'svc/c:80', 'deploy/c:80'],
  ],
])('answers for %s', (_, objects, options, matcher, args) => {
  expect(() => assertThat(load(objects, options))[matcher](...args)).not.toThrow()
})

describe('snapshots', () => {
  const canary = (weight) => [ingress('a'), ingress('b', { canary: 'true', 'canary-weight': weight })]
  const weights = (weight) =>
    route({
      backendRefs: [
        { name: 'a', port: 80 },
        { name: 'b', port: 80, weight },
      ],
    })

  it.each([
    ["a route's backend", route({}), route({ backendRefs: [{ name: 'b', port: 80 }] })],
    ["a route's path", route({}, 'eg'), route({ matches: [{ path: { value: '/a' } }] }, 'eg')],
    ["a route's weights", weights(1), weights(2)],
    ["a route's session", route({}), route({ sessionPersistence: { type: 'Cookie' } })],
    ["a Gateway's class", route({}), route({}, 'eg')],
    ["a canary's weight", canary('5'), canary('95')],
    ['affinity', ingress('a', { affinity: 'cookie' }), ingress('a')],
    ['a class', ingress('a', {}, 'traefik'), ingress('a', {}, 'internal')],
    ['source ranges', balancer(['198.51.100.0/24']), balancer(undefined)],
    ['another routing API', ...[1, 2].map((port) => object('traefik.io/v1alpha1 IngressRoute', 'r', { port }))],
    ['a release', ...[1, 2].map((port) => object('helm.toolkit.fluxcd.io/v2 HelmRelease', 'r', { values: { port } }))],
  ])('routes() changes with %s, and not with the order of objects', (_, before, after) => {
    expect(load(after).routes()).not.toBe(load(before).routes())
    expect(loadCluster([...apps, before].flat().reverse()).routes()).toBe(load(before).routes())
  })

  it('can be read', () => {
    const cluster = load([
      ...canary('5'),
      ...weights(2),
      ...balancer(['198.51.100.0/24']),
      policy([{ from: [{ podSelector: { matchLabels: { app: 'b' } } }] }]),
    ])
    expect(cluster.routes() + cluster.connections()).toMatchInlineSnapshot(`
      "Gateway default/edge
        gatewayClassName: kubewire
        listeners: {name: http, port: 80, protocol: HTTP}
      HTTPRoute default/shop
        on Gateway default/edge
        hosts: shop.test
        / (PathPrefix) → Service a:80 weight 1, Service b:80 weight 2
      Ingress default/a, class nginx
        shop.test/ (Prefix) → Service a:80
      Ingress default/b, class nginx
        shop.test/ (Prefix) → Service b:80
        nginx.ingress.kubernetes.io/canary: "true"
        nginx.ingress.kubernetes.io/canary-weight: "5"
      Service default/c, LoadBalancer
        TCP 80 → 80
        loadBalancerSourceRanges: ["198.51.100.0/24"]
        selector: {app: c}
      Service default/a TCP 80
        from Deployment default/b
      Service default/b TCP 80
        from any Pod
      Service default/c TCP 80
        from any client, also outside the cluster
      cluster DNS UDP 53
        from any Pod
      the internet TCP 443
        from any Pod
      "
    `)
  })
})

it('does not take a hostname for absent because its Ingress has no status yet', async () => {
  const options = { corefile: '. {\nkubernetes cluster.local\nk8s_gateway example.org\n}' }
  const metadata = { name: 'web', namespace: 'shop' }
  const web = {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'Ingress',
    metadata,
    spec: { rules: [{ host: 'web.example.org' }] },
  }
  await expect(assertThat(loadCluster([web], options)).toAnswer('web.example.org A', 'NXDOMAIN')).rejects.toThrow(
    'status',
  )
  const published = { ...web, status: { loadBalancer: { ingress: [{ ip: '192.0.2.1' }] } } }
  await assertThat(loadCluster([published], options)).toAnswer('other.example.org A', 'NXDOMAIN')
})

it('knows that a forwarded name is not a Service', () => assertThat(load([])).not.toAnswer('example.test. A', 'svc/a'))

it('asserts isolation only where it is certain', () => {
  const that = assertThat(
    load([
      ingress('a'),
      workload('c'),
      service('c'),
      ingress('c', { 'auth-url': 'http://auth.test/' }, 'nginx', 'c.test'),
    ]),
  )
  that.toIsolate('', 'svc/b')
  expect(() => that.toIsolate('', 'svc/a')).toThrow('http://shop.test/')
  for (const side of [that, that.not]) expect(() => side.toIsolate('', 'svc/c')).toThrow('certain verdict')
})

it('routes() marks an Ingress that an invalid value denies', () => {
  expect(load(ingress('a', { 'allowlist-source-range': 'office' })).routes()).toContain('denied by the controller')
})

it('toRequireLogin holds only for a client that is asked to log in', () => {
  const that = assertThat(
    load(ingress('a', { 'auth-url': 'http://sso.test/', 'allowlist-source-range': '10.0.0.0/8', satisfy: 'any' })),
  )
  that.toRequireLogin(url, { from: '192.0.2.1' })
  expect(() => that.toRequireLogin(url, { from: '10.0.0.1' })).toThrow('expected a login')
  expect(() => that.not.toRequireLogin(url)).toThrow('is not known')
  expect(() => that.not.toRequireLogin('svc/a:80')).toThrow('needs a URL')
})

it('toServe names an Ingress that the controller rejects', () => {
  const that = assertThat(load([ingress('a'), ingress('b', { 'configuration-snippet': 'expires 1h;' })]))
  expect(() => that.toServe(url, 'svc/b:80')).toThrow(/Ingress default\/b.*snippet/)
})
