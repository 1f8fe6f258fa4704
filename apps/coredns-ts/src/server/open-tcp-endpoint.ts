// Opens the listening TCP socket of an endpoint (an address and port) for open-listeners.ts. A wildcard endpoint can
// serve several listeners, which are groups of server blocks with the same scheme, port and `bind` addresses.

import { normalizeAddress } from '@kubewire/dns-core/internal'
import type { ListenEndpoint, ListenerHandler, OpenEndpoint } from '../query/endpoint.ts'
import type { StreamSocket } from '../sockets/stream-socket.ts'
import { listenBounded } from '../streams/listen-bounded.ts'
import { type ListenerServices, listenerNameOf } from './listener-handler.ts'

/** Opens the TCP socket of an endpoint, and passes each connection to the listener for its local address. */
export async function openTcpEndpoint(
  initialEndpoint: ListenEndpoint,
  { metrics, log, errorBoundary, socketOptions }: ListenerServices,
): Promise<OpenEndpoint> {
  let endpoint = initialEndpoint
  // `handlerAt('')` returns the wildcard's own listener or, on a socket for one address, the only listener.
  const listenerName = (): string => listenerNameOf(endpoint.handlerAt('').queryHandler.listener)
  const handlerFor = (socket: StreamSocket, owner: ListenEndpoint): ListenerHandler =>
    owner.handlerAt(normalizeAddress(socket.localAddress ?? ''))
  const accept = errorBoundary.guard(listenerName(), (socket: StreamSocket) =>
    handlerFor(socket, endpoint).accept(socket),
  )
  const server = await listenBounded(
    // The socket outlives reloads, so it must not keep the endpoint's handlers.
    { address: endpoint.address, port: endpoint.port, listenTcp: socketOptions.backend.listenTcp },
    initialEndpoint.handlerAt('').connectionLimits,
    accept,
    {
      onRefused: (reason) => metrics.add('kubewire_connections_refused_total', [listenerName(), reason]),
      onError: (error) =>
        log.error(`Listener ${listenerName()} failed to accept a connection and keeps listening: ${error.message}`),
    },
  )
  return {
    update(next) {
      // Close the connections that were admitted under a different scheme or different TLS client authentication.
      for (const socket of server.connections()) {
        if (handlerFor(socket, next).clientAuthFingerprint !== handlerFor(socket, endpoint).clientAuthFingerprint)
          socket.destroy()
      }
      server.setLimits(next.handlerAt('').connectionLimits)
      endpoint = next
    },
    close: server.close,
  }
}
