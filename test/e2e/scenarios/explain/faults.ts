// Healthy paths and faults in one namespace. Each fault has its own objects, so all are injected at once.

import type { Verdict } from '@kubewire/analysis'
import type { KubeObject } from '@kubewire/kube-model'
import { toolboxImage } from '../../images/sources.ts'

/** One connection. `NODE` in `to` stands for the address of the client's node. */
export interface Path {
  readonly name: string
  readonly objects?: readonly KubeObject[]
  /** The name of the client Pod; default `client`. */
  readonly from?: string
  readonly to: string
  /** The Host header and the TLS server name. */
  readonly host?: string
  /** What real requests show. Default: `fails` if there is a cause, else `reaches`. */
  readonly outcome?: Verdict
  /** The object to fix, as `Kind name`. */
  readonly cause?: string
  /** No object shows the fault for certain, so the verdict is `unknown`. */
  readonly isHidden?: true
}

export const namespace = 'faults'

const objectOf =
  (apiVersion: string, kind: string) =>
  (name: string, spec: object, metadata: object = {}): KubeObject =>
    ({ apiVersion, kind, metadata: { name, namespace, ...metadata }, spec }) as KubeObject
const gatewayApi = (kind: string): ReturnType<typeof objectOf> => objectOf('gateway.networking.k8s.io/v1', kind)

const podSpec = (container: object = {}, spec: object = {}): object => ({
  tolerations: [{ operator: 'Exists' }],
  terminationGracePeriodSeconds: 0,
  containers: [{ name: 'main', image: toolboxImage, command: ['sleep', 'infinity'], ...container }],
  ...spec,
})
const pod = (name: string, container?: object, spec?: object): KubeObject =>
  objectOf('v1', 'Pod')(name, podSpec(container, spec), { labels: { app: name } })
const deployment = (name: string, replicas: number, spec?: object): KubeObject =>
  objectOf('apps/v1', 'Deployment')(name, {
    replicas,
    selector: { matchLabels: { app: name } },
    template: { metadata: { labels: { app: name } }, spec: podSpec({}, spec) },
  })
const service = (name: string, app = name, spec: object = {}): KubeObject =>
  objectOf('v1', 'Service')(name, { selector: { app }, ports: [{ port: 80, targetPort: 8080 }], ...spec })
const alias = (name: string, externalName: string): KubeObject =>
  objectOf('v1', 'Service')(name, { type: 'ExternalName', externalName })

function ingress(
  name: string,
  { backend = 'api', port = 80, path = '/', className = 'nginx', ...annotations },
): KubeObject {
  const paths = [{ path, pathType: 'Prefix', backend: { service: { name: backend, port: { number: port } } } }]
  const prefixed = Object.entries(annotations).map(([key, value]) => [`nginx.ingress.kubernetes.io/${key}`, value])
  return objectOf('networking.k8s.io/v1', 'Ingress')(
    name,
    { ingressClassName: className, rules: [{ host: `${name}.test`, http: { paths } }] },
    { annotations: Object.fromEntries(prefixed) },
  )
}

const route = (kind: string, name: string, sectionName: string, ...backendRefs: readonly object[]): KubeObject =>
  gatewayApi(kind)(name, {
    parentRefs: [{ name: 'edge', sectionName }],
    ...(kind === 'HTTPRoute' || kind === 'TLSRoute' ? { hostnames: [`${name}.test`] } : {}),
    rules: [{ backendRefs }],
  })
const grant = (kind: string, to: string): KubeObject =>
  gatewayApi('ReferenceGrant')(
    namespace,
    { from: [{ group: 'gateway.networking.k8s.io', kind, namespace }], to: [{ group: '', kind: 'Service' }] },
    { namespace: to },
  )

const api = { name: 'api', port: 80 }
const web = { name: 'web', namespace: 'default', port: 80 }
const headless = { clusterIP: 'None', ports: [{ port: 8080 }] }
const controller = 'http://ingress-ts-controller.ingress-ts'

/** What the paths share. `client` and `api` are on different nodes. */
export function commonObjects([first, last]: readonly string[]): readonly KubeObject[] {
  const server = {
    command: ['node', '/backend.mts'],
    ports: [{ name: 'http', containerPort: 8080 }],
    readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 2 },
  }
  const listeners = [
    { name: 'http', protocol: 'HTTP', port: 80 },
    { name: 'tls', protocol: 'TLS', port: 443, tls: { mode: 'Passthrough' } },
    { name: 'udp', protocol: 'UDP', port: 5300 },
    ...[7001, 7002, 7003, 7004, 7005].map((port) => ({ name: `tcp-${port}`, protocol: 'TCP', port })),
  ]
  return [
    pod('client', {}, { nodeName: first }),
    pod('api', server, { nodeName: last, hostname: 'api-0', subdomain: 'members' }),
    service('api', 'api', { ports: [{ port: 80, targetPort: 'http' }] }),
    gatewayApi('Gateway')('edge', { gatewayClassName: 'kubewire', listeners }),
  ]
}

