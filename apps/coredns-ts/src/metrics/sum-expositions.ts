// Merges the `/metrics` output of several worker processes, as if one process had produced it. Counters, histograms and
// gauges of resource usage are summed. For other gauges (versions, settings, timestamps), the maximum is used.

/** Gauges that measure resource usage, and are therefore summed across processes. */
const summedGauges =
  /^(?:coredns_cache_entries|process_(?:resident|virtual|heap)_.*|process_open_fds|nodejs_(?:heap|external|active)_.*)$/

/** Merges texts in the Prometheus exposition format. Metrics and series keep the order of their first appearance. */
export function sumExpositions(texts: readonly string[]): string {
  // `head` is a metric's HELP and TYPE lines. `series` maps a name with its labels to the merged value.
  const metrics = new Map<string, { readonly head: readonly string[]; readonly series: Map<string, number> }>()
  for (const text of texts) {
    let head: string[] = []
    let currentMetric = ''
    for (const line of text.split('\n')) {
      if (line.startsWith('# HELP ')) head = [line]
      else if (line.startsWith('# TYPE ')) {
        const [, , name = ''] = line.split(' ')
        currentMetric = name
        if (!metrics.has(name)) metrics.set(name, { head: [...head, line], series: new Map() })
      } else if (line !== '') addSample(metrics.get(currentMetric), line, currentMetric)
    }
  }
  const lines = [...metrics.values()].flatMap(({ head, series }) => [
    ...head,
    ...[...series].map(([key, value]) => `${key} ${value}`),
  ])
  return `${lines.join('\n')}\n`
}

function addSample(
  metric: { readonly head: readonly string[]; readonly series: Map<string, number> } | undefined,
  line: string,
  name: string,
): void {
  if (metric === undefined) return
  const { head, series } = metric
  const space = line.lastIndexOf(' ')
  const key = line.slice(0, space)
  const value = Number(line.slice(space + 1))
  const previous = series.get(key)
  const isSummed = !head.some((headLine) => headLine.endsWith(' gauge')) || summedGauges.test(name)
  series.set(key, previous === undefined ? value : isSummed ? previous + value : Math.max(previous, value))
}
