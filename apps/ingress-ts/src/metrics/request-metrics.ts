// Metrics of requests: batches of the Lua side, one JSON array a line over a unix socket, become counters and histograms.
// Source of names and labels: ingress-nginx 1.15.1 internal/ingress/metric/collectors/socket.go.

import type { Metrics } from '@kubewire/daemon-kit'
import type { ControllerLabels } from './metrics.ts'

type Counter = ReturnType<Metrics['counter']>
type Histogram = ReturnType<Metrics['histogram']>

/** How requests are counted; the flags of that name. */
export interface RequestMetricsOptions {
  readonly labels: ControllerLabels
  readonly perHost: boolean
  readonly perUndefinedHost: boolean
  readonly statusClasses: boolean
  /** Names without prefix that are left out. */
  readonly excluded: readonly string[]
  readonly timeBuckets: readonly number[]
  readonly lengthBuckets: readonly number[]
  readonly sizeBuckets: readonly number[]
}

/** Counts requests. */
export interface RequestMetrics {
  /** Takes one batch as the Lua side sends it. */
  take(batch: readonly (readonly (string | number)[])[]): void
  /** Sets the hosts of Ingresses and routes: requests for others are not counted. */
  countHosts(hosts: KnownHosts): void
  /** Removes the series whose host, Ingress, path or backend is gone. */
  sweep(isServed: (labels: SeriesLabels) => boolean): void
}

type KnownHosts = Pick<ReadonlySet<string>, 'has'>

/** The labels of one series. */
export type SeriesLabels = { readonly [label: string]: string }

/** nginx accepts any method, so clients could invent series. */
const methods: ReadonlySet<string> = new Set(
  'GET HEAD POST PUT PATCH DELETE CONNECT OPTIONS TRACE COPY LOCK MKCOL MOVE PROPFIND PROPPATCH REPORT SEARCH UNLOCK'.split(
    ' ',
  ),
)

const prefix = 'nginx_ingress_controller_'

/** Registers the metrics. */
export function createRequestMetrics(metrics: Metrics, options: RequestMetricsOptions): RequestMetrics {
  const names = ['status', 'method', 'path', 'namespace', 'ingress', 'service', 'canary']
  const labelNames = [...Object.keys(options.labels), ...names, ...(options.perHost ? ['host'] : [])]
  const excluded = new Set(options.excluded.map((name) => name.replace(prefix, '')))
  const histogram = (name: string, help: string, buckets: readonly number[]): Histogram | undefined =>
    excluded.has(name) ? undefined : metrics.histogram({ name: prefix + name, help, labelNames, buckets: [...buckets] })
  const requests = excluded.has('requests')
    ? undefined
    : metrics.counter({ name: `${prefix}requests`, help: 'The total number of client requests', labelNames })
  const { timeBuckets, lengthBuckets, sizeBuckets } = options
  // Each with the position of its value in a row; -1 there means that nginx had none.
  const histograms = [
    [histogram('request_duration_seconds', 'The request processing time in seconds', timeBuckets), 9],
    [
      histogram(
        'connect_duration_seconds',
        'The time spent on establishing a connection with the upstream server',
        timeBuckets,
      ),
      10,
    ],
    [
      histogram(
        'header_duration_seconds',
        'The time spent on receiving first header from the upstream server',
        timeBuckets,
      ),
      11,
    ],
    [
      histogram(
        'response_duration_seconds',
        'The time spent on receiving the response from the upstream server',
        timeBuckets,
      ),
      12,
    ],
    [
      histogram('request_size', 'The request length (including request line, header, and request body)', lengthBuckets),
      8,
    ],
    [
      histogram(
        'response_size',
        'The response length (including request line, header, and request body)',
        lengthBuckets,
      ),
      14,
    ],
    [histogram('bytes_sent', 'DEPRECATED The number of bytes sent to a client', sizeBuckets), 14],
  ] as const
  const series = new Map<string, { readonly [label: string]: string }>()
  let hosts: KnownHosts = new Set()
  return {
    take: (batch) => {
      for (const row of batch) {
        const labels = labelsOf(row, options, hosts)
        if (labels === undefined) continue
        series.set(Object.values(labels).join('\n'), labels)
        requests?.inc(labels)
        for (const [metric, at] of histograms) {
          const value = Number(row[at])
          if (value >= 0) metric?.observe(labels, value)
        }
      }
    },
    countHosts: (known) => {
      hosts = known
    },
    sweep: (isServed) => {
      for (const [key, labels] of series) {
        const { ingress, host } = labels
        const hasHost = host === undefined || options.perUndefinedHost || hosts.has(host)
        if (hasHost && (ingress === '' || isServed(labels))) continue
        series.delete(key)
        removeSeries([requests, ...histograms.map(([metric]) => metric)], labels)
      }
    },
  }
}

function labelsOf(
  row: readonly (string | number)[],
  options: RequestMetricsOptions,
  hosts: KnownHosts,
): { readonly [label: string]: string } | undefined {
  const [host = '', namespace, ingress, service, canary, path, method, status] = row.map(String)
  // Without a label for hosts there is nothing that unknown ones could blow up: they count (socket.go, handleMessage).
  const counted = options.perHost ? countedHost(host, options, hosts) : ''
  if (counted === undefined) return undefined
  return {
    ...options.labels,
    status: options.statusClasses ? `${status?.charAt(0)}xx` : (status ?? ''),
    method: methods.has(method ?? '') ? (method ?? '') : 'invalid_method',
    // COMPAT: the built-in root belongs to no Ingress and has no path (template getIngressInformation).
    path: ingress === '' ? '' : (path ?? ''),
    namespace: namespace ?? '',
    ingress: ingress ?? '',
    service: service ?? '',
    canary: canary ?? '',
    ...(options.perHost ? { host: counted } : {}),
  }
}

/** The value of the label: hosts of a mask count under the mask, so that nobody makes series by inventing names. */
function countedHost(host: string, { perUndefinedHost }: RequestMetricsOptions, hosts: KnownHosts): string | undefined {
  if (hosts.has(host) || perUndefinedHost) return host
  const mask = host.replace(/^[^.]+/, '*')
  return hosts.has(mask) ? mask : undefined
}

function removeSeries(
  all: readonly (Counter | Histogram | undefined)[],
  labels: { readonly [label: string]: string },
): void {
  for (const metric of all) metric?.remove(labels)
}
