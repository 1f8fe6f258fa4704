// What makes a load balancer private, and the premises of a denial. Each has the nearest case that stays decided.

import { diff } from '@kubewire/analysis'
import { assertThat, loadCluster } from '@kubewire/testing'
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
const variable = (name) => `$\{${name}}`
const [lan, office] = ['10.0.0.0/8', '198.51.100.0/24'].map((range) => ({ 'allowlist-source-range': range }))
const login = { 'auth-url': 'https://sso.example.org/check' }
const local = { externalTrafficPolicy: 'Local' }
const beta = 'service.beta.kubernetes.io/'
const azure = { [`${beta}azure-load-balancer-internal`]: 'true' }
const [awsType, awsScheme] = ['type', 'scheme'].map((name) => `${beta}aws-load-balancer-${name}`)
const oracleType = 'oci.oraclecloud.com/load-balancer-type'
const oracleLb = { [`${beta}oci-load-balancer-internal`]: 'true' }
const oracleNlb = { 'oci-network-load-balancer.oraclecloud.com/internal': 'true' }
const albScheme = (scheme) => ({ 'alb.ingress.kubernetes.io/scheme': scheme })
const ports = [80, 443].map((port) => ({ name: `port-${port}`, port }))
const front = ({ name = 'ingress-nginx', service = {}, ...more } = {}) => [
  ingressClass('nginx'),
  controller(name, { args: [], settings: {}, service: { ...local, ports, ...service }, ...more }),
]
const site = (keys = {}, className = 'nginx', more = {}) => ingressWith('web', keys, className, more)
const withPath = (ingress, name, path) => {
  const [rule] = ingress.spec.rules
  const paths = [{ ...rule.http.paths[0], path, backend: { service: { name, port: { number: 80 } } } }]
  return {
    ...ingress,
    metadata: { ...ingress.metadata, name },
    spec: { ...ingress.spec, rules: [{ ...rule, http: { paths } }] },
  }
}
const load = (objects, options) =>
  loadRepository([...application('web'), passwords, ...objects.flat(3)], { isComplete: true, ...options })

/** Returns `holds`, `fails`, or the message of an undecided assertion. */
async function outcomeOf(assertion) {
  try {
    await assertion()
    return 'holds'
  } catch ({ message }) {
    return /found unknown|is not known/.test(message.split('\n')[0]) ? `undecided: ${message}` : 'fails'
  }
}
const isolation = (objects, options, from = stranger) => {
  const cluster = load(objects, options)
  return outcomeOf(() => assertThat(cluster).toIsolate(from, 'svc/shop/web'))
}
const loginOf = (objects, options, url = 'https://web.test/') => {
  const cluster = load(objects, options)
  return outcomeOf(() => assertThat(cluster).toRequireLogin(url))
}
const [holds, fails] = [/^holds$/, /^fails$/]

