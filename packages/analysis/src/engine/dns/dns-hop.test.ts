import { describe } from 'vitest'
import { itAnswers } from '../../fixtures/it-answers.ts'
import {
  app,
  configMap,
  deployment,
  endpointSlice,
  gateway,
  ingress,
  node,
  object,
  peer,
  pod,
  policy,
  route,
  routeRuleTo,
  service,
} from '../../fixtures/objects.ts'

const base = [deployment('client'), ...app('web')]
const inside = { from: 'deploy/client', to: 'web:80', isComplete: true }
const leaves = 'unknown at backend'
const client = (spec) => deployment('client', { pod: spec })
const corefile = (...lines) => configMap('kube-system/coredns', { Corefile: `. {\n${lines.join('\n')}\n}` })
const members = (replicas, serviceName = 'db') => [
  { ...deployment('db', { spec: { replicas, serviceName } }), kind: 'StatefulSet' },
  service('db', { clusterIP: 'None', ports: [{ port: 8080 }] }),
]

describe('a Pod asks for', () => {
  const namespace = (name) => object('v1 Namespace', name)
  itAnswers(base, inside, [
    [
      'a short name',
      [],
      'web:80',
      'reaches web',
      {
        path: 'dns Service web > service Service web > egress > ingress > backend Deployment web',
        shows: /web\.default\.svc\.cluster\.local resolves to Service default\/web\n.*A web\.default\.svc/,
      },
    ],
    ['a name with its namespace', app('shop/api'), 'api.shop:80', 'reaches api'],
    ['a full name', [], 'web.default.svc.cluster.local.:80', 'reaches web'],
    [
      'a name on a cluster, which has real addresses',
      [service('web', { clusterIP: '10.96.0.5' })],
      { isCluster: true },
      'reaches web',
      { shows: /resolves to 10\.96\.0\.5\n/ },
    ],
    [
      'a headless Service, of which three addresses are shown',
      members(4),
      { to: 'db:8080', isCluster: true },
      'reaches db',
      { shows: /resolves to [\d.]+, [\d.]+, [\d.]+\n/ },
    ],
    [
      'a headless Service with one denied Pod',
      [...members(2), policy('deny', '', { podSelector: { matchLabels: { 'apps.kubernetes.io/pod-index': '1' } } })],
      'db:8080',
      'partly at ingress: NetworkPolicy deny spec.ingress',
      { says: /1 of 2 addresses/ },
    ],
    ['a member of a StatefulSet', members(1), 'db-0.db:8080', 'reaches db'],
    [
      'a member beyond the replicas',
      members(1),
      'db-1.db:8080',
      'fails at dns: StatefulSet db spec.serviceName',
      { says: /Service default\/db .*hostname db-1$/, fix: /serviceName.* db$/ },
    ],
    [
      'a member, where the StatefulSet names another Service',
      members(1, 'other'),
      'db-0.db.default:8080',
      'fails at dns: StatefulSet db spec.serviceName',
    ],
    ['a member, where there is none', members(0), 'db-0.db:8080', 'fails at backend: StatefulSet db spec.replicas'],
    [
      'a member that is not ready',
      [members(1)[1], pod('db-0', '10.1.0.5', { isReady: false })],
      'db-0.db:8080',
      'fails at backend: Pod db-0 status',
    ],
    [
      'a member of a headless Service without a selector',
      [service('db', { clusterIP: 'None', selector: undefined })],
      'db-0.db:8080',
      'fails at backend: Service db spec.selector',
    ],
    [
      'a headless Service whose slice lacks its ready Pod',
      [members(1)[1], pod('db-0', '10.1.0.5'), endpointSlice('db', [])],
      'db:8080',
      'fails at backend: Service db',
    ],
    [
      "a Pod's name under a cluster IP",
      [],
      'web-0.web.default:80',
      'fails at dns: Service web spec.clusterIP',
      { says: /web-0\.web\.default/ },
    ],
    [
      'a name with a final dot',
      app('shop/web'),
      'web.shop.:80',
      'fails at dns: Deployment client spec.dnsConfig',
      { fix: /web\.shop\.svc\.cluster\.local\.$/ },
    ],
    [
      'a Service that does not exist',
      [],
      'gone:80',
      'fails at dns: Service gone',
      { says: /does not exist$/, fix: /create/ },
    ],
    ['a Service that other files may have', [], { to: 'gone:80', isComplete: false }, 'unknown at dns: Service gone'],
    [
      'a Service of another namespace by its short name',
      [...app('apis'), ...app('shop/api')],
      'api:80',
      'fails at dns: Service api',
      { says: /Service shop\/api$/, fix: /api\.shop$/ },
    ],
    ['a misspelt name', app('a/wev1'), 'wev:80', 'fails at dns: Service wev', { fix: /web\.default$/ }],
    ['a known Service in an unknown namespace', [], 'web.nowhere:80', 'fails at dns: Service nowhere/web'],
    ['an unknown Service in a known namespace', [namespace('shop')], 'gone.shop:80', 'fails at dns: Service shop/gone'],
    [
      'a name in what may be a hidden namespace',
      [],
      { to: 'gone.shop:81', hiddenKinds: ['Namespace'] },
      'fails at dns: Service shop/gone',
    ],
    ['an unknown name that ends in svc', [], 'gone.nowhere.svc:80', 'fails at dns: Service nowhere/gone'],
    ['an unknown full name', [], 'gone.nowhere.svc.cluster.local.:80', 'fails at dns: Service nowhere/gone'],
    [
      'a name of which nothing is known',
      [],
      'gone.nowhere:81',
      leaves,
      { path: 'dns > egress > backend', says: /for gone\.nowhere;/ },
    ],
    ['a public name with a final dot', [], 'example.org.:81', leaves, { says: /for example\.org;/ }],
    ['a name under that of a Service with a cluster IP', [], 'gone.web:81', leaves],
    ['three labels that end in a namespace', [], 'www.gone.default:81', leaves],
    ['four labels that end in a Service', [], 'a.b.web.default:81', leaves],
    ['a top-level domain that is also a namespace', [namespace('dev')], 'web.dev:81', leaves],
    ['a country that is also a namespace', [namespace('io')], 'web.io:81', leaves],
    ['a Service in such a namespace', app('dev/api'), 'api.dev:80', 'reaches api'],
    [
      'the host of an Ingress that ends in a namespace',
      [ingress('x', ['/ Prefix web'], {}, { host: 'www.default', ingressClassName: 'other' })],
      'http://www.default',
      'reaches web',
    ],
  ])
})

