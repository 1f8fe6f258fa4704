// Which parts of a repository are rendered, in which order, and what is said about the others.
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
  varsConfigMap,
} from '../fixtures/objects.ts'

/** A directory with a Service of its name, and a kustomization that lists it before `more`. */
const kustomized = (directory, ...more) => ({
  [`${directory}/kustomization.yaml`]: { resources: ['a.yaml', ...more] },
  [`${directory}/a.yaml`]: service(directory.split('/').at(-1)),
})
const listing = (...resources) => ({ resources })
const component = {
  'part/kustomization.yaml': { kind: 'Component', resources: ['a.yaml'] },
  'part/a.yaml': service('part'),
}
const apps = { 'apps/a.yaml': service('a') }
const named = { 'apps/a.yaml': service(`web-$\{NAME}`) }
const postBuild = { substituteFrom: [{ kind: 'ConfigMap', name: 'vars' }] }
const own = (NAME) => ({ postBuild: { substitute: { NAME } } })
const inArgocd = { ...argoApplication(), metadata: { name: 'apps', namespace: 'argocd' } }
const toShop = { targetNamespace: 'shop' }

describe('without releases', () => {
  it.each([
    ['loose files', { 'a.yaml': service('a'), 'more/b.json': service('b') }, 'a b', []],
    [
      'a base, only in its overlays',
      { ...kustomized('base'), ...kustomized('dev', '../base'), ...kustomized('prod', '../base') },
      'base base dev prod',
      [],
    ],
    [
      'a file that a kustomization lists, only there',
      { ...kustomized('app', '../b.yaml'), 'b.yaml': service('b') },
      'app b',
      [],
    ],
    [
      'no file that the kustomization beside it does not list',
      { ...kustomized('app'), 'app/b.yaml': service('b') },
      'app',
      ['unlisted app/b.yaml'],
    ],
    [
      'no old kustomization',
      { ...kustomized('app'), 'app/old-kustomization.yaml': 'a: 1' },
      'app',
      ['unlisted app/old-kustomization.yaml'],
    ],
    [
      'no release that the kustomization beside it does not list',
      { ...kustomized('app'), ...apps, 'app/r.yaml': argoApplication() },
      'a app',
      ['unlisted app/r.yaml'],
    ],
    ['no component', component, '', []],
    [
      'the others beside a kustomization that fails',
      { ...kustomized('base'), ...kustomized('dev', '../base', 'absent'), ...kustomized('prod') },
      'prod',
      ['kustomization dev'],
    ],
    ['a chart, named after its directory', chartFiles('charts/My__Shop'), 'my-shop', []],
    ['a chart in a hidden directory', chartFiles('.helm_'), 'helm', []],
    ['a chart with a long name', chartFiles('a'.repeat(60)), 'a'.repeat(53), []],
    [
      'no library chart',
      {
        ...chartFiles('a'),
        ...chartFiles('b'),
        'a/Chart.yaml': 'name: a\ntype: library',
        'b/Chart.yaml': 'type:  "library"',
      },
      '',
      [],
    ],
    ['a chart that only mentions a library', { ...chartFiles(), 'chart/Chart.yaml': '# type: library' }, 'chart', []],
    [
      'no chart that a kustomization uses',
      {
        ...kustomized('app'),
        'app/kustomization.yaml': { helmCharts: [{ name: 'web' }] },
        ...chartFiles('app/charts/web'),
      },
      '',
      ['unlisted app/a.yaml'],
    ],
    ['the others beside a chart that fails', { ...apps, 'chart/Chart.yaml': '' }, 'a', ['chart chart']],
  ])('renders %s', (_, files, services, skipSummaries) => {
    expect(collectWithFakePrograms(files)).toMatchObject({ services, skipSummaries, problems: [] })
  })

  it('shows its progress', () => {
    expect(collectWithFakePrograms({ ...kustomized('a'), ...kustomized('b') }).progress).toEqual([
      expect.stringMatching(/ 1 of 2: a$/),
      expect.stringMatching(/ 2 of 2: b$/),
    ])
  })

  it('renders a chart with its default values', () => {
    const [{ args }] = collectWithFakePrograms(chartFiles()).runs
    expect(args.filter((arg) => /^--(?:set|values)/.test(arg))).toEqual([])
  })
})

