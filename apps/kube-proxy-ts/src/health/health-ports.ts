// Serves the `healthCheckNodePort` of LoadBalancer Services with `externalTrafficPolicy: Local`, with one HTTP server
// per Service and node address. The servers are updated after every successful sync of the proxy rules.

import { type Endpoints, type Log, serveEndpoints } from '@kubewire/daemon-kit'
import type { HealthCheck } from '@kubewire/iptables-gen'
import { healthCheckAnswer } from '@kubewire/iptables-gen/internal'

export interface HealthPortsOptions {
  /**
   * The addresses to listen on: the family's wildcard, or the NodePort addresses. Read again by every `setServices`.
   */
  readonly addresses: readonly string[]
  readonly isProxyHealthy: () => boolean
  readonly log: Log
  /**
   * Called when listening fails, unless the error is the same as last time. The other addresses are still served, and
   * the next `setServices` tries again.
   */
  readonly onListenFailure: (service: { readonly namespace: string; readonly name: string }, message: string) => void
}

/** The health check servers of one IP family. */
export interface HealthPorts {
  /**
   * Opens and closes servers to match `services`. If a Service's port has changed, its servers are reopened, and its
   * endpoint count restarts at 0.
   */
  setServices(
    services: ReadonlyMap<string, { readonly namespace: string; readonly name: string; readonly port: number }>,
  ): Promise<void>
  /**
   * Sets the number of local endpoints of each Service, keyed by `namespace/name`. A Service that is not in the map
   * gets 0.
   */
  setLocalEndpointCounts(counts: ReadonlyMap<string, number>): void
  /** The ports that are open on at least one address, in ascending order. */
  readonly ports: readonly number[]
  /** Whether the last `setServices` opened every port on every address. */
  readonly areAllPortsOpen: boolean
  close(): Promise<void>
}

interface OpenPort {
  readonly port: number
  /** The HTTP servers by listening address. */
  readonly servers: Map<string, Endpoints>
  localEndpoints: number
  /**
   * The errors of the last attempt to listen, or empty if it succeeded. A retry does not report the same ones again.
   */
  lastFailure?: string
}

/** Creates the set of servers, which is empty until the first `setServices`. */
export function createHealthPorts(options: HealthPortsOptions): HealthPorts {
  // Keyed by the Service's `namespace/name`.
  const openPorts = new Map<string, OpenPort>()
  let isComplete = true
  const closePort = async (key: string): Promise<void> => {
    const entry = openPorts.get(key)
    openPorts.delete(key)
    await Promise.all([...(entry?.servers.values() ?? [])].map((server) => server.close()))
  }
  return {
    async setServices(services) {
      for (const [key, entry] of [...openPorts]) if (services.get(key)?.port !== entry.port) await closePort(key)
      const { addresses } = options
      isComplete = true
      for (const [key, service] of services) {
        const entry: OpenPort = openPorts.get(key) ?? { port: service.port, servers: new Map(), localEndpoints: 0 }
        openPorts.set(key, entry)
        const errors = await syncListeners(service, entry, addresses, options)
        const failure = errors.join('; ')
        const isRepeated = failure === entry.lastFailure
        entry.lastFailure = failure
        if (failure === '') continue
        isComplete = false
        if (!isRepeated) options.onListenFailure(service, failure)
      }
    },
    setLocalEndpointCounts(counts) {
      for (const [key, entry] of openPorts) entry.localEndpoints = counts.get(key) ?? 0
    },
    get ports() {
      const listening = [...openPorts.values()].filter(({ servers }) => servers.size > 0)
      return listening.map(({ port }) => port).sort((a, b) => a - b)
    },
    get areAllPortsOpen() {
      return isComplete
    },
    async close() {
      await Promise.all([...openPorts.keys()].map(closePort))
    },
  }
}

/** Opens and closes the servers of one Service to match `addresses`. Resolves to the listen errors. */
async function syncListeners(
  service: { readonly namespace: string; readonly name: string },
  entry: OpenPort,
  addresses: readonly string[],
  { isProxyHealthy, log }: HealthPortsOptions,
): Promise<readonly string[]> {
  const { port, servers } = entry
  const respond = () => {
    const { status, headers, body } = healthCheckAnswer(service, entry.localEndpoints, isProxyHealthy())
    const { 'Content-Type': contentType = '', ...rest } = headers
    return { status, contentType, headers: rest, body }
  }
  for (const [address, server] of servers) {
    if (addresses.includes(address)) continue
    servers.delete(address)
    await server.close()
  }
  const errors: string[] = []
  for (const address of addresses.filter((candidate) => !servers.has(candidate))) {
    // Every path gets the same response.
    await serveEndpoints({
      address,
      port,
      // Despite its name, this restricts either wildcard, `0.0.0.0` or `::`, to its own IP family.
      isIpv6Only: true,
      routes: { '/': respond },
      maxBodyBytes: 64 * 1024,
      log,
    }).then(
      (server) => servers.set(address, server),
      (error: unknown) => errors.push(error instanceof Error ? error.message : String(error)),
    )
  }
  return errors
}

/** Extracts the number of local endpoints from each health check, for `setLocalEndpointCounts`. */
export function localEndpointCountsOf(checks: ReadonlyMap<string, HealthCheck>): ReadonlyMap<string, number> {
  return new Map([...checks].map(([key, check]) => [key, check.localEndpoints]))
}
