// Merges the `/metrics` output of several worker processes, as if one process had produced it. Counters, histograms and
// gauges of resource usage are summed. For other gauges (versions, settings, timestamps), the maximum is used.

/** Gauges that measure resource usage, and are therefore summed across processes. */
const summedGauges =
  /^(?:coredns_cache_entries|process_(?:resident|virtual|heap)_.*|process_open_fds|nodejs_(?:heap|external|active)_.*)$/

interface MergedMetric {
  /** The HELP and TYPE lines. */
  readonly commentLines: readonly string[]
  /** The merged values, by the name and labels of their time series. */
  readonly series: Map<string, number>
}

/** Merges texts in the Prometheus exposition format. Metrics and series keep the order of their first appearance. */
export function mergeMetricsTexts(texts: readonly string[]): string {
  const metrics = new Map<string, MergedMetric>()
  for (const text of texts) {
    let commentLines: string[] = []
    let currentMetric = ''
    for (const line of text.split('\n')) {
      if (line.startsWith('# HELP ')) commentLines = [line]
      else if (line.startsWith('# TYPE ')) {
        const [, , name = ''] = line.split(' ')
        currentMetric = name
        if (!metrics.has(name)) metrics.set(name, { commentLines: [...commentLines, line], series: new Map() })
      } else if (line !== '') addSample(metrics.get(currentMetric), line, currentMetric)
    }
  }
  const lines = [...metrics.values()].flatMap(({ commentLines, series }) => [
    ...commentLines,
    ...[...series].map(([key, value]) => `${key} ${value}`),
  ])
  return `${lines.join('\n')}\n`
}

/** Merges a sample line, such as `requests_total{zone="."} 7`, into the metric called `name`. */
function addSample(metric: MergedMetric | undefined, line: string, name: string): void {
  if (metric === undefined) return
  const { commentLines, series } = metric
  const space = line.lastIndexOf(' ')
  const key = line.slice(0, space)
  const value = Number(line.slice(space + 1))
  const previous = series.get(key)
  const isGauge = commentLines.some((comment) => comment.endsWith(' gauge'))
  if (previous === undefined) series.set(key, value)
  else if (isGauge && !summedGauges.test(name)) series.set(key, Math.max(previous, value))
  else series.set(key, previous + value)
}
