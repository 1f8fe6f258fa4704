// The YAML files of a repository that no environment reads. Something else may deploy them, so a diff names their changes.

import { basename, dirname, join, relative, resolve } from 'node:path'
import type { Config } from './config.ts'
import { isInside } from './kustomizations.ts'
import { excludedBy } from './load-environment.ts'
import { filesAt, memoized } from './read-file.ts'
import { fitOf, isChartTest, isReadByHelm, valueKeysOf } from './values-files.ts'

/** One such file. */
export interface UnreadFile {
  /** Its path from the root. */
  readonly id: string
  readonly text: string
  /** Whether it holds the values of a chart. This takes a while, so it is asked only of files that differ. */
  isValues(): boolean
}

/** The absolute paths that rendering read. */
export interface ReachedPaths {
  /** With everything below a chart. */
  readonly used: ReadonlySet<string>
  /** Without what only lies below one. */
  readonly named: ReadonlySet<string>
}

/** These are how most charts publish or restrict their Pods, whether or not the chart is in the repository. */
const networkingValue = /^\s*(?:ingress|service|networkPolicy|httpRoute):\s*$/m
const hasKind = /^\s*kind:|"kind":/m

/** Inside a chart, that is every file which neither helm nor a release reads. */
export function unreadFiles(
  config: Config,
  { used, named }: ReachedPaths,
  textAt: (file: string) => string,
  isWanted: (id: string) => boolean,
): readonly UnreadFile[] {
  const isExcluded = excludedBy(config)
  const all = filesAt(resolve(config.directory))
  const charts = all
    .filter((file) => basename(file) === 'Chart.yaml')
    .map(dirname)
    .sort((a, b) => b.length - a.length)
  const keysOf = memoized(valueKeysOf)
  const readsFiles = (chart: string): boolean =>
    all.some((file) => isInside(file, join(chart, 'templates')) && textAt(file).includes('.Files'))
  // helm renders a chart inside another one only if it is under `charts/`.
  const isRendered = (chart: string): boolean => {
    const outer = charts.find((one) => one !== chart && isInside(chart, one))
    return named.has(chart) || outer === undefined || (isInside(chart, join(outer, 'charts')) && isRendered(outer))
  }

  return all
    .filter((file) => /\.ya?ml$/.test(file) && !named.has(file) && isWanted(relative(config.root, file)))
    .flatMap((file) => {
      const id = relative(config.root, file)
      const chart = charts.find((one) => isInside(file, one))
      const pathInChart = chart === undefined ? '' : relative(chart, file)
      if (used.has(file) && (chart === undefined || (isReadByHelm(pathInChart) && isRendered(chart)))) return []
      const text = textAt(file)
      const isForTools = /(?:^|\/)\./.test(id) && !hasKind.test(text) && !basename(file).includes('values')
      if (isForTools || isExcluded(file)) return []
      const isValues = (): boolean => {
        if (isChartTest(pathInChart) || pathInChart.startsWith('templates/') || /^(?:apiVersion|kind):/m.test(text))
          return false
        const fits = (one: string): boolean => fitOf(text, keysOf(one)) > 0
        return basename(file).includes('values') || networkingValue.test(text) || (chart ? [chart] : charts).some(fits)
      }
      const isReadAsFile = used.has(file) && chart !== undefined && isRendered(chart) && readsFiles(chart)
      return isReadAsFile && !isValues() ? [] : { id, text, isValues }
    })
}
