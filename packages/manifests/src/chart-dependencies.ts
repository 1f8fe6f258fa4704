// Lets a chart render without downloading its dependencies. Helm fails if a dependency is not in the chart's `charts`
// directory, and few repositories commit them. start-release.ts therefore renders a copy without the remote ones.
import { cpSync, readdirSync, realpathSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import type { Skipped } from '@kubewire/analysis'
import { leafDigests, parseOrText } from '@kubewire/analysis/internal'
import { type Fields, fieldsOf, listOf, textOf } from './fields.ts'
import { isInside } from './kustomizations.ts'
import { isChart, isDirectory, readFileText } from './read-file.ts'
import { copyInto, type Workspace } from './workspace.ts'

/** An entry of `dependencies` in Chart.yaml. */
export interface Dependency {
  readonly fields: Fields
  readonly name: string
  /** For a `file://` dependency that is a chart in this repository, its directory. */
  readonly path: string | undefined
}

const metadataOf = (chart: string): Fields => fieldsOf(parseOrText(readFileText(join(chart, 'Chart.yaml'))))

/** Returns the dependencies that are not in the chart's `charts` directory. `root` is the repository root. */
export function absentDependencies(chart: string, root: string): readonly Dependency[] {
  if (!isChart(chart)) return []
  const chartsDirectory = join(chart, 'charts')
  // A dependency is either an unpacked chart, or an archive such as `redis-1.2.3.tgz` for the chart `redis`.
  const present = (isDirectory(chartsDirectory) ? readdirSync(chartsDirectory) : []).map((entry) =>
    isChart(join(chartsDirectory, entry))
      ? metadataOf(join(chartsDirectory, entry))['name']
      : entry.replace(/-v?\d+\.\d+.*\.tgz$/, ''),
  )
  return listOf(metadataOf(chart)['dependencies'])
    .map(fieldsOf)
    .filter(({ name }) => !present.includes(name))
    .map((fields) => {
      const [, local] = /^file:\/\/(.+)/.exec(String(fields['repository'])) ?? []
      const path = local === undefined ? undefined : resolve(chart, local)
      const isLocalChart = path !== undefined && isChart(path) && isInside(realpathSync(path), realpathSync(root))
      return { fields, name: String(fields['name']), path: isLocalChart ? path : undefined }
    })
}

/**
 * Copies the chart, adds the `absent` dependencies that are in the repository, and removes the others from Chart.yaml.
 * Returns the copy's path.
 */
export function offlineChart(workspace: Workspace, chart: string, absent: readonly Dependency[]): string {
  const copy = copyInto(workspace.directory(), chart)
  for (const [at, { path }] of absent.entries())
    if (path !== undefined)
      cpSync(path, join(copy, 'charts', `dependency-${at}`), { recursive: true, dereference: true })
  const metadata = metadataOf(chart)
  const remoteNames: readonly unknown[] = absent.filter(({ path }) => path === undefined).map(({ name }) => name)
  const dependencies = listOf(metadata['dependencies']).filter(
    (entry) => !remoteNames.includes(fieldsOf(entry)['name']),
  )
  writeFileSync(join(copy, 'Chart.yaml'), JSON.stringify({ ...metadata, dependencies }))
  return copy
}

/**
 * Returns a hash of each input of a dependency that is not rendered: its entry in Chart.yaml, and the values that it
 * would receive. `kubewire diff` compares these hashes between two revisions, to name the inputs that changed.
 *
 * Returns `undefined` if the dependency is disabled: its `condition`, such as `redis.enabled`, is false in the parent
 * chart's `values`, and no `--set` argument (`set`) mentions that condition.
 */
export function dependencyValues(
  { fields, name }: Dependency,
  values: Fields,
  set: readonly string[],
): Skipped['values'] {
  const key = textOf(fields['alias']) ?? name
  const conditions = (textOf(fields['condition'])?.split(',') ?? []).map((path) => path.trim())
  const valueAt = (path: string): unknown =>
    path.split('.').reduce<unknown>((parent, name) => fieldsOf(parent)[name], values)
  // As in Helm, the first condition that has a boolean value decides.
  const isEnabled = conditions.map(valueAt).find((value) => typeof value === 'boolean')
  const mayBeOverridden = set.some((pair) => conditions.some((path) => pair.includes(path)))
  if (isEnabled === false && !mayBeOverridden) return undefined
  return leafDigests({
    chart: fields,
    values: { [key]: values[key], global: values['global'], tags: values['tags'] },
    set,
  })
}