describe('/etc/hosts', () => {
  const hostAliases = [{ ip: '10.1.0.4' }, { ip: '10.1.0.5', hostnames: ['web', 'old.test'] }]
  const local = ingress('x', ['/ Prefix web'], {}, { host: 'localhost', ingressClassName: 'other' })
  itAnswers([...base, pod('pinned', '10.1.0.5')], inside, [
    [
      'comes before DNS',
      [client({ hostAliases })],
      'web:8080',
      'reaches pinned',
      { path: 'dns > egress > ingress > backend Pod pinned', shows: /web as 10\.1\.0\.5/ },
    ],
    ['leaves other names to DNS', [client({ hostAliases })], 'web.default:80', 'reaches web'],
    ["has a Pod's localhost, whatever an Ingress names", [local], 'localhost:8080', 'reaches client'],
    ['has the localhost of a client outside', [], { from: '', to: 'http://localhost/' }, 'unknown at client'],
    [
      'gives way to an Ingress for localhost, as with kind',
      [local],
      { from: '', to: 'http://localhost/' },
      'reaches web',
    ],
  ])
})

describe('a client that is no Pod', () => {
  const site = ingress(
    'x',
    [],
    {},
    {
      ingressClassName: 'other',
      rules: [{ host: 'a.test' }, ...ingress('x', ['/ Prefix web'], {}, { host: 'web' }).spec.rules],
    },
  )
  itAnswers([...base, node('one', '192.0.2.1', { podCIDR: '10.244.0.0/16' })], { ...inside, from: '' }, [
    ['cannot resolve a Service from outside', [], 'web:80', 'fails at dns: Service web', { says: /^web .*inside/ }],
    ['may not resolve one from a node', [], { from: 'node/one' }, 'unknown at dns: Service web'],
    ['resolves one from a private address', [], { from: '10.0.0.9' }, 'reaches web'],
    [
      'gets the same reason as a Pod there',
      [],
      { from: '10.0.0.9', to: 'web.default.:80' },
      'fails at dns: spec.dnsConfig',
    ],
    [
      'takes a short name to an Ingress that has it',
      [site, ingress('bare', [], {}, { rules: undefined, ingressClassName: 'other' })],
      'http://web',
      'reaches web',
    ],
    [
      'or to a route',
      [gateway('edge'), route('x', [routeRuleTo('web')], { hostnames: ['web'] })],
      'http://web',
      'reaches web',
    ],
    [
      'but not to a route for any host',
      [gateway('edge'), route('x', [routeRuleTo('web')], { hostnames: undefined })],
      'http://web',
      'fails at dns: Service web',
    ],
  ])
})

