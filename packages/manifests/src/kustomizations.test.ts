import { rmSync } from 'node:fs'
import { basename, join, relative } from 'node:path'
import { expect, it } from 'vitest'
import { withTempRepository } from './fixtures/repository.ts'
import { buildKustomization, isInside, readKustomization, repositoryRoot, withEdits } from './kustomizations.ts'

/** The kustomization of a directory that has these files, with paths that count from there. */
const read = (fields, ...names) =>
  withTempRepository(Object.fromEntries(names.map((name) => [name, ''])), (root) => {
    const one = buildKustomization(join(root, 'kustomization.yaml'), fields)
    return { ...one, localPaths: one.localPaths.map((path) => relative(root, path)) }
  })

it.each([
  ...[
    'resources',
    'bases',
    'components',
    'crds',
    'configurations',
    'generators',
    'transformers',
    'validators',
    'patchesStrategicMerge',
  ].map((key) => ({ [key]: ['a', 'absent'] })),
  ...['patches', 'patchesJson6902', 'replacements'].map((key) => ({ [key]: [null, { path: 'a', patch: 'b' }] })),
  { openapi: { path: 'a' } },
  { configMapGenerator: [{ name: 'b', files: ['key=a'] }] },
  { configMapGenerator: [{ env: 'a' }] },
  { secretGenerator: [{ envs: ['a'] }] },
  { helmCharts: [null, { name: 'web', valuesFile: 'a' }] },
  { helmCharts: [{ name: 'web', additionalValuesFiles: ['a'] }] },
])('%j uses the file a', (fields) => {
  expect(read({ namePrefix: 'b', ...fields }, 'a', 'b')).toMatchObject({ localPaths: ['a'], remoteRefs: [] })
})

it('only what stands before the first = of a generator is a key', () => {
  expect(read({ configMapGenerator: [{ files: ['env/a=b'] }] }, 'env/a=b').localPaths).toEqual(['env/a=b'])
})

it.each([
  ['https://example.test/a.yaml', true],
  ['git@host:a/b', true],
  ['git::host/a', true],
  ['github.com/a/b?ref=v1', true],
  ['git.my-host.example.test:a/b', true],
  ['absent.yaml', false],
  ['../absent.d/a.yaml', false],
  ['absent/git@a', false],
  ['local.d/a.yaml', false],
])('the resource %j is remote: %s', (path, isRemote) => {
  const { remoteRefs, offlineFields } = read({ resources: ['a.yaml', path], namespace: 'shop' }, 'local.d/a.yaml')
  expect(remoteRefs).toEqual(isRemote ? [path] : [])
  expect(offlineFields).toMatchObject({ resources: isRemote ? ['a.yaml'] : ['a.yaml', path], namespace: 'shop' })
})

it('an inline patch with a URL is not remote', () => {
  expect(read({ patchesStrategicMerge: ['kind: Ingress\nurl: https://example.test'] }).remoteRefs).toEqual([])
})

it('a remote patch keeps a kustomization from rendering, so it is named before a remote resource', () => {
  const [resource, path] = ['https://example.test/a.yaml', 'https://example.test/patch.yaml']
  expect(read({ resources: [resource], patches: [{ path }] }).remoteRefs).toEqual([path, resource])
})

const repo = 'https://charts.test'

it.each([
  [{ name: 'web' }, undefined, 'charts/web'],
  [{ name: 'web', version: '1' }, undefined, 'charts/web'],
  [{ name: 'web', repo }, undefined, 'charts/web'],
  [{ name: 'web', repo, version: '1' }, undefined, 'charts/web-1/web'],
  [{ name: 'web' }, { chartHome: 'own' }, 'own/web'],
])('the chart %j with the globals %j is at %s, and is downloaded only from a repo', (entry, helmGlobals, path) => {
  const fields = { helmCharts: [entry], helmGlobals }
  expect(read(fields, `${path}/Chart.yaml`)).toMatchObject({
    localPaths: [path],
    remoteRefs: [],
    offlineFields: { helmCharts: [entry] },
  })
  expect(read(fields)).toMatchObject(
    entry.repo ? { remoteRefs: ['chart web'], offlineFields: { helmCharts: [] } } : { remoteRefs: [] },
  )
})

it.each([
  [{ bases: [repo], components: [repo] }, true],
  [{ resources: [repo], generators: ['a'] }, true],
  [{ resources: [repo], patches: [{ path: repo }] }, false],
  [{ helmCharts: [{ name: 'web', repo }], generators: ['a'] }, false],
  [{ helmCharts: [{ name: 'web', repo }], helmChartInflationGenerator: [{}] }, false],
])('%j renders without downloads: %s', (fields, renders) => {
  expect(read(fields).offlineFields !== undefined).toBe(renders)
})

it.each([
  ['kustomization.yaml', 'namespace: a', { namespace: 'a' }],
  ['kustomization.yml', '', {}],
  ['Kustomization', 'resources: [', {}],
])('the file %s with %j has the fields %j', (name, text, fields) => {
  const [own, none] = withTempRepository({ [`app/${name}`]: text }, (root) =>
    [join(root, 'app'), root].map(readKustomization),
  )
  expect([basename(own.file), own.fields, none]).toEqual([name, fields, undefined])
})

it('edits append to lists, merge into maps and replace the rest', () => {
  const written = { patches: ['a'], commonLabels: { a: '1', b: '1' }, namePrefix: 'dev-', namespace: 'shop' }
  const edits = { patches: ['b'], commonLabels: { b: '2' }, namePrefix: 'prod-', labels: ['c'] }
  expect(withEdits({ file: '/absent/kustomization.yaml', fields: written }, edits).fields).toEqual({
    patches: ['a', 'b'],
    commonLabels: { a: '1', b: '2' },
    namePrefix: 'prod-',
    namespace: 'shop',
    labels: ['c'],
  })
})

it.each([
  ['/a/b', true],
  ['/a/b/c', true],
  ['/a/b/..c', true],
  ['/a', false],
  ['/a/bc', false],
])('%s is inside /a/b: %s', (path, isIn) => {
  expect(isInside(path, '/a/b')).toBe(isIn)
})

it('the root is the nearest work tree, or else the directory itself', () => {
  withTempRepository({ 'a/b/c.yaml': '', 'module/.git': '', 'module/a/b.yaml': '' }, (root) => {
    const rootOf = (path) => relative(root, repositoryRoot(join(root, path)))
    expect(['a/b', 'module/a'].map(rootOf)).toEqual(['', 'module'])
    rmSync(join(root, '.git'), { recursive: true })
    expect(rootOf('a/b')).toBe('a/b')
  })
})