const servicePaths: readonly Path[] = [
  { name: 'a Service with a named targetPort', to: 'http://api' },
  { name: 'a Service of another namespace', to: 'http://web.default' },
  { name: 'a member of a headless Service', objects: [service('members', 'api', headless)], to: 'api-0.members:8080' },
  { name: 'an ExternalName', objects: [alias('shop', 'web.default.svc.cluster.local')], to: 'http://shop' },
  {
    name: 'a node port',
    objects: [service('open', 'api', { type: 'NodePort', ports: [{ port: 8080, nodePort: 30_071 }] })],
    to: 'NODE:30071',
  },
  { name: 'a selector typo', objects: [service('typo', 'apy')], to: 'http://typo', cause: 'Service typo' },
  {
    name: 'an unknown port name',
    objects: [service('port-name', 'api', { ports: [{ port: 80, targetPort: 'web' }] })],
    to: 'http://port-name',
    cause: 'Service port-name',
  },
  {
    name: 'a targetPort where nothing listens',
    objects: [service('port-number', 'api', { ports: [{ port: 80, targetPort: 9090 }] })],
    to: 'http://port-number',
    cause: 'Service port-number',
    isHidden: true,
  },
  { name: 'the targetPort in the URL', to: 'http://api:8080', cause: 'Service api' },
  {
    name: 'a UDP port for a TCP client',
    objects: [service('udp', 'api', { ports: [{ port: 80, targetPort: 8080, protocol: 'UDP' }] })],
    to: 'http://udp',
    cause: 'Service udp',
  },
  {
    name: 'neither a selector nor an EndpointSlice',
    objects: [service('manual', '', { selector: {} })],
    to: 'http://manual',
    cause: 'Service manual',
  },
  {
    name: 'internalTrafficPolicy Local without a local endpoint',
    objects: [service('local', 'api', { internalTrafficPolicy: 'Local' })],
    to: 'http://local',
    cause: 'Service local',
  },
  {
    name: 'a port that a headless Service would have to map',
    objects: [service('unmapped', 'api', { clusterIP: 'None' })],
    to: 'http://unmapped',
    cause: 'Service unmapped',
  },
  ...[
    ['a crashing container', pod('crashing', { command: ['false'], readinessProbe: { tcpSocket: { port: 8080 } } })],
    ['a failing readiness probe', pod('unready', { readinessProbe: { tcpSocket: { port: 8080 } } })],
    ['a missing image', pod('no-image', { image: 'registry.test/absent:1', imagePullPolicy: 'Never' })],
    ['a Pod that fits no node', pod('pending', {}, { nodeSelector: { disk: 'none' } })],
    ['a Deployment scaled to zero', deployment('idle', 0)],
    ['a Deployment that cannot create Pods', deployment('no-account', 1, { serviceAccountName: 'absent' })],
  ].map(([name, object]): Path => {
    const { kind, metadata: { name: app = '' } = {} } = object as KubeObject
    return {
      name: String(name),
      objects: [object as KubeObject, service(app)],
      to: `http://${app}`,
      cause: `${kind} ${app}`,
    }
  }),
]

const dnsPaths: readonly Path[] = [
  { name: 'a short name of another namespace', to: 'http://web', cause: 'Service web' },
  { name: 'the name of a Pod behind a cluster IP', to: 'http://api-0.api.faults.svc', cause: 'Service api' },
  {
    name: 'a dangling ExternalName',
    objects: [alias('dangling', 'gone.default.svc.cluster.local')],
    to: 'http://dangling',
    cause: 'Service dangling',
  },
  {
    name: 'a headless Service without ready Pods',
    objects: [service('no-members', 'unready', headless)],
    to: 'no-members:8080',
    cause: 'Pod unready',
  },
  ...Object.entries({
    'node-dns': { dnsPolicy: 'Default' },
    'host-network': { hostNetwork: true },
    'no-search': { dnsPolicy: 'None', dnsConfig: { nameservers: ['10.96.0.10'] } },
  }).map(([from, spec]) => ({
    name: `a client with ${JSON.stringify(spec)}`,
    objects: [pod(from, {}, spec)],
    from,
    to: 'http://api',
    cause: `Pod ${from}`,
  })),
]

const viaIngress = (name: string, object: KubeObject, cause?: string): Path => ({
  name,
  objects: [object],
  to: controller,
  host: `${object.metadata?.name}.test`,
  cause: cause ?? `Ingress ${object.metadata?.name}`,
})