describe('if no kustomization renders', () => {
  const broken = (...resources) => listing(...resources, 'absent')

  it('their bases are read, and each failure is an error', () => {
    const files = {
      ...kustomized('base'),
      ...component,
      'dev/kustomization.yaml': broken('../base', '../part'),
      'prod/kustomization.yaml': broken('../base', '../base/a.yaml'),
    }
    const { services, skipSummaries, problems } = collectWithFakePrograms(files)
    expect([services, skipSummaries]).toEqual(['base', []])
    expect(problems).toMatchObject(
      ['dev', 'prod'].map((name) => ({
        code: 'CLI_NOT_RENDERED',
        severity: 'error',
        object: { kind: 'Kustomization', name },
        message: expect.stringContaining('absent'),
        position: { file: `${name}/kustomization.yaml`, line: 1 },
      })),
    )
  })

  it('only the outermost base that renders is read', () => {
    const files = {
      ...kustomized('core'),
      ...kustomized('base', '../core'),
      'eu/kustomization.yaml': broken('../base'),
      'prod/kustomization.yaml': broken('../eu'),
    }
    expect(collectWithFakePrograms(files)).toMatchObject({ services: 'base core', skipSummaries: ['kustomization eu'] })
  })

  it('the releases of a base are followed, and other skips stay', () => {
    const files = {
      ...chartFiles(),
      'base/kustomization.yaml': listing('r.yaml'),
      'base/r.yaml': helmRelease(),
      'prod/kustomization.yaml': broken('../base'),
      'far.yaml': argoApplication({ path: 'far' }),
    }
    expect(collectWithFakePrograms(files)).toMatchObject({
      services: 'default/web',
      skipSummaries: ['release Application default/apps'],
      problems: [{ object: { name: 'prod' } }],
    })
  })

  it('and none has a base, they are skipped', () => {
    expect(collectWithFakePrograms({ ...apps, 'prod/kustomization.yaml': broken() })).toMatchObject({
      skipSummaries: ['kustomization prod'],
      problems: [],
    })
  })
})

it('without kubectl, a kustomization is an error and is not read, and the other releases are followed', () => {
  const files = {
    ...kustomized('apps'),
    'more/b.yaml': service('b'),
    ...chartFiles(),
    'all.yaml': [fluxKustomization(), argoApplication({ path: 'more' }), helmRelease()],
  }
  expect(collectWithFakePrograms(files, {}, ['kubectl'])).toMatchObject({
    services: 'default/web shop/b',
    problems: [{ code: 'CLI_NOT_RENDERED' }],
  })
})

