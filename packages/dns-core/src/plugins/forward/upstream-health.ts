// Wraps one upstream of the `forward` plugin with health checks and memory accounting (CoreDNS plugin/pkg/proxy).
//
// The queries that wait for upstreams share one memory budget, in which each upstream has an account (`FairHolder`).
// When the budget is full, a new query may evict the reservation of another query, which then stops waiting for its
// reply. The queries of an account that is marked `isFailing` are evicted first. `Ports` is the plugins' I/O interface.

import { joinHostPort } from '@kubewire/kube-model'
import type { ExchangeOptions, ExchangeResult, Ports, Upstream } from '../../chain/ports.ts'
import type { FairHolder } from '../../limits/fair-holder.ts'
import { type Query, queryOf } from '../../message/query.ts'
import { rcodeName, rrType } from '../../message/record-types.ts'
import type { ForwardConfig } from './forward-config.ts'

/** An upstream and its health. The caller starts the health checks, or probes, with `startProbing`. */
export interface MonitoredUpstream {
  /** The upstream as `ADDRESS:PORT`, for metrics and logs. */
  readonly hostPort: string
  /** The memory account of the queries that wait for this upstream. Absent if there is no memory limit. */
  readonly memoryAccount: FairHolder | undefined
  /**
   * Sends a query, and reserves `reservedBytes` of memory while it waits. Resolves to `undefined` if the reservation
   * fails or is evicted. With `acceptsEncoded`, the reply's records may stay in wire format.
   */
  exchange(
    query: Query,
    useTcp: boolean,
    acceptsEncoded: boolean,
    reservedBytes: number,
  ): Promise<ExchangeResult | undefined>
  /** Records how long a reply took. */
  recordLatency(rcode: number, durationMs: number): void
  /** Reports whether more than `max_fails` health checks in a row have failed. Always false with `max_fails 0`. */
  isDown(): boolean
  /** Starts health checks that run until the upstream answers. Does nothing if they are already running. */
  startProbing(): void
  close(): void
}

/** An outage is logged after this many health checks fail in a row. Fewer failures may just be packet loss. */
const outageThreshold = 3

/** Wraps an upstream. `options` are the exchange options that all queries of its `forward` directive share. */
export function createMonitoredUpstream(
  upstream: Upstream,
  config: ForwardConfig,
  ports: Ports,
  options: ExchangeOptions,
): MonitoredUpstream {
  const { tlsServerName } = config
  // An upstream's own server name takes precedence over `tls_servername`.
  const target = tlsServerName === undefined ? upstream : { serverName: tlsServerName, ...upstream }
  const hostPort = joinHostPort(upstream.address, upstream.port)
  // Build the four combinations of options once, so that no query has to allocate its own.
  const variantsFor = ({ useTcp }: { useTcp: boolean }) => ({
    decoded: { ...options, useTcp, acceptsEncoded: false },
    encoded: { ...options, useTcp, acceptsEncoded: true },
  })
  const udpOptions = variantsFor({ useTcp: false })
  const tcpOptions = variantsFor({ useTcp: true })
  const memoryAccount = ports.pendingQueries?.holder()
  const exchangeWithinBudget = memoryAccount && createBudgetedExchange(target, memoryAccount, ports)
  return {
    hostPort,
    memoryAccount,
    exchange(query, useTcp, acceptsEncoded, reservedBytes) {
      const variants = useTcp ? tcpOptions : udpOptions
      const exchangeOptions = acceptsEncoded ? variants.encoded : variants.decoded
      if (exchangeWithinBudget === undefined) return ports.exchange(target, query, exchangeOptions)
      return exchangeWithinBudget(query, exchangeOptions, reservedBytes)
    },
    recordLatency(rcode, durationMs) {
      ports.metrics.observe(
        'coredns_proxy_request_duration_seconds',
        ['forward', hostPort, rcodeName(rcode)],
        durationMs / 1000,
      )
    },
    ...createHealthChecker({ target, hostPort, memoryAccount, options }, config, ports),
  }
}

