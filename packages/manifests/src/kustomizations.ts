// Parses kustomization files, to find the local files and remote resources that they refer to. kustomizer.ts uses that
// to render them offline, by omitting the remote resources and charts. Also has two general helpers for paths.

import { existsSync } from 'node:fs'
import { dirname, isAbsolute, join, relative, resolve } from 'node:path'
import { decodeDocuments } from '@kubewire/kube-model/manifest'
import { fieldsOf, listOf, stringsOf, type UnvalidatedFields } from './fields.ts'
import { isDirectory, readFileText } from './read-file.ts'
import { notePathsRead } from './read-paths.ts'

/** A parsed kustomization file. */
export interface Kustomization {
  readonly file: string
  readonly fields: UnvalidatedFields
  /** The existing local files and directories that its fields name, as absolute paths. */
  readonly localPaths: readonly string[]
  /** The directories of its `helmCharts`, as absolute paths. One may also have a kustomization, even this one. */
  readonly chartPaths: readonly string[]
  /**
   * Everything that kustomize would download: URLs, and charts as `chart NAME`. URLs that cannot be omitted, such as
   * those of patches, come first, because an error message quotes the first entry.
   */
  readonly remoteRefs: readonly string[]
  /** The entries of `helmCharts` that kustomize would download. */
  readonly remoteCharts: readonly HelmChartEntry[]
  /** The fields without the remote resources and charts, or `undefined` if rendering may still need a download. */
  readonly offlineFields: UnvalidatedFields | undefined
}

/** Returns the path of a directory's kustomization file, if it has one. */
export function findKustomizationFile(directory: string): string | undefined {
  // Every directory that is scanned or rendered passes here.
  notePathsRead([directory])
  return ['kustomization.yaml', 'kustomization.yml', 'Kustomization']
    .map((name) => join(directory, name))
    .find((path) => existsSync(path) && !isDirectory(path))
}

/** Reports whether `path` is `directory` or is below it. */
export function isInside(path: string, directory: string): boolean {
  const relativePath = relative(directory, path)
  return relativePath !== '..' && !relativePath.startsWith('../') && !isAbsolute(relativePath)
}

/** Returns the root of the git work tree that contains a directory, or the directory itself if there is none. */
export function repositoryRoot(directory: string): string {
  for (let at = resolve(directory); at !== dirname(at); at = dirname(at)) if (existsSync(join(at, '.git'))) return at
  return resolve(directory)
}

const resourceFields = ['resources', 'bases', 'components']
const pathFields = [
  ...resourceFields,
  'crds',
  'configurations',
  'generators',
  'transformers',
  'validators',
  'patchesStrategicMerge',
]

/**
 * Reads a directory's kustomization. A file that does not parse gives no fields, and kubectl reports the error later.
 */
export function readKustomization(directory: string): Kustomization | undefined {
  const file = findKustomizationFile(directory)
  if (file === undefined) return undefined
  const [document] = decodeDocuments(readFileText(file))
  return buildKustomization(file, fieldsOf(document !== undefined && 'value' in document ? document.value : {}))
}

/**
 * Adds `edits` to a kustomization. These are the fields that a Flux or Argo CD object sets on top of the file, such as
 * `namespace` and `patches`. Lists are appended to, maps are merged, and other fields are replaced.
 */
export function withEdits({ file, fields }: Kustomization, edits: UnvalidatedFields): Kustomization {
  const merged = Object.entries(edits).map(([key, value]) => {
    if (Array.isArray(value)) return [key, [...listOf(fields[key]), ...value]]
    return [key, typeof value === 'object' ? { ...fieldsOf(fields[key]), ...value } : value]
  })
  return buildKustomization(file, { ...fields, ...Object.fromEntries(merged) })
}

