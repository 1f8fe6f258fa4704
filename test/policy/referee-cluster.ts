// A seeded cluster for `kubewire up`, and connections to try in it.
import type { Question } from '@kubewire/analysis'
import { compareText, type KubeObject, keyOf, type Service } from '@kubewire/kube-model'
import { demoNetwork } from '../../apps/kubewire/src/up/plan.ts'
import type { Seeded } from '../differential/seeded.ts'

/** One connection, as `explain` is asked and as the client makes it. */
export interface Attempt {
  readonly question: Question
  readonly client: 'client' | 'outside'
  /** An address, or a name for the search list. */
  readonly host: string
  readonly port: number
  readonly path: string
  readonly headers: { readonly [name: string]: string }
}

const namespaces = ['tea', 'milk', 'cups']
const names = ['a', 'b', 'c', 'd']
const paths = ['/', '/', '/api', '/api/', '/api/v1', '/apiary']
const asked = [...paths, '/cart', '/api/v1/x', '/api/v2', '/api?x=1', '/API']
const nginx = 'nginx.ingress.kubernetes.io/'

/** Any object; `type` is the apiVersion and the kind. */
export const object = (
  type: string,
  namespace: string | undefined,
  name: string,
  rest: object = {},
  metadata: object = {},
): KubeObject => {
  const [apiVersion = '', kind = ''] = type.split(' ')
  return { apiVersion, kind, metadata: { name, ...(namespace && { namespace }), ...metadata }, ...rest }
}

/** Each namespace has Services, Ingresses with canaries, and routes; the first has the client Pod. */
export function seededCluster(random: Seeded): readonly KubeObject[] {
  const client = pod('tea', 'toolbox', demoNetwork.clientPodIps[0], 'node-1', 8080, true)
  const listeners = [
    {
      name: 'http',
      protocol: 'HTTP',
      port: 80,
      ...(random.chance(0.7) && { hostname: '*.routes.test' }),
      allowedRoutes: { namespaces: { from: 'All' } },
    },
  ]
  const hostless = { ingressClassName: 'nginx', rules: [{ http: { paths: [pathOf(random)] } }] }
  return [
    ...namespaces.map((name) => object('v1 Namespace', undefined, name)),
    client,
    object('gateway.networking.k8s.io/v1 Gateway', 'tea', 'edge', {
      spec: { gatewayClassName: 'kubewire', listeners },
    }),
    ...(random.chance(0.3) ? [object('networking.k8s.io/v1 Ingress', 'tea', 'hostless', { spec: hostless })] : []),
    ...namespaces.flatMap((namespace, at) => [
      ...names.flatMap((name, index) => application(random, namespace, name, at * names.length + index)),
      ...ingresses(random, namespace),
      ...routes(random, namespace),
    ]),
  ]
}

/** A working Service whose only entry point is an external IP, which few seeds have. */
export const externalIpApplication = [
  pod('tea', 'legacy-0', '10.244.2.100', 'node-1', 8080, true),
  object('v1 Service', 'tea', 'legacy', {
    spec: {
      selector: { app: 'legacy' },
      clusterIP: '10.96.7.100',
      externalIPs: ['203.0.113.119'],
      ports: [{ port: 80, targetPort: 8080 }],
    },
  }),
]

/**
 * The older of two objects wins a conflict, and ages count in seconds. Created in the order in which names decide
 * between equal ages, the same objects win wherever a new second begins.
 */
export function inOrderOfPrecedence(objects: readonly KubeObject[]): readonly KubeObject[] {
  const byName = (kind: string) =>
    objects.filter((one) => one.kind === kind).sort((a, b) => compareText(keyOf(a), keyOf(b)))
  const others = objects.filter(({ kind }) => kind !== 'Ingress' && kind !== 'HTTPRoute')
  return [...others, ...byName('Ingress').reverse(), ...byName('HTTPRoute')]
}

/** The objects with the ages that they get if they are created in that order. */
export function withAges(objects: readonly KubeObject[]): readonly KubeObject[] {
  return inOrderOfPrecedence(objects).map((one, at) => ({
    ...one,
    metadata: { ...one.metadata, creationTimestamp: new Date(1000 * (at + 1)).toISOString() },
  }))
}

function pod(
  namespace: string,
  name: string,
  ip: string,
  nodeName: string,
  port: number,
  isReady: boolean,
): KubeObject {
  const ports = [
    { name: 'web', containerPort: port },
    { name: 'extra', containerPort: 9000 },
  ]
  return object(
    'v1 Pod',
    namespace,
    name,
    {
      spec: { nodeName, containers: [{ name: 'main', image: 'main', ports }] },
      status: {
        phase: 'Running',
        podIP: ip,
        podIPs: [{ ip }],
        conditions: [{ type: 'Ready', status: isReady ? 'True' : 'False' }],
      },
    },
    { labels: { app: name.replace(/-.*/, '') } },
  )
}

