import { describe, expect, it } from 'vitest'
import { itAnswers } from '../../fixtures/it-answers.ts'
import {
  app,
  configMap,
  controllerDeployment,
  controllerService,
  deployment,
  gateway,
  ingress,
  pod,
  route,
  routeRuleTo,
  service,
  streamRoute,
} from '../../fixtures/objects.ts'
import { parseConnectionTarget } from '../read-question.ts'
import { buildWebRequest } from './controller-service.ts'

it.each([
  ['shop.test:443', [], { scheme: 'https', host: 'shop.test', path: '/', port: 443, lacksUrl: true }],
  ['shop.test.:8443', [], { scheme: 'http', host: 'shop.test' }],
  ['https://shop.test:80/a', [], { scheme: 'https', path: '/a', port: 80, lacksUrl: false }],
  ['192.0.2.1:80', ['Host: Shop.Test.:8080'], { host: 'shop.test', port: 80 }],
  ['[2001:db8::1]:80', [], { host: '2001:db8::1' }],
  ['svc/edge:80', [], { protocol: 'TCP' }],
])('a controller takes %s with the headers %j for %j', (to, headers, wanted) => {
  expect(buildWebRequest({ kind: 'address' }, parseConnectionTarget({ to, headers }))).toMatchObject(wanted)
})

const base = [deployment('client'), ...app('web')]
const question = { from: 'deploy/client', headers: ['Host: shop.test'], isComplete: true }
const site = (ingressClassName, annotations = {}, backend = 'web') =>
  ingress(ingressClassName, [`/ Prefix ${backend}`], annotations, { ingressClassName })
const ports = (...numbers) => ({ ports: numbers.map((port) => ({ name: `p${port}`, port })) })

describe('the Service of an ingress controller', () => {
  const labelled = (labels, container = {}) => [
    deployment('edge/proxy', { labels, container: { ports: [], ...container } }),
    service('edge/proxy', { selector: labels, ...ports(80) }),
    site('other'),
  ]
  const proxy = 'svc/edge/proxy:80'

  itAnswers(
    [...base, controllerDeployment('traefik'), controllerService('traefik', ports(80, 443, 9000))],
    { ...question, to: 'svc/edge/traefik:80' },
    [
      ['leads on by the Host header', [site('traefik')], {}, 'reaches web'],
      ['also on port 443', [site('traefik')], 'svc/edge/traefik:443', 'reaches web'],
      ['ends at its Pods without that header', [site('traefik')], { headers: [] }, 'reaches traefik'],
      [
        'ends there even if a rule takes any host',
        [ingress('x', ['/ Prefix web'], {}, { host: '', ingressClassName: 'traefik' })],
        { headers: [] },
        'reaches traefik',
      ],
      ['ends there on another port', [site('traefik')], 'svc/edge/traefik:9000', 'reaches traefik'],
      [
        'ends there over UDP',
        [site('traefik'), controllerService('traefik', { ports: [{ port: 443, protocol: 'UDP' }] })],
        'svc/edge/traefik:443',
        'reaches traefik',
      ],
      ['leads on from another port for a URL', [site('traefik')], 'http://traefik.edge:9000', 'reaches web'],
      [
        'ends there for a URL that another class serves',
        [site('other')],
        'http://traefik.edge:9000',
        'reaches traefik',
      ],
      ['serves its own class', [site('traefik'), site('other', {}, 'gone')], {}, 'reaches web'],
      ['does not serve a host that nothing names', [], {}, 'fails at route', { says: /shop\.test/ }],
      ['nor one beside a Gateway for other hosts', [gateway('edge')], {}, 'fails at route'],
      ['is known by the label app', labelled({ app: 'ingress-ts' }), proxy, 'reaches web'],
      ["is known by a Gateway's label", labelled({ a: 'b', 'x.test/gateway-name': 'g' }), proxy, 'reaches web'],
      [
        'is known by its program',
        labelled({ a: 'b' }, { args: ['/nginx-ingress-controller', '-v'] }),
        proxy,
        'reaches web',
      ],
      ['is known by its flag', labelled({ a: 'b' }, { args: ['--controller-class=x.test/x'] }), proxy, 'reaches web'],
      [
        'is not one whose name ends alike',
        labelled({ app: 'donkey-kong' }, { args: ['/bin/nginx-ingress-controller', 'x--controller-class='] }),
        proxy,
        'reaches proxy',
      ],
      [
        'is not one whose name begins alike',
        labelled({ app: 'kong-admin' }, { args: ['/nginx-ingress-controller-test'] }),
        proxy,
        'reaches proxy',
      ],
    ],
  )
})

describe("the controller sees a Pod's address", () => {
  const guarded = site('nginx', { 'allowlist-source-range': '10.1.0.0/24' })
  const field = 'at route: Ingress nginx metadata.annotations["nginx.ingress.kubernetes.io/allowlist-source-range"]'
  const objects = [
    pod('near', '10.1.0.2'),
    pod('far', '10.2.0.2'),
    controllerDeployment('ingress-nginx'),
    controllerService('ingress-nginx', { externalIPs: ['203.0.113.1'] }),
    guarded,
  ]

  itAnswers([...base, ...objects], { ...question, to: 'svc/edge/ingress-nginx:80' }, [
    ['through its cluster IP, and admits it', [], { from: 'pod/near' }, 'reaches web'],
    ['through its cluster IP, and denies it', [], { from: 'pod/far' }, `fails ${field}`],
    ['unless that is only assumed', [], {}, `unknown ${field}`],
    ['but perhaps not through its load balancer', [], { from: 'pod/near', to: '203.0.113.1:80' }, `unknown ${field}`],
  ])
})

