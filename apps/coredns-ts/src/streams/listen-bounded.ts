// The TCP socket under every listener with connections (TCP, TLS, HTTPS): bounded in number, in all and for one client
// address, so that a client that only opens connections leaves room for the others. What a connection carries and how
// long it may be idle is its listener's.

import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import type { PeerAddress } from '@kubewire/dns-core'
import { hasReusePort } from '../sockets/reuse-port.ts'
import { backlog, type ListenStreams, type StreamListener, type StreamSocket } from '../sockets/stream-socket.ts'

/** How many connections there may be at a time. */
export interface ConnectionBounds {
  readonly maxConnections: number
  /** From one address. */
  readonly maxPerClient: number
}

/** Why a connection was closed at once. */
export type RefusalReason = 'listener' | 'client'

/** What happens to a listener while it is open. */
export interface ListenerEvents {
  /** A connection was closed for a bound. */
  onRefused?(reason: RefusalReason): void
  /** Connections could not be taken, for want of memory or descriptors; the listener goes on. */
  onError?(error: Error): void
}

/** A listening socket. */
export interface BoundedServer {
  readonly port: number
  /** Those that are open now. */
  connections(): readonly StreamSocket[]
  /** Applies to connections accepted from now on. */
  setBounds(bounds: ConnectionBounds): void
  /** Stops listening and ends every connection. */
  close(): Promise<void>
}

/** Where to listen; an empty address means all of both families. */
export interface ListenAddress extends PeerAddress {
  /** Takes the place of `node:net`. */
  readonly listenStreams?: ListenStreams | undefined
}

/** One address takes at most half, so that it cannot keep all others out, but a small limit is not divided. */
export function boundsOf(maxConnections: number): ConnectionBounds {
  return { maxConnections, maxPerClient: Math.max(Math.min(maxConnections, 4), Math.ceil(maxConnections / 2)) }
}

/**
 * Listens on an address, or on all of both families when it is empty, and hands over the connections within bounds.
 * Rejects with Node's error when the address cannot be bound.
 */
export async function listenBounded(
  where: ListenAddress,
  bounds: ConnectionBounds,
  serve: (socket: StreamSocket, clientAddress: string) => void,
  events: ListenerEvents = {},
  create: typeof createServer = createServer,
): Promise<BoundedServer> {
  // Not a Set: its outgrown tables would keep closed connections alive until the next full garbage collection.
  const slots: (StreamSocket | undefined)[] = []
  const freeSlots: number[] = []
  const connections = (): StreamSocket[] => slots.filter((socket) => socket !== undefined)
  let { maxConnections, maxPerClient } = bounds
  const perClient = new Map<string, number>()
  const onConnection = (socket: StreamSocket): void => {
    // Without an address it was closed by the client before it was taken.
    if (socket.remoteAddress === undefined) return void socket.destroy()
    const client = plainAddress(socket.remoteAddress)
    const held = perClient.get(client) ?? 0
    const isFull = slots.length - freeSlots.length >= maxConnections
    if (isFull || held >= maxPerClient) {
      events.onRefused?.(isFull ? 'listener' : 'client')
      return void socket.destroy()
    }
    perClient.set(client, held + 1)
    const slot = freeSlots.pop() ?? slots.length
    slots[slot] = socket
    socket.on('close', () => {
      slots[slot] = undefined
      freeSlots.push(slot)
      const left = (perClient.get(client) ?? 1) - 1
      if (left === 0) perClient.delete(client)
      else perClient.set(client, left)
    })
    socket.on('error', () => socket.destroy())
    serve(socket, client)
  }
  const listen = (address: string): Promise<StreamListener> =>
    (where.listenStreams ?? listenWithNode(create))(
      { address, port: where.port },
      { onConnection, onError: (error) => events.onError?.(error) },
    )
  const listener = await listen(where.address || '::').catch((error: { readonly code?: string }) => {
    if (where.address !== '' || (error.code !== 'EAFNOSUPPORT' && error.code !== 'EADDRNOTAVAIL')) throw error
    return listen('0.0.0.0')
  })
  return {
    port: listener.port,
    connections,
    setBounds(next) {
      maxPerClient = next.maxPerClient
      maxConnections = next.maxConnections
    },
    async close() {
      listener.close()
      for (const socket of connections()) socket.destroy()
    },
  }
}

/** An address without scope, IPv4 as IPv4. */
export function plainAddress(address: string): string {
  if (!address.includes(':')) return address
  const scope = address.indexOf('%')
  return (scope < 0 ? address : address.slice(0, scope)).replace(/^::ffff:(?=[0-9.]+$)/, '')
}

function listenWithNode(create: typeof createServer): ListenStreams {
  return async ({ address, port }, { onConnection, onError }) => {
    const server = create({ noDelay: true }, onConnection)
    const options = { host: address, port, backlog, reusePort: hasReusePort }
    await once(server.listen(options), 'listening')
    server.on('error', onError)
    return { port: (server.address() as AddressInfo).port, close: () => void server.close() }
  }
}
