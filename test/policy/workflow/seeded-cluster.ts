// Generates a working cluster with Ingresses, Gateways, policies and several namespaces.

import type { Seeded } from '../../differential/seeded.ts'
import type { Fields } from '../../releases/fields.ts'

const gatewayGroup = 'gateway.networking.k8s.io'
const apiVersions: Record<string, string> = {
  Deployment: 'apps/v1',
  StatefulSet: 'apps/v1',
  DaemonSet: 'apps/v1',
  Ingress: 'networking.k8s.io/v1',
  IngressClass: 'networking.k8s.io/v1',
  NetworkPolicy: 'networking.k8s.io/v1',
  GatewayClass: `${gatewayGroup}/v1`,
  Gateway: `${gatewayGroup}/v1`,
  HTTPRoute: `${gatewayGroup}/v1`,
  GRPCRoute: `${gatewayGroup}/v1`,
  TCPRoute: `${gatewayGroup}/v1alpha2`,
  ReferenceGrant: `${gatewayGroup}/v1beta1`,
}

/** @param key - `NAMESPACE/NAME`, or the name of a cluster-scoped object */
function object(kind: string, key: string, spec?: object, metadata: object = {}) {
  const [name, namespace] = key.split('/').reverse()
  const apiVersion = apiVersions[kind] ?? 'v1'
  return { apiVersion, kind, metadata: { name, ...(namespace && { namespace }), ...metadata }, ...(spec && { spec }) }
}

function workload(kind: string, key: string, labels: object, container: object) {
  const template = { metadata: { labels }, spec: { containers: [container] } }
  return object(kind, key, {
    ...(kind !== 'DaemonSet' && { replicas: 2 }),
    selector: { matchLabels: labels },
    template,
  })
}

export function application(random: Seeded, key: string, port: number) {
  const [, name] = key.split('/')
  const containerPort = port === 80 ? random.pick([8080, 3000]) : port
  const container = { name, image: `example.org/${name}:1`, ports: [{ name: 'main', containerPort }] }
  const kind = random.pick(['Deployment', 'Deployment', 'StatefulSet', 'DaemonSet'])
  const ports = [{ name: 'main', port, targetPort: random.pick(['main', containerPort]) }]
  return [workload(kind, key, { app: name }, container), object('Service', key, { selector: { app: name }, ports })]
}

function ingressController(random: Seeded) {
  const labels = { 'app.kubernetes.io/name': 'ingress-nginx' }
  const args = ['/nginx-ingress-controller', '--ingress-class=nginx', '--controller-class=k8s.io/ingress-nginx']
  const ports = [
    { name: 'http', containerPort: 80 },
    { name: 'https', containerPort: 443 },
  ]
  const container = { name: 'controller', image: 'registry.k8s.io/ingress-nginx/controller:v1.13.0', args, ports }
  const spec = {
    type: 'LoadBalancer',
    externalTrafficPolicy: 'Local',
    selector: labels,
    ports: ports.map(({ name, containerPort }) => ({ name, port: containerPort, targetPort: name })),
  }
  const annotations = { 'networking.gke.io/load-balancer-type': 'Internal' }
  return [
    object('IngressClass', 'nginx', { controller: 'k8s.io/ingress-nginx' }),
    workload('Deployment', 'edge/controller', labels, container),
    ...(random.chance(0.3) ? [object('Service', 'edge/controller-internal', spec, { annotations })] : []),
    object('Service', 'edge/controller', spec),
  ]
}

function ingress(random: Seeded, key: string, path: string, annotations: object = {}) {
  const [, name] = key.split('/')
  const host = 'shop.example.org'
  const backend = { service: { name, port: random.pick([{ number: 80 }, { name: 'main' }]) } }
  const rules = [{ host, http: { paths: [{ path, pathType: 'Prefix', backend }] } }]
  const prefixed = Object.entries(annotations).map(([key, value]) => [`nginx.ingress.kubernetes.io/${key}`, value])
  const spec = { ingressClassName: 'nginx', tls: [{ hosts: [host], secretName: 'shop' }], rules }
  return object('Ingress', key, spec, { annotations: Object.fromEntries(prefixed) })
}

function grant(key: string, from: string, toKind: string, toName?: string) {
  const [kind, namespace] = from.split(' ')
  const to = [{ group: '', kind: toKind, ...(toName && { name: toName }) }]
  return object('ReferenceGrant', key, { from: [{ group: gatewayGroup, kind, namespace }], to })
}

function gateway(random: Seeded) {
  const [className, controllerName] = random.pick([
    ['eg', 'gateway.envoyproxy.io/gatewayclass-controller'],
    ['kubewire', 'kubewire/ingress-ts'],
  ])
  const namespaces = random.pick([{ from: 'All' }, { from: 'Selector', selector: { matchLabels: { tier: 'public' } } }])
  const allowedRoutes = { namespaces }
  const tls = { certificateRefs: [{ name: 'blog', namespace: 'blog' }] }
  const listeners = [
    { name: 'https', port: 443, protocol: 'HTTPS', hostname: '*.example.net', allowedRoutes, tls },
    { name: 'http', port: 80, protocol: 'HTTP', hostname: '*.example.net', allowedRoutes },
    { name: 'queue', port: 5672, protocol: 'TCP', allowedRoutes },
  ]
  return [
    ...(random.chance(0.5) ? [object('GatewayClass', className, { controllerName })] : []),
    object('Gateway', 'edge/public', { gatewayClassName: className, listeners }),
    grant('blog/certificates', 'Gateway edge', 'Secret', random.pick([undefined, 'blog'])),
  ]
}