describe('tcp-services and udp-services', () => {
  const args = ['--v=2', '--tcp-services-configmap=$(POD_NAMESPACE)/tcp', '--udp-services-configmap=other/udp']
  const listening = { ports: [...ports(80, 9001, 9002).ports, { name: 'udp', port: 9001, protocol: 'UDP' }] }
  const tcp = (entry) => configMap('edge/tcp', { 80: 'default/gone:80', 9001: entry })
  const cause = 'fails at service: ConfigMap edge/tcp data["9001"]'
  const named = service('web', { ports: [{ name: 'db', port: 5432, targetPort: 8080 }] })

  itAnswers(
    [...base, controllerDeployment('ingress-nginx', { args }), controllerService('ingress-nginx', listening)],
    { ...question, headers: [], to: 'svc/edge/ingress-nginx:9001' },
    [
      [
        'lead a port to a Service',
        [tcp('default/web:80')],
        {},
        'reaches web',
        {
          shows: /ok +route +ConfigMap edge\/tcp .*9001.*default\/web/,
          path: 'service Service edge/ingress-nginx > egress > ingress > route ConfigMap edge/tcp > service Service web > egress > ingress > backend Deployment web',
        },
      ],
      ['by the name of its port, with the PROXY protocol', [named, tcp('default/web:db:PROXY')], {}, 'reaches web'],
      [
        'to a Service that does not exist',
        [tcp('default/wev:80')],
        {},
        cause,
        { says: /Service default\/wev/, fix: /^name web$/ },
      ],
      ['to a port that does not exist', [tcp('default/web:81')], {}, cause, { fix: /one of the Service's ports/ }],
      [
        'to a port of the same protocol',
        [tcp('default/web:80'), configMap('other/udp', { 9001: 'default/web:80' })],
        'svc/edge/ingress-nginx:9001/udp',
        'fails at service: ConfigMap other/udp data["9001"]',
      ],
      [
        'do not take a port that they lack',
        [tcp('default/web:80')],
        'svc/edge/ingress-nginx:9002',
        'reaches ingress-nginx',
      ],
      ['nor the port of HTTP', [tcp('default/web:80')], 'http://ingress-nginx.edge', 'fails at route'],
    ],
  )
})

describe('the Service of a Gateway', () => {
  const labels = { 'gateway.networking.k8s.io/gateway-name': 'edge' }
  const proxy = deployment('proxy', { labels, container: { ports: [] } })
  const own = (...numbers) => service('proxy', { selector: labels, ...ports(...numbers) }, { labels })
  const listeners = [
    { name: 'http', protocol: 'HTTP', port: 80 },
    { name: 'db', protocol: 'TCP', port: 5432 },
  ]
  const objects = [
    gateway('another', { listeners }),
    gateway('edge', { listeners }),
    proxy,
    own(80, 5432, 15_021),
    route('x', [routeRuleTo('web')]),
    streamRoute('TCPRoute', 'web'),
  ]

  itAnswers([...base, ...objects], question, [
    ['leads to its HTTPRoutes', [], 'svc/proxy:80', 'reaches web'],
    [
      'leads to its Gateway for a host that it does not serve',
      [],
      { to: 'svc/proxy:80', headers: ['Host: other.test'] },
      'fails at route: Gateway edge',
    ],
    ['leads to its TCPRoutes, which need no host', [], { to: 'svc/proxy:5432', headers: [] }, 'reaches web'],
    ['ends at its Pods on an HTTP port without a host', [], { to: 'svc/proxy:80', headers: [] }, 'reaches proxy'],
    ['ends there on a port without a listener', [], 'svc/proxy:15021', 'reaches proxy'],
    [
      'lacks a port because the Gateway lacks a listener',
      [],
      'svc/proxy:22',
      'fails at route: Gateway edge spec.listeners',
    ],
    ['lacks the port of a listener', [own(80)], 'svc/proxy:5432', 'fails at service: Service proxy spec.ports'],
  ])

  const shared = [
    controllerDeployment('ingress-nginx'),
    controllerService('ingress-nginx'),
    gateway('edge', { gatewayClassName: 'kubewire' }),
  ]
  itAnswers([...base, ...shared, own(80)], { ...question, to: 'svc/edge/ingress-nginx:80' }, [
    [
      'is the only way to a Gateway of ingress-ts',
      [route('x', [routeRuleTo('web')])],
      {},
      'fails at route: Gateway edge status.addresses',
      { says: /shop\.test.*Gateway default\/edge/, fix: /Service default\/proxy/ },
    ],
    [
      'is not suggested for a route without a hostname',
      [route('x', [routeRuleTo('web')], { hostnames: undefined })],
      {},
      'fails at route',
    ],
    [
      'is not the only way to a Gateway of another controller',
      [gateway('edge'), route('x', [routeRuleTo('web')])],
      {},
      'reaches web',
    ],
  ])
})
