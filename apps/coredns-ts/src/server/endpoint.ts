// What one listening socket serves. Node cannot listen on an address and on the wildcard of the same port, so where a
// Corefile has both, the wildcard's endpoint serves both and chooses by the address that the client contacted.

import type { StreamSocket } from '../sockets/stream-socket.ts'
import type { ConnectionBounds } from '../streams/listen-bounded.ts'
import type { Answering } from './answer-bytes.ts'

/** A listener of the Corefile, ready to serve. */
export interface Site {
  readonly answering: Answering
  readonly bounds: ConnectionBounds
  /** Changes with the scheme or with the clients that TLS admits; open connections are then closed. */
  readonly admission: string
  accept(socket: StreamSocket): void
}

/** An address and port with its sites. */
export interface Endpoint {
  readonly network: 'udp' | 'tcp'
  /** Empty for the wildcard. */
  readonly address: string
  readonly port: number
  /** By bound address. */
  readonly sites: Map<string, Site>
  siteAt(localAddress: string): Site
}

/** The open sockets of an endpoint. */
export interface OpenEndpoint {
  /** Serves a reloaded configuration on the same sockets. */
  update(endpoint: Endpoint): void
  close(): Promise<void>
}

/** The endpoints of sites, by a key that is the same after a reload. Throws when two sites need the same socket. */
export function endpointsOf(all: readonly Site[]): Map<string, Endpoint> {
  const endpoints = new Map<string, Endpoint>()
  const wildcardsFirst = all.toSorted((a, b) => a.answering.listener.bind.length - b.answering.listener.bind.length)
  for (const site of wildcardsFirst) {
    const { scheme, port, bind } = site.answering.listener
    const addresses = bind.length === 0 ? [''] : bind
    for (const network of scheme === 'dns' ? (['udp', 'tcp'] as const) : (['tcp'] as const)) {
      for (const address of addresses) {
        const key = `${network} ${port} ${address}`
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