describe('a release', () => {
  const viaKustomization = (directory, ...objects) => ({
    [`${directory}/kustomization.yaml`]: listing('r.yaml'),
    [`${directory}/r.yaml`]: objects,
  })

  it.each([
    ['deploys a directory in place of its files', { ...apps, 'r.yaml': argoApplication() }, 'shop/a'],
    [
      'leaves the directories that it does not reach',
      { ...apps, 'apps/more/b.yaml': service('b'), ...kustomized('apps/c'), 'r.yaml': argoApplication() },
      'b c shop/a',
    ],
    ['deploys a kustomization', { ...kustomized('apps'), 'r.yaml': argoApplication() }, 'shop/apps'],
    [
      'leaves the directories that its kustomization does not list',
      { ...kustomized('apps'), 'apps/more/b.yaml': service('b'), 'r.yaml': fluxKustomization() },
      'apps b',
    ],
    [
      'of Argo CD finds another beside a kustomization that does not list it',
      {
        ...kustomized('all/apps'),
        'all/apps/r.yaml': argoApplication({ path: 'all/apps' }),
        'r.yaml': argoApplication({ path: 'all', directory: { recurse: true, include: '*/r.yaml' } }, {}, 'root'),
      },
      'shop/apps',
    ],
    ['deploys a chart', { ...chartFiles(), 'r.yaml': helmRelease() }, 'default/web'],
    [
      'deploys a directory that another one deploys too',
      { ...apps, 'r.yaml': [argoApplication(), fluxKustomization()] },
      'a shop/a',
    ],
    [
      'that is written twice deploys once',
      { ...apps, 'r.yaml': argoApplication(), 's.yaml': argoApplication() },
      'shop/a',
    ],
    ['is followed from a kustomization', { ...apps, ...viaKustomization('root', argoApplication()) }, 'shop/a'],
    [
      'is followed from another release',
      { ...apps, 'more/r.yaml': argoApplication(), 'r.yaml': fluxKustomization({ path: 'more' }) },
      'shop/a',
    ],
    [
      'that a chart generates replaces the files that were read',
      { ...apps, ...chartFiles('chart', argoApplication()) },
      'shop/a',
    ],
    [
      'that a chart generates replaces a kustomization that was rendered',
      { ...kustomized('apps'), ...chartFiles('chart', argoApplication()) },
      'shop/apps',
    ],
    [
      'in a file that its deployer excludes deploys nothing',
      {
        ...apps,
        'more/r.yaml': argoApplication(),
        'r.yaml': argoApplication({ path: 'more', directory: { exclude: 'r.yaml' } }, {}, 'root'),
      },
      'a',
    ],
    [
      'in a directory that nothing deploys after all is followed',
      { ...apps, 'more/deep/r.yaml': argoApplication(), 'r.yaml': argoApplication({ path: 'more' }, {}, 'root') },
      'shop/a',
    ],
    [
      'may name the one that names it',
      {
        ...apps,
        'apps/r.yaml': fluxKustomization({ path: 'more' }, 'more'),
        'more/r.yaml': fluxKustomization(),
        'r.yaml': fluxKustomization(),
      },
      'a',
    ],
    [
      'has the variables of its cluster',
      {
        ...named,
        'clusters/prod/a.yaml': [fluxKustomization({ postBuild }), varsConfigMap({ NAME: 'prod' })],
        'clusters/test/a.yaml': [fluxKustomization({ postBuild }), varsConfigMap({ NAME: 'test' })],
      },
      'clusters/prod:web-prod clusters/test:web-test',
    ],
    [
      'waits for the variables that a later one deploys',
      {
        ...named,
        'vars/a.yaml': varsConfigMap({ NAME: 'late' }),
        'r.yaml': [fluxKustomization({ postBuild }), fluxKustomization({ path: './vars' }, 'vars')],
      },
      'web-late',
    ],
    [
      'of Argo CD makes no Flux cluster',
      { ...apps, 'clusters/a/r.yaml': argoApplication(), 'clusters/b/r.yaml': argoApplication() },
      'shop/a',
    ],
    [
      'that another deploys makes no Flux cluster',
      {
        ...apps,
        'clusters/a/r.yaml': fluxKustomization(),
        'clusters/b/r.yaml': fluxKustomization(),
        'r.yaml': fluxKustomization({ path: 'clusters' }, 'all'),
      },
      'a',
    ],
  ])('%s', (_, files, services) => {
    expect(collectWithFakePrograms(files)).toMatchObject({ services, skipSummaries: [] })
  })

  it.each([
    ['reads nothing twice', { ...apps, 'apps/r.yaml': fluxKustomization() }, 'a'],
    ['applies its variables once', { ...named, 'apps/r.yaml': fluxKustomization(own('own')) }, 'web-own'],
    ['applies its edits', { ...apps, 'apps/r.yaml': fluxKustomization(toShop) }, 'shop/a'],
    ['applies them at the root too', { ...apps, 'r.yaml': fluxKustomization({ path: '.', ...toShop }) }, 'shop/a'],
    ['applies its namespace', { ...apps, 'apps/r.yaml': argoApplication() }, 'shop/a'],
    [
      'leaves out what it excludes',
      { ...apps, 'apps/r.yaml': argoApplication({ directory: { exclude: 'a.yaml' } }, { destination: {} }) },
      '',
    ],
    [
      'leaves out what it does not include',
      { ...apps, 'apps/r.yaml': argoApplication({ directory: { include: 'r.yaml' } }, { destination: {} }) },
      '',
    ],
    [
      'deploys what its own deployer left out',
      {
        ...apps,
        'apps/r.yaml': argoApplication(),
        'r.yaml': argoApplication({ directory: { include: 'r.yaml' } }, {}, 'root'),
      },
      'shop/a',
    ],
    ['deploys once if it is written outside too', { ...apps, 'apps/r.yaml': inArgocd, 'r.yaml': inArgocd }, 'shop/a'],
    [
      'is rewritten before the releases beside it are followed',
      {
        ...named,
        'root/r.yaml': [
          fluxKustomization(own(`$\{ENV}`)),
          fluxKustomization({ path: 'root', postBuild: { substitute: { ENV: 'prod' } } }, 'root'),
        ],
      },
      'web-prod',
    ],
    [
      'need not be listed by the kustomization there',
      { ...kustomized('apps'), 'apps/r.yaml': argoApplication() },
      'shop/apps',
    ],
    [
      'is read beside a chart',
      { ...chartFiles('apps'), 'apps/r.yaml': argoApplication({ helm: { releaseName: 'own' } }) },
      'shop/own',
    ],
    [
      'deploys each of its sources',
      {
        ...apps,
        'apps/b.yaml': service('b'),
        'apps/r.yaml': argoApplication(
          {},
          { sources: ['a.yaml', 'b.yaml'].map((include) => ({ path: 'apps', directory: { include } })) },
        ),
      },
      'shop/a shop/b',
    ],
    [
      'deploys after another that does',
      {
        ...apps,
        'apps/r.yaml': argoApplication(),
        ...chartFiles('more/chart', argoApplication({ path: 'more' }, {}, 'more')),
        'more/b.yaml': service('b'),
      },
      'shop/a shop/b',
    ],
    [
      'leaves out what its source ignores',
      { ...apps, 'apps/b.yaml': service('b'), 'apps/r.yaml': fluxKustomization(), '.sourceignore': 'a.yaml' },
      'b',
    ],
  ])('that names its own directory %s', (_, files, services) => {
    expect(collectWithFakePrograms(files)).toMatchObject({ services, skipSummaries: [] })
  })

  it.each([{}, { kustomize: { namePrefix: 'a-' } }])(
    'of Argo CD with %j is skipped at the root, which may be that of another repository',
    (source) => {
      expect(collectWithFakePrograms({ ...apps, 'r.yaml': argoApplication({ path: '.', ...source }) })).toMatchObject({
        services: 'a',
        skipSummaries: ['release Application default/apps'],
      })
    },
  )

  it.each([
    [argoApplication({ directory: { recurse: true } }), ['release Application default/apps']],
    [fluxKustomization(), []],
  ])('%j of a directory above the one that was named leaves the files as they are', (release, skipSummaries) => {
    const files = { 'apps/more/a.yaml': service('a'), 'apps/more/r.yaml': release }
    expect(collectWithFakePrograms(files, { filename: ['apps/more'] })).toMatchObject({ services: 'a', skipSummaries })
  })

  it('is followed before what it deploys is tried alone, so that renders once', () => {
    const files = {
      ...kustomized('apps'),
      ...viaKustomization('z/a', fluxKustomization()),
      ...viaKustomization('z/b', fluxKustomization({ path: 'z/c' }, 'c')),
      ...viaKustomization('z/c'),
      'r.yaml': argoApplication({ path: 'z' }),
    }
    const { runs, progress } = collectWithFakePrograms(files)
    expect([runs.length, progress.filter((line) => line.endsWith(': apps'))]).toEqual([4, []])
  })

  it('of Argo CD adds its Namespace only if it renders', () => {
    const syncPolicy = { managedNamespaceMetadata: { labels: { team: 'a' } }, syncOptions: ['CreateNamespace=true'] }
    const namespacesOf = (path) =>
      collectWithFakePrograms({ ...apps, 'r.yaml': argoApplication({ path }, { syncPolicy }) }).files.filter(
        ({ text }) => text.includes('"kind":"Namespace"'),
      )
    expect([namespacesOf('apps'), namespacesOf('absent')]).toMatchObject([[{ name: 'apps/a.yaml', sources: [] }], []])
  })

  it('uses up its values files, which are no manifests', () => {
    const files = {
      ...chartFiles(),
      ...kustomized('env'),
      'env/prod.yaml': 'a: 1',
      'all.yaml': 'a: 2',
      'r.yaml': argoApplication({ path: 'chart', helm: { valueFiles: ['/env/prod.yaml', '/all.yaml'] } }),
    }
    const found = collectWithFakePrograms(files)
    expect([found.files.map(({ id }) => id), found.skipSummaries]).toEqual([
      ['r.yaml', 'env/(rendered)', 'chart/(rendered)'],
      [],
    ])
  })
})

