// Owns the DNS and HTTP listening sockets of the process, and tracks which loaded configuration (`CorefileInstance`) is
// served on them.

import type { HealthConfig } from '@kubewire/dns-core/internal'
import type { HttpState } from '../health/http-routes.ts'
import { createHttpServers } from '../health/http-servers.ts'
import { createRequestCounter } from '../metrics/count-requests.ts'
import { mergeMetricsTexts } from '../metrics/sum-expositions.ts'
import { InFlightQueries } from '../query/in-flight.ts'
import type { DnsServeOptions } from '../serve-options.ts'
import { listenIfPortsUnused } from './free-port.ts'
import { type CorefileInstance, pluginConfigsOf } from './instance.ts'
import { checkBindAddresses, createDnsSockets } from './open-listeners.ts'
import type { ProcessServices } from './process-services.ts'
import { setInstanceMetrics } from './record-instance.ts'

/** How long shutdown waits for queries in flight (CoreDNS core/dnsserver, graceTimeout). */
const drainTimeoutMs = 5000

/** The listening sockets, and the configuration that they currently serve. */
export interface Frontend {
  runningInstance(): CorefileInstance
  /**
   * Opens the HTTP ports, waits for the initial lists from the API server, and then opens the DNS ports. On failure,
   * closes everything and rejects.
   */
  open(): Promise<void>
  /** Switches all ports to another configuration. If it rejects, the previous configuration is still served. */
  switchTo(next: CorefileInstance): Promise<void>
  /** Keeps serving for the longest `lameduck` duration, waits for the queries in flight, and then closes everything. */
  shutDown(): Promise<void>
}

/** Creates the frontend for the initial configuration. No port is opened until `open` is called. */
export function createFrontend(
  initialInstance: CorefileInstance,
  services: ProcessServices,
  { workerGroup, requiresUnusedPorts }: DnsServeOptions,
): Frontend {
  const { log, metrics } = services
  // No closure may refer to `initialInstance`, or a reload could not free it.
  let running = initialInstance
  const httpState: HttpState = {
    server: initialInstance.server,
    isListening: false,
    isShuttingDown: false,
    // `workerGroup` is defined if the `-workers` flag runs the server as several processes. `/metrics` and `/ready`
    // then gather the state of all workers, whichever of them receives the request.
    metricsText:
      workerGroup === undefined
        ? services.metricsText
        : async () => mergeMetricsTexts(await workerGroup.gatherReports('metrics')),
    // A worker's `waiting` report lists its plugins that are not ready.
    ...(workerGroup === undefined
      ? {}
      : { notReadyInWorkers: async () => (await workerGroup.gatherReports('waiting')).flat() }),
  }
  // With `-workers`, only the first worker checks that a UDP port is unused, because the others share its ports.
  const socketOptions = {
    backend: services.udpBackend(),
    checksPortIsUnused: workerGroup === undefined || workerGroup.isFirstWorker,
  }
  // `inFlight` counts the unfinished queries, so that shutdown can wait for them. It also limits the memory of
  // concurrent zone transfers, to the same size as the caches (`cacheBytes`). The callback counts a transfer that is
  // rejected for lack of memory. Its label is `query`, because the metric has no label value for transfers.
  const inFlight = new InFlightQueries(services.memoryLimits.cacheBytes, () =>
    metrics.add('kubewire_dns_shed_total', ['query']),
  )
  const dnsSockets = createDnsSockets({
    ...services,
    socketOptions,
    inFlight,
    requestCounter: createRequestCounter(metrics),
  })
  const httpServers = createHttpServers(httpState, log, metrics, services.httpBudget)

  // Switches the DNS sockets to `next`, and makes it the running configuration.
  const activate = async (next: CorefileInstance): Promise<void> => {
    await dnsSockets.switchTo(next.server)
    if (!next.hasSynced()) log.warn('plugin/kubernetes: starting server with unsynced Kubernetes API')
    running = next
    httpState.server = next.server
    httpState.isListening = true
    next.markListening()
    // Replace the metrics that describe the running configuration.
    setInstanceMetrics(metrics, next)
  }
  return {
    runningInstance: () => running,
    async open() {
      const first = running
      try {
        await httpServers.switchTo(first.server)
        await first.waitForSync()
        // With `requiresUnusedPorts`, fail if a DNS port is in use. By default, ports are shared through SO_REUSEPORT.
        await (requiresUnusedPorts ? listenIfPortsUnused(first.server, () => activate(first)) : activate(first))
      } catch (error) {
        await httpServers.close()
        await first.close()
        throw error
      }
    },
    async switchTo(next) {
      // Reject a `bind` address that this machine does not have, before any socket changes.
      await checkBindAddresses(next.server)
      // `httpServers.switchTo` opens the new HTTP sockets and then runs the callback. If that fails, it restores the
      // old ones.
      await httpServers.switchTo(next.server, () => activate(next))
    },
    async shutDown() {
      httpState.isShuttingDown = true
      const lameduckMs = Math.max(
        0,
        ...pluginConfigsOf<HealthConfig>(running, 'health').map((config) => config.lameduckMs),
      )
      if (lameduckMs > 0) {
        log.info(`plugin/health: Going into lameduck mode for ${lameduckMs / 1000}s`)
        await new Promise((resolve) => setTimeout(resolve, lameduckMs))
      }
      await inFlight.drain(drainTimeoutMs)
      await dnsSockets.close()
      await httpServers.close()
      await running.close()
    },
  }
}
