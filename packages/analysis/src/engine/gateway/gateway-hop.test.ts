import { describe } from 'vitest'
import { itAnswers } from '../../fixtures/it-answers.ts'
import {
  app,
  configMap,
  controllerDeployment,
  deployment,
  gateway,
  gatewayClass,
  ingress,
  object,
  policy,
  route,
  routeRuleTo,
  service,
  streamRoute,
  withMetadata,
} from '../../fixtures/objects.ts'

const base = [deployment('client'), ...app('a'), ...app('b')]
const question = { to: 'http://shop.test/', isComplete: true }
const http = { name: 'http', protocol: 'HTTP', port: 80 }
const https = { name: 'https', protocol: 'HTTPS', port: 443, tls: { certificateRefs: [{ name: 'tls' }] } }
const tls = { name: 'tls', protocol: 'TLS', port: 443, tls: { mode: 'Passthrough' } }
const tcp = { name: 'db', protocol: 'TCP', port: 5432 }
const listening = (...listeners) => gateway('edge', { listeners })
const site = route('x', [routeRuleTo('a')])
const forHosts = (...hostnames) =>
  route('x', [routeRuleTo('a')], { hostnames: hostnames.length > 0 ? hostnames : undefined })
const passed = (...hostnames) => streamRoute('TLSRoute', 'a', { hostnames })
const noListener = 'fails at route: Gateway edge spec.listeners'

describe('a Gateway is found by', () => {
  const published = { annotations: { 'external-dns.kubernetes.io/hostname': 'db.test' } }
  const database = (spec = {}, status = undefined) => gateway('edge', { listeners: [tcp], ...spec }, status)
  const infrastructure = (annotations) => database({ infrastructure: { annotations } })
  const address = '203.0.113.7:5432'

  itAnswers([...base, streamRoute('TCPRoute', 'a')], { from: 'deploy/client', to: 'db.test:5432' }, [
    ['the address in its status', [database({}, { addresses: [{ value: '203.0.113.7' }] })], address, 'reaches a'],
    ['the address in its spec', [database({ addresses: [{ value: '203.0.113.7' }] })], address, 'reaches a'],
    [
      'the address that it asks a load balancer for',
      [infrastructure({ 'metallb.io/loadBalancerIPs': '203.0.113.6,203.0.113.7' })],
      address,
      'reaches a',
    ],
    [
      'no other annotation',
      [infrastructure({ 'x.test/lb-ipam-ips-before': '203.0.113.7' })],
      address,
      'unknown at backend',
    ],
    ['the name that external-dns gives it', [withMetadata(database(), published)], {}, 'reaches a'],
    ['or its infrastructure', [infrastructure(published.annotations)], {}, 'reaches a'],
    ['or its TCPRoute', [database(), streamRoute('TCPRoute', 'a', {}, published)], {}, 'reaches a'],
    ['but not its HTTPRoute', [database(), withMetadata(site, published)], {}, 'unknown at backend'],
  ])
})

describe('the Pods of a Gateway', () => {
  // Only a controller that is found meets this policy.
  const muted = policy('edge/deny', '', { policyTypes: ['Egress'] })
  const found = 'fails at egress: NetworkPolicy edge/deny spec.egress'
  const labelled = (labels) => deployment('edge/proxy', { labels, container: { ports: [] } })
  const ofClass = (gatewayClassName) => gateway('edge', { gatewayClassName })
  const envoy = {
    'gateway.envoyproxy.io/owning-gateway-name': 'edge',
    'gateway.envoyproxy.io/owning-gateway-namespace': 'default',
  }
  const ranged = service(
    'edge/envoy',
    { type: 'LoadBalancer', selector: envoy, loadBalancerSourceRanges: ['192.0.2.0/24'] },
    { labels: envoy },
  )
  const part = (name) => labelled({ 'app.kubernetes.io/name': 'ingress-nginx', 'app.kubernetes.io/component': name })

  itAnswers([...base, gateway('edge'), site, muted], question, [
    ['have its name in a label', [labelled({ 'gateway.networking.k8s.io/gateway-name': 'edge' })], {}, found],
    ["or in Envoy Gateway's", [labelled(envoy)], {}, found],
    [
      'whose Service is in another namespace',
      [labelled(envoy), ranged],
      { from: '198.51.100.7' },
      'fails at service: Service edge/envoy spec.loadBalancerSourceRanges',
    ],
    [
      'are those of Traefik for its class',
      [ofClass('public'), gatewayClass('public', 'traefik.io/gateway-controller'), controllerDeployment('traefik')],
      {},
      found,
    ],
    ['are those of ingress-ts for its class', [ofClass('kubewire'), controllerDeployment('ingress-ts')], {}, found],
    ['also under the labels of ingress-nginx', [ofClass('kubewire'), part('controller')], {}, found],
    ['but not its default backend', [ofClass('kubewire'), part('default-backend')], {}, 'reaches a'],
    ['nor its webhook', [ofClass('kubewire'), part('admission-webhook')], {}, 'reaches a'],
    [
      'nor ingress-nginx beside ingress-ts',
      [
        ofClass('kubewire'),
        part('controller'),
        deployment('ts', { labels: { 'app.kubernetes.io/name': 'ingress-ts' } }),
      ],
      {},
      'reaches a',
    ],
    [
      'are none of these for another class',
      [controllerDeployment('ingress-ts'), controllerDeployment('ingress-nginx'), controllerDeployment('traefik')],
      {},
      'reaches a',
    ],
    [
      'are named after it if they are not in the input',
      [policy('deny', '')],
      {},
      'fails at ingress: NetworkPolicy deny spec.ingress',
      { says: /controller of Gateway default\/edge/ },
    ],
  ])
})

