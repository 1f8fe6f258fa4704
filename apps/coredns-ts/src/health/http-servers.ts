// The HTTP servers of health, ready and prometheus, kept over reloads by address.

import { type EndpointHandler, type Log, serveEndpoints } from '@kubewire/daemon-kit'
import type { DnsServer, MetricsPort } from '@kubewire/dns-core'
import { readWebConfig } from '../metrics/web-config.ts'
import { type HttpRoute, type HttpState, httpRoutes } from './http-routes.ts'
import { canonicalAddress, failAs, type HttpSite, httpSitesOf } from './http-sites.ts'
import { probeHealth } from './probe-health.ts'

/** The open servers. */
export interface HttpServers {
  /**
   * Opens what a server's plugins ask for, runs `rest`, and then closes what is no longer asked for. If an address
   * cannot be bound or `rest` rejects, it rejects with everything as it was.
   */
  switchTo(server: DnsServer, rest?: () => Promise<void>): Promise<void>
  close(): Promise<void>
}

interface OpenSite {
  site: HttpSite
  /** Serves the routes of a reloaded configuration, and its web configuration. */
  update(site: HttpSite): void
  close(): Promise<void>
}

// CoreDNS reads the web configuration for every connection.
const followMs = 1000

/** No servers yet. */
export function createHttpServers(state: HttpState, log: Log, metrics: MetricsPort): HttpServers {
  const routes = httpRoutes(state)
  const open = new Map<string, OpenSite>()
  let stopProbing: (() => void) | undefined
  const closeWhere = async (isDue: (site: HttpSite, key: string) => boolean): Promise<void> => {
    for (const [key, one] of open) {
      if (!isDue(one.site, key)) continue
      open.delete(key)
      await one.close()
    }
  }
  const openMissing = async (sites: ReadonlyMap<string, HttpSite>): Promise<void> => {
    // Whatever can fail without closing a socket fails first.
    const displaces = (site: HttpSite): number => Number([...open.values()].some((one) => isInTheWay(one.site, site)))
    for (const [key, site] of [...sites].sort(([, a], [, b]) => displaces(a) - displaces(b))) {
      await closeWhere((other) => isInTheWay(other, site))
      if (!open.has(key)) open.set(key, await openSite(site, routes, log))
    }
  }
  const settleOn = async (sites: ReadonlyMap<string, HttpSite>): Promise<void> => {
    await closeWhere((_site, key) => !sites.has(key))
    for (const [key, site] of sites) open.get(key)?.update(site)
    const hasHealth = [...sites.values()].some((site) => site.routes.some(({ plugin }) => plugin === 'health'))
    stopProbing?.()
    stopProbing = hasHealth ? probeHealth(metrics, log) : undefined
  }
  return {
    async switchTo(server, rest) {
      const wanted = await httpSitesOf(server)
      for (const { tlsConfig } of wanted.values()) if (tlsConfig !== undefined) readWebConfig(tlsConfig)
      const before = new Map([...open].map(([key, { site }]) => [key, site]))
      try {
        await openMissing(wanted)
        await rest?.()
      } catch (error) {
        await closeWhere((_site, key) => !before.has(key))
        await openMissing(before)
        throw error
      }
      await settleOn(wanted)
    },
    close: () => settleOn(new Map()),
  }
}

/** Whether an open socket must be closed before another can listen. */
function isInTheWay(open: HttpSite, wanted: HttpSite): boolean {
  if (open.port !== wanted.port) return false
  if (open.address === wanted.address) return open.tlsConfig !== wanted.tlsConfig
  return open.address === '' || wanted.address === ''
}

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
  }).catch(failAs(site.routes.map(({ plugin }) => plugin)))
  const refresh = (): void => web?.refresh(endpoints.setTls, log)
  const timer = web && setInterval(refresh, followMs)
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
