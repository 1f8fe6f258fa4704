// The routes of the proxy's two HTTP servers: health (port 10256 by default) and metrics (port 10249), and the loop
// that retries binding their addresses.

import { type Clock, type Endpoints, type Log, serveEndpoints } from '@kubewire/daemon-kit'
import type { ScrapeReply } from '@kubewire/daemon-kit/internal'
import type { ProxyConfiguration } from '@kubewire/iptables-gen/config'
import { configurationData } from '@kubewire/iptables-gen/config'
import { splitHostPort } from '@kubewire/iptables-gen/internal'
import type { ProxyMetrics } from '../metrics/metrics.ts'
import { buildHealthResponse, type HealthResponse, type ProxyHealth } from './proxy-health.ts'
import { flagzReply, type ProcessInfo, statuszReply } from './zpages.ts'

/** The configuration and state that the servers report. */
export interface ServersOptions {
  readonly configuration: ProxyConfiguration
  readonly processInfo: ProcessInfo
  readonly metrics: ProxyMetrics
  readonly clock: Clock
  /** Returns the wall-clock time in milliseconds since the epoch. */
  readonly wallMs: () => number
  readonly log: Log
  readonly health: () => ProxyHealth
  /** Reports whether the initial sync has succeeded for every IP family that has Services. */
  readonly hasSynced: () => boolean
  readonly isNodeEligible: () => boolean
}

/** Starts the server for `/healthz` and `/livez`. Rejects if the address cannot be bound. */
export function serveHealth(options: ServersOptions): Promise<Endpoints> {
  const { configuration, metrics, clock, log, health } = options
  // `/healthz` also fails while the node is not eligible for load balancer traffic, such as during its deletion.
  // `/livez` ignores that, and passes `undefined`. `clock` is monotonic, so the last argument of `buildHealthResponse`
  // is the offset that converts its times to wall-clock times for the response body.
  const currentResponse = (isEligible: boolean | undefined): HealthResponse =>
    buildHealthResponse(
      health(),
      clock.nowMs(),
      configuration.syncPeriodMs,
      isEligible,
      options.wallMs() - clock.nowMs(),
    )
  const reply = ({ status, headers, body }: HealthResponse) => {
    const { 'Content-Type': contentType = '', ...rest } = headers
    return { status, contentType, headers: rest, body }
  }
  return serveEndpoints({
    ...splitHostPort(configuration.healthzBindAddress),
    log,
    routes: {
      '/healthz': ({ query }) => {
        // COMPAT: as in kube-proxy, the proxy is healthy before its first sync. A readiness probe can add `?synced` to
        // require one. kube-proxy ignores that parameter.
        if (query.has('synced') && !options.hasSynced()) return { status: 503, body: 'no successful sync yet\n' }
        const response = currentResponse(options.isNodeEligible())
        metrics.healthzResponses.inc({ code: String(response.status) })
        return reply(response)
      },
      '/livez': () => {
        const response = currentResponse(undefined)
        metrics.livezResponses.inc({ code: String(response.status) })
        return reply(response)
      },
    },
  })
}

/** Starts the server for `/metrics` and the debugging endpoints. Rejects if the address cannot be bound. */
export function serveMetrics(options: ServersOptions): Promise<Endpoints> {
  const { configuration, metrics, log } = options
  const startSeconds = performance.timeOrigin / 1000
  const startTimeHeader = { 'Process-Start-Time-Unix': String(Math.floor(startSeconds)) }
  const { contentType } = metrics.registry
  const scrape = async (): Promise<ScrapeReply> => ({
    contentType,
    headers: startTimeHeader,
    body: await metrics.registry.text(),
    moreText: [],
  })
  const headers = { 'X-Content-Type-Options': 'nosniff' }
  // This server's own `/healthz` has one check, `ping`, which always passes. `/metrics/slis` reports how often it ran.
  let pings = 0
  return serveEndpoints({
    ...splitHostPort(configuration.metricsBindAddress),
    log,
    routes: {
      '/healthz': ({ query }) => {
        pings += 1
        return { body: query.has('verbose') ? '[+]ping ok\nhealthz check passed\n' : 'ok', headers }
      },
      '/healthz/ping': () => ({ body: 'ok' }),
      ...(isBetaGateOn(configuration, 'ComponentFlagz')
        ? { '/flagz': (request) => flagzReply(request, options.processInfo) }
        : {}),
      ...(isBetaGateOn(configuration, 'ComponentStatusz')
        ? { '/statusz': (request) => statuszReply(request, options.processInfo, options.clock.nowMs()) }
        : {}),
      '/proxyMode': () => ({ body: configuration.mode, headers }),
      '/configz': () => ({
        contentType: 'application/json',
        headers,
        body: JSON.stringify({ 'kubeproxy.config.k8s.io': configurationData(configuration) }),
      }),
      '/metrics': scrape,
      '/metrics/slis': () => ({ contentType, headers: startTimeHeader, body: printSliMetrics(pings, startSeconds) }),
    },
  })
}

// Reports whether a beta feature gate is on. ComponentFlagz and ComponentStatusz are beta in 1.37, so they are on
// unless disabled by name or by `AllBeta=false`.
function isBetaGateOn({ featureGates }: ProxyConfiguration, name: string): boolean {
  return featureGates[name] ?? featureGates['AllBeta'] ?? true
}

// Returns the body of `/metrics/slis`, as k8s.io/component-base/metrics/prometheus/slis prints it. The only check,
// `ping`, appears after the first request to `/healthz`.
function printSliMetrics(pings: number, startSeconds: number): string {
  const startTimeLines = [
    '# HELP process_start_time_seconds [ALPHA] Start time of the process since unix epoch in seconds.',
    '# TYPE process_start_time_seconds gauge',
    `process_start_time_seconds ${startSeconds}`,
    '',
  ]
  if (pings === 0) return startTimeLines.join('\n')
  return [
    '# HELP kubernetes_healthcheck [STABLE] This metric records the result of a single healthcheck.',
    '# TYPE kubernetes_healthcheck gauge',
    'kubernetes_healthcheck{name="ping",type="healthz"} 1',
    '# HELP kubernetes_healthchecks_total [STABLE] This metric records the results of all healthcheck.',
    '# TYPE kubernetes_healthchecks_total counter',
    `kubernetes_healthchecks_total{name="ping",status="success",type="healthz"} ${pings}`,
    ...startTimeLines,
  ].join('\n')
}

/**
 * Calls `listen` every five seconds until it succeeds. With `isFatal`, throws the first error instead. Returns
 * `undefined` if the signal aborts first. `name` is `healthz` or `metrics`, and appears in the log.
 */
export async function listenUntilBound(
  name: string,
  listen: () => Promise<Endpoints>,
  options: { readonly clock: Clock; readonly log: Log; readonly isFatal: boolean; readonly signal: AbortSignal },
): Promise<Endpoints | undefined> {
  let lastError: string | undefined
  while (!options.signal.aborted) {
    try {
      return await listen()
    } catch (error) {
      if (options.isFatal) throw error
      const err = error instanceof Error ? error.message : String(error)
      const isAddressInUse = (error as NodeJS.ErrnoException).code === 'EADDRINUSE'
      const freePortAdvice = isAddressInUse ? 'stop the process on this port, which may be another kube-proxy, or ' : ''
      const fix = `${freePortAdvice}change ${name}BindAddress`
      if (err !== lastError) options.log.error(`${name} server failed to listen; retrying every 5s`, { err, fix })
      lastError = err
      await options.clock.sleep(5000, options.signal)
    }
  }
  return undefined
}
