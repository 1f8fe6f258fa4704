import { describe, expect, it } from 'vitest'
import { itAnswers } from '../../fixtures/it-answers.ts'
import {
  app,
  controllerDeployment,
  controllerService,
  deployment,
  gateway,
  ingress,
  ingressClass,
  object,
  pod,
  policy,
  route,
  routeRuleTo,
  service,
} from '../../fixtures/objects.ts'
import { runningCluster } from '../../fixtures/outcome.ts'
import { explain } from '../../index.ts'

const base = [deployment('client'), ...app('web')]
const question = { to: 'http://shop.test', isComplete: true }
const site = (ingressClassName, backend = 'web', host = 'shop.test') =>
  ingress(ingressClassName, [`/ Prefix ${backend}`], {}, { ingressClassName, host })

describe('of two controllers that claim a host', () => {
  itAnswers(base, question, [
    ['the one with the exact name gets it', [site('a', 'gone', '*.test'), site('b')], {}, 'reaches web'],
    ['both may get it, and agree', [site('a'), site('b')], {}, 'reaches web'],
    [
      'both may get it, and differ',
      [site('a', 'gone'), gateway('edge'), route('x', [routeRuleTo('web')])],
      {},
      'unknown at service: Ingress a spec.rules[0].http.paths[0].backend.service',
      { says: /class a and .*Gateway default\/edge/, fix: /Host/ },
    ],
  ])
})

describe('on the address of ingress-ts', () => {
  const objects = [
    ...app('old'),
    controllerDeployment('ingress-nginx'),
    controllerService('ingress-nginx', { externalIPs: ['203.0.113.1'] }),
    gateway('edge', { gatewayClassName: 'kubewire' }),
  ]
  const both = (host, hostnames) => [site('nginx', 'old', host), route('x', [routeRuleTo('web')], { hostnames })]
  const byAddress = { to: 'http://203.0.113.1/', headers: ['Host: shop.test'] }
  const foreign = [
    gateway('far'),
    route('y', [routeRuleTo('client')], { parentRefs: [{ name: 'far' }] }),
    service('client'),
  ]

  itAnswers([...base, ...objects], question, [
    ['a wildcard Ingress keeps its hosts from a route', both('*.test', ['shop.test']), {}, 'reaches old'],
    ['also for a client that names the address', both('*.test', ['shop.test']), byAddress, 'reaches old'],
    ['a route takes its host from a rule without one', both('', ['*.test']), {}, 'reaches web'],
    ['a rule without a host keeps its paths from a route without one', both('', undefined), {}, 'reaches old'],
    [
      "an Ingress does not keep its hosts from another controller's route",
      [...both('*.test', ['*.test']), ...foreign],
      {},
      'reaches client',
    ],
    [
      "a route does not keep its hosts from another controller's Ingress",
      [...both('', ['*.test']), site('other', 'client'), service('client')],
      {},
      'reaches client',
    ],
    [
      'nor does a Gateway with an address of its own',
      [
        ...both('*.test', ['shop.test']),
        gateway('edge', { gatewayClassName: 'kubewire', addresses: [{ value: '203.0.113.2' }] }),
      ],
      {},
      'reaches web',
    ],
  ])
})

