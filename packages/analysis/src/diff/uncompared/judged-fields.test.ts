// Each field below an entry of `judgedFields` needs a scene in which editing it alone fails `diff`.
import { expect, it } from 'vitest'
import { leavesOfKind, leavesOfValue, tablePathOf, withField } from '../../fixtures/api-fields.ts'
import { controllerSettings } from '../../fixtures/changes.ts'
import {
  app,
  controllerDeployment,
  controllerService,
  deployment,
  gateway,
  ingress,
  object,
  policy,
  route,
  routeRuleTo,
  service,
  streamRoute,
} from '../../fixtures/objects.ts'
import { diff } from '../diff-all.ts'
import { failingSections } from '../report/network-diff.ts'
import { harmlessFields, judgedFields, pathsOf } from './field-tables.ts'

const group = 'gateway.networking.k8s.io'
const ofGatewayApi = (kind, key, spec) => object(`${group}/v1 ${kind}`, key, spec)
const selector = (labels) => ({
  matchLabels: labels,
  matchExpressions: Object.entries(labels).map(([key, value]) => ({ key, operator: 'In', values: [value] })),
})
const namespace = (name) => object('v1 Namespace', name, undefined, { labels: { team: name } })
const tlsSecret = object('cert-manager.io/v1 Certificate', 'site', { secretName: 'site' })

const port = (name, containerPort) => ({
  name,
  containerPort,
  protocol: 'TCP',
  hostPort: containerPort + 100,
  hostIP: '127.0.0.1',
})
const pods = {
  hostNetwork: false,
  dnsPolicy: 'ClusterFirst',
  containers: [{ name: 'main', image: 'main', ports: [port('http', 8080)] }],
  initContainers: [{ name: 'side', image: 'side', restartPolicy: 'Always', ports: [port('side', 9090)] }],
}
const namedPorts = ['http', 'side'].map((name, index) => ({ name, port: 80 + index, targetPort: name }))
const workload = [deployment('web', { pod: pods, spec: { replicas: 1 } }), service('web', { ports: namedPorts })]

const balanced = service('web', {
  type: 'LoadBalancer',
  externalIPs: ['192.0.2.1'],
  loadBalancerSourceRanges: ['192.0.2.0/24'],
  ports: [{ name: 'http', port: 80, targetPort: 8080, protocol: 'TCP', nodePort: 30_080 }],
})
const byPort = (port) => ({ service: { name: 'web', port } })
const controller = [
  controllerDeployment('ingress-nginx'),
  controllerService('ingress-nginx', { externalTrafficPolicy: 'Local' }),
]
const ingresses = [
  [deployment('web'), balanced, ingress('web', ['/shop Prefix web http'])],
  [
    ...app('web'),
    ...controller,
    controllerSettings({}),
    ingress('web', ['/ Prefix web'], { 'whitelist-source-range': '10.0.0.0/8' }),
  ],
  [
    ...app('web'),
    tlsSecret,
    ingress('web', ['/ Prefix web'], {}, { tls: [{ hosts: ['shop.test'], secretName: 'site' }] }),
  ],
  ...[{ number: 80 }, { name: 'http' }].map((port) => [
    deployment('web'),
    balanced,
    object('networking.k8s.io/v1 Ingress', 'web', { ingressClassName: 'nginx', defaultBackend: byPort(port) }),
  ]),
]

const policyRule = (peers) => ({
  [peers]: [
    { podSelector: selector({ app: 'db' }), namespaceSelector: selector({ team: 'default' }) },
    { ipBlock: { cidr: '192.0.2.0/24', except: ['192.0.2.0/28'] } },
  ],
  ports: [{ port: 8080, endPort: 8081, protocol: 'TCP' }],
})
const policies = [
  namespace('default'),
  ...app('web'),
  ...app('db'),
  policy('web', '', {
    podSelector: selector({ app: 'web' }),
    policyTypes: ['Ingress', 'Egress'],
    ingress: [policyRule('from')],
    egress: [policyRule('to')],
  }),
]