/** A NetworkPolicy `NAMESPACE/NAME` for the Pods of one application, or for all. */
export function policy(key: string, app: string, spec: object = {}): KubeObject {
  const [namespace, name = ''] = key.split('/')
  return object('networking.k8s.io/v1 NetworkPolicy', namespace, name, {
    spec: { podSelector: app ? { matchLabels: { app } } : {}, ...spec },
  })
}

function application(random: Seeded, namespace: string, name: string, number: number): readonly KubeObject[] {
  const pods = Array.from({ length: random.pick([0, 1, 1, 1, 2, 2, 2, 2, 2, 2]) }, (_, at) =>
    pod(
      namespace,
      `${name}-${at}`,
      `10.244.2.${number * 2 + at + 1}`,
      random.pick(['node-1', 'node-2']),
      random.pick([8080, 8081]),
      random.chance(0.85),
    ),
  )
  const type = random.pick(['ClusterIP', 'ClusterIP', 'NodePort', 'LoadBalancer', 'LoadBalancer'])
  const [isBalanced, hasNodePorts] = [type === 'LoadBalancer', type !== 'ClusterIP']
  const ports = [
    { name: 'http', port: 80, targetPort: random.pick(['web', 'web', 'web', 'web', 9000, 'absent']) },
    { name: 'other', port: 81, targetPort: random.pick(['extra', 9000]) },
  ].map((port, at) => (hasNodePorts ? { ...port, nodePort: 31_000 + number * 2 + at } : port))
  const external = {
    type,
    externalTrafficPolicy: random.pick(['Cluster', 'Local']),
    ...(isBalanced &&
      random.chance(0.3) && { loadBalancerSourceRanges: [random.pick(['192.0.2.0/24', '198.51.100.0/24'])] }),
  }
  const spec = {
    selector: { app: name },
    clusterIP: `10.96.7.${number + 1}`,
    ...(random.chance(0.3) && { trafficDistribution: 'PreferSameNode' }),
    ports,
    internalTrafficPolicy: random.pick(['Cluster', 'Cluster', 'Local']),
    ...(hasNodePorts && external),
    ...(random.chance(0.3) && { externalIPs: [`203.0.113.${number + 120}`] }),
  }
  const status = { loadBalancer: { ingress: [{ ip: balancerOf(number) }] } }
  return [...pods, object('v1 Service', namespace, name, { spec, ...(isBalanced && { status }) })]
}

const balancerOf = (number: number): string => `203.0.113.${number + 20}`

function backendOf(random: Seeded, among = [...names, ...names, 'gone']): object {
  const port = random.pick([
    { number: 80 },
    { number: 80 },
    { name: 'http' },
    { number: 81 },
    { name: 'other' },
    { number: 82 },
  ])
  return { service: { name: random.pick(among), port } }
}

function pathOf(random: Seeded): { path: string; pathType: string; backend: object } {
  return {
    path: random.pick(paths),
    pathType: random.pick(['Prefix', 'Prefix', 'Exact', 'ImplementationSpecific']),
    backend: backendOf(random),
  }
}

/** Broken values that deny a path or a host, reject the Ingress or are ignored, and allow lists that work. */
function annotationsOf(random: Seeded, namespace: string): object {
  const [name, value] = random.pick([
    ['proxy-ssl-secret', `${namespace}/absent`],
    ['auth-tls-secret', `${namespace}/absent`],
    ['custom-headers', `${namespace}/service-headers`],
    ['auth-url', 'nowhere'],
    ['allowlist-source-range', '192.0.2.0/24,support'],
    ['allowlist-source-range', '198.51.100.0/24'],
    ['allowlist-source-range', '0.0.0.0/0'],
    ['permanent-redirect', 'https://asterisk.test/a b;'],
    ['configuration-snippet', 'return 418;'],
    ['proxy-read-timeout', 'fast'],
  ])
  return { [nginx + name]: value }
}

