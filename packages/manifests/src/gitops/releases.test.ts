import { describe, expect, it } from 'vitest'
import { matchesGlob } from './argo.ts'
import { findClusterDirectories } from './flux-clusters.ts'
import { substituteVariables } from './flux-variables.ts'
import { ReleaseQueue } from './release-queue.ts'
import { parseReleases, translateToReleases } from './releases.ts'

const groups = {
  Kustomization: 'kustomize.toolkit.fluxcd.io/v1',
  HelmRelease: 'helm.toolkit.fluxcd.io/v2',
  Application: 'argoproj.io/v1alpha1',
}
const object = (kind, name, rest) => ({
  apiVersion: groups[kind] ?? 'v1',
  kind,
  metadata: { name, namespace: 'ops' },
  ...rest,
})
const all = (kind, spec, ...others) =>
  translateToReleases(object(kind, 'shop', { spec }), (wanted, name, namespace) =>
    others.find((one) => one.kind === wanted && one.metadata.name === name && one.metadata.namespace === namespace),
  )
const one = (...args) => all(...args)[0]
const sourceRef = { kind: 'GitRepository', name: 'flux-system' }
const configMap = (name, data) => object('ConfigMap', name, { data })
const variable = (text) => `$\{${text}}`

describe('a Flux Kustomization', () => {
  it.each([
    [{ path: './apps', sourceRef }, './apps'],
    [{ sourceRef }, '.'],
    [{ path: './', sourceRef: { kind: 'GitRepository', name: 'other' } }, undefined],
    [{ path: '.', sourceRef: { kind: 'OCIRepository', name: 'flux-system' } }, undefined],
    [{ path: '/', sourceRef: { kind: 'GitRepository', name: 'other' } }, undefined],
    [{ path: './apps', sourceRef: { kind: 'OCIRepository', name: 'other' } }, './apps'],
  ])('with %j deploys %s', (spec, path) => {
    expect(one('Kustomization', spec)).toMatchObject({
      name: 'Kustomization ops/shop',
      path,
      isRecursive: true,
      kustomizeEdits: undefined,
      variables: undefined,
      ignoresMissingFiles: false,
    })
  })

  it.each([
    [{}, undefined],
    [{ substituteStrategy: 'Always' }, {}],
    [{ substitute: { A: 'a' } }, { A: 'a' }],
    [{ substituteFrom: [{ kind: 'Secret', name: 'absent' }] }, {}],
  ])('with the postBuild %j has the variables %j', (postBuild, variables) => {
    const release = one('Kustomization', { postBuild })
    expect([release.variables, release.unevaluatedFields]).toEqual([variables, []])
  })

  it('takes empty and null fields for absent ones', () => {
    expect(one('Kustomization', { path: '', sourceRef, targetNamespace: '', postBuild: null })).toMatchObject({
      path: '.',
      namespace: undefined,
      variables: undefined,
    })
  })

  it('has the ignore patterns of its source', () => {
    const source = object('GitRepository', 'flux-system', { spec: { ignore: '/old' } })
    expect([[source], []].map((others) => one('Kustomization', { sourceRef }, ...others).sourceIgnore)).toEqual([
      '/old',
      '',
    ])
  })

  it('has another origin for another path or source', () => {
    const specs = [{}, { path: 'b' }, { sourceRef: { ...sourceRef, name: 'other' } }]
    expect(
      new Set(specs.map((spec) => one('Kustomization', { path: 'a', sourceRef, ...spec }).sourceDescription)).size,
    ).toBe(3)
  })

  it('edits the kustomization', () => {
    const same = { namePrefix: 'a-', nameSuffix: '-b', patches: [{ patch: 'x' }], components: ['../c'] }
    const commonMetadata = { labels: { team: 'a' }, annotations: { note: 'b' } }
    const release = one('Kustomization', {
      ...same,
      targetNamespace: 'shop',
      commonMetadata,
      ignoreMissingComponents: true,
    })
    expect(release).toMatchObject({ namespace: 'shop', unevaluatedFields: [], ignoresMissingFiles: true })
    expect(release.kustomizeEdits).toEqual({
      ...same,
      namespace: 'shop',
      labels: [{ pairs: { team: 'a' } }],
      commonAnnotations: { note: 'b' },
    })
  })

  it('takes variables from ConfigMaps and plain Secrets in order, and its own last', () => {
    const sources = [
      configMap('a', { A: 'first', B: 'first', C: 'first' }),
      object('Secret', 'b', { data: { B: btoa('second') }, stringData: { D: 'plain' } }),
      object('Secret', 'c', { stringData: { A: 'ENC[…]' }, sops: {} }),
    ]
    const substituteFrom = [...sources, configMap('absent')].map(({ kind, metadata }) => ({
      kind,
      name: metadata.name,
    }))
    const { variables } = one('Kustomization', { postBuild: { substituteFrom, substitute: { C: 'own' } } }, ...sources)
    expect(variables).toEqual({ A: 'first', B: 'second', C: 'own', D: 'plain' })
  })
})

