// Creates what all parts of the Ingress controller daemon share: the API server connection, the Prometheus metrics, the
// writer of Kubernetes Events and the shutdown handler.

import { connectCluster, createShutdown, type Log, type Shutdown } from '@kubewire/daemon-kit'
import {
  addHttpShedMetric,
  apiClientOptions,
  createApiSilenceMetric,
  createStreamingMetrics,
  type StreamingMetrics,
} from '@kubewire/daemon-kit/internal'
import type { Cluster } from '@kubewire/informer'
import type { IngressFlags } from '@kubewire/nginx-gen/internal'
import { type ControllerLabels, type ControllerMetrics, createControllerMetrics } from './metrics/metrics.ts'
import { createEventWriter, type EventWriter } from './report/events.ts'
import { version } from './version.ts'

/** The flags and shared services of the daemon. */
export interface DaemonContext {
  readonly flags: IngressFlags
  readonly log: Log
  readonly shutdown: Shutdown
  readonly cluster: Cluster
  /** The controller's own Pod. */
  readonly pod: { readonly name: string; readonly namespace: string }
  /** The Prometheus registry, in which any part of the daemon can create metrics. */
  readonly metrics: StreamingMetrics
  /** The labels that identify this controller in metrics. */
  readonly labels: ControllerLabels
  /** Updates the controller's own metrics, such as those of nginx reloads. */
  readonly controllerMetrics: ControllerMetrics
  readonly events: EventWriter
}

/** Connects to the API server and creates the shared services. */
export async function createDaemonContext(
  flags: IngressFlags,
  pod: DaemonContext['pod'],
  log: Log,
): Promise<DaemonContext> {
  // The limit applies to each shutdown step. It is long because nginx waits for its open connections.
  const shutdown = createShutdown({ log, limitMs: 300_000 })
  const metrics = createStreamingMetrics()
  addHttpShedMetric(metrics)
  // `trackContact` wraps the cluster so that its watches update the gauge `kubewire_apiserver_silence_seconds`.
  const trackContact = createApiSilenceMetric(metrics)
  const cluster = trackContact(
    await connectCluster({ ...clusterOptions(flags), ...apiClientOptions('ingress-ts', version, log) }),
  )
  shutdown.defer('connection to the cluster', () => cluster.close())
  const labels = {
    controller_namespace: pod.namespace,
    controller_class: flags['controller-class'],
    controller_pod: pod.name,
  }
  return {
    flags,
    log,
    shutdown,
    cluster,
    pod,
    metrics,
    labels,
    controllerMetrics: createControllerMetrics(metrics, labels, version, flags['controller-class']),
    events: createEventWriter(cluster, pod.name, log),
  }
}

// Converts the connection flags into client options. A flag that is not set has the value '', and is omitted.
function clusterOptions(flags: IngressFlags): Parameters<typeof connectCluster>[0] {
  const server = flags['apiserver-host']
  return {
    ...(flags.kubeconfig === '' ? {} : { kubeconfig: flags.kubeconfig }),
    ...(server === '' ? {} : { server }),
    ...(flags['certificate-authority'] === '' ? {} : { tlsFiles: { ca: flags['certificate-authority'] } }),
  }
}
