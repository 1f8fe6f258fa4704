// Turns the results of each sync into log lines, Events and metrics. A sync is one attempt to apply the cluster's state
// to nginx, and can produce several results (`SyncReport`). "Quarantined" means that an Ingress or ConfigMap key is
// excluded because `nginx -t` fails with it. `Pipeline` generates the configuration, and is only read here.

import { type Log, systemClock } from '@kubewire/daemon-kit'
import { wallClockMs } from '@kubewire/daemon-kit/internal'
import { type KubeObject, printRef } from '@kubewire/kube-model'
import { messageOf } from '@kubewire/kube-model/internal'
import type { AcceptedChanges, IngressFlags, Pipeline, QuarantineEntry, SyncReport } from '@kubewire/nginx-gen/internal'
import { createExpiryWarner } from '../certificates/expiry-report.ts'
import type { ControllerMetrics } from '../metrics/metrics.ts'
import type { RequestMetrics } from '../metrics/request-metrics.ts'
import { createClusterMetrics } from './cluster-metrics.ts'
import { findInvolvedObject } from './event-object.ts'
import type { EventWriter } from './events.ts'
import { certificateDetails, listServedCertificates } from './model-metrics.ts'
import { createProblemReporter } from './problem-reporter.ts'

interface ReporterContext {
  readonly flags: IngressFlags
  readonly log: Log
  readonly pod: { readonly name: string; readonly namespace: string }
  readonly controllerMetrics: ControllerMetrics
  readonly events: EventWriter
}

export interface Reporter {
  report(report: SyncReport): void
  /**
   * Updates the metrics that describe the whole cluster, and removes the series of deleted objects. Called before each
   * scrape and periodically.
   */
  refreshMetrics(): void
  /**
   * Warns about the backends and IngressClasses that are missing now and were at the previous call. The delay avoids
   * warnings about objects that are created moments apart. Called periodically.
   */
  reportDeferredProblems(): void
}

export function createReporter(
  context: ReporterContext,
  pipeline: Pipeline,
  requestMetrics: RequestMetrics | undefined,
): Reporter {
  const { log, events, controllerMetrics: metrics, flags } = context
  const warnAboutExpiry = createExpiryWarner(log)
  const problemReporter = createProblemReporter(context, pipeline, systemClock.nowMs)
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: context.pod }
  // Whether nginx has accepted at least one configuration.
  let hasAccepted = false
  const clusterMetrics = createClusterMetrics(metrics, pipeline, requestMetrics)
  const reportAccepted = ({ ingresses, problems, certificates }: AcceptedChanges): void => {
    if (!hasAccepted) log.info('initial sync is complete', { ingresses: ingresses.length })
    hasAccepted = true
    clusterMetrics.invalidate()
    metrics.recordConfigAccepted()
    // `certificates` lists only the newly accepted ones. Without `isPartial`, the warnings already logged for the other
    // served certificates would be forgotten, and logged again later.
    const isPartial = true
    const details = certificates.map(([host, certificate]) => certificateDetails(host, certificate))
    warnAboutExpiry(details, wallClockMs(), isPartial)
    problemReporter.reportNewProblems(problems)
    // COMPAT: each new or changed Ingress gets a `Sync` Event (ingress-nginx 1.15 store.go).
    if (flags['disable-sync-events']) return
    for (const object of ingresses)
      events.record({ object, type: 'Normal', reason: 'Sync', message: 'Scheduled for sync' })
  }
  let previousKind: SyncReport['kind'] | undefined
  const failures = createFailureReporter(context)
  const report = (result: SyncReport): void => {
    switch (result.kind) {
      // nginx now serves the desired configuration, with or without a reload.
      case 'accepted':
        reportAccepted(result)
        break
      case 'reloaded': {
        failures.forgetLastFailure()
        const reasons = result.reasons.join('; ')
        log.info(result.causes.includes('start') ? 'nginx started' : 'nginx reloaded', { reasons })
        metrics.recordReload(true, result.causes)
        metrics.setConfigHash(fnv1aHash(result.text))
        const message = `NGINX reload triggered due to a change in configuration: ${reasons}`
        events.record({ object: pod, type: 'Normal', reason: 'RELOAD', message })
        break
      }
      case 'adopted':
        metrics.setConfigHash(fnv1aHash(result.text))
        log.info('took over the running nginx without a reload')
        break
      case 'rejected':
        failures.reportRejection(result.message)
        break
      case 'quarantined':
        reportQuarantine(context, pipeline, result.entry)
        break
      case 'access-pending':
        reportPendingAccess(context, pipeline, result)
        break
      // nginx rejects what an extension, a file that the operator supplies, adds to nginx.conf.
      case 'extension-rejected':
        log.error('the extension is ignored until it changes or nginx accepts it', {
          file: result.file,
          message: result.message,
        })
        failures.recordFailedReload(`${result.file}: ${result.message}`)
        break
      case 'unread-secrets':
        if (previousKind !== 'unread-secrets')
          log.info('waiting for referenced Secrets before starting nginx', { unread: result.count })
        break
      // Sending data such as endpoints to the running nginx failed. It is reported like a failed reload.
      case 'push-failed':
        failures.recordFailedReload(messageOf(result.error))
        break
      case 'failed':
        failures.reportFailedSync(result, previousKind)
        break
    }
    previousKind = result.kind
  }
  const refreshMetrics = (): void => {
    if (!hasAccepted) return
    const model = pipeline.model()
    clusterMetrics.update(model)
    warnAboutExpiry(listServedCertificates(model), wallClockMs())
  }
  return { report, refreshMetrics, reportDeferredProblems: problemReporter.reportDeferredProblems }
}

