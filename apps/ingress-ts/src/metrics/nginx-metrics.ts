// The `nginx_ingress_controller_nginx_process_*` metrics. The controller runs one nginx for HTTP and, if needed, a
// second for TCP and UDP; the metrics cover both. They are read at each scrape, from `stub_status` and from /proc.
// Source of names: ingress-nginx 1.15.1 internal/ingress/metric/collectors/nginx_status.go and process.go.

import type { Metrics } from '@kubewire/daemon-kit'
import type { LeakCorrection } from './leaked-connections.ts'
import type { ControllerLabels } from './metrics.ts'
import { readProcessUsage } from './process-usage.ts'

/** The sources of the metrics of one nginx instance. */
export interface NginxMetricSource {
  /** Returns the text of the status page. If nginx is not running, it rejects or returns an empty string. */
  readonly fetchStubStatus: () => Promise<string>
  readonly masterPid: () => number | undefined
  /** nginx keeps counting the connections of a crashed worker as open. This subtracts them from the gauges. */
  readonly leakCorrection?: LeakCorrection
}

/** The numbers on nginx's `stub_status` page. */
type StubStatus = Readonly<
  Record<'active' | 'accepted' | 'handled' | 'requests' | 'reading' | 'writing' | 'waiting', number>
>

type Gauge = ReturnType<Metrics['gauge']>
type Counter = ReturnType<Metrics['counter']>

const prefix = 'nginx_ingress_controller_nginx_process_'

/** Registers the metrics. `beforeReading` is called before the status pages are read. */
export function registerNginxMetrics(
  metrics: Metrics,
  labels: ControllerLabels,
  sources: readonly NginxMetricSource[],
  beforeReading: () => void = () => {},
): void {
  const labelNames = Object.keys(labels)
  const sumStatuses = createStubStatusAggregator()
  // Each scrape calls this to update the three metrics that are registered below.
  const collect = singleFlight(async () => {
    beforeReading()
    const status = sumStatuses(await Promise.all(sources.map(fetchStatus)))
    if (status === undefined) return
    for (const state of ['active', 'reading', 'writing', 'waiting'] as const) {
      connections.set({ ...labels, state }, status[state])
    }
    // A counter of the Prometheus client cannot be set, so reset it and add the total.
    totals.reset()
    totals.inc({ ...labels, state: 'accepted' }, status.accepted)
    totals.inc({ ...labels, state: 'handled' }, status.handled)
    requests.reset()
    requests.inc({ ...labels }, status.requests)
  })
  const connections: Gauge = metrics.gauge({
    name: `${prefix}connections`,
    help: 'current number of client connections with state {active, reading, writing, waiting}',
    labelNames: [...labelNames, 'state'],
    collect,
  })
  const totals: Counter = metrics.counter({
    name: `${prefix}connections_total`,
    help: 'total number of connections with state {accepted, handled}',
    labelNames: [...labelNames, 'state'],
    collect,
  })
  const requests: Counter = metrics.counter({
    name: `${prefix}requests_total`,
    help: 'total number of client requests',
    labelNames,
    collect,
  })
  registerProcessMetrics(metrics, labels, sources)
}

async function fetchStatus({
  fetchStubStatus,
  masterPid,
  leakCorrection,
}: NginxMetricSource): Promise<StubStatus | undefined> {
  const parsed = await fetchStubStatus().then(parseStubStatus, () => undefined)
  return parsed && { ...parsed, ...leakCorrection?.subtractLeaked(parsed, masterPid()) }
}

function registerProcessMetrics(
  metrics: Metrics,
  labels: ControllerLabels,
  sources: readonly NginxMetricSource[],
): void {
  const labelNames = Object.keys(labels)
  // Each scrape calls this to update the metrics that are registered below.
  const collect = singleFlight(async () => {
    const usage = readProcessUsage(sources.flatMap((item) => item.masterPid() ?? []))
    count.set({ ...labels }, usage.count)
    resident.set({ ...labels }, usage.residentBytes)
    virtual.set({ ...labels }, usage.virtualBytes)
    started.set({ ...labels }, usage.oldestStartSeconds)
    for (const [metric, value] of [
      [cpu, usage.cpuSeconds],
      [read, usage.readBytes],
      [written, usage.writeBytes],
    ] as const) {
      metric.reset()
      metric.inc({ ...labels }, value)
    }
  })
  const gauge = (name: string, help: string): Gauge => metrics.gauge({ name: prefix + name, help, labelNames, collect })
  const counter = (name: string, help: string): Counter =>
    metrics.counter({ name: prefix + name, help, labelNames, collect })
  const cpu = counter('cpu_seconds_total', 'Cpu usage in seconds')
  const read = counter('read_bytes_total', 'number of bytes read')
  const written = counter('write_bytes_total', 'number of bytes written')
  const resident = gauge('resident_memory_bytes', 'number of bytes of memory in use')
  const virtual = gauge('virtual_memory_bytes', 'number of bytes of memory in use')
  const started = gauge('oldest_start_time_seconds', 'start time in seconds since 1970/01/01')
  const count = gauge('num_procs', 'number of processes')
}

/**
 * Makes concurrent calls share one run of `read`. A scrape calls `collect` on every metric at once, and the source
 * should be read only once.
 */
function singleFlight(read: () => Promise<void>): () => Promise<void> {
  let reading: Promise<void> | undefined
  return () => {
    reading ??= read().finally(() => {
      reading = undefined
    })
    return reading
  }
}

/**
 * Creates a function that sums the status pages of the nginx instances, which must be passed in a fixed order. The
 * summed counters never decrease, even if an instance exits or restarts. An instance that did not respond is passed as
 * `undefined`. If none responded, the result is `undefined` too.
 */
export function createStubStatusAggregator(): (
  statuses: readonly (StubStatus | undefined)[],
) => StubStatus | undefined {
  const totals = { accepted: 0, handled: 0, requests: 0 }
  // The latest status of each instance. Only the increase since then is added to the totals.
  const last: (StubStatus | undefined)[] = []
  return (statuses) => {
    if (statuses.every((status) => status === undefined)) return undefined
    const gauges = { active: 0, reading: 0, writing: 0, waiting: 0 }
    for (const [at, status] of statuses.entries()) {
      if (status === undefined) continue
      // A lower count means that this nginx has restarted, so its counters began again at 0.
      const hasRestarted = status.accepted < (last[at]?.accepted ?? 0)
      const before = hasRestarted ? undefined : last[at]
      for (const name of ['accepted', 'handled', 'requests'] as const)
        totals[name] += Math.max(status[name] - (before?.[name] ?? 0), 0)
      for (const name of ['active', 'reading', 'writing', 'waiting'] as const) gauges[name] += status[name]
      last[at] = status
    }
    return { ...gauges, ...totals }
  }
}

/** Parses nginx's `stub_status` page. Returns `undefined` for any other text. */
export function parseStubStatus(text: string): StubStatus | undefined {
  const numbers =
    /Active connections: (\d+)[\s\S]*?requests\s+(\d+) (\d+) (\d+)\s+Reading: (\d+) Writing: (\d+) Waiting: (\d+)/.exec(
      text,
    )
  if (numbers === null) return undefined
  const [active = 0, accepted = 0, handled = 0, requests = 0, reading = 0, writing = 0, waiting = 0] = numbers
    .slice(1)
    .map(Number)
  return { active, accepted, handled, requests, reading, writing, waiting }
}
