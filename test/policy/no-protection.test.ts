// What looks like a protection but is none, beside the nearest input that does protect.

import { diff, explain, lint } from '@kubewire/analysis'
import { loadCluster, matchers } from '@kubewire/testing'
import { describe, expect, it } from 'vitest'
import { matcherAnswer, scenarioAnswers, writeFiles, yamlOf } from './shapes/entry-points.ts'
import { admitting, app, controller, ingress, node, object, service, workload } from './shapes/objects.ts'

const undecided = undefined
const [host, url, stranger, web] = ['shop.test', 'http://shop.test/', '203.0.113.9', 'deploy/shop/web']
const front = (annotations, spec) => ingress('shop/api', host, annotations, spec)
const parked = [workload('shop/api', { replicas: 0 }), service('shop/api')]

async function scenarioAnswer(objects, keys) {
  return (await scenarioAnswers(writeFiles({ 'all.yaml': yamlOf(objects) }), { manifests: ['all.yaml'], ...keys }))[0]
}

describe('a workload without replicas', () => {
  const caller = workload('shop/web')
  const rule = {
    backendRefs: [
      { name: 'api', port: 80 },
      { name: 'next', port: 80 },
    ],
  }
  const split = [
    object('gateway.networking.k8s.io/v1', 'Gateway', 'shop/edge', {
      spec: { gatewayClassName: 'kubewire', listeners: [{ name: 'http', port: 80, protocol: 'HTTP' }] },
    }),
    object('gateway.networking.k8s.io/v1', 'HTTPRoute', 'shop/api', {
      spec: { parentRefs: [{ name: 'edge' }], hostnames: [host], rules: [rule] },
    }),
    workload('shop/next', { replicas: 0 }),
    service('shop/next'),
  ]
  const reviewed = ['Deployment/shop/api']

  it.each([
    ['behind an Ingress', [front()], stranger, url, {}, undecided],
    ['behind a Service', [caller], web, 'svc/shop/api:80', {}, undecided],
    ['behind an allow list', [front({ 'whitelist-source-range': '192.0.2.0/24' })], stranger, url, {}, true],
    [
      'behind a policy',
      [caller, admitting('shop/api', { podSelector: { matchLabels: { app: 'x' } } })],
      web,
      'svc/shop/api:80',
      {},
      true,
    ],
    ['that is reviewed', [front()], stranger, url, { reviewed }, true],
    ['that is reviewed, beside one that is not', split, stranger, url, { reviewed }, undecided],
  ])('%s', async (_, objects, from, to, options, isDenied) => {
    const cluster = loadCluster([parked, objects], options)
    expect((await explain(cluster.input, { from, to })).verdict).toBe('fails')
    expect(await matcherAnswer(cluster, 'toReach', from, to)).toBe(isDenied && false)
    const connections = [{ from, to, expect: { verdict: 'fails' } }]
    expect(await scenarioAnswer([parked, objects], { connections, ...options })).toBe(isDenied)
  })

  it('satisfies a failure that names it as the cause, and is cut in diff', async () => {
    const connections = [{ to: url, expect: { verdict: 'fails', cause: 'Deployment shop/api' } }]
    expect(await scenarioAnswer([parked, front()], { connections })).toBe(true)
    expect(diff([...app('shop/api'), front()], [...parked, front()]).cut).not.toEqual([])
  })

  it('gets the line that decides it, and no advice to scale it up', async () => {
    const { message } = await matchers.toReach(loadCluster([parked, front()]), stranger, url).catch((error) => error)
    expect(message).toContain("{ reviewed: ['Deployment/shop/api'] }")
    expect(message).not.toContain('scale it up')
  })
})

describe('the workloadRef of a Rollout', () => {
  const rollout = (key, replicas, name = 'api') =>
    object('argoproj.io/v1alpha1', 'Rollout', key, {
      spec: { replicas, workloadRef: { apiVersion: 'apps/v1', kind: 'Deployment', name } },
    })

  it.each([
    ['two replicas', rollout('shop/api', 2), 'reaches'],
    ['the default replicas', rollout('shop/release'), 'reaches'],
    ['no replicas', rollout('shop/api', 0), 'fails'],
    ['another namespace', rollout('blog/api', 2), 'fails'],
    ['another Deployment', rollout('shop/api', 2, 'other'), 'fails'],
  ])('with %s', async (_, one, verdict) => {
    const objects = [...parked, front(), one]
    for (const source of [objects, loadCluster(objects).input])
      expect((await explain(source, { to: url })).verdict).toBe(verdict)
  })

  it.each([[{ selector: { app: 'aip' } }], [{ ports: [{ port: 80, targetPort: 'htpp' }] }]])(
    'lets diff cut %j',
    (spec) => {
      const side = (more) => loadCluster([parked[0], service('shop/api', more), front(), rollout('shop/api', 2)]).input
      expect(diff(side({}), side(spec)).cut).not.toEqual([])
    },
  )
})