function routes(random: Seeded) {
  const parent = (sectionName?: string) => [{ name: 'public', namespace: 'edge', ...(sectionName && { sectionName }) }]
  const to = (name: string, more: object = {}) => ({ name, port: 80, ...more })
  const rules = [
    { backendRefs: random.pick([[to('posts')], [to('posts', { weight: 9 }), to('drafts', { weight: 1 })]]) },
    { matches: [{ path: { type: 'PathPrefix', value: '/shop' } }], backendRefs: [to('api', { namespace: 'shop' })] },
  ]
  const only = (backend: object) => [{ backendRefs: [backend] }]
  return [
    object('HTTPRoute', 'blog/posts', {
      parentRefs: parent(random.pick([undefined, 'https'])),
      hostnames: ['blog.example.net'],
      rules,
    }),
    grant('shop/routes', 'HTTPRoute blog', 'Service', random.pick([undefined, 'api'])),
    object(random.pick(['HTTPRoute', 'GRPCRoute']), 'blog/drafts', {
      parentRefs: parent('https'),
      hostnames: ['drafts.example.net'],
      rules: only(to('drafts')),
    }),
    ...random.some([object('TCPRoute', 'blog/queue', { parentRefs: parent('queue'), rules: only(to('posts')) })], 0.4),
  ]
}

function policies(random: Seeded, hasController: boolean) {
  const pods = (app: string) => ({ matchLabels: { app } })
  const namespace = (name: string) => ({
    matchLabels: random.pick([{ 'kubernetes.io/metadata.name': name }, { team: name }]),
  })
  const policy = (key: string, podSelector: object, spec: object) =>
    object('NetworkPolicy', key, { podSelector, ...spec })
  const dbPorts = [{ port: random.pick([5432, 'main']) }]
  const fromApi = [{ namespaceSelector: namespace('shop'), podSelector: pods('api') }]
  const toDns = { to: [{ namespaceSelector: {} }], ports: [{ port: 53, protocol: 'UDP' }, { port: 53 }] }
  const toDb = { to: [{ namespaceSelector: namespace('data'), podSelector: pods('db') }], ports: dbPorts }
  const fromController = { namespaceSelector: hasController ? namespace('edge') : {} }
  const fromMonitoring = random.some([{ from: [{ namespaceSelector: { matchLabels: { team: 'monitoring' } } }] }], 0.5)
  const optional = [
    policy('data/deny', {}, { policyTypes: ['Ingress'] }),
    policy('shop/api', pods('api'), { policyTypes: ['Egress'], egress: [toDns, toDb] }),
    policy('shop/admin', pods('admin'), { ingress: [{ from: [fromController, { podSelector: pods('web') }] }] }),
  ]
  return [
    policy('data/db', pods('db'), { ingress: [...fromMonitoring, { from: fromApi, ports: dbPorts }] }),
    ...random.some(optional, 0.6),
  ]
}

/** Returns the objects of a cluster in which every Ingress and route works. */
export function seededCluster(random: Seeded): readonly Fields[] {
  const namespaces = ['edge', 'shop', 'blog', 'data'].map((name) =>
    object('Namespace', name, undefined, { labels: { team: name, tier: name === 'blog' ? 'public' : 'private' } }),
  )
  const protection = random.pick([
    { 'auth-url': 'http://web.shop.svc.cluster.local/session' },
    { 'auth-url': 'https://sso.example.org/' },
    { 'allowlist-source-range': '198.51.100.0/24' },
  ])
  const hasController = random.chance(0.6)
  const objects = [
    ...namespaces,
    ...(hasController ? ingressController(random) : []),
    ...gateway(random),
    ...['shop/web', 'shop/api', 'shop/admin', 'blog/posts', 'blog/drafts'].flatMap((key) =>
      application(random, key, 80),
    ),
    ...application(random, 'data/db', 5432),
    ingress(random, 'shop/web', '/'),
    ingress(random, 'shop/api', '/api'),
    ingress(random, 'shop/admin', '/admin', protection),
    ...routes(random),
    ...policies(random, hasController),
  ]
  // Mutations edit objects in place, so no two may share a part.
  return JSON.parse(JSON.stringify(objects))
}

/** The kinds of object that a repository may leave to another. */
export const absentKinds: readonly (readonly string[])[] = [
  ['Gateway', 'GatewayClass'],
  ['Namespace'],
  ['Deployment', 'StatefulSet', 'DaemonSet'],
  [],
  ['Namespace', 'Gateway', 'GatewayClass', 'IngressClass'],
]