it.each([
  [variable('A'), { A: 'x' }, {}, 'x'],
  [variable('A'), { A: 'x' }, { A: 'given' }, 'x'],
  [variable('A:=d'), {}, { A: 'given' }, 'given'],
  [variable('A'), undefined, { A: 'given' }, 'given'],
  [`${variable('A:=d')} ${variable('AB-de')}`, {}, {}, 'd de'],
  [variable('A:=d'), undefined, { B: 'b' }, variable('A:=d')],
  [variable('A'), {}, {}, variable('A')],
  [variable('A:=d'), { A: '' }, {}, 'd'],
  [variable('A'), { A: '' }, {}, ''],
  [`${variable('A/./-')} ${variable('A//./-')}`, { A: 'a.b.c' }, {}, 'a-b.c a-b-c'],
  [
    `${variable('A:10:10')} ${variable('A/abc/')} ${variable('A/abc/xy')}`,
    { A: 'abcdefghijkl' },
    {},
    'kl defghijkl xydefghijkl',
  ],
  [
    `${variable('A: -1')} ${variable('A:1:-1')} ${variable('A/a/b/c')}`,
    { A: 'ab' },
    {},
    `${variable('A: -1')} ${variable('A:1:-1')} ${variable('A/a/b/c')}`,
  ],
  [`${variable('A:1')} ${variable('A:1:2')}`, { A: 'abcd' }, {}, 'bcd bc'],
  [variable('A/./-'), {}, {}, variable('A/./-')],
  [variable('A%%b'), { A: 'ab' }, {}, variable('A%%b')],
  [`$${variable('A')}`, { A: 'x' }, {}, variable('A')],
])('%s with %j and the flags %j is %s', (text, variables, given, wanted) => {
  expect(substituteVariables(text, variables, given)).toBe(wanted)
})

it('an object can opt out of substitution', () => {
  const exempt = `metadata:\n  annotations:\n    kustomize.toolkit.fluxcd.io/substitute: disabled\na: ${variable('A')}\n`
  expect(substituteVariables(`${exempt}---\nb: ${variable('A')}`, { A: 'x' })).toBe(`${exempt}---\nb: x`)
})

