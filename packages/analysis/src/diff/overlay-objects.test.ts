import { expect, it } from 'vitest'
import { endpointSlice, object, service } from '../fixtures/objects.ts'
import { simulateKubectlApply } from './overlay-objects.ts'

const addresses = { clusterIP: '10.96.4.4', clusterIPs: ['10.96.4.4'], ipFamilies: ['IPv4'] }
const livePorts = [
  { port: 53, protocol: 'UDP', nodePort: 30_053 },
  { port: 53, nodePort: 31_053 },
  { port: 80, protocol: 'TCP', nodePort: 30_080 },
  { port: 81 },
]
const live = { type: 'LoadBalancer', ...addresses, healthCheckNodePort: 32_000, ports: livePorts }
const applied = (old, spec) =>
  simulateKubectlApply([object('v1 Service', 'tea', old)], [object('v1 Service', 'tea', spec)])[0].spec

it.each([
  ['its addresses', {}, addresses],
  ['its addresses, if the file leaves them empty', { clusterIP: '' }, addresses],
  ['the address of the file', { clusterIP: 'None' }, { clusterIP: 'None' }],
  ['the families of the file', { ipFamilies: ['IPv6'] }, { ...addresses, ipFamilies: ['IPv6'] }],
  ['no address as an ExternalName', { type: 'ExternalName' }, { type: 'ExternalName' }],
  ['no node port as a ClusterIP', { ports: [{ port: 80 }] }, { ...addresses, ports: [{ port: 80 }] }],
  [
    'its health check port',
    { type: 'LoadBalancer' },
    { ...addresses, type: 'LoadBalancer', healthCheckNodePort: 32_000 },
  ],
  [
    'the health check port of the file',
    { type: 'LoadBalancer', healthCheckNodePort: 32_001 },
    { ...addresses, type: 'LoadBalancer', healthCheckNodePort: 32_001 },
  ],
  [
    'its health check port, if the file has 0',
    { type: 'LoadBalancer', healthCheckNodePort: 0 },
    { ...addresses, type: 'LoadBalancer', healthCheckNodePort: 32_000 },
  ],
])('an applied Service has %s', (_, spec, wanted) => {
  expect(applied(live, spec)).toStrictEqual(wanted)
})

it.each([
  [{}, { type: 'NodePort', ports: [{ port: 80 }] }, {}],
  [{ clusterIP: '10.96.4.4' }, {}, { clusterIP: '10.96.4.4' }],
])('nothing is made up for what the live Service %j lacks', (old, spec, more) => {
  expect(applied(old, spec)).toStrictEqual({ ...spec, ...more })
})

it.each([
  [{ port: 80 }, { nodePort: 30_080 }],
  [{ port: 53, protocol: 'TCP' }, { nodePort: 31_053 }],
  [{ port: 53, protocol: 'UDP' }, { nodePort: 30_053 }],
  [{ port: 80, nodePort: 30_001 }, {}],
  [{ port: 80, nodePort: 0 }, { nodePort: 30_080 }],
  [{ port: 81 }, {}],
  [{ port: 82 }, {}],
])('the port %j keeps %j', (port, kept) => {
  for (const type of ['NodePort', 'LoadBalancer'])
    expect(applied(live, { type, ports: [port] }).ports).toStrictEqual([{ ...port, ...kept }])
})

it('an object keeps its age and status, and is otherwise what the file says', () => {
  const ingress = (spec, metadata, rest) => object('networking.k8s.io/v1 Ingress', 'a', spec, metadata, rest)
  const [age, status] = [{ creationTimestamp: '2000-01-01T00:00:00Z' }, { status: { loadBalancer: {} } }]
  const file = ingress({ rules: [] }, { labels: { a: 'new' } })
  expect(simulateKubectlApply([ingress({ tls: [] }, { ...age, labels: { b: 'old' } }, status)], [file])).toStrictEqual([
    ingress({ rules: [] }, { ...age, labels: { a: 'new' } }, status),
  ])
  expect(simulateKubectlApply([ingress({})], [file])).toStrictEqual([file])
})

it.each([
  ['the same Pods keeps its slices', service('tea', { type: 'NodePort' }), ['tea', 'tea', 'milk', 'milk']],
  ['other Pods loses them', service('tea', { selector: { app: 'next' } }), ['tea', 'milk', 'milk']],
  ['no Pods any more loses them', service('tea', { selector: undefined }), ['tea', 'milk', 'milk']],
])('a Service that selects %s', (_, file, names) => {
  const objects = ['tea', 'milk'].flatMap((name) => [service(name), endpointSlice(name, ['10.0.0.1'])])
  expect(simulateKubectlApply(objects, [file]).map(({ metadata }) => metadata.name)).toEqual(names)
})

it('a workload with the name of a Service does not affect its slices', () => {
  const workload = (app) => object('apps/v1 Deployment', 'tea', { selector: { app } })
  expect(simulateKubectlApply([workload('a'), endpointSlice('tea', [])], [workload('b')])).toHaveLength(2)
})

it('only slices go with the selector', () => {
  const labelled = object('v1 ConfigMap', 'a', undefined, { labels: { 'kubernetes.io/service-name': 'tea' } })
  expect(simulateKubectlApply([service('tea'), labelled], [service('tea', { selector: {} })])).toContain(labelled)
})

it('a new object is added, in the default namespace unless it names one', () => {
  const file = { apiVersion: 'v1', kind: 'Service', metadata: { name: 'cup' } }
  expect(simulateKubectlApply([service('milk')], [file])[1].metadata).toEqual({ name: 'cup', namespace: 'default' })
})

it('adds a Knative Service, and keeps the live core Service of the same name and its slices', () => {
  const objects = [service('tea'), endpointSlice('tea', ['10.0.0.1'])]
  const knative = (spec) => object('serving.knative.dev/v1 Service', 'tea', spec)
  const file = knative({ template: {} })
  expect(simulateKubectlApply(objects, [file])).toStrictEqual([...objects, file])
  expect(simulateKubectlApply([...objects, knative({ selector: { a: 'b' } })], [file])).toStrictEqual([
    ...objects,
    file,
  ])
})

it.each([
  ['gateway.networking.k8s.io/v1beta1', 'gateway.networking.k8s.io/v1', 'HTTPRoute'],
  ['extensions/v1beta1', 'networking.k8s.io/v1', 'Ingress'],
])('an object of %s replaces the live %s %s', (fileVersion, liveVersion, kind) => {
  const file = object(`${fileVersion} ${kind}`, 'tea', { rules: [] })
  expect(simulateKubectlApply([object(`${liveVersion} ${kind}`, 'tea', {})], [file])).toStrictEqual([file])
})
