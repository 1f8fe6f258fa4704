// Updates the Prometheus metrics of the controller itself: reloads, admission, leadership, certificates. They are
// defined in metric-definitions.ts. See request-metrics.ts for the metrics of requests, and nginx-metrics.ts for those
// of the nginx processes.

import { type Metrics, systemClock } from '@kubewire/daemon-kit'
import { type ObjectKey, objectKey } from '@kubewire/kube-model'
import type { ReloadCause } from '@kubewire/nginx-gen/internal'
import { registerControllerMetrics } from './metric-definitions.ts'
import type { SeriesLabels } from './series-table.ts'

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
  /** Replaces the expiry times and details of the served certificates. The fake certificate gets no expiry time. */
  setCertificates(list: readonly CertificateDetails[], fakeCertificates: readonly CertificateLabels[]): void
  /** Sets the Ingresses that are quarantined, that is, excluded because `nginx -t` fails with them. */
  setQuarantinedIngresses(list: readonly IngressLabels[]): void
  /** Sets the other Ingresses that have an error. */
  setRejectedIngresses(list: readonly IngressLabels[]): void
}

export type CertificateLabels = Omit<CertificateDetails, 'notAfterMs'>

export type IngressLabels = { readonly namespace: string; readonly ingress: string }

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

/** How long the webhook's counters are kept for an Ingress that is not served, so that a scrape sees its rejection. */
const keepAdmissionCountersMs = 300_000
/**
 * Any client of the webhook can make up names. Beyond this many Ingresses that are not known to be served, and for a
 * name that no object can have, a check is counted with empty labels.
 */
const maxUnservedCounters = 5000
const possibleObjectKey = /^[^/]{0,63}\/[^/]{0,253}$/

/** Registers the metrics. `className` is the value of the `class` label on the certificate metrics. */
export function createControllerMetrics(
  metrics: Metrics,
  labels: ControllerLabels,
  version: string,
  className: string,
): ControllerMetrics {
  const registered = registerControllerMetrics(metrics)
  registered.build.set({ ...labels, release: version, build: 'kubewire', repository: 'kubewire' }, 1)
  // Adding 0 makes the counters appear before the first reload.
  registered.reloads.inc({ ...labels }, 0)
  registered.reloadErrors.inc({ ...labels }, 0)
  // `config_last_reload_successful` is 1 only if both nginx instances are up to date, so that one's success cannot hide
  // the other's failure.
  const isCurrent = { http: true, streams: true }
  const setCurrent = (nginx: NginxInstanceKind, isAccepted: boolean): void => {
    isCurrent[nginx] = isAccepted
    registered.lastReloadSuccessful.set({ ...labels }, Number(isCurrent.http && isCurrent.streams))
  }
  // When the webhook last checked each Ingress.
  const lastCheckMs = new Map<ObjectKey, number>()
  const unserved = new Set<ObjectKey>()
  const admissionLabelsOf = (namespace: string, ingress: string): { namespace: string; ingress: string } => {
    const key = objectKey(namespace, ingress)
    if (!lastCheckMs.has(key)) {
      if (unserved.size >= maxUnservedCounters || !possibleObjectKey.test(key)) return { namespace: '', ingress: '' }
      unserved.add(key)
    }
    lastCheckMs.set(key, systemClock.nowMs())
    return { namespace, ingress }
  }
  return {
    pruneAdmissionCounters: (isServed) => {
      for (const [key, atMs] of lastCheckMs) {
        if (isServed(key)) unserved.delete(key)
        if (isServed(key) || systemClock.nowMs() - atMs < keepAdmissionCountersMs) continue
        const [namespace = '', ingress = ''] = key.split('/')
        for (const counter of Object.values(registered.admissionCounters))
          counter.remove({ ...labels, namespace, ingress })
        lastCheckMs.delete(key)
        unserved.delete(key)
      }
    },
    recordPush: (kind, isAccepted) => registered.pushFailing.set({ ...labels, kind }, isAccepted ? 0 : 1),
    setRejectedSettings: (keys) =>
      registered.setRejectedSettings(() => keys.map((key) => ({ labels: { ...labels, key }, value: 1 }))),
    recordReload: (isAccepted, causes, nginx = 'http') => {
      setCurrent(nginx, isAccepted)
      if (!isAccepted) return registered.reloadErrors.inc({ ...labels })
      for (const reason of new Set(causes)) registered.reloadReasons.inc({ ...labels, reason })
      registered.lastReloadTime.set({ ...labels }, Math.floor(Date.now() / 1000))
      registered.reloads.inc({ ...labels })
    },
    recordOldWorkers: (running, stopped) => {
      registered.oldWorkers.set({ ...labels }, running)
      registered.stoppedWorkers.inc({ ...labels }, stopped)
    },
    recordConfigAccepted: (nginx = 'http') => setCurrent(nginx, true),
    setConfigHash: (value) => registered.hash.set({ ...labels }, value),
    recordAdmission: (outcome, namespace, ingress, { ingressCount, checkSeconds, totalSeconds, configBytes }) => {
      registered.admissionCounters[outcome].inc({ ...labels, ...admissionLabelsOf(namespace, ingress) })
      // ingress-nginx has separate metrics for rendering nginx.conf and for testing it. This webhook makes one check,
      // and never runs `nginx -t` (CVE-2025-1974), so both sets of metrics get the same values.
      const cost = registered.admissionCostGauges
      cost.testedIngresses.set({ ...labels }, ingressCount)
      cost.renderedIngresses.set({ ...labels }, ingressCount)
      cost.testedSeconds.set({ ...labels }, checkSeconds)
      cost.renderedSeconds.set({ ...labels }, checkSeconds)
      cost.totalSeconds.set({ ...labels }, totalSeconds)
      for (const gauge of cost.configSizes) gauge.set({ ...labels }, configBytes)
    },
    isLeader: (name, isLeader) => registered.leader.set({ ...labels, name }, isLeader ? 1 : 0),
    setOrphanIngresses: (list) =>
      registered.setOrphans(() =>
        list().map(({ isOrphan, ...objectLabels }) => ({
          labels: { ...labels, ...objectLabels },
          value: isOrphan ? 1 : 0,
        })),
      ),
    setQuarantinedIngresses: (list) =>
      registered.setQuarantined(() =>
        list.map((objectLabels) => ({ labels: { ...labels, ...objectLabels }, value: 1 })),
      ),
    setRejectedIngresses: (list) =>
      registered.setRejected(() => list.map((objectLabels) => ({ labels: { ...labels, ...objectLabels }, value: 1 }))),
    setCertificates: (list, fakeCertificates) => {
      registered.setExpiryTimes(() =>
        list.map((details) => ({
          labels: certificateLabels(details, className),
          value: Math.floor(details.notAfterMs / 1000),
        })),
      )
      registered.setCertificateInfo(() =>
        [...list, ...fakeCertificates].map((details) => ({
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

function certificateLabels(
  { host, namespace, secretName, identifier }: CertificateLabels,
  className: string,
): SeriesLabels {
  return { class: className, host, namespace, secret_name: secretName, identifier }
}
