// What kubectl is asked to render. kubectl itself is replaced; load-manifests.test.ts runs it.
import { existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { createWorkspace } from '../workspace.ts'
import { createKustomizer } from './kustomizer.ts'

/** `failures` are what kubectl says on its first runs. */
function scene(files, { allowsDownloads = false, failures = [] } = {}) {
  const workspace = createWorkspace()
  onTestFinished(() => workspace.close())
  const root = join(workspace.createTempDirectory(), 'repository')
  for (const [name, content] of Object.entries({ 'app/a.yaml': 'a', ...files })) {
    mkdirSync(dirname(join(root, name)), { recursive: true })
    writeFileSync(join(root, name), typeof content === 'string' ? content : JSON.stringify(content))
  }
  const runs = []
  const start = (_, args, env) => {
    const stderr = failures[runs.length]
    const target = args.at(-1)
    runs.push({ args, env, target, fields: () => JSON.parse(readFileSync(join(target, 'kustomization.yaml'), 'utf8')) })
    return () => ({ stdout: 'output', stderr: `${stderr} in ${target}`, failure: stderr && { code: 1, message: '' } })
  }
  const kustomizer = createKustomizer({ ...workspace, start }, root, allowsDownloads)
  return { root, runs, kustomizer, start: (edits, name = 'app') => kustomizer.startRendering(join(root, name), edits) }
}

const top = 'app/kustomization.yaml'
const remote = 'https://example.test/base.yaml'

it.each([
  ['files of the repository', { [top]: { resources: ['../b.yaml'] }, 'b.yaml': 'b' }, true],
  ['a file outside it', { [top]: { resources: ['a.yaml', '../../b.yaml'] }, '../b.yaml': 'b' }, false],
  [
    'a base that uses such a file',
    {
      [top]: { resources: ['../base'] },
      'base/kustomization.yaml': { configMapGenerator: [{ files: ['key=../../b'] }] },
      '../b': 'b',
    },
    false,
  ],
  ['a generator, which may name any file', { [top]: { generators: ['a.yaml'] } }, false],
  ['a transformer', { [top]: { transformers: ['a.yaml'] } }, false],
])("kustomize's load restriction, with %s", (_, files, isLifted) => {
  const { start, runs } = scene(files)
  start().waitForOutput()
  expect(runs[0].args.includes('--load-restrictor=LoadRestrictionsNone')).toBe(isLifted)
})

it('a link does not lead out of the repository, in a copy either', () => {
  const { root, start, runs } = scene({ [top]: { resources: ['link.yaml'] }, '../secret': 'b' })
  symlinkSync(join(root, '../secret'), join(root, 'app/link.yaml'))
  start()
  expect(runs[0].args).toEqual(['kustomize', join(root, 'app')])
  expect(() => start({ namespace: 'a' })).toThrow('outside the repository')
})

it('renders a directory once for each set of edits, and leaves it as it is', () => {
  const written = {
    resources: ['a.yaml'],
    namePrefix: 'dev-',
    patches: [{ patch: 'a' }],
    commonLabels: { a: '1', b: '1' },
  }
  const { root, start, runs } = scene({ [top]: written })
  const edits = { namePrefix: 'prod-', patches: [{ patch: 'b' }], commonLabels: { b: '2' } }
  for (const one of [undefined, edits, undefined, edits])
    expect(start(one)).toMatchObject({ omittedRemotes: [], resourcePaths: [join(root, 'app/a.yaml')] })
  expect(runs).toHaveLength(2)
  expect(runs[0].fields()).toEqual(written)
  expect(runs[1].fields()).toEqual({
    resources: ['a.yaml'],
    namePrefix: 'prod-',
    patches: [{ patch: 'a' }, { patch: 'b' }],
    commonLabels: { a: '1', b: '2' },
  })
  expect(existsSync(join(runs[1].target, 'a.yaml'))).toBe(true)
})

it('edits do not hide a kustomization that does not parse', () => {
  const { root, start, runs } = scene({ [top]: 'resources: [' })
  start({ namespace: 'a' })
  expect(runs[0].target).toBe(join(root, 'app'))
})

// kustomize itself downloads a chart with `devel`.
const develChart = { name: 'c', repo: 'https://charts.test', devel: true }

it.each([
  [false, ['a.yaml'], [], { GIT_ALLOW_PROTOCOL: 'none' }],
  [true, ['a.yaml', remote], [develChart], {}],
])('with downloads %s, kubectl gets %j', (allowsDownloads, resources, helmCharts, env) => {
  const { root, start, runs } = scene(
    { [top]: { resources: ['a.yaml', remote], helmCharts: [develChart] } },
    { allowsDownloads },
  )
  expect(start().omittedRemotes.map(({ remoteRef }) => remoteRef)).toEqual(allowsDownloads ? [] : [remote, 'chart c'])
  expect(runs[0].fields()).toMatchObject({ resources, helmCharts })
  expect(runs[0].env).toEqual(env)
  expect(runs[0].args.includes('--enable-helm')).toBe(allowsDownloads)
  expect(runs[0].target).not.toBe(join(root, 'app'))
})

it('does not run kubectl for remote parts alone, or for a remote patch', () => {
  const alone = scene({ [top]: { resources: ['github.com/a/b'] } })
  expect([alone.start().waitForOutput(), alone.runs]).toEqual(['', []])
  expect(() => scene({ [top]: { resources: ['a.yaml'], patches: [{ path: remote }] } }).start()).toThrow(
    '--allow-downloads',
  )
})

it('a remote part changes with its patches and values, and not with the local resources', () => {
  const fields = { resources: ['a.yaml', remote], patches: [{ path: 'p.yaml' }] }
  const digest = (files) => scene({ [top]: fields, 'app/p.yaml': 'p', ...files }).start().omittedRemotes[0].digest
  expect(digest({ 'app/a.yaml': 'other' })).toBe(digest({}))
  expect(digest({ 'app/p.yaml': 'other' })).not.toBe(digest({}))
  expect(digest({ [top]: { ...fields, namespace: 'a' } })).not.toBe(digest({}))
})

it('leaves out the patches and replicas of remote objects, and only those', () => {
  const patch = 'apiVersion: v1\nkind: Service\nmetadata: {name: a.b}'
  const fields = {
    resources: ['a.yaml', remote],
    patches: [{ patch }],
    replicas: [{ name: 'far' }, { name: 'near' }],
  }
  const { start, runs } = scene(
    { [top]: fields },
    { failures: ['no matches for Id', 'resource with name far does not match a config'] },
  )
  expect([start().waitForOutput(), start().waitForOutput()]).toEqual(['output', 'output'])
  expect(runs).toHaveLength(3)
  expect(runs[2].fields()).toMatchObject({
    replicas: [{ name: 'near' }],
    patches: [{ target: { kind: 'Service', name: 'a\\.b' } }],
  })
})

it.each([
  [['something else'], 1],
  [['no matches for Id', 'no matches for Id'], 2],
  [['resource with name a does not match', 'resource with name a does not match'], 2],
])('gives up after %j, and names the path of the repository', (failures, count) => {
  const { root, start, runs } = scene({ [top]: { resources: ['a.yaml', remote] } }, { failures })
  expect(() => start().waitForOutput()).toThrow(` in ${join(root, 'app')}`)
  expect(runs).toHaveLength(count)
})

it('names the texts of a kustomization and of all that it uses, each kustomization once', () => {
  const { root, kustomizer } = scene({
    [top]: 'resources: [a.yaml, ../base]',
    'base/kustomization.yaml': 'resources: [../app]\ncrds: [crds]',
    'base/crds/b.yaml': 'b',
    'base/unused.yaml': 'c',
  })
  expect(kustomizer.inputTextsOf(join(root, 'app')).toSorted()).toEqual([
    'a',
    'b',
    'resources: [../app]\ncrds: [crds]',
    'resources: [a.yaml, ../base]',
  ])
})

it('a copy has only the files that are used, and its bases as they are written', () => {
  const base = '# the base\nresources: [b.yaml]'
  const { start, runs } = scene({
    [top]: { resources: ['../base', remote] },
    'base/kustomization.yaml': base,
    'base/b.yaml': 'b',
    'base/unused.yaml': 'c',
  })
  start({ namespace: 'shop' })
  const copy = join(runs[0].target, '../base')
  expect([readdirSync(copy).sort(), readFileSync(join(copy, 'kustomization.yaml'), 'utf8')]).toEqual([
    ['b.yaml', 'kustomization.yaml'],
    base,
  ])
})

it('a copy has the whole directory of a plugin, since its configuration may name any file there', () => {
  const { start, runs } = scene({
    [top]: { resources: ['a.yaml', '../base'], transformers: ['../plugin'] },
    'base/kustomization.yaml': { resources: [] },
    'plugin/kustomization.yaml': { resources: [] },
    'plugin/patch.yaml': 'p',
  })
  start({ namespace: 'shop' })
  expect(existsSync(join(runs[0].target, '../plugin/patch.yaml'))).toBe(true)
})

it('leaves out the remote part of a base', () => {
  const { start, runs } = scene(
    {
      [top]: {
        resources: ['a.yaml', '../base'],
        patches: [{ patch: 'apiVersion: v1\nkind: Service\nmetadata: {name: a}' }],
      },
      'base/kustomization.yaml': { resources: [remote] },
    },
    { failures: ['no resource matches strategic merge patch'] },
  )
  expect([start().waitForOutput(), start().omittedRemotes.map(({ remoteRef }) => remoteRef)]).toEqual([
    'output',
    [remote],
  ])
  expect(JSON.parse(readFileSync(join(runs[1].target, '../base/kustomization.yaml'), 'utf8')).resources).toEqual([])
  expect(runs[1].fields().patches).toMatchObject([{ target: { name: 'a' } }])
})

it('a patch without an object fails where nothing is left out', () => {
  const { start, runs } = scene({ [top]: { resources: ['a.yaml'] } }, { failures: ['no matches for Id'] })
  expect(() => start({ namespace: 'shop' }).waitForOutput()).toThrow('no matches for Id')
  expect(runs).toHaveLength(1)
})

it('a local chart of a base needs helm', () => {
  const { start, runs } = scene({
    [top]: { resources: ['../base'] },
    'base/kustomization.yaml': { helmCharts: [{ name: 'web' }] },
    'base/charts/web/Chart.yaml': '',
  })
  start()
  expect(runs[0].args).toContain('--enable-helm')
})

it('a base outside the repository keeps its own files in a copy', () => {
  const { start, runs } = scene({
    [top]: { resources: ['../../base'] },
    '../base/kustomization.yaml': { resources: ['b.yaml'] },
    '../base/b.yaml': 'b',
  })
  start({ namespace: 'shop' })
  expect(existsSync(join(runs[0].target, '../../base/b.yaml'))).toBe(true)
})
