// What is not known leaves a denial undecided, and the entry of `reviewed` that the message names decides it. Each doubt
// has the nearest case that stays decided.

import { assertThat } from '@kubewire/testing'
import { describe, expect, it } from 'vitest'
import {
  application,
  configMap,
  controller,
  ingressClass,
  ingressWith,
  loadRepository,
  passwords,
  release,
  routeWith,
} from './closed/objects.ts'
import { object } from './referee-cluster.ts'

const stranger = '203.0.113.9'
const office = { 'allowlist-source-range': '198.51.100.0/24' }
const login = { 'auth-url': 'https://sso.example.org/check' }
const password = { 'auth-type': 'basic', 'auth-secret': 'staff' }
const beta = 'service.beta.kubernetes.io/'
const azure = { [`${beta}azure-load-balancer-internal`]: 'true' }
const privateLink = `${beta}azure-pls-create`
const alb = 'alb.ingress.kubernetes.io/'
const internalAlb = { [`${alb}scheme`]: 'internal' }
const front = ({ name = 'ingress-nginx', ...more } = {}) => [
  ingressClass('nginx'),
  controller(name, { args: [], settings: {}, service: { externalTrafficPolicy: 'Local' }, ...more }),
]
const [workload, service] = application('web')
const site = (keys = {}, className = 'nginx', more = {}) => [
  workload,
  service,
  ingressWith('web', keys, className, more),
]
const annotated = (annotations, spec = {}) => [
  workload,
  { ...service, metadata: { ...service.metadata, annotations }, spec: { ...service.spec, ...spec } },
]
const variable = (name) => `\${${name}}`
const custom = (type, namespace, spec) => object(type, namespace, 'x', { spec })

const isolated = (that) => that.toIsolate(stranger, 'svc/shop/web')
const unreached = (that) => that.not.toReach(stranger, 'http://web.test/')
const needsLogin = (that) => that.toRequireLogin('http://web.test/')

/** Returns `holds`, `fails`, the entries of `reviewed` that the message advises, or else the message. */
async function outcomeOf(assertion, objects, options = {}) {
  const cluster = loadRepository([passwords, objects].flat(9), { isComplete: true, ...options })
  try {
    await assertion(assertThat(cluster))
    return 'holds'
  } catch ({ message }) {
    if (!/found unknown|is not known/.test(message.split('\n')[0])) return 'fails'
    return /reviewed: \['(.*?)'\]/.exec(message)?.[1].split("', '") ?? message
  }
}

async function expectOutcome(assertion, objects, expected, options = {}) {
  expect(await outcomeOf(assertion, objects, options)).toEqual(expected)
  if (!Array.isArray(expected)) return
  expect(await outcomeOf(assertion, objects, { ...options, reviewed: ['Other/shop/x'] })).toEqual(expected)
  expect(await outcomeOf(assertion, objects, { ...options, reviewed: expected })).toBe('holds')
}

