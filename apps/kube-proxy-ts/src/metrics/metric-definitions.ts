// Defines the proxy's Prometheus metrics: those of kube-proxy, with the same names, labels and buckets, and a few of
// its own, whose names start with `kubewire_`.
// Source: kube-proxy 1.37 pkg/proxy/metrics/metrics.go.

import type { Metrics } from '@kubewire/daemon-kit'

export type Counter = ReturnType<Metrics['counter']>
type Gauge = ReturnType<Metrics['gauge']>
type Histogram = ReturnType<Metrics['histogram']>

/** The metrics of both proxy modes. */
export interface DefinedMetrics {
  readonly syncSeconds: Histogram
  readonly fullSyncSeconds: Histogram
  readonly partialSyncSeconds: Histogram
  readonly lastSyncTimestamp: Gauge
  readonly lastQueuedTimestamp: Gauge
  readonly networkProgrammingSeconds: Histogram
  readonly endpointChangesPending: Gauge
  readonly endpointChanges: Counter
  readonly serviceChangesPending: Gauge
  readonly serviceChanges: Counter
  readonly rulesTotal: Gauge
  readonly rulesLastSync: Gauge
  readonly restoreFailures: Counter
  readonly partialRestoreFailures: Counter
  readonly nftSyncFailures: Counter
  readonly nftCleanupFailures: Counter
  readonly noLocalEndpoints: Gauge
  readonly conntrackSeconds: Histogram
  readonly conntrackEntriesDeleted: Counter
  readonly healthzResponses: Counter
  readonly livezResponses: Counter
  readonly invalidPacketsDropped: Counter
  readonly localhostPacketsAccepted: Counter
  /** This metric and the following ones do not exist in kube-proxy. */
  readonly foreignChanges: Counter
  readonly restartPending: Gauge
  readonly leftoverRemovalFailures: Counter
}

const syncBuckets: number[] = Array.from({ length: 15 }, (_, i) => 0.001 * 2 ** i)
const latencyBuckets: number[] = [0.25, 0.5, ...range(1, 59, 1), ...range(60, 115, 5), ...range(120, 300, 30)]
const familyLabel = ['ip_family']

function range(first: number, last: number, step: number): readonly number[] {
  return Array.from({ length: (last - first) / step + 1 }, (_, i) => first + i * step)
}

