// Creates the services that last for the life of the process and survive Corefile reloads: metrics, API server
// connections, timers, memory limits and the UDP backend (which uses either Node's sockets or direct libc calls).

import { createMetrics } from '@kubewire/daemon-kit'
import {
  addHttpShedMetric,
  type ClientBudget,
  createApiSilenceMetric,
  createHttpBudget,
  type TrackApiServerContact,
} from '@kubewire/daemon-kit/internal'
import { createErrorBoundary, divideMemory, type ErrorBoundary, metricDefinitions } from '@kubewire/dns-core/internal'
import { connectToApiServer } from '../cluster/connect-access.ts'
import { createClusterLeaser } from '../cluster/shared-clusters.ts'
import { watchCluster } from '../cluster/watch-cluster.ts'
import { watchObjects } from '../cluster/watch-objects.ts'
import { createMetricStore, type MetricStore } from '../metrics/metric-store.ts'
import { monotonicMs } from '../process/clock.ts'
import { workerMemoryLimitBytes } from '../process/process-memory.ts'
import type { DnsServeOptions } from '../serve-options.ts'
import { chooseUdpBackend } from '../udp/choose-udp-backend.ts'
import type { UdpBackend } from '../udp/udp-backend.ts'
import type { InstanceOptions } from './instance.ts'

/** The process-wide services that every loaded configuration is started with. */
export interface ProcessServices extends InstanceOptions {
  readonly errorBoundary: ErrorBoundary
  /** Bounds the memory of all clients of health, readiness and metrics. */
  readonly httpBudget: ClientBudget
  /** That of DNS over HTTPS is separate, so that queries that wait for an upstream cannot close a probe. */
  readonly dohBudget: ClientBudget
  /** Returns all metrics of this process in the Prometheus text format. */
  metricsText(): Promise<string>
}

/** Creates the services. No socket or connection is opened until a configuration needs it. */
export function createProcessServices(options: DnsServeOptions, isReloadFailing: () => boolean): ProcessServices {
  const { log, defaultPort, extensionPath, plugins = [], fatal } = options
  // There are two registries, which `metricsText` concatenates. `metrics` has the metrics of the DNS server and its
  // plugins. `processMetrics` has general ones, such as `process_*`.
  const metrics = createMetricStore(metricDefinitions)
  const processMetrics = createMetrics()
  addHttpShedMetric(processMetrics)
  // This metric counts what is dropped to stay within the memory limit. Initialize its series to 0, because Prometheus'
  // rate() would otherwise miss their first increase.
  for (const kind of ['query', 'connection', 'log']) metrics.add('kubewire_dns_shed_total', [kind], 0)
  log.onLinesDropped = () => metrics.add('kubewire_dns_shed_total', ['log'])

  // The error boundary catches, logs and counts exceptions, so that one failing callback does not end the process.
  const errorBoundary = createErrorBoundary({
    metrics,
    nowMs: monotonicMs,
    log: (_level, message) => log.error(message),
  })
  const runTimer = errorBoundary.guard('timer', (callback: () => void) => callback())
  const limitBytes = workerMemoryLimitBytes(options.workerCount)
  let backend: UdpBackend | undefined
  return {
    log,
    defaultPort,
    extensionPath,
    plugins,
    fatal,
    metrics,
    errorBoundary,
    // Split this process's share of the memory limit among caches, waiting queries and connections.
    memoryLimits: divideMemory(limitBytes),
    httpBudget: createHttpBudget({ limitBytes }),
    dohBudget: createHttpBudget({ limitBytes }),
    leaseClusters: createSharedClusters(options, metrics, errorBoundary, createApiSilenceMetric(processMetrics)),
    metricsText: async () => {
      metrics.set('kubewire_dns_reload_failing', [], Number(isReloadFailing()))
      return `${metrics.text()}${await processMetrics.text()}`
    },
    schedule(delayMs, callback) {
      const timer = setTimeout(runTimer, delayMs, callback)
      return () => clearTimeout(timer)
    },
    // The backend is chosen on first use, so that its set-up does not delay the initial list requests to the API server.
    udpBackend() {
      backend ??= chooseUdpBackend(options.udpBackendName)
      return backend
    },
  }
}

/**
 * Sets up the API server connections and watches, which are shared so that a Corefile reload need not list everything
 * again. Each loaded configuration calls the returned function to get a counted reference (a "lease") to them.
 *
 * @param trackContact - wraps a connection so that its watches update `kubewire_apiserver_silence_seconds`
 */
function createSharedClusters(
  { log, cluster: defaultAccess }: DnsServeOptions,
  metrics: MetricStore,
  boundary: ErrorBoundary,
  trackContact: TrackApiServerContact,
): InstanceOptions['leaseClusters'] {
  return createClusterLeaser({
    connect(access) {
      // `access` has the Corefile's connection settings. `defaultAccess` has those of a program that embeds the server,
      // and applies only if the Corefile names no API server.
      const namesServer = access.kubeconfig !== undefined || access.endpoint !== undefined
      return connectToApiServer(namesServer ? access : { ...access, ...defaultAccess }, metrics, log).then(trackContact)
    },
    watchIntoIndex: (cluster, request, index) => watchCluster(cluster, request, index, { log, metrics, boundary }),
    watchObjects: (cluster, resource) => watchObjects(cluster, resource, log),
  })
}
