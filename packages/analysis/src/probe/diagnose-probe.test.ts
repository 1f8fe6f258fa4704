import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { httpResponseOutput, pod, probeFakeCluster } from '../fixtures/fake-probe-cluster.ts'
import { deployment, gateway, ingress, object, policy, route, routeRuleTo, service } from '../fixtures/objects.ts'
import { outcomeOf } from '../fixtures/outcome.ts'
import { printProbeDiagnosis } from './diagnose-probe.ts'

const refused = 'bash: connect: Connection refused'
const dropped = 'timed out'
const closed = 'Connected\nexit 0'
const noShell = 'exec: "sh": executable file not found in $PATH'
const forwardRefused = 'an error occurred forwarding 1 -> 8080: dial tcp4 127.0.0.1:8080: connect: connection refused'
/** The same output for every connection of the client. */
const all = (output) => ({ 'client (tcp|http)': output })
const redirect = (location) => httpResponseOutput(302, `Location: ${location}`)
const cilium = object('cilium.io/v2 CiliumNetworkPolicy', 'strict', {
  endpointSelector: { matchLabels: { app: 'api' } },
  ingress: [{}],
})
const kubeDns = service('kube-system/kube-dns', { clusterIP: '10.96.0.10' })
const meshed = pod('client', '10.244.0.9', { containers: [{ name: 'istio-proxy' }, { name: 'main' }] })
const outside = (annotations = {}, more = {}) => ({
  from: '',
  to: 'http://shop.test/cups',
  objects: [
    object('networking.k8s.io/v1 IngressClass', 'nginx', { controller: 'k8s.io/ingress-nginx' }),
    {
      ...ingress('shop', ['/ Prefix api'], annotations),
      status: { loadBalancer: { ingress: [{ ip: '203.0.113.1' }] } },
    },
  ],
  ...more,
  outputs: { ...more.outputs, 'here resolve': more.outputs?.['here resolve'] ?? '203.0.113.1 STREAM' },
})
const behindController = (outputs, errors) => ({
  to: 'https://10.96.0.5',
  headers: ['Host: shop.test'],
  objects: [
    ...outside().objects,
    pod('edge', '10.244.2.1', { containers: [{ name: 'main', args: ['/nginx-ingress-controller'] }] }),
    service('edge', { clusterIP: '10.96.0.5', ports: [{ port: 443, targetPort: 8443 }] }),
  ],
  outputs,
  errors,
})
const rewriting = {
  ...routeRuleTo('api', { path: { type: 'PathPrefix', value: '/shop' } }),
  filters: [{ type: 'URLRewrite', urlRewrite: { path: { type: 'ReplacePrefixMatch', replacePrefixMatch: '/v2' } } }],
}
const fake = `curl: (60) self-signed\n* subject: Fake Certificate\n${httpResponseOutput(200)}`
const secure = (...objects) => ({
  from: '',
  to: 'https://shop.test/',
  objects: [
    ...outside().objects,
    ingress('shop', ['/ Prefix api'], {}, { tls: [{ hosts: ['shop.test'], secretName: 'tls' }] }),
    ...objects,
  ],
  outputs: { 'here https': fake },
})
const bigHeaders = {
  'here http': httpResponseOutput(502),
  forward: httpResponseOutput(200, `Set-Cookie: ${'x'.repeat(6000)}`),
}
const silent = 'Connected\ntimed out'
const slow = { ' http ': silent, ' https ': 'Connected\nwrong version number' }
const annotation = (name) => `fails Ingress shop metadata.annotations["nginx.ingress.kubernetes.io/${name}"]`
const unready = (readinessProbe, forward) => {
  const containers = [{ name: 'main', readinessProbe, resources: { limits: { cpu: '100m' } } }]
  const one = pod('api-1', '10.244.1.1', { containers }, false)
  const containerStatuses = [{ name: 'main', ready: false, state: { running: {} } }]
  return {
    objects: [{ ...one, status: { ...one.status, containerStatuses } }],
    outputs: { ...all(refused), 'forward.* /ready': forward },
  }
}
const httpGet = { path: '/ready', port: 8080 }
const targetPort = 'fails Service api spec.ports[0].targetPort'

