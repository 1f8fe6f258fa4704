// Owns the DNS and HTTP listening sockets of the process, and tracks which loaded configuration (`Instance`) is served
// on them. `serve` uses it to start, to switch configurations on reload, and to shut down.

import type { HealthConfig } from '@kubewire/dns-core'
import type { HttpState } from '../health/http-routes.ts'
import { createHttpServers } from '../health/http-servers.ts'
import { createRequestCounter } from '../metrics/count-requests.ts'
import { sumExpositions } from '../metrics/sum-expositions.ts'
import { InFlight } from '../query/in-flight.ts'
import type { DnsServeOptions } from '../serve-options.ts'
import { onUnusedPorts } from './free-port.ts'
import { configsOf, type Instance } from './instance.ts'
import { checkAddresses, createOpenListeners } from './open-listeners.ts'
import type { ProcessServices } from './process-services.ts'
import { recordInstance } from './record-instance.ts'

/** How long shutdown waits for queries in flight (CoreDNS core/dnsserver, graceTimeout). */
const drainMs = 5000

/** The listening sockets, and the configuration that they currently serve. */
export interface Frontend {
  running(): Instance
  /**
   * Opens the HTTP ports, waits for the initial lists from the API server, and then opens the DNS ports. On failure,
   * closes everything and rejects.
   */
  open(): Promise<void>
  /** Switches all ports to another configuration. If it rejects, the previous configuration is still served. */
  switchTo(next: Instance): Promise<void>
  /** Keeps serving for the longest `lameduck` duration, waits for the queries in flight, and then closes everything. */
  shutDown(): Promise<void>
}

/** Creates the frontend for the initial configuration. No port is opened until `open` is called. */
export function createFrontend(
  first: Instance,
  services: ProcessServices,
  { group, isExclusive }: DnsServeOptions,
): Frontend {
  const { log, metrics } = services
  let running = first
  const state: HttpState = {
    server: first.server,
    isListening: false,
    isShuttingDown: false,
    // `group` is defined if the `-workers` flag runs the server as several processes. `/metrics` and `/ready` then
    // gather the state of all workers, whichever of them receives the request.
    metricsText: group === undefined ? services.metricsText : async () => sumExpositions(await group.gather('metrics')),
    // A worker's `waiting` report lists its plugins that are not ready.
    ...(group === undefined ? {} : { notReadyInWorkers: async () => (await group.gather('waiting')).flat() }),
  }
  // With `-workers`, only the first worker checks that a UDP port is unused, because the others share its ports.
  const socketOptions = { backend: services.udpBackend(), checksPortIsUnused: group === undefined || group.isFirst }
  // `inFlight` counts the unfinished queries, so that shutdown can wait for them. It also limits the memory of
  // concurrent zone transfers, to the same size as the caches (`cacheBytes`). The callback counts a transfer that is
  // rejected for lack of memory. Its label is `query`, because the metric has no label value for transfers.
  const inFlight = new InFlight(services.limits.cacheBytes, () => metrics.add('kubewire_dns_shed_total', ['query']))
  const listeners = createOpenListeners({
    ...services,
    socketOptions,
    inFlight,
    count: createRequestCounter(metrics),
  })
  const http = createHttpServers(state, log, metrics)

  // Switches the DNS sockets to `next`, and makes it the running configuration.
  const activate = async (next: Instance): Promise<void> => {
    await listeners.switchTo(next.server)
    if (!next.hasSynced()) log.warn('plugin/kubernetes: starting server with unsynced Kubernetes API')
    running = next
    state.server = next.server
    state.isListening = true
    next.onListening()
    // Replace the metrics that describe the running configuration.
    recordInstance(metrics, next)
  }
  return {
    running: () => running,
    async open() {
      try {
        await http.switchTo(first.server)
        await first.waitForClusters()
        // With `isExclusive`, fail if a DNS port is in use. By default, ports are shared through SO_REUSEPORT.
        await (isExclusive ? onUnusedPorts(first.server, () => activate(first)) : activate(first))
      } catch (error) {
        await http.close()
        await first.close()
        throw error
      }
    },
    async switchTo(next) {
      // Reject a `bind` address that this machine does not have, before any socket changes.
      await checkAddresses(next.server)
      // `http.switchTo` opens the new HTTP sockets and then runs the callback. If that fails, it restores the old ones.
      await http.switchTo(next.server, () => activate(next))
    },
    async shutDown() {
      state.isShuttingDown = true
      const lameduckMs = Math.max(0, ...configsOf<HealthConfig>(running, 'health').map((config) => config.lameduckMs))
      if (lameduckMs > 0) {
        log.info(`plugin/health: Going into lameduck mode for ${lameduckMs / 1000}s`)
        await new Promise((resolve) => setTimeout(resolve, lameduckMs))
      }
      await inFlight.drain(drainMs)
      await listeners.close()
      await http.close()
      await running.close()
    },
  }
}