/** Analyses the fields of a kustomization. `file` only locates its relative paths, and need not exist. */
export function buildKustomization(file: string, fields: UnvalidatedFields): Kustomization {
  const directory = dirname(file)
  const paths = pathsIn(fields)
  const isRemote = (path: unknown): boolean => isRemotePath(path, directory)
  const charts = chartsOf(fields, directory)
  const remoteResources = resourceFields.flatMap((key) => stringsOf(fields[key])).filter(isRemote)
  const otherRemotes = paths.filter((path) => isRemote(path) && !remoteResources.includes(path))
  const remoteCharts = charts.filter((chart) => chart.isRemote)
  const withoutRemotes: Record<string, unknown> = { ...fields }
  for (const key of resourceFields) withoutRemotes[key] = listOf(fields[key]).filter((path) => !isRemote(path))
  withoutRemotes['helmCharts'] = charts.filter((chart) => !chart.isRemote).map(({ entry }) => entry)
  const usesGenerators = ['generators', 'helmChartInflationGenerator'].some((key) => fields[key] !== undefined)
  // Only resources and charts can be omitted. A remote path in another field, such as a patch, cannot.
  // Count them, because `otherRemotes` leaves out a URL that is a resource and also appears in another field.
  const hasOtherRemotePath = paths.filter(isRemote).length > remoteResources.length
  // `helmCharts` makes kubectl run with Helm enabled. A generator, which is not analysed, may then fetch a chart.
  const needsDownload = hasOtherRemotePath || (usesGenerators && charts.length > 0)
  const chartPaths = charts.map(({ path }) => path)
  const absolutePaths = [...paths.map((path) => resolve(directory, path)), ...chartPaths]
  notePathsRead(absolutePaths)
  return {
    file,
    fields,
    localPaths: absolutePaths.filter((path) => existsSync(path)),
    chartPaths,
    remoteRefs: [...otherRemotes, ...remoteResources, ...remoteCharts.map(({ name }) => name)],
    remoteCharts,
    offlineFields: needsDownload ? undefined : withoutRemotes,
  }
}

/** Reports whether a path looks like a URL, and does not exist relative to `directory`. */
function isRemotePath(path: unknown, directory: string): boolean {
  if (typeof path !== 'string') return false
  // Matches `https://…`, `git@…`, `git::…`, and a host name without a scheme, as in `github.com/org/repo`.
  const looksLikeUrl = /:\/\/|^git(?:@|::)|^[\w-]+(?:\.[\w-]+)+[:/]/.test(path)
  return looksLikeUrl && !existsSync(resolve(directory, path))
}

/** An `entry` of `helmCharts`. `path` is where kustomize looks for the chart before it downloads it. */
export interface HelmChartEntry {
  readonly entry: unknown
  readonly path: string
  readonly name: string
  readonly isRemote: boolean
}

function chartsOf(fields: UnvalidatedFields, directory: string): readonly HelmChartEntry[] {
  const chartHome = resolve(
    directory,
    String((fields['helmGlobals'] as UnvalidatedFields | undefined)?.['chartHome'] ?? 'charts'),
  )
  return listOf(fields['helmCharts']).map((entry) => {
    const { name, version, repo } = (entry ?? {}) as UnvalidatedFields
    const path = join(chartHome, repo && version ? `${name}-${version}/${name}` : String(name))
    return { entry, path, name: `chart ${name}`, isRemote: Boolean(repo) && !existsSync(path) }
  })
}

/** Returns the paths and URLs in a kustomization's fields, as they are written. */
function pathsIn(fields: UnvalidatedFields): readonly string[] {
  const generatorFiles = stringsInEntries(fields, ['configMapGenerator', 'secretGenerator'], ['files', 'envs', 'env'])
  const values = [
    ...pathFields.flatMap((key) => stringsOf(fields[key])),
    ...stringsInEntries(fields, ['patches', 'patchesJson6902', 'replacements', 'openapi'], ['path']),
    // A generator's file may be written as `KEY=PATH`.
    ...generatorFiles.map((entry) => entry.replace(/^[^=/]*=/, '')),
    ...stringsInEntries(fields, ['helmCharts'], ['valuesFile', 'additionalValuesFiles']),
  ]
  // A value with a line break is inline YAML.
  return values.filter((value) => !value.includes('\n'))
}

/** Returns the strings under `entryKeys` in each entry of the fields `fieldNames`, such as each `patches[].path`. */
function stringsInEntries(
  fields: UnvalidatedFields,
  fieldNames: readonly string[],
  entryKeys: readonly string[],
): readonly string[] {
  // A field is a list of entries or, like `openapi`, a single one.
  const entries = fieldNames.flatMap((name) => fields[name] ?? [])
  return entries.flatMap((entry) => entryKeys.flatMap((key) => stringsOf(fieldsOf(entry)[key])))
}