describe('a private load balancer', () => {
  const withAzure = (more) => [front({ annotations: { ...azure, ...more } }), site()]
  const parameters = (spec, group = 'elbv2.k8s.aws') => [
    object('networking.k8s.io/v1 IngressClass', undefined, 'alb', {
      spec: { controller: 'ingress.k8s.aws/alb', parameters: { kind: 'IngressClassParams', name: 'alb' } },
    }),
    object(`${group}/v1 IngressClassParams`, undefined, 'alb', { spec }),
  ]
  const [gateway, route] = routeWith('web', {})
  const onGateway = (gatewayClassName, more) => [
    [workload, service, route],
    { ...gateway, spec: { ...gateway.spec, gatewayClassName, infrastructure: { annotations: azure, ...more } } },
  ]
  const envoyProxy = { group: 'gateway.envoyproxy.io', kind: 'EnvoyProxy', name: 'proxy' }
  const secondController = front({ name: 'ingress-ts', annotations: { ...azure, [privateLink]: 'true' } })[1]
  it.each([
    ['a health probe', withAzure({ [`${beta}azure-load-balancer-health-probe-request-path`]: '/' }), 'holds'],
    ["a team's own annotation", withAzure({ 'example.org/owner': 'shop' }), 'holds'],
    ['an unknown annotation', withAzure({ [privateLink]: 'true' }), [privateLink]],
    [
      "two of other providers' annotations",
      withAzure({ 'metallb.io/address-pool': 'wan', [`${beta}aws-load-balancer-type`]: 'nlb' }),
      ['metallb.io/address-pool', `${beta}aws-load-balancer-type`],
    ],
    ['an unknown annotation of a second controller', [withAzure({}), secondController], [privateLink]],
    ['an ALB with IPv4', site({}, 'alb', { ...internalAlb, [`${alb}ip-address-type`]: 'ipv4' }), 'holds'],
    [
      'an ALB with two families',
      site({}, 'alb', { ...internalAlb, [`${alb}ip-address-type`]: 'dualstack' }),
      [`${alb}ip-address-type`],
    ],
    ['harmless parameters', [parameters({ scheme: 'internal', tags: [] }), site({}, 'alb')], 'holds'],
    [
      'other parameters',
      [parameters({ scheme: 'internal', ipAddressType: 'dualstack' }), site({}, 'alb')],
      ['IngressClassParams/alb'],
    ],
    [
      'parameters beside the annotation for the class',
      [parameters({ scheme: 'internal' }), site({}, 'alb', { 'kubernetes.io/ingress.class': 'alb' })],
      ['IngressClassParams/alb'],
    ],
    ['a Gateway', onGateway('eg'), 'holds'],
    ["a Gateway's parameters", onGateway('eg', { parametersRef: envoyProxy }), ['EnvoyProxy/shop/proxy']],
    [
      "the parameters of a Gateway's class",
      [
        onGateway('eg'),
        object('gateway.networking.k8s.io/v1 GatewayClass', undefined, 'eg', {
          spec: { controllerName: 'a.test/eg', parametersRef: { ...envoyProxy, namespace: 'edge' } },
        }),
      ],
      ['EnvoyProxy/edge/proxy'],
    ],
    [
      'an object that names the controller',
      [withAzure({}), custom('a.test/v1 Tunnel', 'lab', { url: 'http://ingress-nginx-controller.ingress-nginx' })],
      ['Tunnel/lab/x'],
    ],
  ])('with %s', (_, objects, expected) => expectOutcome(unreached, objects, expected))

  it.each([
    ['removed', {}, 'fails'],
    ['reversed', { [`${beta}azure-load-balancer-internal`]: 'false' }, 'fails'],
    ['misspelt', { [`${beta}azure-loadbalancer-internal`]: 'true' }, expect.stringContaining('private: [')],
  ])('is not asserted by reviewed, if its annotation is %s', async (_, annotations, expected) => {
    const objects = [front({ annotations: { ...annotations, [privateLink]: 'true' } }), site()]
    const reviewed = [privateLink, ...Object.keys({ ...azure, ...annotations })]
    expect(await outcomeOf(unreached, objects, { reviewed })).toEqual(expected)
  })

  it('needs a review of an unknown annotation under private too', async () => {
    const nlb = `${alb}enable-frontend-nlb`
    await expectOutcome(unreached, site({}, 'alb'), 'holds', { private: ['alb'] })
    await expectOutcome(unreached, site({}, 'alb', { [nlb]: 'true' }), [nlb], { private: ['alb'] })
    await expectOutcome(unreached, withAzure({ [privateLink]: 'true' }), [privateLink], { private: ['nginx'] })
  })

  it('stays undecided in a reviewed group that has a public Ingress', async () => {
    const group = { [`${alb}group.name`]: 'main' }
    const other = ingressWith('other', {}, 'alb', { ...group, [`${alb}scheme`]: 'internet-facing' })
    const objects = [site({}, 'alb', { ...internalAlb, ...group }), other]
    expect(await outcomeOf(unreached, objects, { reviewed: Object.keys(group) })).toMatch(/both a public/)
  })

  it.each([
    ['internal', 'internet-facing', /both a public/],
    ['internet-facing', 'internal', /holds/],
  ])('with %s parameters and an %s Ingress, for a client without an address', async (scheme, own, expected) => {
    const objects = [parameters({ scheme }), site({}, 'alb', { [`${alb}scheme`]: own })]
    expect(await outcomeOf((that) => that.toReach('', 'http://web.test/'), objects)).toMatch(expected)
  })

  it.each([
    ['false', 'fails'],
    ['true', 'holds'],
  ])("under private, with Oracle's NLB annotation %s and no type, %s", (value, expected) => {
    const objects = [front({ annotations: { 'oci-network-load-balancer.oraclecloud.com/internal': value } }), site()]
    return expectOutcome(unreached, objects, expected, { private: ['nginx'] })
  })

  it('stays undecided behind a reviewed TargetGroupBinding', async () => {
    const serviceRef = { name: 'ingress-nginx-controller' }
    const objects = [withAzure({}), custom('elbv2.k8s.aws/v1beta1 TargetGroupBinding', 'ingress-nginx', { serviceRef })]
    const reviewed = ['TargetGroupBinding/ingress-nginx/x']
    expect(await outcomeOf(unreached, objects, { reviewed })).toMatch(/also leads/)
  })

  it('shows the doubt beside a public Gateway that has a login', async () => {
    const [keys, open, withLogin] = routeWith('web', password, 'wan')
    const objects = [
      onGateway('eg', { parametersRef: envoyProxy }),
      keys,
      open,
      { ...withLogin, metadata: { namespace: 'shop', name: 'wan' } },
    ]
    const withoutCredentials = (that) => that.not.toReach(stranger, 'http://web.test/', { credentials: ['none'] })
    await expectOutcome(withoutCredentials, objects, ['EnvoyProxy/shop/proxy'])
  })

  it('shows the doubt, and not the missing Pods behind it', async () => {
    const parked = { ...workload, spec: { ...workload.spec, replicas: 0 } }
    const [, ...rest] = site({}, 'alb', { ...internalAlb, [`${alb}group.name`]: 'main' })
    await expectOutcome(isolated, [parked, rest], [`${alb}group.name`])
  })
})

