// Runs the HTTP servers of the `health`, `ready` and `prometheus` plugins. A socket stays open across Corefile reloads
// if its address, port and web configuration path are unchanged. The web configuration is the FILE of
// `prometheus { tls FILE }`, which sets TLS, basic authentication, headers and a rate limit for scrapes.

import type { Log } from '@kubewire/daemon-kit'
import type { ClientBudget } from '@kubewire/daemon-kit/internal'
import type { DnsServer, MetricsPort } from '@kubewire/dns-core'
import { readWebConfig } from '../metrics/web-config.ts'
import { createHttpRoutes, type HttpState } from './http-routes.ts'
import { type HttpSocketSpec, resolveHttpSocketSpecs } from './http-socket-specs.ts'
import { type OpenHttpSocket, openHttpSocket } from './open-http-socket.ts'
import { startHealthProbe } from './probe-health.ts'

export interface HttpServers {
  /**
   * Opens the sockets that the plugins of `server` need, runs `finishReload` (the remainder of the reload), and then
   * closes the sockets that are no longer needed. If an address cannot be bound or `finishReload` rejects, restores the
   * previous sockets and rejects.
   */
  switchTo(server: DnsServer, finishReload?: () => Promise<void>): Promise<void>
  close(): Promise<void>
}

/** Creates the set of servers, which is empty until the first `switchTo`. */
export function createHttpServers(state: HttpState, log: Log, metrics: MetricsPort, budget: ClientBudget): HttpServers {
  const routes = createHttpRoutes(state)
  // The open sockets, keyed by `address:port`.
  const openSockets = new Map<string, OpenHttpSocket>()
  let stopProbing: (() => void) | undefined
  const closeWhere = async (shouldClose: (spec: HttpSocketSpec, key: string) => boolean): Promise<void> => {
    for (const [key, openSocket] of openSockets) {
      if (!shouldClose(openSocket.spec, key)) continue
      openSockets.delete(key)
      await openSocket.close()
    }
  }
  // Opens the sockets of `specs` that are not open yet, and closes any open socket that conflicts with one of them.
  const openMissing = async (specs: ReadonlyMap<string, HttpSocketSpec>): Promise<void> => {
    // A new socket can conflict with an open one, as `:8080` does with `127.0.0.1:8080`, and the open one must then be
    // closed first. Open the sockets without a conflict first, so that if one fails to bind, nothing has been closed.
    const hasConflict = (spec: HttpSocketSpec): boolean =>
      [...openSockets.values()].some((openSocket) => conflictsWith(openSocket.spec, spec))
    const unobstructed = [...specs].filter(([, spec]) => !hasConflict(spec))
    const conflicting = [...specs].filter(([, spec]) => hasConflict(spec))
    for (const [key, spec] of [...unobstructed, ...conflicting]) {
      await closeWhere((other) => conflictsWith(other, spec))
      if (!openSockets.has(key)) openSockets.set(key, await openHttpSocket(spec, routes, log, budget))
    }
  }
  // Completes a switch: closes the unused sockets, updates the plugins of the others, and measures the
  // `coredns_health_*` metrics if the `health` plugin is configured.
  const commit = async (specs: ReadonlyMap<string, HttpSocketSpec>): Promise<void> => {
    await closeWhere((_spec, key) => !specs.has(key))
    for (const [key, spec] of specs) openSockets.get(key)?.update(spec)
    const hasHealth = [...specs.values()].some((spec) => spec.servedPlugins.some(({ plugin }) => plugin === 'health'))
    stopProbing?.()
    stopProbing = hasHealth ? startHealthProbe(metrics, log) : undefined
  }
  return {
    async switchTo(server, finishReload) {
      const wantedSpecs = await resolveHttpSocketSpecs(server)
      // `readWebConfig` throws for an unusable file, so the switch fails before any socket changes.
      for (const { webConfigPath } of wantedSpecs.values())
        if (webConfigPath !== undefined) readWebConfig(webConfigPath)
      const previousSpecs = new Map([...openSockets].map(([key, { spec }]) => [key, spec]))
      try {
        await openMissing(wantedSpecs)
        await finishReload?.()
      } catch (error) {
        await closeWhere((_spec, key) => !previousSpecs.has(key))
        await openMissing(previousSpecs)
        throw error
      }
      await commit(wantedSpecs)
    },
    close: () => commit(new Map()),
  }
}

/** Reports whether the socket of `existing` must be closed before `wanted` can listen. */
function conflictsWith(existing: HttpSocketSpec, wanted: HttpSocketSpec): boolean {
  if (existing.port !== wanted.port) return false
  // A socket on the same address is reused, unless its web configuration path differs.
  if (existing.address === wanted.address) return existing.webConfigPath !== wanted.webConfigPath
  // An empty address is the wildcard, which overlaps every address on its port.
  return existing.address === '' || wanted.address === ''
}
