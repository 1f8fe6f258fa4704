import { describe, expect, it } from 'vitest'
import { itAnswers } from '../../fixtures/it-answers.ts'
import {
  app,
  controllerDeployment,
  controllerService,
  deployment,
  gateway,
  ingress,
  node,
  object,
  pod,
  policy,
  route,
  routeRuleTo,
  service,
  streamRoute,
  withLoadBalancerStatus,
  withMetadata,
} from '../../fixtures/objects.ts'
import { explain } from '../../index.ts'

const base = [deployment('client'), ...app('web')]
const from = 'deploy/client'
const udp = { port: 53, targetPort: 8080, protocol: 'UDP' }
const tcp = { port: 53, targetPort: 8080 }
const site = (more = {}, key = 'x') => ingress(key, ['/ Prefix web'], {}, { ingressClassName: 'traefik', ...more })
const exposed = (name, address, ports, metadata = {}) =>
  withLoadBalancerStatus(service(name, { type: 'LoadBalancer', selector: { app: 'web' }, ports }, metadata), address)
const nodePort = (port = {}, name = 'web') =>
  service(name, {
    type: 'NodePort',
    selector: { app: 'web' },
    ports: [{ port: 80, targetPort: 8080, nodePort: 30_080, ...port }],
  })
const database = (spec = {}) => gateway('edge', { listeners: [{ name: 'db', protocol: 'TCP', port: 5432 }], ...spec })

describe('svc/NAME', () => {
  const ports = [
    { name: 'dns', ...udp, targetPort: 1053 },
    { name: 'dns-tcp', ...tcp, targetPort: 2053 },
    { name: 'http', port: 80, targetPort: 8080 },
  ]
  const many = [deployment('web', { container: { ports: [] } }), service('web', { ports })]
  const at = (port, protocol) => ({ says: new RegExp(`${protocol} port ${port}`) })

  itAnswers(base, { from, isComplete: true }, [
    ['takes the first port', many, 'svc/web', 'reaches web', at(1053, 'UDP')],
    ['takes a port by its name', many, 'svc/web:dns-tcp', 'reaches web', at(2053, 'TCP')],
    ['takes a port by its number', many, 'svc/web:80', 'reaches web', at(8080, 'TCP')],
    ['takes a port by its protocol', many, 'svc/web:53/tcp', 'reaches web', at(2053, 'TCP')],
    ['fails for another number', many, 'svc/web:81', 'fails at service: Service web spec.ports', { says: /81\/TCP/ }],
    [
      'fails for another protocol',
      many,
      'svc/web:80/udp',
      'fails at service: Service web spec.ports',
      { says: /80\/UDP/ },
    ],
    [
      "is in the client's namespace",
      [deployment('shop/job'), service('shop/web')],
      { from: 'deploy/job', to: 'svc/web' },
      'fails at backend: Service shop/web spec.selector',
    ],
    ['or in the only one that has it', app('shop/api'), 'svc/api', 'reaches api'],
    [
      'but not in one of several',
      [...app('a/api'), ...app('b/api')],
      'svc/api',
      'fails at service: Service api',
      { fix: /svc\/a\/api$/ },
    ],
    [
      'nor in another than the one that is written',
      [],
      'svc/shop/web',
      'fails at service: Service shop/web',
      { says: /Service default\/web$/ },
    ],
    ['may not exist at all', [], 'svc/kitchen', 'fails at service: Service kitchen', { fix: /create/ }],
    [
      'is the node port for a client outside',
      [nodePort()],
      { from: '', to: 'svc/web' },
      'reaches web',
      { shows: /:30080/ },
    ],
    [
      'is the cluster IP for a node',
      [node('one', '192.0.2.1'), service('web', { type: 'LoadBalancer', loadBalancerSourceRanges: ['10.0.0.0/8'] })],
      { from: 'node/one', to: 'svc/web' },
      'reaches web',
    ],
    ['has no address for a client outside', [], { from: '', to: 'svc/web' }, 'fails at service: Service web spec.type'],
  ])

  it.each(['http', 'h2', '2h', ''])('rejects the port name "%s" of a Service without ports', async (name) => {
    const question = { from, to: `svc/web${name && ':'}${name}` }
    await expect(explain([...base, service('web', { ports: undefined })], question)).rejects.toThrow(
      /default\/web has no port/,
    )
  })
})

