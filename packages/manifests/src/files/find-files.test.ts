import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { collectWithFakePrograms } from '../fixtures/fake-programs.ts'
import { argoApplication, chartFiles, helmRelease, service } from '../fixtures/objects.ts'
import { withTempRepository } from '../fixtures/repository.ts'
import { createWorkspace } from '../workspace.ts'
import { collectManifests } from './find-files.ts'

const idsOf = ({ files }) => files.map(({ id }) => id)
const empty = (...names) => Object.fromEntries(names.map((name) => [name, '']))

describe('a directory', () => {
  const files = empty(
    'b.yml',
    'a.yaml',
    'c.json',
    'a.yaml.txt',
    'Z.yaml',
    'more/d.yaml',
    'node_modules/e.yaml',
    '.git/f.yaml',
  )

  it.each([
    [false, ['Z.yaml', 'a.yaml', 'b.yml', 'c.json'], true],
    [true, ['Z.yaml', 'a.yaml', 'b.yml', 'c.json', 'more/d.yaml'], false],
  ])('with -R %s gives %j', (recursive, ids, hasSubdirectories) => {
    const found = collectWithFakePrograms(files, { recursive })
    expect([idsOf(found), found.hasSkippedSubdirectories, found.files[0].isDiscovered]).toEqual([
      ids,
      hasSubdirectories,
      true,
    ])
  })

  it('is not rendered without -R', () => {
    expect(collectWithFakePrograms({ 'r.yaml': argoApplication() }, { recursive: false })).toMatchObject({
      skipSummaries: [],
      hasSkippedSubdirectories: false,
    })
  })

  it.each([
    ['a.yaml', ['old/b.yaml']],
    ['A.yaml', ['a.yaml', 'old/a.yaml', 'old/b.yaml']],
    ['./a.yaml', ['old/a.yaml', 'old/b.yaml']],
    ['old/', ['a.yaml']],
    ['a.yaml/', ['a.yaml', 'old/a.yaml', 'old/b.yaml']],
    ['ROOT/a.yaml', ['old/a.yaml', 'old/b.yaml']],
    ['./ROOT/old', ['a.yaml']],
  ])('with --exclude %s gives %j', (pattern, ids) => {
    const found = withTempRepository(empty('a.yaml', 'old/a.yaml', 'old/b.yaml'), (root) =>
      collectManifests(
        { filename: [root], recursive: true, exclude: [pattern.replace('ROOT', root)] },
        {},
        createWorkspace(),
      ),
    )
    expect(idsOf(found)).toEqual(ids)
  })

  it('has the sources of generators among the skipped files, but no link', () => {
    const found = collectWithFakePrograms({ 'lib/a.jsonnet': 'ingress', 'b.jsonnet': { linkTo: 'absent' } })
    expect(found.skipSummaries).toEqual(['not-manifest lib/a.jsonnet'])
  })
})

it('a file that is named is read whatever its ending, and standard input is taken as it was read', () => {
  const preloadedTexts = new Map([['-', 'piped']])
  withTempRepository({ 'a.txt': 'a' }, (root) => {
    const name = join(root, 'a.txt')
    expect(collectManifests({ filename: [name, '-'], recursive: true }, { preloadedTexts })).toMatchObject({
      files: [
        { name, text: 'a' },
        { name: 'standard input', text: 'piped' },
      ],
      skipped: [],
      problems: [],
    })
  })
})