describe('an unpublished Service', () => {
  const beside = (...more) => [workload, service, custom(...more)]
  it.each([
    ['an object that names it', beside('a.test/v1 Tunnel', 'shop', { to: [{ service: 'web:80' }] }), ['Tunnel/shop/x']],
    ['its DNS name', beside('a.test/v1 Tunnel', 'lab', { args: ['--to=web.shop.svc:80'] }), ['Tunnel/lab/x']],
    ['its name and namespace', beside('a.test/v1 Tunnel', 'lab', { serviceName: 'web', in: 'shop' }), ['Tunnel/lab/x']],
    ['an object without a namespace', beside('a.test/v1 Tunnel', undefined, { service: 'web' }), ['Tunnel/default/x']],
    ['a namesake in another namespace', beside('a.test/v1 Tunnel', 'lab', { service: 'web' }), 'holds'],
    ['a database of that name', beside('a.test/v1 Cluster', 'shop', { database: 'web' }), 'holds'],
    [
      'an object of a listed group',
      beside('keda.sh/v1alpha1 ScaledObject', 'shop', { targetRef: { name: 'web' } }),
      'holds',
    ],
    [
      'a subgroup of it',
      beside('http.keda.sh/v1alpha1 HTTPScaledObject', 'shop', { service: 'web' }),
      ['HTTPScaledObject/shop/x'],
    ],
    ['a DestinationRule', beside('networking.istio.io/v1 DestinationRule', 'shop', { host: 'web' }), 'holds'],
    ['an unknown annotation', annotated({ 'getambassador.io/config': 'kind: Mapping' }), ['getambassador.io/config']],
    [
      'known annotations',
      annotated({ 'prometheus.io/scrape': 'true', 'cloud.google.com/neg': '{"ingress": true}' }),
      'holds',
    ],
    [
      'a standalone endpoint group',
      annotated({ 'cloud.google.com/neg': '{"exposed_ports":{}}' }),
      ['cloud.google.com/neg'],
    ],
  ])('with %s', (_, objects, expected) => expectOutcome(isolated, objects, expected))

  it('leaves the denial of a URL decided beside an object that names its backend', () =>
    expectOutcome(unreached, [site(office), custom('a.test/v1 Tunnel', 'shop', { service: 'web' })], 'holds'))
})

describe("another product's controller", () => {
  const running = (image) => {
    const template = { ...workload.spec.template, spec: { containers: [{ name: 'main', image }] } }
    return custom('apps/v1 Deployment', 'edge', { ...workload.spec, template })
  }
  it.each([
    ['a chart of Flux', release('Flux', 'edge', {}, 'nginx-ingress'), ['HelmRelease/edge/edge']],
    ['a chart of Argo CD', release('Argo CD', 'edge', {}, 'kong'), ['Application/argocd/edge']],
    ['an image', running('docker.io/library/traefik:v3'), ['Deployment/edge/x']],
    ['a release that is only named like one', release('Flux', 'ingress', {}, 'podinfo'), 'holds'],
    ['a web server', [running('nginx:1.29'), release('Flux', 'edge', {}, 'nginx')], 'holds'],
    ["a test image of Traefik's", running('traefik/whoami'), 'holds'],
    ['the IngressClass of ingress-nginx', [running('traefik:v3'), ingressClass('nginx')], 'holds'],
    ['a release of ingress-nginx', [running('traefik:v3'), release('Flux', 'edge', {})], 'holds'],
  ])('with %s', (_, objects, expected) => expectOutcome(needsLogin, [site(login), objects], expected))

  it('may have a class that is named internal', async () => {
    const objects = [site({}, 'internal'), running('traefik:v3')]
    expect(await outcomeOf(unreached, objects)).toContain("private: ['internal']")
    await expectOutcome(unreached, objects, 'holds', { private: ['internal'] })
  })
})