describe('a HelmRelease', () => {
  const local = (more = {}) => ({ chart: { spec: { chart: './chart', sourceRef, ...more } } })

  it('shortens a long release name', () => {
    const { release } = one('HelmRelease', { targetNamespace: 'a'.repeat(49) }).helm
    expect(release).toMatch(/^a{40}-[0-9a-f]{12}$/)
    expect(one('HelmRelease', { targetNamespace: 'a'.repeat(48) }).helm.release).toMatch(/-shop$/)
  })

  it('puts inline values after those of valuesFrom, so that they win', () => {
    const valuesFrom = [
      { kind: 'ConfigMap', name: 'a' },
      { kind: 'ConfigMap', name: 'a', valuesKey: 'more' },
    ]
    const release = one(
      'HelmRelease',
      { ...local({ valuesFiles: ['f.yaml'] }), values: { x: 3 }, valuesFrom },
      configMap('a', { 'values.yaml': 'x: 1', more: 'x: 2' }),
    )
    expect(release).toMatchObject({
      path: './chart',
      isChart: true,
      remoteChart: undefined,
      whyNotRenderable: undefined,
      ignoresMissingFiles: false,
      postRenderers: [],
    })
    expect(release.helm).toEqual({
      release: 'shop',
      valuesFiles: ['f.yaml'],
      values: ['x: 1', 'x: 2', '{"x":3}'],
      set: [],
      setString: [],
    })
  })

  it('sets a targetPath, as a string if the value is quoted', () => {
    const valuesFrom = ['type', 'list'].map((key) => ({
      kind: 'ConfigMap',
      name: 'a',
      valuesKey: key,
      targetPath: `service.${key}`,
    }))
    const { helm } = one(
      'HelmRelease',
      { ...local(), valuesFrom },
      configMap('a', { type: 'LoadBalancer', list: '"1,2"' }),
    )
    expect(helm).toMatchObject({
      values: ['{}'],
      set: ['service.type=LoadBalancer'],
      setString: ['service.list=1\\,2'],
    })
  })

  it.each([
    [{ name: 'absent' }, true],
    [{ name: 'absent', targetPath: 'a' }, true],
    [{ name: 'absent', optional: true }, false],
    [{ name: 'absent', optional: true, targetPath: 'a' }, false],
    [{ name: 'sealed', optional: true }, true],
  ])('with values from the Secret %j is not rendered: %s', (entry, isBlocked) => {
    const release = one(
      'HelmRelease',
      { ...local(), valuesFrom: [{ kind: 'Secret', ...entry }] },
      object('Secret', 'sealed', { sops: {} }),
    )
    expect(release.whyNotRenderable !== undefined).toBe(isBlocked)
    expect(release.helm).toMatchObject({ set: [], values: ['{}'] })
  })

  it.each([
    [{}, 'shop', 'ops'],
    [{ targetNamespace: 'web' }, 'web-shop', 'web'],
    [{ targetNamespace: 'web', releaseName: 'own' }, 'own', 'web'],
  ])('with %j is release %s in %s', (spec, release, namespace) => {
    expect(one('HelmRelease', { ...local(), ...spec })).toMatchObject({ namespace, helm: { release } })
  })

  const chart = (more = {}) => ({
    chart: { spec: { chart: 'app', version: '1.0', sourceRef: { kind: 'Source', name: 's' }, ...more } },
  })

  it.each([
    [chart(), { url: 'https://charts.test' }, { chart: 'app', repo: 'https://charts.test', version: '1.0' }],
    [chart(), { url: 'oci://charts.test/a/' }, { chart: 'oci://charts.test/a/app', version: '1.0' }],
    [
      { chartRef: { kind: 'Source', name: 's' } },
      { url: 'oci://charts.test/a', ref: { tag: '2' } },
      { chart: 'oci://charts.test/a', version: '2' },
    ],
    [
      { chartRef: { kind: 'Source', name: 's' } },
      { url: 'oci://charts.test/a', ref: { semver: '2.x' } },
      { chart: 'oci://charts.test/a', version: '2.x' },
    ],
    [chart(), {}, undefined],
  ])('finds the remote chart of %j', (spec, source, remoteChart) => {
    expect(one('HelmRelease', spec, object('Source', 's', { spec: source }))).toMatchObject({
      path: undefined,
      remoteChart,
      whyNotRenderable: undefined,
    })
  })

  it('applies its post-renderers in order, and commonMetadata last', () => {
    const postRenderers = ['a', 'b'].map((patch) => ({ kustomize: { patches: [{ patch }] } }))
    expect(
      one('HelmRelease', { ...local(), postRenderers, commonMetadata: { labels: { team: 'a' } } }).postRenderers,
    ).toEqual([{ patches: [{ patch: 'a' }] }, { patches: [{ patch: 'b' }] }, { labels: [{ pairs: { team: 'a' } }] }])
  })

  it('may do without values files that do not exist', () => {
    expect(one('HelmRelease', local({ ignoreMissingValuesFiles: true })).ignoresMissingFiles).toBe(true)
  })

  it('cannot use the values files of a remote chart', () => {
    expect(one('HelmRelease', chart({ valuesFiles: ['a.yaml'] })).whyNotRenderable).toContain('values files')
  })
})