it('says what includes each path, and where each release comes from', () => {
  const files = {
    ...apps,
    ...kustomized('alone'),
    ...kustomized('deployed'),
    ...chartFiles('charts/used'),
    ...chartFiles('charts/unused'),
    'alone/unlisted.yaml': '',
    'broken/kustomization.yaml': listing('absent'),
    'r.yaml': [fluxKustomization(), fluxKustomization({ path: 'deployed' }, 'b'), helmRelease({}, 'charts/used')],
  }
  const { origins, followedReleases } = collectWithFakePrograms(files)
  const having = (pattern) => [...origins].flatMap(([id, origin]) => (pattern.test(origin) ? id : [])).sort()
  expect(having(/nothing/)).toEqual(['alone', 'broken', 'charts/unused', 'r.yaml'])
  expect(having(/kustomization or release/)).toEqual([
    'alone/a.yaml',
    'apps/a.yaml',
    'charts/used',
    'deployed',
    'deployed/a.yaml',
  ])
  expect([...followedReleases]).toEqual([
    'Kustomization default/apps',
    'Kustomization default/b',
    'HelmRelease default/web',
  ])
  expect(origins.get('HelmRelease default/web')).toMatch(/charts\/used.*flux-system/)
})

describe('a field that is not evaluated', () => {
  const elsewhere = { ...service('b'), metadata: { name: 'b', namespace: 'bar' } }

  it.each([
    [{ 'r.yaml': fluxKustomization({ suspend: true }) }, /^spec.suspend is/, ['default', 'bar']],
    [{ 'r.yaml': argoApplication({}, { a: 1, b: 1 }) }, /^spec.a and spec.b are/, ['shop', 'bar']],
    [{ 'apps/r.yaml': fluxKustomization({ suspend: true }) }, /^spec.suspend is/, ['default', 'bar']],
  ])('of %j is reported with the namespaces that it may alter', (files, why, alters) => {
    expect(collectWithFakePrograms({ ...apps, 'apps/b.yaml': elsewhere, ...files }).skipped).toMatchObject([
      { reason: 'field', why: expect.stringMatching(why), alters },
    ])
  })

  it('has a digest of the spec and of what is deployed', () => {
    const digest = (future, name, interval) =>
      collectWithFakePrograms({ 'apps/a.yaml': service(name), 'r.yaml': fluxKustomization({ future, interval }) })
        .skipped[0].digest
    expect(new Set([digest(1, 'a'), digest(1, 'a', '1m'), digest(2, 'a'), digest(1, 'b')]).size).toBe(3)
  })

  it('is not reported beside a failure', () => {
    expect(collectWithFakePrograms({ 'r.yaml': fluxKustomization({ suspend: true }) }).skipSummaries).toEqual([
      'release Kustomization default/apps',
    ])
  })
})

