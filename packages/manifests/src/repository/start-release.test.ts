// What one release deploys.
import { describe, expect, it } from 'vitest'
import { collectWithFakePrograms } from '../fixtures/fake-programs.ts'
import {
  argoApplication,
  chartFiles,
  fluxKustomization,
  helmRelease,
  object,
  remoteHelmRelease,
  service,
} from '../fixtures/objects.ts'

const plain = { 'apps/a.yaml': service('a'), 'apps/b.yaml': service('b'), 'apps/more/c.yaml': service('c') }
const source = (type, name, spec) => object(`source.toolkit.fluxcd.io/v1 ${type}`, name, spec)
const far = source('HelmRepository', 'far', { url: 'https://charts.test' })
const downloads = { 'allow-downloads': true }

describe('of a plain directory', () => {
  const ignoring = (ignore) => source('GitRepository', 'flux-system', { ignore })

  it.each([
    ['Flux deploys the subdirectories too', fluxKustomization(), {}, 'a b c'],
    ['Argo CD does not', argoApplication(), {}, 'c shop/a shop/b'],
    ['unless it recurses', argoApplication({ directory: { recurse: true } }), {}, 'shop/a shop/b shop/c'],
    [
      'it leaves out what it excludes',
      argoApplication({ directory: { recurse: true, exclude: '{b.yaml,more/*}' } }),
      {},
      'shop/a',
    ],
    [
      'and what it does not include',
      argoApplication({ directory: { recurse: true, include: '*c.yaml' } }),
      {},
      'shop/c',
    ],
    [
      'Flux leaves out what .sourceignore names, in that case',
      fluxKustomization(),
      { '.sourceignore': 'b.yaml\nA.yaml' },
      'a c',
    ],
    [
      'the ignore field of its source adds to that file',
      [fluxKustomization(), ignoring('/apps/more')],
      { '.sourceignore': 'b.yaml' },
      'a',
    ],
    ['and has the last word', [fluxKustomization(), ignoring('!b.yaml')], { '.sourceignore': 'b.yaml' }, 'a b c'],
    ['a nested .sourceignore applies below it', fluxKustomization(), { 'apps/more/.sourceignore': '*.yaml' }, 'a b'],
    ['its patterns start there', fluxKustomization(), { 'apps/.sourceignore': '# x\r\n/a.yaml\r\n/c.yaml\r\n' }, 'b c'],
    [
      'a file of an ignored directory can be included',
      fluxKustomization(),
      { '.sourceignore': '/*\n!/apps/more/' },
      'c',
    ],
    [
      'a kustomization in an ignored directory is left out',
      fluxKustomization(),
      { '.sourceignore': 'more/', 'apps/more/kustomization.yaml': 'resources: [c.yaml]' },
      'a b',
    ],
    ['Argo CD does not read it', argoApplication(), { '.sourceignore': 'b.yaml' }, 'c shop/a shop/b'],
    [
      'Flux deploys only what a kustomization below it lists',
      fluxKustomization(),
      {
        'apps/more/kustomization.yaml': 'resources: [c.yaml]',
        'apps/more/loose/d.yaml': service('d'),
        'apps/second/kustomization.yaml': 'resources: [base]',
        'apps/second/base/kustomization.yaml': 'resources: [e.yaml]',
        'apps/second/base/e.yaml': service('e'),
      },
      'a b c d e',
    ],
  ])('%s', (_, release, more, services) => {
    expect(collectWithFakePrograms({ ...plain, ...more, 'r.yaml': release })).toMatchObject({
      services,
      skipSummaries: [],
    })
  })

  it('edits apply to its manifests and kustomizations, and to no other file', () => {
    const more = {
      'apps/more/kustomization.yaml': 'resources: [c.yaml]',
      'apps/notes.yaml': 'a: 1',
      'apps/d.yaml': 'kind: A',
      'other/kustomization.yaml': 'resources: []',
    }
    const { runs } = collectWithFakePrograms({
      ...plain,
      ...more,
      'r.yaml': fluxKustomization({ namePrefix: 'prod-' }),
    })
    expect(runs.at(-1).fields).toMatchObject({
      namePrefix: 'prod-',
      resources: ['more', 'a.yaml', 'b.yaml', 'd.yaml'],
    })
  })

  it.each([
    [{ namePrefix: 'prod-' }, '', 0],
    [{ components: ['../part'] }, 'part', 1],
  ])('without manifests, %j deploys "%s"', (edits, services, count) => {
    const part = {
      'part/kustomization.yaml': { kind: 'Component', resources: ['a.yaml'] },
      'part/a.yaml': service('part'),
    }
    const found = collectWithFakePrograms({ ...part, 'apps/notes.yaml': 'a: 1', 'r.yaml': fluxKustomization(edits) })
    expect([found.services, found.skipSummaries, found.runs.length]).toEqual([services, [], count])
  })
})

