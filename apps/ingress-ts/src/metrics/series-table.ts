// A fast store for the request counters and histograms, which all have the same labels. One lookup finds the series of
// every metric, whereas the Prometheus client would hash the labels again for each metric.

import {
  histogramNumbers,
  linePrefixesOf,
  printLabelPairs,
  printMetricHeader,
  printSeriesLines,
  type StreamingMetrics,
} from '@kubewire/daemon-kit/internal'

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

interface LabelSet {
  readonly labels: SeriesLabels
  readonly cells: Float64Array
  /** The printed labels, from the first scrape on. */
  labelPairs?: string
}

/** Adds a metric for each definition to the scrapes of `metrics`. */
export function createSeriesTable(
  metrics: StreamingMetrics,
  definitions: readonly RequestMetricDefinition[],
): SeriesTable {
  // Keyed by the label values, joined with newlines.
  const series = new Map<string, LabelSet>()
  const layouts: MetricCellLayout[] = []
  let cellCount = 0
  for (const { name, help, histogram } of definitions) {
    const buckets = histogram?.buckets.toSorted((a, b) => a - b) ?? []
    layouts.push({ name, help, measurementIndex: histogram?.measurementIndex, buckets, firstCell: cellCount })
    // The two extra cells are the +Inf bucket and the sum.
    cellCount += buckets.length + 2
  }
  metrics.addStreamedSeries(function* () {
    // A copy, because a label set that is removed and added again during the scrape would come up twice in the map.
    const labelSets = [...series.values()]
    for (const layout of layouts) {
      yield printMetricHeader(layout.name, layout.measurementIndex === undefined ? 'counter' : 'histogram', layout.help)
      for (const labelSet of labelSets) yield printSeries(layout, labelSet)
    }
  })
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

/** Returns the lines of one metric for a label set. A histogram without observations has none. */
function printSeries({ name, measurementIndex, buckets, firstCell }: MetricCellLayout, labelSet: LabelSet): string {
  const { labels, cells } = labelSet
  labelSet.labelPairs ??= printLabelPairs(Object.keys(labels), Object.values(labels))
  const infinityCell = firstCell + buckets.length
  const bucketCounts = cells.subarray(firstCell, infinityCell)
  const count = bucketCounts.reduce((sum, bucketCount) => sum + bucketCount, cells[infinityCell] ?? 0)
  if (measurementIndex === undefined) return printSeriesLines(linePrefixesOf(name, labelSet.labelPairs), [count])
  if (count === 0) return ''
  const numbers = histogramNumbers(bucketCounts, count, cells[infinityCell + 1] ?? 0)
  return printSeriesLines(linePrefixesOf(name, labelSet.labelPairs, buckets), numbers)
}
