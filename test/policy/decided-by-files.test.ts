// Answers that the files decide, each beside the nearest input that they do not.

import { loadCluster } from '@kubewire/testing'
import { describe, expect, it } from 'vitest'
import { matcherAnswer, scenarioAnswers, writeFiles, yamlOf } from './shapes/entry-points.ts'
import {
  admitting,
  app,
  controller,
  corefile,
  hostsBlock,
  ingress,
  node,
  object,
  service,
  workload,
} from './shapes/objects.ts'

const undecided = undefined
const [host, url, web] = ['shop.test', 'http://shop.test/', 'deploy/shop/web']
const ports = [
  { name: 'http', port: 80, targetPort: 8080 },
  { name: 'metrics', port: 9090, targetPort: 8080 },
]
const api = [workload('shop/web'), app('shop/api', { ports, clusterIP: '10.96.0.9' })]
const front = (annotations, spec) => ingress('shop/api', host, annotations, spec)

async function answerOf(objects, keys, files = {}) {
  const root = writeFiles({ 'k8s/all.yaml': yamlOf(objects), ...files })
  return (await scenarioAnswers(root, { manifests: ['k8s'], ...keys }))[0]
}

const routeTo = (name, ...backendRefs) =>
  object('gateway.networking.k8s.io/v1', 'HTTPRoute', `shop/${name}`, {
    spec: { parentRefs: [{ name: 'edge' }], hostnames: [host], rules: [{ backendRefs }] },
  })

describe('backend', () => {
  const hasBackend = (objects, backend) => answerOf(objects, { connections: [{ to: url, expect: { backend } }] })

  it.each([
    ['svc/shop/api', true],
    ['svc/shop/api:80', true],
    ['svc/shop/api:http', true],
    ['svc/api', true],
    ['service/api:80', true],
    ['svc/shop/api:9090', false],
    ['svc/shop/api:metrics', false],
    ['svc/shop/other', false],
  ])('%s is %s, as in toServe', async (name, answer) => {
    const objects = [api, app('shop/other'), front()]
    expect(await hasBackend(objects, name)).toBe(answer)
    expect(await matcherAnswer(loadCluster(objects), 'toServe', url, name)).toBe(answer)
  })

  const split = routeTo('a', { name: 'api', port: 80 }, { name: 'next', port: 81 })
  const copy = ingress('shop/copy', host, {}, { to: 'other' })
  it.each([
    ['passes behind a login', [api, front({ 'auth-url': 'https://sso.test/' })], 'svc/shop/api:80', true],
    ['passes without the Pods', [service('shop/api'), front()], 'svc/shop/api:80', true],
    ['passes without the Service', [front()], 'svc/shop/api:80', true],
    ['passes for each Service of a split without its Gateway or Pods', [split], 'svc/shop/next:81', true],
    [
      'passes if conflicting Ingresses agree',
      [api, front(), ingress('shop/b', host, {}, { to: 'api' })],
      'svc/api',
      true,
    ],
    ['is undecided if Ingresses conflict', [api, app('shop/other'), front(), copy], 'svc/shop/api', undecided],
    ['is undecided if Ingresses without Pods conflict', [front(), copy], 'svc/shop/api', undecided],
    [
      'is undecided if routes conflict',
      [api, routeTo('a', { name: 'api', port: 80 }), routeTo('b', { name: 'api', port: 9090 })],
      'svc/shop/api:80',
      undecided,
    ],
    [
      'is undecided if two classes conflict',
      [api, app('shop/other'), front(), { ...copy, spec: { ...copy.spec, ingressClassName: 'traefik' } }],
      'svc/shop/api',
      undecided,
    ],
    ['fails for a name in two namespaces', [api, service('blog/api'), front()], 'svc/api', false],
    ['fails for a name without svc/', [api, front()], 'shop/api', false],
  ])('%s', async (_, objects, name, answer) => {
    expect(await hasBackend(objects, name)).toBe(answer)
  })
})