describe('a rule whose Service is missing', () => {
  const rule = (key) => ingress(key, host)
  const route = object('gateway.networking.k8s.io/v1', 'HTTPRoute', 'shop/api', {
    spec: { parentRefs: [{ name: 'edge' }], rules: [{ backendRefs: [{ name: 'api', port: 80 }] }] },
  })

  it.each([
    ['the Service has no namespace', [app('api'), rule('shop/api')], {}, undecided],
    ['the Ingress has no namespace', [app('shop/api'), rule('api')], {}, undecided],
    ['it is a route', [app('api'), route], {}, undecided],
    ['the namespace is given', [app('api'), rule('shop/api')], { namespace: 'shop' }, false],
    ['another namespace is given', [app('api'), rule('shop/api')], { namespace: 'blog' }, true],
    ['the Ingress is reviewed', [app('api'), rule('shop/api')], { reviewed: ['Ingress/shop/api'] }, true],
    ['both have a namespace', [app('blog/api'), rule('shop/api')], {}, true],
    ['the namespace default is written', [app('default/api'), rule('shop/api')], {}, true],
    ['the names differ', [app('api'), rule('shop/web')], {}, true],
  ])('with a namesake, if %s', async (_, objects, options, isIsolated) => {
    for (const source of [objects, yamlOf(objects)])
      expect(await matcherAnswer(loadCluster(source, options), 'toIsolate', stranger, 'svc/api')).toBe(isIsolated)
  })

  it('leaves a scenario with inline objects, and a connection to the namesake, undecided', async () => {
    const objects = [app('api'), rule('shop/api')]
    const isolated = [{ from: stranger, to: 'svc/api' }]
    expect(await scenarioAnswer(objects, { isolated, cluster: [workload('shop/job')] })).toBe(undecided)
    expect(await matcherAnswer(loadCluster(objects), 'toReach', stranger, 'svc/default/api:80')).toBe(undecided)
  })
})

describe('a load balancer before a private allow list', () => {
  const [hetzner, ocean, aws] = [
    'load-balancer.hetzner.cloud/',
    'service.beta.kubernetes.io/do-loadbalancer-',
    'service.beta.kubernetes.io/aws-load-balancer-',
  ]
  const ipTargets = { [`${aws}type`]: 'external', [`${aws}scheme`]: 'internet-facing', [`${aws}nlb-target-type`]: 'ip' }
  const site = (annotations, config, externalTrafficPolicy = 'Local', range = '10.0.0.0/8') => [
    ...app('shop/api'),
    front({ 'whitelist-source-range': range }),
    ...controller('nginx', { config, ports: [{ containerPort: 80 }] }),
    service(
      'edge/nginx',
      {
        type: 'LoadBalancer',
        externalTrafficPolicy,
        selector: { app: 'ingress-nginx-nginx-controller' },
        ports: [{ port: 80 }],
      },
      { metadata: { annotations } },
    ),
  ]
  const proxyProtocol = { 'use-proxy-protocol': 'true' }

  it.each([
    ['no annotation', {}, {}, false],
    ['an NLB with IP targets', ipTargets, {}, true],
    [
      'an NLB that preserves the address',
      { ...ipTargets, [`${aws}target-group-attributes`]: 'preserve_client_ip.enabled=true' },
      {},
      false,
    ],
    ['Hetzner', { [`${hetzner}location`]: 'fsn1' }, {}, true],
    ['Hetzner and the PROXY protocol', { [`${hetzner}uses-proxyprotocol`]: 'true' }, proxyProtocol, false],
    ['DigitalOcean', { [`${ocean}name`]: 'edge' }, {}, true],
    ['DigitalOcean and the PROXY protocol', { [`${ocean}enable-proxy-protocol`]: 'true' }, proxyProtocol, false],
    ["DigitalOcean's network load balancer", { [`${ocean}type`]: 'REGIONAL_NETWORK' }, {}, false],
  ])('with %s, lint and the rule tests agree on a lost address', async (_, annotations, config, isLost) => {
    const cluster = loadCluster(site(annotations, config))
    expect(lint(cluster.input, { only: ['client-address-lost'] }).findings).toHaveLength(Number(isLost))
    expect(await matcherAnswer(cluster, 'toReach', stranger, url)).toBe(isLost ? undecided : false)
  })

  it("may still lose the address to a node's public one", async () => {
    const objects = [site({ [`${hetzner}location`]: 'fsn1' }, {}, 'Cluster', '192.0.2.0/24'), node('one', '192.0.2.7')]
    expect(await matcherAnswer(loadCluster(objects), 'toReach', stranger, url)).toBe(undecided)
  })
})