describe('a Pod with another dnsPolicy', () => {
  const template = 'Deployment client spec.template.spec.dnsPolicy'
  const server = (dnsPolicy, ...nameservers) => client({ dnsPolicy, dnsConfig: { nameservers } })
  const job = object('batch/v1 CronJob', 'job', { jobTemplate: { spec: client({ dnsPolicy: 'Default' }).spec } })
  itAnswers(base, inside, [
    [
      'Default',
      [client({ dnsPolicy: 'Default' })],
      {},
      `fails at dns: ${template}`,
      { says: /is Default$/, fix: /^set dnsPolicy: ClusterFirst$/ },
    ],
    [
      'hostNetwork',
      [client({ hostNetwork: true })],
      {},
      `fails at dns: ${template}`,
      { says: /ClusterFirst .*hostNetwork/, fix: /^set dnsPolicy: ClusterFirstWithHostNet$/ },
    ],
    [
      'in a bare Pod',
      [pod('bare', '10.1.0.2', { spec: { dnsPolicy: 'Default' } })],
      { from: 'pod/bare' },
      'fails at dns: Pod bare spec.dnsPolicy',
    ],
    [
      'in a CronJob',
      [job],
      { from: 'cj/job' },
      'fails at dns: CronJob job spec.jobTemplate.spec.template.spec.dnsPolicy',
    ],
    ['None, with a public server', [server('None', '192.0.2.53')], {}, `fails at dns: ${template}`],
    ['None, without a server', [client({ dnsPolicy: 'None', dnsConfig: {} })], {}, `fails at dns: ${template}`],
    [
      "None, with a private server, which may be the cluster's",
      [server('None', '10.0.0.53')],
      {},
      `unknown at dns: ${template}`,
    ],
    [
      'Default, with a private server after those of the node',
      [server('Default', '10.0.0.53')],
      {},
      `fails at dns: ${template}`,
    ],
    [
      'Default, for a public name',
      [client({ dnsPolicy: 'Default' })],
      'example.org:81',
      leaves,
      { path: 'dns > egress > backend' },
    ],
  ])
})

describe('an ExternalName', () => {
  const alias = (externalName) => service('alias', { type: 'ExternalName', externalName, selector: undefined })
  const dangling = 'fails at dns: Service alias spec.externalName'
  itAnswers(base, { ...inside, to: 'alias:80' }, [
    ['for a Service', [alias('web.default.svc.cluster.local')], {}, 'reaches web'],
    [
      'for a public name',
      [alias('db.example.org.')],
      'alias:81',
      leaves,
      { path: 'dns Service alias > egress > backend', says: /for db\.example\.org;/ },
    ],
    ['for an address', [alias('192.0.2.1')], {}, dangling, { says: /192\.0\.2\.1/, fix: /EndpointSlice/ }],
    [
      'for a Service that does not exist',
      [alias('gone.shop.svc.cluster.local')],
      {},
      dangling,
      { says: /\n.*Service shop\/gone/ },
    ],
    [
      'for a headless Service without Pods',
      [alias('db.default.svc.cluster.local.'), ...members(0)],
      {},
      'fails at backend: StatefulSet db spec.replicas',
    ],
  ])
})

