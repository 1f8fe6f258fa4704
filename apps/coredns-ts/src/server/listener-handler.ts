// Builds the connection handler of one listener for open-listeners.ts. A listener is the group of server blocks with
// the same scheme, port and `bind` addresses. Its scheme selects DNS over TCP, TLS or HTTPS, and its `tls`, `timeouts`
// and `https` plugins supply the settings.

import type { Log } from '@kubewire/daemon-kit'
import type { ClientBudget } from '@kubewire/daemon-kit/internal'
import type { Listener } from '@kubewire/dns-core'
import type { ErrorBoundary, HttpsConfig, MemoryLimits, TimeoutsConfig, TlsConfig } from '@kubewire/dns-core/internal'
import type { RequestCounter } from '../metrics/count-requests.ts'
import type { MetricStore } from '../metrics/metric-store.ts'
import type { QueryHandler } from '../query/answer-bytes.ts'
import type { ListenerHandler } from '../query/endpoint.ts'
import type { InFlightQueries } from '../query/in-flight.ts'
import { connectionLimitsOf } from '../streams/listen-bounded.ts'
import { createHttpsAcceptor } from '../streams/listen-https.ts'
import { createTcpAcceptor, type StreamListenerOptions } from '../streams/listen-tcp.ts'
import { readClientAuthFingerprint } from '../streams/server-tls.ts'
import type { ListenSocketOptions } from '../udp/listen-udp.ts'

/** The process-wide services that all listeners share. */
export interface ListenerServices {
  /** The UDP backend, and whether to check that a port is unused. */
  readonly socketOptions: ListenSocketOptions
  readonly requestCounter: RequestCounter
  readonly metrics: MetricStore
  readonly log: Log
  /** Catches and logs unexpected exceptions, so that the server keeps running. */
  readonly errorBoundary: ErrorBoundary
  readonly memoryLimits: MemoryLimits
  readonly dohBudget: ClientBudget
  readonly inFlight: InFlightQueries
}

/** The default connection limit of an HTTPS listener (CoreDNS core/dnsserver/server_https.go). */
const defaultHttpsConnections = 200

/**
 * Builds the connection handler and limits of one listener. Certificates are read here, so that a reload picks up
 * renewed ones, and fails on bad ones before any socket changes.
 *
 * @param fallbackQueryHandler - this listener's own query handler, used when `queryHandlerAt` finds none
 * @param queryHandlerAt - returns the running configuration's handler, because a connection can outlive a reload
 */
export function createListenerHandler(
  fallbackQueryHandler: QueryHandler,
  queryHandlerAt: StreamListenerOptions['queryHandlerAt'],
  { metrics, memoryLimits, dohBudget }: ListenerServices,
): ListenerHandler {
  const { listener } = fallbackQueryHandler
  // COMPAT: without the `tls` plugin, a `tls://` or `https://` listener speaks plaintext, for use behind a proxy that
  // terminates TLS.
  const tls = listener.scheme === 'dns' ? undefined : pluginConfigOf<TlsConfig>(listener, 'tls')
  const options: StreamListenerOptions = {
    fallbackQueryHandler,
    queryHandlerAt(local) {
      const current = queryHandlerAt(local)
      // An open connection keeps these options, and through the fallback would keep a replaced configuration.
      if (current !== undefined) Object.assign(options, { fallbackQueryHandler: current })
      return current
    },
    tls,
    timeouts: pluginConfigOf<TimeoutsConfig>(listener, 'timeouts') ?? {},
    bufferBudget: memoryLimits.streamBuffers,
    // Counts a connection that is closed because a memory budget is used up.
    onBudgetExceeded: () => metrics.add('kubewire_dns_shed_total', ['connection']),
  }
  // Identifies which clients may connect: the scheme and the TLS client authentication. A reload that changes it closes
  // the listener's open connections (see `openTcpEndpoint`).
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
  const name = listenerNameOf(listener)
  const countStatus = (status: number): void => metrics.add('coredns_dns_https_responses_total', [name, String(status)])
  return {
    queryHandler: fallbackQueryHandler,
    clientAuthFingerprint,
    connectionLimits: connectionLimitsOf(maxConnections === 0 ? connectionLimit : maxConnections),
    accept: createHttpsAcceptor(options, dohBudget, maxStreams, countStatus),
  }
}

/** Returns the name for metric labels and logs, such as `dns://:53`. */
export function listenerNameOf({ scheme, port }: Listener): string {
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