describe.each([[true], [false]])('a subdirectory of manifests, with complete: %s', (complete) => {
  const below = (...objects) => ({ 'k8s/more/all.yaml': yamlOf(objects) })
  const unrelated = below(app('blog/posts'), ingress('blog/posts', 'blog.test'))
  const login = front({ 'auth-url': 'https://sso.test/' })
  const open = ingress('shop/open', host, {}, { to: 'api', path: '/admin' })
  const flow = { from: { kind: 'pod', ip: '10.244.0.9' }, to: { ip: '10.96.0.7', port: 80, protocol: 'tcp' } }
  const connection = (verdict) => ({ connections: [{ from: web, to: 'api:80', expect: { verdict } }] })
  const isolated = { isolated: [{ to: 'svc/shop/api' }] }
  const deny = admitting('shop/api', '192.0.2.0/24')

  it.each([
    ['isolated', [api], isolated, front()],
    ['requireLogin', [api, login], { requireLogin: [{ to: `${url}admin` }] }, open],
    ['reaches', [api], connection('reaches'), deny],
    [
      'backend',
      [api, front()],
      { connections: [{ to: `${url}a`, expect: { backend: 'svc/shop/api' } }] },
      [app('shop/b'), ingress('shop/b', host, {}, { path: '/a' })],
    ],
    [
      'a request',
      [api, front()],
      { requests: [{ host, path: '/admin', expect: { status: 200 } }] },
      ingress('shop/b', host, { 'permanent-redirect': 'https://b.test/' }, { path: '/admin' }),
    ],
    [
      'a query',
      [api],
      { queries: [{ q: 'db.shop.svc.cluster.local. A', expect: { rcode: 'NXDOMAIN' } }] },
      app('shop/db'),
    ],
    [
      'a flow',
      [api],
      { config: { nodeName: 'one' }, flows: [{ ...flow, expect: { dnat: [] } }] },
      app('shop/db', { clusterIP: '10.96.0.7' }),
    ],
  ])('counts for %s', async (_, objects, keys, deciding) => {
    expect(await answerOf(objects, { ...keys, complete }, unrelated)).toBe(true)
    expect(await answerOf(objects, { ...keys, complete }, below(deciding))).toBe(false)
  })

  it.each([
    ['no more', {}],
    ['inline objects', { cluster: [workload('shop/job')] }],
    ['configMap', { configMap: { hsts: 'false' } }],
  ])('counts each of two definitions of a policy, in a scenario with %s', async (_, keys) => {
    const files = { ...below(deny), 'k8s/other/all.yaml': yamlOf(admitting('shop/api', { podSelector: {} })) }
    expect(await answerOf([api], { ...connection('reaches'), complete, ...keys }, files)).toBe(undecided)
    expect(await answerOf([api], { ...connection('fails'), complete, cluster: [deny] }, files)).toBe(true)
  })

  const db = (spec) => app('shop/db', { clusterIP: '10.96.0.7', ...spec })
  const request = (status, more) => ({ requests: [{ host, path: '/', expect: { status } }], ...more })
  const [controllerPods, settings] = controller('nginx')
  it.each([
    ['an Ingress', [], request(403), front(), front({ 'whitelist-source-range': '192.0.2.0/24' })],
    ['the host of an Ingress', [], request(404), front(), ingress('shop/api', 'other.test')],
    [
      'the ConfigMap of the controller',
      [front(), controllerPods],
      request(200),
      { ...settings, data: { 'whitelist-source-range': '192.0.2.0/24' } },
      settings,
    ],
    [
      'a queried Service',
      [],
      { queries: [{ q: 'db.shop.svc.cluster.local. A', expect: { answerCount: 1 } }] },
      db({ clusterIP: 'None' }),
      db(),
    ],
    [
      'the Corefile',
      [],
      { queries: [{ q: 'api.shop.svc.cluster.local. A', expect: { answerCount: 1 } }] },
      corefile(hostsBlock()),
      corefile(),
    ],
    [
      'the Service of a flow',
      [],
      { config: { nodeName: 'one' }, flows: [{ ...flow, expect: { verdict: 'accept' } }] },
      db({ selector: { app: 'none' } }),
      db(),
    ],
  ])(
    'leaves an assertion undecided if two directories define %s differently',
    async (_, objects, keys, first, last) => {
      const answer = (dev, more) =>
        answerOf(
          [api, objects],
          { ...keys, complete, ...more },
          { 'k8s/dev/a.yaml': yamlOf(dev), 'k8s/prod/a.yaml': yamlOf(last) },
        )
      expect(await answer(first)).toBe(undecided)
      expect(await answer(first, { cluster: [workload('shop/job')] })).toBe(undecided)
      const alone = await answerOf([api, objects, last], { ...keys, complete })
      expect(alone).toBe(true)
      expect([await answer(last), await answer(first, { cluster: [last].flat() })]).toEqual([alone, alone])
    },
  )

  it('does not count if files are listed instead of their directory', async () => {
    expect(await answerOf([api], { ...isolated, complete, manifests: ['k8s/all.yaml'] }, below(front()))).toBe(true)
  })

  it('leaves isolation undecided if its chart does not render, unless the files are complete', async () => {
    const files = { 'k8s/more/Chart.yaml': 'name: more' }
    expect(await answerOf([api], { ...isolated, complete }, files)).toBe(complete || undecided)
    expect(await answerOf([api], { ...connection('reaches'), complete }, files)).toBe(true)
  })

  it('is an error if it has an unreadable manifest', async () => {
    const files = { 'k8s/more/all.yaml': 'apiVersion: v1\nkind: Service\nspec: [' }
    await expect(answerOf([api], { ...isolated, complete }, files)).rejects.toThrow('more/all.yaml:3')
  })
})