describe('an address', () => {
  const one = node('one', '192.0.2.1')
  const host = { headers: ['Host: shop.test'] }
  const lb = '203.0.113.1'
  const viaRoute = { path: 'route Ingress x > service Service web > ingress > backend Deployment web' }

  itAnswers(base, { isComplete: true }, [
    ['of a Service', [service('web', { clusterIP: '10.96.0.5' })], { from, to: '10.96.0.5:80' }, 'reaches web'],
    [
      'of a Service, from outside',
      [service('web', { clusterIP: '10.96.0.5' })],
      '10.96.0.5:80',
      'fails at service: Service web spec.type',
    ],
    [
      'of a Service, in its second family',
      [service('web', { clusterIPs: ['10.96.0.5', 'fd00::5'] })],
      { from, to: '[fd00::5]:80' },
      'reaches web',
    ],
    ['of a load balancer', [exposed('a', lb, [tcp])], `${lb}:53`, 'reaches a'],
    [
      'of a load balancer, with its source ranges',
      [withLoadBalancerStatus(service('web', { type: 'LoadBalancer', loadBalancerSourceRanges: ['10.0.0.0/8'] }), lb)],
      { from: '198.51.100.7', to: `${lb}:80` },
      'fails at service: Service web spec.loadBalancerSourceRanges',
    ],
    [
      'of a load balancer, on another port',
      [exposed('a', lb, [tcp])],
      `${lb}:54`,
      'fails at service: Service a spec.ports',
    ],
    [
      'that two Services share by port',
      [exposed('a', lb, [tcp]), exposed('b', lb, [{ ...tcp, port: 54 }])],
      `${lb}:54`,
      'reaches b',
    ],
    [
      'that two Services share by protocol',
      [exposed('a', lb, [tcp]), exposed('b', lb, [udp])],
      `${lb}:53/udp`,
      'reaches b',
    ],
    ['of a Pod', [pod('db', '10.1.0.5')], { from, to: '10.1.0.5:8080' }, 'reaches db'],
    ['of nothing', [], `${lb}:81`, 'unknown at backend', { says: /203\.0\.113\.1.*TCP 81/ }],
    [
      'of a node, on a node port',
      [one, service('bare', { ports: undefined }), nodePort()],
      '192.0.2.1:30080',
      'reaches web',
    ],
    ['of a node, on another port', [one, nodePort()], '192.0.2.1:30081', 'unknown at backend'],
    ['of a node, with another protocol', [one, nodePort()], '192.0.2.1:30080/udp', 'unknown at backend'],
    ['of no node, on a node port', [one, nodePort()], '192.0.2.2:30080', 'unknown at backend'],
    [
      'of a node and of a load balancer, on the port of the latter',
      [one, nodePort(), exposed('a', '192.0.2.1', [{ ...tcp, port: 30_080 }])],
      '192.0.2.1:30080',
      'reaches a',
    ],
    [
      'of a node and of a load balancer, on a node port',
      [one, nodePort(), exposed('a', '192.0.2.1', [tcp])],
      '192.0.2.1:30080',
      'reaches web',
    ],
    [
      'in the status of an Ingress',
      [withLoadBalancerStatus(site(), lb)],
      { to: `http://${lb}`, ...host },
      'reaches web',
      viaRoute,
    ],
    [
      'in the status of an Ingress, over TLS',
      [withLoadBalancerStatus(site(), lb), one],
      { to: `https://${lb}`, ...host },
      'reaches web',
      viaRoute,
    ],
    [
      'in the status of another Ingress',
      [withLoadBalancerStatus(site(), '203.0.113.2')],
      { to: `http://${lb}`, ...host },
      'unknown at backend',
    ],
    [
      'of an Ingress and of a Service whose Pods are not seen',
      [withLoadBalancerStatus(site(), lb), withLoadBalancerStatus(controllerService('traefik'), lb)],
      { to: `http://${lb}`, ...host },
      'reaches web',
      viaRoute,
    ],
    [
      'of an Ingress and of a Service whose Pods are',
      [
        withLoadBalancerStatus(site(), lb),
        withLoadBalancerStatus(controllerService('traefik', { type: 'NodePort', externalIPs: [lb] }), '203.0.113.2'),
        controllerDeployment('traefik'),
        policy('edge/deny', ''),
      ],
      { to: `http://${lb}`, ...host },
      'fails at ingress: NetworkPolicy edge/deny spec.ingress',
    ],
    [
      'of an Ingress whose controller has no Service',
      [withLoadBalancerStatus(site(), lb), controllerDeployment('traefik')],
      { to: `http://${lb}`, ...host },
      'reaches web',
    ],
    [
      'of an Ingress and of a Service with another port',
      [withLoadBalancerStatus(site(), lb), exposed('a', lb, [tcp])],
      { to: `http://${lb}:53`, ...host },
      'reaches a',
    ],
    [
      'of an Ingress and of a node, on port 443',
      [withLoadBalancerStatus(site(), '192.0.2.1'), one],
      { to: 'https://192.0.2.1', ...host },
      'reaches web',
    ],
    [
      'of an Ingress and of a node, on port 80',
      [withLoadBalancerStatus(site(), '192.0.2.1'), one],
      { to: 'http://192.0.2.1', ...host },
      'reaches web',
    ],
    [
      'of an Ingress and of a node, on another port',
      [withLoadBalancerStatus(site(), '192.0.2.1'), one],
      { to: 'http://192.0.2.1:81', ...host },
      'unknown at backend',
    ],
    [
      'of an Ingress that is a cluster IP',
      [withLoadBalancerStatus(site(), '10.96.0.5'), service('web', { clusterIP: '10.96.0.5' })],
      { to: 'http://10.96.0.5', ...host },
      'fails at service: Service web spec.type',
    ],
    [
      'of an Ingress that is the address of a Pod',
      [withLoadBalancerStatus(site(), '10.1.0.5'), pod('db', '10.1.0.5', { container: { ports: [] } })],
      { to: 'http://10.1.0.5', ...host },
      'reaches db',
    ],
    [
      'of a Gateway and of a Service, on a port of the Service',
      [database({ addresses: [{ value: lb }] }), exposed('a', lb, [tcp])],
      `${lb}:53`,
      'reaches a',
    ],
    [
      'of two Gateways, of which one has the port',
      [
        gateway('a', { addresses: [{ value: lb }] }),
        database({ addresses: [{ value: lb }] }),
        streamRoute('TCPRoute', 'web'),
      ],
      `${lb}:5432`,
      'reaches web',
    ],
  ])
})

