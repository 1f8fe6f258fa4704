// Runs the HTTP servers of the `health`, `ready` and `prometheus` plugins for `createFrontend`. A "site" is one
// listening socket with the plugins that are served on it. A socket whose address is unchanged stays open across
// reloads.

import { type EndpointHandler, type Log, serveEndpoints } from '@kubewire/daemon-kit'
import type { DnsServer, MetricsPort } from '@kubewire/dns-core'
import { readWebConfig } from '../metrics/web-config.ts'
import { type HttpRoute, type HttpState, httpRoutes } from './http-routes.ts'
import { canonicalAddress, type HttpSite, httpSitesOf, rethrowWithPlugins } from './http-sites.ts'
import { probeHealth } from './probe-health.ts'

export interface HttpServers {
  /**
   * Opens the sockets that the plugins of `server` need, runs `finishReload` (the remainder of the reload), and then closes the
   * sockets that are no longer needed. If an address cannot be bound or `finishReload` rejects, restores the previous sockets
   * and rejects.
   */
  switchTo(server: DnsServer, finishReload?: () => Promise<void>): Promise<void>
  close(): Promise<void>
}

interface OpenSite {
  site: HttpSite
  /**
   * Switches to the routes of a reloaded configuration, and rereads the web configuration file of `prometheus { tls
   * FILE }`.
   */
  update(site: HttpSite): void
  close(): Promise<void>
}

// How often the web configuration file is reread. CoreDNS reads it for every connection.
const webConfigPollMs = 1000

/** Creates the set of servers, which is empty until the first `switchTo`. */
export function createHttpServers(state: HttpState, log: Log, metrics: MetricsPort): HttpServers {
  const routes = httpRoutes(state)
  const open = new Map<string, OpenSite>()
  let stopProbing: (() => void) | undefined
  const closeWhere = async (shouldClose: (site: HttpSite, key: string) => boolean): Promise<void> => {
    for (const [key, openSocket] of open) {
      if (!shouldClose(openSocket.site, key)) continue
      open.delete(key)
      await openSocket.close()
    }
  }
  const openMissing = async (sites: ReadonlyMap<string, HttpSite>): Promise<void> => {
    // Open the sockets that conflict with no open one first, so that a failure is found before anything is closed.
    const displaces = (site: HttpSite): number =>
      Number([...open.values()].some((openSocket) => conflictsWith(openSocket.site, site)))
    for (const [key, site] of [...sites].sort(([, a], [, b]) => displaces(a) - displaces(b))) {
      await closeWhere((other) => conflictsWith(other, site))
      if (!open.has(key)) open.set(key, await openSite(site, routes, log))
    }
  }
  // Completes a switch: closes the unused sockets, updates the routes of the others, and restarts the health metrics.
  const commitSites = async (sites: ReadonlyMap<string, HttpSite>): Promise<void> => {
    await closeWhere((_site, key) => !sites.has(key))
    for (const [key, site] of sites) open.get(key)?.update(site)
    const hasHealth = [...sites.values()].some((site) => site.routes.some(({ plugin }) => plugin === 'health'))
    stopProbing?.()
    stopProbing = hasHealth ? probeHealth(metrics, log) : undefined
  }
  return {
    async switchTo(server, finishReload) {
      const wanted = await httpSitesOf(server)
      // `readWebConfig` throws for an unusable file, so the switch fails before any socket changes.
      for (const { tlsConfig } of wanted.values()) if (tlsConfig !== undefined) readWebConfig(tlsConfig)
      const before = new Map([...open].map(([key, { site }]) => [key, site]))
      try {
        await openMissing(wanted)
        await finishReload?.()
      } catch (error) {
        await closeWhere((_site, key) => !before.has(key))
        await openMissing(before)
        throw error
      }
      await commitSites(wanted)
    },
    close: () => commitSites(new Map()),
  }
}

/** Reports whether the socket of `open` must be closed before `wanted` can listen. */
function conflictsWith(open: HttpSite, wanted: HttpSite): boolean {
  if (open.port !== wanted.port) return false
  if (open.address === wanted.address) return open.tlsConfig !== wanted.tlsConfig
  // An empty address is the wildcard, which overlaps every address on its port.
  return open.address === '' || wanted.address === ''
}

/**
 * Opens one HTTP server. A route returns 404 unless its plugin is configured for the local address that the request
 * arrived on.
 */
async function openSite(site: HttpSite, routes: readonly HttpRoute[], log: Log): Promise<OpenSite> {
  const { address, port, tlsConfig } = site
  const web = tlsConfig === undefined ? undefined : readWebConfig(tlsConfig)
  const handlerOf =
    ({ plugin, answer }: HttpRoute): EndpointHandler =>
    ({ localAddress = '', headers }) => {
      const addresses = ['', opened.site.address, canonicalAddress(localAddress)]
      const isServed = opened.site.routes.some((route) => route.plugin === plugin && addresses.includes(route.address))
      if (!isServed) return { status: 404, body: '404 page not found\n' }
      return web === undefined ? answer() : web.guard(answer, headers.authorization)
    }
  const endpoints = await serveEndpoints({
    address,
    port,
    log,
    routes: Object.fromEntries(routes.map((route) => [route.path, handlerOf(route)])),
    ...(web?.tls && { tls: web.tls }),
  }).catch(rethrowWithPlugins(site.routes.map(({ plugin }) => plugin)))
  const refresh = (): void => web?.refresh(endpoints.setTls, log)
  const timer = web && setInterval(refresh, webConfigPollMs)
  const opened: OpenSite = {
    site,
    update(next) {
      opened.site = next
      refresh()
    },
    close() {
      clearInterval(timer)
      return endpoints.close()
    },
  }
  return opened
}
