import { expect, it } from 'vitest'
import {
  app,
  controllerDeployment,
  controllerService,
  deployment,
  gateway,
  ingress,
  object,
  peer,
  policy,
  route,
  routeRuleTo,
  service,
  streamRoute,
} from '../fixtures/objects.ts'
import { readManifests } from '../input/read-manifests.ts'
import { toInput } from '../input/to-input.ts'
import { explain } from './explain.ts'
import { explainAnyPath } from './isolation.ts'

const base = [...app('db'), ...app('web'), deployment('c')]
const site = (annotations, path = '/admin Prefix db') => ingress('x', [path], annotations)
const admits = (...rules) => policy('in', 'db', { ingress: rules })
const sends = (...egress) => policy('out', 'c', { policyTypes: ['Egress'], egress })
const office = { 'allowlist-source-range': '198.51.100.0/24' }
const balancer = (spec) =>
  service('db', { type: 'LoadBalancer', loadBalancerSourceRanges: ['198.51.100.0/24'], ...spec })
const fromEdge = admits({ from: [{ namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'edge' } } }] })
const edge = [
  controllerDeployment('ingress-nginx'),
  controllerService('ingress-nginx', { loadBalancerSourceRanges: ['198.51.100.0/24'] }),
]

it.each([
  ['a cluster IP', '', [], 'fails'],
  ["another Service's Ingress", '', [site({}, '/ Prefix web')], 'fails'],
  ['an Ingress', '', [site()], 'reaches'],
  ['a regex path', '', [site({ 'use-regex': 'true' }, '/v[0-9]+/x ImplementationSpecific db')], 'reaches'],
  [
    'a canary by header',
    '',
    [ingress('m', ['/admin Prefix web']), site({ canary: 'true', 'canary-by-header': 'x-new' })],
    'reaches',
  ],
  [
    'a route with a header',
    '',
    [gateway('edge'), route('r', [routeRuleTo('db', { method: 'PUT', headers: [{ name: 'a', value: 'b' }] })])],
    'reaches',
  ],
  [
    'a TCPRoute',
    '',
    [gateway('edge', { listeners: [{ name: 't', protocol: 'TCP', port: 5432 }] }), streamRoute('TCPRoute', 'db')],
    'reaches',
  ],
  ['a second Service of its Pods', '', [service('debug', { type: 'NodePort', selector: { app: 'db' } })], 'reaches'],
  ['an external IP', '', [service('db', { externalIPs: ['203.0.113.9'] })], 'reaches'],
  ['a host port', '', [deployment('db', { container: { ports: [{ containerPort: 8080, hostPort: 80 }] } })], 'reaches'],
  ['an Ingress that a policy blocks', '', [site(), admits()], 'fails'],
  ['an allow list', '203.0.113.7', [site(office)], 'fails'],
  ['an allow list and any address', '', [site(office)], 'unknown'],
  ['the node port beside source ranges', '203.0.113.7', [balancer()], 'reaches'],
  ['source ranges without a node port', '203.0.113.7', [balancer({ allocateLoadBalancerNodePorts: false })], 'fails'],
  ['authentication', '', [site({ 'auth-url': 'http://auth.test/' })], 'unknown'],
  ['a prefix whose sample another rule takes', '', [ingress('x', ['/a Prefix db', '/a Exact web'])], 'unknown'],
  ['an Ingress while it is scaled to 0', '', [site(), deployment('db', { spec: { replicas: 0 } })], 'unknown'],
  [
    'an alias behind an Ingress',
    '',
    [
      object('v1 Service', 'alias', { type: 'ExternalName', externalName: 'db.default.svc.cluster.local' }),
      site({}, '/ Prefix alias'),
    ],
    'unknown',
  ],
  ['a default backend', '', [site({ 'default-backend': 'db' }, '/ Prefix web')], 'unknown'],
  [
    'a route of Traefik',
    '',
    [object('traefik.io/v1alpha1 IngressRoute', 'r', { services: [{ name: 'db' }] })],
    'unknown',
  ],
  ['no policy', 'deploy/c', [], 'reaches'],
  ['a policy for another client', 'deploy/c', [admits({ from: [peer('web')] })], 'fails'],
  ['a denial of DNS alone', 'deploy/c', [sends({ ports: [{ port: 8080 }] })], 'reaches'],
  ['a port that no Service lists', 'deploy/c', [admits({ ports: [{ port: 9, protocol: 'UDP' }] })], 'reaches'],
  [
    'ranges that overlap',
    'deploy/c',
    [admits({ ports: [{ port: 1, endPort: 9 }] }), sends({ ports: [{ port: 9, endPort: 20 }] })],
    'reaches',
  ],
  [
    'ranges that do not',
    'deploy/c',
    [admits({ ports: [{ port: 1, endPort: 8 }] }), sends({ ports: [{ port: 9, endPort: 20 }] })],
    'fails',
  ],
  ['the ingress controller', 'deploy/c', [fromEdge, ...edge, site()], 'reaches'],
  ['a controller that it may not call', 'deploy/c', [fromEdge, ...edge, site(), sends()], 'fails'],
])('%s, from "%s"', (_, from, objects, verdict) => {
  for (const name of ['svc/db', 'deploy/db']) {
    const found = explainAnyPath([...base, ...objects], { from, to: name })
    expect(found.verdict, found.summary).toBe(verdict)
  }
})

it('does not trust what is not rendered, or Pods that it has not seen', () => {
  const input = { ...toInput(base), skipped: [{ name: 'r', reason: 'release', digest: '1' }] }
  expect(explainAnyPath(input, { to: 'svc/db' }).verdict).toBe('unknown')
  expect(explainAnyPath([...base, service('x'), policy('p', '')], { from: 'deploy/c', to: 'svc/x' }).verdict).toBe(
    'unknown',
  )
})

it('advises keeping one definition of a repeated object, since the input may be one environment already', () => {
  const repeated = [admits(), admits({ from: [peer('web')] })].map((one) => JSON.stringify(one))
  const input = readManifests([...base.map((one) => JSON.stringify(one)), ...repeated].join('\n---\n'))
  const { verdict, summary } = explainAnyPath(input, { to: 'svc/db' })
  expect(verdict).toBe('unknown')
  expect(summary).toContain('has several definitions; keep only one in the input')
})

it.each([
  ['', 'svc/bd'],
  ['', 'deploy/bd'],
  ['deploy/x', 'svc/db'],
  ['', 'svc/db:80'],
  ['', 'db.default'],
])('rejects "%s" to %s', (from, name) => {
  expect(() => explainAnyPath(base, { from, to: name }, { isComplete: true })).toThrow(/not in the input|expected svc/)
})

it.each([
  ['an Ingress', [site()], 'svc/db:80', 'reaches'],
  ['a route', [gateway('edge'), route('r', [routeRuleTo('db')])], 'svc/db:80', 'reaches'],
  ['an Ingress for another port', [site()], 'svc/db:81', 'fails'],
  ['nothing', [], 'svc/db:80', 'fails'],
])('one connection from outside to a Service that %s publishes', async (_, objects, name, verdict) => {
  expect((await explain([...base, ...objects], { to: name })).verdict).toBe(verdict)
})
