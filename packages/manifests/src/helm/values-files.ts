// Recognizes the values files of a Helm chart. Teams name them freely, so they are recognized by their keys.

import { existsSync } from 'node:fs'
import { basename, join, relative, resolve } from 'node:path'
import type { ManifestFile, Skipped } from '@kubewire/analysis'
import { digestOf, leafDigests, parseYamlOrKeepText } from '@kubewire/analysis/internal'
import { fieldsOf } from '../fields.ts'
import { listFilesAt, readDirectoryEntries, readFileText } from '../read-file.ts'

/** Returns the top-level values that a chart has a default for, or that its templates read. */
export function readChartValueKeys(chart: string): ReadonlySet<string> {
  const defaults = join(chart, 'values.yaml')
  const templates = join(chart, 'templates')
  const defaultKeys = existsSync(defaults) ? Object.keys(fieldsOf(parseYamlOrKeepText(readFileText(defaults)))) : []
  const texts = existsSync(templates) ? listFilesAt(templates).map(readFileText) : []
  const templateKeys = texts.flatMap((text) => [...text.matchAll(/\.Values\.(\w+)/g)].map(([, key = '']) => key))
  return new Set([...defaultKeys, ...templateKeys])
}

/**
 * Returns how many of a file's top-level keys are in `chartKeys`. Returns 0 if that is not a majority, or if the file
 * is a Kubernetes manifest.
 */
export function valuesMatchScore(text: string, chartKeys: ReadonlySet<string>): number {
  const fields = fieldsOf(parseYamlOrKeepText(text))
  const keys = Object.keys(fields)
  const matchingKeyCount = keys.filter((key) => chartKeys.has(key)).length
  const isManifest = 'apiVersion' in fields && 'kind' in fields
  if (isManifest) return 0
  return matchingKeyCount > keys.length / 2 ? matchingKeyCount : 0
}

/** Reports whether helm reads this path in a chart without being told to. */
export function isReadByHelm(pathInChart: string): boolean {
  return /^(?:(?:templates|charts|crds)\/|(?:values|Chart|requirements)\.yaml$)/.test(pathInChart)
}

/** Reports whether a path in a chart belongs to the chart's own tests, and so is not deployed. */
export function isChartTest(pathInChart: string): boolean {
  return /(?:^|\/)(?:ci|tests?|unittests?)\//.test(pathInChart)
}

/**
 * Returns the extra values files in a chart, such as values-prod.yaml, as skipped input. Helm does not read them by
 * default, but a deployment that is not visible here may use them.
 */
export function findExtraValuesFiles(chart: string, root: string): readonly Skipped[] {
  const keys = readChartValueKeys(chart)
  const yamlFilesIn = (directory: string): readonly string[] =>
    readDirectoryEntries(directory).flatMap((entry) => {
      const name = join(directory, entry.name)
      const path = relative(chart, name) + (entry.isDirectory() ? '/' : '')
      if (isReadByHelm(path) || isChartTest(path) || ['.git', 'node_modules'].includes(entry.name)) return []
      if (entry.isDirectory()) return yamlFilesIn(name)
      return /\.ya?ml$/.test(name) ? name : []
    })
  return yamlFilesIn(chart).flatMap((name) => {
    const text = readFileText(name)
    // A file counts as a values file if its path says so, or if its keys resemble those of the chart's values.
    if (!relative(chart, name).includes('values') && valuesMatchScore(text, keys) === 0) return []
    // A diff compares these hashes, one for each value, in place of rendered objects.
    const values = leafDigests(parseYamlOrKeepText(text))
    return { name, id: relative(root, name), reason: 'not-manifest', digest: digestOf(values), values }
  })
}

/**
 * Guesses which chart a values file is for. The candidates are the charts that define more than half of its top-level
 * keys. One whose name is in the file's path wins. Otherwise the one that defines the most keys wins. Returns
 * `undefined` if there is no candidate, if there is a tie, or if the file seems to be for a remote chart.
 */
export function guessChartOfValuesFile(
  { name, text }: ManifestFile,
  keysByChart: ReadonlyMap<string, ReadonlySet<string>>,
): string | undefined {
  const matchingCharts = [...keysByChart]
    .map(([chart, keys]) => ({ chart, knownKeys: valuesMatchScore(text, keys) }))
    .filter(({ knownKeys }) => knownKeys > 0)
    .sort((a, b) => b.knownKeys - a.knownKeys)
  const [best, second] = matchingCharts
  const chartNamedInPath = matchingCharts.find(({ chart }) => name.includes(basename(resolve(chart))))
  if (chartNamedInPath !== undefined) return chartNamedInPath.chart
  if (best === undefined || best.knownKeys === second?.knownKeys) return undefined
  // If `apps/a` and `apps/b` are charts, each application evidently has its own directory. `apps/c/values.yaml` is then
  // probably for a remote chart rather than for one of these.
  const neighbours = [...keysByChart.keys()].filter((chart) => resolve(chart, '..') === resolve(name, '../..'))
  return basename(name) === 'values.yaml' && neighbours.length > 1 ? undefined : best.chart
}