describe('the way to a controller', () => {
  const from = 'deploy/client'
  const dns = { ports: [{ port: 53, protocol: 'UDP' }] }
  const out = (...peers) => policy('out', 'client', { egress: [dns, ...peers.map((one) => ({ to: [one] }))] })
  const internet = { ipBlock: { cidr: '0.0.0.0/0', except: ['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16'] } }
  const inside = { namespaceSelector: {} }
  const isolated = policy('edge/deny', '')
  const replica = (at, more = {}) =>
    pod(`edge/traefik-${at}`, `10.1.0.${at}`, { labels: { app: 'traefik', at: `p${at}` }, ...more })
  const muted = policy('edge/deny', '', { podSelector: { matchLabels: { at: 'p2' } }, policyTypes: ['Egress'] })

  itAnswers([...base, site('traefik')], question, [
    [
      'leads through its load balancer and its policies',
      [controllerDeployment('traefik'), controllerService('traefik'), isolated],
      {},
      'fails at ingress: NetworkPolicy edge/deny spec.ingress',
    ],
    [
      'meets the source ranges of that load balancer',
      [controllerDeployment('traefik'), controllerService('traefik', { loadBalancerSourceRanges: ['192.0.2.0/24'] })],
      {},
      'unknown at service: Service edge/traefik spec.loadBalancerSourceRanges',
    ],
    [
      'does not use a Service of another type',
      [controllerDeployment('traefik'), controllerService('traefik', { type: 'ClusterIP' }), isolated],
      {},
      'reaches web',
    ],
    [
      'ends if it has no Pod',
      [controllerDeployment('traefik', {}, { replicas: 0 }), controllerService('traefik', { type: 'ClusterIP' })],
      {},
      'fails at backend: Deployment edge/traefik spec.replicas',
    ],
    [
      'goes on from each of its Pods',
      [replica(1), replica(2), muted],
      {},
      'partly at egress: NetworkPolicy edge/deny spec.egress',
      { says: /1 of 2 controller Pods/ },
    ],
    ['but not from one that is not ready', [replica(1), replica(2, { isReady: false }), muted], {}, 'reaches web'],
    [
      'goes on from a controller that is not in the input',
      [policy('deny', '')],
      {},
      'fails at ingress: NetworkPolicy deny spec.ingress',
      { says: /from the controller of class traefik/ },
    ],
    [
      'is open to a Pod that may call both the internet and the cluster',
      [controllerDeployment('traefik'), out(internet, inside)],
      { from },
      'reaches web',
    ],
    [
      'is not known for one that may call only the internet',
      [controllerDeployment('traefik'), out(internet)],
      { from },
      'unknown at egress: NetworkPolicy out spec.egress[1].to',
      { says: /^it is not known.*Deployment edge\/traefik/ },
    ],
    [
      'nor for one that may call only the cluster',
      [out(inside)],
      { from },
      'unknown at egress: NetworkPolicy out spec.egress[1].to',
      { says: /outside the cluster/ },
    ],
    ['is closed to one that may call neither', [out()], { from }, 'fails at egress: NetworkPolicy out spec.egress'],
  ])

  const labels = { 'gateway.networking.k8s.io/gateway-name': 'edge' }
  const own = (name, ports, spec = {}) =>
    service(name, { type: 'LoadBalancer', selector: labels, ports, ...spec }, { labels })
  const ranges = { loadBalancerSourceRanges: ['192.0.2.0/24'] }
  itAnswers(
    [
      ...base,
      gateway('edge'),
      route('x', [routeRuleTo('web')]),
      deployment('proxy', { labels, container: { ports: [] } }),
    ],
    question,
    [
      [
        'of a Gateway leads through the Service that has the port',
        [own('a', [{ port: 80, protocol: 'UDP' }]), own('b', [{ port: 80 }], ranges)],
        {},
        'unknown at service: Service b spec.loadBalancerSourceRanges',
      ],
      [
        'of a Gateway without that listener ends at the Gateway',
        [service('a', { type: 'LoadBalancer', selector: labels, ports: [{ port: 81 }], ...ranges })],
        'http://shop.test:81',
        'fails at route: Gateway edge spec.listeners',
        { path: 'route Gateway edge' },
      ],
    ],
  )
})

describe('a redirect', () => {
  const exact = (value) => ({ path: { type: 'Exact', value } })
  const moved = (from, path, more = {}) => ({
    matches: [exact(from)],
    filters: [
      {
        type: 'RequestRedirect',
        requestRedirect: { path: { type: 'ReplaceFullPath', replaceFullPath: path }, ...more },
      },
    ],
  })
  const chain = (length) => [
    ...Array.from({ length }, (_, at) => route(`x${at}`, [moved(`/${at}`, `/${at + 1}`)])),
    route('x', [routeRuleTo('web')]),
  ]
  const tls = { certificateRefs: [{ name: 'tls' }] }
  const listeners = [
    [80, 'HTTP'],
    [8080, 'HTTP'],
    [443, 'HTTPS'],
  ].map(([port, protocol]) => ({ name: `p${port}`, port, protocol, ...(port === 443 && { tls }) }))
  const on = (port, rules) => route(`p${port}`, rules, { parentRefs: [{ name: 'edge', port }] })
  const endless = 'fails at route: HTTPRoute x'

  itAnswers([...base, gateway('edge', { listeners })], { ...question, to: 'http://shop.test/0' }, [
    ['within the host is followed', chain(1), {}, 'reaches web', { notes: /redirects/ }],
    [
      'to another host is not',
      [route('x', [moved('/0', '/0', { hostname: 'other.test' })])],
      {},
      'reaches',
      { says: /302 to http:\/\/other\.test\/0/ },
    ],
    [
      'to another scheme is followed',
      [on(80, [moved('/0', '/0', { scheme: 'https' })]), on(443, [routeRuleTo('web', exact('/0'))])],
      {},
      'reaches web',
    ],
    [
      'back to HTTP is followed',
      [on(443, [moved('/0', '/0', { scheme: 'http' })]), on(80, [routeRuleTo('web')])],
      'https://shop.test/0',
      'reaches web',
    ],
    [
      'to another port is followed',
      [on(80, [moved('/0', '/0', { port: 8080 })]), on(8080, [routeRuleTo('web')])],
      {},
      'reaches web',
    ],
    [
      'is followed as a request, also for a client that names only a port',
      [on(80, [moved('/', '/', { port: 443 })]), on(443, [routeRuleTo('web')])],
      'shop.test:80',
      'fails at route: Gateway edge spec.listeners',
    ],
    [
      'to itself never ends',
      [route('x', [moved('/0', '/0')])],
      {},
      endless,
      { path: 'route HTTPRoute x > route HTTPRoute x' },
    ],
    [
      'in a circle never ends',
      [route('x', [moved('/0', '/1'), moved('/1', '/0')])],
      {},
      endless,
      { path: 'route HTTPRoute x > route HTTPRoute x > route HTTPRoute x' },
    ],
    ['is followed 20 times', chain(20), {}, 'reaches web'],
    ['is not followed 21 times', chain(21), {}, 'fails at route: HTTPRoute x20'],
  ])
})