it.each([
  ['a healthy path', {}, 'reaches api', 'a request for http://api/ gets 200'],
  ['a port of another protocol', { to: 'svc/api:80' }, 'reaches api', 'a connection to 10.96.0.80:80 connects'],
  ['a wrong targetPort', { outputs: all(refused), sockets: ['tcp 00000000:0BB8'] }, targetPort, 'only on 3000'],
  ['no socket at all', { outputs: all(refused), sockets: [] }, 'fails Pod api-1', 'or on any other'],
  [
    'a UDP socket',
    { outputs: all(refused), sockets: ['udp 00000000:1F90'] },
    'fails Service api spec.ports[0].protocol',
    'on UDP port',
  ],
  [
    'loopback',
    { outputs: all(refused), sockets: ['tcp 0100007F:1F90'] },
    'fails Pod api-1',
    'listens on 127.0.0.1:8080 only',
  ],
  ['IPv6 only', { outputs: all(refused), sockets: [`tcp6 ${'0'.repeat(32)}:1F90`] }, 'fails Pod api-1', 'refuses IPv4'],
  ['a dual-stack socket', { to: 'api:80', sockets: [`tcp6 ${'0'.repeat(32)}:1F90`] }, 'reaches api', 'connects'],
  [
    'loopback in a distroless Pod',
    { outputs: all(refused), errors: { 'exec pod/api': noShell } },
    'fails Pod api-1',
    'on loopback only',
  ],
  [
    'a wrong port of a distroless Pod',
    { outputs: all(refused), errors: { 'exec pod/api': noShell, forward: forwardRefused } },
    targetPort,
    'does not listen',
  ],
  [
    'a port that only a port-forward has tried',
    { errors: { exec: noShell, forward: forwardRefused } },
    'unknown Service api spec.ports[0].targetPort',
    'does not listen',
  ],
  ['plain HTTP to TLS', { outputs: { ' http ': closed } }, 'fails Pod api-1', 'speaks TLS'],
  [
    'plain HTTP to nginx with TLS',
    { outputs: all(httpResponseOutput(400, '\nThe plain HTTP request was sent to HTTPS port')) },
    'fails Pod api-1',
    'speaks TLS',
  ],
  [
    'TLS to plain HTTP',
    { to: 'https://api:80', outputs: { ' https ': closed } },
    'fails Pod api-1',
    'does not speak TLS',
  ],
  ['gRPC', { outputs: { ...all(closed), forward: 'Connected\nHTTP/2 frame' } }, 'fails Pod api-1', 'only HTTP/2'],
  [
    'a backend that fails now and then',
    { outputs: { '10.244.1.1': httpResponseOutput(500) } },
    'partly Pod api-1',
    'one connection worked, but',
  ],
  [
    'a sidecar on loopback',
    {
      to: 'http://localhost:8080',
      sockets: ['tcp 0100007F:1F90'],
      outputs: { resolve: '127.0.0.1 STREAM', '10.244': refused },
    },
    'reaches client',
    'gets 200',
  ],
  [
    'localhost in place of a Service',
    { to: 'localhost:5432', outputs: { resolve: '127.0.0.1 STREAM', tcp: refused } },
    'fails Pod client',
    'use the name of its Service',
  ],
  [
    "a headless Service's port",
    { objects: [service('api', { clusterIP: 'None' })], outputs: { ...all(refused), resolve: '10.244.1.1 STREAM' } },
    targetPort,
    'does not map ports: connect to port 8080',
  ],
  [
    'a controller that fails for a client without TLS tools',
    behindController({ 'client https': 'no tool\nConnected', 'forward https': httpResponseOutput(502) }),
    'fails Ingress shop',
    'answers 502',
  ],
  [
    'a controller that does not listen',
    behindController({ 'client https': refused }, { 'forward.*pod/edge': forwardRefused }),
    'fails Service edge',
    'refuses connections to its port 8443',
  ],
  ['a database', { outputs: { ' https? ': closed } }, 'fails Pod api-1', 'without an HTTP response'],
  [
    'a missing path',
    { to: 'http://api/cups', outputs: { '/cups': httpResponseOutput(404) } },
    'fails Pod api-1',
    '404 for /cups',
  ],
  ['a wrong Host', { outputs: all(httpResponseOutput(404)) }, 'fails Pod api-1', 'but 200 with Host localhost'],
  ['credentials', { outputs: all(httpResponseOutput(401)) }, 'unknown Pod api-1', 'credentials decide'],
  [
    'one bad replica that the request misses',
    { replicas: 3, outputs: { '10.244.1.2': httpResponseOutput(500) } },
    'partly Pod api-2',
    'for 1 of 3 endpoints',
  ],
  [
    'one bad replica that the request meets',
    {
      replicas: 3,
      outputs: { '10.244.1.2|http api ': refused },
      errors: { 'exec pod/api-2': noShell, forward: forwardRefused },
    },
    'partly Service api spec.ports[0].targetPort',
    'for 1 of 3',
  ],
  [
    'a firewall',
    { outputs: all(dropped) },
    'fails Pod api-1',
    'answers, but packets from Pod default/client to 10.244.1.1:8080 are dropped; no object',
  ],
  [
    'a Cilium policy that drops',
    { objects: [cilium], outputs: all(dropped) },
    'fails CiliumNetworkPolicy strict',
    'are dropped',
  ],
  ['a Cilium policy that allows', { objects: [cilium] }, 'reaches api', 'gets 200'],
  [
    'a Cilium policy and one bad replica',
    { objects: [cilium], replicas: 2, outputs: { '10.244.1.2': httpResponseOutput(500) } },
    'partly Pod api-2',
    '500',
  ],
  [
    'a NetworkPolicy that is enforced',
    { objects: [policy('deny', 'api')], outputs: all(dropped) },
    'fails NetworkPolicy deny spec.ingress',
    'NetworkPolicy denies',
  ],
  [
    'a NetworkPolicy that is not enforced',
    { objects: [policy('deny', 'api')] },
    'reaches',
    'may not enforce NetworkPolicy',
  ],
  [
    'a dead kube-proxy',
    {
      objects: [pod('kube-proxy-x', '10.0.0.1', {}, false)],
      outputs: { 'http api |10.96.0.80': dropped, resolve: dropped },
    },
    'fails Pod kube-proxy-x',
    'does not forward',
  ],
  [
    'a Pod that cannot reach itself through its Service',
    { from: 'pod/api-1', outputs: { 'http api |10.96.0.80': dropped } },
    'fails Node one',
    'only with hairpin NAT',
  ],
  [
    'a DNS server that does not answer',
    { outputs: { 'http api |resolve': dropped } },
    'fails Service kube-system/kube-dns',
    'gets no answer',
  ],
  [
    'another nameserver',
    { objects: [kubeDns], outputs: { 'http api ': 'bad address', resolve: 'nameserver 192.0.2.1\nexit 2' } },
    'fails Pod client spec.dnsPolicy',
    'nameserver 192.0.2.1',
  ],
  [
    'a name that leads elsewhere',
    { outputs: { resolve: '192.0.2.7 STREAM' } },
    'unknown Pod client',
    'not to 10.96.0.80',
  ],
  ['a proxy', { outputs: { resolve: 'proxy except ,localhost' } }, 'unknown Pod client', 'NO_PROXY lacks api'],
  ['a proxy with an exception', { outputs: { resolve: 'proxy except ,api' } }, 'reaches api', 'gets 200'],
  [
    'a redirect to a missing path',
    { outputs: { ' /$': redirect('/new'), '/new': httpResponseOutput(404) } },
    'fails Service api',
    '404 for /new',
  ],
  ['a redirect loop', { outputs: all(redirect('/')) }, 'fails', 'never end'],
  ["a redirect to the Pod's port", { outputs: all(redirect('http://api:8080/')) }, 'unknown', 'another port'],
  [
    'an unknown CA',
    { to: 'https://api:80', outputs: all(`verify error:num=18:self-signed\n${httpResponseOutput(200)}`) },
    'unknown',
    'self-signed',
  ],
  [
    'an expired certificate',
    { to: 'https://api:80', outputs: all(`verify error:num=10:has expired\n${httpResponseOutput(200)}`) },
    'fails',
    'expired',
  ],
  [
    '--insecure',
    {
      to: 'https://api:80',
      isInsecure: true,
      outputs: all(`verify error:num=10:has expired\n${httpResponseOutput(200)}`),
    },
    'reaches api',
    'gets 200',
  ],
  [
    'a sidecar that accepts for a closed port',
    { objects: [meshed], to: 'api:80', sockets: ['tcp 00000000:0BB8'] },
    targetPort,
    'only on 3000',
  ],
  ['a sidecar that accepts', { objects: [meshed], to: 'api:80' }, 'unknown', 'predicted only'],
  [
    'a Pod that is not ready',
    { objects: [pod('api-1', '10.244.1.1', {}, false)], outputs: all(refused), sockets: ['tcp 0100007F:1F90'] },
    'fails Pod api-1 status',
    'also: Pod default/api-1: Pod default/api-1 listens on 127.0.0.1:8080 only',
  ],
  [
    'UDP to a TCP socket',
    {
      to: 'api:80/udp',
      objects: [service('api', { clusterIP: '10.96.0.80', ports: [{ port: 80, targetPort: 8080, protocol: 'UDP' }] })],
    },
    'fails Service api spec.ports[0].protocol',
    'on TCP port',
  ],
  [
    'a client without Pods',
    { from: 'deploy/idle', objects: [deployment('idle', { spec: { replicas: 0 } })] },
    'unknown',
    'nothing can be run on the client',
  ],
  [
    'a Host header in place of a server name',
    behindController({ 'client https.* as 10.96.0.5': fake }),
    'fails',
    'https://shop.test/ --resolve shop.test:443:10.96.0.5',
  ],
  [
    'a handshake that is rejected without a server name',
    behindController({ 'client https.* as 10.96.0.5': 'Connected\nalert unrecognized name' }),
    'fails',
    'so the client sends none',
  ],
  [
    'a server name through --resolve',
    { ...behindController({ ' as ': fake }), to: 'https://shop.test', headers: [], resolve: 'shop.test:443:10.96.0.5' },
    'reaches api',
    'to 10.96.0.5:443 gets 200',
  ],
  [
    'a TLS Secret in another namespace',
    secure(object('v1 Secret', 'other/tls')),
    'fails Ingress shop spec.tls[0].secretName',
    'default certificate; Secret default/tls does not exist; namespace other has one',
  ],
  [
    'a TLS Secret that the user may not list',
    { ...secure(), partial: { Secret: [] } },
    'fails Ingress shop spec.tls',
    'no permission to list the Secrets',
  ],
  ['response headers above the buffer', outside({}, { outputs: bigHeaders }), annotation('proxy-buffer-size'), 'to 8k'],
  [
    'response headers within the buffer',
    outside({ 'proxy-buffer-size': '8k' }, { outputs: bigHeaders }),
    'fails Ingress shop',
    'beyond what was seen',
  ],
  [
    'a backend that is slower than the probe',
    outside({ 'proxy-read-timeout': '120' }, { outputs: slow }),
    'unknown Pod api-1',
    'within 6 s; the controller waits 120 s',
  ],
  [
    'a backend that never answers in time',
    outside({ 'proxy-read-timeout': '2' }, { outputs: { 'here http': httpResponseOutput(504), ...slow } }),
    'fails Pod api-1',
    'waits 2 s',
  ],
  [
    'a backend that is slower than its controller',
    outside({ 'proxy-read-timeout': '2' }, { outputs: { 'here http': httpResponseOutput(504) } }),
    annotation('proxy-read-timeout'),
    'is 2 s, and the backend answers 200',
  ],
  [
    'a controller that still retries such a backend',
    outside({ 'proxy-read-timeout': '2' }, { outputs: { 'here http': silent } }),
    annotation('proxy-read-timeout'),
    'does not answer in time',
  ],
  [
    'a short timeout in front of a loopback address',
    outside(
      { 'proxy-read-timeout': '2' },
      {
        outputs: { 'here http': httpResponseOutput(504), forward: httpResponseOutput(200) },
        sockets: ['tcp 0100007F:1F90'],
      },
    ),
    'fails Pod api-1',
    'listens on 127.0.0.1:8080 only',
  ],
  ['a controller that hangs', outside({}, { outputs: { 'here http': silent } }), 'fails Ingress shop', 'although the'],
  ['a readiness probe without an answer', unready({ httpGet }, silent), 'fails Pod api-1 status', 'limited to 100m'],
  [
    'a readiness probe for a missing path',
    unready({ httpGet }, httpResponseOutput(404)),
    'fails Pod api-1 status',
    'gets 404',
  ],
  [
    'a readiness probe for a closed port',
    unready({ tcpSocket: { port: 81 } }),
    'fails Pod api-1 status',
    'port 81, which its readiness probe uses',
  ],
  ['a healthy Ingress', outside(), 'reaches api', 'gets 200'],
  [
    'an Ingress to TLS',
    outside({}, { outputs: { 'here http': httpResponseOutput(502), 'forward http ': closed } }),
    'fails Ingress shop',
    'annotation backend-protocol',
  ],
  [
    'an Ingress that expects TLS',
    outside(
      { 'backend-protocol': 'HTTPS' },
      { outputs: { 'here http': httpResponseOutput(502), 'forward https': closed } },
    ),
    'fails Ingress shop',
    'does not speak TLS',
  ],
  [
    'a rewrite',
    outside({ 'rewrite-target': '/v2' }, { outputs: { 'here http|/v2': httpResponseOutput(404) } }),
    'fails Ingress shop',
    '404 for /v2, to which Ingress default/shop rewrites /cups',
  ],
  [
    'a controller that answers by itself',
    outside({}, { outputs: { 'here http': httpResponseOutput(404) } }),
    'fails Ingress shop',
    'although the backend answers 200',
  ],
  [
    'a host without a record',
    outside({}, { outputs: { 'here resolve': 'exit 2', 'here http': 'ENOTFOUND' } }),
    'fails',
    'add a DNS record for 203.0.113.1',
  ],
  [
    'a stale record',
    outside({}, { outputs: { 'here resolve': '192.0.2.1 STREAM', 'here http': dropped } }),
    'fails',
    'has 203.0.113.1',
  ],
  [
    'a login in front of a closed port',
    outside({}, { outputs: { 'here http': redirect('https://login.test/') }, sockets: [] }),
    'fails Pod api-1',
    'or on any other',
  ],
  [
    'another server that answers for a closed port',
    outside({}, { outputs: { 'here resolve': '192.0.2.1 STREAM' }, sockets: [] }),
    'fails Pod api-1',
    'or on any other',
  ],
  [
    'a backend that answers only its controller',
    outside({}, { outputs: { forward: httpResponseOutput(403) } }),
    'reaches api',
    'although when asked directly',
  ],
  ['a closed load balancer', outside({}, { outputs: { 'here http': dropped } }), 'fails', 'beyond what was seen'],
  [
    "a route's rewrite",
    {
      from: '',
      to: 'http://shop.test/shop/cups?a',
      objects: [
        object('gateway.networking.k8s.io/v1 GatewayClass', 'other', { controllerName: 'example.org/other' }),
        gateway('edge'),
        route('shop', [rewriting]),
      ],
      outputs: { 'here http|/v2': httpResponseOutput(404) },
    },
    'fails HTTPRoute shop',
    '404 for /v2/cups?a',
  ],
])('%s', async (_, world, outcome, text) => {
  const { probed } = await probeFakeCluster(world)
  expect(printProbeDiagnosis(probed)).toContain(text)
  expect(outcomeOf(probed)).toBe(outcome)
})

