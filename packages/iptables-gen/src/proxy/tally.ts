// Keeps what kube-proxy reports about all Services: the counts behind its "no local endpoints" metric, and the health
// check node ports. Each update looks only at the Services that changed.

import type { PartChange } from '../ruleset/part-table.ts'
import { type HealthCheck, healthChecks } from './health-checks.ts'
import type { ResolvedService } from './resolve-service.ts'

/** Totals over all Services, for metrics and health checks. */
export interface ServiceTotals {
  /**
   * The number of Service ports whose internal or external traffic policy is Local but that have endpoints only on
   * other nodes. kube-proxy exports it as a metric.
   */
  readonly noLocalEndpoints: { readonly internal: number; readonly external: number }
  /**
   * The Services with a health check node port, by `namespace/name`. The same Map object is reused until one of them
   * changes.
   */
  readonly healthChecks: ReadonlyMap<string, HealthCheck>
}

/** The totals for a cluster without Services. */
export const emptyServiceTotals: ServiceTotals = {
  noLocalEndpoints: { internal: 0, external: 0 },
  healthChecks: new Map(),
}

/**
 * Returns the totals after applying `changes` to `before`, which is not modified. Each change has one Service's old and
 * new state. The old state is absent if the Service was added, and the new state if it was removed.
 */
export function totalsAfterChanges(
  before: ServiceTotals,
  changes: readonly PartChange<ResolvedService>[],
): ServiceTotals {
  const noLocalEndpoints = { ...before.noLocalEndpoints }
  // A copy of `before.healthChecks`, made only if a changed Service has or had a health check node port.
  let checks: Map<string, HealthCheck> | undefined
  for (const change of changes) {
    addNoLocalEndpointCounts(change.before, -1, noLocalEndpoints)
    addNoLocalEndpointCounts(change.after, 1, noLocalEndpoints)
    const oldChecks = healthChecksOf(change.before)
    const newChecks = healthChecksOf(change.after)
    if (oldChecks.size + newChecks.size === 0) continue
    checks ??= new Map(before.healthChecks)
    for (const key of oldChecks.keys()) checks.delete(key)
    for (const [key, check] of newChecks) checks.set(key, check)
  }
  return { noLocalEndpoints, healthChecks: checks ?? before.healthChecks }
}

const noChecks: ReadonlyMap<string, HealthCheck> = new Map()

function healthChecksOf(service: ResolvedService | undefined): ReadonlyMap<string, HealthCheck> {
  const hasHealthCheck = service?.ports.some((port) => port.facts.healthCheckNodePort !== undefined)
  return service === undefined || !hasHealthCheck ? noChecks : healthChecks(service.ports)
}

/**
 * Adds `sign` to `sums` for each port that has endpoints, but none that its internal or external traffic policy allows
 * (`hasInternal`, `hasExternal`). Only the Local policy can cause that.
 */
function addNoLocalEndpointCounts(
  service: ResolvedService | undefined,
  sign: 1 | -1,
  sums: { internal: number; external: number },
): void {
  for (const { endpoints } of service?.ports ?? []) {
    if (endpoints.hasEndpoints && !endpoints.hasInternal) sums.internal += sign
    if (endpoints.hasEndpoints && !endpoints.hasExternal) sums.external += sign
  }
}
