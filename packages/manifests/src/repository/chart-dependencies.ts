// Lets a chart render without downloading its dependencies. Helm fails if a dependency is not in the chart's `charts`
// directory, and few repositories commit them. start-chart.ts therefore renders a copy without the remote ones.
import { cpSync, readdirSync, realpathSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import type { Skipped } from '@kubewire/analysis'
import { leafDigests, parseYamlOrKeepText } from '@kubewire/analysis/internal'
import { fieldsOf, listOf, textOf, type UnvalidatedFields } from '../fields.ts'
import { isInside } from '../kustomizations.ts'
import { isChart, isDirectory, readFileText } from '../read-file.ts'
import { copyInto, type Workspace } from '../workspace.ts'

/** An entry of `dependencies` in Chart.yaml. */
export interface ChartDependency {
  readonly fields: UnvalidatedFields
  readonly name: string
  /** For a `file://` dependency that is a chart in this repository, its directory. */
  readonly localChartPath: string | undefined
}

const readChartYaml = (chart: string): UnvalidatedFields =>
  fieldsOf(parseYamlOrKeepText(readFileText(join(chart, 'Chart.yaml'))))

/** Returns the dependencies that are not in the chart's `charts` directory. `root` is the repository root. */
export function findUnvendoredDependencies(chart: string, root: string): readonly ChartDependency[] {
  if (!isChart(chart)) return []
  const chartsDirectory = join(chart, 'charts')
  // A dependency is either an unpacked chart, or an archive such as `redis-1.2.3.tgz` for the chart `redis`.
  const vendoredNames = (isDirectory(chartsDirectory) ? readdirSync(chartsDirectory) : []).map((entry) =>
    isChart(join(chartsDirectory, entry))
      ? readChartYaml(join(chartsDirectory, entry))['name']
      : entry.replace(/-v?\d+\.\d+.*\.tgz$/, ''),
  )
  return listOf(readChartYaml(chart)['dependencies'])
    .map(fieldsOf)
    .filter(({ name }) => !vendoredNames.includes(name))
    .map((fields) => {
      const [, local] = /^file:\/\/(.+)/.exec(String(fields['repository'])) ?? []
      const path = local === undefined ? undefined : resolve(chart, local)
      const isLocalChart = path !== undefined && isChart(path) && isInside(realpathSync(path), realpathSync(root))
      return { fields, name: String(fields['name']), localChartPath: isLocalChart ? path : undefined }
    })
}

/**
 * Copies the chart, adds the `unvendored` dependencies that are in the repository, and removes the others from
 * Chart.yaml. Returns the copy's path.
 */
export function createOfflineChartCopy(
  workspace: Workspace,
  chart: string,
  unvendored: readonly ChartDependency[],
): string {
  const copy = copyInto(workspace.createTempDirectory(), chart)
  for (const [at, { localChartPath }] of unvendored.entries())
    if (localChartPath !== undefined)
      cpSync(localChartPath, join(copy, 'charts', `dependency-${at}`), { recursive: true, dereference: true })
  const metadata = readChartYaml(chart)
  const remoteNames: readonly unknown[] = unvendored
    .filter(({ localChartPath }) => localChartPath === undefined)
    .map(({ name }) => name)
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
