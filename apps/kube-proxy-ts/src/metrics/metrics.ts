// Defines the proxy's Prometheus metrics: those of kube-proxy, with the same names, labels and buckets, and a few of
// its own, whose names start with `kubewire_`.
// Source: kube-proxy 1.37 pkg/proxy/metrics/metrics.go.

import { createMetrics, type Metrics } from '@kubewire/daemon-kit'
import { invalidCounter, localhostCounter } from '@kubewire/iptables-gen'
import type { Nfacct } from '../kernel/nfacct.ts'
import { kubernetesVersion } from '../kubernetes-version.ts'

const syncBuckets: number[] = Array.from({ length: 15 }, (_, i) => 0.001 * 2 ** i)
const latencyBuckets: number[] = [0.25, 0.5, ...range(1, 59, 1), ...range(60, 115, 5), ...range(120, 300, 30)]
const familyLabel = ['ip_family']

function range(first: number, last: number, step: number): readonly number[] {
  return Array.from({ length: (last - first) / step + 1 }, (_, i) => first + i * step)
}

type Counter = ReturnType<Metrics['counter']>
type Gauge = ReturnType<Metrics['gauge']>
type Histogram = ReturnType<Metrics['histogram']>

/** The proxy's metrics and their registry. */
export interface ProxyMetrics {
  readonly registry: Metrics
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

/**
 * Registers the metrics of a proxy mode, and omits those of the other mode. Per-family counters are initialized to 0
 * for each of `families`, which are the values of the `ip_family` label: `IPv4` or `IPv6`.
 */
export function createProxyMetrics(
  families: readonly string[],
  mode = 'iptables',
  registry: Metrics = createMetrics(),
): ProxyMetrics {
  const metrics = {
    registry,
    ...registerSyncMetrics(registry),
    ...registerChangeMetrics(registry),
    ...registerOtherMetrics(registry),
  }
  registerBuildInfo(registry)
  for (const ip_family of families) {
    metrics.restoreFailures.inc({ ip_family }, 0)
    metrics.partialRestoreFailures.inc({ ip_family }, 0)
    metrics.nftSyncFailures.inc({ ip_family }, 0)
    metrics.nftCleanupFailures.inc({ ip_family }, 0)
    metrics.conntrackEntriesDeleted.inc({ ip_family }, 0)
    // `found_by` says how another process's change was detected: `canary` if an empty marker chain vanished in a flush,
    // or `audit` if the periodic comparison of the kernel's rules with the installed ones found it.
    for (const found_by of ['canary', 'audit']) metrics.foreignChanges.inc({ ip_family, found_by }, 0)
  }
  // Unregister the metrics of the other proxy mode, and the packet counters until `registerPacketCounters` enables them.
  const otherModeInfix = mode === 'nftables' ? '_iptables_' : '_nftables_'
  const isOmitted = (name: string): boolean => packetCounterNames.includes(name) || name.includes(otherModeInfix)
  const promClientRegistry = registry.registry
  for (const { name } of promClientRegistry.getMetricsAsArray())
    if (isOmitted(name)) promClientRegistry.removeSingleMetric(name)
  return metrics
}

// Registers `kubernetes_build_info`, which alerts use to compare the versions of cluster components.
function registerBuildInfo(registry: Metrics): void {
  const labels = {
    build_date: '',
    compiler: 'node',
    git_commit: '',
    git_tree_state: '',
    git_version: `v${kubernetesVersion}`,
    go_version: '',
    major: kubernetesVersion.split('.')[0] ?? '',
    minor: kubernetesVersion.split('.')[1] ?? '',
    platform: 'linux',
  }
  const help =
    "[BETA] A metric with a constant '1' value labeled by major, minor, git version, git commit, git tree state, build date, Go version, and compiler from which Kubernetes was built, and platform on which it is running."
  registry.gauge({ name: 'kubernetes_build_info', help, labelNames: Object.keys(labels) }).set(labels, 1)
}

// These metrics need nfacct, the kernel's named packet counters, which a node may lack. They are therefore unregistered
// until `registerPacketCounters` is called.
const packetCounterNames = [
  'kubeproxy_iptables_ct_state_invalid_dropped_packets_total',
  'kubeproxy_iptables_localhost_nodeports_accepted_packets_total',
]

/** Registers the two packet counters, and makes them read the kernel's nfacct counters on every scrape. */
export function registerPacketCounters(metrics: ProxyMetrics, nfacct: Nfacct): void {
  const readOnScrape = (counter: Counter, name: string): void => {
    metrics.registry.registry.registerMetric(counter)
    // prom-client calls `collect` before it prints a metric.
    Object.assign(counter, {
      async collect() {
        const packets = await nfacct.readPacketCount(name)
        if (packets === undefined) return
        // A counter cannot be set, so reset it and add the kernel's total.
        counter.reset()
        counter.inc(packets)
      },
    })
  }
  readOnScrape(metrics.invalidPacketsDropped, invalidCounter)
  readOnScrape(metrics.localhostPacketsAccepted, localhostCounter)
}

function alpha(help: string): string {
  return `[ALPHA] ${help}`
}

function registerSyncMetrics(
  metrics: Metrics,
): Pick<
  ProxyMetrics,
  | 'syncSeconds'
  | 'fullSyncSeconds'
  | 'partialSyncSeconds'
  | 'lastSyncTimestamp'
  | 'lastQueuedTimestamp'
  | 'networkProgrammingSeconds'
> {
  return {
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
  }
}

function registerChangeMetrics(
  metrics: Metrics,
): Pick<
  ProxyMetrics,
  | 'endpointChangesPending'
  | 'endpointChanges'
  | 'serviceChangesPending'
  | 'serviceChanges'
  | 'rulesTotal'
  | 'rulesLastSync'
  | 'restoreFailures'
  | 'partialRestoreFailures'
  | 'nftSyncFailures'
  | 'nftCleanupFailures'
  | 'noLocalEndpoints'
> {
  return {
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
    noLocalEndpoints: metrics.gauge({
      name: 'kubeproxy_sync_proxy_rules_no_local_endpoints_total',
      help: alpha('Number of services with a Local traffic policy and no endpoints'),
      labelNames: ['traffic_policy', 'ip_family'],
    }),
  }
}

function registerOtherMetrics(
  metrics: Metrics,
): Pick<
  ProxyMetrics,
  | 'conntrackSeconds'
  | 'conntrackEntriesDeleted'
  | 'healthzResponses'
  | 'livezResponses'
  | 'invalidPacketsDropped'
  | 'localhostPacketsAccepted'
  | 'foreignChanges'
  | 'restartPending'
  | 'leftoverRemovalFailures'
> {
  return {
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
    invalidPacketsDropped: metrics.counter({
      name: 'kubeproxy_iptables_ct_state_invalid_dropped_packets_total',
      help: alpha('packets dropped by iptables to work around conntrack problems'),
    }),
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
    localhostPacketsAccepted: metrics.counter({
      name: 'kubeproxy_iptables_localhost_nodeports_accepted_packets_total',
      help: alpha('Number of packets accepted on nodeports of loopback interface'),
    }),
  }
}
