// Sets up the proxy's Prometheus metrics for `serve`. metric-definitions.ts has their names, labels and buckets. This
// file selects those of the proxy mode, sets their initial values, and connects the packet counters to the kernel.

import { createMetrics, type Metrics } from '@kubewire/daemon-kit'
import { invalidCounter, localhostCounter } from '@kubewire/iptables-gen/internal'
import type { Nfacct } from '../kernel/nfacct.ts'
import { type Counter, type DefinedMetrics, defineMetrics } from './metric-definitions.ts'

/** The proxy's metrics and their registry. */
export interface ProxyMetrics extends DefinedMetrics {
  readonly registry: Metrics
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
  const metrics = { registry, ...defineMetrics(registry) }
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
  unregisterUnusedMetrics(registry, mode)
  return metrics
}

/** Unregisters the metrics of the other proxy mode, which have that mode in their names, and the packet counters. */
function unregisterUnusedMetrics({ registry: promClientRegistry }: Metrics, mode: string): void {
  const otherModeInfix = mode === 'nftables' ? '_iptables_' : '_nftables_'
  const isOmitted = (name: string): boolean => packetCounterNames.includes(name) || name.includes(otherModeInfix)
  for (const { name } of promClientRegistry.getMetricsAsArray())
    if (isOmitted(name)) promClientRegistry.removeSingleMetric(name)
}

// These metrics need nfacct, the kernel's named packet counters, which a node may lack. They are therefore unregistered
// until `registerPacketCounters` is called.
const packetCounterNames = [
  'kubeproxy_iptables_ct_state_invalid_dropped_packets_total',
  'kubeproxy_iptables_localhost_nodeports_accepted_packets_total',
]

/** Registers the two packet counters, and makes them read the kernel's nfacct counters on every scrape. */
export function registerPacketCounters(metrics: ProxyMetrics, nfacct: Nfacct): void {
  const { registry: promClientRegistry } = metrics.registry
  const readOnScrape = (counter: Counter, name: string): void => {
    promClientRegistry.registerMetric(counter)
    // The Prometheus client calls `collect` before it prints a metric.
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
