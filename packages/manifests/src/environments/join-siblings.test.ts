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
    const file = join(root, /\.\w+$/.test(path) ? path : `${path}/all.yaml`)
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
  expect(propose({ a: [first], b: [second] })).toEqual({ default: 'a b' })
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
  expect(propose({ a: first, b: second })).toEqual({ a: 'a', b: 'b' })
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
  expect(propose(files)).toEqual({ dev: 'dev', prod: 'prod' })
})

it('adds a file of Namespaces above the directories, and nothing that is unrelated', () => {
  const files = { 'shop.yaml': [namespace('shop')], web: app('web'), other: [namespace('blog')] }
  expect(propose(files)).toEqual({ default: 'shop.yaml web' })
})

it.each([
  ['unrelated applications', { 'k8s/web': app('web'), 'k8s/api': app('api') }, 'k8s'],
  ['nested directories', { 'k8s/a/web': app('web'), 'k8s/a/api': app('api'), 'k8s/b/db': app('db') }, 'k8s'],
  ['a single subdirectory', { 'deploy/k8s/web': app('web'), 'deploy/k8s/api': app('api') }, 'deploy/k8s'],
  [
    'Namespaces',
    { 'k8s/web': app('web'), 'k8s/blog': [namespace('blog')], 'k8s/shop.yaml': [namespace('shop')] },
    'k8s',
  ],
  ['documentation', { 'k8s/web': app('web'), 'k8s/local-path': app('api'), 'k8s/docs/README.md': ['text'] }, 'k8s'],
])('lists the parent of %s', (_, files, parent) => {
  expect(propose(files)).toEqual({ k8s: parent })
})

it.each([
  ['environments', { 'k8s/dev': app('web'), 'k8s/prod': app('api') }],
  ['environments further down', { 'k8s/web/staging': app('web'), 'k8s/api': app('api') }],
  ['names that end in an environment', { 'k8s/web-dev': app('web'), 'k8s/web-prod': app('api') }],
  ['clusters', { 'clusters/east': app('web'), 'clusters/west': app('api') }],
  ['equal copies', { 'k8s/a': app('web'), 'k8s/b': app('web') }],
  ['an unreadable file', { 'k8s/a': app('web'), 'k8s/b': [service('api'), 'apiVersion: v1\nkind: Service\nspec: ['] }],
  ['source code', { 'src/a/k8s': app('web'), 'src/b/k8s': app('api'), 'src/b/main.go': ['package main'] }],
  ['test data', { 'k8s/a': app('web'), 'k8s/b': app('api'), 'k8s/testdata': app('db') }],
])('does not list the parent of %s', (_, files) => {
  expect(Object.values(propose(files)).sort()).toEqual(Object.keys(files).slice(0, 2).sort())
})

it('does not list the parent of a kustomization', () => {
  const files = { 'k8s/a': app('web'), 'k8s/b': app('api'), 'k8s/c/kustomization.yaml': ['resources: []'] }
  expect(propose(files)).toEqual({ a: 'k8s/a', b: 'k8s/b', c: 'k8s/c' })
})