describe('the Corefile', () => {
  const cause = 'ConfigMap kube-system/coredns data.Corefile'
  const site = ingress('x', ['/ Prefix web'], {}, { host: 'www.example.org', ingressClassName: 'other' })
  const gatewayPlugin = (line) => corefile('kubernetes cluster.local', `k8s_gateway example.org {\n${line}\n}`)
  itAnswers(base, inside, [
    [
      'may forward nothing',
      [corefile('kubernetes cluster.local')],
      'example.org:81',
      `fails at dns: ${cause}`,
      { says: /example\.org/, fix: /forward/ },
    ],
    [
      'may lack the kubernetes plugin',
      [corefile('forward . 192.0.2.53')],
      {},
      `fails at dns: ${cause}`,
      { says: /Service default\/web/, fix: /kubernetes/ },
    ],
    [
      'may have an address for a name',
      [corefile('hosts {\n10.1.0.5 db.test\nfallthrough\n}'), pod('db', '10.1.0.5')],
      'db.test:8080',
      'reaches db',
      { path: 'dns > egress > ingress > backend Pod db', shows: /db\.test resolves to 10\.1\.0\.5/ },
    ],
    [
      'may send a host to a Service with k8s_gateway',
      [site, gatewayPlugin('controllerService default/web')],
      'http://www.example.org',
      'reaches web',
    ],
    [
      'needs a status for k8s_gateway, which files lack',
      [site, gatewayPlugin('')],
      'http://www.example.org',
      `unknown at dns: ${cause}`,
      { says: /k8s_gateway.*www\.example\.org/ },
    ],
    [
      'needs one on a cluster too',
      [site, gatewayPlugin('')],
      { to: 'http://www.example.org', isCluster: true },
      `fails at dns: ${cause}`,
      { fix: /status/ },
    ],
  ])
})