/** The upstream that a health checker probes. */
interface ProbedUpstream extends Pick<MonitoredUpstream, 'hostPort' | 'memoryAccount'> {
  readonly target: Upstream
  readonly options: ExchangeOptions
}

function createHealthChecker(
  { target, hostPort, memoryAccount, options }: ProbedUpstream,
  config: ForwardConfig,
  ports: Ports,
): Pick<MonitoredUpstream, 'isDown' | 'startProbing' | 'close'> {
  const { healthCheck } = config
  const probeQuery = queryOf(healthCheck.domain, rrType.NS, { recursionDesired: healthCheck.recursionDesired })
  let failedProbes = 0
  let isProbing = false
  let isClosed = false
  let cancelNextProbe = (): void => {}
  // Sends one health check, and schedules the next if it fails. Probing also ends if the upstream was closed meanwhile.
  const probeOnce = async (): Promise<void> => {
    const result = await ports.exchange(target, probeQuery, { ...options, useTcp: config.forceTcp, timeoutMs: 1000 })
    // Any reply counts as healthy, whatever its code.
    if (result.kind === 'reply' || isClosed) return stopProbing()
    countFailedProbe(result.error)
    cancelNextProbe = ports.schedule(healthCheck.intervalMs, () => void probeOnce())
  }
  const stopProbing = (): void => {
    if (memoryAccount !== undefined) memoryAccount.isFailing = false
    const wasOutageLogged = failedProbes >= outageThreshold
    if (wasOutageLogged && !isClosed) ports.log('info', `plugin/forward: upstream ${hostPort} answers again`)
    failedProbes = 0
    isProbing = false
  }
  const countFailedProbe = (error: string): void => {
    failedProbes++
    if (failedProbes === outageThreshold)
      ports.log(
        'warning',
        `plugin/forward: upstream ${hostPort} of zone "${config.from}" fails its health checks: ${error}; check its address in forward or resolv.conf, and that no firewall or NetworkPolicy blocks it`,
      )
    ports.metrics.add('coredns_proxy_healthcheck_failures_total', ['forward', hostPort])
  }
  return {
    isDown: () => config.maxFails > 0 && failedProbes > config.maxFails,
    startProbing() {
      if (isProbing || isClosed) return
      isProbing = true
      void probeOnce()
    },
    close() {
      isClosed = true
      cancelNextProbe()
    },
  }
}

type BudgetedExchange = (
  query: Query,
  options: ExchangeOptions,
  reservedBytes: number,
) => Promise<ExchangeResult | undefined>

/**
 * Returns a function that runs an exchange while it holds a reservation of `reservedBytes` in the upstream's account.
 * Its result is `undefined` if the reservation fails or is evicted.
 */
function createBudgetedExchange(target: Upstream, account: FairHolder, ports: Ports): BudgetedExchange {
  let replyCount = 0
  return (query, exchangeOptions, reservedBytes) =>
    new Promise<ExchangeResult | undefined>((resolve, reject) => {
      const reservation = account.claim(reservedBytes)
      if (reservation === undefined) return resolve(undefined)
      reservation.onEvicted = () => {
        ports.abandonExchange?.(target, query)
        resolve(undefined)
      }
      const replyCountBefore = replyCount
      const onResult = (result: ExchangeResult): void => {
        reservation.release()
        if (result.kind === 'reply') {
          replyCount++
          account.isFailing = false
        } else if (result.isTimeout) {
          const hasAnsweredOthersMeanwhile = replyCount !== replyCountBefore
          account.isFailing = !hasAnsweredOthersMeanwhile
        }
        resolve(result)
      }
      const onException = (cause: unknown): void => {
        reservation.release()
        reject(cause)
      }
      try {
        ports.exchange(target, query, exchangeOptions).then(onResult, onException)
      } catch (cause) {
        onException(cause)
      }
    })
}