describe("another product's login", () => {
  const ofTraefik = (kind, key, spec) => object('traefik.io/v1alpha1', kind, key, { spec })
  const traefik = (entrypoints) => {
    const prefix = 'traefik.ingress.kubernetes.io/router.'
    const annotations = { [`${prefix}middlewares`]: 'shop-auth@kubernetescrd', [`${prefix}entrypoints`]: entrypoints }
    const { spec } = front({}, { ingressClassName: 'traefik' })
    return [
      object('networking.k8s.io/v1', 'Ingress', 'shop/api', { metadata: { annotations }, spec }),
      ofTraefik('Middleware', 'shop/auth', { basicAuth: { secret: 'users' } }),
    ]
  }
  const tcp = (entryPoints, name = '*') =>
    ofTraefik('IngressRouteTCP', 'shop/raw', {
      entryPoints,
      routes: [{ match: `HostSNI(\`${name}\`)`, services: [{ name: 'api', port: 80 }] }],
    })
  const ofFabric = (kind, key, spec) => object('gateway.nginx.org/v1alpha1', kind, key, { spec })
  const filters = [
    { type: 'ExtensionRef', extensionRef: { group: 'gateway.nginx.org', kind: 'AuthenticationFilter', name: 'auth' } },
  ]
  const fabric = [
    object('gateway.networking.k8s.io/v1', 'Gateway', 'shop/edge', {
      spec: { gatewayClassName: 'nginx', listeners: [{ name: 'http', port: 80, protocol: 'HTTP' }] },
    }),
    object('gateway.networking.k8s.io/v1', 'HTTPRoute', 'shop/api', {
      spec: {
        parentRefs: [{ name: 'edge' }],
        hostnames: [host],
        rules: [{ filters, backendRefs: [{ name: 'api', port: 80 }] }],
      },
    }),
    ofFabric('AuthenticationFilter', 'shop/auth', { type: 'Basic', basic: { realm: 'staff' } }),
  ]
  const snippet = (kind, value, context = 'http.server') =>
    ofFabric(kind, 'shop/more', { snippets: [{ context, value }] })
  const satisfy = 'satisfy any; allow 203.0.113.0/24;'

  it.each([
    ['a TCP route on every entry point', traefik(), tcp(), undecided, undecided],
    ['a TCP route on the entry point web', traefik(), tcp(['web']), undecided, undecided],
    ["a TCP route on the login's own entry point", traefik('lan, edge'), tcp(['edge']), undecided, undecided],
    ['a TCP route for the host', traefik(), tcp(['websecure'], host), undecided, undecided],
    ['a TCP route for another host', traefik(), tcp(['websecure'], 'db.test'), true, true],
    ['a TCP route on another entry point', traefik(), tcp(['postgres']), true, true],
    ['an unknown kind', traefik(), ofTraefik('Plugin', 'shop/more', {}), undecided, true],
    ["another product's snippet", traefik(), snippet('SnippetsPolicy', satisfy), true, true],
    ['satisfy in a SnippetsPolicy', fabric, snippet('SnippetsPolicy', satisfy), undecided, undecided],
    ["satisfy in another rule's server snippet", fabric, snippet('SnippetsFilter', satisfy), undecided, undecided],
    [
      "satisfy in another rule's location",
      fabric,
      snippet('SnippetsFilter', satisfy, 'http.server.location'),
      true,
      true,
    ],
    ['a snippet that adds a header', fabric, snippet('SnippetsPolicy', 'add_header X-A b;'), true, true],
    ['a snippet with an error page', fabric, snippet('SnippetsPolicy', 'error_page 401 = /a;'), undecided, true],
  ])('beside %s', async (_, login, other, answer, ifReviewed) => {
    const text = yamlOf([app('shop/api'), login, other])
    const reviewed = [`${other.kind}/shop/${other.metadata.name}`]
    expect(await matcherAnswer(loadCluster(text), 'toRequireLogin', url)).toBe(answer)
    expect(await matcherAnswer(loadCluster(text, { reviewed }), 'toRequireLogin', url)).toBe(ifReviewed)
  })
})
