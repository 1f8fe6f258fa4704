// What a kustomization refers to.

import { existsSync } from 'node:fs'
import { dirname, isAbsolute, join, relative, resolve } from 'node:path'
import { decodeDocuments } from '@kubewire/kube-model/manifest'
import { type Fields, fieldsOf, listOf, stringsOf } from './fields.ts'
import { readFileText } from './read-file.ts'

/** One kustomization file. */
export interface Kustomization {
  readonly file: string
  readonly fields: Fields
  /** The local files and directories that any of its fields names, as absolute paths. */
  readonly uses: readonly string[]
  /** The resources and charts that would be downloaded. One that cannot be left out, such as a patch, comes first. */
  readonly remote: readonly string[]
  /** The fields without those; `undefined` if something else is remote too. */
  readonly offline: Fields | undefined
}

/** The kustomization file of a directory. */
export function kustomizationFile(directory: string): string | undefined {
  return ['kustomization.yaml', 'kustomization.yml', 'Kustomization']
    .map((name) => join(directory, name))
    .find(existsSync)
}

/** Whether a path is a directory itself or lies below it. */
export function isInside(path: string, directory: string): boolean {
  const way = relative(directory, path)
  return way !== '..' && !way.startsWith('../') && !isAbsolute(way)
}

/** The root of the git work tree that holds a directory, else the directory. */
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

/** The kustomization of a directory. One that does not parse has no fields; kubectl says what is wrong with it. */
export function readKustomization(directory: string): Kustomization | undefined {
  const file = kustomizationFile(directory)
  if (file === undefined) return undefined
  const [document] = decodeDocuments(readFileText(file))
  return kustomizationOf(file, fieldsOf(document !== undefined && 'value' in document ? document.value : {}))
}

/** A kustomization as Flux and Argo CD edit it: lists are appended to, maps are merged, and other fields replaced. */
export function edited({ file, fields }: Kustomization, edits: Fields): Kustomization {
  const merged = Object.entries(edits).map(([key, value]) => {
    if (Array.isArray(value)) return [key, [...listOf(fields[key]), ...value]]
    return [key, typeof value === 'object' ? { ...fieldsOf(fields[key]), ...value } : value]
  })
  return kustomizationOf(file, { ...fields, ...Object.fromEntries(merged) })
}

/** A kustomization with these fields, whose file need not exist. */
export function kustomizationOf(file: string, fields: Fields): Kustomization {
  const directory = dirname(file)
  const below = (keys: readonly string[], parts: readonly string[]): readonly string[] =>
    keys
      .flatMap((key) => [fields[key] ?? []].flat())
      .flatMap((entry) => parts.flatMap((part) => stringsOf((entry as Fields | null)?.[part])))
  const paths = [
    ...pathFields.flatMap((key) => stringsOf(fields[key])),
    ...below(['patches', 'patchesJson6902', 'replacements', 'openapi'], ['path']),
    ...below(['configMapGenerator', 'secretGenerator'], ['files', 'envs', 'env']).map((entry) =>
      entry.replace(/^[^=/]*=/, ''),
    ),
    ...below(['helmCharts'], ['valuesFile', 'additionalValuesFiles']),
  ].filter((path) => !path.includes('\n'))
  const isRemote = (path: unknown): boolean =>
    typeof path === 'string' &&
    /:\/\/|^git(?:@|::)|^[\w-]+(?:\.[\w-]+)+[:/]/.test(path) &&
    !existsSync(resolve(directory, path))
  const home = resolve(directory, String((fields['helmGlobals'] as Fields | undefined)?.['chartHome'] ?? 'charts'))
  const charts = listOf(fields['helmCharts']).map((entry) => {
    const { name, version, repo } = (entry ?? {}) as Fields
    const path = join(home, repo && version ? `${name}-${version}/${name}` : String(name))
    return { entry, path, name: `chart ${name}`, isRemote: Boolean(repo) && !existsSync(path) }
  })
  const remoteResources = resourceFields.flatMap((key) => stringsOf(fields[key])).filter(isRemote)
  const otherRemotes = paths.filter((path) => isRemote(path) && !remoteResources.includes(path))
  const remoteCharts = charts.filter((one) => one.isRemote).map(({ name }) => name)
  const kept = [
    ...resourceFields.map((key) => [key, listOf(fields[key]).filter((path) => !isRemote(path))]),
    ['helmCharts', charts.filter((one) => !one.isRemote).map(({ entry }) => entry)],
  ]
  const usesPlugins = ['generators', 'helmChartInflationGenerator'].some((key) => fields[key] !== undefined)
  return {
    file,
    fields,
    uses: [...paths.map((path) => resolve(directory, path)), ...charts.map(({ path }) => path)].filter((path) =>
      existsSync(path),
    ),
    remote: [...otherRemotes, ...remoteResources, ...remoteCharts],
    offline:
      paths.filter(isRemote).length > remoteResources.length || (usesPlugins && charts.length > 0)
        ? undefined
        : { ...fields, ...Object.fromEntries(kept) },
  }
}
