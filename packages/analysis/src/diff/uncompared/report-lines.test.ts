import { describe, expect, it } from 'vitest'
import { configMap, deployment, gateway, ingress, object, policy, route, service } from '../../fixtures/objects.ts'
import { toInput } from '../../input/to-input.ts'
import { findUncomparedChanges } from './report-lines.ts'

const inputOf = (objects, more = {}) => ({ ...toInput([objects].flat()), ...more })
const namesIn = (lines) => lines.map((line) => line.replace(/^[^:]+: /, '').replaceAll('default/', ''))
const differing = (of) => namesIn(differences([inputOf(of('1')), inputOf(of('2'))]))

const custom = (type, spec, metadata, rest) => object(type, 'x', spec, metadata, rest)
const annotated = (one, annotations) => ({ ...one, metadata: { ...one.metadata, annotations } })
const traefik = custom('traefik.io/v1alpha1 IngressRoute', {})
const site = ingress('x', ['/ Prefix web'])
const namespace = (labels, annotations) => object('v1 Namespace', 'shop', undefined, { labels, annotations })
const cilium = object('cilium.io/v2 CiliumNetworkPolicy', 'p', {
  endpointSelector: { matchLabels: { 'x.test/world': 'yes' } },
})
const byTeam = policy('far/p', '', { ingress: [{ from: [{ namespaceSelector: { matchLabels: { team: 'a' } } }] }] })
const pod = (name, labels, args) => object('v1 Pod', name, { containers: [{ name: 'a', args }] }, { labels })

it.each([
  ["an operator's resource", (n) => custom('postgresql.cnpg.io/v1 Cluster', { n }), 'Cluster x'],
  ['the first of two definitions', (n) => [custom('x.test/v1 A', { n }), custom('x.test/v1 A', {})], 'A x'],
  ['an IngressClass', (n) => custom('networking.k8s.io/v1 IngressClass', { controller: n }), 'IngressClass x'],
  ["an annotation of a vendor's route", (n) => annotated(traefik, { 'x.test/a': n }), 'IngressRoute x'],
  ["the class of a vendor's route", (n) => annotated(traefik, { 'kubernetes.io/ingress.class': n }), 'IngressRoute x'],
  [
    "the DNS target of a vendor's route",
    (n) => annotated(traefik, { 'external-dns.alpha.kubernetes.io/target': n }),
    'IngressRoute x',
  ],
  ["a proxy's arguments", (n) => deployment('traefik', { container: { args: [n] } }), 'Deployment traefik'],
  [
    "a proxy's environment",
    (n) => deployment('oauth-proxy', { container: { env: [{ name: n }] } }),
    'Deployment oauth-proxy',
  ],
  ["a proxy's command", (n) => deployment('oauth2-proxy', { container: { command: [n] } }), 'Deployment oauth2-proxy'],
  ...[
    'server {',
    'location = /admin {',
    'allow 10.0.0.0/8;',
    'ProxyPass / http://a',
    'reverse_proxy a:80',
    'http-request deny',
    'filter_chains:',
    'skip_auth_routes = []',
  ].map((line) => [
    `a ConfigMap with ${line}`,
    (n) => configMap('dashboard', { a: `# ${n}\n  ${line}\n` }),
    'ConfigMap dashboard',
  ]),
  ...['containers', 'initContainers'].flatMap((list) =>
    [{ name: 'oauth2-proxy' }, { name: 'a', image: 'quay.io/brancz/kube-rbac-proxy' }].map((sidecar) => [
      `the sidecar ${JSON.stringify(sidecar)} in ${list}`,
      (n) => deployment('x', { pod: { [list]: [{ ...sidecar, args: [n] }] } }),
      'Deployment x',
    ]),
  ),
  [
    "a tunnel's ConfigMap, whatever its hash",
    (n) => configMap(`cloudflared-${n * 2}2bcdfghkm`, { n }),
    'ConfigMap cloudflared',
  ],
  [
    'a ConfigMap whose name only looks hashed',
    (n) => configMap('envoy-22bcdfghkm-a', { n }),
    'ConfigMap envoy-22bcdfghkm-a',
  ],
  [
    'an annotation of a Service',
    (n) => annotated(service('x'), { 'tailscale.com/expose': n }),
    'Service x',
    ' [tailscale.com/expose]',
  ],
  [
    'an Ingress annotation on a Service',
    (n) => annotated(service('x'), { 'traefik.ingress.kubernetes.io/a': n }),
    'Service x',
    ' [traefik.ingress.kubernetes.io/a]',
  ],
  [
    'an annotation of a load balancer',
    (n) => annotated(service('x', { type: 'LoadBalancer' }), { 'x.test/a': n }),
    'Service x',
    ' [x.test/a]',
  ],
  [
    'an annotation of an ALB',
    (n) => annotated(site, { 'alb.ingress.kubernetes.io/group.name': n }),
    'Ingress x',
    ' [alb.ingress.kubernetes.io/group.name]',
  ],
  ['an annotation of a Gateway', (n) => annotated(gateway('x'), { 'x.test/a': n }), 'Gateway x', ' [x.test/a]'],
  ['an annotation of a route', (n) => annotated(route('x', []), { 'x.test/a': n }), 'HTTPRoute x', ' [x.test/a]'],
  [
    'an unknown Gateway API annotation',
    (n) => annotated(route('x', []), { 'gateway.networking.k8s.io/generator-mode': n }),
    'HTTPRoute x',
    ' [gateway.networking.k8s.io/generator-mode]',
  ],
  [
    "another product's annotation of an Ingress",
    (n) => annotated(site, { 'my.nginx.ingress.test/a': n }),
    'Ingress x',
    ' [my.nginx.ingress.test/a]',
  ],
  [
    'the DNS name of a load balancer',
    (n) => annotated(service('x', { type: 'LoadBalancer' }), { 'external-dns.alpha.kubernetes.io/hostname': n }),
    'Service x',
    ' [external-dns.alpha.kubernetes.io/hostname]',
  ],
  ['mesh injection by a label', (n) => namespace({ 'istio-injection': n }), 'Namespace shop istio-injection'],
  [
    'mesh injection by an annotation',
    (n) => namespace({}, { 'linkerd.io/inject': n }),
    'Namespace shop linkerd.io/inject',
  ],
  [
    'a label that a Cilium policy selects',
    (n) => [cilium, deployment('x', { labels: { 'x.test/world': n } })],
    'Deployment x x.test/world',
  ],
  ['a label of a Namespace that a policy selects', (n) => [byTeam, namespace({ team: n })], 'Namespace shop team'],
])('names %s if it has changed, and only then', (_, of, name, paths = '') => {
  expect(differing(of)).toEqual([expect.stringContaining(`1 (${name} (changed)${paths}`)])
  expect(differing(() => of('1'))).toEqual([])
})