describe('a host that no Ingress or route serves', () => {
  const traefik = (match) => object('traefik.io/v1alpha1 IngressRoute', 'r', { routes: [{ match }] })
  const istio = (host) => object('networking.istio.io/v1 VirtualService', 'r', { hosts: [host], gateways: ['edge'] })
  const skipped = (reason, digest = 'abc') => ({
    skipped: [
      { name: 'a', reason: 'unlisted' },
      { name: 'b', reason, digest },
    ],
  })
  const [fails, unknown] = ['fails at route', 'unknown at route']
  const bare = ingress('bare', [], {}, { rules: undefined, ingressClassName: 'other' })

  itAnswers(base, question, [
    ['fails', [bare, site('other', 'web', 'other.test')], {}, fails, { says: /serves shop\.test$/ }],
    ['may be served by other files', [], { isComplete: false }, unknown, { fix: /define the Ingress/ }],
    ['may be served by an Ingress that RBAC hides', [], { hiddenKinds: ['Ingress'] }, unknown],
    [
      'is close to that of an Ingress',
      [site('other', 'web', 'shap.test')],
      {},
      `${fails}: Ingress other spec.rules`,
      { says: /shap\.test$/ },
    ],
    [
      'is close to that of a route',
      [gateway('edge'), route('x', [routeRuleTo('web')], { hostnames: ['shap.test'] })],
      {},
      `${fails}: HTTPRoute x spec.hostnames`,
    ],
    [
      'is named by a route without a Gateway',
      [route('x', [routeRuleTo('web')], { parentRefs: [] })],
      {},
      `${fails}: HTTPRoute x spec.parentRefs`,
    ],
    [
      'is named by an IngressRoute',
      [traefik('Host(`shop.test`)')],
      {},
      `${unknown}: IngressRoute r`,
      { says: /IngressRoute default\/r .*shop\.test/ },
    ],
    ['is named by one on a cluster', [traefik('Host(`shop.test`)')], { isCluster: true }, `${unknown}: IngressRoute r`],
    ['is named by a wildcard of Istio', [istio('*.test')], {}, `${unknown}: VirtualService r`],
    ['may match a pattern of another API', [traefik('HostRegexp(`.+`)')], {}, unknown],
    ['may be served by a release that is not rendered', [], skipped('release'), unknown],
    ['is not served by an encrypted file', [], skipped('encrypted'), fails],
    ['nor by one that is no manifest', [], skipped('not-manifest'), fails],
    ['fails on a cluster that has only ingress-nginx', [ingressClass('nginx')], { isCluster: true }, fails],
    [
      'may be served on one that has another product',
      [ingressClass('nginx'), ingressClass('t', 'traefik.io/x')],
      { isCluster: true },
      unknown,
    ],
    ['fails in complete files that have that product', [ingressClass('t', 'traefik.io/x')], {}, fails],
  ])

  it('may be served by a route of another API that RBAC hides', async () => {
    const input = { ...runningCluster([]), partial: { 'IngressRoute.traefik.io': [] } }
    expect(await explain(input, question)).toMatchObject({ verdict: 'unknown' })
  })
})

describe('a host that only a wildcard serves', () => {
  const operated = object('x.test/v1 Dashboard', 'd', { hostnames: ['shop.test'] })
  const release = (...hosts) => ({
    skipped: [
      { name: 'other', reason: 'chart' },
      { name: 'the release', reason: 'release', hosts },
    ],
  })

  itAnswers([...base, site('other', 'web', '*.test')], question, [
    [
      "may get a route from an operator's resource",
      [operated],
      {},
      'unknown at route: Dashboard d',
      { says: /Dashboard default\/d .*shop\.test/ },
    ],
    ['may get one from a release', [], release('shop.test'), 'unknown at route', { says: /the release/ }],
    ['gets none from a release for another host', [], release('other.test'), 'reaches web'],
    [
      'gets none from a certificate',
      [object('cert-manager.io/v1 Certificate', 'c', { dnsNames: ['shop.test'] })],
      {},
      'reaches web',
    ],
    ['keeps a rule for the very host', [operated, site('exact')], {}, 'reaches web'],
    [
      'is not taken by an IngressRoute for a longer name',
      [object('traefik.io/v1alpha1 IngressRoute', 'r', { routes: [{ match: 'Host(`my-shop.test`)' }] })],
      {},
      'reaches web',
    ],
  ])
})