const reference = (kind, name, apiGroup = '') => ({ group: apiGroup, kind, namespace: 'default', name })
const typed = (kind, name) => ({ group: '', kind, name })
const listeners = [
  {
    name: 'https',
    port: 443,
    protocol: 'HTTPS',
    hostname: 'shop.test',
    tls: { mode: 'Terminate', certificateRefs: [reference('Secret', 'site')] },
    allowedRoutes: {
      namespaces: { from: 'Selector', selector: selector({ team: 'default' }) },
      kinds: [{ group, kind: 'HTTPRoute' }],
    },
  },
]
const attached = (kind, name) => [
  namespace('default'),
  tlsSecret,
  ...app('web'),
  route('web', [routeRuleTo('web')], {
    parentRefs: [{ ...reference(kind, name, group), sectionName: 'https', port: 443 }],
  }),
]
const clientTls = { validation: { caCertificateRefs: [reference('ConfigMap', 'ca')], mode: 'AllowValidOnly' } }
const gateways = [
  [...attached('Gateway', 'edge'), gateway('edge', { listeners })],
  [
    ...attached('ListenerSet', 'more'),
    gateway('edge', { allowedListeners: { namespaces: { from: 'All' } } }),
    ofGatewayApi('ListenerSet', 'more', { parentRef: reference('Gateway', 'edge', group), listeners }),
  ],
  [
    ...attached('Gateway', 'edge'),
    gateway('edge', {
      listeners: [{ ...listeners[0], tls: { ...listeners[0].tls, options: 'a' } }],
      addresses: [{ type: 'IPAddress', value: '192.0.2.1', routability: 'a' }],
      infrastructure: { annotations: { a: 'b' }, parametersRef: { group: 'x.test', kind: 'Proxy', name: 'a' } },
      tls: {
        backend: { clientCertificateRef: reference('Secret', 'site') },
        frontend: { default: clientTls, perPort: [{ port: 443, tls: clientTls }] },
      },
    }),
  ],
]

const header = { name: 'a', value: 'b' }
const modifier = { set: [header], add: [header], remove: ['c'] }
const paths = [
  { type: 'ReplaceFullPath', replaceFullPath: '/a' },
  { type: 'ReplacePrefixMatch', replacePrefixMatch: '/a' },
]
const backendRef = { ...reference('Service', 'web'), port: 80 }
const filters = [
  { type: 'RequestHeaderModifier', requestHeaderModifier: modifier },
  { type: 'ResponseHeaderModifier', responseHeaderModifier: modifier },
  ...paths.flatMap((path) => [
    { type: 'RequestRedirect', requestRedirect: { hostname: 'a.test', path, scheme: 'https', port: 443 } },
    { type: 'URLRewrite', urlRewrite: { hostname: 'a.test', path } },
  ]),
  { type: 'RequestMirror', requestMirror: { backendRef, percent: 5, fraction: { numerator: 1, denominator: 2 } } },
  {
    type: 'CORS',
    cors: { allowOrigins: ['https://a.test'], allowMethods: ['PUT'], allowHeaders: ['a'], allowCredentials: false },
  },
  { type: 'ExtensionRef', extensionRef: { group: 'x.test', kind: 'Filter', name: 'a' } },
  {
    type: 'ExternalAuth',
    externalAuth: {
      protocol: 'HTTP',
      backendRef,
      grpc: 'a',
      http: { path: '/', allowedHeaders: ['a'], allowedResponseHeaders: ['a'] },
      forwardBody: { maxSize: 1 },
    },
  },
]
const valueMatches = [{ ...header, type: 'Exact' }]
const parentRefs = [{ ...reference('Gateway', 'edge', group), sectionName: 'http', port: 80 }]
const behindGateway = (...more) => [...app('web'), gateway('edge'), ...more]
const routes = [
  behindGateway(
    route(
      'web',
      [
        {
          name: 'shop',
          matches: [
            {
              path: { type: 'PathPrefix', value: '/shop' },
              method: 'GET',
              headers: valueMatches,
              queryParams: valueMatches,
            },
          ],
          backendRefs: [{ ...backendRef, weight: 1 }],
        },
      ],
      { parentRefs },
    ),
    object('gateway.envoyproxy.io/v1alpha1 SecurityPolicy', 'login', {
      targetRefs: [{ group, kind: 'HTTPRoute', name: 'web', sectionName: 'shop' }],
      basicAuth: {},
    }),
  ),
  ...filters.flatMap((filter) => [
    behindGateway(route('web', [{ filters: [filter], ...(!filter.requestRedirect && routeRuleTo('web')) }])),
    behindGateway(route('web', [{ backendRefs: [{ ...backendRef, filters: [filter] }] }])),
  ]),
  behindGateway(
    ofGatewayApi('GRPCRoute', 'web', {
      parentRefs,
      rules: [routeRuleTo('web', { method: { type: 'Exact', service: 'a.Shop', method: 'Buy' } })],
    }),
  ),
  [
    ...app('web'),
    gateway('edge', { listeners: [{ name: 'tls', port: 443, protocol: 'TLS', tls: { mode: 'Passthrough' } }] }),
    streamRoute('TLSRoute', 'web', { hostnames: ['shop.test'] }),
  ],
  [
    ...app('shop/web'),
    gateway('edge'),
    route('web', [{ backendRefs: [{ name: 'web', namespace: 'shop', port: 80 }] }]),
    ofGatewayApi('ReferenceGrant', 'shop/web', {
      from: [{ group, kind: 'HTTPRoute', namespace: 'default' }],
      to: [typed('Service', 'web')],
    }),
  ],
  [
    ofGatewayApi('BackendTLSPolicy', 'web', {
      targetRefs: [{ ...typed('Service', 'web'), sectionName: 'http' }],
      validation: {
        hostname: 'a.test',
        caCertificateRefs: [typed('ConfigMap', 'ca')],
        wellKnownCACertificates: 'System',
        subjectAltNames: ['a'],
      },
      options: 'a',
    }),
  ],
]

