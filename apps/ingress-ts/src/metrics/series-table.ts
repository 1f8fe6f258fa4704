// A fast store for the request counters and histograms, which all have the same labels. One lookup finds the series of
// every metric, whereas prom-client would hash the labels again for each metric.

import type { Metrics } from '@kubewire/daemon-kit'

export type SeriesLabels = { readonly [label: string]: string }

/**
 * One metric, computed from *rows*, each of which has the values of one request. Without `histogram`, it counts the
 * rows. With it, it is a histogram of the value at index `at` of each row; negative values mean "absent" and are
 * skipped.
 */
export interface MetricColumn {
  readonly name: string
  readonly help: string
  readonly histogram?: { readonly buckets: readonly number[]; readonly at: number }
}

/** The values of all metrics, by label set. */
export interface SeriesTable {
  /** Returns a function that records one row under these labels. */
  observerOf(labels: SeriesLabels): (row: Float64Array) => void
  /** Removes the series for which `isKept` returns false. */
  keep(isKept: (labels: SeriesLabels) => boolean): void
}

/** Registers a metric for each column. */
export function createSeriesTable(
  { registry }: Metrics,
  labelNames: readonly string[],
  columns: readonly MetricColumn[],
): SeriesTable {
  /**
   * The values by label set. `cells` has a section for each metric: a non-cumulative count for each bucket, one for
   * `+Inf`, and the sum. A counter uses the first cell of its section.
   */
  const series = new Map<string, { readonly labels: SeriesLabels; readonly cells: Float64Array }>()
  let size = 0
  const layout = columns.map(({ histogram, ...column }) => {
    const buckets = histogram?.buckets.toSorted((a, b) => a - b) ?? []
    const start = size
    size += buckets.length + 2
    return { ...column, at: histogram?.at, buckets, start }
  })
  for (const { name, help, at, buckets, start } of layout) {
    const type = at === undefined ? 'counter' : 'histogram'
    const valuesOf = (labels: SeriesLabels, cells: Float64Array): readonly object[] => {
      if (at === undefined) return [{ labels, value: cells[start] }]
      let count = 0
      const line = (suffix: string, value = 0, extraLabels = {}): object => ({
        metricName: name + suffix,
        labels: extraLabels,
        sharedLabels: labels,
        value,
      })
      const lines = [...buckets, '+Inf'].map((le, index) => {
        count += cells[start + index] ?? 0
        return line('_bucket', count, { le })
      })
      return count === 0 ? [] : [...lines, line('_sum', cells[start + buckets.length + 1]), line('_count', count)]
    }
    const get = async (): Promise<object> => ({
      name,
      help,
      type,
      values: [...series.values()].flatMap(({ labels, cells }) => valuesOf(labels, cells)),
    })
    // prom-client prints any object that has such a `get` method, although its types allow only its own classes.
    registry.registerMetric({ name, help, type, labelNames, get } as never)
  }
  const observe = (cells: Float64Array, row: Float64Array): void => {
    for (const { at, buckets, start } of layout) {
      // A counter has no buckets, so the code below increments its first cell.
      const value = at === undefined ? 0 : (row[at] ?? -1)
      if (value < 0 || Number.isNaN(value)) continue
      let index = 0
      while (index < buckets.length && value > (buckets[index] ?? 0)) index++
      const sumIndex = start + buckets.length + 1
      cells[start + index] = (cells[start + index] ?? 0) + 1
      cells[sumIndex] = (cells[sumIndex] ?? 0) + value
    }
  }
  return {
    observerOf: (labels) => {
      const key = Object.values(labels).join('\n')
      let entry = series.get(key)
      if (entry === undefined) {
        entry = { labels, cells: new Float64Array(size) }
        series.set(key, entry)
      }
      const { cells } = entry
      return (row) => observe(cells, row)
    },
    keep: (isKept) => {
      for (const [key, { labels }] of series) if (!isKept(labels)) series.delete(key)
    },
  }
}
