import { describe } from 'vitest'
import { itAnswers } from '../../fixtures/it-answers.ts'
import {
  app,
  controllerDeployment,
  controllerService,
  deployment,
  ingress,
  ingressClass,
  node,
  object,
  peer,
  policy,
  service,
  withLoadBalancerStatus,
} from '../../fixtures/objects.ts'

const base = [deployment('client'), ...app('web')]
const from = 'deploy/client'

describe('a Service', () => {
  const noPort = 'fails at service: Service web spec.ports'
  const ports = (...list) => service('web', { ports: list.map((one, at) => ({ name: `p${at}`, ...one })) })
  const other = { labels: { 'service.kubernetes.io/service-proxy-name': 'calico' } }
  const canary = deployment('canary', { labels: { app: 'web', track: 'new' } })

  itAnswers(base, { from, to: 'svc/web:80' }, [
    [
      'forwards its port',
      [],
      {},
      'reaches web',
      { path: 'service Service web > egress > ingress > backend Deployment web' },
    ],
    [
      'lacks a port',
      [ports({ port: 80 }, { port: 53, protocol: 'UDP' })],
      'svc/web:81',
      noPort,
      { says: /no port 81\/TCP, only 80\/TCP, 53\/UDP\n.*81\/TCP/, fix: /one of these/ },
    ],
    ['has no port at all', [service('web', { ports: undefined })], {}, noPort, { says: /none/ }],
    [
      'is called on its targetPort',
      [service('web', { selector: { app: 'gone' } })],
      'svc/web:8080',
      noPort,
      { fix: /port 80; 8080/ },
    ],
    [
      'is called on the number of its named targetPort',
      [ports({ port: 81 }, { port: 80, targetPort: 'http' })],
      'svc/web:8080',
      noPort,
      { fix: /port 80; 8080/ },
    ],
    [
      'is called on that number, for a port without a name',
      [service('web', { ports: [{ port: 80, targetPort: 'http' }] })],
      'svc/web:8080',
      noPort,
      { fix: /port 80; 8080/ },
    ],
    ['is called with another protocol', [ports({ port: 80 })], 'svc/web:80/udp', noPort, { fix: /one of these/ }],
    [
      'has no endpoint',
      [deployment('web', { spec: { replicas: 0 } })],
      {},
      'fails at backend: Deployment web spec.replicas',
      { path: 'service Service web > backend Deployment web' },
    ],
    [
      'has one denied endpoint among two',
      [canary, policy('deny', '', { podSelector: { matchLabels: { track: 'new' } } })],
      {},
      'partly at ingress: NetworkPolicy deny spec.ingress',
      { says: /1 of 2 endpoints/ },
    ],
    [
      'is an ExternalName',
      [service('web', { type: 'ExternalName', externalName: 'x.test' })],
      {},
      'unknown at backend: Service web spec.externalName',
      { fix: /x\.test:80$/ },
    ],
    [
      'is headless, so kube-proxy has no say',
      [service('web', { clusterIP: 'None', internalTrafficPolicy: 'Local' })],
      'svc/web',
      'reaches web',
      { path: 'service Service web > egress > ingress > backend Deployment web' },
    ],
    [
      'is left to another proxy',
      [service('web', {}, other)],
      {},
      'unknown at service: Service web metadata.labels',
      { says: /calico/ },
    ],
    [
      'is left to another proxy, and denied',
      [service('web', {}, other), policy('deny', '')],
      {},
      'fails at ingress: NetworkPolicy deny spec.ingress',
    ],
  ])
})