describe("a controller's Service", () => {
  const internal = [ingressClass('internal'), site({}, 'internal')]
  it.each([
    ['Hetzner', { annotations: { 'load-balancer.hetzner.cloud/disable-public-network': 'true' } }, holds],
    ["AWS's default", { annotations: { [awsType]: 'external' } }, /set \S+-scheme: internal, or internet-facing$/m],
    ["AWS's class", { service: { loadBalancerClass: 'service.k8s.aws/nlb' } }, /set \S+-scheme: internal/],
    ["AWS's scheme", { annotations: { [awsType]: 'external', [awsScheme]: 'internal' } }, holds],
    ["AWS's scheme without a type", { annotations: { [awsScheme]: 'internal' } }, /set \S+-type: external/],
    ["AWS's older key", { annotations: { [awsType]: 'nlb', [`${beta}aws-load-balancer-internal`]: 'true' } }, holds],
    ["Oracle's key for an NLB", { annotations: { ...oracleNlb, [oracleType]: 'nlb' } }, holds],
    ["Oracle's key for an NLB, without that type", { annotations: oracleNlb }, /private: \['svc\//],
    ["Oracle's other key for an NLB", { annotations: { ...oracleLb, [oracleType]: 'nlb' } }, /reviewed: \['oci\./],
    ['a tailnet', { service: { loadBalancerClass: 'tailscale' } }, holds],
    ['a private address', { service: { loadBalancerIP: '10.0.0.5' } }, /private: \['svc\//],
    ['internet-facing', { annotations: { [awsType]: 'external', [awsScheme]: 'internet-facing' } }, fails],
    ["AWS's older NLB", { annotations: { [awsType]: 'nlb' } }, fails],
    ['no setting', {}, fails],
    ['a misspelt key', { annotations: { [`${beta}azure-loadbalancer-internal`]: 'true' } }, /private: \['svc\//],
    [
      'a scheme that the older NLB ignores',
      { annotations: { [awsType]: 'nlb', [awsScheme]: 'internal' } },
      /-type: external/,
    ],
    ["a cloud's key and another class", { annotations: azure, service: { loadBalancerClass: 'a.test/lb' } }, /private/],
    ['a pool', { annotations: { 'metallb.io/address-pool': 'lan' } }, /private/],
    ['a variable', { annotations: { 'metallb.io/loadBalancerIPs': variable('IP') } }, /private/],
    ['a private external IP', { service: { externalIPs: ['10.0.0.5'] } }, /private: \['svc\//],
    ['a public external IP beside it', { service: { externalIPs: ['10.0.0.5', '192.0.2.7'] } }, fails],
    ['both scopes', { annotations: { ...azure, [awsScheme]: 'internet-facing' } }, /both a public and/],
  ])('with %s', async (_, installation, expected) => {
    expect(await isolation([front(installation), internal])).toMatch(expected)
  })

  it.each([
    ['a pool', { annotations: { 'metallb.io/address-pool': 'lan' } }, 'nginx'],
    ['a private address, for a class named external', { service: { loadBalancerIP: '10.0.0.5' } }, 'external'],
  ])('stays public with %s', async (_, installation, name) => {
    expect(await isolation([front(installation), ingressClass(name), site({}, name)])).toBe('fails')
  })

  it('admits a client without an address, if only a default or an address makes it private', async () => {
    for (const installation of [
      { annotations: { [awsType]: 'external' } },
      { annotations: { [awsScheme]: 'internet-facing', [`${beta}aws-load-balancer-internal`]: 'true' } },
      { service: { loadBalancerIP: '10.0.0.5' } },
    ])
      await assertThat(load([front(installation), site()])).toReach('', 'http://web.test/')
  })

  it('denies a client without an address, if an annotation or the setting makes it private', async () => {
    const annotations = { 'load-balancer.hetzner.cloud/disable-public-network': 'true' }
    expect(await isolation([front({ annotations }), site()], {}, '')).toBe('holds')
    expect(await isolation([front({ service: { type: 'NodePort' } }), site()], { private: ['nginx'] }, '')).toBe(
      'holds',
    )
  })

  it('is private by the setting, unless a value makes it public', async () => {
    const open = { annotations: { [awsScheme]: 'internet-facing' } }
    for (const entry of ['nginx', 'svc/ingress-nginx/ingress-nginx-controller']) {
      expect(await isolation([front(), site()], { private: [entry] })).toBe('holds')
      expect(await isolation([front(open), site()], { private: [entry] })).toBe('fails')
    }
    expect(await isolation([front(), site()], { private: ['other'] })).toBe('fails')
    expect(() => load([site()], { private: ['svc/web'] })).toThrow(/expected private to list/)
  })

  it('loses a sign in diff', () => {
    const side = (annotations) => [application('web'), front({ annotations }), site()].flat(3)
    expect(diff(side({ 'example.org/internal': 'true' }), side({})).exposed).not.toEqual([])
  })
})

describe.each([
  [
    'with',
    controller('ingress-ts', { args: ['--enable-gateway-api', '--gateway-service-type=LoadBalancer'], settings: {} }),
  ],
  ['without', []],
])("a Gateway with a cloud's internal annotation, %s its controller", (_, installed) => {
  const parametersRef = { group: '', kind: 'ConfigMap', namespace: 'shop', name: 'class' }
  const [one, route] = routeWith('web', {})
  const withParameters = (data) => [
    ...installed,
    configMap('shop', 'class', data),
    object('gateway.networking.k8s.io/v1 GatewayClass', undefined, 'kubewire', {
      spec: { controllerName: 'kubewire/ingress-ts', parametersRef },
    }),
    { ...one, spec: { ...one.spec, infrastructure: { annotations: azure } } },
    route,
  ]
  const [plain, classed] = [withParameters({}), withParameters({ 'load-balancer-class': 'a.test/lb' })]

  it('is private, unless load-balancer-class names another implementation', async () => {
    expect(await isolation(plain)).toMatch(holds)
    expect(await isolation(classed)).toMatch(/^undecided.*private/s)
  })

  it('is open if service-type is NodePort', async () => {
    expect(await isolation(withParameters({ 'service-type': 'NodePort' }))).toBe('fails')
    expect(await isolation(withParameters({ 'service-type': 'LoadBalancer' }))).toMatch(holds)
  })

  it('needs a review in diff when it gains that key', () => {
    expect(diff(plain, classed).hasUncomparedChanges).toBe(true)
  })
})

describe('an Ingress or Gateway without a controller', () => {
  const parameters = (spec) => [
    object('networking.k8s.io/v1 IngressClass', undefined, 'alb', {
      spec: { controller: 'eks.amazonaws.com/alb', parameters: { kind: 'IngressClassParams', name: 'alb' } },
    }),
    spec ? object('eks.amazonaws.com/v1 IngressClassParams', undefined, 'alb', { spec }) : [],
  ]
  const group = { 'alb.ingress.kubernetes.io/group.name': 'main' }
  const other = (more) => ingressWith('other', {}, 'alb', { ...albScheme('internet-facing'), ...more })
  const gateway = (name, gatewayClassName, annotations = {}, spec = {}) => {
    const [one, route] = routeWith('web', {}, name, annotations)
    return [{ ...one, spec: { ...one.spec, gatewayClassName, ...spec } }, route]
  }
  const ranges = { [`${beta}load-balancer-source-ranges`]: '10.0.0.0/8' }
  it.each([
    ['an ALB', [site({}, 'alb', albScheme('internal')), other({})], holds],
    ["an ALB's default", [site({}, 'alb')], /set \S+\/scheme: internal, or internet-facing$/m],
    [
      'an ALB in a private group',
      [site({}, 'alb', group), other({ ...group, ...albScheme('internal') })],
      /set \S+\/scheme/,
    ],
    ['an ALB in a public group', [site({}, 'alb', group), other(group)], fails],
    [
      'public parameters',
      [parameters({ scheme: 'internet-facing' }), site({}, 'alb', albScheme('internal'))],
      /both a public/,
    ],
    ['public parameters alone', [parameters({ scheme: 'internet-facing' }), site({}, 'alb')], fails],
    ['private parameters', [parameters({ scheme: 'internal' }), other({}), site({}, 'alb')], holds],
    ['a public group in the parameters', [parameters({ group: { name: 'a' } }), other({}), site({}, 'alb')], fails],
    ['missing parameters', [parameters(), site({}, 'alb', albScheme('internal'))], /IngressClassParams\/alb/],
    ["an ALB's annotation for Traefik", [site({}, 'traefik', albScheme('internal'))], /private: \['traefik'\]/],
    ['a tailnet', [site({}, 'tailscale')], holds],
    ['Funnel', [site({}, 'tailscale', { 'tailscale.com/funnel': 'true' })], fails],
    ['gce-internal', [site({}, 'gce-internal')], holds],
    ['only the name of a class', [site({}, 'internal')], holds],
    ['that name and an IngressClass', [ingressClass('internal', 'a.test/b'), site({}, 'internal')], /\['internal'\]/],
    ['gke-l7-rilb', [gateway('main', 'gke-l7-rilb')], holds],
    ['an external class of GKE', [gateway('internal', 'gke-l7-global-external-managed')], fails],
    ['the name of a Gateway', [gateway('internal', 'cilium')], /private: \['gateway\/shop\/internal'\]/],
    ["the name of a Gateway's class", [gateway('main', 'internal')], holds],
    ["a Gateway's infrastructure", [gateway('main', 'cilium', {}, { infrastructure: { annotations: azure } })], holds],
    ["a Gateway's own annotation", [gateway('main', 'cilium', azure)], /private/],
    ['that annotation for Istio', [gateway('main', 'istio', azure)], holds],
    [
      'ranges in the infrastructure',
      [gateway('main', 'cilium', {}, { infrastructure: { annotations: ranges } })],
      holds,
    ],
    ["ranges in a Gateway's own annotations", [gateway('main', 'cilium', ranges)], /^undecided/],
    [
      "nginx's annotation on a Gateway",
      [gateway('main', 'kubewire', { 'nginx.ingress.kubernetes.io/whitelist-source-range': '10.0.0.0/8' })],
      fails,
    ],
  ])('with %s', async (_, objects, expected) => {
    expect(await isolation(objects, { isComplete: false })).toMatch(expected)
  })

  it('is decided by the line that the doubt shows', async () => {
    expect(await isolation([gateway('internal', 'cilium')], { private: ['gateway/shop/internal'] })).toBe('holds')
  })
})

describe('isolation', () => {
  const through = { ...office, 'ssl-passthrough': 'true' }
  const snippets = { settings: { 'allow-snippet-annotations': 'true', 'annotations-risk-level': 'Critical' } }
  const nested = (text) => site({ ...office, 'configuration-snippet': `location /open { ${text} }` })
  const old = { image: 'registry.k8s.io/ingress-nginx/controller:v1.8.1' }
  const before = (scheme, host = '*.test') => {
    const one = withPath(site({}, 'alb', albScheme(scheme)), 'ingress-nginx-controller', '/')
    const rules = [{ ...one.spec.rules[0], host }]
    return [
      ingressClass('alb', 'ingress.k8s.aws/alb'),
      { ...one, metadata: { ...one.metadata, namespace: 'ingress-nginx' }, spec: { ...one.spec, rules } },
    ]
  }
  const binding = object('elbv2.k8s.aws/v1beta1 TargetGroupBinding', 'ingress-nginx', 'edge', {
    spec: { serviceRef: { name: 'ingress-nginx-controller', port: 80 } },
  })
  const extra = (name, port, targetPort) =>
    object('v1 Service', 'ingress-nginx', name, {
      spec: {
        type: 'LoadBalancer',
        selector: { 'app.kubernetes.io/name': 'ingress-nginx' },
        ports: [{ port, targetPort }],
      },
    })
  const isPrivate = front({ annotations: azure })
  const classless = site(office, null)
  const watching = front({ args: ['--watch-ingress-without-class'] })
  const second = (more) => front({ name: 'ingress-ts', ...more }).slice(1)
  const global = front({ settings: { 'whitelist-source-range': '198.51.100.0/24' } })
  const admin = [application('admin'), withPath(site(), 'admin', '/admin')]
  const everyone = { 'allowlist-source-range': '0.0.0.0/0' }
  const fallback = (name) => front({ args: [`--default-backend-service=shop/${name}`] })
  const policy = (ipBlock) =>
    object('networking.k8s.io/v1 NetworkPolicy', 'shop', 'web', {
      spec: { podSelector: {}, ingress: [{ from: [{ ipBlock }] }] },
    })
  const balancer = (annotations) =>
    object(
      'v1 Service',
      'shop',
      'edge',
      { spec: { ...application('web')[1].spec, ...local, type: 'LoadBalancer' } },
      { annotations },
    )
  const ipTargets = { [awsType]: 'nlb-ip', [awsScheme]: 'internet-facing' }
  it.each([
    ['a variable in a list', [front(), site({ 'allowlist-source-range': variable('LAN') })], /placeholder/],
    ["a variable in a route's list", [routeWith('web', { 'allowlist-source-range': variable('LAN') })], /placeholder/],
    ['a variable in a login', [front(), site({ 'auth-url': `https://a.${variable('D')}/` })], /placeholder/],
    [
      'a variable in the ConfigMap',
      [front({ settings: { 'enable-real-ip': variable('ON') } }), site(office)],
      /placeholder/,
    ],
    [
      'a variable in a log format',
      [front({ settings: { 'log-format-upstream': variable('status') } }), site(office)],
      holds,
    ],
    [
      'a variable in a snippet',
      [front(snippets), site({ ...office, 'configuration-snippet': `set $a "${variable('uri')}";` })],
      holds,
    ],
    ['an invalid literal', [front(), site({ 'allowlist-source-range': 'office' })], holds],
    ['passthrough and unknown flags', [site(through)], /"sslPassthrough":false/],
    ['passthrough without the flag', [front(), site(through)], holds],
    ['a version that ignores the list', [front(old), site(office)], /1\.8\.1 ignores/],
    ['the older name of the list', [front(old), site({ 'whitelist-source-range': '198.51.100.0/24' })], holds],
    ['a location that allows', [front(snippets), nested('allow all;')], /opens a location/],
    ['a location that denies', [front(snippets), nested('deny all;')], holds],
    ['no class, beside Traefik', [watching, ingressClass('b', 'traefik.io/ingress-controller'), classless], /no class/],
    ['no class, beside a tailnet', [watching, ingressClass('b', 'tailscale.com/ts-ingress'), classless], holds],
    ['a public ALB before a private list', [front(), before('internet-facing'), site(lan)], /also leads/],
    ['a public ALB before a public list', [front(), before('internet-facing'), site(office)], holds],
    ['a public ALB for another host', [isPrivate, before('internet-facing', 'a.test'), site()], holds],
    ['a private ALB', [isPrivate, before('internal'), site()], holds],
    ['a TargetGroupBinding', [isPrivate, binding, site()], /TargetGroupBinding/],
    ['a public Service named metrics', [isPrivate, extra('metrics', 80, 80), site()], /metrics also leads/],
    ['a public Service on another port', [isPrivate, extra('more', 8080, 80), site()], /more also leads/],
    ['a public Service for the metrics port', [isPrivate, extra('metrics', 10254, 10254), site()], holds],
    ['a second, public controller', [isPrivate, second({ args: ['--ingress-class=b'] }), site()], /--controller-class/],
    [
      'a second controller of another class',
      [isPrivate, second({ args: ['--controller-class=k8s.io/b'] }), site()],
      holds,
    ],
    ["a second controller, and the Ingress's own list", [front(), second(), site(office)], holds],
    [
      'a second controller that trusts a header',
      [front(), second({ settings: { 'enable-real-ip': 'true' } }), site(office)],
      /also serves/,
    ],
    ['a redirect to another Ingress', [global, admin, site({ ...everyone, 'app-root': '/admin' })], /another may get/],
    [
      'a release that serves the Gateways beside a rendered controller',
      [front(), release('Flux', 'edge', { gatewayAPI: { enabled: true } }, 'ingress-ts'), routeWith('web', lan)],
      /also serves/,
    ],
    ['a global list', [global, admin, site()], holds],
    ['the default backend', [fallback('web'), site(office)], /default backend/],
    ['another default backend', [fallback('admin'), application('admin'), site(office)], holds],
    ['a variable in an ipBlock', [balancer({}), policy({ cidr: variable('LAN') })], /placeholder in an ipBlock/],
    [
      'a variable in its exceptions',
      [balancer({}), policy({ cidr: '0.0.0.0/0', except: [variable('LAN')] })],
      /placeholder in an ipBlock/,
    ],
    ['an ipBlock behind IP targets', [balancer(ipTargets), policy({ cidr: '10.0.0.0/8' })], /load balancer's private/],
    ['a literal ipBlock', [balancer({}), policy({ cidr: '10.0.0.0/8' })], holds],
  ])('with %s', async (_, objects, expected) => {
    expect(await isolation(objects)).toMatch(expected)
  })

  it.each([
    ['load balancer', [isPrivate, binding, site()]],
    ['list', [front(), binding, site(lan)]],
  ])('with a TargetGroupBinding and a private %s is decided by the line that the doubt shows', async (_, objects) => {
    const entry = 'svc/ingress-nginx/ingress-nginx-controller'
    expect(await isolation(objects)).toContain(`private: ['${entry}']`)
    expect(await isolation(objects, { private: [entry] })).toBe('holds')
    expect(await isolation([isPrivate, binding, site()], { private: ['nginx'] })).toMatch(/TargetGroupBinding/)
  })
})

describe('a login of nginx', () => {
  const faulty = site({ ...login, 'auth-request-redirect': '$request_uri' })
  const through = site({ ...login, 'ssl-passthrough': 'true' })
  it.each([
    ['a value for which ingress-nginx skips it', [front(), faulty], /auth-request-redirect/],
    ['a sign-in URL that it ignores', [front(), site({ ...login, 'auth-signin': 'https://a.test/?rd=%2F' })], holds],
    ['keepalive that it cannot use', [front(), site({ ...login, 'auth-keepalive': '10' })], holds],
    ['that value on ingress-ts', [front({ name: 'ingress-ts' }), faulty], holds],
    ['passthrough and unknown flags', [through], /pass TLS through/],
    [
      'a variable in the trusted proxies',
      [front({ settings: { 'proxy-real-ip-cidr': variable('A') } }), site(login)],
      holds,
    ],
    ['a missing Secret', [front(), site({ 'auth-type': 'basic', 'auth-secret': 'other' })], holds],
  ])('with %s', async (_, objects, expected) => {
    expect(await loginOf(objects, { isComplete: false })).toMatch(expected)
  })

  it('is decided by the flag that the doubt shows', async () => {
    expect(await loginOf([through], { ingress: { sslPassthrough: false } })).toBe('holds')
  })
})

describe.each(['Flux', 'Argo CD'])('an unrendered release of %s', (tool) => {
  const of = (values, chart) => release(tool, 'edge', { controller: values }, chart)
  const forwarded = { 'use-forwarded-headers': true }
  const named = { ingressClassResource: { name: 'internal' } }
  const node = object('v1 Node', undefined, 'one', {
    status: { addresses: [{ type: 'ExternalIP', address: '192.0.2.1' }] },
  })
  const limitedTo = (range) => of({ ...named, service: { loadBalancerSourceRanges: [range] } })
  const onlyBalancer = { annotations: azure, allocateLoadBalancerNodePorts: false }
  it.each([
    ['the policy Cluster', [of({}), site(lan)], /externalTrafficPolicy: Local/],
    ['the policy Local', [of({ service: local }), site(lan)], holds],
    ['the PROXY protocol', [of({ config: { 'use-proxy-protocol': 'true' } }), site(lan)], holds],
    ['hostNetwork', [of({ hostNetwork: true, service: { type: 'ClusterIP' } }), site(lan)], holds],
    ['forwarded headers', [of({ service: local, config: forwarded }), site(office)], /proxy-real-ip-cidr/],
    [
      'narrow proxies',
      [of({ service: local, config: { ...forwarded, 'proxy-real-ip-cidr': '10.0.0.0/8' } }), site(office)],
      holds,
    ],
    ['another chart', [of({}, 'podinfo'), site(lan)], holds],
    ['another class', [of(named), site(lan)], holds],
    ['a private load balancer', [of({ service: onlyBalancer }), node, site()], holds],
    [
      'hostNetwork on a public Node',
      [of({ hostNetwork: true, service: onlyBalancer }), node, site()],
      /public address/,
    ],
    ['a public load balancer for the class internal', [of(named), site({}, 'internal')], fails],
    ['a private address', [of({ service: { loadBalancerIP: '10.0.0.5' } }), site()], fails],
    [
      'that address for the class internal',
      [of({ ...named, service: { loadBalancerIP: '10.0.0.5' } }), site({}, 'internal')],
      /private: \['svc\//,
    ],
    [
      'a public external IP',
      [of({ service: { annotations: azure, externalIPs: ['192.0.2.7'] } }), site()],
      /192\.0\.2\.7/,
    ],
    ['a private external IP', [of({ service: { annotations: azure, externalIPs: ['10.0.0.5'] } }), site()], holds],
    ['source ranges for the class internal', [limitedTo('10.0.0.0/8'), site({}, 'internal')], holds],
    ['source ranges that have the client', [limitedTo('203.0.113.0/24'), site({}, 'internal')], fails],
    ['no passthrough', [of({ service: local }), site({ ...office, 'ssl-passthrough': 'true' })], holds],
  ])('with %s', async (_, objects, expected) => {
    expect(await isolation(objects)).toMatch(expected)
  })
})

describe('the values of a release', () => {
  const flux = (spec) => {
    const one = release('Flux', 'edge', {})
    return { ...one, spec: { ...one.spec, ...spec } }
  }
  const argo = (helm) => {
    const one = release('Argo CD', 'edge', {})
    return { ...one, spec: { ...one.spec, source: { ...one.spec.source, helm } } }
  }
  const valuesFrom = [{ kind: 'ConfigMap', name: 'values' }]
  const values = configMap('edge', 'values', { 'values.yaml': 'controller: {config: {enable-real-ip: true}}' })
  const annotation = `controller.service.annotations.${Object.keys(azure)[0].replaceAll('.', '\\.')}`
  it.each([
    ['from a ConfigMap', [flux({ valuesFrom }), values], /X-Forwarded-For/],
    ['from a missing ConfigMap', [flux({ valuesFrom })], holds],
    ['from a missing file', [argo({ valueFiles: ['$values/edge.yaml'] })], holds],
    [
      'from a parameter',
      [argo({ parameters: [{ name: 'controller.service.externalTrafficPolicy', value: 'Local' }] })],
      holds,
    ],
    ['from a parameter with dots', [argo({ parameters: [{ name: annotation, value: 'true' }] })], holds],
    ['from another parameter', [argo({ parameters: [{ name: 'controller.replicaCount', value: '2' }] })], /Local/],
  ])('%s', async (_, objects, expected) => {
    expect(await isolation([objects, site(lan)])).toMatch(expected)
  })

  const limited = (config, service = local) => {
    const controller = {
      ingressClassResource: { name: 'internal' },
      config: { 'whitelist-source-range': '10.0.0.0/8', ...config },
      service,
    }
    return flux({ values: { controller } })
  }
  it.each([
    ['nothing else', [limited({}), site({}, 'internal')], holds],
    ['the client in it', [limited({ 'whitelist-source-range': `${stranger}/32` }), site({}, 'internal')], fails],
    ['a variable in it', [limited({ 'whitelist-source-range': variable('LAN') }), site({}, 'internal')], /private: /],
    ['the policy Cluster', [limited({}, {}), site({}, 'internal')], /private: /],
    ['a trusted header', [limited({ 'enable-real-ip': 'true' }), site({}, 'internal')], /private: /],
    ['a snippet', [limited({ 'http-snippet': 'set_real_ip_from 0.0.0.0/0;' }), site({}, 'internal')], /private: /],
    ['snippets allowed', [limited({ 'allow-snippet-annotations': 'true' }), site({}, 'internal')], holds],
    ["an Ingress's own list", [limited({}), site({ 'allowlist-source-range': '0.0.0.0/0' }, 'internal')], /private: /],
  ])('confirm a private name by a global allow list, with %s', async (_, objects, expected) => {
    expect(await isolation(objects)).toMatch(expected)
  })

  it('leave a private load balancer undecided beside a release whose values cannot be read', async () => {
    const own = (name) =>
      release('Flux', 'lan', { controller: { ingressClassResource: { name }, service: { annotations: azure } } })
    const objects = [own('nginx'), flux({ valuesFrom }), site()]
    expect(await isolation(objects)).toMatch(/edge\/edge.*cannot be read.*private: \['nginx'\]/s)
    expect(await isolation(objects, { private: ['nginx'] })).toBe('holds')
    const withFile = release('Argo CD', 'edge', {})
    withFile.spec.source.helm = { valueFiles: ['$values/missing.yaml'] }
    expect(await isolation([own('nginx'), withFile, site()])).toMatch(/cannot be read/)
    expect(await isolation([own('internal'), flux({ valuesFrom }), site({}, 'internal')])).toBe('holds')
  })

  it.each([
    ['no annotations, which ingress-nginx omits', 'ingress-nginx', {}, holds],
    ['no annotations, which ingress-ts creates', 'ingress-ts', {}, fails],
    ['public annotations', 'ingress-nginx', { a: 'b' }, fails],
  ])('have an internal Service with %s', async (_, chart, annotations, expected) => {
    const service = { annotations: azure, internal: { enabled: true, annotations } }
    expect(await isolation([release('Flux', 'edge', { controller: { service } }, chart), site()])).toMatch(expected)
  })
})

describe("another product's login", () => {
  const basic = { basicAuth: { secret: 'users' } }
  const middleware = (spec, group = 'traefik.io') => object(`${group}/v1alpha1 Middleware`, 'shop', 'auth', { spec })
  const named = {
    'traefik.ingress.kubernetes.io/router.middlewares': 'shop-zip@kubernetescrd, shop-auth@kubernetescrd',
  }
  const ingress = site({}, 'traefik', named)
  const ingressRoute = (match) =>
    object('traefik.io/v1alpha1 IngressRoute', 'shop', 'more', {
      spec: { routes: [{ match, services: [{ name: 'b' }] }] },
    })
  const route = (gatewayClassName, group, kind, more = []) => {
    const [gateway, one] = routeWith('web', {})
    const [rule] = one.spec.rules
    const filters = [{ type: 'ExtensionRef', extensionRef: { group, kind, name: 'auth' } }]
    const rules = [{ ...rule, filters, matches: [{ path: { value: '/a' } }] }, ...more]
    return [
      { ...gateway, spec: { ...gateway.spec, gatewayClassName } },
      { ...one, spec: { ...one.spec, rules } },
    ]
  }
  const openRule = { backendRefs: [{ name: 'web', port: 80 }] }
  const ofTraefik = (more) => route('traefik', 'traefik.io', 'Middleware', more)
  const ofFabric = route('nginx', 'gateway.nginx.org', 'AuthenticationFilter', [openRule])
  const filter = (realm) =>
    object('gateway.nginx.org/v1alpha1 AuthenticationFilter', 'shop', 'auth', {
      spec: { type: 'Basic', basic: { realm } },
    })
  const undecided = /^undecided/
  it.each([
    ['basicAuth', [ingress, middleware(basic)], holds],
    ['forwardAuth', [ingress, middleware({ forwardAuth: { address: 'http://sso' } })], holds],
    ['no Middleware', [ingress], undecided],
    ['a null basicAuth', [ingress, middleware({ basicAuth: null, compress: {} })], undecided],
    ['the old API group', [ingress, middleware(basic, 'traefik.containo.us')], undecided],
    ['another class', [site({}, 'haproxy', named), middleware(basic)], undecided],
    ['another Ingress of the host', [ingress, middleware(basic), withPath(site({}, 'traefik'), 'b', '/b')], undecided],
    ['an IngressRoute for any host', [ingress, middleware(basic), ingressRoute('PathPrefix(`/`)')], undecided],
    ['an IngressRoute for another host', [ingress, middleware(basic), ingressRoute('Host(`b.test`)')], holds],
    ["Traefik's filter", [ofTraefik(), middleware(basic)], holds],
    ["Traefik's filter beside an open rule", [ofTraefik([openRule]), middleware(basic)], undecided],
    ['an AuthenticationFilter', [ofFabric, filter('staff')], holds],
    ['the realm off', [ofFabric, filter('off')], undecided],
    ['no AuthenticationFilter', [ofFabric], undecided],
  ])('with %s', async (_, objects, expected) => {
    expect(await loginOf(objects, { isComplete: false }, 'http://web.test/a')).toMatch(expected)
  })

  it('leaves isolation undecided', async () => {
    const cluster = loadCluster([application('web'), ingress, middleware(basic)])
    expect(await outcomeOf(() => assertThat(cluster).toIsolate(stranger, 'svc/shop/web'))).toMatch(undecided)
  })
})