describe('of a kustomization', () => {
  const files = {
    ...plain,
    'apps/kustomization.yaml': 'resources: [a.yaml]',
    'part/kustomization.yaml': 'kind: Component',
  }

  it('the output has the name of the directory, and knows the files of its objects', () => {
    expect(
      collectWithFakePrograms({ ...files, 'r.yaml': fluxKustomization() }).files.find(({ sources }) => sources),
    ).toMatchObject({
      name: 'apps/(rendered)',
      id: 'apps/(rendered)',
      isDiscovered: true,
      sources: [{ name: 'apps/a.yaml' }],
    })
  })

  it.each([
    [true, ['../part']],
    [false, ['../part', '../absent']],
  ])('with ignoreMissingComponents %s, the components are %j', (ignoreMissingComponents, components) => {
    const { runs } = collectWithFakePrograms({
      ...files,
      'r.yaml': fluxKustomization({ components: ['../part', '../absent'], ignoreMissingComponents }),
    })
    expect(runs[0].fields.components).toEqual(components)
  })

  it('a remote part is named with its directory', () => {
    const { services, skipped } = collectWithFakePrograms({
      'apps/a.yaml': service('a'),
      'apps/kustomization.yaml': 'resources: [a.yaml, example.test/base]',
    })
    const name = 'example.test/base in apps'
    expect([services, skipped]).toEqual([
      'a',
      [{ name, id: name, reason: 'remote', digest: expect.any(String), values: expect.any(Object) }],
    ])
  })
})

describe('of a chart', () => {
  const helmOf = (files, values = {}) =>
    collectWithFakePrograms({ ...chartFiles(), ...files }, values).runs.find(({ program }) => program === 'helm')
  const withHelm = (helm) => ({ 'r.yaml': argoApplication({ path: 'chart', helm }) })

  it('values files come before inline values, and missing ones may be ignored', () => {
    const helm = { valueFiles: ['/b.yaml', 'absent.yaml', 'a.yaml'], ignoreMissingValueFiles: true, values: 'c: 1' }
    expect(helmOf({ 'chart/a.yaml': 'a: 1', 'b.yaml': 'b: 1', ...withHelm(helm) }).values).toEqual([
      'b: 1',
      'a: 1',
      'c: 1',
    ])
  })

  it.each([
    [withHelm({ namespace: 'own' }), 'flag', 'own'],
    [withHelm({}), 'flag', 'shop'],
    [{}, 'flag', 'flag'],
    [{}, undefined, 'default'],
    [{ 'r.yaml': fluxKustomization({ path: 'chart' }) }, undefined, 'default'],
  ])('with %j and the flag %s, the namespace is %s', (files, namespace, wanted) => {
    expect(helmOf(files, { namespace }).args).toContain(`--namespace=${wanted}`)
  })

  it('post-renderers get the output in order', () => {
    const postRenderers = ['a', 'b'].map((patch) => ({ kustomize: { patches: [{ patch }] } }))
    const { services, runs } = collectWithFakePrograms({ ...chartFiles(), 'r.yaml': helmRelease({ postRenderers }) })
    expect([services, runs.map(({ program, fields }) => fields?.patches[0].patch ?? program)]).toEqual([
      'default/web',
      ['helm', 'a', 'b'],
    ])
  })

  it('a remote one is rendered if downloads are allowed', () => {
    const { services, runs, files } = collectWithFakePrograms({ 'r.yaml': [remoteHelmRelease(), far] }, downloads)
    expect([services, files.at(-1).id]).toEqual(['default/packaged', 'HelmRelease-default-web/(rendered)'])
    expect(runs[0].args).toEqual(expect.arrayContaining(['--repo=https://charts.test', 'web']))
  })

  it('a packaged one is rendered', () => {
    expect(collectWithFakePrograms({ 'web.tgz': '', 'r.yaml': helmRelease({}, 'web.tgz') })).toMatchObject({
      services: 'default/packaged',
      skipSummaries: [],
    })
  })

  it.each([
    [fluxKustomization({ path: 'chart' }), 'kubectl'],
    [helmRelease(), 'helm'],
  ])('that is a kustomization too, %j is rendered by %s', (release, program) => {
    const { runs } = collectWithFakePrograms({
      ...chartFiles(),
      'chart/kustomization.yaml': 'resources: []',
      'r.yaml': release,
    })
    expect(runs.map((run) => run.program)).toEqual([program])
  })
})