describe("Traefik's listener", () => {
  const traefik = (...listeners) => gateway('edge', { gatewayClassName: 'traefik', listeners })
  const away = route('x', [{ filters: [{ type: 'RequestRedirect', requestRedirect: { hostname: 'other.test' } }] }])
  const web = { ...http, port: 8000 }

  itAnswers([...base, site], question, [
    ['on 8000 takes port 80', [traefik(web)], {}, 'reaches a'],
    ['on 8443 takes port 443', [traefik({ ...https, port: 8443 })], 'https://shop.test/', 'reaches a'],
    ['on 80 takes port 80', [traefik(http, tcp)], {}, 'reaches a'],
    ['on 8000 takes no other port', [traefik(web)], 'http://shop.test:81/', noListener, { says: /port 81/ }],
    ['on 8000 redirects to port 80', [traefik(web), away], {}, 'reaches', { says: /http:\/\/other\.test\/\n/ }],
    ['is unlike that of another controller', [listening(web)], {}, noListener],
  ])
})

describe('the listener that takes a connection', () => {
  const both = listening({ ...https, hostname: 'www.test' }, { ...tls, hostname: '*.test' })
  const set = object('gateway.networking.k8s.io/v1 ListenerSet', 'more', {
    parentRef: { name: 'edge' },
    listeners: [{ ...http, name: 'alt', port: 8080 }],
  })
  const own = (...listeners) => gateway('edge', { gatewayClassName: 'kubewire', listeners })

  itAnswers(base, question, [
    ['says that a bare port is HTTPS', [listening({ ...https, port: 8443 }), site], 'shop.test:8443', 'reaches a'],
    ['says that a bare port is HTTP', [listening({ ...http, port: 443 }), site], 'shop.test:443', 'reaches a'],
    [
      'does not change the scheme of a URL',
      [listening({ ...http, port: 443 }), site],
      'https://shop.test/',
      noListener,
    ],
    [
      'is the HTTPS one for its hostname',
      [both, forHosts('www.test'), streamRoute('TLSRoute', 'b')],
      'https://www.test/',
      'reaches a',
    ],
    [
      'is the TLS one for other names',
      [both, forHosts('www.test'), streamRoute('TLSRoute', 'b')],
      'https://db.test/',
      'reaches b',
    ],
    [
      'is none for a name that neither has',
      [both, forHosts('shop.example')],
      'shop.example:443',
      'fails at route: HTTPRoute x spec.parentRefs[0]',
    ],
    [
      'may be a TCP one that has a hostname',
      [listening({ ...tcp, hostname: 'other.test' }), streamRoute('TCPRoute', 'a')],
      'shop.test:5432',
      'reaches a',
    ],
    [
      'may belong to a ListenerSet',
      [
        gateway('edge', { allowedListeners: { namespaces: { from: 'Same' } } }),
        set,
        route('x', [routeRuleTo('a')], { parentRefs: [{ kind: 'ListenerSet', name: 'more' }] }),
      ],
      'http://shop.test:8080/',
      'reaches a',
    ],
    [
      'is missing for a TLSRoute',
      [listening(http), passed('shop.test')],
      'https://shop.test/',
      'fails at route: TLSRoute a spec.parentRefs[0]',
    ],
    [
      'is missing for an HTTPRoute, whatever a TLSRoute lacks',
      [listening(http), site, passed('shop.test')],
      'https://shop.test/',
      noListener,
    ],
    [
      'has no HTTPRoute, whatever a TLSRoute lacks',
      [listening(http), passed('shop.test')],
      {},
      'fails at route: Gateway edge',
    ],
    [
      'is missing for a bare port, whatever a route lacks',
      [
        gateway('edge', { addresses: [{ value: 'shop.test' }] }),
        route('x', [routeRuleTo('a')], { parentRefs: [{ name: 'edge', sectionName: 'typo' }] }),
      ],
      'shop.test:22',
      noListener,
      { says: /no TCP listener on port 22/ },
    ],
    [
      'applies the source ranges before its routes',
      [
        own(http),
        configMap('edge/ingress-ts-controller', { 'denylist-source-range': '192.0.2.0/24' }),
        route('x', [routeRuleTo('gone')]),
      ],
      { from: '192.0.2.7' },
      'fails at route: ConfigMap edge/ingress-ts-controller data.denylist-source-range',
      { path: 'route Gateway edge HTTPRoute x > route ConfigMap edge/ingress-ts-controller' },
    ],
  ])

  const open = route('x', [routeRuleTo('b')], { hostnames: undefined })
  itAnswers(base, { to: 'https://shop.test/' }, [
    [
      'is the TLS one, which conflicts, if only that has a route for the name',
      [
        listening(https, tls),
        open,
        passed('a.test', 'shop.test'),
        streamRoute('TLSRoute', 'b', { hostnames: ['b.test'] }),
      ],
      {},
      'fails at route: Gateway edge spec.listeners[1]',
    ],
    ['is the HTTPS one if only that has', [listening(tls, https), site, streamRoute('TLSRoute', 'b')], {}, 'reaches a'],
  ])
})

