import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { pathOfSource } from './config.ts'
import { proposeEnvironments } from './propose-environments.ts'

/** Takes the objects by directory or file, and returns the paths of each environment's sources. */
function propose(objectsByPath) {
  const root = mkdtempSync(join(tmpdir(), 'join-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  for (const [path, objects] of Object.entries(objectsByPath)) {
    const file = join(root, path.endsWith('.yaml') ? path : `${path}/all.yaml`)
    mkdirSync(dirname(file), { recursive: true })
    writeFileSync(file, objects.map((one) => `---\n${typeof one === 'string' ? one : JSON.stringify(one)}\n`).join(''))
  }
  const entries = Object.entries(proposeEnvironments(root))
  return Object.fromEntries(entries.map(([name, { sources }]) => [name, sources.map(pathOfSource).join(' ')]))
}

const object = (apiVersion, kind, name, spec, namespace = 'shop') => ({
  apiVersion,
  kind,
  metadata: { name, namespace },
  spec,
})
const namespace = (name, labels) => ({ apiVersion: 'v1', kind: 'Namespace', metadata: { name, labels } })
const service = (name, inNamespace) =>
  object('v1', 'Service', name, { selector: { app: name }, ports: [{ port: 80 }] }, inNamespace)
function workload(name, container = {}, inNamespace = 'shop') {
  const template = { metadata: { labels: { app: name } }, spec: { containers: [{ name, image: name, ...container }] } }
  return object('apps/v1', 'Deployment', name, { selector: { matchLabels: { app: name } }, template }, inNamespace)
}
const app = (name, container) => [service(name), workload(name, container)]
const ingress = (name) =>
  object('networking.k8s.io/v1', 'Ingress', name, { defaultBackend: { service: { name, port: { number: 80 } } } })
const policy = (spec) =>
  object('networking.k8s.io/v1', 'NetworkPolicy', 'a', { podSelector: { matchLabels: { app: 'none' } }, ...spec })
const gatewayObject = (kind, spec, inNamespace) => object('gateway.networking.k8s.io/v1', kind, 'a', spec, inNamespace)
const gateway = gatewayObject(
  'Gateway',
  { gatewayClassName: 'eg', listeners: [{ name: 'a', port: 80, protocol: 'HTTP' }] },
  'edge',
)
const grant = gatewayObject('ReferenceGrant', {
  from: [{ group: 'gateway.networking.k8s.io', kind: 'Gateway', namespace: 'edge' }],
  to: [{ group: '', kind: 'Secret' }],
})

it.each([
  ["a Service's selector", service('web'), workload('web')],
  ['a backend', ingress('web'), service('web')],
  ["a policy's selector", policy({ podSelector: {} }), workload('web')],
  [
    "a policy's peer",
    policy({ ingress: [{ from: [{ podSelector: { matchLabels: { app: 'web' } } }] }] }),
    workload('web'),
  ],
  [
    'a namespace selector',
    policy({ ingress: [{ from: [{ namespaceSelector: { matchLabels: { a: 'b' } } }] }] }),
    namespace('edge', { a: 'b' }),
  ],
  ['a parent', gatewayObject('HTTPRoute', { parentRefs: [{ name: 'a', namespace: 'edge' }] }), gateway],
  ['a grant', grant, gateway],
  ['a namespace', service('web'), namespace('shop')],
  [
    'a URL in a variable',
    workload('web', { env: [{ name: 'A', value: 'http://api.blog:80/' }] }),
    service('api', 'blog'),
  ],
])('joins directories that are related by %s', (_, first, second) => {
  expect(propose({ 'k8s/a': [first], 'k8s/b': [second] })).toEqual({ k8s: 'k8s/a k8s/b' })
})

it.each([
  ['unrelated applications', app('web'), app('api')],
  ['a selector in another namespace', [service('web')], [workload('web', {}, 'blog')]],
  ['two definitions of a workload', app('web'), app('web', { image: 'web:2' })],
  [
    'a directory with an unreadable file',
    [service('web')],
    [workload('web'), 'apiVersion: v1\nkind: Service\nspec: ['],
  ],
  ['equal copies', app('web'), app('web')],
])('keeps apart %s', (_, first, second) => {
  expect(propose({ 'k8s/a': first, 'k8s/b': second })).toEqual({ a: 'k8s/a', b: 'k8s/b' })
})

it('gives the remaining siblings to each directory that defines an object differently', () => {
  expect(propose({ dev: app('web'), prod: app('web', { image: 'web:2' }), edge: [ingress('web')] })).toEqual({
    dev: 'dev edge',
    prod: 'edge prod',
  })
})

it('joins siblings before their cousins', () => {
  const services = [service('web')]
  const files = {
    'dev/a': services,
    'dev/b': [workload('web')],
    'prod/a': services,
    'prod/b': [workload('web', { image: 'web:2' })],
  }
  expect(propose(files)).toEqual({ dev: 'dev/a dev/b', prod: 'prod/a prod/b' })
})

it('adds a file of Namespaces above the directories, and nothing that is unrelated', () => {
  const files = { 'k8s/shop.yaml': [namespace('shop')], 'k8s/web': app('web'), 'k8s/other': [namespace('blog')] }
  expect(propose(files)).toEqual({ k8s: 'k8s/shop.yaml k8s/web' })
})