describe('the load balancers of a controller', () => {
  const selector = { app: 'ingress-nginx-nginx-controller' }
  const webPorts = [
    { name: 'http', port: 80 },
    { name: 'https', port: 443 },
  ]
  const balancer = (name, spec, annotations) =>
    service(`edge/${name}`, { type: 'LoadBalancer', selector, ports: webPorts, ...spec }, { metadata: { annotations } })
  const internal = balancer('a', {}, { 'networking.gke.io/load-balancer-type': 'Internal' })
  const office = balancer('a', { loadBalancerSourceRanges: ['192.0.2.0/24'] })
  const site = [api, front(), controller('nginx', { ports: [{ containerPort: 80 }, { containerPort: 443 }] })]

  it.each([
    ['an internal and a public one', true, [internal, balancer('b')]],
    ['a public and an internal one', true, [balancer('0'), internal]],
    ['a restricted and an open one', true, [office, balancer('b')]],
    ['only an internal one', false, [internal]],
    ['only a restricted one', false, [office]],
  ])('with %s, a client on the internet gets in: %s', async (_, isOpen, balancers) => {
    const cluster = loadCluster([site, balancers])
    expect(await matcherAnswer(cluster, 'toReach', '198.51.100.7', url)).toBe(isOpen)
    expect(await matcherAnswer(cluster, 'toIsolate', '198.51.100.7', 'svc/shop/api')).toBe(!isOpen)
  })

  it('a login counts behind an internal and a public one', async () => {
    const objects = [site.with(1, front({ 'auth-url': 'https://sso.test/' })), internal, balancer('b')]
    expect(await matcherAnswer(loadCluster(objects), 'toRequireLogin', url)).toBe(true)
  })
})