describe('an Argo CD Application', () => {
  it('passes values, files and parameters to a chart', () => {
    const parameters = [
      { name: 'a', value: '1,2' },
      { name: 'b', value: '{1,2}' },
      { name: 'c', value: '1', forceString: true },
    ]
    const helm = {
      releaseName: 'own',
      namespace: 'n',
      valueFiles: ['a.yaml', '/b.yaml', '$my-values/c.yaml', 'env/d.yaml'],
      values: 'x: 1',
      parameters,
      ignoreMissingValueFiles: true,
    }
    const release = one('Application', { destination: { namespace: 'web' }, source: { path: 'chart', helm } })
    expect(release).toMatchObject({
      path: 'chart',
      remoteChart: undefined,
      namespace: 'web',
      ignoresMissingFiles: true,
      unevaluatedFields: [],
      extraObjects: [],
      whyNotRenderable: undefined,
    })
    expect(release.helm).toEqual({
      release: 'own',
      namespace: 'n',
      valuesFiles: ['chart/a.yaml', 'b.yaml', 'c.yaml', 'chart/env/d.yaml'],
      values: ['x: 1'],
      set: ['a=1\\,2', 'b={1,2}'],
      setString: ['c=1'],
    })
  })

  it.each([
    [{ helm: { values: 'x: 1', valuesObject: { x: 2 } } }, { helm: { release: 'shop', values: ['{"x":2}'] } }],
    [{}, { helm: { values: [] }, isRecursive: false, ignoresMissingFiles: false, kustomizeEdits: undefined }],
    [{ helm: { values: 'x: [' } }, { whyNotRenderable: expect.any(String) }],
    [{ helm: { parameters: [{ name: 'a', value: '$ARGOCD_APP_NAME' }] } }, { whyNotRenderable: expect.any(String) }],
    ...['https://a.test/v.yaml', 'env/*.yaml', 'v-$ARGOCD_ENV_A.yaml', '$ARGOCD_ENV_A/v.yaml'].map((file) => [
      { helm: { valueFiles: [file], ignoreMissingValueFiles: true } },
      { whyNotRenderable: expect.stringContaining(file) },
    ]),
    [{ helm: { valueFiles: ['$values/v.yaml'] } }, { whyNotRenderable: undefined }],
    ...['.', './', ''].map((path) => [
      { path },
      { path: undefined, whyNotRenderable: expect.stringContaining('root') },
    ]),
    [
      { path: '.', helm: { values: 'x: 1' } },
      { path: '.', isChart: true, whyNotRenderable: undefined },
    ],
    [{ plugin: {} }, { whyNotRenderable: expect.any(String) }],
    [
      { directory: { recurse: true, include: 'a', exclude: 'b' } },
      { isRecursive: true, includeGlob: 'a', excludeGlob: 'b' },
    ],
    [
      { chart: 'app', repoURL: 'https://charts.test', targetRevision: '1' },
      { path: undefined, remoteChart: { chart: 'app', repo: 'https://charts.test', version: '1' } },
    ],
    [{ chart: 'app', repoURL: 'http://charts.test' }, { remoteChart: { chart: 'app', repo: 'http://charts.test' } }],
    [{ chart: 'app', repoURL: 'oci://charts.test' }, { remoteChart: { chart: 'oci://charts.test/app' } }],
    [
      { kustomize: { commonLabels: { a: 'b' }, ignoreMissingComponents: true } },
      { kustomizeEdits: { commonLabels: { a: 'b' } }, ignoresMissingFiles: true },
    ],
    [
      { kustomize: { commonLabels: { a: 'b' }, labelWithoutSelector: true } },
      { kustomizeEdits: { labels: [{ pairs: { a: 'b' }, includeTemplates: false }] } },
    ],
    [
      { kustomize: { commonLabels: { a: 'b' }, labelWithoutSelector: true, labelIncludeTemplates: true } },
      { kustomizeEdits: { labels: [{ includeTemplates: true }] } },
    ],
    [
      { kustomize: { replicas: [{ name: 'a', count: '0' }] } },
      { kustomizeEdits: { replicas: [{ name: 'a', count: 0 }] } },
    ],
  ])('with the source %j', (source, wanted) => {
    expect(one('Application', { source: { path: 'app', ...source } })).toMatchObject(wanted)
  })

  it('has a release for each source with content, and labels its namespace once', () => {
    const managedNamespaceMetadata = { labels: { team: 'a' } }
    const idle = { destination: { namespace: 'web' }, syncPolicy: { managedNamespaceMetadata }, source: { path: 'a' } }
    const unlabelled = { ...idle, syncPolicy: { syncOptions: ['CreateNamespace=true'] } }
    expect([idle, unlabelled].map((spec) => one('Application', spec).extraObjects)).toEqual([[], []])
    const syncPolicy = { managedNamespaceMetadata, syncOptions: ['CreateNamespace=true'] }
    const releases = all('Application', {
      destination: { namespace: 'web' },
      syncPolicy,
      sources: [{ ref: 'values' }, { path: 'a' }, { chart: 'b' }],
    })
    expect(releases).toMatchObject([
      { path: 'a' },
      { remoteChart: { chart: expect.stringMatching(/b$/) }, whyNotRenderable: undefined },
    ])
    expect(releases.map(({ extraObjects }) => extraObjects)).toEqual([
      [{ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'web', labels: { team: 'a' } } }],
      [],
    ])
  })

  it.each([
    [{ server: 'https://kubernetes.default.svc' }, undefined],
    [{ name: 'in-cluster' }, undefined],
    [{ name: 'prod' }, 'prod'],
    [{ name: 'in-cluster-eu' }, 'in-cluster-eu'],
    [{ name: 'main-cluster' }, 'main-cluster'],
    [{ server: 'https://prod.test' }, 'https://prod.test'],
  ])('to %j belongs to the cluster %s', (destination, cluster) => {
    expect(one('Application', { destination, source: { path: 'a' } }).cluster).toBe(cluster)
  })

  it('has another origin for another repository, revision, path or cluster', () => {
    const specs = [{}, { repoURL: 'x' }, { targetRevision: 'v2' }, { path: 'b' }].map((source) => ({
      source: { path: 'a', ...source },
    }))
    expect(
      new Set(
        [...specs, ...['prod', 'test'].map((name) => ({ ...specs[0], destination: { name } }))].map(
          (spec) => one('Application', spec).sourceDescription,
        ),
      ).size,
    ).toBe(6)
  })
})