describe('a load balancer', () => {
  const balancer = (spec = {}, annotations = {}) => service('web', { type: 'LoadBalancer', ...spec }, { annotations })
  const internal = withLoadBalancerStatus(
    balancer({}, { 'service.beta.kubernetes.io/azure-load-balancer-internal': 'true' }),
    '10.0.0.1',
  )
  const pending = 'fails at service: Service web status.loadBalancer'
  const site = [
    controllerDeployment('traefik'),
    ingressClass('traefik', 'traefik.io/x'),
    ingress('x', ['/ Prefix web'], {}, { ingressClassName: 'traefik' }),
  ]

  itAnswers(base, { to: 'svc/web:80', isCluster: true }, [
    ['is pending', [balancer()], {}, pending, { path: 'service Service web' }],
    ['has only been asked for an address', [balancer({ loadBalancerIP: '203.0.113.1' })], {}, pending],
    ['is pending, for a Pod', [balancer()], { from }, 'reaches web'],
    ['has no status in files, and needs none', [balancer()], { isCluster: false }, 'reaches web'],
    ['has an address', [withLoadBalancerStatus(balancer(), '203.0.113.1')], {}, 'reaches web'],
    ['has a host name', [withLoadBalancerStatus(balancer(), 'lb.test')], {}, 'reaches web'],
    [
      'is not needed for a name that external-dns gives another type',
      [service('web', {}, { annotations: { 'external-dns.kubernetes.io/hostname': 'a.test' } })],
      'a.test:80',
      'reaches web',
    ],
    ['is internal', [internal], {}, 'fails at service: Service web metadata.annotations'],
    ['is internal, for a private address', [internal], { from: '10.0.0.9' }, 'reaches web'],
    ['is internal, for a client that has its address', [internal], '10.0.0.1:80', 'reaches web'],
    [
      "that is pending leaves a controller's other ways open",
      [...site, controllerService('traefik')],
      'http://shop.test',
      'unknown at service: Service edge/traefik status.loadBalancer',
      { backends: ['Deployment web:8080'] },
    ],
    [
      'hides no denial behind the controller',
      [...site, controllerService('traefik'), policy('deny', '')],
      'http://shop.test',
      'fails at ingress: NetworkPolicy deny spec.ingress',
    ],
  ])

  describe("and a policy for the client's address", () => {
    const allow = (...cidrs) =>
      policy('p', 'web', { ingress: [{ from: cidrs.map((cidr) => ({ ipBlock: { cidr } })) }] })
    const [clients, nodes] = ['198.51.100.0/24', '192.168.0.0/24']
    const doubt = 'unknown at ingress: NetworkPolicy p spec.ingress[0].from'
    const lb = withLoadBalancerStatus(balancer(), '203.0.113.1')

    itAnswers([...base, node('one', '192.168.0.1'), lb], { from: '198.51.100.7', to: 'svc/web:80' }, [
      [
        "may see a node's address",
        [allow(clients)],
        {},
        doubt,
        { says: /replaced.*192\.168\.0\.1/, fix: /externalTrafficPolicy: Local/ },
      ],
      ["may see the client's", [allow(nodes)], {}, doubt],
      ['allows both', [allow(clients, nodes)], {}, 'reaches web'],
      ['allows neither', [allow('10.0.0.0/8')], {}, 'fails at ingress: NetworkPolicy p spec.ingress[0].from'],
      [
        "sees the client's under the policy Local",
        [balancer({ externalTrafficPolicy: 'Local' }), allow(clients)],
        {},
        'reaches web',
      ],
      [
        "may see a node's in place of a Pod's",
        [policy('p', 'web', { ingress: [{ from: [peer('client')] }] })],
        { from, to: '203.0.113.1:80' },
        doubt,
      ],
      [
        "sees a Pod's egress in either case",
        [policy('out', 'client', { policyTypes: ['Egress'] })],
        { from, to: '203.0.113.1:80' },
        'fails at egress: NetworkPolicy out spec.egress',
      ],
      [
        'leaves a doubt about the Pod',
        [deployment('web', { container: { args: ['--bind=localhost'] } })],
        {},
        'unknown at backend: Deployment web',
      ],
    ])
  })
})

describe('a VirtualService', () => {
  const mesh = (key, spec) => object('networking.istio.io/v1 VirtualService', key, spec)
  const own = mesh('v', { hosts: ['web'] })
  itAnswers(base, { from, to: 'svc/web:80' }, [
    ['of the mesh', [own], {}, 'unknown at route: VirtualService v', { says: /VirtualService default\/v/ }],
    [
      'by the full name',
      [mesh('x/v', { hosts: ['web.default.svc.cluster.local'] })],
      {},
      'unknown at route: VirtualService x/v',
    ],
    ['for a namesake', [mesh('x/v', { hosts: ['web'] })], {}, 'reaches web'],
    ['for a gateway', [mesh('v', { hosts: ['web'], gateways: ['edge'] })], {}, 'reaches web'],
    ['for a client that is no Pod', [own], { from: '10.0.0.9' }, 'reaches web'],
    [
      'for an external address',
      [own, service('web', { externalIPs: ['203.0.113.1'] })],
      '203.0.113.1:80',
      'reaches web',
    ],
    ['beside a denial', [own, policy('deny', '')], {}, 'fails at ingress: NetworkPolicy deny spec.ingress'],
  ])
})
