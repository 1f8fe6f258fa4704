// The Prometheus metrics of the controller itself: reloads, admission, leadership, certificates. Names, types and
// labels follow ingress-nginx 1.15.1 (internal/ingress/metric/collectors), where it has the same metric. See
// request-metrics.ts for the metrics of requests, and nginx-metrics.ts for those of the nginx processes.

import { type Metrics, systemClock } from '@kubewire/daemon-kit'
import { type ObjectKey, objectKey } from '@kubewire/kube-model'
import type { ReloadCause } from '@kubewire/nginx-gen/internal'

type Gauge = ReturnType<Metrics['gauge']>
type Counter = ReturnType<Metrics['counter']>

/** The two nginx instances: the one for HTTP, and the one for TCP and UDP. */
type NginxInstanceKind = 'http' | 'streams'

/** The labels that identify this controller. */
export interface ControllerLabels {
  readonly controller_namespace: string
  readonly controller_class: string
  readonly controller_pod: string
}

/** The functions that update the controller's metrics. `isAccepted` says whether nginx accepted the change. */
export interface ControllerMetrics {
  /** Records a reload and whether it succeeded. `nginx` defaults to the HTTP instance. */
  recordReload(isAccepted: boolean, causes: readonly ReloadCause['kind'][], nginx?: NginxInstanceKind): void
  /** Records how many workers of earlier configurations still run, and how many have just been stopped. */
  recordOldWorkers(running: number, stopped: number): void
  /** Records that the desired configuration is active, whether or not that took a reload. */
  recordConfigAccepted(nginx?: NginxInstanceKind): void
  /** Sets the hash of the running configuration. */
  setConfigHash(hash: number): void
  /** Records the result of sending nginx one kind of data that changes without a reload, such as `backends`. */
  recordPush(kind: string, isAccepted: boolean): void
  /** Sets the ConfigMap keys whose values are not applied. */
  setRejectedSettings(keys: readonly string[]): void
  /** Records one check of an Ingress by the admission webhook. */
  recordAdmission(outcome: 'success' | 'error', namespace: string, ingress: string, cost: AdmissionCost): void
  /**
   * Removes the webhook's counters for Ingresses that are not served and were last checked five minutes ago or more.
   */
  pruneAdmissionCounters(isServed: (key: ObjectKey) => boolean): void
  /** Records whether this replica holds the Lease with this name. */
  isLeader(name: string, isLeader: boolean): void
  /**
   * Sets `orphan_ingress`. `list` is called at the next scrape, because with thousands of Ingresses it costs more than
   * applying a change.
   */
  setOrphanIngresses(list: () => readonly OrphanIngressSeries[]): void
  /** Replaces the expiry times and details of the served certificates. */
  setCertificates(list: readonly CertificateDetails[]): void
  /** Sets the Ingresses that are quarantined, that is, excluded because `nginx -t` fails with them. */
  setQuarantinedIngresses(list: readonly { readonly namespace: string; readonly ingress: string }[]): void
}

/** The cost of one admission request. */
export interface AdmissionCost {
  /** The number of Ingresses that the new one was checked against. */
  readonly ingressCount: number
  readonly checkSeconds: number
  readonly totalSeconds: number
  readonly configBytes: number
}

/** One series of `orphan_ingress`: whether a path of the Ingress lacks its Service, or lacks endpoints. */
export interface OrphanIngressSeries {
  readonly namespace: string
  readonly ingress: string
  readonly type: 'no-service' | 'no-endpoint'
  readonly isOrphan: boolean
}

/** The details of one host's certificate that appear in metrics and logs. */
export interface CertificateDetails {
  readonly host: string
  readonly namespace: string
  readonly secretName: string
  /** The serial number with a leading dash, as in the `identifier` label of ingress-nginx. */
  readonly identifier: string
  readonly issuerCommonName: string
  readonly issuerOrganization: string
  readonly serialNumber: string
  readonly publicKeyAlgorithm: string
  readonly notAfterMs: number
}

const prefix = 'nginx_ingress_controller_'
/** How long the webhook's counters are kept for an Ingress that is not served, so that a scrape sees its rejection. */
const keepAdmissionCountersMs = 300_000
const commonLabelNames = ['controller_namespace', 'controller_class', 'controller_pod'] as const

