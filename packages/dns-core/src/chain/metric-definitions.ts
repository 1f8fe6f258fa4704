// Defines the Prometheus metrics of the DNS server. Those named `coredns_*` follow CoreDNS (plugin/metrics and each
// plugin's metrics.go), and those named `kubewire_*` are additions. Code that records a metric passes its name, and
// label values in the order given here.

/** The definition of a Prometheus metric. Histogram buckets are upper bounds, in the unit that the name states. */
export interface MetricDefinition {
  readonly name: string
  readonly kind: 'counter' | 'gauge' | 'histogram'
  readonly help: string
  readonly labels: readonly string[]
  readonly buckets?: readonly number[]
}

const requestBuckets = exponentialBuckets(0.00025, 2, 16)
// COMPAT: 8291 looks like a typo for 8191, but it is the bound that CoreDNS uses.
const sizeBuckets = [0, 100, 200, 300, 400, 511, 1023, 2047, 4095, 8291, 16e3, 32e3, 48e3, 64e3]
const zoneLabels = ['server', 'zone', 'view'] as const
const cacheLabels = ['server', 'zones', 'view'] as const
const cacheTypeLabels = ['server', 'type', 'zones', 'view'] as const
const templateFailureLabels = ['server', 'zone', 'view', 'class', 'type', 'section', 'template'] as const

