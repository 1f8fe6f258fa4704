// Gives DNS plugins the real clock, files, sockets and API servers. Plugins do their I/O through an interface called
// `Ports` (the name does not refer to network ports), which this file implements once for each loaded Corefile.

import { randomBytes } from 'node:crypto'
import { hostname } from 'node:os'
import { addressesWithCarrier, wallClockMs } from '@kubewire/daemon-kit/internal'
import type { Ports, Upstream } from '@kubewire/dns-core'
import { queryOf, rrType } from '@kubewire/dns-core'
import type { BlockFacts } from '@kubewire/dns-core/corefile'
import { CacheMemory, type DaemonPorts, encodeReply } from '@kubewire/dns-core/internal'
import type { PluginFiles } from '../config/plugin-files.ts'
import { createRequestCounter } from '../metrics/count-requests.ts'
import type { MetricStore } from '../metrics/metric-store.ts'
import { monotonicMs } from '../process/clock.ts'
import type { DaemonLog } from '../process/daemon-log.ts'
import { interfaceAddresses } from '../sockets/machine-addresses.ts'
import { createHostResolver } from '../upstream/resolve-hosts.ts'
import type { UpstreamClient, UpstreamServices } from '../upstream/upstream.ts'

/** The dependencies of `createDaemonPorts`. */
export interface DaemonPortsOptions extends UpstreamServices {
  readonly log: DaemonLog
  readonly files: PluginFiles['ports']
  readonly metrics: MetricStore
  readonly upstreamClient: UpstreamClient
  /** The client for the `loop` plugin's probes and for NOTIFY messages. It records no connection metrics. */
  readonly unmeteredClient: UpstreamClient
  /** Whether lines of level `debug` are written. */
  readonly isDebugging: boolean
  /** Provides Kubernetes objects from watches that are shared between plugins and across reloads. */
  readonly watches: Pick<Ports, 'sharedIndex' | 'watchObjects'>
  /** The resolved addresses of the hostnames in `forward` directives. */
  readonly forwardHostAddresses: ReadonlyMap<string, readonly string[]>
  readonly addReloadCheck: NonNullable<DaemonPorts['addReloadCheck']>
  /** Resolves once the sockets serve this configuration. */
  readonly listening: Promise<void>
  /**
   * Resolves to the address at which a server block answers, once it is listening. The `loop` plugin sends its probe
   * there.
   */
  listeningAddressOf(block: BlockFacts | undefined): Promise<Upstream | undefined>
  /** Reports an error that must stop the server, such as a forwarding loop. */
  fatal(message: string): void
}

export function createDaemonPorts(options: DaemonPortsOptions): DaemonPorts {
  const { log, metrics, upstreamClient, isDebugging, schedule } = options
  const { cacheBytes } = options.memoryLimits
  const requestCounter = createRequestCounter(metrics)
  return {
    nowMs: monotonicMs,
    wallMs: wallClockMs,
    random: Math.random,
    // Scales 48 random bits to the range [0, 1), like `Math.random`.
    secureRandom: () => randomBytes(6).readUIntBE(0, 6) / 2 ** 48,
    log: (level, message) => {
      if (level !== 'debug' || isDebugging) log[level === 'warning' ? 'warn' : level](message)
    },
    metrics,
    schedule,
    cacheBytes,
    cacheMemory: new CacheMemory(cacheBytes),
    // The memory budget for queries that are waiting for an upstream server.
    pendingQueries: options.memoryLimits.pendingQueries,
    interfaceAddresses,
    // A JSON log gets the `log` plugin's queries as structured records.
    ...(log.isJson ? { logQuery: log.info } : {}),
    addReloadCheck: options.addReloadCheck,
    ...options.files,
    ...options.watches,
    watchCluster() {
      // Never called. Plugins start a watch of their own only if there is no shared one, which `options.watches` has.
      throw new Error('the daemon feeds only shared indexes')
    },
    hostAddresses: (host) => options.forwardHostAddresses.get(host) ?? [],
    resolveHost: createHostResolver(),
    exchange: upstreamClient.exchange,
    abandonExchange: upstreamClient.abandonExchange,
    exchangeNotify: (...args) => options.listening.then(() => options.unmeteredClient.exchange(...args)),
    probeLoop: (...args) => startLoopProbe(options, ...args),
    localAddresses,
    hostName: hostname,
    // Records the metrics of a query that a plugin sent to this server internally, such as to resolve a CNAME target.
    // `plugin` names the plugin that wrote the response.
    askedItself(query, serverBlock, { reply, plugin }, durationMs) {
      // As in CoreDNS, the size is 0 if the query was dropped or no plugin wrote the response.
      const replyBytes = reply === undefined || plugin === '' ? 0 : encodeReply(query, reply).length
      requestCounter.countFinished({
        query,
        serverBlock,
        rcode: reply?.rcode ?? 0,
        plugin,
        replyBytes,
        seconds: durationMs / 1000,
      })
    },
    fatal: options.fatal,
  }
}

/**
 * Sends the `loop` plugin's probe, a HINFO query for `name`, to this server, so that the plugin can see whether it
 * comes back through a forwarding loop. Retries 1 s after each failure, and gives up after about 30 s (CoreDNS
 * plugin/loop setup.go). Returns a function that cancels the probing.
 */
function startLoopProbe(
  options: DaemonPortsOptions,
  ...[name, onAnswered, loop]: Parameters<Ports['probeLoop']>
): () => void {
  const deadlineMs = monotonicMs() + 30_000
  const address = options.listeningAddressOf(loop?.block)
  let timer: NodeJS.Timeout | undefined
  let isStopped = false
  const probe = async (): Promise<void> => {
    const target = await address
    if (target === undefined || isStopped) return
    loop?.onAttempt()
    const exchangeOptions = { useTcp: false, timeoutMs: 2000, expireMs: 1000, maxIdle: 0 }
    const result = await options.unmeteredClient.exchange(target, queryOf(name, rrType.HINFO), exchangeOptions)
    if (isStopped) return
    if (result.kind === 'reply') onAnswered()
    else if (monotonicMs() < deadlineMs) timer = setTimeout(() => void probe(), 1000)
  }
  void probe()
  return () => {
    isStopped = true
    clearTimeout(timer)
  }
}

/** Returns the addresses of all network interfaces, except loopback addresses (CoreDNS plugin/kubernetes/local.go). */
function localAddresses(): string[] {
  // CoreDNS tests the address rather than the device, so a non-loopback address on `lo` is included.
  const isLoopback = (address: string): boolean => address.startsWith('127.') || address === '::1'
  return addressesWithCarrier().filter((address) => !isLoopback(address))
}
