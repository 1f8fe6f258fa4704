// Provides the dependencies that are not in a chart's `charts` directory. Helm fails without them, and few repositories
// commit them. They are added to a copy of the chart, or removed from it if they may not be downloaded.
// Source: `Manager.Build` of Helm, which Argo CD runs, and `DependencyManager.Build` of Flux's source-controller.
import { cpSync, existsSync, mkdirSync, readdirSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { InputError, type Skipped } from '@kubewire/analysis'
import { leafDigests, parseYamlOrKeepText } from '@kubewire/analysis/internal'
import { DownloadError, startDownload, type WaitForArchive } from '../downloads.ts'
import { fieldsOf, listOf, textOf, type UnvalidatedFields } from '../fields.ts'
import { readChartTexts } from '../helm/chart-files.ts'
import { isInside } from '../kustomizations.ts'
import { isChart, isDirectory, readFileText } from '../read-file.ts'
import type { Workspace } from '../workspace.ts'

/** An entry of `dependencies` in Chart.yaml. */
export interface ChartDependency {
  readonly fields: UnvalidatedFields
  readonly name: string
  /** For a `file://` dependency that is a chart in this repository, its directory. */
  readonly localChartPath: string | undefined
  /** The version in Chart.lock. */
  readonly lockedVersion: string | undefined
}

const readFields = (file: string): UnvalidatedFields =>
  existsSync(file) ? fieldsOf(parseYamlOrKeepText(readFileText(file))) : {}

const readDependencies = (file: string): readonly UnvalidatedFields[] =>
  listOf(readFields(file)['dependencies']).map(fieldsOf)

/** A chart with `apiVersion: v1` lists its dependencies in requirements.yaml. Without that list, the file is unused. */
function dependencyFileOf(chart: string, extension: 'yaml' | 'lock'): string {
  const requirements = join(chart, `requirements.${extension}`)
  return 'dependencies' in readFields(requirements) ? requirements : join(chart, `Chart.${extension}`)
}

/** Returns the name of an entry of `charts`, which is an unpacked chart or an archive. */
function vendoredNameOf(path: string): unknown {
  if (isChart(path)) return readFields(join(path, 'Chart.yaml'))['name']
  // Helm packages the chart `redis` as `redis-1.2.3.tgz`, but accepts any other name.
  const name = basename(path).replace(/-v?\d+\.\d+.*\.tgz$/, '')
  if (!name.endsWith('.tgz')) return name
  const [metadata = ''] = readChartTexts(path, /^Chart\.yaml$/)
  return fieldsOf(parseYamlOrKeepText(metadata))['name']
}

/** Returns the dependencies that are not in the chart's `charts` directory. `root` is the repository root. */
export function findUnvendoredDependencies(chart: string, root: string): readonly ChartDependency[] {
  if (!isChart(chart)) return []
  const chartsDirectory = join(chart, 'charts')
  const vendoredNames = (isDirectory(chartsDirectory) ? readdirSync(chartsDirectory) : []).map((entry) =>
    vendoredNameOf(join(chartsDirectory, entry)),
  )
  const declared = readDependencies(dependencyFileOf(chart, 'yaml'))
  const locked = readDependencies(dependencyFileOf(chart, 'lock'))
  return declared
    .filter(({ name }) => !vendoredNames.includes(name))
    .map((fields) => {
      const [, local] = /^file:\/\/(.+)/.exec(String(fields['repository'])) ?? []
      const path = local === undefined ? undefined : resolve(chart, local)
      const isLocalChart = path !== undefined && isChart(path) && isInside(realpathSync(path), realpathSync(root))
      // The lock has no aliases, but keeps the order of the entries for one chart.
      const hasSameName = ({ name }: UnvalidatedFields): boolean => name === fields['name']
      const lock = locked.filter(hasSameName)[declared.filter(hasSameName).indexOf(fields)]
      return {
        fields,
        name: String(fields['name']),
        localChartPath: isLocalChart ? path : undefined,
        lockedVersion: textOf(lock?.['version']),
      }
    })
}

/** Adds the `unvendored` dependencies that are in the repository to the copy of a chart. */
export function addLocalDependencies(copy: string, unvendored: readonly ChartDependency[]): void {
  for (const [at, { localChartPath }] of unvendored.entries())
    if (localChartPath !== undefined)
      cpSync(localChartPath, join(copy, 'charts', `dependency-${at}`), { recursive: true, dereference: true })
}

/** Removes dependencies from the list in the copy of a chart. */
export function removeDependencies(copy: string, removed: readonly ChartDependency[]): void {
  const file = dependencyFileOf(copy, 'yaml')
  const dependencies = readDependencies(file).filter(({ name }) => !removed.some((one) => one.name === name))
  const text = JSON.stringify({ ...readFields(file), dependencies })
  // The copy of a read-only file is read-only.
  rmSync(file)
  writeFileSync(file, text)
}

/**
 * Starts downloading a dependency of `chart` in its locked version.
 *
 * `helm dependency build` would require a `helm repo add` for each repository. So `helm dependency update` runs on an
 * empty chart, whose only dependency allows only the locked version.
 */
export function startDependencyDownload(
  workspace: Workspace,
  chart: string,
  { name, fields, lockedVersion }: ChartDependency,
): WaitForArchive {
  const repository = textOf(fields['repository'])
  if (repository?.startsWith('file://') !== false)
    throw new InputError(`the dependency ${name} of ${chart} is not a chart in this repository`)
  const version = narrowToLock(String(fields['version'] ?? '*'), lockedVersion)
  const waitForArchive = startDownload(workspace, { chart: name, repo: repository, version }, (directory) => {
    const stub = join(directory, 'chart')
    mkdirSync(stub)
    const dependencies = [{ name, repository, version }]
    const metadata = { apiVersion: 'v2', name: 'dependencies', version: '0.0.0', dependencies }
    writeFileSync(join(stub, 'Chart.yaml'), JSON.stringify(metadata))
    // Parallel runs would overwrite each other's index files in a shared cache.
    const env = { HELM_REPOSITORY_CACHE: join(directory, 'cache') }
    return { args: ['dependency', 'update', stub], destination: join(stub, 'charts'), env }
  })
  return () => {
    try {
      return waitForArchive()
    } catch (error) {
      if (!(error instanceof DownloadError)) throw error
      const mayBeStale = lockedVersion !== undefined && /valid version/.test(error.message)
      const advice = mayBeStale ? ' If its lock file is out of date, run helm dependency update.' : ''
      throw new DownloadError(`cannot download a dependency of ${chart}: ${error.message}${advice}`)
    }
  }
}

/** Returns a constraint that only the locked version meets, and none if that is outside the `declared` range. */
function narrowToLock(declared: string, locked: string | undefined): string {
  if (locked === undefined || locked === declared) return declared
  return declared
    .split('||')
    .map((range) => `${range.trim()}, ${locked}`)
    .join(' || ')
}

/** Returns the hash of a dependency's locked version, unless Chart.yaml names the same version. */
export function digestLockedVersion({ fields, lockedVersion }: ChartDependency): Skipped['values'] {
  // The path ends in `chart.version`, so that the same entry of `harmlessValues` covers both versions.
  const isRepeated = lockedVersion === undefined || lockedVersion === fields['version']
  return isRepeated ? {} : leafDigests({ lock: { chart: { version: lockedVersion } } })
}

/**
 * Returns a hash of each input of a dependency that is not rendered: its entry in Chart.yaml, and the values that it
 * would receive. `kubewire diff` compares these hashes between two revisions, to name the inputs that changed.
 *
 * Returns `undefined` if the dependency is disabled: its `condition`, such as `redis.enabled`, is false in the parent
 * chart's `values`, and no `--set` argument mentions that condition.
 */
export function digestDependencyInputs(
  { fields, name }: ChartDependency,
  values: UnvalidatedFields,
  setArguments: readonly string[],
): Skipped['values'] {
  const key = textOf(fields['alias']) ?? name
  const conditions = (textOf(fields['condition'])?.split(',') ?? []).map((path) => path.trim())
  const valueAt = (path: string): unknown =>
    path.split('.').reduce<unknown>((parent, name) => fieldsOf(parent)[name], values)
  // As in Helm, the first condition that has a boolean value decides.
  const isEnabled = conditions.map(valueAt).find((value) => typeof value === 'boolean')
  const mayBeOverridden = setArguments.some((pair) => conditions.some((path) => pair.includes(path)))
  if (isEnabled === false && !mayBeOverridden) return undefined
  return leafDigests({
    chart: fields,
    values: { [key]: values[key], global: values['global'], tags: values['tags'] },
    set: setArguments,
  })
}
