// A fast store for the request counters and histograms, which all have the same labels. One lookup finds the series of
// every metric, whereas prom-client would hash the labels again for each metric.

import type { Metrics } from '@kubewire/daemon-kit'

export type SeriesLabels = { readonly [label: string]: string }

/**
 * One metric. A *row* is an array of the measurements of one request, such as its duration and size. Without
 * `histogram`, the metric counts the rows. With it, the metric observes `row[indexInRow]`; a negative value means
 * "absent" and is skipped.
 */
export interface MetricColumn {
  readonly name: string
  readonly help: string
  readonly histogram?: { readonly buckets: readonly number[]; readonly indexInRow: number }
}

/** The values of all metrics, by label set. */
export interface SeriesTable {
  /** Returns a function that records one row under these labels. Every call must list the labels in the same order. */
  observerOf(labels: SeriesLabels): (row: Float64Array) => void
  /** Removes the series for which `isKept` returns false. */
  keep(isKept: (labels: SeriesLabels) => boolean): void
}

/**
 * Where a metric keeps its numbers. Each label set has one array of `cells`, with a section for each metric:
 * `[count of bucket 1, …, count of bucket N, count of +Inf, sum]`. The counts are not cumulative. A counter has no
 * buckets, so its value is the first cell of its section.
 */
interface Section {
  readonly name: string
  readonly help: string
  /** The measurement that a histogram observes, or `undefined` for a counter. */
  readonly indexInRow: number | undefined
  /** The upper bounds of the buckets, in ascending order. */
  readonly buckets: readonly number[]
  /** The index of the section's first cell. */
  readonly start: number
}

/** Registers a metric for each column. */
export function createSeriesTable(
  { registry }: Metrics,
  labelNames: readonly string[],
  columns: readonly MetricColumn[],
): SeriesTable {
  // Keyed by the label values, joined with newlines.
  const series = new Map<string, { readonly labels: SeriesLabels; readonly cells: Float64Array }>()
  const sections: Section[] = []
  let cellCount = 0
  for (const { name, help, histogram } of columns) {
    const buckets = histogram?.buckets.toSorted((a, b) => a - b) ?? []
    sections.push({ name, help, indexInRow: histogram?.indexInRow, buckets, start: cellCount })
    // The two extra cells are the +Inf bucket and the sum.
    cellCount += buckets.length + 2
  }
  for (const section of sections) {
    const { name, help } = section
    const type = section.indexInRow === undefined ? 'counter' : 'histogram'
    const get = async (): Promise<object> => ({
      name,
      help,
      type,
      values: [...series.values()].flatMap(({ labels, cells }) => samplesOf(section, labels, cells)),
    })
    // prom-client prints any object that has such a `get` method, although its types allow only its own classes.
    registry.registerMetric({ name, help, type, labelNames, get } as never)
  }
  return {
    observerOf: (labels) => {
      const key = Object.values(labels).join('\n')
      let entry = series.get(key)
      if (entry === undefined) {
        entry = { labels, cells: new Float64Array(cellCount) }
        series.set(key, entry)
      }
      const { cells } = entry
      return (row) => observe(sections, cells, row)
    },
    keep: (isKept) => {
      for (const [key, { labels }] of series) if (!isKept(labels)) series.delete(key)
    },
  }
}

/** Adds one request's measurements to the cells of every metric. */
function observe(sections: readonly Section[], cells: Float64Array, row: Float64Array): void {
  for (const { indexInRow, buckets, start } of sections) {
    if (indexInRow === undefined) {
      cells[start] = (cells[start] ?? 0) + 1
      continue
    }
    const value = row[indexInRow] ?? -1
    if (value < 0 || Number.isNaN(value)) continue
    let bucket = 0
    while (bucket < buckets.length && value > (buckets[bucket] ?? 0)) bucket++
    const sumIndex = start + buckets.length + 1
    cells[start + bucket] = (cells[start + bucket] ?? 0) + 1
    cells[sumIndex] = (cells[sumIndex] ?? 0) + value
  }
}

/** Returns one metric's samples for a label set, in prom-client's format. A histogram without observations has none. */
function samplesOf(
  { name, indexInRow, buckets, start }: Section,
  labels: SeriesLabels,
  cells: Float64Array,
): readonly object[] {
  if (indexInRow === undefined) return [{ labels, value: cells[start] }]
  // prom-client prints both `sharedLabels` and `labels`, so the label set need not be copied for each bucket.
  const sample = (suffix: string, value = 0, extraLabels = {}): object => ({
    metricName: name + suffix,
    labels: extraLabels,
    sharedLabels: labels,
    value,
  })
  const bucketSamples: object[] = []
  let cumulativeCount = 0
  for (let bucket = 0; bucket <= buckets.length; bucket++) {
    cumulativeCount += cells[start + bucket] ?? 0
    bucketSamples.push(sample('_bucket', cumulativeCount, { le: buckets[bucket] ?? '+Inf' }))
  }
  if (cumulativeCount === 0) return []
  return [...bucketSamples, sample('_sum', cells[start + buckets.length + 1]), sample('_count', cumulativeCount)]
}
