// Defines the Prometheus metrics of the controller itself, for metrics.ts, which updates them. Names, types and labels
// follow ingress-nginx 1.15.1 (internal/ingress/metric/collectors), where it has the same metric.

import type { Metrics } from '@kubewire/daemon-kit'
import type { SeriesLabels } from './series-table.ts'

type Gauge = ReturnType<Metrics['gauge']>
type Counter = ReturnType<Metrics['counter']>

const prefix = 'nginx_ingress_controller_'
const commonLabelNames = ['controller_namespace', 'controller_class', 'controller_pod'] as const

/** Replaces all series of a gauge. `list` is not called until the next scrape. */
type LazyGauge = (list: () => readonly { readonly labels: SeriesLabels; readonly value: number }[]) => void

function registerLazyGauge(metrics: Metrics, name: string, help: string, labelNames: readonly string[]): LazyGauge {
  let pendingList: Parameters<LazyGauge>[0] | undefined
  metrics.gauge({
    name: prefix + name,
    help,
    labelNames: [...labelNames],
    collect() {
      if (pendingList === undefined) return
      this.reset()
      for (const { labels, value } of pendingList()) this.set(labels, value)
      pendingList = undefined
    },
  })
  return (list) => {
    pendingList = list
  }
}

interface RegisteredMetrics {
  readonly hash: Gauge
  readonly build: Gauge
  readonly lastReloadSuccessful: Gauge
  readonly lastReloadTime: Gauge
  readonly leader: Gauge
  readonly oldWorkers: Gauge
  readonly pushFailing: Gauge
  readonly reloads: Counter
  readonly reloadErrors: Counter
  readonly reloadReasons: Counter
  readonly stoppedWorkers: Counter
  readonly admissionCounters: Readonly<Record<'success' | 'error', Counter>>
  readonly admissionCostGauges: AdmissionCostGauges
  readonly setOrphans: LazyGauge
  readonly setQuarantined: LazyGauge
  readonly setRejected: LazyGauge
  readonly setExpiryTimes: LazyGauge
  readonly setCertificateInfo: LazyGauge
  readonly setRejectedSettings: LazyGauge
}

interface AdmissionCostGauges {
  readonly testedIngresses: Gauge
  readonly testedSeconds: Gauge
  readonly renderedIngresses: Gauge
  readonly renderedSeconds: Gauge
  readonly totalSeconds: Gauge
  readonly configSizes: readonly Gauge[]
}

export function registerControllerMetrics(metrics: Metrics): RegisteredMetrics {
  const gauge = (name: string, help: string, extraLabelNames: readonly string[] = []): Gauge =>
    metrics.gauge({ name: prefix + name, help, labelNames: [...commonLabelNames, ...extraLabelNames] })
  const counter = (name: string, help: string, extraLabelNames: readonly string[] = []): Counter =>
    metrics.counter({ name: prefix + name, help, labelNames: [...commonLabelNames, ...extraLabelNames] })
  const build = gauge('build_info', 'A metric with a constant 1 labeled with information about the build.', [
    'release',
    'build',
    'repository',
  ])
  const hash = gauge('config_hash', 'Running configuration hash actually running')
  const lastReloadSuccessful = gauge(
    'config_last_reload_successful',
    'Whether the last configuration reload attempt was successful',
  )
  const lastReloadTime = gauge(
    'config_last_reload_successful_timestamp_seconds',
    'Timestamp of the last successful configuration reload.',
  )
  const reloads = counter('success', 'Cumulative number of Ingress controller reload operations')
  const reloadErrors = counter('errors', 'Cumulative number of Ingress controller errors during reload operations')
  const reloadReasons = counter('reload_reasons', 'Reloads by cause.', ['reason'])
  const admissionCounters = {
    success: counter('check_success', 'Cumulative number of Ingress controller syntax check operations', [
      'namespace',
      'ingress',
    ]),
    error: counter('check_errors', 'Cumulative number of Ingress controller errors during syntax check operations', [
      'namespace',
      'ingress',
    ]),
  }
  const admissionCostGauges = registerAdmissionCost(metrics, gauge)
  const leader = gauge(
    'leader_election_status',
    'Gauge reporting status of the leader election, 0 indicates follower, 1 indicates leader.',
    ['name'],
  )
  const setOrphans = registerLazyGauge(
    metrics,
    'orphan_ingress',
    'Gauge reporting status of ingress orphanity, 1 indicates orphaned ingress.',
    [...commonLabelNames, 'namespace', 'ingress', 'type'],
  )
  const setQuarantined = registerLazyGauge(
    metrics,
    'quarantined_ingress',
    'Ingresses that are quarantined because nginx rejects their configuration.',
    [...commonLabelNames, 'namespace', 'ingress'],
  )
  const setRejected = registerLazyGauge(
    metrics,
    'rejected_ingress',
    'Ingresses that are not served as written because of an error, and are not quarantined.',
    [...commonLabelNames, 'namespace', 'ingress'],
  )
  const certificateLabelNames = ['class', 'host', 'namespace', 'secret_name', 'identifier']
  const setExpiryTimes = registerLazyGauge(
    metrics,
    'ssl_expire_time_seconds',
    'Number of seconds since 1970 to the SSL Certificate expire.',
    certificateLabelNames,
  )
  const setCertificateInfo = registerLazyGauge(
    metrics,
    'ssl_certificate_info',
    'Hold all labels associated to a certificate',
    [...certificateLabelNames, 'issuer_common_name', 'issuer_organization', 'serial_number', 'public_key_algorithm'],
  )
  return {
    hash,
    build,
    lastReloadSuccessful,
    lastReloadTime,
    reloads,
    reloadErrors,
    reloadReasons,
    admissionCounters,
    admissionCostGauges,
    leader,
    setOrphans,
    setQuarantined,
    setRejected,
    setExpiryTimes,
    setCertificateInfo,
    oldWorkers: gauge('old_workers', 'Workers that a reload has replaced and that still have sessions.'),
    stoppedWorkers: counter(
      'old_workers_stopped_total',
      'Old workers that the controller stopped, ending their sessions.',
    ),
    pushFailing: gauge(
      'data_push_failing',
      'Whether nginx rejected the last update of this kind of data (backends, routes, servers).',
      ['kind'],
    ),
    setRejectedSettings: registerLazyGauge(
      metrics,
      'rejected_setting',
      'ConfigMap keys whose value is invalid or rejected by nginx.',
      [...commonLabelNames, 'key'],
    ),
  }
}

/** Registers the gauges for the cost of the latest admission request. */
function registerAdmissionCost(metrics: Metrics, gauge: (name: string, help: string) => Gauge): AdmissionCostGauges {
  return {
    testedIngresses: gauge(
      'admission_tested_ingresses',
      'The length of ingresses processed by the admission controller',
    ),
    testedSeconds: gauge('admission_tested_duration', 'The processing duration of the admission controller tests'),
    renderedIngresses: gauge(
      'admission_render_ingresses',
      'The length of ingresses rendered by the admission controller',
    ),
    renderedSeconds: gauge(
      'admission_render_duration',
      'The processing duration of ingresses rendering by the admission controller',
    ),
    totalSeconds: gauge(
      'admission_roundtrip_duration',
      'The complete duration of the admission controller at the time to process a new event',
    ),
    // ingress-nginx has only the prefixed name. The name without the prefix is kept because an earlier release of
    // ingress-ts exported it.
    configSizes: [prefix, ''].map((namePrefix) =>
      metrics.gauge({
        name: `${namePrefix}admission_config_size`,
        help: 'The size of the tested configuration',
        labelNames: [...commonLabelNames],
      }),
    ),
  }
}