// biome-ignore format: a table
/** The name, kind, labels and buckets of every metric. */
export const metricDefinitions: readonly MetricDefinition[] = [
  gauge('coredns_build_info', ['version', 'revision', 'goversion'], 'Version of this program.'),
  counter('coredns_panics_total', [], 'Unexpected exceptions that the server recovered from.'),
  gauge('coredns_plugin_enabled', [...zoneLabels, 'name'], 'Plugins in use.'),
  counter('coredns_dns_requests_total', [...zoneLabels, 'proto', 'family', 'type'], 'DNS queries received.'),
  histogram('coredns_dns_request_duration_seconds', zoneLabels, requestBuckets, 'Time taken to answer a query.'),
  histogram('coredns_dns_request_size_bytes', [...zoneLabels, 'proto'], sizeBuckets, 'Size of queries.'),
  counter('coredns_dns_do_requests_total', zoneLabels, 'Queries with the DO bit.'),
  histogram('coredns_dns_response_size_bytes', [...zoneLabels, 'proto'], sizeBuckets, 'Size of replies.'),
  counter('coredns_dns_responses_total', [...zoneLabels, 'rcode', 'plugin'], 'Replies by code and plugin.'),
  counter('coredns_dns_https_responses_total', ['server', 'status'], 'DNS over HTTPS replies by status.'),
  counter('kubewire_dns_shed_total', ['kind'], 'Queries, connections and log writes dropped to stay within the memory limit.'),
  counter('kubewire_forward_merged_total', [], 'Queries that shared the upstream exchange of an identical query.'),
  counter('kubewire_connections_refused_total', ['server', 'reason'], 'Connections closed because a connection limit was reached.'),
  histogram('coredns_kubernetes_dns_programming_duration_seconds', ['service_kind'], exponentialBuckets(0.001, 2, 20), 'Time from an endpoint change until DNS reflects it.'),
  histogram('coredns_kubernetes_rest_client_request_duration_seconds', ['verb', 'host'], exponentialBuckets(0.001, 2, 15), 'Latency of API server requests.'),
  histogram('coredns_kubernetes_rest_client_rate_limiter_duration_seconds', ['verb', 'host'], exponentialBuckets(0.001, 2, 15), 'Time API server requests waited for the rate limiter.'),
  counter('coredns_kubernetes_rest_client_requests_total', ['code', 'method', 'host'], 'API requests.'),
  gauge('coredns_cache_entries', cacheTypeLabels, 'Entries in the cache.'),
  counter('coredns_cache_requests_total', cacheLabels, 'Cache lookups.'),
  counter('coredns_cache_hits_total', cacheTypeLabels, 'Answers from the cache.'),
  counter('coredns_cache_misses_total', cacheLabels, 'Cache misses.'),
  counter('coredns_cache_prefetch_total', cacheLabels, 'Cache entries prefetched.'),
  counter('coredns_cache_drops_total', cacheLabels, 'Replies that did not match their question.'),
  counter('coredns_cache_served_stale_total', cacheLabels, 'Responses served from expired cache entries.'),
  counter('coredns_cache_evictions_total', cacheTypeLabels, 'Cache entries evicted.'),
  counter('kubewire_cache_changes_total', [], 'Entries dropped because an object of the cluster changed.'),
  counter('coredns_forward_healthcheck_broken_total', [], 'Times that all upstreams were unhealthy.'),
  counter('coredns_forward_max_concurrent_rejects_total', [], 'Queries rejected by max_concurrent.'),
  histogram('coredns_proxy_request_duration_seconds', ['proxy_name', 'to', 'rcode'], requestBuckets, 'Latency of upstream responses.'),
  counter('coredns_proxy_healthcheck_failures_total', ['proxy_name', 'to'], 'Failed upstream health checks.'),
  counter('coredns_proxy_conn_cache_hits_total', ['proxy_name', 'to', 'proto'], 'Upstream queries sent on a reused connection.'),
  counter('coredns_proxy_conn_cache_misses_total', ['proxy_name', 'to', 'proto'], 'Upstream queries that opened a connection.'),
  histogram('coredns_health_request_duration_seconds', [], exponentialBuckets(0.00025, 10, 5), 'How long a request for /health would wait, measured once a second.'),
  counter('coredns_health_request_failures_total', [], 'Times that a request for /health would have waited more than 3 s.'),
  counter('coredns_reload_failed_total', [], 'Failed reloads of the Corefile or a file that it serves; the previous version stayed active.'),
  gauge('kubewire_dns_reload_failing', [], '1 while the Corefile, or a file that it serves, is not the active version because its reload failed.'),
  gauge('coredns_reload_version_info', ['hash', 'value'], 'Hash of the active configuration.'),
  gauge('coredns_hosts_entries', ['hostsfile'], 'Entries of the hosts plugin.'),
  gauge('coredns_hosts_reload_timestamp_seconds', [], 'When hosts files were read.'),
  counter('coredns_autopath_success_total', ['server'], 'Queries that autopath resolved.'),
  counter('coredns_template_matches_total', [...zoneLabels, 'class', 'type'], 'Queries that matched a template.'),
  counter('coredns_template_template_failures_total', templateFailureLabels, 'Templates that failed.'),
  counter('coredns_template_rr_failures_total', templateFailureLabels, 'Templates whose output was not a valid record.'),
  counter('coredns_acl_blocked_requests_total', zoneLabels, 'Queries blocked.'),
  counter('coredns_acl_filtered_requests_total', zoneLabels, 'Queries filtered.'),
  counter('coredns_acl_dropped_requests_total', zoneLabels, 'Queries dropped.'),
  counter('coredns_acl_allowed_requests_total', ['server', 'view'], 'Queries allowed.'),
  counter('coredns_dns64_requests_translated_total', ['server'], 'Translated queries.'),
  counter('coredns_local_localhost_requests_total', [], 'Queries for localhost names.'),
]

/**
 * The query types that get their own value in the `type` label. All others count as `other` (CoreDNS
 * plugin/metrics/vars).
 */
export const monitoredTypes: ReadonlySet<string> = new Set(
  'A AAAA ANY AXFR CNAME DNSKEY DS HTTPS IXFR MX NS NSEC NSEC3 PTR RRSIG SOA SRV SVCB TXT'.split(' '),
)

function counter(name: string, labels: readonly string[], help: string): MetricDefinition {
  return { name, kind: 'counter', help, labels }
}

function gauge(name: string, labels: readonly string[], help: string): MetricDefinition {
  return { name, kind: 'gauge', help, labels }
}

function histogram(
  name: string,
  labels: readonly string[],
  buckets: readonly number[],
  help: string,
): MetricDefinition {
  return { name, kind: 'histogram', help, labels, buckets }
}

/** Returns `count` upper bounds. The first is `start`, and each later one is `factor` times the previous one. */
function exponentialBuckets(start: number, factor: number, count: number): number[] {
  return Array.from({ length: count }, (_, i) => start * factor ** i)
}
