// Determines which sockets must be opened to serve a Corefile. A "listener" is what the Corefile declares: a scheme
// such as `dns` or `tls`, a port, and any `bind` addresses. An "endpoint" is what gets opened: UDP or TCP on one
// address and port. For example, `.:53` is one listener with two endpoints, UDP and TCP on the wildcard address.
//
// Node cannot listen on both a specific address and the wildcard of the same port. If a Corefile has both, the wildcard
// endpoint serves both, and selects the listener by the address that the client contacted.

import type { StreamSocket } from '../sockets/stream-socket.ts'
import type { QueryHandler } from './answer-bytes.ts'

/** Limits on concurrent connections. */
export interface ConnectionLimits {
  readonly maxConnections: number
  /** The limit for one client IP address. */
  readonly maxPerClient: number
}

/** One listener of the Corefile, with its query handler, connection limits and connection handler. */
export interface ListenerHandler {
  readonly queryHandler: QueryHandler
  readonly connectionLimits: ConnectionLimits
  /**
   * A fingerprint of the scheme and the TLS client authentication settings. If a reload changes it, open connections
   * are closed.
   */
  readonly clientAuthFingerprint: string
  accept(socket: StreamSocket): void
}

/** A protocol, address and port to listen on, with the listeners that it serves. */
export interface ListenEndpoint {
  readonly network: 'udp' | 'tcp'
  /** The IP address, or an empty string for the wildcard. */
  readonly address: string
  readonly port: number
  /** The listeners' handlers by their `bind` address. The empty string is the key of the wildcard. */
  readonly handlersByAddress: Map<string, ListenerHandler>
  /**
   * Returns the handler that is bound to a local address, or else the endpoint's first one, which is the wildcard's if
   * there is one.
   */
  handlerAt(localAddress: string): ListenerHandler
}

/** The open sockets of an endpoint. */
export interface OpenEndpoint {
  /** Switches the open sockets to a reloaded configuration. */
  update(endpoint: ListenEndpoint): void
  close(): Promise<void>
}

/** Returns a key that is stable across reloads, such as `udp 53 10.0.0.1`. The wildcard's `address` is empty. */
export function endpointKey(network: ListenEndpoint['network'], port: number, address: string): string {
  return `${network} ${port} ${address}`
}

/** Groups listeners into endpoints, by `endpointKey`. Throws if two listeners need the same socket. */
export function buildListenEndpoints(allHandlers: readonly ListenerHandler[]): Map<string, ListenEndpoint> {
  const endpoints = new Map<string, ListenEndpoint>()
  // A listener without `bind` addresses uses the wildcard. It sorts first, so that others can join its endpoint.
  const wildcardsFirst = allHandlers.toSorted(
    (a, b) => a.queryHandler.listener.bind.length - b.queryHandler.listener.bind.length,
  )
  for (const handler of wildcardsFirst) {
    const { scheme, port, bind } = handler.queryHandler.listener
    const addresses = bind.length === 0 ? [''] : bind
    const networks: ListenEndpoint['network'][] = scheme === 'dns' ? ['udp', 'tcp'] : ['tcp']
    for (const network of networks) {
      for (const address of addresses) {
        const key = endpointKey(network, port, address)
        const wildcardKey = endpointKey(network, port, '')
        const existing = endpoints.get(wildcardKey) ?? endpoints.get(key)
        if (existing?.handlersByAddress.has(address))
          throw new Error(`listen ${network} ${address}:${port}: bind: address already in use`)
        if (existing === undefined) endpoints.set(key, createEndpoint(network, address, port, handler))
        else existing.handlersByAddress.set(address, handler)
      }
    }
  }
  return endpoints
}

function createEndpoint(
  network: ListenEndpoint['network'],
  address: string,
  port: number,
  firstHandler: ListenerHandler,
): ListenEndpoint {
  const handlersByAddress = new Map([[address, firstHandler]])
  const handlerAt = (localAddress: string): ListenerHandler =>
    handlersByAddress.size === 1 ? firstHandler : (handlersByAddress.get(localAddress) ?? firstHandler)
  return { network, address, port, handlersByAddress, handlerAt }
}