describe('a Local policy and a DaemonSet with required affinity', () => {
  const requiring = (...nodeSelectorTerms) => ({
    affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } },
  })
  const term = (key, operator, ...values) => ({ matchExpressions: [{ key, operator, values }] })
  const one = node('one', '192.168.0.1', { pool: 'web', size: '4' })
  const two = node('two', '192.168.0.2', { pool: 'batch' })
  const reaches = (pod, nodes, client = workload('shop/web')) => {
    const agent = [
      workload('shop/api', { kind: 'DaemonSet', pod }),
      service('shop/api', { internalTrafficPolicy: 'Local' }),
    ]
    return matcherAnswer(loadCluster([agent, nodes, client]), 'toReach', web, 'svc/shop/api:80')
  }

  it.each([
    [[term('pool', 'In', 'web')], true],
    [[term('pool', 'In', 'batch')], undecided],
    [[term('pool', 'NotIn', 'batch')], true],
    [[term('pool', 'NotIn', 'web')], undecided],
    [[term('pool', 'Exists')], true],
    [[term('gpu', 'Exists')], undecided],
    [[term('gpu', 'DoesNotExist')], true],
    [[term('pool', 'DoesNotExist')], undecided],
    [[term('size', 'Gt', '3')], true],
    [[term('size', 'Gt', '4')], undecided],
    [[term('size', 'Lt', '5')], true],
    [[term('size', 'Lt', '4')], undecided],
    [[term('gpu', 'Exists'), term('pool', 'Exists')], true],
    [[{ matchFields: [{ key: 'metadata.name', operator: 'In', values: ['one'] }] }], true],
    [[{ matchFields: [{ key: 'metadata.name', operator: 'In', values: ['two'] }] }], undecided],
    [[{}], undecided],
  ])('%j on the only Node gives %s', async (terms, answer) => {
    expect(await reaches(requiring(...terms), [one])).toBe(answer)
  })

  it('assumes only the operating system of a Node that is not in the files', async () => {
    expect(await reaches(requiring(term('kubernetes.io/os', 'In', 'linux')), [])).toBe(true)
    expect(await reaches(requiring(term('pool', 'NotIn', 'batch')), [])).toBe(undecided)
  })

  it.each([
    ['affinity', requiring(term('pool', 'In', 'web'))],
    ['nodeSelector', { nodeSelector: { pool: 'web' } }],
  ])('passes only for a client on a Node that the %s admits', async (_, pod) => {
    const clientOn = (nodeName) => workload('shop/web', { pod: { nodeName } })
    expect(await reaches(pod, [one, two], clientOn('one'))).toBe(true)
    expect(await reaches(pod, [one, two], clientOn('two'))).toBe(undecided)
    expect(await reaches(pod, [one, two])).toBe(undecided)
    expect(await reaches(pod, [one, two], workload('shop/web', { pod }))).toBe(true)
  })
})

describe("other products' objects", () => {
  const binding = (key, name) =>
    object('elbv2.k8s.aws/v1beta1', 'TargetGroupBinding', key, { spec: { serviceRef: { name, port: 80 } } })
  function albAction(serviceName, scheme = 'internet-facing') {
    const action = { type: 'forward', forwardConfig: { targetGroups: [{ serviceName, servicePort: '80' }] } }
    const annotations = {
      'alb.ingress.kubernetes.io/scheme': scheme,
      'alb.ingress.kubernetes.io/actions.split': JSON.stringify(action),
    }
    const paths = [
      { path: '/', pathType: 'Prefix', backend: { service: { name: 'split', port: { name: 'use-annotation' } } } },
    ]
    const spec = { ingressClassName: 'alb', rules: [{ host, http: { paths } }] }
    return object('networking.k8s.io/v1', 'Ingress', 'shop/alb', { metadata: { annotations }, spec })
  }
  const udpRoute = object('traefik.io/v1alpha1', 'IngressRouteUDP', 'edge/a', {
    spec: { routes: [{ services: [{ name: 'api', namespace: 'shop' }] }] },
  })

  it.each([
    ['a TargetGroupBinding', undecided, binding('shop/a', 'api')],
    ['a TargetGroupBinding of another Service', true, binding('shop/api', 'other')],
    ['a TargetGroupBinding in another namespace', true, binding('blog/a', 'api')],
    ['an ALB action', undecided, albAction('api')],
    ['an ALB action for another Service', true, albAction('other')],
    ['an action of an internal ALB', true, albAction('api', 'internal')],
    ['a route that names the namespace', undecided, udpRoute],
  ])('beside %s, isolation is %s', async (_, answer, other) => {
    expect(await matcherAnswer(loadCluster([api, other]), 'toIsolate', '', 'svc/shop/api')).toBe(answer)
  })
})
