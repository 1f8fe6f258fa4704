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
import { sawHeader } from '../../upstream/exchange-result.ts'
import type { ForwardConfig } from './forward-config.ts'

/** An upstream and its health. The caller starts the health checks, or probes, with `startProbing`. */
export interface UpstreamHealth {
  /** The upstream as `ADDRESS:PORT`, for metrics and logs. */
  readonly label: string
  /** The memory account of the queries that wait for this upstream. Absent if there is no memory limit. */
  readonly memory: FairHolder | undefined
  /**
   * Sends a query, and reserves `bytes` of memory while it waits. Resolves to `undefined` if the reservation fails or
   * is evicted. With `acceptsEncoded`, the reply's records may stay in wire format.
   */
  exchange(query: Query, useTcp: boolean, acceptsEncoded: boolean, bytes: number): Promise<ExchangeResult | undefined>
  /** Records how long a reply took. */
  observe(rcode: number, durationMs: number): void
  /** Reports whether more than `max_fails` health checks in a row have failed. Always false with `max_fails 0`. */
  isDown(): boolean
  /** Starts health checks that run until the upstream answers. Does nothing if they are already running. */
  startProbing(): void
  close(): void
}

/** An outage is logged after this many health checks fail in a row. Fewer failures may just be packet loss. */
const outageThreshold = 3

export function createUpstreamHealth(
  upstream: Upstream,
  config: ForwardConfig,
  ports: Ports,
  options: ExchangeOptions,
): UpstreamHealth {
  const { healthCheck, tlsServerName } = config
  // An upstream's own server name takes precedence over `tls_servername`.
  const target = tlsServerName === undefined ? upstream : { serverName: tlsServerName, ...upstream }
  const label = joinHostPort(upstream.address, upstream.port)
  const probeQuery = queryOf(healthCheck.domain, rrType.NS, { recursionDesired: healthCheck.recursionDesired })
  // Build the four combinations of options once, so that no query has to allocate its own.
  const variantsFor = ({ useTcp }: { useTcp: boolean }) => ({
    decoded: { ...options, useTcp, acceptsEncoded: false },
    encoded: { ...options, useTcp, acceptsEncoded: true },
  })
  const udpOptions = variantsFor({ useTcp: false })
  const tcpOptions = variantsFor({ useTcp: true })
  const memory = ports.pendingQueries?.holder()
  let replyCount = 0
  let failedProbes = 0
  let isProbing = false
  let isClosed = false
  let cancelNextProbe = (): void => {}
  // Sends one health check, and schedules the next if it fails. Probing also ends if the upstream was closed meanwhile.
  const probeOnce = async (): Promise<void> => {
    const result = await ports.exchange(target, probeQuery, { ...options, useTcp: config.forceTcp, timeoutMs: 1000 })
    // Any reply counts as healthy, whatever its code. COMPAT: except over HTTPS, so does a header without a valid reply.
    if (result.kind === 'reply' || isClosed) return stopProbing()
    if (upstream.transport !== 'https' && sawHeader(result)) return stopProbing()
    countFailedProbe(result.error)
    cancelNextProbe = ports.schedule(healthCheck.intervalMs, () => void probeOnce())
  }
  const stopProbing = (): void => {
    if (memory !== undefined) memory.isFailing = false
    const wasOutageLogged = failedProbes >= outageThreshold
    if (wasOutageLogged && !isClosed) ports.log('info', `plugin/forward: upstream ${label} answers again`)
    failedProbes = 0
    isProbing = false
  }
  const countFailedProbe = (error: string): void => {
    failedProbes++
    if (failedProbes === outageThreshold)
      ports.log(
        'warning',
        `plugin/forward: upstream ${label} of zone "${config.from}" fails its health checks: ${error}; check its address in forward or resolv.conf, and that no firewall or NetworkPolicy blocks it; if it ignores the query "${healthCheck.domain} NS", set health_check ${healthCheck.intervalMs}ms domain NAME`,
      )
    ports.metrics.add('coredns_proxy_healthcheck_failures_total', ['forward', label])
  }
  // Runs an exchange while holding a reservation of `bytes` in the upstream's account.
  const exchangeWithinBudget = (account: FairHolder, bytes: number, query: Query, exchangeOptions: ExchangeOptions) =>
    new Promise<ExchangeResult | undefined>((resolve, reject) => {
      const reservation = account.claim(bytes)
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
  return {
    label,
    memory,
    exchange(query, useTcp, acceptsEncoded, bytes) {
      const variants = useTcp ? tcpOptions : udpOptions
      const exchangeOptions = acceptsEncoded ? variants.encoded : variants.decoded
      if (memory === undefined) return ports.exchange(target, query, exchangeOptions)
      return exchangeWithinBudget(memory, bytes, query, exchangeOptions)
    },
    observe(rcode, durationMs) {
      ports.metrics.observe(
        'coredns_proxy_request_duration_seconds',
        ['forward', label, rcodeName(rcode)],
        durationMs / 1000,
      )
    },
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
