// Prints the lines of the Prometheus text format 0.0.4, for the metrics that the Prometheus client does not store.

export function printMetricHeader(name: string, kind: string, help: string): string {
  return `# HELP ${name} ${help}\n# TYPE ${name} ${kind}\n`
}

/** Returns the labels of a series without braces, as in `code="200",method="GET"`. */
export function printLabelPairs(names: readonly string[], values: readonly string[]): string {
  return names.map((name, at) => `${name}="${escapeLabel(values[at] ?? '')}"`).join(',')
}

/**
 * Returns each line of a series up to its number. A counter or gauge has one line. A histogram has one for each of
 * `bucketBounds`, followed by the `+Inf` bucket, `_sum` and `_count`.
 */
export function linePrefixesOf(name: string, labelPairs: string, bucketBounds?: readonly number[]): readonly string[] {
  const labels = labelPairs === '' ? '' : `{${labelPairs}}`
  if (bucketBounds === undefined) return [`${name}${labels} `]
  const bucket = `${name}_bucket{${labelPairs}${labelPairs === '' ? '' : ','}le="`
  const buckets = [...bucketBounds, '+Inf'].map((bound) => `${bucket}${bound}"} `)
  return [...buckets, `${name}_sum${labels} `, `${name}_count${labels} `]
}

/** Returns the number of each line of a histogram. `bucketCounts` are not cumulative, and lack the `+Inf` bucket. */
export function histogramNumbers(bucketCounts: Iterable<number>, count: number, sum: number): readonly number[] {
  const numbers: number[] = []
  let cumulativeCount = 0
  for (const bucketCount of bucketCounts) {
    cumulativeCount += bucketCount
    numbers.push(cumulativeCount)
  }
  numbers.push(count, sum, count)
  return numbers
}

export function printSeriesLines(linePrefixes: readonly string[], numbers: readonly number[]): string {
  let text = ''
  for (let line = 0; line < numbers.length; line++) text += `${linePrefixes[line]}${numbers[line]}\n`
  return text
}

function escapeLabel(text: string): string {
  return text.replaceAll('\\', '\\\\').replaceAll('"', '\\"').replaceAll('\n', '\\n')
}