it.each([
  ['Kustomization', { interval: '1m', prune: true, suspend: false, images: [{ name: 'a' }] }, []],
  [
    'Kustomization',
    { suspend: true, kubeConfig: { secretRef: {} }, postBuild: { future: 1 } },
    ['spec.suspend', 'spec.kubeConfig', 'spec.postBuild.future'],
  ],
  [
    'HelmRelease',
    {
      install: { crds: 'Skip' },
      values: { any: 1 },
      chart: { spec: { interval: '1m' } },
      postRenderers: [{ kustomize: { images: [{}], patches: [{}] } }],
    },
    [],
  ],
  [
    'HelmRelease',
    { postRenderers: [{ kustomize: { patchesJson6902: [{}] } }], valuesFrom: [{ future: 1 }] },
    ['spec.postRenderers.kustomize.patchesJson6902', 'spec.valuesFrom.future'],
  ],
  [
    'Application',
    {
      project: 'a',
      syncPolicy: { automated: { prune: true } },
      source: { path: 'a', directory: { jsonnet: {} }, helm: { skipCrds: true }, kustomize: { images: ['a'] } },
    },
    [],
  ],
  [
    'Application',
    { sources: [{ path: 'a', name: 'a', helm: { fileParameters: [{}] } }] },
    ['spec.sources.helm.fileParameters'],
  ],
  ['Kustomization', { buildMetadata: ['originAnnotations'], ignore: [{ paths: ['/spec'] }] }, ['spec.ignore']],
  [
    'HelmRelease',
    { postRenderers: [{ kustomize: { images: [{ name: 'ingress-nginx' }] } }] },
    ['spec.postRenderers.kustomize.images'],
  ],
  [
    'Application',
    { source: { path: 'a', kustomize: { images: ['ingress-nginx:1'] } } },
    ['spec.source.kustomize.images'],
  ],
  ['Kustomization', { images: [{ name: 'registry.k8s.io/ingress-nginx/controller' }] }, ['spec.images']],
  [
    'HelmRelease',
    { upgrade: { preserveValues: true }, install: { disableHooks: true } },
    ['spec.upgrade', 'spec.install'],
  ],
  ['HelmRelease', { upgrade: { preserveValues: false, force: true } }, []],
  ...[
    ['Service', 'true', ['spec.ignoreDifferences']],
    ['Service', 'false', []],
    ['HTTPRoute', 'true', ['spec.ignoreDifferences']],
    ['ServiceAccount', 'true', []],
  ].map(([kind, isOn, unread]) => [
    'Application',
    {
      source: { path: 'a' },
      ignoreDifferences: [{ kind: 'Secret' }, { kind }],
      syncPolicy: { syncOptions: [`RespectIgnoreDifferences=${isOn}`] },
    },
    unread,
  ]),
])('a %s with %j has the unread fields %j', (kind, spec, unread) => {
  expect(one(kind, spec).unevaluatedFields).toEqual(unread)
})

