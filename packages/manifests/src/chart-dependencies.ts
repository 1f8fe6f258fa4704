// Helm renders no chart whose dependencies are not in its `charts` directory, and few repositories commit them.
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
  /** The directory of a `file://` repository. */
  readonly path: string | undefined
}

const metadataOf = (chart: string): Fields => fieldsOf(parseOrText(readFileText(join(chart, 'Chart.yaml'))))

/** The dependencies that the chart's own directory lacks. */
export function absentDependencies(chart: string, root: string): readonly Dependency[] {
  if (!isChart(chart)) return []
  const home = join(chart, 'charts')
  const present = (isDirectory(home) ? readdirSync(home) : []).map((entry) =>
    isChart(join(home, entry)) ? metadataOf(join(home, entry))['name'] : entry.replace(/-v?\d+\.\d+.*\.tgz$/, ''),
  )
  return listOf(metadataOf(chart)['dependencies'])
    .map(fieldsOf)
    .filter(({ name }) => !present.includes(name))
    .map((fields) => {
      const [, local] = /^file:\/\/(.+)/.exec(String(fields['repository'])) ?? []
      const path = local === undefined ? undefined : resolve(chart, local)
      return {
        fields,
        name: String(fields['name']),
        path: path && isChart(path) && isInside(realpathSync(path), realpathSync(root)) ? path : undefined,
      }
    })
}

/** A copy of the chart with the dependencies that the repository has, and without the others. */
export function offlineChart(workspace: Workspace, chart: string, absent: readonly Dependency[]): string {
  const copy = copyInto(workspace.directory(), chart)
  for (const [at, { path }] of absent.entries())
    if (path !== undefined)
      cpSync(path, join(copy, 'charts', `dependency-${at}`), { recursive: true, dereference: true })
  const metadata = metadataOf(chart)
  const dependencies = listOf(metadata['dependencies']).filter(
    (one) => !absent.some(({ name, path }) => path === undefined && name === fieldsOf(one)['name']),
  )
  writeFileSync(join(copy, 'Chart.yaml'), JSON.stringify({ ...metadata, dependencies }))
  return copy
}

/** What a dependency is given; `undefined` if the values turn it off. */
export function dependencyValues(
  { fields, name }: Dependency,
  values: Fields,
  set: readonly string[],
): Skipped['values'] {
  const key = textOf(fields['alias']) ?? name
  const conditions = (textOf(fields['condition'])?.split(',') ?? []).map((path) => path.trim())
  const isEnabled = conditions
    .map((path) => path.split('.').reduce<unknown>((part, step) => fieldsOf(part)[step], values))
    .find((one) => typeof one === 'boolean')
  if (isEnabled === false && !set.some((pair) => conditions.some((path) => pair.includes(path)))) return undefined
  return leafDigests({
    chart: fields,
    values: { [key]: values[key], global: values['global'], tags: values['tags'] },
    set,
  })
}