describe('a Gateway that is not in the files', () => {
  const absent = 'unknown at route: Gateway edge'
  const [toA, toB] = ['a', 'b'].map((name) => ({ backends: [`Deployment ${name}:8080`] }))
  const onPort = (port) => streamRoute('TCPRoute', 'a', { parentRefs: [{ name: 'far' }, { name: 'edge', port }] })
  const web = route('x', [routeRuleTo('b')])

  itAnswers(base, { to: 'http://shop.test/' }, [
    ['is followed to the backend of an HTTPRoute', [site], {}, absent, toA],
    [
      'does not exist if they are complete',
      [route('x', [routeRuleTo('gone')])],
      { isComplete: true },
      'fails at route: HTTPRoute x spec.parentRefs',
      { path: 'route HTTPRoute x' },
    ],
    [
      'is followed to a TLSRoute for a bare port',
      [passed('shop.test')],
      'shop.test:8883',
      absent,
      { ...toA, shows: /TLSRoute default\/a on Gateway default\/edge/ },
    ],
    ['and for HTTPS', [web, passed('shop.test')], 'https://shop.test/', absent, toA],
    ['but not for HTTP', [web, passed('shop.test')], {}, absent, toB],
    ['nor for another name', [web, passed('other.test')], 'https://shop.test/', absent, toB],
    ['is followed to a TCPRoute that names the port', [onPort(5432)], 'shop.test:5432', absent, toA],
    ['but not to one that names another', [onPort(5433)], 'shop.test:5432', 'unknown at backend'],
    [
      'takes HTTP on the port that an HTTPRoute names',
      [
        route('x', [routeRuleTo('a')], {
          parentRefs: [{ name: 'edge', port: 80 }],
          rules: [routeRuleTo('b', { method: 'PUT' }), routeRuleTo('a')],
        }),
      ],
      {},
      absent,
      toA,
    ],
    ['takes no other bare port for an HTTPRoute', [site], 'shop.test:5432', 'unknown at backend'],
  ])
})

describe('against an Ingress of another controller', () => {
  const rival = (host) => ingress('y', ['/ Prefix b'], {}, { ingressClassName: 'traefik', host })
  const [exact, wildcard, any] = ['shop.test', '*.test', ''].map(rival)
  const named = (hostname) => listening({ ...http, hostname })
  const secure = 'https://shop.test/'

  itAnswers([...base, gateway('edge')], question, [
    ['a route for the host wins over a wildcard', [wildcard, forHosts('*.test', 'shop.test')], {}, 'reaches a'],
    ['a wildcard loses to the host', [exact, forHosts('*.test', 'other.test')], {}, 'reaches b'],
    ['a wildcard wins over any host', [any, forHosts('*.test')], {}, 'reaches a'],
    [
      'a route for any host loses to a wildcard',
      [wildcard, forHosts(), listening(http, { ...http, name: 'other', hostname: 'other.test' })],
      {},
      'reaches b',
    ],
    ['unless its listener has the host', [wildcard, forHosts(), named('shop.test')], {}, 'reaches a'],
    ['a wildcard does not gain by such a listener', [exact, forHosts('*.test'), named('shop.test')], {}, 'reaches b'],
    [
      'a listener for the host without a route wins over any host',
      [any, named('shop.test')],
      {},
      'fails at route: Gateway edge',
    ],
    ['and loses to a wildcard', [wildcard, named('shop.test')], {}, 'reaches b'],
    [
      'a route for any host claims nothing outside its listeners',
      [forHosts(), named('other.test')],
      {},
      'fails at route',
    ],
    [
      'a TLSRoute for the host wins over a wildcard',
      [wildcard, listening(tls), passed('shop.test')],
      secure,
      'reaches a',
    ],
    ['but not for plain HTTP', [wildcard, listening(http, tls), passed('shop.test')], {}, 'reaches b'],
    [
      'an HTTPRoute does not win on the port of a TLS listener',
      [wildcard, listening(http, tls), site],
      secure,
      'reaches b',
    ],
    [
      'a TCP listener loses to a wildcard',
      [wildcard, listening({ ...tcp, port: 443 }), streamRoute('TCPRoute', 'a')],
      secure,
      'reaches b',
    ],
  ])
})