describe('a setting of nginx', () => {
  const errors = (codes, more = {}) => ({ 'custom-http-errors': codes, ...more })
  const cached = { 'auth-cache-key': '$host' }
  const [routeKeys, ...routing] = routeWith('web', { ...login, ...cached })
  it.each([
    ['a cached login', needsLogin, site({ ...login, ...cached }), ['auth-cache-key']],
    ["a route's cached login", needsLogin, [workload, service, routeKeys, routing], ['auth-cache-key']],
    [
      'a cached login and a list, for any client',
      needsLogin,
      site({ ...office, ...login, ...cached }),
      ['auth-cache-key'],
    ],
    ['a cached login behind a list', unreached, site({ ...office, ...cached }), 'holds'],
    ['an error page for 403', unreached, site({ ...office, ...errors('404, 403') }), ['custom-http-errors']],
    ['error pages for other statuses', unreached, site({ ...office, ...errors('401,404,503') }), 'holds'],
    ['an error page for a password', needsLogin, site({ ...password, ...errors('401') }), ['custom-http-errors']],
    ['a page for 403 beside a password', needsLogin, site({ ...password, ...errors('403') }), 'holds'],
    ["a page for a login service's 403", needsLogin, site({ ...login, ...errors('403') }), ['custom-http-errors']],
    [
      'an http-snippet',
      unreached,
      [front({ settings: { 'http-snippet': 'map $a $b {}' } }), site(office)],
      ['http-snippet'],
    ],
    ['an empty http-snippet', unreached, [front({ settings: { 'http-snippet': '' } }), site(office)], 'holds'],
    ['an unknown key', unreached, [front({ settings: { 'new-feature': 'on' } }), site(office)], ['new-feature']],
    [
      'a known key',
      unreached,
      [front({ settings: { hsts: 'false' } }), site({ ...office, 'upstream-vhost': 'a' })],
      'holds',
    ],
    [
      'an unknown key of the controller of a Gateway',
      unreached,
      [
        front({ name: 'ingress-ts', args: ['--enable-gateway-api'], settings: { 'new-feature': 'on' } }),
        workload,
        service,
        routeWith('web', office),
      ],
      ['new-feature'],
    ],
  ])('with %s', (_, assertion, objects, expected) => expectOutcome(assertion, objects, expected))

  it.each([
    ['an annotation', site({ ...office, ...errors('403', { 'default-backend': 'web' }) })],
    ['a flag', [front({ args: ['--default-backend-service=shop/web'], settings: errors('403') }), site(office)]],
  ])('is not dismissed if %s sends the denial to the application', async (_, objects) => {
    expect(await outcomeOf(unreached, objects, { reviewed: ['custom-http-errors'] })).toMatch(/own Service/)
  })

  it("keeps a denial decided beside the keys of a Gateway's own parameters", async () => {
    const [keys, gateway, route] = routeWith('web', office)
    const infrastructure = { parametersRef: { group: '', kind: 'ConfigMap', name: 'own' } }
    const objects = (data) => [
      workload,
      service,
      keys,
      route,
      configMap('shop', 'own', data),
      { ...gateway, spec: { ...gateway.spec, infrastructure } },
    ]
    expect(await outcomeOf(unreached, objects({ 'ip-families': 'IPv4' }))).toBe('holds')
  })

  it('is not dismissed if the client can forge its address', async () => {
    const objects = [front({ settings: { 'use-forwarded-headers': 'true' } }), site(office)]
    expect(await outcomeOf(unreached, objects, { reviewed: ['use-forwarded-headers'] })).toMatch(/proxy-real-ip-cidr/)
  })
})

describe("Istio's ambient mode", () => {
  const fromBlog = (that) => that.not.toReach('deploy/shop/blog', 'svc/shop/web:80')
  const policy = (name, ingress) =>
    object('networking.k8s.io/v1 NetworkPolicy', 'shop', name, { spec: { podSelector: {}, ingress } })
  const tunnel = (from) => policy('hbone', [{ from, ports: [{ port: 15008 }] }])
  const cluster = (mode, ...policies) => [
    object('v1 Namespace', undefined, 'shop', {}, { labels: { 'istio.io/dataplane-mode': mode } }),
    [workload, service, application('blog'), policies],
  ]
  it.each([
    ['port 15008 open', cluster('ambient', tunnel()), ['NetworkPolicy/shop/hbone']],
    [
      'port 15008 open to others',
      cluster('ambient', tunnel([{ podSelector: { matchLabels: { app: 'a' } } }])),
      'holds',
    ],
    ['no port open', cluster('ambient', policy('deny')), 'holds'],
    ['another mode', cluster('none', tunnel()), 'holds'],
  ])('with %s', (_, objects, expected) => expectOutcome(fromBlog, objects, expected))

  it('fails without the reviewed policy', async () => {
    expect(await outcomeOf(fromBlog, cluster('ambient'), { reviewed: ['NetworkPolicy/shop/hbone'] })).toBe('fails')
  })
})