/** Registers the metrics. `className` is the value of the `class` label on the certificate metrics. */
export function createControllerMetrics(
  metrics: Metrics,
  labels: ControllerLabels,
  version: string,
  className: string,
): ControllerMetrics {
  const registeredMetrics = registerControllerMetrics(metrics)
  const { hash, build, lastReloadSuccessful, lastReloadTime, reloads, reloadErrors, reloadReasons } = registeredMetrics
  const { checks, cost, leader, setOrphans, setQuarantined, setExpiryTimes, setCertificateInfo } = registeredMetrics
  build.set({ ...labels, release: version, build: 'kubewire', repository: 'kubewire' }, 1)
  // Adding 0 makes the counters appear before the first reload.
  reloads.inc({ ...labels }, 0)
  reloadErrors.inc({ ...labels }, 0)
  const pushFailing = metrics.gauge({
    name: `${prefix}data_push_failing`,
    help: 'Whether nginx rejected the last update of this kind of data (backends, routes, servers).',
    labelNames: [...commonLabelNames, 'kind'],
  })
  const setRejectedSettings = registerLazyGauge(
    metrics,
    'rejected_setting',
    'ConfigMap keys whose value is invalid or rejected by nginx.',
    [...commonLabelNames, 'key'],
  )
  // `config_last_reload_successful` is 1 only if both nginx instances are up to date, so that one's success cannot hide
  // the other's failure.
  const isCurrent = { http: true, streams: true }
  const setCurrent = (nginx: NginxInstanceKind, isAccepted: boolean): void => {
    isCurrent[nginx] = isAccepted
    lastReloadSuccessful.set({ ...labels }, Number(isCurrent.http && isCurrent.streams))
  }
  // When the webhook last checked each Ingress.
  const lastCheckMs = new Map<ObjectKey, number>()
  return {
    pruneAdmissionCounters: (isServed) => {
      for (const [key, atMs] of lastCheckMs) {
        if (isServed(key) || systemClock.nowMs() - atMs < keepAdmissionCountersMs) continue
        const [namespace = '', ingress = ''] = key.split('/')
        for (const counter of Object.values(checks)) counter.remove({ ...labels, namespace, ingress })
        lastCheckMs.delete(key)
      }
    },
    recordPush: (kind, isAccepted) => pushFailing.set({ ...labels, kind }, isAccepted ? 0 : 1),
    setRejectedSettings: (keys) =>
      setRejectedSettings(() => keys.map((key) => ({ labels: { ...labels, key }, value: 1 }))),
    recordReload: (isAccepted, causes, nginx = 'http') => {
      setCurrent(nginx, isAccepted)
      if (!isAccepted) return reloadErrors.inc({ ...labels })
      for (const reason of new Set(causes)) reloadReasons.inc({ ...labels, reason })
      lastReloadTime.set({ ...labels }, Math.floor(Date.now() / 1000))
      reloads.inc({ ...labels })
    },
    recordOldWorkers: (running, stopped) => {
      registeredMetrics.oldWorkers.set({ ...labels }, running)
      registeredMetrics.stoppedWorkers.inc({ ...labels }, stopped)
    },
    recordConfigAccepted: (nginx = 'http') => setCurrent(nginx, true),
    setConfigHash: (value) => hash.set({ ...labels }, value),
    recordAdmission: (outcome, namespace, ingress, { ingressCount, checkSeconds, totalSeconds, configBytes }) => {
      lastCheckMs.set(objectKey(namespace, ingress), systemClock.nowMs())
      checks[outcome].inc({ ...labels, namespace, ingress })
      // ingress-nginx has separate metrics for rendering nginx.conf and for testing it. This webhook makes one check,
      // and never runs `nginx -t` (CVE-2025-1974), so both sets of metrics get the same values.
      cost.testedIngresses.set({ ...labels }, ingressCount)
      cost.renderedIngresses.set({ ...labels }, ingressCount)
      cost.testedSeconds.set({ ...labels }, checkSeconds)
      cost.renderedSeconds.set({ ...labels }, checkSeconds)
      cost.totalSeconds.set({ ...labels }, totalSeconds)
      for (const gauge of cost.configSizes) gauge.set({ ...labels }, configBytes)
    },
    isLeader: (name, isLeader) => leader.set({ ...labels, name }, isLeader ? 1 : 0),
    setOrphanIngresses: (list) =>
      setOrphans(() =>
        list().map(({ isOrphan, ...objectLabels }) => ({
          labels: { ...labels, ...objectLabels },
          value: isOrphan ? 1 : 0,
        })),
      ),
    setQuarantinedIngresses: (list) =>
      setQuarantined(() => list.map((objectLabels) => ({ labels: { ...labels, ...objectLabels }, value: 1 }))),
    setCertificates: (list) => {
      setExpiryTimes(() =>
        list.map((details) => ({
          labels: certificateLabels(details, className),
          value: Math.floor(details.notAfterMs / 1000),
        })),
      )
      setCertificateInfo(() =>
        list.map((details) => ({
          labels: {
            ...certificateLabels(details, className),
            issuer_common_name: details.issuerCommonName,
            issuer_organization: details.issuerOrganization,
            serial_number: details.serialNumber,
            public_key_algorithm: details.publicKeyAlgorithm,
          },
          value: 1,
        })),
      )
    },
  }
}

function certificateLabels({ host, namespace, secretName, identifier }: CertificateDetails, className: string): Labels {
  return { class: className, host, namespace, secret_name: secretName, identifier }
}

type Labels = { readonly [name: string]: string }

/** Replaces all series of a gauge. `list` is not called until the next scrape. */
type LazyGauge = (list: () => readonly { readonly labels: Labels; readonly value: number }[]) => void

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

/** Registers most of the metrics. `createControllerMetrics` adds `data_push_failing` and `rejected_setting`. */
function registerControllerMetrics(metrics: Metrics) {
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
    checks: admissionCounters,
    cost: admissionCostGauges,
    leader,
    setOrphans,
    setQuarantined,
    setExpiryTimes,
    setCertificateInfo,
    oldWorkers: gauge('old_workers', 'Workers that a reload has replaced and that still have sessions.'),
    stoppedWorkers: counter(
      'old_workers_stopped_total',
      'Old workers that the controller stopped, ending their sessions.',
    ),
  }
}

/** Registers the gauges for the cost of the latest admission request. */
function registerAdmissionCost(metrics: Metrics, gauge: (name: string, help: string) => Gauge) {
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
