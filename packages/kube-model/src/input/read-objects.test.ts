import { expect, it } from 'vitest'
import { parseManifests } from '../manifest.ts'
import { snapshotOf } from '../snapshot.ts'
import { readObjects } from './read-objects.ts'

const item = { metadata: { name: 'web' }, spec: { ports: [{ port: 80 }] } }
const web = { apiVersion: 'v1', kind: 'Service', ...item }
class V1Service {}

it.each([
  ['one object', web],
  ['nested arrays and sets', [[new Set([web])]]],
  ['a list response', { apiVersion: 'v1', kind: 'ServiceList', items: [item] }],
  ["kubectl's List", { apiVersion: 'v1', kind: 'List', items: [web] }],
  ["the items of client-node's list", [Object.assign(new V1Service(), item)]],
  ['text', JSON.stringify(web)],
  ['bytes', Buffer.from(JSON.stringify(web))],
  ['parsed manifests', parseManifests(JSON.stringify(web), 'web.json')],
])('reads %s, with defaults and no assumed address', (_, source) => {
  const { objects, problems } = readObjects(source)
  expect(problems).toEqual([])
  expect(objects).toMatchObject([{ kind: 'Service', metadata: { namespace: 'default' } }])
  expect(objects[0].spec).toEqual({ type: 'ClusterIP', ports: [{ port: 80, protocol: 'TCP', targetPort: 80 }] })
})

it.each([
  ['a copied list item', { ...item }, 'MODEL_NOT_AN_OBJECT', 'kind'],
  ['null', null, 'MODEL_NOT_AN_OBJECT', 'kind'],
  ['a list without a kind', { items: [item] }, 'MODEL_NOT_AN_OBJECT', 'kind'],
  [
    'a list of a removed API',
    { apiVersion: 'extensions/v1beta1', kind: 'IngressList', items: [item] },
    'MODEL_FIELD_TYPE',
    'apiVersion',
  ],
  ['fields that only look like parsed manifests', { objects: [], problems: 5 }, 'MODEL_NOT_AN_OBJECT', 'kind'],
  ['undefined', undefined, 'MODEL_NOT_AN_OBJECT', 'kind'],
  ['a file name', 'cluster.yaml', 'MODEL_NOT_AN_OBJECT', ''],
  ['broken YAML', 'a: [', 'MODEL_YAML', ''],
  ['a removed API', { ...item, kind: 'Ingress', apiVersion: 'extensions/v1beta1' }, 'MODEL_FIELD_TYPE', 'apiVersion'],
  ['no name', { ...web, metadata: {} }, 'MODEL_FIELD_TYPE', 'metadata.name'],
  ['ports that are no list', { ...web, spec: { ports: 80 } }, 'MODEL_FIELD_TYPE', 'spec.ports'],
  [
    'an unquoted annotation',
    { kind: 'Ingress', metadata: { name: 'a', annotations: { b: true } } },
    'MODEL_FIELD_TYPE',
    'metadata.annotations.b',
  ],
])('names %s and keeps the other objects', (_, bad, code, path) => {
  expect(readObjects([bad, web])).toMatchObject({ objects: [{ kind: 'Service' }], problems: [{ code, path }] })
})

it('assumes an address for a preview, and says so', () => {
  const { objects, problems } = readObjects(JSON.stringify(web), { isPreview: true })
  expect(objects[0].spec.clusterIP).toMatch(/^10\./)
  expect(problems).toMatchObject([{ severity: 'warning', object: { name: 'web' } }])
})

it("does not quote a Secret's value", () => {
  const { problems } = readObjects({ kind: 'Secret', metadata: { name: 'pin' }, stringData: { pin: 4711 } })
  expect(problems).toHaveLength(1)
  expect(JSON.stringify(problems)).not.toContain('4711')
})

const withSpec = (kind, spec) => ({ kind, metadata: { name: 'a' }, spec })
const withPath = (path) => withSpec('Ingress', { rules: [{ http: { paths: [path] } }] })
const backend = { service: { name: 'web', port: { number: 80 } } }
const inPath = 'spec.rules.0.http.paths.0'