describe('what is not rendered', () => {
  const blocked = (more = {}) => argoApplication({ plugin: { name: 'a' }, ...more })
  const policy = 'apiVersion: networking.k8s.io/v1\nkind: NetworkPolicy'
  const failing = { 'apps/kustomization.yaml': listing('a.yaml', 'absent') }
  const parameters = (...values) => ({
    helm: { parameters: values.map((value, at) => ({ name: 'a', value, forceString: at > 0 })) },
  })

  it('is named with its cluster, and with the reason', () => {
    const files = { 'clusters/a/r.yaml': fluxKustomization(), 'clusters/b/r.yaml': fluxKustomization() }
    expect(collectWithFakePrograms(files).skipped).toMatchObject(
      ['a', 'b'].map((cluster) => ({
        name: 'Kustomization default/apps',
        id: `Kustomization default/apps of clusters/${cluster}`,
        why: expect.stringContaining('not in this repository'),
      })),
    )
  })

  it.each([
    ['a plugin', { ...apps, 'r.yaml': blocked() }],
    ['absent values', { ...chartFiles(), 'r.yaml': helmRelease({ valuesFrom: [{ kind: 'Secret', name: 'absent' }] }) }],
    ['an override file', { ...apps, 'apps/.argocd-source.yaml': 'a: 1', 'r.yaml': argoApplication() }],
    ['a component outside the repository', { ...apps, 'r.yaml': fluxKustomization({ components: ['../..'] }) }],
  ])('because of %s is not deployed as it is written either', (_, files) => {
    expect(collectWithFakePrograms(files).services).toBe('')
  })

  it.each([
    ['a policy in its directory', { 'apps/a.yaml': policy, 'apps/b.yaml': '', 'r.yaml': blocked() }, 'shop'],
    [
      'a policy that its kustomization uses',
      { 'apps/kustomization.yaml': listing('../p.yaml', 'absent'), 'p.yaml': policy, 'r.yaml': fluxKustomization() },
      '*',
    ],
    [
      'a policy in its values',
      {
        'r.yaml': remoteHelmRelease({
          values: { networkPolicy: true },
          valuesFrom: [{ kind: 'ConfigMap', name: 'vars' }],
        }),
        's.yaml': varsConfigMap({ 'values.yaml': '' }),
      },
      'default',
    ],
    [
      'a policy in a values file',
      {
        'v.yaml': 'networkPolicies: []',
        'r.yaml': argoApplication({ chart: 'a', helm: { valueFiles: ['/v.yaml', '/absent.yaml'] } }),
      },
      'shop',
    ],
    ['only a comment about one', { 'apps/a.yaml': '# kind: NetworkPolicy', 'r.yaml': blocked() }, undefined],
    ['a policy, but no release', { ...failing, 'apps/a.yaml': policy }, undefined],
  ])('with %s', (_, files, policiesIn) => {
    expect(collectWithFakePrograms(files).skipped.map((one) => one.policiesIn)).toEqual([policiesIn])
  })

  it.each([
    [{ ...failing, 'apps/a.yaml': 'host: a.example.org' }, ['a.example.org']],
    [{ 'r.yaml': remoteHelmRelease({ values: { host: 'a.example.org' } }) }, ['a.example.org']],
    [{ 'r.yaml': argoApplication(parameters('a.example.org', 'b.example.org')) }, ['a.example.org', 'b.example.org']],
  ])('%j may serve %j', (files, hosts) => {
    expect(collectWithFakePrograms(files).skipped[0].hosts).toEqual(expect.arrayContaining(hosts))
  })

  it('has no hosts if it names none', () => {
    expect(collectWithFakePrograms({ 'r.yaml': fluxKustomization() }).skipped[0]).not.toHaveProperty('hosts')
  })

  const remoteBase = { 'apps/kustomization.yaml': listing('example.test/base') }
  const repository = (url) => object('source.toolkit.fluxcd.io/v1 HelmRepository', 'far', { url })

  it.each([
    ['its files', (text) => ({ 'apps/a.yaml': text, 'r.yaml': blocked() })],
    ['the files of its kustomization', (text) => ({ ...failing, 'apps/a.yaml': text })],
    [
      'its values file',
      (text) => ({ 'v.yaml': text, 'r.yaml': argoApplication({ chart: 'a', helm: { valueFiles: ['/v.yaml'] } }) }),
    ],
    ['its chart repository', (text) => ({ 'r.yaml': [remoteHelmRelease(), repository(text)] })],
    ...['', '"'].map((quote) => [
      `a value for a targetPath, ${quote ? 'with' : 'without'} quotes`,
      (text) => ({
        'r.yaml': [
          remoteHelmRelease({ valuesFrom: [{ kind: 'ConfigMap', name: 'vars', valuesKey: 'A', targetPath: 'host' }] }),
          varsConfigMap({ A: quote + text + quote }),
        ],
      }),
    ]),
    [
      'the namespace for a remote base',
      (text) => ({ ...remoteBase, 'r.yaml': argoApplication({}, { destination: { namespace: text } }) }),
    ],
    ['the variables for a remote base', (text) => ({ ...remoteBase, 'r.yaml': fluxKustomization(own(text)) })],
    ['its variables', (text) => ({ 'r.yaml': [fluxKustomization({ postBuild }), varsConfigMap({ A: text })] })],
  ])('changes with %s', (_, filesOf) => {
    const [a, same, b] = ['a', 'a', 'b'].map((text) => collectWithFakePrograms(filesOf(text)).skipped[0].digest)
    expect([a === same, a === b]).toEqual([true, false])
  })
})

it('reports releases instead of rendering them when there are more than 5,000', () => {
  const releases = Array.from({ length: 5001 }, (_, at) => argoApplication({}, {}, `a${at}`))
  const { services, skipped } = collectWithFakePrograms({ ...apps, 'r.yaml': releases })
  expect(services).not.toContain('shop/a')
  expect(skipped[0]).toMatchObject({ reason: 'release', why: expect.stringContaining('more than 5000') })
})
