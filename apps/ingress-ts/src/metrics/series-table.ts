// A fast store for the request counters and histograms, which all have the same labels. One lookup finds the series of
// every metric, whereas prom-client would hash the labels again for each metric.

import type { Metrics } from '@kubewire/daemon-kit'

export type SeriesLabels = { readonly [label: string]: string }

/**
 * One metric. A request is recorded as an array of measurements, such as its duration and size. Without `histogram`,
 * the metric counts the requests. With it, the metric observes `measurements[measurementIndex]`; a negative value means
 * "absent" and is skipped.
 */
export interface RequestMetricDefinition {
  readonly name: string
  readonly help: string
  readonly histogram?: { readonly buckets: readonly number[]; readonly measurementIndex: number }
}

/** The values of all metrics, by label set. */
export interface SeriesTable {
  /**
   * Returns a function that records one request under these labels. Every call must list the labels in the same order.
   */
  observerOf(labels: SeriesLabels): (measurements: Float64Array) => void
  /** Removes the series for which `isKept` returns false. */
  retainSeries(isKept: (labels: SeriesLabels) => boolean): void
}

/**
 * Where a metric keeps its numbers. Each label set has one array of `cells`, with a section for each metric:
 * `[count of bucket 1, …, count of bucket N, count of +Inf, sum]`. The counts are not cumulative. A counter has no
 * buckets, so its value is the first cell of its section.
 */
interface MetricCellLayout {
  readonly name: string
  readonly help: string
  /** The measurement that a histogram observes, or `undefined` for a counter. */
  readonly measurementIndex: number | undefined
  /** The upper bounds of the buckets, in ascending order. */
  readonly buckets: readonly number[]
  /** The index of the section's first cell. */
  readonly firstCell: number
}

/** Registers a metric for each definition. */
export function createSeriesTable(
  { registry }: Metrics,
  labelNames: readonly string[],
  definitions: readonly RequestMetricDefinition[],
): SeriesTable {
  // Keyed by the label values, joined with newlines.
  const series = new Map<string, { readonly labels: SeriesLabels; readonly cells: Float64Array }>()
  const layouts: MetricCellLayout[] = []
  let cellCount = 0
  for (const { name, help, histogram } of definitions) {
    const buckets = histogram?.buckets.toSorted((a, b) => a - b) ?? []
    layouts.push({ name, help, measurementIndex: histogram?.measurementIndex, buckets, firstCell: cellCount })
    // The two extra cells are the +Inf bucket and the sum.
    cellCount += buckets.length + 2
  }
  for (const layout of layouts) {
    const { name, help } = layout
    const type = layout.measurementIndex === undefined ? 'counter' : 'histogram'
    const get = async (): Promise<object> => ({
      name,
      help,
      type,
      values: [...series.values()].flatMap(({ labels, cells }) => samplesOf(layout, labels, cells)),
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
      return (measurements) => observe(layouts, cells, measurements)
    },
    retainSeries: (isKept) => {
      for (const [key, { labels }] of series) if (!isKept(labels)) series.delete(key)
    },
  }
}

/** Adds one request's measurements to the cells of every metric. */
function observe(layouts: readonly MetricCellLayout[], cells: Float64Array, measurements: Float64Array): void {
  for (const { measurementIndex, buckets, firstCell } of layouts) {
    if (measurementIndex === undefined) {
      cells[firstCell] = (cells[firstCell] ?? 0) + 1
      continue
    }
    const value = measurements[measurementIndex] ?? -1
    if (value < 0 || Number.isNaN(value)) continue
    let bucket = 0
    while (bucket < buckets.length && value > (buckets[bucket] ?? 0)) bucket++
    const sumIndex = firstCell + buckets.length + 1
    cells[firstCell + bucket] = (cells[firstCell + bucket] ?? 0) + 1
    cells[sumIndex] = (cells[sumIndex] ?? 0) + value
  }
}

/** Returns one metric's samples for a label set, in prom-client's format. A histogram without observations has none. */
function samplesOf(
  { name, measurementIndex, buckets, firstCell }: MetricCellLayout,
  labels: SeriesLabels,
  cells: Float64Array,
): readonly object[] {
  if (measurementIndex === undefined) return [{ labels, value: cells[firstCell] }]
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
    cumulativeCount += cells[firstCell + bucket] ?? 0
    bucketSamples.push(sample('_bucket', cumulativeCount, { le: buckets[bucket] ?? '+Inf' }))
  }
  if (cumulativeCount === 0) return []
  return [...bucketSamples, sample('_sum', cells[firstCell + buckets.length + 1]), sample('_count', cumulativeCount)]
}