it.each([
  [withSpec('Servise', {}), 'kind', 'did you mean Service?'],
  [withSpec('Service', [{}]), 'spec', 'expected object, got array'],
  [withSpec('Service', { type: 'Loadbalancer' }), 'spec.type', 'got "Loadbalancer"'],
  [withSpec('Service', { externalTrafficPolicy: 'local' }), 'spec.externalTrafficPolicy', '"Local"'],
  [withSpec('Service', { internalTrafficPolicy: 'local' }), 'spec.internalTrafficPolicy', '"Local"'],
  [
    withSpec('Service', { loadBalancerSourceRanges: '10.0.0.0/8' }),
    'spec.loadBalancerSourceRanges',
    'expected array, got string',
  ],
  [withSpec('Service', { ports: [{ port: '80' }] }), 'spec.ports.0.port', 'expected number'],
  [{ ...web, status: { loadBalancer: { ingress: [{ ip: 5 }] } } }, 'status.loadBalancer.ingress.0.ip', 'got number'],
  [
    { ...withSpec('EndpointSlice'), endpoints: [{ conditions: { ready: 'false' } }] },
    'endpoints.0.conditions.ready',
    'boolean',
  ],
  [{ ...withSpec('ConfigMap'), data: ['a'] }, 'data', 'got array'],
  [{ ...withSpec('Ingress'), apiVersion: 'networking.k8s.io/v1beta1' }, 'apiVersion', 'convert it'],
  [withSpec('Ingress', { tls: [{ hosts: ['a.example;'] }] }), 'spec.tls.0.hosts.0', 'expected a host name'],
  [withPath({ path: 'admin/', backend }), `${inPath}.path`, 'starts with /'],
  [withPath({ pathType: 'prefix', backend }), `${inPath}.pathType`, '"Prefix"'],
  [
    withPath({ backend: { service: { name: 5, port: { number: 80 } } } }),
    `${inPath}.backend.service.name`,
    'got number',
  ],
  [
    withPath({ backend: { service: { name: 'a', port: { number: '80' } } } }),
    `${inPath}.backend.service.port.number`,
    'got string',
  ],
  [withPath({ path: '/' }), `${inPath}.backend`, 'got undefined'],
  [withPath({ backend: {} }), `${inPath}.backend`, 'expected a resource, or a service'],
  [withPath({ backend: { service: { name: 'web' } } }), `${inPath}.backend`, 'a port'],
  [withPath({ backend: { service: { port: { name: 'http' } } } }), `${inPath}.backend`, 'a name'],
])('rejects %j, and hands it back', (bad, path, text) => {
  const problem = { severity: 'error', path, message: expect.stringContaining(text) }
  expect(readObjects(bad)).toMatchObject({
    objects: [],
    unreadableInputs: [{ source: bad, problem }],
    problems: [problem],
  })
})

it.each([
  ...['ClusterIP', 'NodePort', 'LoadBalancer', 'ExternalName', ''].map((type) => withSpec('Service', { type })),
  ...['Cluster', 'Local'].map((one) => withSpec('Service', { externalTrafficPolicy: one, internalTrafficPolicy: one })),
  ...['Exact', 'Prefix', 'ImplementationSpecific'].map((pathType) => withPath({ path: '/a', pathType, backend })),
  withPath({ path: '', backend: { resource: { kind: 'Bucket' } } }),
  withPath({ backend: { service: { name: 'web', port: { name: 'http' } } } }),
  withSpec('Ingress', { tls: [{ hosts: ['*.a-b.example'] }] }),
  { ...withSpec('ConfigMap'), data: [] },
  { ...withSpec('Gateway'), apiVersion: 'gateway.networking.k8s.io/v1beta1' },
  withSpec('Egress', {}),
])('accepts %j', (good) => {
  expect(readObjects(good)).toMatchObject({ objects: [{ kind: good.kind }], unreadableInputs: [], problems: [] })
})

it.each([
  ['loadBalancerSourceRange', 'loadBalancerSourceRanges'],
  ['loadbalancerSourceRange', 'loadBalancerSourceRanges'],
  ['port', 'ports'],
])('warns of the field %s, and keeps the object', (key, meant) => {
  expect(readObjects(withSpec('Service', { [key]: [], selector: {} }))).toMatchObject({
    objects: [{ kind: 'Service' }],
    problems: [
      { code: 'MODEL_FIELD_UNKNOWN', severity: 'warning', path: 'spec', message: expect.stringContaining(`${meant}?`) },
    ],
  })
})

