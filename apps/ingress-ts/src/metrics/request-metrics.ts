// The request counters and histograms. The Lua code in nginx sends batches of finished requests over a Unix socket, and
// `serveBatches` passes each batch to this file.
//
// A batch is an array of rows. A row is a flat array for requests that have the same labels: first the eight labels,
// then seven measurements for each request. This row has one request:
//
//   'example.com', 'shop', 'web', 'web-svc', '', '/', 'GET', '200',  host, namespace, Ingress, Service, canary, path,
//                                                                    method, status
//   120, 0.012, 0.001, 0.011, 0.011, '-', 5300                       measurements, see `measurementIndexes`
//
// Source of names and labels: ingress-nginx 1.15.1 internal/ingress/metric/collectors/socket.go.

import type { StreamingMetrics } from '@kubewire/daemon-kit/internal'
import { coveringHostnames } from '@kubewire/kube-model/gateway'
import type { ControllerLabels } from './metrics.ts'
import { createSeriesTable, type RequestMetricDefinition, type SeriesLabels } from './series-table.ts'

/** The settings of the request metrics, which come from the controller's flags. */
export interface RequestMetricsOptions {
  readonly labels: ControllerLabels
  /** Whether series have a `host` label. */
  readonly perHost: boolean
  /** Whether to count requests for hosts that no Ingress or route defines. */
  readonly perUndefinedHost: boolean
  /** Whether the `status` label is a class such as `2xx` instead of a code. */
  readonly reportsStatusClasses: boolean
  /** The names of the metrics to omit, with or without the prefix `nginx_ingress_controller_`. */
  readonly excludedMetrics: readonly string[]
  readonly timeBuckets: readonly number[]
  readonly lengthBuckets: readonly number[]
  readonly sizeBuckets: readonly number[]
}

export interface RequestMetrics {
  /** Counts one batch from lua/kubewire/metrics.lua. */
  consumeBatch(batch: readonly (readonly (string | number)[])[]): void
  /**
   * Sets the hosts that Ingresses and Gateway API routes define, including wildcards. With `perHost`, a request that
   * matches none of them is counted only if `perUndefinedHost` is set.
   */
  setKnownHosts(hosts: KnownHosts): void
  /**
   * Removes obsolete series. `isServed` reports whether the Ingress, path and backend of a series still exist. Unless
   * `perUndefinedHost` is set, the series of hosts that are no longer known are removed too.
   */
  removeObsoleteSeries(isServed: (labels: SeriesLabels) => boolean): void
}

type KnownHosts = Pick<ReadonlySet<string>, 'has'>

/**
 * The allowed values of the `method` label. nginx accepts any method, so clients could otherwise create unlimited
 * series.
 */
const allowedMethodLabels: ReadonlySet<string> = new Set(
  'GET HEAD POST PUT PATCH DELETE CONNECT OPTIONS TRACE COPY LOCK MKCOL MOVE PROPFIND PROPPATCH REPORT SEARCH UNLOCK'.split(
    ' ',
  ),
)

const labelCount = 8
const measurementsPerRequest = 7
/**
 * The position of each of a request's measurements. Position 5 is unused; workers of an older release send a value
 * there.
 */
const measurementIndexes = {
  requestLength: 0,
  requestTime: 1,
  connectTime: 2,
  headerTime: 3,
  responseTime: 4,
  bytesSent: 6,
} as const
type MeasurementName = keyof typeof measurementIndexes

const prefix = 'nginx_ingress_controller_'

export function createRequestMetrics(metrics: StreamingMetrics, options: RequestMetricsOptions): RequestMetrics {
  const table = createSeriesTable(metrics, buildMetricDefinitions(options))
  let hosts: KnownHosts = new Set()
  const measurements = new Float64Array(measurementsPerRequest)
  return {
    consumeBatch: (batch) => {
      for (const row of batch) {
        const labels = labelsOf(row, options, hosts)
        if (labels === undefined) continue
        const observe = table.observerOf(labels)
        for (let requestStart = labelCount; requestStart < row.length; requestStart += measurementsPerRequest) {
          for (let at = 0; at < measurementsPerRequest; at++) measurements[at] = parseLastNumber(row[requestStart + at])
          observe(measurements)
        }
      }
    },
    setKnownHosts: (known) => {
      hosts = known
    },
    removeObsoleteSeries: (isServed) =>
      table.retainSeries((labels) => {
        const { ingress, host } = labels
        const isHostKept = host === undefined || options.perUndefinedHost || hosts.has(host)
        // Requests that matched no Ingress have an empty `ingress` label, and their series are kept.
        return isHostKept && (ingress === '' || isServed(labels))
      }),
  }
}

