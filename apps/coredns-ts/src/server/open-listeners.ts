// Opens and closes the DNS listening sockets. A socket that a reloaded Corefile still needs stays open, and is only
// switched to the new plugin chains.
//
// A "listener" is the group of server blocks with the same scheme, port and `bind` addresses. An "endpoint" is one
// protocol, address and port to listen on, such as UDP on 10.0.0.1:53. One wildcard endpoint can serve several
// listeners, and its `handlerAt` selects among them by the local address that the client contacted.

import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import type { Log } from '@kubewire/daemon-kit'
import {
  type DnsServer,
  type ErrorBoundary,
  HotAnswers,
  type HttpsConfig,
  type Listener,
  type MemoryLimits,
  type TimeoutsConfig,
  type TlsConfig,
} from '@kubewire/dns-core'
import type { RequestCounter } from '../metrics/count-requests.ts'
import type { MetricStore } from '../metrics/metric-store.ts'
import type { QueryHandler } from '../query/answer-bytes.ts'
import {
  buildListenEndpoints,
  type ListenEndpoint,
  type ListenerHandler,
  type OpenEndpoint,
} from '../query/endpoint.ts'
import type { InFlightQueries } from '../query/in-flight.ts'
import type { StreamSocket } from '../sockets/stream-socket.ts'
import { connectionLimitsOf, listenBounded, normalizeAddress } from '../streams/listen-bounded.ts'
import { createHttpsAcceptor } from '../streams/listen-https.ts'
import { createTcpAcceptor, type StreamListenerOptions } from '../streams/listen-tcp.ts'
import { readClientAuthFingerprint } from '../streams/server-tls.ts'
import { type ListenSocketOptions, listenUdp } from '../udp/listen-udp.ts'

/** The set of open DNS sockets. */
export interface DnsSockets {
  /**
   * Opens new sockets, switches the remaining ones to `server`, and closes those that are no longer needed. On failure,
   * restores the previous sockets and rejects.
   */
  switchTo(server: DnsServer): Promise<void>
  close(): Promise<void>
}

/** The process-wide services that all listeners share. */
interface ListenerServices {
  /** The UDP backend, and whether to check that a port is unused. */
  readonly socketOptions: ListenSocketOptions
  readonly requestCounter: RequestCounter
  readonly metrics: MetricStore
  readonly log: Log
  /** Catches and logs unexpected exceptions, so that the server keeps running. */
  readonly errorBoundary: ErrorBoundary
  readonly memoryLimits: MemoryLimits
  readonly inFlight: InFlightQueries
}

/** The default connection limit of an HTTPS listener (CoreDNS core/dnsserver/server_https.go). */
const defaultHttpsConnections = 200

/** Creates the set of sockets, which is empty until the first `switchTo`. */
export function createDnsSockets(sharedServices: ListenerServices): DnsSockets {
  // The open sockets, and the endpoints of the configuration that is being served. Both are keyed by `PROTOCOL PORT
  // ADDRESS`, where the address of the wildcard is empty.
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
    const wildcard = activeEndpoints.get(`tcp ${port} `)
    const endpoint = wildcard ?? activeEndpoints.get(`tcp ${port} ${address}`)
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

/**
 * Builds the connection handler and limits of one listener. Certificates are read here, so that a reload picks up
 * renewed ones, and fails on bad ones before any socket changes.
 */
function createListenerHandler(
  fallbackQueryHandler: QueryHandler,
  queryHandlerAt: StreamListenerOptions['queryHandlerAt'],
  { metrics, memoryLimits }: ListenerServices,
): ListenerHandler {
  const { listener } = fallbackQueryHandler
  // COMPAT: without the `tls` plugin, a `tls://` or `https://` listener speaks plaintext, for use behind a proxy that
  // terminates TLS.
  const tls = listener.scheme === 'dns' ? undefined : pluginConfigOf<TlsConfig>(listener, 'tls')
  const options: StreamListenerOptions = {
    fallbackQueryHandler,
    queryHandlerAt,
    tls,
    timeouts: pluginConfigOf<TimeoutsConfig>(listener, 'timeouts') ?? {},
    bufferBudget: memoryLimits.streamBuffers,
    // Counts a connection that is closed because the memory budget `bufferBudget` is used up.
    onBudgetExceeded: () => metrics.add('kubewire_dns_shed_total', ['connection']),
  }
  // Identifies which clients may connect: the scheme and the TLS client authentication. A reload that changes it closes
  // the listener's open connections (see `listenStreams`).
  const clientAuthFingerprint = `${listener.scheme} ${readClientAuthFingerprint(tls)}`
  const connectionLimit = tls === undefined ? memoryLimits.clientConnections : memoryLimits.tlsConnections
  if (listener.scheme !== 'https')
    return {
      queryHandler: fallbackQueryHandler,
      clientAuthFingerprint,
      connectionLimits: connectionLimitsOf(connectionLimit),
      accept: createTcpAcceptor(options),
    }
  // A `maxConnections` of 0 selects `connectionLimit`. A `maxStreams` of 0 selects the default HTTP/2 stream limit.
  const { maxConnections = defaultHttpsConnections, maxStreams = 0 } =
    pluginConfigOf<HttpsConfig>(listener, 'https') ?? {}
  const countStatus = (status: number): void =>
    metrics.add('coredns_dns_https_responses_total', [listenerNameOf(listener), String(status)])
  return {
    queryHandler: fallbackQueryHandler,
    clientAuthFingerprint,
    connectionLimits: connectionLimitsOf(maxConnections === 0 ? connectionLimit : maxConnections),
    accept: createHttpsAcceptor(options, maxStreams, countStatus),
  }
}

/** Opens the TCP socket of an endpoint, and passes each connection to the listener for its local address. */
async function openTcpEndpoint(
  initialEndpoint: ListenEndpoint,
  { metrics, log, errorBoundary, socketOptions }: ListenerServices,
): Promise<OpenEndpoint> {
  let endpoint = initialEndpoint
  // A wildcard socket can serve several listeners. `handlerAt('')` returns the wildcard's own listener or, on a socket
  // for one address, the only listener.
  const listenerName = (): string => listenerNameOf(endpoint.handlerAt('').queryHandler.listener)
  const handlerFor = (socket: StreamSocket, owner: ListenEndpoint): ListenerHandler =>
    owner.handlerAt(normalizeAddress(socket.localAddress ?? ''))
  const accept = errorBoundary.guard(listenerName(), (socket: StreamSocket) =>
    handlerFor(socket, endpoint).accept(socket),
  )
  const server = await listenBounded(
    { ...initialEndpoint, listenTcp: socketOptions.backend.listenTcp },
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

function listenerNameOf({ scheme, port }: Listener): string {
  return `${scheme}://:${port}`
}

/** Returns the settings of the plugin `name` from the first of the listener's server blocks that has it. */
function pluginConfigOf<C>(listener: Listener, name: string): C | undefined {
  for (const { plan } of listener.blocks) {
    const plugin = plan.plugins.find(({ definition }) => definition.name === name)
    if (plugin !== undefined) return plugin.config as C
  }
  return undefined
}
