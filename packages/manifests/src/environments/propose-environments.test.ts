import { mkdirSync, mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { withTempRepository } from '../fixtures/repository.ts'
import { loadEnvironment } from './load-environment.ts'
import { proposeEnvironments } from './propose-environments.ts'

function proposeFor(name, text) {
  const directory = mkdtempSync(join(tmpdir(), 'propose-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  mkdirSync(join(directory, 'k8s'))
  writeFileSync(join(directory, 'k8s', name), text)
  return Object.values(proposeEnvironments(directory)).flatMap(({ sources }) => sources)
}

const service = { apiVersion: 'v1', kind: 'Service', metadata: { name: 'web' }, spec: { ports: [{ port: 80 }] } }
const withKind = (kind) => `apiVersion: v1\nkind: ${kind}\nmetadata: {name: web}\nspec: {ports: [{port: 80}]}\n`

it.each([
  ['JSON', 'web.json', JSON.stringify(service, null, 2)],
  ['a quoted kind', 'web.yaml', withKind('"Service"')],
  ['a comment after the kind', 'web.yaml', withKind('Service # public')],
  ['a List', 'web.yaml', `apiVersion: v1\nkind: List\nitems:\n- ${JSON.stringify(service)}`],
  ['a syntax error', 'web.yaml', `${withKind('Service')}status: [`],
])('proposes the directory of a manifest with %s', (_, name, text) => {
  expect(proposeFor(name, text)).toEqual([{ directory: 'k8s' }])
})

it.each([
  ['an object nested in other JSON', 'api.json', JSON.stringify({ example: service }, null, 2)],
  ['values with a kind', 'values.yaml', 'kind: Deployment\nautoscaling: {apiVersion: v2}'],
  ['a ServiceAccount', 'web.yaml', withKind('ServiceAccount')],
])('proposes nothing for %s', (_, name, text) => {
  expect(proposeFor(name, text)).toEqual([])
})

it('does not open an excluded file', () => {
  const directory = mkdtempSync(join(tmpdir(), 'propose-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  mkdirSync(join(directory, 'k8s'))
  writeFileSync(join(directory, 'k8s/web.yaml'), withKind('Service'))
  // A sparse file above the limit of a manifest's size.
  writeFileSync(join(directory, 'data.json'), '')
  truncateSync(join(directory, 'data.json'), 2 ** 30)
  expect(() => proposeEnvironments(directory)).toThrow('data.json')
  expect(proposeEnvironments(directory, undefined, ['/data.json'])).toEqual({
    k8s: { sources: [{ directory: 'k8s' }] },
  })
})

const ingress = (host, path, annotations = {}) => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'Ingress',
  metadata: { annotations },
  spec: {
    rules: [
      {
        host,
        http: { paths: [{ path, pathType: 'Prefix', backend: { service: { name: 'web', port: { number: 80 } } } }] },
      },
    ],
  },
})
const route = (rule = {}) => ({
  apiVersion: 'gateway.networking.k8s.io/v1',
  kind: 'HTTPRoute',
  spec: {
    parentRefs: [{ name: 'a' }],
    hostnames: ['a.org'],
    rules: [{ backendRefs: [{ name: 'web', port: 80 }], ...rule }],
  },
})
const root = ingress('a.org', '/')

it.each([
  ['Ingresses for one URL', root, root, false],
  ['routes for one URL', route(), route({ matches: [{ path: { value: '/' } }] }), false],
  ['an Ingress and a route for one URL', root, route(), false],
  ['two hosts', root, ingress('b.org', '/'), true],
  ['two paths', root, ingress('a.org', '/api'), true],
  ['a canary', root, ingress('a.org', '/', { 'nginx.ingress.kubernetes.io/canary': 'true' }), true],
  ['a canary that says "True"', root, ingress('a.org', '/', { 'nginx.ingress.kubernetes.io/canary': 'True' }), true],
  ['`canary: "false"`', root, ingress('a.org', '/', { 'nginx.ingress.kubernetes.io/canary': 'false' }), false],
  ['a header match', route(), route({ matches: [{ headers: [{ name: 'a', value: 'b' }] }] }), true],
  [
    'a redirect',
    route(),
    route({ backendRefs: [], filters: [{ type: 'RequestRedirect', requestRedirect: { scheme: 'https' } }] }),
    true,
  ],
])('decides whether to list the parent of directories with %s', (_, eu, us, isListed) => {
  const directory = mkdtempSync(join(tmpdir(), 'propose-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  for (const [namespace, object] of Object.entries({ eu, us })) {
    mkdirSync(join(directory, 'k8s', namespace), { recursive: true })
    const metadata = { ...object.metadata, name: 'web', namespace }
    writeFileSync(join(directory, 'k8s', namespace, 'web.json'), JSON.stringify({ ...object, metadata }, null, 2))
  }
  const listed = Object.values(proposeEnvironments(directory)).flatMap(({ sources }) => sources)
  expect(listed.map((source) => source.directory)).toEqual(isListed ? ['k8s'] : ['k8s/eu', 'k8s/us'])
})

it('renders each source once', () => {
  const rendered = []
  const render = (environment) => {
    rendered.push(...environment.sources.map(({ directory }) => directory))
    return loadEnvironment(environment)
  }
  withTempRepository({ 'dev/web.yaml': service, 'prod/web.yaml': service }, (root) => proposeEnvironments(root, render))
  expect(rendered.sort()).toEqual(['dev', 'prod'])
})
