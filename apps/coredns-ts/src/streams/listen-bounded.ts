// The listening TCP socket under the TCP, TLS and HTTPS listeners. It limits the number of connections, in total and
// per client address, so that one client cannot lock out the others. The protocol and idle timeouts are handled by
// listen-tcp.ts and listen-https.ts.

import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import type { PeerAddress } from '@kubewire/dns-core'
import { normalizeAddress } from '@kubewire/dns-core/internal'
import type { ConnectionLimits } from '../query/endpoint.ts'
import { hasReusePort } from '../sockets/reuse-port.ts'
import { type ListenTcp, listenBacklog, type StreamListener, type StreamSocket } from '../sockets/stream-socket.ts'

/** The limit that a rejected connection exceeded: the listener's total, or the one per client address. */
export type ExceededLimit = 'listener' | 'client'

/** Callbacks of an open listener. */
export interface BoundedServerEvents {
  /** Called when a new connection is closed because it exceeds a limit. */
  onRefused?(reason: ExceededLimit): void
  /** Called when accepting fails, such as for lack of memory or file descriptors. The listener stays open. */
  onError?(error: Error): void
}

/** A listening socket with connection limits. */
export interface BoundedServer {
  readonly port: number
  /** Returns the open connections. */
  connections(): readonly StreamSocket[]
  /** Changes the limits for new connections. Open connections are not affected. */
  setLimits(limits: ConnectionLimits): void
  /** Stops listening and destroys every open connection. */
  close(): Promise<void>
}

/** The address and port to listen on. An empty address means all addresses of both IP families. */
export interface ListenAddress extends PeerAddress {
  /** An implementation to use instead of `node:net`. */
  readonly listenTcp?: ListenTcp | undefined
}

/**
 * Derives the per-client limit from the total. One client may use half of the connections, rounded up, but at least 4.
 * If the total is less than 4, one client may use them all.
 */
export function connectionLimitsOf(maxConnections: number): ConnectionLimits {
  return { maxConnections, maxPerClient: Math.max(Math.min(maxConnections, 4), Math.ceil(maxConnections / 2)) }
}

/**
 * Opens the socket, and calls `serve` for each connection that is within the limits. Rejects with Node's error if the
 * address cannot be bound. Tests pass `createNetServer` to replace `createServer` of `node:net`.
 */
export async function listenBounded(
  listenAddress: ListenAddress,
  limits: ConnectionLimits,
  serve: (socket: StreamSocket, clientAddress: string) => void,
  events: BoundedServerEvents = {},
  createNetServer: typeof createServer = createServer,
): Promise<BoundedServer> {
  // The open connections. A closed one leaves an empty slot, whose index is kept in `freeSlots` for reuse. A Set would
  // use more memory: V8 replaces its hash table as entries come and go, and the old tables keep closed connections
  // alive until the next full garbage collection.
  const slots: (StreamSocket | undefined)[] = []
  const freeSlots: number[] = []
  const connections = (): StreamSocket[] => slots.filter((socket) => socket !== undefined)
  let { maxConnections, maxPerClient } = limits
  const connectionsByClient = new Map<string, number>()
  const onConnection = (socket: StreamSocket): void => {
    // The address is missing if the client closed the connection before it was accepted.
    if (socket.remoteAddress === undefined) return void socket.destroy()
    const client = normalizeAddress(socket.remoteAddress)
    const clientConnections = connectionsByClient.get(client) ?? 0
    const isFull = slots.length - freeSlots.length >= maxConnections
    if (isFull || clientConnections >= maxPerClient) {
      events.onRefused?.(isFull ? 'listener' : 'client')
      return void socket.destroy()
    }
    connectionsByClient.set(client, clientConnections + 1)
    const slot = freeSlots.pop() ?? slots.length
    slots[slot] = socket
    socket.on('close', () => {
      slots[slot] = undefined
      freeSlots.push(slot)
      const remainingConnections = (connectionsByClient.get(client) ?? 1) - 1
      if (remainingConnections === 0) connectionsByClient.delete(client)
      else connectionsByClient.set(client, remainingConnections)
    })
    socket.on('error', () => socket.destroy())
    serve(socket, client)
  }
  const listen = (address: string): Promise<StreamListener> =>
    (listenAddress.listenTcp ?? listenWithNode(createNetServer))(
      { address, port: listenAddress.port },
      { onConnection, onError: (error) => events.onError?.(error) },
    )
  // For the wildcard, fall back to IPv4 if the machine has no IPv6.
  const listener = await listen(listenAddress.address || '::').catch((error: { readonly code?: string }) => {
    const lacksIpv6 = error.code === 'EAFNOSUPPORT' || error.code === 'EADDRNOTAVAIL'
    if (listenAddress.address === '' && lacksIpv6) return listen('0.0.0.0')
    throw error
  })
  return {
    port: listener.port,
    connections,
    setLimits(next) {
      maxPerClient = next.maxPerClient
      maxConnections = next.maxConnections
    },
    async close() {
      listener.close()
      for (const socket of connections()) socket.destroy()
    },
  }
}

function listenWithNode(createNetServer: typeof createServer): ListenTcp {
  return async ({ address, port }, { onConnection, onError }) => {
    const server = createNetServer({ noDelay: true }, onConnection)
    const options = { host: address, port, backlog: listenBacklog, reusePort: hasReusePort }
    await once(server.listen(options), 'listening')
    server.on('error', onError)
    return { port: (server.address() as AddressInfo).port, close: () => void server.close() }
  }
}
