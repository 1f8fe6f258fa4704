// Edits next to an entry of the harmless or judged fields: each one that needs review, and its nearest harmless one.
import { describe, expect, it } from 'vitest'
import { withField } from '../../fixtures/api-fields.ts'
import { secret } from '../../fixtures/changes.ts'
import {
  app,
  configMap,
  deployment,
  gateway,
  ingress,
  object,
  peer,
  policy,
  route,
  routeRuleTo,
  service,
  withMetadata,
} from '../../fixtures/objects.ts'
import { toInput } from '../../input/to-input.ts'
import { diff } from '../diff-all.ts'
import { failingSections } from '../report/network-diff.ts'

/** Returns the failing sections and the lines to review, for the objects that `build` gives for two values. */
function verdictOf(build, values, more) {
  const [before, after] = values.map((value) => toInput([build(value)].flat(3)))
  const result = diff({ ...before, ...more }, after)
  const sections = failingSections(result).filter((section) => section !== 'changes')
  return [...sections, ...(result.uncomparedChanges ?? [])].join(' ').replaceAll('default/', '')
}

const oauth2 = 'quay.io/oauth2-proxy/oauth2-proxy:v7'
const fromSecret = { envFrom: [{ secretRef: { name: 'settings' } }] }
const withSecret = (container, pod) => (value) => [
  deployment('web', { container, pod }),
  secret('settings', { a: value }),
]
const mount = { volumeMounts: [{ name: 'v', mountPath: '/v' }] }
const withChartVolume = (args) => (value) => [
  deployment('ingress', {
    container: { args, volumeMounts: [{ name: 'ingress-ts-config-map', mountPath: '/v' }] },
    pod: { volumes: [{ name: 'ingress-ts-config-map', configMap: { name: 'settings' } }] },
  }),
  configMap('settings', { 'proxy-body-size': value }),
]
const withPages =
  (image, key = '503.html') =>
  (value) => [
    deployment('ingress-errors', {
      container: { image, ...mount },
      pod: { volumes: [{ name: 'v', configMap: { name: 'ingress-pages' } }] },
    }),
    configMap('ingress-pages', { [key]: value }),
  ]
const site = (annotations, more) => [app('web'), ingress('web', ['/ Prefix web'], annotations, more)]
const tls = (secretName, host = 'shop.test') => ({ tls: [{ hosts: [host], secretName }] })
const issuer = 'cert-manager.io/cluster-issuer'
const issued = (name) => site(name ? { [issuer]: name } : {}, tls('site'))
const shared = (host) => (name) => [
  site({ [issuer]: 'acme' }, tls(name, '*.test')),
  ingress('blog', ['/ Prefix web'], {}, { host: 'blog.test', ...tls(host ?? name, 'blog.test') }),
]
const listening = (allowedRoutes, name = 'http') => [
  app('web'),
  gateway('edge', { listeners: [{ name, protocol: 'HTTP', port: 80, allowedRoutes }] }),
  route('web', [routeRuleTo('web')]),
]
const from = (value) => listening(value && { namespaces: { from: value } })
const kinds = (names) => listening({ kinds: names.map((kind) => ({ kind })) })
const named = (other) => (names) => [
  deployment('web'),
  service('web', {
    ports: [names].flat().map((name) => ({ name, port: name === 'http-metrics' ? 90 : 80, targetPort: 8080 })),
  }),
  other,
]
const ingressRoute = (name, port) =>
  object('traefik.io/v1alpha1 IngressRoute', 'r', { routes: [{ services: [{ name, port }] }] })
const istio = object('security.istio.io/v1 AuthorizationPolicy', 'a', { rules: [] })
const balanced =
  (other, name = 'web') =>
  (externalTrafficPolicy) => [deployment(name), service(name, { type: 'LoadBalancer', externalTrafficPolicy }), other]
const office = (selected) =>
  policy('office', selected, { ingress: [{ from: [{ ipBlock: { cidr: '192.0.2.0/24' } }] }] })
const middleware = object('traefik.io/v1alpha1 Middleware', 'office', {
  ipAllowList: { sourceRange: ['192.0.2.0/24'] },
})
const client = (rule) => (namespace) => [
  app('shop/db'),
  policy('shop/db', 'db', { ingress: [{ from: [rule] }] }),
  deployment(`${namespace}/web`),
]
const labelled = (key) => (value) => [
  app('web'),
  withMetadata(ingress('web', ['/ Prefix web']), { labels: { [key]: value } }),
]
const canary = ([path, weight]) => [
  site({}, { ingressClassName: 'traefik' }),
  ingress(
    'next',
    [`${path} Prefix web`],
    { canary: 'true', 'x.test/timeout': weight },
    { ingressClassName: 'traefik' },
  ),
]
const annotated = (key) => (value) =>
  withField(deployment('web'), ['spec', 'template', 'metadata', 'annotations'], { [key]: value })
const ciliumPolicy = object('cilium.io/v2 CiliumNetworkPolicy', 'shop/worker', {
  endpointSelector: { matchLabels: { app: 'worker' } },
})
const worker =
  (labels, other = []) =>
  (key) => [deployment(key, { labels: { app: 'worker', ...labels } }), other]