describe('a headless Service that would map a port', () => {
  const headless = (...ports) => service('web', { clusterIP: 'None', ports })
  const mapped = headless({ name: 'a', port: 8080 }, { name: 'b', port: 80, targetPort: 8080 })
  itAnswers(base, { from, to: 'web:80' }, [
    [
      'does not',
      [mapped],
      {},
      'fails at backend: Service web spec.ports[1]',
      { says: /web-0:80, not to 8080/, fix: /8080/, shows: /ok +ingress/ },
    ],
    ["works on the Pod's port", [mapped], 'web:8080', 'reaches web'],
    [
      'works if the Pod may listen on both',
      [mapped, deployment('web', { container: { ports: [] } })],
      {},
      'reaches web',
    ],
    [
      'keeps the doubt of a policy',
      [mapped, policy('p', 'web', { ingress: [{ form: [] }] })],
      {},
      'fails at backend: Service web spec.ports[1]',
      { shows: /\? +ingress/ },
    ],
    [
      'is not at fault where it maps nothing',
      [headless({ port: 80 })],
      {},
      'unknown at backend: Service web spec.ports[0].targetPort',
    ],
    ['nor for a port that it does not list', [mapped], 'web:81', 'unknown at backend: Deployment web'],
  ])
})

describe('a loopback address', () => {
  const mapped = 'unknown at client'
  const arrives = { backends: ['Deployment web:8080'] }
  itAnswers(base, {}, [
    ['of a Pod is that Pod', [], { from, to: '127.0.0.2:8080' }, 'reaches client'],
    ['of a Pod is that Pod in IPv6', [], { from, to: '[::1]:8080' }, 'reaches client'],
    [
      'of a client outside may be mapped anywhere',
      [],
      '127.0.0.1:81',
      mapped,
      { says: /127\.0\.0\.1.*port 81/, backends: [] },
    ],
    ['is followed to a node port', [nodePort()], '127.0.0.1:30080', mapped, arrives],
    [
      'is not followed to one of another protocol',
      [nodePort({ protocol: 'UDP' })],
      '127.0.0.1:30080',
      mapped,
      { backends: [] },
    ],
    ['is followed to a controller', [site({ host: '' })], 'http://127.0.0.1', mapped, arrives],
    [
      'is not followed to a Gateway for other hosts',
      [gateway('edge'), route('x', [routeRuleTo('web')])],
      'http://127.0.0.1',
      mapped,
      { path: 'client' },
    ],
    ['does not fail with what it may lead to', [nodePort(), policy('deny', '')], '127.0.0.1:30080', mapped],
  ])
})