it('does not fall back to an earlier version of an object, which may lack its protection', () => {
  const broken = { ...web, metadata: { name: 'web', namespace: 'default' }, spec: { loadBalancerSourceRanges: 5 } }
  expect(readObjects([web, broken]).objects).toEqual([])
  expect(readObjects([broken, web])).toMatchObject({
    objects: { length: 1 },
    unreadableInputs: [],
    problems: { length: 1 },
  })
  expect(readObjects([web, { ...broken, apiVersion: 'serving.knative.dev/v1' }]).objects).toHaveLength(1)
  expect(readObjects([web, { ...broken, metadata: { name: 'web', namespace: 'shop' } }]).objects).toHaveLength(1)
})

it('takes null in a map for an empty text, and undefined for no entry', () => {
  const configMap = { kind: 'ConfigMap', metadata: { name: 'a' }, data: { blank: null, unset: undefined } }
  expect(readObjects(configMap).objects[0].data).toStrictEqual({ blank: '' })
  expect([...snapshotOf([configMap]).configMaps][0].data).toStrictEqual({ blank: '' })
})

it.each([
  ['a: [\n---\nGOOD', 'a: ['],
  ['--- # one\nb: 1\nc: 2\n--- # two\nGOOD', 'b: 1\nc: 2'],
  ['GOOD\n---\nb: 1\na: [\n---\nGOOD', 'b: 1\na: ['],
  ['GOOD\n---\nb: 1', 'b: 1'],
])('hands back the text of the broken document in %j', (text, source) => {
  expect(readObjects(text.replaceAll('GOOD', JSON.stringify(web))).unreadableInputs).toMatchObject([{ source }])
})

it('says which of several texts is broken', () => {
  const { problems } = readObjects([JSON.stringify(web), 'a: [', JSON.stringify(web)])
  expect(problems).toMatchObject([{ position: { file: 'manifests #2' } }])
})

it.each([
  ['networking.internal.knative.dev/v1alpha1', true],
  ['networking.gke.io/v1', true],
  ['networking.x-k8s.io/v1', true],
  ['networking.ks8.io/v1', false],
  ['networking.io/v1', false],
  ['extensions/v1', false],
])('takes %s for another group: %s', (apiVersion, isOther) => {
  const { lookalikeResources, validationWarnings } = readObjects({
    ...withSpec('Ingress', { defaultBackend: backend }),
    apiVersion,
  })
  expect([lookalikeResources.length, validationWarnings.map(({ path }) => path)]).toEqual(
    isOther ? [1, []] : [0, ['apiVersion']],
  )
})

it('gives the line of a wrong type', () => {
  const text = 'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata:\n  a: b\n  c.d: 5'
  expect(readObjects(text).problems).toMatchObject([{ position: { line: 6 } }])
})

it('names an unknown field, unless the object comes from a cluster', () => {
  expect(readObjects({ ...web, newer: 1 })).toMatchObject({ objects: [{}], problems: [{ severity: 'warning' }] })
  expect(readObjects({ ...web, newer: 1, metadata: { name: 'web', uid: '1' } }).problems).toEqual([])
})

it.each(['Service', 'Pod'])('skips a %s that contains itself, and reads a deep one', (kind) => {
  const cyclic = { ...web, kind }
  cyclic.parents = [cyclic, cyclic]
  expect(readObjects(cyclic).problems).toMatchObject([{ message: expect.stringContaining('contains itself') }])
  const deep = Array(9000)
    .fill()
    .reduce((inner) => ({ inner }), {})
  expect(readObjects({ ...web, kind, deep }).objects).toHaveLength(1)
})

it('stores an IngressClass without a namespace, a Namespace with its label, and a name for a generateName', () => {
  const metadata = { name: 'a', namespace: 'shop' }
  const given = [
    { kind: 'IngressClass', metadata },
    { kind: 'Namespace', metadata },
    { ...web, metadata: { generateName: 'a-' } },
  ]
  expect(readObjects(given).objects.map((one) => one.metadata)).toEqual([
    { name: 'a' },
    { name: 'a', labels: { 'kubernetes.io/metadata.name': 'a' } },
    { name: expect.stringMatching(/^a-\w+$/), generateName: 'a-', namespace: 'default' },
  ])
})