describe('the node port of a load balancer', () => {
  const entry = 'nodePort/shop/web'
  const balancer = (annotations, spec) => annotated(annotations, { type: 'LoadBalancer', ...spec })
  const node = (name, address) =>
    object('v1 Node', undefined, name, { status: { addresses: address ? [{ type: 'InternalIP', address }] : [] } })
  it.each([
    ['no Nodes', balancer(azure), [entry]],
    ['a private Node', [balancer(azure), node('a', '10.0.0.1')], 'holds'],
    ['a Node without an address', [balancer(azure), node('a', '10.0.0.1'), node('b')], [entry]],
    ['a public Node', [balancer(azure), node('a', '10.0.0.1'), node('b', '192.0.2.1')], 'fails'],
    ['no node port', balancer(azure, { allocateLoadBalancerNodePorts: false }), 'holds'],
  ])('with %s', (_, objects, expected) => expectOutcome(isolated, objects, expected))

  const nodeWith = (type, address) =>
    object('v1 Node', undefined, 'a', {
      status: {
        addresses: [
          { type, address },
          { type: 'InternalIP', address: '10.0.0.1' },
        ],
      },
    })
  it.each([
    ['Hostname', 'a', stranger, 'holds'],
    ['InternalDNS', 'a.internal', stranger, 'holds'],
    ['ExternalDNS', 'a.example.org', stranger, [entry]],
    ['ExternalIP', variable('IP'), stranger, [entry]],
    [undefined, '10.0.0.2', stranger, 'holds'],
    ['ExternalIP', '2001:db8::1', stranger, 'holds'],
    ['ExternalIP', '2001:db8::1', '', [entry]],
    ['InternalIP', 'fd00::1', '', 'holds'],
  ])('with the %s %s of a Node, from "%s"', (type, address, from, expected) => {
    const objects = [balancer(azure, { ipFamilyPolicy: 'PreferDualStack' }), nodeWith(type, address)]
    return expectOutcome((that) => that.toIsolate(from, 'svc/shop/web'), objects, expected)
  })

  it('is undecided under private', () =>
    expectOutcome(isolated, balancer({ 'metallb.io/loadBalancerIPs': '10.0.0.5' }), [entry], {
      private: ['svc/shop/web'],
    }))

  it.each([
    ['a public Node', [balancer(azure), node('a', '192.0.2.1')]],
    ['a public load balancer', balancer({})],
    ['source ranges', balancer({}, { loadBalancerSourceRanges: ['10.0.0.0/8'] })],
    ['a NodePort Service', annotated(azure, { type: 'NodePort' })],
  ])('is reached despite reviewed, with %s', async (_, objects) => {
    expect(await outcomeOf(isolated, objects, { reviewed: [entry] })).toBe('fails')
  })
})

it('advises an entry with a placeholder that reviewed accepts', () => {
  const name = variable('APP:=web')
  const tunnel = object('a.test/v1 Tunnel', 'shop', name, { spec: { service: 'web' } })
  return expectOutcome(isolated, [workload, service, tunnel], [`Tunnel/shop/${name}`])
})

it("does not advise Nodes if an ipBlock may exclude a load balancer's address", async () => {
  const spec = { type: 'LoadBalancer', externalTrafficPolicy: 'Local' }
  const ipBlock = { cidr: '0.0.0.0/0', except: ['10.0.0.0/8'] }
  const objects = [
    annotated({ 'load-balancer.hetzner.cloud/location': 'fsn1' }, spec),
    custom('networking.k8s.io/v1 NetworkPolicy', 'shop', { podSelector: {}, ingress: [{ from: [{ ipBlock }] }] }),
  ]
  const message = await outcomeOf((that) => that.toReach(stranger, 'svc/shop/web:80'), objects)
  expect(message).toContain('to decide it: use loadBalancerSourceRanges')
})

it.each([[['a b']], [['a/b/c/d']], [['']], ['key']])('rejects reviewed: %j', (reviewed) => {
  expect(() => loadRepository([configMap('shop', 'a', {})], { reviewed })).toThrow(/expected reviewed to list/)
})