it.each([
  ['a plugin', argoApplication({ plugin: {} }), {}, 'plugin'],
  ['a remote chart', [remoteHelmRelease(), far], {}, '--allow-downloads'],
  ['a path that does not exist', fluxKustomization({ path: 'absent' }), {}, 'not in this repository'],
  ['a path that leaves the repository', fluxKustomization({ path: '../out' }), {}, 'not in this repository'],
  [
    'a link that leaves it',
    fluxKustomization({ path: 'link' }),
    { link: { linkTo: '../out' } },
    'not in this repository',
  ],
  ['a file for a directory', argoApplication({ path: 'apps/a.yaml' }), {}, 'not in this repository'],
  ['a chart at the root of another repository', helmRelease({}, './'), {}, 'not in this repository'],
  [
    'values for a directory that is no chart',
    argoApplication({ helm: { values: 'a: 1' } }),
    {},
    'not in this repository',
  ],
  [
    'a values file that does not exist',
    argoApplication({ path: 'chart', helm: { valueFiles: ['v.yaml'] } }),
    chartFiles(),
    'chart/v.yaml',
  ],
  [
    'a values file outside the repository',
    argoApplication({ path: 'chart', helm: { valueFiles: ['../../out/a.yaml'] } }),
    chartFiles(),
    'out/a.yaml',
  ],
  ['a file that overrides it', argoApplication(), { 'apps/.argocd-source-apps.yaml': 'a: 1' }, '.argocd-source'],
  [
    'a component outside the repository',
    fluxKustomization({ components: ['more', '../../out'] }),
    {},
    'outside the repository',
  ],
])('a release with %s is skipped, and no program runs', (_, release, more, why) => {
  const { skipped, runs } = collectWithFakePrograms({
    ...plain,
    '../out/a.yaml': service('out'),
    ...more,
    'r.yaml': release,
  })
  expect([skipped, runs]).toMatchObject([[{ reason: 'release', why: expect.stringContaining(why) }], []])
})

it("Argo CD's override file does not concern Flux", () => {
  expect(
    collectWithFakePrograms({ ...plain, 'apps/.argocd-source.yaml': 'a: 1', 'r.yaml': fluxKustomization() }),
  ).toMatchObject({
    services: 'a b c',
    skipSummaries: [],
  })
})

it('outside the directory that was named, a kustomization is rendered and a plain directory is skipped', () => {
  const files = {
    ...plain,
    'apps/more/kustomization.yaml': 'resources: [c.yaml]',
    'flux/r.yaml': [fluxKustomization(), fluxKustomization({ path: 'apps/more' }, 'more')],
  }
  expect(collectWithFakePrograms(files, { filename: ['flux'] })).toMatchObject({
    services: 'c',
    skipped: [{ name: 'Kustomization default/apps', why: expect.stringContaining('./apps') }],
  })
})

it.each([
  ['a.yaml', ['release Kustomization default/apps']],
  ['*.md', []],
])('with %s in .sourceignore, a kustomization that lists a.yaml gives the skipped entries %j', (pattern, skipped) => {
  const files = { 'apps/a.yaml': service('a'), 'apps/kustomization.yaml': 'resources: [a.yaml]', 'apps/a.md': '' }
  const found = collectWithFakePrograms({ ...files, '.sourceignore': pattern, 'r.yaml': fluxKustomization() })
  expect(found.skipSummaries).toEqual(skipped)
})

it.each([
  ['b.yaml', 'default/a'],
  ['*.md', 'default/a default/b'],
  ['/chart', ''],
])("with %s in .sourceignore, a HelmRelease's chart gives the Services '%s'", (pattern, services) => {
  const files = {
    'chart/Chart.yaml': 'name: web',
    'chart/README.md': '',
    'chart/templates/a.yaml': service('a'),
    'chart/templates/b.yaml': service('b'),
  }
  expect(collectWithFakePrograms({ ...files, '.sourceignore': pattern, 'r.yaml': helmRelease() }).services).toBe(
    services,
  )
})