describe('a public name', () => {
  const published = (name) => ({ annotations: { 'external-dns.kubernetes.io/hostname': name } })
  const named = published('shop.test')
  const leaves = 'unknown at backend'
  const traefik = object('traefik.io/v1alpha1 IngressRoute', 'r', { routes: [{ match: 'Host(`shop.test`)' }] })
  const stream5432 = [database(), streamRoute('TCPRoute', 'web')]
  const lb = '203.0.113.1'

  itAnswers(base, { to: 'http://shop.test', isComplete: true }, [
    ['of an Ingress', [site()], {}, 'reaches web', { notes: /public DNS.*shop\.test/ }],
    ['of an Ingress, from a Pod', [site()], { from }, 'reaches web'],
    ['of a wildcard, from a Pod', [site({ host: '*.test' })], { from }, 'reaches web'],
    ['that only a rule for any host takes', [site({ host: '' })], {}, 'reaches web'],
    ['that only such a rule takes, from a Pod', [site({ host: '' })], { from }, leaves, { says: /shop\.test/ }],
    [
      'in the status of such an Ingress, from a Pod',
      [withLoadBalancerStatus(site({ host: '' }), 'shop.test')],
      { from },
      'reaches web',
    ],
    ['of a load balancer', [exposed('a', 'shop.test', [tcp])], 'shop.test:53', 'reaches a'],
    [
      'of a load balancer, on another port',
      [exposed('a', 'shop.test', [tcp])],
      'shop.test:54',
      'fails at service: Service a spec.ports',
    ],
    [
      'that external-dns gives a Service',
      [exposed('a', lb, [tcp], published('a.test')), exposed('b', lb, [tcp], named)],
      'shop.test:53',
      'reaches b',
    ],
    [
      'that it gives a Service for each protocol',
      [exposed('a', lb, [tcp], named), exposed('b', lb, [udp], named)],
      'shop.test:53/udp',
      'reaches b',
    ],
    [
      'of a Service, beside a rule for any host',
      [exposed('a', lb, [{ ...tcp, port: 80 }], named), site({ host: '' })],
      {},
      'reaches a',
    ],
    [
      'of a Service and of a Gateway without the port',
      [exposed('a', lb, [tcp], named), withMetadata(database(), named)],
      'shop.test:53',
      'reaches a',
    ],
    [
      'of a Gateway without the port',
      [withMetadata(database(), named)],
      'shop.test:53',
      'fails at route: Gateway edge spec.listeners',
    ],
    [
      'of one Gateway, while another takes any name',
      [withMetadata(gateway('a', database().spec), named), ...stream5432],
      'shop.test:5432',
      'fails at route: Gateway a spec.listeners',
    ],
    ['on the port of a TCP listener', stream5432, 'shop.test:5432', 'reaches web'],
    ['on that port, from a Pod', stream5432, { from, to: 'shop.test:5432' }, leaves],
    [
      'on that port, if an Ingress has the name',
      [...stream5432, site()],
      'shop.test:5432',
      'unknown at route: Gateway edge',
      { says: /Gateway default\/edge.*5432.*shop\.test/ },
    ],
    [
      'on that port, if the Gateway has the name too',
      [...stream5432, withMetadata(database(), named), site()],
      'shop.test:5432',
      'reaches web',
    ],
    [
      'on that port, if a route of the Gateway has the name',
      [...stream5432, route('x', [routeRuleTo('web')])],
      'shop.test:5432',
      'reaches web',
    ],
    ['of an Ingress, on a port that nothing has', [site()], 'shop.test:5432', leaves],
    [
      'that another routing API has too',
      [site(), traefik],
      {},
      'unknown at route: IngressRoute r',
      { path: 'route IngressRoute r > route Ingress x > service Service web > ingress > backend Deployment web' },
    ],
    [
      'that another routing API has too, where the Ingress fails',
      [site(), traefik, policy('deny', '')],
      {},
      'unknown at route: IngressRoute r',
    ],
    [
      'that another routing API has too, but that is the address of the Ingress',
      [withLoadBalancerStatus(site(), 'shop.test'), traefik],
      {},
      'reaches web',
    ],
    ['of nothing', [], {}, 'fails at route'],
    ['of nothing, from a Pod', [], { from }, leaves, { path: 'dns > egress > backend' }],
    [
      'that is close to a host, from a Pod',
      [site({ host: 'shap.test' })],
      { from },
      'unknown at route: Ingress x spec.rules',
    ],
    [
      'that a Pod may not call',
      [policy('out', 'client', { egress: [{ ports: [{ port: 53, protocol: 'UDP' }] }] })],
      { from },
      'fails at egress: NetworkPolicy out spec.egress',
      { path: 'dns > egress NetworkPolicy out' },
    ],
    [
      'that a Pod may call, with the rest of the internet',
      [
        policy('out', 'client', {
          egress: [
            { ports: [{ port: 53, protocol: 'UDP' }] },
            { to: [{ ipBlock: { cidr: '0.0.0.0/0', except: ['10.0.0.0/8'] } }] },
          ],
        }),
      ],
      { from },
      leaves,
    ],
  ])
})
