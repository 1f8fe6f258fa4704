// Records the outcome of a sync in kube-proxy's metrics, and logs a failure. The proxier (family-proxier.ts) calls one
// of the two functions after each attempt to install the rules of an IP family.

import type { Clock, Log } from '@kubewire/daemon-kit'
import { wallClockMs } from '@kubewire/daemon-kit/internal'
import type { BuiltRuleset } from '@kubewire/iptables-gen'
import { countRules } from '@kubewire/iptables-gen/internal'
import { messageOf } from '@kubewire/kube-model/internal'
import type { WrittenRuleCounts } from '../kernel/rule-backend.ts'
import type { ProxyMetrics } from '../metrics/metrics.ts'
import { suggestFix } from '../report/suggest-fix.ts'

interface SyncMetricsOptions {
  readonly metrics: ProxyMetrics
  readonly clock: Clock
  readonly log: Log
  readonly isNftables?: boolean
}

interface SuccessfulSync {
  /** The generated rules that were installed. */
  readonly built: BuiltRuleset
  /** Whether all rules were regenerated, rather than only those of the changed Services. */
  readonly isFullSync: boolean
  readonly startMs: number
  readonly writtenRuleCounts: WrittenRuleCounts | undefined
  /** The value of the metric label: `IPv4` or `IPv6`. */
  readonly ip_family: string
}

export function recordSuccess(result: SuccessfulSync, { metrics, clock }: SyncMetricsOptions): void {
  const { built, isFullSync, startMs, writtenRuleCounts, ip_family } = result
  const { tables } = built.ruleset
  // Only the iptables backend reports how many rules it wrote.
  if (writtenRuleCounts !== undefined)
    for (const table of ['filter', 'nat'] as const) {
      metrics.rulesTotal.set({ table, ip_family }, countRules(tables[table]))
      metrics.rulesLastSync.set({ table, ip_family }, writtenRuleCounts[table] ?? 0)
    }
  metrics.noLocalEndpoints.set({ traffic_policy: 'internal', ip_family }, built.noLocalEndpoints.internal)
  metrics.noLocalEndpoints.set({ traffic_policy: 'external', ip_family }, built.noLocalEndpoints.external)
  const seconds = (clock.nowMs() - startMs) / 1000
  const histogram = isFullSync ? metrics.fullSyncSeconds : metrics.partialSyncSeconds
  histogram.observe({ ip_family }, seconds)
  metrics.lastSyncTimestamp.set({ ip_family }, wallClockMs(clock) / 1000)
}

export function recordFailure(
  error: unknown,
  isFullSync: boolean,
  ip_family: string,
  options: SyncMetricsOptions,
): void {
  const { metrics, log, isNftables } = options
  if (isNftables) metrics.nftSyncFailures.inc({ ip_family })
  else metrics.restoreFailures.inc({ ip_family })
  if (!isNftables && !isFullSync) metrics.partialRestoreFailures.inc({ ip_family })
  log.error(`Failed to sync ${isNftables ? 'nftables' : 'iptables'} rules; will retry`, {
    family: ip_family,
    err: messageOf(error),
    fix: suggestFix(error),
  })
}
