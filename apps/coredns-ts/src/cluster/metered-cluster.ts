// Adds rate limits and the `coredns_kubernetes_rest_client_*` metrics to a Kubernetes API client (`Cluster`). The
// limits are the options `apiserver_qps`, `apiserver_burst` and `apiserver_max_inflight` of the `kubernetes` plugin.
// A limit of 0 selects the default rate or burst, and means no limit on the requests in flight.
// COMPAT: CoreDNS accepts these three options, but they have no effect there.

import type { ClusterAccess, MetricsPort } from '@kubewire/dns-core'
import { type Cluster, type ResourceSource, rateLimiters, WatchError } from '@kubewire/informer'
import type { KubeObject } from '@kubewire/kube-model'

export interface MeterOptions {
  readonly limits: Pick<ClusterAccess, 'qps' | 'burst' | 'maxInflight'>
  /** The API server's `host:port`, used as a metric label. */
  readonly host: string
  readonly metrics: MetricsPort
}

/** client-go's default rate limits (rest.DefaultQPS, rest.DefaultBurst). */
const clientDefaults = { perSecond: 5, burst: 10 }

/**
 * Returns a client whose list and watch requests are rate-limited and counted. Other API calls, which go through
 * `cluster.request`, are neither limited nor counted.
 */
export function meterCluster(cluster: Cluster, options: MeterOptions): Cluster {
  const send = createLimitedSender(options)
  return {
    ...cluster,
    source<T extends KubeObject>(...args: Parameters<Cluster['source']>): ResourceSource<T> {
      const source = cluster.source<T>(...(args as Parameters<typeof cluster.source<T>>))
      return {
        list: (query, signal) => send(() => source.list(query, signal)),
        watch: (query, signal) => send(() => source.watch(query, signal)),
      }
    },
    request: (request) => cluster.request(request),
    close: () => cluster.close(),
  }
}

/** Returns a function that runs a request once the rate limit and `maxInflight` allow it, and records its metrics. */
function createLimitedSender({ limits, host, metrics }: MeterOptions): <T>(run: () => Promise<T>) => Promise<T> {
  const bucket = rateLimiters.bucket<string>({
    perSecond: limits.qps > 0 ? limits.qps : clientDefaults.perSecond,
    burst: limits.burst > 0 ? limits.burst : clientDefaults.burst,
  })
  // Each request in flight has one of the `maxInflight` slots. These are the requests that wait for one.
  const slotWaiters: (() => void)[] = []
  let inFlight = 0
  const acquireTokenAndSlot = async (): Promise<void> => {
    // `when` reserves a token and returns how long to wait for it. Its argument, a work queue key, is unused here.
    const delayMs = bucket.when('')
    if (delayMs > 0) await new Promise((resolve) => setTimeout(resolve, delayMs))
    const hasFreeSlot = limits.maxInflight === 0 || inFlight < limits.maxInflight
    if (hasFreeSlot) inFlight++
    else await new Promise<void>((resolve) => slotWaiters.push(resolve))
  }
  // A finishing request passes its slot directly to the next waiter, so that a new request cannot overtake the queue.
  const releaseSlot = (): void => {
    const next = slotWaiters.shift()
    if (next === undefined) inFlight--
    else next()
  }
  return async (run) => {
    const queuedMs = performance.now()
    await acquireTokenAndSlot()
    const startMs = performance.now()
    metrics.observe(
      'coredns_kubernetes_rest_client_rate_limiter_duration_seconds',
      ['GET', host],
      (startMs - queuedMs) / 1000,
    )
    let code = '200'
    try {
      return await run()
    } catch (cause) {
      code = cause instanceof WatchError && cause.status?.code !== undefined ? String(cause.status.code) : '<error>'
      throw cause
    } finally {
      // A watch counts as in flight only until its response headers arrive, as in CoreDNS's client.
      releaseSlot()
      const seconds = (performance.now() - startMs) / 1000
      metrics.observe('coredns_kubernetes_rest_client_request_duration_seconds', ['GET', host], seconds)
      metrics.add('coredns_kubernetes_rest_client_requests_total', [code, 'GET', host])
    }
  }
}
