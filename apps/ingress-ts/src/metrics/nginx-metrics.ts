// The `nginx_ingress_controller_nginx_process_*` metrics. The controller runs one nginx for HTTP and, if needed, a
// second for TCP and UDP; the metrics cover both. They are read at each scrape, from `stub_status` and from /proc.
// Source of names: ingress-nginx 1.15.1 internal/ingress/metric/collectors/nginx_status.go and process.go.

import { readdirSync } from 'node:fs'
import type { Metrics } from '@kubewire/daemon-kit'
import { readTextOrEmpty } from '@kubewire/daemon-kit/internal'
import type { LeakCorrection } from './leaked-connections.ts'
import type { ControllerLabels } from './metrics.ts'

/** The sources of the metrics of one nginx instance. */
export interface NginxMetricSource {
  /** Returns the text of the status page. If nginx is not running, it rejects or returns an empty string. */
  readonly fetchStubStatus: () => Promise<string>
  readonly masterPid: () => number | undefined
  /** nginx keeps counting the connections of a crashed worker as open. This subtracts them from the gauges. */
  readonly leakCorrection?: LeakCorrection
}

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
  const collect = singleFlight(async () => {
    beforeReading()
    const status = sumStatuses(await Promise.all(sources.map(fetchStatus)))
    if (status === undefined) return
    for (const state of ['active', 'reading', 'writing', 'waiting'] as const) {
      connections.set({ ...labels, state }, status[state])
    }
    // A prom-client counter cannot be set, so reset it and add the total.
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

type StubStatus = Readonly<
  Record<'active' | 'accepted' | 'handled' | 'requests' | 'reading' | 'writing' | 'waiting', number>
>

interface ProcessUsage {
  readonly count: number
  readonly cpuSeconds: number
  readonly readBytes: number
  readonly writeBytes: number
  readonly residentBytes: number
  readonly virtualBytes: number
  readonly oldestStartSeconds: number
}

/** The unit of the times in /proc/PID/stat (USER_HZ). */
const ticksPerSecond = 100
/** The assumed page size. /proc/PID/stat gives resident memory in pages. */
const pageBytes = 4096

// Sums the resource usage of the master processes and their children, from /proc (proc(5): stat, io).
function readProcessUsage(masters: readonly number[]): ProcessUsage {
  const stats = masters.length === 0 ? [] : readProcessTreeStats(masters)
  const sum = (read: (item: ProcessStat) => number): number => stats.reduce((total, item) => total + read(item), 0)
  const bootSeconds = Number(/^btime (\d+)/m.exec(readTextOrEmpty('/proc/stat'))?.[1] ?? 0)
  return {
    count: stats.length,
    cpuSeconds: sum((item) => item.cpuTicks) / ticksPerSecond,
    readBytes: sum((item) => item.readBytes),
    writeBytes: sum((item) => item.writeBytes),
    residentBytes: sum((item) => item.residentPages) * pageBytes,
    virtualBytes: sum((item) => item.virtualBytes),
    oldestStartSeconds:
      stats.length === 0 ? 0 : bootSeconds + Math.min(...stats.map((item) => item.startTicks)) / ticksPerSecond,
  }
}

interface ProcessStat {
  readonly parentPid: number
  readonly cpuTicks: number
  readonly startTicks: number
  readonly virtualBytes: number
  readonly residentPages: number
  readonly readBytes: number
  readonly writeBytes: number
}

function readProcessTreeStats(masters: readonly number[]): readonly ProcessStat[] {
  const pids = readdirSync('/proc').filter((name) => /^\d+$/.test(name))
  return pids.flatMap((pid) => {
    const stat = readProcessStat(pid)
    if (stat === undefined) return []
    return masters.includes(stat.parentPid) || masters.includes(Number(pid)) ? [stat] : []
  })
}

function readProcessStat(pid: string): ProcessStat | undefined {
  const text = readTextOrEmpty(`/proc/${pid}/stat`)
  if (text === '') return undefined
  // The command name in parentheses may contain spaces, so split after it. `field` takes the field numbers of proc(5),
  // in which the first field after the name is number 3.
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ')
  const field = (at: number): number => Number(fields[at - 3] ?? 0)
  const io = readTextOrEmpty(`/proc/${pid}/io`)
  return {
    parentPid: field(4),
    // User time plus system time.
    cpuTicks: field(14) + field(15),
    startTicks: field(22),
    virtualBytes: field(23),
    residentPages: field(24),
    readBytes: Number(/^rchar: (\d+)/m.exec(io)?.[1] ?? 0),
    writeBytes: Number(/^wchar: (\d+)/m.exec(io)?.[1] ?? 0),
  }
}
