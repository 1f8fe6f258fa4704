// Maps the listeners of a Corefile to the sockets that open-listeners.ts must open. A "site" is one listener with its
// handlers, and an "endpoint" is one protocol, address and port.
//
// Node cannot listen on both a specific address and the wildcard of the same port. If a Corefile has both, the wildcard
// endpoint serves both, and selects the site by the address that the client contacted.

import type { StreamSocket } from '../sockets/stream-socket.ts'
import type { QueryHandler } from './answer-bytes.ts'

/** Limits on concurrent connections. */
export interface ConnectionBounds {
  readonly maxConnections: number
  /** The limit for one client IP address. */
  readonly maxPerClient: number
}

/** One listener of the Corefile, with its query handler, connection limits and connection handler. */
export interface Site {
  readonly answering: QueryHandler
  readonly bounds: ConnectionBounds
  /**
   * A fingerprint of the scheme and the TLS client authentication settings. If a reload changes it, open connections
   * are closed.
   */
  readonly admission: string
  accept(socket: StreamSocket): void
}

/** A protocol, address and port to listen on, with the sites that it serves. */
export interface ListenEndpoint {
  readonly network: 'udp' | 'tcp'
  /** The IP address, or an empty string for the wildcard. */
  readonly address: string
  readonly port: number
  /** The sites by their `bind` address. The empty string is the key of the wildcard. */
  readonly sites: Map<string, Site>
  /**
   * Returns the site that is bound to a local address, or else the endpoint's first site, which is the wildcard's if
   * there is one.
   */
  siteAt(localAddress: string): Site
}

/** The open sockets of an endpoint. */
export interface OpenEndpoint {
  /** Switches the open sockets to a reloaded configuration. */
  update(endpoint: ListenEndpoint): void
  close(): Promise<void>
}

/**
 * Groups sites into endpoints, keyed by protocol, port and address, so that keys are stable across reloads. Throws if
 * two sites need the same socket.
 */
export function endpointsOf(allSites: readonly Site[]): Map<string, ListenEndpoint> {
  const endpoints = new Map<string, ListenEndpoint>()
  const wildcardsFirst = allSites.toSorted(
    (a, b) => a.answering.listener.bind.length - b.answering.listener.bind.length,
  )
  for (const site of wildcardsFirst) {
    const { scheme, port, bind } = site.answering.listener
    const addresses = bind.length === 0 ? [''] : bind
    for (const network of scheme === 'dns' ? (['udp', 'tcp'] as const) : (['tcp'] as const)) {
      for (const address of addresses) {
        const key = `${network} ${port} ${address}`
        // Look for the wildcard endpoint of this port first, whose key has an empty address. If it exists, it serves
        // this site too.
        const existing = endpoints.get(`${network} ${port} `) ?? endpoints.get(key)
        if (existing?.sites.has(address))
          throw new Error(`listen ${network} ${address}:${port}: bind: address already in use`)
        const sites = (existing?.sites ?? new Map<string, Site>()).set(address, site)
        const siteAt = (local: string): Site => (sites.size === 1 ? site : (sites.get(local) ?? site))
        if (existing === undefined) endpoints.set(key, { network, address, port, sites, siteAt })
      }
    }
  }
  return endpoints
}
