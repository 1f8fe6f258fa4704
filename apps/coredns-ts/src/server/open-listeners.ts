// Opens and closes the DNS listening sockets. A socket that a reloaded Corefile still needs stays open, and is only
// switched to the new plugin chains.
//
// A "listener" is the group of server blocks with the same scheme, port and `bind` addresses. An "endpoint" is one
// protocol, address and port to listen on, such as UDP on 10.0.0.1:53. One wildcard endpoint can serve several
// listeners, and its `handlerAt` selects among them by the local address that the client contacted.

import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import type { DnsServer } from '@kubewire/dns-core'
import { HotAnswers } from '@kubewire/dns-core/internal'
import { buildListenEndpoints, endpointKey, type ListenEndpoint, type OpenEndpoint } from '../query/endpoint.ts'
import type { StreamListenerOptions } from '../streams/listen-tcp.ts'
import { listenUdp } from '../udp/listen-udp.ts'
import { createListenerHandler, type ListenerServices } from './listener-handler.ts'
import { openTcpEndpoint } from './open-tcp-endpoint.ts'

/** The set of open DNS sockets. */
export interface DnsSockets {
  /**
   * Opens new sockets, switches the remaining ones to `server`, and closes those that are no longer needed. On failure,
   * restores the previous sockets and rejects.
   */
  switchTo(server: DnsServer): Promise<void>
  close(): Promise<void>
}

/** Creates the set of sockets, which is empty until the first `switchTo`. */
export function createDnsSockets(sharedServices: ListenerServices): DnsSockets {
  // The open sockets, and the endpoints of the configuration that is being served. Both are keyed by `endpointKey`.
  const openEndpoints = new Map<string, OpenEndpoint>()
  let activeEndpoints = new Map<string, ListenEndpoint>()
  const closeEndpoint = async (key: string): Promise<void> => {
    await openEndpoints.get(key)?.close()
    openEndpoints.delete(key)
  }
  const listen = (endpoint: ListenEndpoint): Promise<OpenEndpoint> =>
    endpoint.network === 'udp'
      ? listenUdp(sharedServices.socketOptions, endpoint)
      : openTcpEndpoint(endpoint, sharedServices)
  // Opens an endpoint whose port may still be held by old sockets, as when a reload changes `:53` to `10.0.0.1:53`.
  // SO_REUSEPORT normally lets both be open at once, so the old sockets are closed here only if the bind fails.
  const listenReplacing = async (
    endpoint: ListenEndpoint,
    overlappingKeys: readonly string[],
  ): Promise<OpenEndpoint> => {
    try {
      return await listen(endpoint)
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EADDRINUSE' || overlappingKeys.length === 0) throw error
      for (const key of overlappingKeys) await closeEndpoint(key)
      return listen(endpoint)
    }
  }
  // Opens the sockets of `wanted`, makes it the active configuration, and closes the sockets that only `before` has.
  const changeSockets = async ({
    before,
    wanted,
  }: Record<'before' | 'wanted', Map<string, ListenEndpoint>>): Promise<void> => {
    const unwanted = [...before].filter(([key]) => !wanted.has(key))
    const overlappingKeysOf = (endpoint: ListenEndpoint): string[] =>
      unwanted.filter(([, old]) => overlaps(old, endpoint)).map(([key]) => key)
    const missing = [...wanted]
      .filter(([key]) => !openEndpoints.has(key))
      .map(([key, endpoint]) => ({ key, endpoint, overlappingKeys: overlappingKeysOf(endpoint) }))
    // Open the sockets that overlap no old one first, so that a failure is found before anything is closed.
    missing.sort((a, b) => a.overlappingKeys.length - b.overlappingKeys.length)
    for (const { key, endpoint, overlappingKeys } of missing)
      openEndpoints.set(key, await listenReplacing(endpoint, overlappingKeys))
    for (const [key, endpoint] of wanted) openEndpoints.get(key)?.update(endpoint)
    activeEndpoints = wanted
    for (const [key] of unwanted) await closeEndpoint(key)
  }
  // A TCP connection can outlive a reload, so it looks up the current handler on every read.
  const queryHandlerAt: StreamListenerOptions['queryHandlerAt'] = ({ address, port }) => {
    const wildcard = activeEndpoints.get(endpointKey('tcp', port, ''))
    const endpoint = wildcard ?? activeEndpoints.get(endpointKey('tcp', port, address))
    return endpoint?.handlerAt(address).queryHandler
  }
  return {
    async switchTo({ listeners }) {
      // Each listener has a `HotAnswers`, a cache of encoded responses that answers repeated queries without running
      // the plugins. The memory budget `hotBytes` is divided equally among these caches.
      const cacheOptions = {
        maxBytes: sharedServices.memoryLimits.hotBytes / listeners.length,
        // Store a response only once its name and type have been queried again.
        onlyRepeated: true,
        // Also store responses that the `log` plugin applies to, because the UDP and TCP listeners log them.
        callsLogger: true,
      }
      const { requestCounter, errorBoundary, inFlight } = sharedServices
      const handlers = listeners.map((listener) => {
        const preEncodedCache = new HotAnswers(cacheOptions)
        return createListenerHandler(
          { listener, preEncodedCache, requestCounter, errorBoundary, inFlight },
          queryHandlerAt,
          sharedServices,
        )
      })
      const endpoints = buildListenEndpoints(handlers)
      try {
        await changeSockets({ before: activeEndpoints, wanted: endpoints })
      } catch (error) {
        // Roll back: close the new sockets, and reopen any old ones that were closed.
        await changeSockets({ before: endpoints, wanted: activeEndpoints })
        throw error
      }
    },
    close: () => changeSockets({ before: activeEndpoints, wanted: new Map() }),
  }
}

/**
 * Rejects if a `bind` address of the server is not assigned to this machine. The check binds ephemeral ports, so it
 * does not disturb the running server.
 */
export async function checkBindAddresses({ listeners }: DnsServer): Promise<void> {
  for (const { bind, port } of listeners)
    for (const address of bind) {
      const socket = createSocket(address.includes(':') ? 'udp6' : 'udp4')
      await once(socket.bind({ address, exclusive: true }), 'listening')
        .catch((cause: NodeJS.ErrnoException) => {
          throw new Error(`bind ${cause.code} ${address}:${port}`, { cause })
        })
        .finally(() => socket.close())
    }
}

/**
 * Reports whether two endpoints overlap: they have the same protocol and port, and one is the wildcard (an empty
 * address).
 */
function overlaps(a: ListenEndpoint, b: ListenEndpoint): boolean {
  return a.network === b.network && a.port === b.port && (a.address === '' || b.address === '')
}
