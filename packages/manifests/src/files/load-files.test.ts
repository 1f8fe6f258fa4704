import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { InputError } from '@kubewire/analysis'
import { expect, it } from 'vitest'
import {
  argoApplication,
  fluxKustomization,
  object,
  remoteHelmRelease,
  service,
  varsConfigMap,
} from '../fixtures/objects.ts'
import { withTempRepository } from '../fixtures/repository.ts'
import { loadManifests } from '../load-manifests.ts'
import { isInstalled } from '../workspace.ts'
import { loadFiles } from './load-files.ts'

const load = (files, values = {}, hooks = undefined) =>
  withTempRepository(files, (root) => loadFiles({ filename: [root], recursive: true, ...values }, hooks))
const onlyRemote = { 'kustomization.yaml': 'resources: ["file:///absent/base"]' }

it.each([
  [undefined, undefined],
  ['shop', 'shop'],
])('with the namespace %s, an object without one is in %s', (namespace, wanted) => {
  const { snapshot } = load({ 'a.yaml': service('a') }, { namespace })
  expect([...snapshot.services].find(({ metadata }) => metadata.name === 'a').metadata.namespace).toBe(
    wanted ?? 'default',
  )
})

it.each([
  ['a release that is followed', { 'apps/a.yaml': service('a'), 'r.yaml': fluxKustomization() }, []],
  [
    'a release that is not rendered',
    { 'r.yaml': remoteHelmRelease(), 'notes.yaml': 'a: 1' },
    ['release', 'not-manifest'],
  ],
  ['a field that is not evaluated', { 'apps/a.yaml': '', 'r.yaml': argoApplication({}, { future: 1 }) }, ['field']],
  ['an encrypted object', { 'a.yaml': object('v1 Secret', 'a', undefined, { sops: { mac: 'a' } }) }, ['encrypted']],
  ['an object without a problem', { 'a.yaml': varsConfigMap({}) }, []],
])('%s gives the skips %j, and no error', (_, files, reasons) => {
  expect(load(files).skipped.map(({ reason }) => reason)).toEqual(reasons)
})

it.runIf(isInstalled('kubectl'))('a remote base gives a skip, and no error', () => {
  expect(load(onlyRemote).skipped.map(({ reason }) => reason)).toEqual(['remote'])
})

it('an object that the API server refuses is a problem, also if it is the only one', () => {
  const { objects, problems } = load({ 'a.yaml': service('a', { ports: 80 }) })
  expect([objects, problems.map(({ code }) => code)]).toEqual([[], ['CLI_OBJECT_SHAPE']])
})

it.each([
  [{}, true, /repository, found none$/],
  [{ 'notes.yaml': 'a: 1' }, true, /found none; .*notes\.yaml/],
  [{ 'notes.yaml': 'a: 1\nspec: [' }, true, /found none; .*notes\.yaml:2:\d+: error: .*expected YAML/],
  [{ 'apps/a.yaml': service('a') }, false, /found none; -R/],
])('%j with -R %s is an error that says why', (files, recursive, message) => {
  expect(() => load(files, { recursive })).toThrow(
    expect.objectContaining({ constructor: InputError, message: expect.stringMatching(message) }),
  )
})

it('shows progress at once only for a large file', () => {
  const calls = []
  const progress = (text, isSlow) => calls.push([text.split('/').at(-1), isSlow])
  load({ 'a.yaml': service('a'), 'b.json': `{}${' '.repeat(1_000_000)}` }, {}, { onProgress: progress })
  expect(calls).toEqual([
    ['a.yaml', false],
    ['b.json', true],
  ])
})

it('a program names paths or URLs, and a kustomization among them is only rendered', () => {
  const files = {
    'apps/more/a.yaml': service('a'),
    'far/kustomization.yaml': onlyRemote['kustomization.yaml'],
    'far/b.yaml': service('b'),
  }
  const { objects, skipped } = withTempRepository(files, (root) =>
    loadManifests([pathToFileURL(join(root, 'apps')), join(root, 'far')], { namespace: 'shop' }),
  )
  expect([objects.map(({ metadata }) => metadata), skipped.map(({ reason }) => reason)]).toEqual([
    [{ name: 'a', namespace: 'shop' }],
    ['remote'],
  ])
})

it.each(
  ['gateway.networking.k8s.io/v1 HTTPRoute', 'multicluster.x-k8s.io/v1alpha1 ServiceImport'].flatMap((type) => [
    [type, '{name: a, labels: null, annotations: null, finalizers: null}', []],
    [type, '{name: a, labels: {a: null}, annotations: {b: null}}', []],
    [type, '{name: a, labels: {a: 1}}', ['metadata.labels["a"]']],
    [type, '{name: a, finalizers: a}', ['metadata.finalizers']],
    [type, 'null', ['metadata.name']],
  ]),
)('a %s with the metadata %s has the errors %j', (type, metadata, paths) => {
  const [apiVersion, kind] = type.split(' ')
  const { objects, problems } = load({
    'a.yaml': `{apiVersion: ${apiVersion}, kind: ${kind}, metadata: ${metadata}, spec: {}}`,
  })
  expect(problems.filter(({ severity }) => severity === 'error').map(({ path }) => path)).toEqual(paths)
  expect(objects).toHaveLength(paths.length === 0 ? 1 : 0)
})

it.each([
  ['machine: {}\n---\napiVersion: v1alpha1\nkind: VolumeConfig\nname: a', [], [false]],
  ['apiVersion: v1alpha1\nkind: NetworkDefaultActionConfig\ningress: block', [], [true]],
  ['metadata: {name: a}\n---\napiVersion: v1alpha1\nkind: VolumeConfig', ['MODEL_NOT_AN_OBJECT'], []],
  ['a: [\n---\napiVersion: v1alpha1\nkind: VolumeConfig', ['MODEL_YAML'], []],
])('the Talos configuration %j has the problems %j, and is skipped with a digest: %j', (text, codes, digests) => {
  const { problems, skipped } = load({ 'node.yaml': text, 'a.yaml': varsConfigMap({}) })
  expect(problems.map(({ code }) => code)).toEqual(codes)
  expect(skipped.map(({ digest }) => digest !== undefined)).toEqual(digests)
})

it.each([
  ['monitor.yaml', 'receivers:\n  otlp:\n    port: 4317', true],
  ['monitor.yaml', 'extraPorts: []', true],
  ['monitor.yaml', 'service: {type: ClusterIP}', true],
  ['monitor.yaml', 'web:\n  - host: a.test', true],
  ['monitor.yaml', 'auth: {enabled: false}', true],
  ['monitor.yaml', 'ipAllowList: []', true],
  ['monitor.yaml', 'author: a\nreports: []', false],
  ['dev/docker-compose.test.yml', 'services:\n  a:\n    ports: [80]', false],
  ['package.json', '{\n"gateway": "1"\n}', false],
])('whether a diff looks at %s with %j is %s', (name, text, isLookedAt) => {
  const { skipped } = load({ [name]: text, 'a.yaml': varsConfigMap({}) })
  expect(skipped.map(({ digest }) => digest !== undefined)).toEqual([isLookedAt])
})
