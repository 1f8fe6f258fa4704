// Computes the health of the proxy for `/healthz`, `/livez` and the health check node ports, as pure functions over an
// immutable state. A sync writes the rules of one IP family to the kernel. A family that has Services is unhealthy once
// a requested sync has been pending for twice `syncPeriod`.
// Source: kube-proxy 1.36 pkg/proxy/healthcheck/proxy_health.go.

import type { Node } from '@kubewire/kube-model'

/** The sync state of one IP family. Times are in milliseconds on the monotonic clock. */
export interface FamilyHealth {
  /** The time of the last successful sync, or of the family's start if there was none. Unset before the start. */
  readonly updatedAtMs?: number
  /** The time of the oldest pending sync request. Unset if none is pending. */
  readonly queuedAtMs?: number
  /** The family has no Services, so it counts as healthy even if its syncs fail. */
  readonly hasNoServices?: boolean
}

/** The sync state of each IP family, keyed by `IPv4` or `IPv6`. */
export interface ProxyHealth {
  readonly families: { readonly [family: string]: FamilyHealth }
}

/** The HTTP response of a health endpoint. */
export interface HealthResponse {
  readonly status: 200 | 503
  readonly headers: { readonly [name: string]: string }
  readonly body: string
}

/** The state before any IP family has started. */
export const initialHealth: ProxyHealth = { families: {} }

/** Records that a family has synced successfully or has just started, and clears its pending request. */
export function withSyncSucceeded(health: ProxyHealth, family: string, nowMs: number): ProxyHealth {
  return { families: { ...health.families, [family]: { updatedAtMs: nowMs } } }
}

/**
 * Records a sync request. If one is already pending, its earlier time is kept.
 */
export function withSyncQueued(health: ProxyHealth, family: string, nowMs: number, hasNoServices = false): ProxyHealth {
  const current = health.families[family]
  if (current?.queuedAtMs !== undefined && current.hasNoServices === hasNoServices) return health
  const queuedAtMs = current?.queuedAtMs ?? nowMs
  return { families: { ...health.families, [family]: { ...current, queuedAtMs, hasNoServices } } }
}

/** Reports whether the family has no Services, or has no sync that has been pending for twice the sync period. */
function isFamilyHealthy(family: FamilyHealth, nowMs: number, syncPeriodMs: number): boolean {
  return family.hasNoServices || family.queuedAtMs === undefined || nowMs - family.queuedAtMs < 2 * syncPeriodMs
}

/** Reports whether every family that has started is healthy. */
export function isHealthy(health: ProxyHealth, nowMs: number, syncPeriodMs: number): boolean {
  return Object.values(health.families).every(
    (family) => family.updatedAtMs === undefined || isFamilyHealthy(family, nowMs, syncPeriodMs),
  )
}

const autoscalerTaint = 'ToBeDeletedByClusterAutoscaler'

/**
 * Reports whether load balancers may send traffic to this node: it exists, is not being deleted, and is not tainted for
 * removal by the cluster autoscaler.
 */
export function isNodeEligible(node: Node | undefined): boolean {
  if (node === undefined || node.metadata?.deletionTimestamp !== undefined) return false
  return !(node.spec?.taints ?? []).some((taint) => taint.key === autoscalerTaint)
}

/**
 * Builds the response of `/healthz`, or of `/livez` if `isEligible` is `undefined`.
 *
 * @param isEligible - the result of `isNodeEligible`
 * @param wallClockOffsetMs - how far the wall clock is ahead of the monotonic clock of `nowMs` and `health`. It is
 * added to the printed times.
 */
export function buildHealthResponse(
  health: ProxyHealth,
  nowMs: number,
  syncPeriodMs: number,
  isEligible: boolean | undefined,
  wallClockOffsetMs = 0,
): HealthResponse {
  const healthy = isHealthy(health, nowMs, syncPeriodMs)
  const isOk = healthy && isEligible !== false
  const print = (ms: number | undefined): string => (ms === undefined ? zeroTime : printTime(ms + wallClockOffsetMs))
  const familyStatuses: Record<string, { readonly lastUpdated: string; readonly healthy: boolean }> = {}
  let latestUpdateMs: number | undefined
  for (const [name, family] of Object.entries(health.families)) {
    const { updatedAtMs } = family
    if (updatedAtMs === undefined) continue
    familyStatuses[name] = { lastUpdated: print(updatedAtMs), healthy: isFamilyHealthy(family, nowMs, syncPeriodMs) }
    latestUpdateMs = Math.max(latestUpdateMs ?? updatedAtMs, updatedAtMs)
  }
  const body = {
    lastUpdated: print(isOk ? nowMs : latestUpdateMs),
    currentTime: print(nowMs),
    ...(isEligible === undefined ? {} : { nodeEligible: isEligible }),
    healthy,
    ...(Object.keys(familyStatuses).length === 0 ? {} : { status: familyStatuses }),
  }
  const headers = { 'Content-Type': 'application/json', 'X-Content-Type-Options': 'nosniff' }
  return { status: isOk ? 200 : 503, headers, body: JSON.stringify(body) }
}

// Upstream kube-proxy prints an unset time as the zero value of Go's `time.Time`.
const zeroTime = '0001-01-01T00:00:00Z'

/** Formats a time as RFC 3339 in UTC without trailing zeros in the fraction, as Go does. */
export function printTime(ms: number): string {
  return new Date(ms).toISOString().replace(/\.?0*Z$/, 'Z')
}