it('marks each hop as observed or predicted', async () => {
  const { probed } = await probeFakeCluster({ errors: { 'exec pod/client': noShell } })
  expect(probed.hops.map(({ stage, basis }) => `${stage} ${basis}`)).toEqual([
    'dns predicted',
    'service predicted',
    'egress predicted',
    'ingress predicted',
    'backend observed',
    'client predicted',
  ])
  expect(probed.probe).toMatchObject({ predicted: 'reaches', basis: 'predicted', connections: [] })
})

it.each([
  { name: 'one replica', world: {}, seed: 1 },
  { name: 'two replicas', world: { replicas: 2 }, seed: 2 },
  { name: 'Cilium', world: { objects: [cilium] }, seed: 3 },
  { name: 'a NetworkPolicy', world: { objects: [policy('deny', 'api')] }, seed: 4 },
  { name: 'a service mesh', world: { objects: [meshed] }, seed: 5 },
  { name: 'an external client', world: outside(), seed: 6 },
])('never says reaches for a connection that was seen to fail, with $name', async ({ world, seed }) => {
  const failure = fc.constantFrom(
    refused,
    dropped,
    closed,
    'bad address',
    httpResponseOutput(404),
    httpResponseOutput(401),
    httpResponseOutput(503),
  )
  const any = fc.oneof(failure, fc.constantFrom(httpResponseOutput(200), redirect('/'), '', 'no tool'))
  const errors = fc.constantFrom(
    {},
    { 'exec pod/api': noShell },
    { forward: forwardRefused },
    { 'exec pod/api|forward': 'deadline' },
  )
  const lookups = fc.constantFrom('', 'exit 2', dropped, '10.96.0.80 STREAM', 'proxy except ,')
  await fc.assert(
    fc.property(failure, lookups, fc.tuple(any, any, any, any), errors, async (seen, resolve, [a, b, c, d], errors) => {
      const outputs = {
        ' http (api|shop.test) ': seen,
        resolve,
        '10.244.1.1': a,
        '10.244.1.2': b,
        ' tcp ': c,
        forward: d,
      }
      expect((await probeFakeCluster({ ...world, outputs, errors })).probed.verdict).not.toBe('reaches')
    }),
    { seed, numRuns: process.env.KUBEWIRE_THOROUGH ? 170 : 5 },
  )
})
