// The daemons' metrics, from the code that registers them.

import { createLog, type Metrics } from '@kubewire/daemon-kit'
import {
  addHttpShedMetric,
  createApiSilenceMetric,
  createStreamingMetrics,
  type StreamingMetrics,
} from '@kubewire/daemon-kit/internal'
import { metricDefinitions } from '@kubewire/dns-core/internal'
import { createControllerMetrics } from '../../apps/ingress-ts/src/metrics/metrics.ts'
import { registerNginxMetrics } from '../../apps/ingress-ts/src/metrics/nginx-metrics.ts'
import { buildMetricDefinitions, requestLabelNames } from '../../apps/ingress-ts/src/metrics/request-metrics.ts'
import { registerPackageInfo } from '../../apps/ingress-ts/src/nginx/report-package.ts'
import { createSessionReporter } from '../../apps/ingress-ts/src/sessions/session-report.ts'
import { createSpanQueue } from '../../apps/ingress-ts/src/tracing/span-queue.ts'
import { registerBuildInfo } from '../../apps/kube-proxy-ts/src/metrics/build-info.ts'
import { createProxyMetrics, registerPacketCounters } from '../../apps/kube-proxy-ts/src/metrics/metrics.ts'
import { createRestClientMetrics } from '../../apps/kube-proxy-ts/src/metrics/rest-client-metrics.ts'
import { page, table } from './registry-pages.ts'

type Row = readonly string[]

const ingressLabels = { controller_namespace: '', controller_class: '', controller_pod: '' }

/** The text of `docs/reference/metrics.md`. */
export function printMetricsPage(): string {
  return page(
    'Metrics',
    'The Prometheus metrics of each daemon. Some appear only when their plugin, mode or flag is in use.',
    [
      ...section('coredns-ts', [
        ...rowsOf(daemonMetrics()),
        ...metricDefinitions.map(({ name, kind, labels, help }) => [name, kind, labels.join(', '), help]),
      ]),
      ...section(
        'kube-proxy-ts',
        ['iptables', 'nftables'].flatMap((mode) => rowsOf(proxyMetrics(mode))),
      ),
      ...section('ingress-ts', [...rowsOf(ingressMetrics()), ...requestMetricRows()]),
    ],
  )
}

function section(daemon: string, rows: readonly Row[]): readonly string[] {
  const byName = new Map(rows.map(([name, ...rest]) => [name, [`\`${name}\``, ...rest]]))
  return [`## ${daemon}`, '', ...table(['metric', 'type', 'labels', 'description'], [...byName.values()])]
}

function rowsOf({ registry }: Metrics): readonly Row[] {
  return registry.getMetricsAsArray().map((metric) => {
    const labels = 'labelNames' in metric && Array.isArray(metric.labelNames) ? metric.labelNames : []
    return [metric.name, String(metric.type), labels.join(', '), metric.help]
  })
}

function proxyMetrics(mode: string): Metrics {
  const metrics = createProxyMetrics([], mode, daemonMetrics())
  registerBuildInfo(metrics.registry, { request: () => Promise.reject() }, createLog({ format: 'json' }))
  createRestClientMetrics(metrics.registry)
  registerPacketCounters(metrics, { ensureCounters: async () => true, readPacketCount: async () => undefined })
  return metrics.registry
}

function daemonMetrics(): StreamingMetrics {
  const metrics = createStreamingMetrics()
  createApiSilenceMetric(metrics)
  addHttpShedMetric(metrics)
  return metrics
}

function ingressMetrics(): Metrics {
  const metrics = daemonMetrics()
  const labels = ingressLabels
  createControllerMetrics(metrics, labels, '', '')
  registerPackageInfo(metrics)
  createSessionReporter({ metrics, labels, events: { record: () => {} }, pod: { namespace: '', name: '' } })
  registerNginxMetrics(metrics, labels, [{ fetchStubStatus: () => Promise.resolve(''), masterPid: () => undefined }])
  createSpanQueue({ metrics, labels, log: createLog({ format: 'json' }) }, () => undefined)
  return metrics
}

/** The request metrics are not in the registry. */
function requestMetricRows(): readonly Row[] {
  const options = {
    labels: ingressLabels,
    perHost: true,
    perUndefinedHost: true,
    reportsStatusClasses: false,
    excludedMetrics: [],
    timeBuckets: [],
    lengthBuckets: [],
    sizeBuckets: [],
  }
  const labels = requestLabelNames(options).join(', ')
  return buildMetricDefinitions(options).map(({ name, help, histogram }) => [
    name,
    histogram ? 'histogram' : 'counter',
    labels,
    help,
  ])
}