it.each([
  ['a ServiceMonitor', (n) => custom('monitoring.coreos.com/v1 ServiceMonitor', { n })],
  ["Google's PodMonitoring", (n) => custom('monitoring.googleapis.com/v1 PodMonitoring', { n })],
  ['a Certificate', (n) => custom('cert-manager.io/v1 Certificate', { n })],
  ["a tool's configuration", (n) => ({ apiVersion: 'tool.test/v1', kind: 'Config', n })],
  ['a Role', (n) => object('rbac.authorization.k8s.io/v1 Role', 'traefik', { n })],
  ['an autoscaler', (n) => custom('autoscaling/v2 HorizontalPodAutoscaler', { n })],
  ['a status', (n) => custom('x.test/v1 A', {}, { resourceVersion: n }, { status: { n } })],
  ['an API version', (n) => custom(`x.test/v${n} A`, {})],
  ['the order of two definitions', (n) => [n, 3 - n].map((one) => custom('x.test/v1 A', { n: Number(one) }))],
  ["a proxy's image", (n) => deployment('traefik', { container: { image: n } })],
  ["a proxy's Service", (n) => service('traefik', { ports: [{ port: Number(n) }] })],
  ['the Pods of a workload', (n) => pod(`traefik-${n}`, { 'istio.io/rev': 'a' }, [n])],
  [
    "an application's arguments and ConfigMap",
    (n) => [deployment('x', { container: { args: [n] } }), configMap('x', { n })],
  ],
  [
    'ConfigMaps that are modelled',
    (n) => ['ingress-nginx-controller', 'ingress-ts'].map((name) => configMap(name, { n })),
  ],
  ['prose about a server', (n) => configMap('x', { a: `allow ${n} users; the location of the server {a}` })],
  ['a dashboard', (n) => configMap('cilium-dashboard', { n })],
  ['bookkeeping', (n) => [traefik, service('x')].map((one) => annotated(one, { 'meta.helm.sh/release-name': n }))],
  [
    "ingress2gateway's generator annotation",
    (n) => [gateway('x'), route('x', [])].map((one) => annotated(one, { 'gateway.networking.k8s.io/generator': n })),
  ],
  [
    'annotations that are simulated, or known to be harmless',
    (n) => [
      ingress('x', [], { 'limit-rps': n }),
      annotated(service('x', { type: 'LoadBalancer' }), { 'x.test/idle-timeout': n }),
    ],
  ],
  [
    'annotations of what carries no traffic',
    (n) =>
      [deployment('x'), custom('v1 ServiceAccount'), namespace({})].map((one) => annotated(one, { 'x.test/a': n })),
  ],
  [
    'a label that nothing selects',
    (n) => [cilium, byTeam, namespace({ owner: n }), deployment('x', { labels: { team: n } })],
  ],
  [
    'a label that only a Service selects',
    (n) => [service('x'), namespace({ app: n }), deployment('x', { labels: { app: n } })],
  ],
])('finds nothing in %s', (_, of) => {
  expect(differing(of)).toEqual([])
})