const move = ['shop/worker', 'jobs/worker']
const hashes = ['0a'.repeat(32), 'b1'.repeat(32)]
const ab = ['a', 'b']
const policies = ['Local', 'Cluster']

it.each([
  ["oauth2-proxy's Secret in envFrom", withSecret({ image: oauth2, ...fromSecret }), ab, 'Secret settings (changed)'],
  [
    "oauth2-proxy's mounted Secret",
    withSecret({ image: oauth2, ...mount }, { volumes: [{ name: 'v', secret: { secretName: 'settings' } }] }),
    ab,
    'Secret settings (changed)',
  ],
  [
    'the Secret that oauth2-proxy names',
    (name) => deployment('web', { container: { image: oauth2, envFrom: [{ secretRef: { name } }] } }),
    ab,
    'Deployment web (changed)',
  ],
  ['a Secret named after Authelia', (value) => secret('authelia-users', { a: value }), ab, 'Secret authelia-users'],
  [
    "kube-proxy's ConfigMap",
    (value) => configMap('kube-system/kube-proxy', { 'config.conf': value }),
    ab,
    'kube-system/kube-proxy',
  ],
  ['the ConfigMap of a controller that is not simulated', withChartVolume([]), ['1m', '8m'], 'ConfigMap settings'],
  ["a proxy's ConfigMap", withPages('traefik:v3'), ab, 'ConfigMap ingress-pages'],
  [
    'an nginx.conf that an error-page image mounts',
    withPages('registry.test/custom-error-pages:v1', 'default.conf'),
    ['deny all;', 'allow all;'],
    'ConfigMap ingress-pages',
  ],
  [
    "a proxy's YAML file that an error-page image mounts",
    withPages('registry.test/custom-error-pages:v1', 'dynamic.yaml'),
    ab,
    'ConfigMap ingress-pages',
  ],
  ["an Ingress's issuer", issued, ['acme', 'staging'], issuer],
  ["a Gateway's issuer", (name) => withMetadata(gateway('edge'), { annotations: { [issuer]: name } }), ab, issuer],
  [
    "a Certificate's issuer",
    (name) => object('cert-manager.io/v1 Certificate', 'c', { issuerRef: { name } }),
    ab,
    'issuerRef.name',
  ],
  [
    "an issuer's ACME server",
    (server) => object('cert-manager.io/v1 Issuer', 'c', { acme: { server } }),
    ab,
    'acme.server',
  ],
  [
    'the name of a Secret that another Ingress uses',
    shared('a'),
    ab,
    'Ingress blog (changed) [spec.tls[*].secretName]',
  ],
  ['allowedRoutes from the default to All', from, [undefined, 'All'], 'allowedRoutes'],
  [
    'allowedRoutes of a renamed listener',
    ([value, name]) => listening({ namespaces: { from: value } }, name),
    [
      ['Same', 'a'],
      ['All', 'b'],
    ],
    'allowedRoutes',
  ],
  [
    'the listeners, which gain the first for all namespaces',
    (count) => {
      const open = {
        name: 'b',
        protocol: 'HTTP',
        port: 80,
        hostname: 'b.test',
        allowedRoutes: { namespaces: { from: 'All' } },
      }
      const listeners = [{ name: 'a', protocol: 'HTTP', port: 80 }, open].slice(0, count)
      return [app('web'), gateway('edge', { listeners }), route('web', [routeRuleTo('web')])]
    },
    [1, 2],
    'allowedRoutes',
  ],
  ['allowedRoutes with a further kind', kinds, [['HTTPRoute'], ['HTTPRoute', 'GRPCRoute']], 'allowedRoutes'],
  ['a port name that an IngressRoute uses', named(ingressRoute('web', 'a')), ab, 'spec.ports[*].name'],
  ['a port name that gives Istio the protocol', named(istio), ['http', 'tcp'], 'spec.ports[*].name'],
  ['externalTrafficPolicy before an ipBlock', balanced(office('web')), policies, 'externalTrafficPolicy'],
  [
    "externalTrafficPolicy before Traefik's allow list",
    balanced(middleware, 'traefik'),
    policies,
    'externalTrafficPolicy',
  ],
  ['the namespace of a client that its server admits', client(peer('web')), ['shop', 'front'], 'cut'],
  ["the namespace of a workload that Cilium's policy selects", worker({}, ciliumPolicy), move, 'shop/worker app'],
  ['the namespace of a workload with an unknown label', worker({ 'x.test/zone': 'a' }), move, 'x.test/zone'],
  ['a shard label', labelled('shard'), ab, 'metadata.labels.shard'],
  [
    "a path of another controller's canary",
    canary,
    [
      ['/next', '1'],
      ['/admin', '1'],
    ],
    'Ingress next (changed)',
  ],
  ['a Pod annotation that is named like a checksum, but holds no hash', annotated('x.test/hash'), ab, 'x.test/hash'],
  ['a Pod annotation that holds a hash under another name', annotated('x.test/network'), hashes, 'x.test/network'],
])('fails an edit of %s', (_, build, values, text) => {
  expect(verdictOf(build, values)).toContain(text)
})

