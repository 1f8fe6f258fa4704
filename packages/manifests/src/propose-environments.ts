// For `kubewire init`: the environments that a repository seems to have. A person reads the result, so it may guess.
import { basename, dirname, join, relative, resolve } from 'node:path'
import { type Input, InputError, type ManifestFile } from '@kubewire/analysis'
import { isRejection } from '@kubewire/analysis/internal'
import { compareText, groupBy } from '@kubewire/kube-model'
import { type Config, type Environment, pathOfSource } from './config.ts'
import type { Settings, Source } from './config-schema.ts'
import { indexFiles } from './environment-files.ts'
import { otherValuesFiles, walk } from './find-files.ts'
import { isInside, kustomizationFile, readKustomization, repositoryRoot } from './kustomizations.ts'
import { checkedWhole, loadEnvironment } from './load-environment.ts'
import { isChart, readFileText } from './read-file.ts'
import type { Release } from './release.ts'
import { mentionsRelease, releasesIn } from './releases.ts'
import { sourcePath } from './start-release.ts'
import { fitOf, valueKeysOf } from './values-files.ts'

/** One for each Flux cluster, overlay, directory of manifests, and chart with its defaults or one of its values files. */
export function proposeEnvironments(
  directory: string,
  render: (environment: Environment) => Input = loadEnvironment,
): Settings['environments'] {
  const root = repositoryRoot(directory)
  const tree = walk(
    directory,
    {
      recursive: true,
      exclude: [
        '.*/',
        'testdata/',
        'fixtures/',
        'vendor/',
        '!.helm/',
        '!.k8s/',
        ...(isChart(directory) ? ['/templates/', '/charts/', '/crds/'] : []),
      ],
    },
    { skipped: [], hasSubdirectories: false },
  )
  const local = (path: string): string => relative(directory, path) || '.'
  const config: Config = { directory, root, settings: { environments: {} } }
  const index = indexFiles(config)
  const filesOf = (source: Source): ReadonlySet<string> => index.filesOf({ name: '', config, sources: [source] })
  let chosen: readonly { readonly source: Source; readonly own: readonly string[] }[] = []
  const used = new Set<string>()
  /** A source is a root unless rendering another one reads its own files. */
  const choose = (source: Source, own: readonly string[]): void => {
    const isIn = (paths: ReadonlySet<string>, files: readonly string[]): boolean =>
      files.length > 0 && files.every((file) => paths.has(resolve(file)))
    if (isIn(used, own)) return
    const read = pathsReadBy({ name: '', config, sources: [source] }, render)
    chosen = [...chosen.filter((one) => !isIn(read, one.own)), { source, own }]
    for (const path of read) used.add(path)
  }
  const manifests = tree.files.filter(
    ({ text, name }) => /^kind:/m.test(text) && /^apiVersion:/m.test(text) && !/^kustomization\./.test(basename(name)),
  )
  const kustomizations = tree.kustomizations.flatMap((one) => readKustomization(one) ?? [])
  const isDeployedFromOutside = (manifest: string, path: string): boolean =>
    kustomizations.some(({ file, uses }) => !isInside(resolve(file), path) && uses.includes(resolve(manifest)))
  const bootstrapped = manifests.flatMap(({ text, name }) =>
    releasesIn(text, name)
      .flatMap((release) => bootstrappedPath(root, release, name) ?? [])
      .filter((path) => !isDeployedFromOutside(name, path)),
  )
  for (const path of new Set(bootstrapped)) choose({ directory: local(path) }, [])

  const included = new Set(kustomizations.flatMap(({ uses }) => uses))
  const loose = manifests.filter(
    ({ name, text }) =>
      !included.has(resolve(name)) &&
      !tree.kustomizations.includes(dirname(name)) &&
      (/^kind: *(?:Service|Ingress|\w+Route|Gateway|NetworkPolicy|Deployment|StatefulSet)\s*$/m.test(text) ||
        mentionsRelease.test(text)),
  )
  const candidates = [
    ...kustomizations
      .filter(({ file, fields }) => fields['kind'] !== 'Component' && !included.has(resolve(dirname(file))))
      .map(({ file }) => ({ own: [file], source: { kustomization: local(dirname(file)) } })),
    ...[...groupBy(loose, ({ name }) => dirname(name))].flatMap(
      ([path, files]): readonly { own: string[]; source: Source }[] =>
        // A directory is read with all below it.
        [...tree.kustomizations, ...tree.charts].some((one) => isInside(one, path))
          ? files.map(({ name }) => ({ own: [name], source: { file: local(name) } }))
          : [{ own: files.map(({ name }) => name), source: { directory: local(path) } }],
    ),
  ].map((one) => ({ ...one, size: filesOf(one.source).size }))
  // What deploys another candidate may read more files, so this order saves rendering that one.
  for (const { own, source } of candidates.sort((a, b) => b.size - a.size)) choose(source, own)

  const others = tree.files.filter(
    (file) => !manifests.includes(file) && !used.has(resolve(file.name)) && /\.ya?ml$/.test(file.name),
  )
  const charts = [...(isChart(directory) ? [directory] : []), ...tree.charts].filter(
    (chart) => !/^type:\s*["']?library/m.test(readFileText(join(chart, 'Chart.yaml'))),
  )
  const keysByChart = new Map(charts.map((chart) => [chart, valueKeysOf(chart)]))
  const valuesByChart = groupBy(others, (file) => chartOfValues(file, keysByChart))
  for (const chart of charts) {
    const outside = (valuesByChart.get(chart) ?? []).filter((file) => !isInside(file.name, chart))
    const files = [...otherValuesFiles(chart, directory).filter(({ name }) => !isInInnerChart(name, chart)), ...outside]
    const defaults = { chart: local(chart) }
    if (files.length === 0) choose(defaults, [chart])
    // Every values file reads the chart too, so the defaults own no file.
    else if (!used.has(resolve(chart)) && isDeployable({ name: '', config, sources: [defaults] }, render))
      choose(defaults, [])
    for (const { name } of files) choose({ ...defaults, values: [local(name)] }, [name])
  }
  return withNames(chosen.map(({ source }) => source))
}

/**
 * Returns the directory of a release that deploys its own manifest. Without `recurse` or a kustomization, Argo CD reads
 * no subdirectory, so an Application in one does not deploy itself.
 */
function bootstrappedPath(root: string, release: Release, manifest: string): string | undefined {
  const path = sourcePath({ root }, release)
  if (path === undefined || !isInside(resolve(manifest), path) || isChart(path)) return undefined
  const readsSubdirectories = release.isRecursive || kustomizationFile(path) !== undefined
  return readsSubdirectories || dirname(resolve(manifest)) === path ? path : undefined
}

/** A source that does not render deploys nothing else. It is still proposed, and `init` says what is wrong with it. */
function pathsReadBy(environment: Environment, render: (environment: Environment) => Input): ReadonlySet<string> {
  try {
    return new Set(render(environment).readPaths?.map((path) => resolve(environment.config.root, path)))
  } catch (error) {
    if (error instanceof InputError) return new Set()
    throw error
  }
}

/** Whether it renders objects that the API server would accept. */
function isDeployable(environment: Environment, render: (environment: Environment) => Input): boolean {
  try {
    return !checkedWhole(environment, render(environment)).problems.some(isRejection)
  } catch (error) {
    if (error instanceof InputError) return false
    throw error
  }
}

function isInInnerChart(path: string, chart: string): boolean {
  const parent = dirname(resolve(path))
  return parent !== resolve(chart) && (isChart(parent) || isInInnerChart(parent, chart))
}

/** Of the charts that a file fits, the one that its path names, or else the one that it fits better than any other. */
function chartOfValues(
  { name, text }: ManifestFile,
  keysByChart: ReadonlyMap<string, ReadonlySet<string>>,
): string | undefined {
  const fitting = [...keysByChart]
    .map(([chart, keys]) => ({ chart, fit: fitOf(text, keys) }))
    .filter(({ fit }) => fit > 0)
    .sort((a, b) => b.fit - a.fit)
  const [best, second] = fitting
  const named = fitting.find(({ chart }) => name.includes(basename(resolve(chart))))
  if (named !== undefined) return named.chart
  if (best === undefined || best.fit === second?.fit) return undefined
  // Where each application has a directory, one with values alone is for a remote chart.
  const neighbours = [...keysByChart.keys()].filter((chart) => resolve(chart, '..') === resolve(name, '../..'))
  return basename(name) === 'values.yaml' && neighbours.length > 1 ? undefined : best.chart
}

/** Each is named by the shortest end of its path that no other has. The manifests beside a values.yaml join its chart. */
function withNames(all: readonly Source[]): Settings['environments'] {
  const beside = ({ values }: Source): readonly Source[] =>
    all.filter(({ directory }) => directory && join(directory, 'values.yaml') === values?.[0])
  const joined = all.flatMap(beside)
  const sources = all.filter((one) => !joined.includes(one))
  const words = sources.map((source) =>
    (source.values?.[0] ?? pathOfSource(source))
      .replace(/\.ya?ml$/, '')
      .split('/')
      .map((word) => word.replace(/[.-]?values[._-]?/, '').replaceAll(/^\W+|[^\w.-]/g, ''))
      .filter(Boolean),
  )
  const entries = sources.map((source, at) => {
    const own = words[at] ?? []
    const end = (parts: readonly string[], count: number): string => parts.slice(-count).join('-') || 'default'
    const count = [1, ...own.map((_, index) => index + 2)].find((length) =>
      words.every((other) => other === own || end(other, length) !== end(own, length)),
    )
    return [
      count === undefined ? `${end(own, 1)}-${at + 1}` : end(own, count),
      { sources: [source].concat(beside(source)) },
    ] as const
  })
  return Object.fromEntries(entries.sort(([a], [b]) => compareText(a, b)))
}