it('a harmless field is no part of what is compared, and an unread one is', () => {
  const relevant = (spec) => JSON.stringify(one('HelmRelease', { values: { a: 1 }, ...spec }).relevantSpec)
  expect(relevant({ interval: '1m' })).toBe(relevant({}))
  expect(new Set([{}, { values: { a: 2 } }, { future: 1 }, { future: 2 }].map(relevant)).size).toBe(4)
})

it.each([
  [JSON.stringify(object('Kustomization', 'shop')), ['Kustomization ops/shop']],
  ['note: argoproj.io', []],
])('the file %s has the releases %j', (text, names) => {
  expect(parseReleases(text, 'a.yaml').map(({ name }) => name)).toEqual(names)
})

it('a kustomization of kustomize itself is no release', () => {
  expect(
    translateToReleases({ apiVersion: 'kustomize.config.k8s.io/v1beta1', kind: 'Kustomization' }, () => undefined),
  ).toEqual([])
})

it.each([
  ['*.yaml', 'a/b.yaml', true],
  ['*.yaml', 'a.yaml.txt', false],
  ['a.yaml', 'b/a.yaml', false],
  ['a.yaml', 'a-yaml', false],
  ['{a,b}.y?ml', 'b.yaml', true],
  ['{x/*,y/{a,b}}', 'y/b', true],
  ['{a,b}.yaml', 'c.yaml', false],
  ['{app,db}.yaml', 'app.yaml', true],
  ['[a-c]1', 'b1', true],
  ['[!a-c]1', 'b1', false],
])('the glob %s against %s: %s', (glob, path, matches) => {
  expect(matchesGlob(glob, path)).toBe(matches)
})

it.each([
  [
    ['a clusters/prod/a.yaml', 'b x/clusters/test/flux/b.yaml', 'c other/c.yaml'],
    ['clusters/prod', 'x/clusters/test'],
  ],
  [['a clusters/prod/a.yaml', 'b clusters/prod/b.yaml'], []],
  [
    ['a k8s/main/flux/a.yaml', 'a k8s/storage/flux/a.yaml'],
    ['k8s/main', 'k8s/storage'],
  ],
  [['a cluster/base/a.yaml', 'b cluster/apps/b.yaml'], []],
  [['a k8s/a.yaml', 'a k8s/b.yaml'], []],
  [['a k8s/old/a.yaml', 'a k8s/a.yaml'], []],
])('the Kustomizations %j belong to the clusters %j', (lines, wanted) => {
  const entries = lines.map((line) => line.split(' ')).map(([name, file]) => ({ name, file: `/clusters/repo/${file}` }))
  expect(findClusterDirectories(entries, '/clusters/repo')).toEqual(wanted.map((path) => `/clusters/repo/${path}`))
})

