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
    // With `-workers`, `group` connects the worker processes. `/metrics` and `/ready` gather the state of all workers,
    // whichever of them receives the request.
    metricsText: group === undefined ? services.metricsText : async () => sumExpositions(await group.gather('metrics')),
    // A worker's `waiting` report lists its plugins that are not ready.
    ...(group === undefined ? {} : { notReadyInWorkers: async () => (await group.gather('waiting')).flat() }),
  }
  // With `-workers`, only the first worker checks that a UDP port is unused, because the others share its ports.
  const socketOptions = { backend: services.udpBackend(), checksPortIsUnused: group === undefined || group.isFirst }
  // `inFlight` tracks the unfinished queries, which shutdown waits for, and the zone transfers among them.
  // Zone transfers in progress have their own memory budget, which is as large as that of the caches (`cacheBytes`). A
  // transfer that does not fit is rejected. `kubewire_dns_shed_total` has no label value for transfers, so it counts
  // the rejection under `query`.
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
      await checkAddresses(next.server)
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