describe('the DNS query', () => {
  const labels = { 'k8s-app': 'kube-dns' }
  const ports = [
    { name: 'metrics', port: 9153 },
    { name: 'dns', port: 53, protocol: 'UDP' },
  ]
  const kubeDns = (spec = {}) => service('kube-system/kube-dns', { selector: labels, ports, ...spec })
  const coredns = (more = {}) => deployment('kube-system/coredns', { labels, container: { ports: [] }, ...more })
  const cache = deployment('kube-system/cache', { labels: { 'k8s-app': 'node-local-dns' } })
  const out = (...rules) =>
    policy('out', 'client', {
      policyTypes: ['Egress'],
      egress: [...rules, { to: [peer('web')], ports: [{ port: 8080 }] }],
    })
  const udp = (port, ...peers) => ({ to: peers, ports: [{ port: 1 }, { port, protocol: 'UDP' }] })
  const elsewhere = { namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'dns' } } }
  const [denied, doubted] = [
    'fails at dns: NetworkPolicy out spec.egress',
    'unknown at dns: NetworkPolicy out spec.egress',
  ]
  const down = coredns({ spec: { replicas: 0 } })

  itAnswers(base, inside, [
    ['is allowed', [out(udp(53))], {}, 'reaches web'],
    ['is denied', [out()], {}, denied, { says: /DNS query.*UDP 53/ }],
    [
      'is denied, and so is the connection',
      [policy('out', 'client', { policyTypes: ['Egress'] })],
      {},
      denied,
      { path: 'dns NetworkPolicy out > dns Service web > service Service web > egress NetworkPolicy out > ingress' },
    ],
    ['is allowed over TCP only', [out({ to: [elsewhere], ports: [{ port: 53 }] })], {}, denied],
    ['is allowed to Pods of the same namespace only', [out(udp(53, peer('dns')))], {}, `${denied}[0].to`],
    [
      'is allowed to another namespace, which may have the DNS Pods',
      [out(udp(53, peer('dns'), elsewhere))],
      {},
      `${doubted}[0].to`,
      { fix: /^it is denied if.*kube-dns/ },
    ],
    ["is allowed to OpenShift's port", [out(udp(5353, elsewhere))], {}, doubted],
    [
      'is allowed to an address, which may be that of the server',
      [out(udp(53, { ipBlock: { cidr: '169.254.20.10/32' } }))],
      {},
      `${doubted}[0].to`,
    ],
    ['is allowed to another port', [out(udp(123, elsewhere))], {}, denied],
    [
      'is allowed to another namespace, which does not have them',
      [kubeDns(), coredns(), out(udp(53, elsewhere))],
      {},
      `${denied}[0].to`,
    ],
    ['may go to a cache on the node', [cache, out()], {}, doubted, { fix: /^NodeLocal/ }],
    [
      'is doubted for its own reason beside that cache',
      [cache, out(udp(53, { ipBlock: { cidr: '10.1.0.0/16' } }))],
      {},
      'unknown at dns: NetworkPolicy out',
      { fix: /^add the Nodes/ },
    ],
    [
      'gets to the DNS Pods, which are no backend',
      [kubeDns(), coredns()],
      {},
      'reaches web',
      { backends: ['Deployment web:8080'] },
    ],
    [
      'is denied by a policy of the DNS Pods',
      [kubeDns(), coredns(), policy('kube-system/deny', '')],
      {},
      'fails at dns: NetworkPolicy kube-system/deny spec.ingress',
    ],
    ['meets no such policy if those Pods are not in the input', [policy('kube-system/deny', '')], {}, 'reaches web'],
    [
      'finds no DNS Pod running',
      [kubeDns(), down],
      {},
      'fails at dns: Deployment kube-system/coredns spec.replicas',
      { path: 'dns Deployment kube-system/coredns' },
    ],
    [
      'is subject to the traffic policy of the Service',
      [kubeDns({ internalTrafficPolicy: 'Local' }), coredns()],
      {},
      'unknown at dns: Service kube-system/kube-dns spec.internalTrafficPolicy',
    ],
    [
      'is not sent to a Service without UDP 53',
      [
        kubeDns({
          ports: [
            { name: 'a', port: 53 },
            { name: 'b', port: 54, protocol: 'UDP' },
          ],
        }),
        down,
      ],
      {},
      'reaches web',
    ],
    ['may get to Pods that are not in the files', [kubeDns(), deployment('kube-system/other')], {}, 'reaches web'],
    [
      'finds no DNS Pod on a cluster',
      [kubeDns(), endpointSlice('kube-system/kube-dns', [])],
      { isCluster: true },
      'fails at dns: Service kube-system/kube-dns spec.selector',
    ],
    ['may get to Pods that RBAC hides', [kubeDns()], { hiddenKinds: ['Pod'] }, 'reaches web'],
    [
      'may get to a server that is no Pod',
      [
        kubeDns({ selector: undefined }),
        deployment('kube-system/other'),
        endpointSlice('kube-system/kube-dns', ['10.0.0.53']),
      ],
      { isCluster: true },
      'reaches web',
    ],
  ])
})

describe('common mistakes', () => {
  const otherDomain = configMap('kube-system/coredns', {
    Corefile: '. {\nkubernetes corp.test\nforward . 192.0.2.53\n}',
  })
  const headless = [service('db', { clusterIP: 'None' }), pod('db-1', '10.1.0.5', { spec: { subdomain: 'db' } })]
  itAnswers([deployment('shop/c')], { from: 'deploy/shop/c', isComplete: true }, [
    [
      'the API from the host network',
      [deployment('shop/c', { pod: { hostNetwork: true } })],
      'kubernetes.default:443',
      'fails at dns: Deployment shop/c spec.template.spec.dnsPolicy',
    ],
    [
      'the API by its short name',
      [],
      'kubernetes:443',
      'fails at dns: Service shop/kubernetes',
      { fix: /kubernetes\.default/ },
    ],
    [
      'another cluster domain',
      [...app('db'), otherDomain],
      'db.default.svc.cluster.local:80',
      'fails at dns: ConfigMap kube-system/coredns data.Corefile',
      { says: /corp\.test/ },
    ],
    ['a subdomain without a hostname', headless, 'db-1.db.default.svc:8080', 'fails at dns: Pod db-1 spec.hostname'],
  ])
})