export function requestLabelNames(options: RequestMetricsOptions): readonly string[] {
  return Object.keys(labelsOf([], options, { has: () => true }) ?? {})
}

/** Returns the request counter and the histograms, except those in `excludedMetrics`. */
export function buildMetricDefinitions(options: RequestMetricsOptions): readonly RequestMetricDefinition[] {
  const excluded = new Set(options.excludedMetrics.map((name) => name.replace(prefix, '')))
  const { timeBuckets, lengthBuckets, sizeBuckets } = options
  const histogram = (
    name: string,
    value: MeasurementName,
    buckets: readonly number[],
    help: string,
  ): RequestMetricDefinition => ({
    name,
    help,
    histogram: { buckets, measurementIndex: measurementIndexes[value] },
  })
  return [
    { name: 'requests', help: 'The total number of client requests' },
    histogram('request_duration_seconds', 'requestTime', timeBuckets, 'The request processing time in seconds'),
    histogram(
      'connect_duration_seconds',
      'connectTime',
      timeBuckets,
      'The time spent on establishing a connection with the upstream server',
    ),
    histogram(
      'header_duration_seconds',
      'headerTime',
      timeBuckets,
      'The time spent on receiving first header from the upstream server',
    ),
    histogram(
      'response_duration_seconds',
      'responseTime',
      timeBuckets,
      'The time spent on receiving the response from the upstream server',
    ),
    histogram(
      'request_size',
      'requestLength',
      lengthBuckets,
      'The request length (including request line, header, and request body)',
    ),
    histogram(
      'response_size',
      'bytesSent',
      lengthBuckets,
      'The response length (including request line, header, and request body)',
    ),
    histogram('bytes_sent', 'bytesSent', sizeBuckets, 'DEPRECATED The number of bytes sent to a client'),
  ]
    .filter(({ name }) => !excluded.has(name))
    .map((definition) => ({ ...definition, name: prefix + definition.name }))
}

/**
 * Parses an nginx variable such as `$upstream_response_time`, which has a number or a dash for each attempt. Returns
 * the last number, or -1 if there is none. The histograms ignore negative values.
 */
function parseLastNumber(value: string | number = '-'): number {
  if (typeof value === 'number') return value
  if (value === '-' || value === '') return -1
  const number = Number(value)
  if (!Number.isNaN(number)) return number
  const lastNumber = /([\d.]+)[^\d.]*$/.exec(value)?.[1]
  return lastNumber === undefined ? -1 : Number(lastNumber)
}

/** Returns the labels for a row of a batch, or `undefined` if its requests are not counted. */
function labelsOf(
  row: readonly (string | number)[],
  options: RequestMetricsOptions,
  hosts: KnownHosts,
): { readonly [label: string]: string } | undefined {
  const [host = '', namespace, ingress, service, canary, path, method, status] = row as readonly string[]
  // Without a `host` label, unknown hosts cannot add series, so their requests are counted (socket.go, handleMessage).
  const hostLabel = options.perHost ? hostLabelOf(host, ingress !== '', options, hosts) : ''
  if (hostLabel === undefined) return undefined
  return {
    ...options.labels,
    status: options.reportsStatusClasses ? `${status?.charAt(0)}xx` : (status ?? ''),
    method: allowedMethodLabels.has(method ?? '') ? (method ?? '') : 'invalid_method',
    // COMPAT: a request that matched no Ingress has an empty `path` label, although the built-in `/` location served
    // it. Source: `getIngressInformation` in the template code of ingress-nginx.
    path: ingress === '' ? '' : (path ?? ''),
    namespace: namespace ?? '',
    ingress: ingress ?? '',
    service: service ?? '',
    canary: canary ?? '',
    ...(options.perHost ? { host: hostLabel } : {}),
  }
}

/**
 * Returns the `host` label, or `undefined` if the request is not counted. Unless `perUndefinedHost` is set, a host that
 * only matches a wildcard is labelled with the wildcard, so that clients cannot create series by inventing names.
 */
function hostLabelOf(
  host: string,
  hasMatchedRule: boolean,
  { perUndefinedHost }: RequestMetricsOptions,
  hosts: KnownHosts,
): string | undefined {
  if (hosts.has(host) || perUndefinedHost) return host
  const wildcard = host.replace(/^[^.]+/, '*')
  if (hosts.has(wildcard)) return wildcard
  if (!hasMatchedRule) return undefined
  // A rule served the request although no Ingress-style wildcard, which covers one DNS label, matches its host. Try the
  // wider wildcards of Gateway API: for `a.b.c`, also `*.c`, and `*`, which represents a route without a hostname.
  return coveringHostnames(host).find((name) => hosts.has(name))
}