describe('a chart', () => {
  const others = empty(
    'chart/values.yaml',
    'chart/values-prod.yaml',
    'chart/values/eu.yml',
    'chart/my-ci/values.yaml',
    'chart/tests-eu/values.yaml',
    'chart/values.yaml.md',
    'chart/other.yaml',
    ...['templates', 'charts', 'crds', 'ci', 'test', 'tests'].map((name) => `chart/${name}/values.yaml`),
  )

  it('that is named is rendered with the flags', () => {
    const { services, runs, files, progress } = collectWithFakePrograms(chartFiles(), {
      filename: ['chart'],
      release: 'shop',
      set: ['a=1'],
    })
    expect([services, files[0].name, progress]).toEqual([
      'shop',
      'chart/(rendered)',
      [expect.stringContaining('chart')],
    ])
    expect(runs[0].args).toContain('--set=a=1')
  })

  it.each([
    ['chart', ''],
    ['.', 'chart/'],
  ])('under -f %s has the values files that helm does not read among the skipped files', (path, prefix) => {
    expect(collectWithFakePrograms({ ...chartFiles(), ...others }, { filename: [path] }).skipSummaries).toEqual(
      ['my-ci/values.yaml', 'tests-eu/values.yaml', 'values/eu.yml', 'values-prod.yaml'].map(
        (name) => `not-manifest ${prefix}${name}`,
      ),
    )
  })

  it.each([
    [[], ['chart/r.yml']],
    [['r.yml'], []],
  ])('with --exclude %j gives its own files %j, which hold a release', (exclude, ids) => {
    const release = argoApplication({ path: 'far' })
    const files = {
      'chart/r.yml': release,
      'chart/r.yaml.md': release,
      'chart/a.yaml/r.yaml': release,
      'chart/values.yaml': 'a: argoproj.io',
    }
    expect(idsOf(collectWithFakePrograms({ ...chartFiles(), ...files }, { exclude }))).toEqual([
      ...ids,
      'chart/(rendered)',
    ])
  })

  it('that is excluded is not rendered', () => {
    expect(collectWithFakePrograms(chartFiles(), { exclude: ['chart/'] }).runs).toEqual([])
  })

  it('has none there that a release uses', () => {
    const release = argoApplication({ path: 'chart', helm: { valueFiles: ['values-prod.yaml'] } })
    expect(
      collectWithFakePrograms({ ...chartFiles(), ...empty('chart/values-prod.yaml'), 'r.yaml': release }).skipSummaries,
    ).toEqual([])
  })
})

describe('a kustomization that is named', () => {
  const files = { 'app/kustomization.yaml': 'resources: [../a.yaml, example.test/base]', 'a.yaml': service('a') }
  const named = { filename: [], kustomize: ['app'] }

  it('is rendered without its remote parts if downloads are forbidden', () => {
    expect(collectWithFakePrograms(files, { ...named, 'allow-downloads': false })).toMatchObject({
      services: 'a',
      files: [{ name: 'app/(rendered)' }],
      skipped: [{ name: 'example.test/base in app', id: 'example.test/base', reason: 'remote' }],
      progress: [expect.stringContaining('app')],
    })
  })

  it('gets them otherwise', () => {
    const found = collectWithFakePrograms(
      { ...files, 'app/kustomization.yaml': 'helmCharts: [{name: a, repo: "https://charts.test"}]' },
      named,
    )
    expect([found.skipSummaries, found.runs.at(-1).fields.helmCharts.length]).toEqual([[], 1])
  })
})

it.each([
  [{ filename: ['app/a.yaml'] }],
  [{ filename: ['app'], recursive: false }],
  [{ filename: ['.'] }],
  [{ filename: [], kustomize: ['app'] }],
])('--var applies under %j', (values) => {
  const files = { 'app/a.yaml': service(`$\{NAME}`), 'app/kustomization.yaml': 'resources: [a.yaml]' }
  expect(collectWithFakePrograms(files, { ...values, variables: { NAME: 'given' } }).services).toBe('given')
})

it('removes its temporary files, which may hold values from Secrets', () => {
  const [{ args }] = collectWithFakePrograms({ ...chartFiles(), 'r.yaml': helmRelease() }).runs
  const files = args.flatMap((arg) => /^--values=(.*)/.exec(arg)?.[1] ?? [])
  expect(files.map((file) => existsSync(file))).toEqual([false])
})