it('names every object, in order, and whether it comes or goes', () => {
  const all = (names) => inputOf([...names].map((name) => object('x.test/v1 A', name, {})))
  expect(differences([all('fb'), all('edca')])).toEqual([
    expect.stringMatching(
      /other APIs.*: 6 \(A default\/a \(added\), A default\/b \(removed\), .*A default\/f \(removed\)\)$/,
    ),
  ])
})

describe('what is not an object', () => {
  const skipping = (...skipped) => inputOf([], { skipped })
  const from = (origins) => inputOf([], { origins: new Map(Object.entries(origins)) })

  it.each([
    [
      'a chart with other content',
      skipping({ name: 'a', digest: '1' }),
      skipping({ name: 'a', digest: '2' }),
      ['1 (a (changed))'],
    ],
    [
      'the same chart in another checkout',
      skipping({ name: 'old/a', id: 'a', digest: '1' }),
      skipping({ name: 'new/a', id: 'a', digest: '1' }),
      [],
    ],
    ['a new file that has no effect', skipping(), skipping({ name: 'a' }), []],
    [
      'a directory that is deployed in another way',
      from({ a: 'Flux' }),
      from({ a: 'files' }),
      ['1 (a (was Flux, is files))'],
    ],
    ['one that is deployed as before, or is gone', from({ a: 'Flux', b: 'Flux' }), from({ a: 'Flux' }), []],
    ['files against objects', from({ a: 'Flux' }), inputOf([]), []],
  ])('%s', (_, before, after, names) => {
    expect(namesIn(differences([before, after]))).toEqual(names)
  })
})

it('does not call an object new if the cluster was not asked for its kind', () => {
  const live = inputOf([], { wasAskedFor: ({ kind }) => kind === 'A' })
  const objects = [custom('x.test/v1 C', {}), custom('x.test/v1 A', {}), custom('x.test/v1 B', {})]
  expect(differences([live, inputOf(objects, { skipped: [{ name: 'chart', digest: '1' }] })])).toEqual([
    expect.stringContaining(': 1 (A default/x (added))'),
    expect.stringMatching(/not asked.*: 3 \(B default\/x, C default\/x, chart\)$/),
  ])
})

it.each([
  ['security.istio.io/v1 AuthorizationPolicy', []],
  ['db.test/v1 Cluster', ['spec.paths[*]']],
])('proposes as harmless, of the values of a %s: %j', (type, paths) => {
  expect(
    findUncomparedChanges(['/a', '/*'].map((path) => inputOf(custom(type, { paths: [path] })))).suggestedHarmlessPaths,
  ).toEqual(paths)
})

it.each(['k8s.bitwarden.com/v1 BitwardenSecret', 'secrets.hashicorp.com/v1beta1 VaultStaticSecret'])(
  'leaves the %s of a secret store alone',
  (type) => expect(differing((n) => custom(type, { n }))).toEqual([]),
)

function differences(inputs) {
  return findUncomparedChanges(inputs).mayAffectAccess
}