function ingresses(random: Seeded, namespace: string): readonly KubeObject[] {
  return [0, 1, 2].flatMap((at) => {
    const host = `${random.pick(['www', 'www', 'app', '*'])}.${namespace}${random.chance(0.1) ? '.routes' : ''}.test`
    const written = Array.from({ length: random.integer(1, 3) }, () => pathOf(random))
    const own = [...new Map(written.map((one) => [`${one.path} ${one.pathType}`, one])).values()]
    const ingress = (name: string, http: object, annotations: object, more: object = {}): KubeObject =>
      object(
        'networking.k8s.io/v1 Ingress',
        namespace,
        name,
        { spec: { ingressClassName: 'nginx', rules: [{ host, http }], ...more } },
        { annotations },
      )
    const canary = {
      [`${nginx}canary`]: 'true',
      [`${nginx}canary-weight`]: random.pick(['0', '30', '50', '100']),
      ...(random.chance(0.5) && { [`${nginx}canary-by-header`]: 'x-canary' }),
    }
    return [
      ingress(
        `main-${at}`,
        { paths: own },
        random.chance(0.3) ? annotationsOf(random, namespace) : {},
        random.chance(0.2) ? { defaultBackend: backendOf(random) } : {},
      ),
      ...(random.chance(0.4)
        ? [ingress(`next-${at}`, { paths: [{ ...own[0], backend: backendOf(random, names) }] }, canary)]
        : []),
    ]
  })
}

function routes(random: Seeded, namespace: string): readonly KubeObject[] {
  const rule = (): object => ({
    matches: [
      {
        path: { type: random.pick(['PathPrefix', 'PathPrefix', 'Exact']), value: random.pick(paths) },
        ...(random.chance(0.25) && { headers: [{ name: 'x-canary', value: 'always' }] }),
      },
    ],
    backendRefs: Array.from({ length: random.integer(1, 2) }, () => ({
      name: random.pick([...names, ...names, 'gone']),
      port: random.pick([80, 80, 81]),
      weight: random.pick([0, 1, 1, 1, 2]),
    })),
  })
  return [0, 1].map((at) => {
    const hostnames = [`${random.pick(['www', 'app', '*'])}.${namespace}.routes.test`]
    const spec = {
      parentRefs: [{ name: 'edge', namespace: 'tea' }],
      hostnames,
      rules: Array.from({ length: random.integer(1, 3) }, rule),
    }
    return object('gateway.networking.k8s.io/v1 HTTPRoute', namespace, `route-${at}`, { spec })
  })
}

/** A request to a host, or a connection to a Service from the client Pod or from outside. */
export function seededAttempt(random: Seeded, objects: readonly KubeObject[]): Attempt {
  const namespace = random.pick(namespaces)
  const from = demoNetwork.externalClientAddresses[0].replace(/\/.*/, '')
  const direct = (client: Attempt['client'], host: string, port: number): Attempt => ({
    question: { from: client === 'client' ? 'pod/tea/toolbox' : from, to: `http://${host}:${port}/` },
    client,
    host,
    port,
    path: '/',
    headers: {},
  })
  if (random.chance(0.2)) {
    const suffix = random.pick(['', `.${namespace}`, `.${namespace}.svc`, `.${namespace}.svc.cluster.local`])
    return direct('client', random.pick([...names, 'gone']) + suffix, random.pick([80, 80, 81, 8080]))
  }
  const services = objects.filter(({ kind }) => kind === 'Service')
  const balanced = services.flatMap((service, number) => ('status' in service ? number : []))
  if (balanced.length > 0 && random.chance(0.15)) {
    const [number, at] = [random.pick(balanced), random.integer(0, 1)]
    // The demo's load balancer has no health checks, and always chooses its one node.
    const { externalTrafficPolicy, trafficDistribution } = (services[number] as Service).spec ?? {}
    const dependsOnNode = externalTrafficPolicy === 'Local' || trafficDistribution !== undefined
    return random.chance(0.7) && !dependsOnNode
      ? direct('outside', balancerOf(number), 80 + at)
      : direct('outside', demoNetwork.apiAddress, 31_000 + number * 2 + at)
  }
  const host = `${random.pick(['www', 'www', 'app', 'other', 'a.b'])}.${namespace}${random.pick(['', '', '.routes'])}.test`
  const path = random.pick(asked)
  const headers = random.chance(0.3) ? { 'x-canary': random.pick(['always', 'never']) } : {}
  const lines = Object.entries(headers).map((header) => header.join(': '))
  const question = random.chance(0.5)
    ? { from, to: `http://${host}${path}`, headers: lines }
    : { from, to: `http://${demoNetwork.ingressLoadBalancerIp}${path}`, headers: [...lines, `Host: ${host}`] }
  return {
    question,
    client: 'outside',
    host: demoNetwork.ingressLoadBalancerIp,
    port: 80,
    path,
    headers: { ...headers, host },
  }
}