const ingressPaths: readonly Path[] = [
  { name: 'an Ingress', objects: [ingress('front', {})], to: controller, host: 'front.test' },
  viaIngress('an Ingress without its Service', ingress('no-service', { backend: 'gone' })),
  viaIngress('an Ingress with a wrong port', ingress('wrong-port', { port: 81 })),
  viaIngress('an Ingress without the path', ingress('other-path', { path: '/cups' })),
  viaIngress('an Ingress of a class that does not exist', ingress('wrong-class', { className: 'ngnix' })),
  viaIngress('an allowlist without the client', ingress('office', { 'whitelist-source-range': '192.0.2.0/24' })),
  viaIngress('basic auth without its Secret', ingress('locked', { 'auth-type': 'basic', 'auth-secret': 'gone' })),
  viaIngress('a redirect loop', ingress('loop', { 'temporal-redirect': 'http://loop.test/' })),
  viaIngress('an Ingress before a Pod that is not ready', ingress('down', { backend: 'unready' }), 'Pod unready'),
  { name: 'a misspelt host', to: controller, host: 'frnot.test', cause: 'Ingress front' },
]

/** `GATEWAY` stands for the address in the status of the Gateway. */
const viaGateway = (name: string, to: string, object: KubeObject, more: Partial<Path> = {}): Path => ({
  name,
  to,
  ...(to.includes('://') ? { host: `${object.metadata?.name}.test` } : {}),
  ...more,
  objects: [object, ...(more.objects ?? [])],
})
const brokenRoute = (name: string, to: string, object: KubeObject, outcome: Verdict = 'fails'): Path =>
  viaGateway(name, to, object, { outcome, cause: `${object.kind} ${object.metadata?.name}` })

const gatewayPaths: readonly Path[] = [
  viaGateway('an HTTPRoute', 'http://GATEWAY', route('HTTPRoute', 'menu', 'http', api)),
  viaGateway('a TCPRoute', 'GATEWAY:7001', route('TCPRoute', 'orders', 'tcp-7001', api)),
  viaGateway(
    'a TLSRoute with a ReferenceGrant',
    'https://GATEWAY/healthz',
    route('TLSRoute', 'cluster', 'tls', { name: 'kubernetes', namespace: 'default', port: 443 }),
    { objects: [grant('TLSRoute', 'default')] },
  ),
  viaGateway(
    'a UDPRoute with a ReferenceGrant',
    'GATEWAY:5300/udp',
    route('UDPRoute', 'names', 'udp', { name: 'kube-dns', namespace: 'kube-system', port: 53 }),
    { objects: [grant('UDPRoute', 'kube-system')] },
  ),
  brokenRoute(
    'an HTTPRoute with a wrong port',
    'http://GATEWAY',
    route('HTTPRoute', 'port', 'http', { ...api, port: 8080 }),
  ),
  brokenRoute('an HTTPRoute with a wrong sectionName', 'http://GATEWAY', route('HTTPRoute', 'section', 'web', api)),
  brokenRoute('an HTTPRoute without a ReferenceGrant', 'http://GATEWAY', route('HTTPRoute', 'foreign', 'http', web)),
  brokenRoute(
    'an HTTPRoute with one of two backends missing',
    'http://GATEWAY',
    route('HTTPRoute', 'half', 'http', api, { ...api, name: 'gone' }),
    'partly',
  ),
  brokenRoute('a TCPRoute without a ReferenceGrant', 'GATEWAY:7002', route('TCPRoute', 'foreign', 'tcp-7002', web)),
  brokenRoute(
    'a TCPRoute with one of two backends missing',
    'GATEWAY:7003',
    route('TCPRoute', 'half', 'tcp-7003', api, { ...api, name: 'gone' }),
    'partly',
  ),
  brokenRoute(
    'a TCPRoute with weight 0',
    'GATEWAY:7004',
    route('TCPRoute', 'drained', 'tcp-7004', { ...api, weight: 0 }),
  ),
  { name: "a route's host at the address of the Ingresses", to: controller, host: 'menu.test', cause: 'Gateway edge' },
  { name: 'a TCP listener without a route', to: 'GATEWAY:7005', cause: 'Gateway edge' },
  { name: 'a port without a listener', to: 'GATEWAY:7006', cause: 'Gateway edge' },
  {
    name: 'a server name without a TLSRoute',
    to: 'https://GATEWAY/healthz',
    host: 'other.test',
    cause: 'Gateway edge',
  },
  {
    name: "an Ingress's host at the Gateway's address",
    to: 'http://GATEWAY',
    host: 'front.test',
    cause: 'Gateway edge',
  },
]

export const paths: readonly Path[] = [...servicePaths, ...dnsPaths, ...ingressPaths, ...gatewayPaths]
