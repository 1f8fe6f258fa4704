// Records the two client-go metrics that kube-proxy dashboards use. `serve` wraps the API client with them. The names,
// labels and buckets are from k8s.io/component-base metrics/prometheus/restclient.

import type { Metrics } from '@kubewire/daemon-kit'
import { type Cluster, WatchError } from '@kubewire/informer'

/**
 * Wraps an API client so that its lists, watches and requests are counted and timed. `host` is the API server's
 * `host:port`.
 */
export type WithRequestMetrics = (cluster: Cluster, host: string) => Cluster

/** Registers the metrics and returns the wrapper. A watch is timed until its response headers arrive. */
export function createRestClientMetrics(metrics: Metrics): WithRequestMetrics {
  const requests = metrics.counter({
    name: 'rest_client_requests_total',
    help: '[ALPHA] Number of HTTP requests, partitioned by status code, method, and host.',
    labelNames: ['code', 'host', 'method'],
  })
  const seconds = metrics.histogram({
    name: 'rest_client_request_duration_seconds',
    help: '[ALPHA] Request latency in seconds. Broken down by verb, and host.',
    labelNames: ['host', 'verb'],
    buckets: [0.005, 0.025, 0.1, 0.25, 0.5, 1, 2, 4, 8, 15, 30, 60],
  })
  const recordRequest = async <T>(host: string, method: string, send: () => Promise<T>): Promise<T> => {
    const endTimer = seconds.startTimer({ host, verb: method })
    // The client does not expose the status of a successful response, so infer it. The proxy's only POST creates an
    // Event.
    let code = method === 'POST' ? '201' : '200'
    try {
      return await send()
    } catch (error) {
      // Despite its name, `WatchError` is also the client's error for lists and other requests.
      const status = error instanceof WatchError ? error.status?.code : undefined
      code = String(status ?? '<error>')
      throw error
    } finally {
      endTimer()
      requests.inc({ code, host, method })
    }
  }
  return (cluster, host) => ({
    source(resource, scope) {
      const source = cluster.source(resource, scope)
      return {
        ...source,
        list: (options, signal) => recordRequest(host, 'GET', () => source.list(options, signal)),
        watch: (options, signal) => recordRequest(host, 'GET', () => source.watch(options, signal)),
      }
    },
    request: (request) => recordRequest(host, request.method, () => cluster.request(request)),
    close: () => cluster.close(),
  })
}