/** Registers the metrics of both proxy modes, in the order in which `/metrics` lists them. */
export function defineMetrics(metrics: Metrics): DefinedMetrics {
  return {
    // The duration and time of syncs.
    syncSeconds: metrics.histogram({
      name: 'kubeproxy_sync_proxy_rules_duration_seconds',
      help: alpha('SyncProxyRules latency in seconds'),
      labelNames: familyLabel,
      buckets: syncBuckets,
    }),
    fullSyncSeconds: metrics.histogram({
      name: 'kubeproxy_sync_full_proxy_rules_duration_seconds',
      help: alpha('SyncProxyRules latency in seconds for full resyncs'),
      labelNames: familyLabel,
      buckets: syncBuckets,
    }),
    partialSyncSeconds: metrics.histogram({
      name: 'kubeproxy_sync_partial_proxy_rules_duration_seconds',
      help: alpha('SyncProxyRules latency in seconds for partial resyncs'),
      labelNames: familyLabel,
      buckets: syncBuckets,
    }),
    lastSyncTimestamp: metrics.gauge({
      name: 'kubeproxy_sync_proxy_rules_last_timestamp_seconds',
      help: alpha('The last time proxy rules were successfully synced'),
      labelNames: familyLabel,
    }),
    lastQueuedTimestamp: metrics.gauge({
      name: 'kubeproxy_sync_proxy_rules_last_queued_timestamp_seconds',
      help: alpha('The last time a sync of proxy rules was queued'),
      labelNames: familyLabel,
    }),
    networkProgrammingSeconds: metrics.histogram({
      name: 'kubeproxy_network_programming_duration_seconds',
      help: alpha('In Cluster Network Programming Latency in seconds'),
      labelNames: familyLabel,
      buckets: latencyBuckets,
    }),
    // Changes to EndpointSlices and Services.
    endpointChangesPending: metrics.gauge({
      name: 'kubeproxy_sync_proxy_rules_endpoint_changes_pending',
      help: alpha('Pending proxy rules Endpoint changes'),
    }),
    endpointChanges: metrics.counter({
      name: 'kubeproxy_sync_proxy_rules_endpoint_changes_total',
      help: alpha('Cumulative proxy rules Endpoint changes'),
    }),
    serviceChangesPending: metrics.gauge({
      name: 'kubeproxy_sync_proxy_rules_service_changes_pending',
      help: alpha('Pending proxy rules Service changes'),
    }),
    serviceChanges: metrics.counter({
      name: 'kubeproxy_sync_proxy_rules_service_changes_total',
      help: alpha('Cumulative proxy rules Service changes'),
    }),
    // iptables mode only.
    rulesTotal: metrics.gauge({
      name: 'kubeproxy_sync_proxy_rules_iptables_total',
      help: alpha('Total number of iptables rules owned by kube-proxy'),
      labelNames: ['table', 'ip_family'],
    }),
    rulesLastSync: metrics.gauge({
      name: 'kubeproxy_sync_proxy_rules_iptables_last',
      help: alpha('Number of iptables rules written by kube-proxy in last sync'),
      labelNames: ['table', 'ip_family'],
    }),
    restoreFailures: metrics.counter({
      name: 'kubeproxy_sync_proxy_rules_iptables_restore_failures_total',
      help: alpha('Cumulative proxy iptables restore failures'),
      labelNames: familyLabel,
    }),
    partialRestoreFailures: metrics.counter({
      name: 'kubeproxy_sync_proxy_rules_iptables_partial_restore_failures_total',
      help: alpha('Cumulative proxy iptables partial restore failures'),
      labelNames: familyLabel,
    }),
    // nftables mode only.
    nftSyncFailures: metrics.counter({
      name: 'kubeproxy_sync_proxy_rules_nftables_sync_failures_total',
      help: alpha('Cumulative proxy nftables sync failures'),
      labelNames: familyLabel,
    }),
    nftCleanupFailures: metrics.counter({
      name: 'kubeproxy_sync_proxy_rules_nftables_cleanup_failures_total',
      help: alpha('Cumulative proxy nftables cleanup failures'),
      labelNames: familyLabel,
    }),
    // Services, conntrack and health checks.
    noLocalEndpoints: metrics.gauge({
      name: 'kubeproxy_sync_proxy_rules_no_local_endpoints_total',
      help: alpha('Number of services with a Local traffic policy and no endpoints'),
      labelNames: ['traffic_policy', 'ip_family'],
    }),
    conntrackSeconds: metrics.histogram({
      name: 'kubeproxy_conntrack_reconciler_sync_duration_seconds',
      help: alpha('ReconcileConntrackFlowsLatency latency in seconds'),
      labelNames: familyLabel,
      buckets: syncBuckets,
    }),
    conntrackEntriesDeleted: metrics.counter({
      name: 'kubeproxy_conntrack_reconciler_deleted_entries_total',
      help: alpha('Cumulative conntrack flows deleted by conntrack reconciler'),
      labelNames: familyLabel,
    }),
    healthzResponses: metrics.counter({
      name: 'kubeproxy_proxy_healthz_total',
      help: alpha('Cumulative proxy healthz HTTP status'),
      labelNames: ['code'],
    }),
    livezResponses: metrics.counter({
      name: 'kubeproxy_proxy_livez_total',
      help: alpha('Cumulative proxy livez HTTP status'),
      labelNames: ['code'],
    }),
    // A packet counter of iptables mode.
    invalidPacketsDropped: metrics.counter({
      name: 'kubeproxy_iptables_ct_state_invalid_dropped_packets_total',
      help: alpha('packets dropped by iptables to work around conntrack problems'),
    }),
    // Metrics that kube-proxy does not have.
    foreignChanges: metrics.counter({
      name: 'kubewire_proxy_foreign_changes_total',
      help: 'Number of resyncs because another process modified the installed rules',
      labelNames: ['ip_family', 'found_by'],
    }),
    restartPending: metrics.gauge({
      name: 'kubewire_proxy_config_restart_pending',
      help: '1 while the configuration file differs from the running configuration',
    }),
    leftoverRemovalFailures: metrics.counter({
      name: 'kubewire_proxy_leftover_removal_failures_total',
      help: 'Number of failed attempts to remove the rules of another proxy mode or iptables variant',
    }),
    // A packet counter of iptables mode.
    localhostPacketsAccepted: metrics.counter({
      name: 'kubeproxy_iptables_localhost_nodeports_accepted_packets_total',
      help: alpha('Number of packets accepted on nodeports of loopback interface'),
    }),
  }
}

function alpha(help: string): string {
  return `[ALPHA] ${help}`
}
