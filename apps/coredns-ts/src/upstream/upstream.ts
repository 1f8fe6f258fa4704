// The client with which the `forward` plugin queries upstream servers. It keeps a connection pool for each upstream and
// transport. `startInstance` creates new clients for each loaded configuration.

import { randomInt } from 'node:crypto'
import type { ExchangeOptions, MetricsPort, Ports, Upstream } from '@kubewire/dns-core'
import { ConnectionPool, type ErrorBoundary, type ForwardConfig, type MemoryLimits } from '@kubewire/dns-core/internal'
import { joinHostPort } from '@kubewire/kube-model'
import { monotonicMs } from '../process/clock.ts'
import type { UdpBackend } from '../udp/udp-backend.ts'
import { dialStream } from './dial-stream.ts'
import { createHttpsUpstreamClient } from './exchange-https.ts'
import { UpstreamTlsCache } from './upstream-tls-cache.ts'

/**
 * Sends queries to upstreams. `exchange` sends one and returns its response or error, and `abandonExchange` gives up on
 * a pending one. After `close`, queries in flight finish and no connection is kept.
 */
export interface UpstreamClient extends Required<Pick<Ports, 'exchange' | 'abandonExchange'>> {
  /** Reads the certificates of a `forward` directive before its first query. Throws if they cannot be used. */
  loadTls(config: ForwardConfig): void
  close(): void
}

/** The process-wide services that all upstream clients share. */
export interface UpstreamServices extends Pick<Ports, 'schedule'> {
  /** Wraps socket callbacks, so that an exception in one is logged instead of ending the process. */
  readonly errorBoundary: ErrorBoundary
  readonly memoryLimits: MemoryLimits
  udpBackend(): UdpBackend
}

/**
 * The limit on concurrent TLS handshakes per upstream. Under a small CPU limit, more handshakes would slow each other
 * down so much that none finished before its query timed out.
 */
const maxHandshakes = 8

/** The limit on UDP sockets per upstream: about half of Linux's default ephemeral port range. */
const maxUdpSockets = 14_000

/**
 * Creates a client with its own pools. Pools are keyed by `Upstream` object rather than by address, because each
 * `forward` directive has its own TLS settings.
 */
export function createUpstreamClient(sharedServices: UpstreamServices, metrics?: MetricsPort): UpstreamClient {
  const pools = { udp: new Map<Upstream, ConnectionPool>(), tcp: new Map<Upstream, ConnectionPool>() }
  const tls = new UpstreamTlsCache()
  const httpsClient = createHttpsUpstreamClient(sharedServices.memoryLimits.upstreamConnections, tls)
  return {
    loadTls({ tls: files, to }) {
      try {
        // `to` lists the upstream addresses. A TLS or HTTPS upstream needs a TLS context even without the `tls` option.
        // `loadContext` is called for its side effects: it reads and caches the certificates, or throws.
        if (files !== undefined || to.some((text) => /^(?:tls|https):/.test(text))) tls.loadContext(files)
      } catch (cause) {
        throw new Error(`plugin/forward: ${cause instanceof Error ? cause.message : String(cause)}`, { cause })
      }
    },
    exchange(upstream, query, options) {
      if (upstream.transport === 'https') return httpsClient.exchange(upstream, query, options)
      // The transport `dns` is plain DNS. DNS over TLS uses a `tcp` pool.
      const network = upstream.transport === 'dns' && !options.useTcp ? 'udp' : 'tcp'
      let pool = pools[network].get(upstream)
      if (pool === undefined) {
        pool = createPool(upstream, network, options, sharedServices, tls, metrics)
        pools[network].set(upstream, pool)
      }
      return pool.exchange(query, options.timeoutMs, options.acceptsEncoded)
    },
    abandonExchange(upstream, query) {
      if (upstream.transport === 'https') httpsClient.abandon(upstream, query)
      else for (const byUpstream of [pools.udp, pools.tcp]) byUpstream.get(upstream)?.abandon(query)
    },
    close() {
      httpsClient.close()
      for (const pool of [...pools.udp.values(), ...pools.tcp.values()]) pool.close()
    },
  }
}

/** Creates the pool for one upstream and network. It keeps the connection settings in the first query's `options`. */
function createPool(
  upstream: Upstream,
  network: 'udp' | 'tcp',
  options: ExchangeOptions,
  { errorBoundary, memoryLimits, schedule, udpBackend }: UpstreamServices,
  tlsCache: UpstreamTlsCache,
  metrics: MetricsPort | undefined,
): ConnectionPool {
  const remote = joinHostPort(upstream.address, upstream.port)
  const errorContext = `upstream ${remote}`
  // The `proxy_name`, `to` and `proto` labels of the connection cache metrics.
  const labels = ['forward', remote, upstream.transport === 'tls' ? 'tcp-tls' : network]
  return new ConnectionPool(
    {
      network,
      remote,
      schedule,
      maxConnections: network === 'udp' ? maxUdpSockets : memoryLimits.upstreamConnections,
      ...(upstream.transport === 'tls' ? { maxHandshakes } : {}),
      nowMs: monotonicMs,
      randomId: () => randomInt(65_536),
      countUse: (isReused) =>
        metrics?.add(
          isReused ? 'coredns_proxy_conn_cache_hits_total' : 'coredns_proxy_conn_cache_misses_total',
          labels,
        ),
      dial({ onMessage, onError, onConnected = () => {} }) {
        const events = {
          onMessage: errorBoundary.guard(errorContext, onMessage),
          onError: errorBoundary.guard(errorContext, onError),
        }
        return network === 'udp'
          ? udpBackend().dial(upstream, options.sourceAddress, events)
          : dialStream(tlsCache, upstream, options, {
              ...events,
              onConnected: errorBoundary.guard(errorContext, onConnected),
            })
      },
    },
    options,
  )
}