it.each([
  ["an application's Secret", withSecret(fromSecret), ab],
  ["a tunnel's token", withSecret({ image: 'cloudflare/cloudflared', ...fromSecret }), ab],
  [
    'the certificate of oauth2-proxy',
    (value) => ({ ...secret('oauth2-proxy-tls', { 'tls.crt': value }), type: 'kubernetes.io/tls' }),
    ab,
  ],
  [
    'the ConfigMap that ingress-ts mounts',
    withChartVolume(['/nginx-ingress-controller', '--configmap=default/settings']),
    ['1m', '8m'],
  ],
  ['the pages of nginx-errors', withPages('registry.k8s.io/ingress-nginx/nginx-errors:v1'), ab],
  ['the pages of custom-error-pages', withPages('registry.k8s.io/ingress-nginx/custom-error-pages:v1'), ab],
  ['a page that is named for its status', withPages('registry.k8s.io/ingress-nginx/nginx-errors:v1', '404'), ab],
  ["kube-proxy's alerting rules", (value) => configMap('kube-proxy-rules', { 'rules.yaml': value }), ab],
  ['an Ingress that gets its first issuer', issued, [undefined, 'acme']],
  [
    "a Certificate's duration",
    (duration) => object('cert-manager.io/v1 Certificate', 'c', { issuerRef: { name: 'a' }, duration }),
    ab,
  ],
  ['the name of a shared Secret in both Ingresses', shared(), ab],
  ['allowedRoutes from All to Same', from, ['All', 'Same']],
  ['allowedRoutes to the default written out', from, [undefined, 'Same']],
  ['allowedRoutes with fewer kinds', kinds, [['HTTPRoute', 'GRPCRoute'], ['HTTPRoute']]],
  ['a port name beside an IngressRoute that uses the number', named(ingressRoute('web', 80)), ab],
  ['a port name that an IngressRoute uses of another Service', named(ingressRoute('shop', 'a')), ab],
  ['a port name without Istio', named([]), ['http', 'tcp']],
  ['the ports under Istio, which gain one', named(istio), [['http'], ['http-metrics', 'http']]],
  ['externalTrafficPolicy without an address list', balanced([]), policies],
  ['externalTrafficPolicy beside the ipBlock of other Pods', balanced(office('db')), policies],
  ["externalTrafficPolicy beside Traefik's allow list", balanced(middleware), policies],
  [
    'the namespace of a client that is admitted from any',
    client({ ...peer('web'), namespaceSelector: {} }),
    ['shop', 'front'],
  ],
  ['the namespace of a workload that nothing selects', worker({}), move],
  ["the name of a workload that Cilium's policy selects", worker({}, ciliumPolicy), ['shop/worker', 'shop/jobs']],
  ['a team label', labelled('team'), ab],
  ['a Pod annotation with a checksum', annotated('x.test/config-sha256'), hashes],
  ['a Pod annotation with a hash', annotated('x.test/configHash'), hashes],
  ["a checksum under Cilium's prefix", annotated('cilium.io/cilium-configmap-checksum'), hashes],
])('passes an edit of %s', (_, build, values) => {
  expect(verdictOf(build, values)).toBe('')
})

describe('a field of a cluster that the files omit', () => {
  const live = { wasAskedFor: () => true }
  const balancer = (spec) => service('web', { type: 'LoadBalancer', ...spec })
  const inCluster = balancer({ loadBalancerIP: '192.0.2.1' })
  const applied = (one, files = one) =>
    withMetadata(one, { annotations: { 'kubectl.kubernetes.io/last-applied-configuration': JSON.stringify(files) } })
  const managed = (one, ...entries) => withMetadata(one, { managedFields: entries.map((fieldsV1) => ({ fieldsV1 })) })
  const spec = (...names) => ({ 'f:spec': Object.fromEntries(names.map((name) => [`f:${name}`, {}])) })
  const knative = object('serving.knative.dev/v1 Service', 'web', { template: {} })
  const withLabel = (key) => applied(withMetadata(knative, { labels: { [key]: 'a' } }))

  it.each([
    ['kubectl apply set it', applied(inCluster), balancer(), /loadBalancerIP/],
    ['kubectl apply did not set it', applied(inCluster, balancer()), balancer(), /^$/],
    [
      'the manager of the files set it',
      managed(inCluster, spec('type', 'selector', 'loadBalancerIP')),
      balancer(),
      /loadBalancerIP/,
    ],
    [
      'another manager set it',
      managed(inCluster, spec('type', 'loadBalancerIP'), spec('type', 'selector')),
      balancer(),
      /^$/,
    ],
    ['it is an applied label of another API', withLabel('networking.knative.dev/visibility'), knative, /visibility/],
    ['it is a label that Flux applied', withLabel('kustomize.toolkit.fluxcd.io/name'), knative, /^$/],
  ])('is judged if %s', (_, cluster, files, verdict) => {
    expect(verdictOf((one) => one, [cluster, files], live)).toMatch(verdict)
  })
})
