// Finds the YAML files of a repository that were not read when its environments were rendered. An environment is a set
// of charts, kustomizations and manifests that kubewire.yaml declares. Another tool may deploy the unread files, so
// `kubewire diff` reports their changes.

import { basename, dirname, join, relative, resolve } from 'node:path'
import { isChartTest, isReadByHelm, readChartValueKeys, valuesMatchScore } from '../helm/values-files.ts'
import { isInside } from '../kustomizations.ts'
import { listFilesAt, memoized } from '../read-file.ts'
import type { RepositoryConfig } from './config.ts'
import { buildExclusionFilter } from './load-environment.ts'

/** A YAML file that no environment reads. */
export interface UnreadFile {
  /** The file's path, relative to the repository root. */
  readonly id: string
  readonly text: string
  /** Reports whether the file looks like values for a chart. This is slow, so it is computed on demand. */
  looksLikeHelmValues(): boolean
}

/** The absolute paths that rendering read. */
export interface RenderInputPaths {
  /** The paths in `readPaths`, with each directory (such as a chart) expanded to all files below it. */
  readonly expandedFiles: ReadonlySet<string>
  /** The files and directories that rendering read. A directory is a single entry, without the files below it. */
  readonly readPaths: ReadonlySet<string>
}

/**
 * The keys with which most charts expose or restrict their Pods. They identify a values file even if its chart is not
 * in the repository.
 */
const networkingKeyPattern = /^\s*(?:ingress|service|networkPolicy|httpRoute):\s*$/m
const kindPattern = /^\s*kind:|"kind":/m

/**
 * Returns the unread YAML files whose id passes `isWanted`. It omits the files that kubewire.yaml excludes, and hidden
 * files that do not look like manifests or values. A file in a rendered chart can still be unread: values-prod.yaml is,
 * unless it was passed to Helm.
 */
export function findUnreadYamlFiles(
  config: RepositoryConfig,
  { expandedFiles, readPaths }: RenderInputPaths,
  textAt: (file: string) => string,
  isWanted: (id: string) => boolean,
): readonly UnreadFile[] {
  const isExcluded = buildExclusionFilter(config)
  const allFiles = listFilesAt(resolve(config.directory))
  // The longest paths come first, so that `find` gives the innermost chart around a file.
  const charts = allFiles
    .filter((file) => basename(file) === 'Chart.yaml')
    .map(dirname)
    .sort((a, b) => b.length - a.length)
  const keysOf = memoized(readChartValueKeys)
  const templatesUseDotFiles = (chart: string): boolean =>
    allFiles.some((file) => isInside(file, join(chart, 'templates')) && textAt(file).includes('.Files'))
  // Reports whether Helm rendered a chart whose files are in `expandedFiles`. A chart inside another chart is rendered
  // only if it was named itself, or is under `charts/` of a rendered outer chart.
  const isRendered = (chart: string): boolean => {
    const parentChart = charts.find((other) => other !== chart && isInside(chart, other))
    if (readPaths.has(chart) || parentChart === undefined) return true
    return isInside(chart, join(parentChart, 'charts')) && isRendered(parentChart)
  }
  // A file in a directory that was read counts as read. In a chart, Helm must also have read the file.
  const wasRead = (file: string, chart: string | undefined): boolean => {
    if (!expandedFiles.has(file)) return false
    return chart === undefined || (isReadByHelm(relative(chart, file)) && isRendered(chart))
  }
  // A file that is neither a test, a template nor a manifest may be values. Its name or its keys decide.
  const looksLikeValues = (file: string, text: string, chart: string | undefined): boolean => {
    const pathInChart = chart === undefined ? '' : relative(chart, file)
    if (isChartTest(pathInChart) || pathInChart.startsWith('templates/')) return false
    if (/^(?:apiVersion|kind):/m.test(text)) return false
    if (hasValuesInName(file) || networkingKeyPattern.test(text)) return true
    // `valuesMatchScore` is 0 unless most of the file's top-level keys are values that the chart defines or reads.
    const possibleCharts = chart ? [chart] : charts
    return possibleCharts.some((candidate) => valuesMatchScore(text, keysOf(candidate)) > 0)
  }

  const candidates = allFiles.filter(
    (file) =>
      /\.ya?ml$/.test(file) && !readPaths.has(file) && !isExcluded(file) && isWanted(relative(config.root, file)),
  )
  const unread: UnreadFile[] = []
  for (const file of candidates) {
    const chart = charts.find((directory) => isInside(file, directory))
    if (wasRead(file, chart)) continue
    const id = relative(config.root, file)
    const text = textAt(file)
    if (isUnrelatedHiddenFile(id, text)) continue
    const looksLikeHelmValues = (): boolean => looksLikeValues(file, text, chart)
    // A template may read any file of its chart through `.Files`, so in such a chart only values files are unread.
    const isInReadChart = expandedFiles.has(file) && chart !== undefined
    if (isInReadChart && isRendered(chart) && templatesUseDotFiles(chart) && !looksLikeHelmValues()) continue
    unread.push({ id, text, looksLikeHelmValues })
  }
  return unread
}

/** Reports whether a file is hidden and looks like neither a manifest nor values, as with CI configuration. */
function isUnrelatedHiddenFile(id: string, text: string): boolean {
  const isHidden = /(?:^|\/)\./.test(id)
  return isHidden && !kindPattern.test(text) && !hasValuesInName(id)
}

function hasValuesInName(path: string): boolean {
  return basename(path).includes('values')
}