const sidecar = [workload[0], service('web', { ports: [{ port: 80, targetPort: 9090 }] })]
const scenes = [workload, sidecar, ...ingresses, policies, ...gateways, ...routes]

/** The other values of each enumeration, which are as valid as the first. */
const otherValues = {
  TCP: ['UDP'],
  ClusterFirst: ['Default'],
  LoadBalancer: ['ClusterIP'],
  Local: ['Cluster'],
  Prefix: ['Exact'],
  PathPrefix: ['Exact'],
  Exact: ['RegularExpression'],
  In: ['NotIn'],
  Egress: ['Ingress'],
  HTTPS: ['HTTP'],
  Terminate: ['Passthrough'],
  Selector: ['None'],
  GET: ['POST'],
  https: ['http', 'other'],
}

function editsOf(value) {
  if (typeof value === 'boolean') return [!value]
  if (typeof value === 'number') return [value + 1, 0]
  if (/^\d+\.\d/.test(value)) return [value.replace(/^\d+/, '198')]
  return otherValues[value] ?? [value === '' ? 'x.test' : `${value}x`]
}

const rowOf = ({ kind }) => (kind === 'Deployment' ? 'workload' : kind.endsWith('Route') ? 'route' : kind)
const isListed = (entries, object, path) =>
  entries.some(
    (entry) => entry.kinds.includes(rowOf(object)) && pathsOf(entry).some((one) => `${path}.`.startsWith(`${one}.`)),
  )
const fails = (before, after) => failingSections(diff(before, after)).some((section) => section !== 'changes')

const objectByKind = new Map(scenes.flat().map((one) => [one.kind, one]))
const judged = new Map(
  [...objectByKind.values()]
    .filter((one) => judgedFields.some(({ kinds }) => kinds.includes(rowOf(one))))
    .flatMap((one) => leavesOfKind(one).map(({ keys }) => [one, tablePathOf(one, keys)]))
    .filter(([one, path]) => isListed(judgedFields, one, path) && !isListed(harmlessFields, one, path))
    .map(([one, path]) => [`${rowOf(one)} ${path}`, [rowOf(one), path]]),
)

it('has a field for each path of the table', () => {
  const paths = judgedFields.flatMap((entry) =>
    entry.kinds.flatMap((kind) => pathsOf(entry).map((path) => `${kind} ${path}`)),
  )
  expect(paths.filter((path) => ![...judged.keys()].some((one) => `${one}.`.startsWith(`${path}.`)))).toEqual([])
})

it.each([...judged.values()])('fails for an edit of %s %s', (row, path) => {
  const isField = (one, keys) => tablePathOf(one, path.endsWith('*') ? [...keys.slice(0, -1), '*'] : keys) === path
  const edits = scenes.flatMap((scene) =>
    scene
      .filter((one) => rowOf(one) === row)
      .flatMap((one) =>
        leavesOfValue(one)
          .filter(({ keys }) => isField(one, keys))
          .flatMap(({ keys, sample }) => editsOf(sample).map((value) => withField(one, keys, value)))
          .map((edited) => [scene, scene.map((other) => (other === one ? edited : other))]),
      ),
  )
  expect(edits.length).toBeGreaterThan(0)
  expect(edits.some(([before, after]) => fails(before, after))).toBe(true)
})
