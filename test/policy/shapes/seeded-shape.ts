// Seeded, complete clusters whose files differ in shape, and facts about them that several entry points can check.

import {
  admitting,
  app,
  controller,
  corefile,
  headerSnippet,
  hostsBlock,
  importedCorefile,
  ingress,
  luaSnippet,
  namespace,
  node,
  object,
  service,
  snippetsAllowed,
  workload,
} from './objects.ts'

const pod = 'deploy/client/web'
const [publicClient, privateClient, ipv6Client] = ['198.51.100.7', '192.168.1.20', '2001:db8:1::7']
const balancerIp = '192.0.2.7'

/** `site` and `blog` have Ingresses, `edge` has a load balancer, and `db` has one and a NetworkPolicy. */
export function seededShape(random) {
  const controllers = random.some(['nginx', 'second'], 0.6).flatMap((className) =>
    controller(className, {
      version: random.pick(['1.8.4', '1.11.3', '1.15.1']),
      config: random.pick([
        {},
        snippetsAllowed,
        { 'allow-snippet-annotations': 'true' },
        { 'whitelist-source-range': '192.168.0.0/16' },
      ]),
      args: random.some(['--watch-namespace-selector=team=shop'], 0.4),
    }),
  )
  const otherClasses = Object.entries({ gce: 'example.org/cloud', second: 'k8s.io/second' })
    .filter(([name]) => !controllers.some(({ metadata }) => metadata.name === name))
    .map(([name, controller]) => object('networking.k8s.io/v1', 'IngressClass', name, { spec: { controller } }))
  const sites = ['site', 'blog'].flatMap((name) => {
    const annotations = random.pick([
      {},
      headerSnippet,
      luaSnippet,
      { 'default-backend': 'errors' },
      { 'allowlist-source-range': random.pick(['192.168.0.0/16', '2001:db8::/32']) },
    ])
    const ingressClassName = name === 'site' ? 'nginx' : random.pick(['nginx', 'second', 'gce', undefined])
    return [...app(`shop/${name}`), ingress(`shop/${name}`, `${name}.test`, annotations, { ingressClassName })]
  })
  const balancer = () => ({
    type: 'LoadBalancer',
    ipFamilyPolicy: 'RequireDualStack',
    externalTrafficPolicy: random.pick(['Cluster', 'Local']),
    loadBalancerSourceRanges: random.some(['198.51.100.0/24', '192.168.0.0/16'], 0.4),
  })
  const dns = random.pick([
    [],
    corefile(),
    corefile(hostsBlock()),
    corefile(hostsBlock('fallthrough')),
    importedCorefile(hostsBlock()),
  ])
  const peers = [
    '172.31.0.0/16',
    '10.0.0.0/8',
    '198.51.100.0/24',
    { namespaceSelector: { matchLabels: { team: 'web' } } },
  ]
  const objects = [
    [node('one', '172.31.0.1', { pool: 'edge' }), node('two', '172.31.0.2', { pool: 'edge' })],
    [namespace('shop', { team: random.pick(['shop', 'shop', 'other']) }), namespace('client', { team: 'web' })],
    [workload('client/web'), ...app('shop/errors'), ...controllers, ...otherClasses, ...sites],
    dns,
    workload(
      'shop/edge',
      random.pick([{}, { kind: 'DaemonSet' }, { kind: 'DaemonSet', pod: { nodeSelector: { pool: 'edge' } } }]),
    ),
    service('shop/edge', balancer(), { status: { loadBalancer: { ingress: [{ ip: balancerIp }] } } }),
    [...app('shop/db', balancer()), admitting('shop/db', random.pick(peers))],
  ].flat()
  const ranks = new Map(objects.map((one) => [one, random.next()]))
  return {
    objects: objects.sort((a, b) => ranks.get(a) - ranks.get(b)),
    podCidr: random.pick(['10.244.0.0/16', '172.20.0.0/16']),
    isComplete: true,
  }
}

const reaches = (from, to) => ({ toReach: [from, to], connections: { from, to, expect: { verdict: 'reaches' } } })

function served(client, name, backend) {
  const host = `${name}.test`
  return {
    toServe: [{ host, clientAddress: client }, `svc/shop/${backend}`],
    requests: { host, client, expect: { backend: `shop/${backend}` } },
    connections: { from: client, to: `http://${host}/`, expect: { backend: `svc/shop/${backend}` } },
  }
}

const isolated = (from, name) => ({ toIsolate: [from, `svc/shop/${name}`], isolated: { from, to: `svc/shop/${name}` } })

/** A fact with `excludes` cannot be true together with that other fact. */
function withIsolation(fact, name) {
  return [fact, { ...isolated(fact.toReach[0], name), excludes: fact }]
}

const query = 'site.shop.svc.cluster.local. A'

export const nameResolves = {
  ...reaches(pod, 'http://site.shop/'),
  toAnswer: [query, 'svc/shop/site'],
  queries: { q: query, expect: { rcode: 'NOERROR', answerCount: 1 } },
}

export const facts = [
  nameResolves,
  ...['site', 'blog'].flatMap((name) => [
    served(publicClient, name, 'errors'),
    ...[publicClient, privateClient, ipv6Client].flatMap((client) =>
      withIsolation({ ...served(client, name, name), toReach: [client, `http://${name}.test/`] }, name),
    ),
  ]),
  ...[publicClient, privateClient].flatMap((ip) => {
    const arrives = reaches(ip, `${balancerIp}:80`)
    const flow = { from: { kind: 'external', ip }, to: { ip: balancerIp, port: 80, protocol: 'TCP' } }
    const dropped = { toDeliver: [ip, `${balancerIp}:80`, 'dropped'], flows: { ...flow, expect: { verdict: 'drop' } } }
    return [arrives, { ...dropped, excludes: arrives }]
  }),
  ...[pod, publicClient, privateClient, ipv6Client].flatMap((from) =>
    withIsolation(reaches(from, 'svc/shop/db:80'), 'db'),
  ),
]

/** Returns the cluster without each part that a repository may lack. */
export function omissionsOf({ objects, podCidr }, random) {
  const without = (isOmitted) => ({ podCidr, objects: objects.filter((one) => !isOmitted(one)) })
  const name = random.pick(['site', 'blog', 'edge', 'db'])
  return {
    Nodes: without(({ kind }) => kind === 'Node'),
    Namespaces: without(({ kind }) => kind === 'Namespace'),
    'the Pod CIDR': { objects },
    [`the workload of ${name}`]: without(({ metadata, spec }) => metadata.name === name && spec.template),
  }
}

/** docs/reference/assumptions.md: without a Pod CIDR, a private address may be a Pod's, which can bypass load balancers. */
export function isAssumed(omitted, fact) {
  const [from, to] = fact.toIsolate ?? fact.toReach ?? []
  return omitted === 'the Pod CIDR' && from === privateClient && to.startsWith('svc/')
}
