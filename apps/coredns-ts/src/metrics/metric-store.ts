// Stores the values of the DNS metrics by name and label values, and prints them in the Prometheus text format. The
// process has one store. Callers can keep a time series that they have looked up, so that counting a query
// costs only an addition.

import {
  histogramNumbers,
  linePrefixesOf,
  printLabelPairs,
  printMetricHeader,
  printSeriesLines,
} from '@kubewire/daemon-kit/internal'
import type { MetricsPort } from '@kubewire/dns-core'
import type { MetricDefinition } from '@kubewire/dns-core/internal'

/**
 * One time series. For a histogram, `bucketCounts` has the non-cumulative count of each bucket, and `value` is the sum
 * of the observations.
 */
export interface TimeSeries {
  value: number
  /** The number of observations of a histogram. */
  observationCount: number
  readonly bucketCounts: number[]
  /** The upper bounds of a histogram's buckets. Empty for counters and gauges. */
  readonly bucketBounds: readonly number[]
}

/** The store that plugins write to and that `/metrics` prints. */
export interface MetricStore extends MetricsPort {
  /** Returns the time series with these label values, and creates it on first use. */
  series(name: string, labels: readonly string[]): TimeSeries
  /**
   * Deletes every time series of these metrics, so that a reload can set them from scratch. A series that a caller has
   * kept is no longer printed.
   */
  deleteSeries(names: readonly string[]): void
  /** Returns the body of a `/metrics` response. */
  text(): string
}

interface PrintableSeries {
  readonly series: TimeSeries
  readonly linePrefixes: readonly string[]
}

/** One metric, with all of its time series. */
interface MetricFamily {
  readonly definition: MetricDefinition
  readonly allSeries: PrintableSeries[]
  labelTrie: LabelNode
}

/** A trie of time series with one level per label, so that a lookup does not have to build a string key. */
interface LabelNode {
  readonly children: Map<string, LabelNode>
  series: TimeSeries | undefined
}

function emptyNode(): LabelNode {
  return { children: new Map(), series: undefined }
}

/** Creates a store for the given metrics. Using any other metric name is a bug, and throws. */
export function createMetricStore(definitions: readonly MetricDefinition[]): MetricStore {
  const familiesByName = new Map<string, MetricFamily>(
    definitions.map((definition) => [definition.name, { definition, allSeries: [], labelTrie: emptyNode() }]),
  )
  const familyOf = (name: string): MetricFamily => {
    const family = familiesByName.get(name)
    if (family === undefined) throw new Error(`no metric ${name} is defined`)
    return family
  }
  const series = (name: string, labels: readonly string[]): TimeSeries => {
    const { definition, allSeries, labelTrie } = familyOf(name)
    let node = labelTrie
    for (const label of labels) {
      let child = node.children.get(label)
      if (child === undefined) {
        child = emptyNode()
        node.children.set(label, child)
      }
      node = child
    }
    if (node.series === undefined) {
      const created = createSeries(definition, labels)
      node.series = created.series
      allSeries.push(created)
    }
    return node.series
  }
  return {
    series,
    // A counter is a time series whose `value` the caller increments directly.
    counter: series,
    add: (name, labels, amount = 1) => {
      series(name, labels).value += amount
    },
    set: (name, labels, value) => {
      series(name, labels).value = value
    },
    observe: (name, labels, value) => addObservation(series(name, labels), value),
    deleteSeries: (names) => {
      for (const family of names.map(familyOf)) {
        family.allSeries.length = 0
        family.labelTrie = emptyNode()
      }
    },
    text: () => [...familiesByName.values()].map(printFamily).join(''),
  }
}

/** Adds an observation to a histogram. */
export function addObservation(series: TimeSeries, value: number): void {
  const { bucketBounds, bucketCounts } = series
  let at = 0
  while (at < bucketBounds.length && value > (bucketBounds[at] as number)) at++
  // A value above the last bound belongs only to the `+Inf` bucket, which is printed from `series.observationCount`.
  if (at < bucketBounds.length) bucketCounts[at] = (bucketCounts[at] as number) + 1
  series.observationCount++
  series.value += value
}

function emptySeries({ buckets: bucketBounds = [] }: MetricDefinition): TimeSeries {
  return { value: 0, observationCount: 0, bucketCounts: bucketBounds.map(() => 0), bucketBounds }
}

function printFamily({ definition, allSeries }: MetricFamily): string {
  const { name, kind, help, labels } = definition
  // COMPAT: as in CoreDNS, an unused metric is omitted if it has labels, and is printed as 0 if it has none.
  if (allSeries.length === 0 && labels.length > 0) return ''
  let text = printMetricHeader(name, kind, help)
  const printedSeries = allSeries.length === 0 ? [createSeries(definition, [])] : allSeries
  for (const { series, linePrefixes } of printedSeries) {
    const { bucketCounts, observationCount, value } = series
    const numbers = kind === 'histogram' ? histogramNumbers(bucketCounts, observationCount, value) : [value]
    text += printSeriesLines(linePrefixes, numbers)
  }
  return text
}

function createSeries(definition: MetricDefinition, values: readonly string[]): PrintableSeries {
  const { name, kind, labels, buckets = [] } = definition
  const linePrefixes = linePrefixesOf(name, printLabelPairs(labels, values), kind === 'histogram' ? buckets : undefined)
  return { series: emptySeries(definition), linePrefixes }
}