describe('the queue', () => {
  const file = (one, cluster) => ({ name: 'a.yaml', text: JSON.stringify(one), cluster })
  const using = (name, kind) =>
    object('Kustomization', name, { spec: { postBuild: { substituteFrom: kind ? [{ kind, name: 'vars' }] : [] } } })
  const filled = (...files) => {
    const queue = new ReleaseQueue()
    for (const one of files) queue.add(one, '/')
    return queue
  }

  it.each([
    ['prod', ['prod', 'test', undefined], 'prod'],
    ['prod', ['test', undefined], 'undefined'],
    ['prod', ['test'], undefined],
    [undefined, ['test'], 'test'],
    [undefined, ['prod', 'test'], undefined],
  ])('in cluster %s, with variables in %j, takes those of %s', (cluster, homes, wanted) => {
    const queue = filled(
      file(using('a', 'ConfigMap'), cluster),
      ...homes.map((home) => file(configMap('vars', { A: String(home) }), home)),
    )
    const [{ release }] = queue.takeNextBatch(() => false)
    expect([release.cluster, release.variables.A]).toEqual([cluster, wanted])
  })

  it('an object without a namespace is in that of its file', () => {
    const placed = (one) => ({ ...file({ ...one, metadata: { name: one.metadata.name } }), namespace: 'shop' })
    const [{ release }] = filled(placed(using('a', 'ConfigMap')), placed(configMap('vars', { A: 'a' }))).takeNextBatch(
      () => false,
    )
    expect(release).toMatchObject({ name: 'Kustomization shop/a', variables: { A: 'a' } })
  })

  it('forgets the releases of a file that is dropped', () => {
    const files = ['a', 'b'].map((name) => file(using(name)))
    const queue = filled(...files)
    queue.dropReleasesOf(files[0])
    expect(queue.takeNextBatch(() => false).map(({ release }) => release.name)).toEqual(['Kustomization ops/b'])
  })

  it('a release waits for no source, and for no ConfigMap that is there', () => {
    const queue = filled(...[using('a'), using('b', 'ConfigMap'), configMap('vars', {})].map((one) => file(one)))
    expect(queue.takeNextBatch(() => false)).toHaveLength(2)
  })

  it('renders first what may deploy the variables and values of the others', () => {
    const objects = [
      object('HelmRelease', 'chart', {}),
      using('settings', 'ConfigMap'),
      using('secrets', 'Secret'),
      using('a'),
      using('b'),
      using('first', 'ConfigMap'),
    ]
    const queue = filled(...objects.map((one) => file(one)))
    const waves = Array.from({ length: 6 }, () =>
      queue
        .takeNextBatch(({ release }) => release.name.endsWith('first'))
        .map(({ release }) => release.name.split('/')[1])
        .join(),
    )
    expect(waves).toEqual(['first', 'a,b', 'secrets', 'settings', 'chart', ''])
  })
})

it.each([
  ['Kustomization', { retryInterval: '1m', dependsOn: [{ name: 'a' }], decryption: { provider: 'sops' } }],
  [
    'HelmRelease',
    { interval: '1m', storageNamespace: 'a', targetNamespace: 'a', commonMetadata: { labels: { a: 'b' } } },
  ],
  [
    'HelmRelease',
    {
      chart: { metadata: { labels: {} }, spec: { chart: 'a', version: '1' } },
      valuesFrom: [{ kind: 'Secret', name: 'a' }],
    },
  ],
  [
    'Application',
    { source: { path: 'a', directory: { recurse: true } }, syncPolicy: { managedNamespaceMetadata: { labels: {} } } },
  ],
  ['Application', { sources: [{ path: 'a', kustomize: { namePrefix: 'a-', commonLabels: { a: 'b' } } }] }],
])('a %s with the common fields %j has no unread one', (kind, spec) => {
  expect(one(kind, spec).unevaluatedFields).toEqual([])
})