/** Reports failures. When a retry repeats a message, it is logged only at debug level. */
interface FailureReporter {
  /** Counts a failed reload, and writes an Event on the controller's Pod. */
  recordFailedReload(reason: string): void
  /** Reports that `nginx -t` failed. */
  reportRejection(message: string): void
  /** Reports that a sync failed. `previousKind` is the kind of the result that came before. */
  reportFailedSync(result: Extract<SyncReport, { kind: 'failed' }>, previousKind: SyncReport['kind'] | undefined): void
  /** Called after a successful reload. */
  forgetLastFailure(): void
}

function createFailureReporter(context: ReporterContext): FailureReporter {
  const { log, events, controllerMetrics } = context
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: context.pod }
  let lastRejection: string | undefined
  let lastFailure: string | undefined
  const recordFailedReload = (reason: string): void => {
    controllerMetrics.recordReload(false, [])
    events.record({ object: pod, type: 'Warning', reason: 'RELOAD', message: `Error reloading NGINX: ${reason}` })
  }
  return {
    recordFailedReload,
    reportRejection: (message) => {
      // The same message counts as a repeat only if a sync has failed since the last reload.
      const level = lastFailure !== undefined && message === lastRejection ? 'debug' : 'error'
      lastRejection = message
      log[level]('nginx rejected the configuration, searching for the cause', { message })
      recordFailedReload(message)
    },
    reportFailedSync: ({ error, failures }, previousKind) => {
      const level = failures > 1 && messageOf(error) === lastFailure ? 'debug' : 'error'
      lastFailure = messageOf(error)
      log[level]('sync failed, retrying; nginx keeps its current configuration', { error: lastFailure, failures })
      // When nginx rejects a configuration and no object can be identified as the cause, the same attempt reports
      // `rejected` and then `failed`. Count it only once.
      if (previousKind !== 'rejected') recordFailedReload(lastFailure)
    },
    forgetLastFailure: () => {
      lastFailure = undefined
    },
  }
}

function reportQuarantine({ log, events, flags }: ReporterContext, pipeline: Pipeline, entry: QuarantineEntry): void {
  const { key, reason: message } = entry
  const recordEvent = (object: KubeObject, why: string, what = 'nginx rejected the resulting configuration'): void =>
    events.record({ object, type: 'Warning', reason: 'Quarantined', message: `${what}: ${why}` })
  if (entry.kind === 'ingress' && entry.rejectedVersions[0]?.thrown !== undefined) {
    const { outcome } = entry
    log.error(`Ingress is quarantined until the extension accepts it, ${outcome}`, { ingress: key, message })
    recordEvent(entry.ingress, `${message}; ${outcome}`, 'the Ingress is rejected')
  } else if (entry.kind === 'ingress') {
    const { outcome } = entry
    log.error(`Ingress is quarantined until nginx accepts it, ${outcome}`, { ingress: key, message })
    recordEvent(entry.ingress, `${message}; ${outcome}`)
  } else if (entry.kind === 'setting') {
    const [namespace = '', name = ''] = flags.configmap.split('/')
    log.error('nginx rejected a ConfigMap value, it is not applied until nginx accepts it', { key, message })
    recordEvent(findInvolvedObject({ kind: 'ConfigMap', namespace, name }, pipeline), `setting ${key}: ${message}`)
  }
}

/** Warns that an object's new or changed access rule is not active, because nginx fails to reload. */
function reportPendingAccess(
  { log, events }: ReporterContext,
  pipeline: Pipeline,
  { object, isDenied }: Extract<SyncReport, { kind: 'access-pending' }>,
): void {
  const message = isDenied
    ? 'a new access rule needs an nginx reload, which is failing; the affected paths answer 503 until it succeeds'
    : 'a changed access rule needs an nginx reload, which is failing; the previous rules apply until it succeeds'
  log.warn(`${printRef(object)}: ${message}`)
  events.record({
    object: findInvolvedObject(object, pipeline),
    type: 'Warning',
    reason: 'AccessRulesPending',
    message,
  })
}

// Computes the 32-bit FNV-1a hash, for the `config_hash` metric.
function fnv1aHash(text: string): number {
  let hash = 0x811c9dc5
  for (let at = 0; at < text.length; at++) hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193)
  return hash >>> 0
}
