// Maintains cluster-wide totals for the ruleset builder. They are updated from the changed Services alone, without
// scanning the rest.

import type { PartChange } from '../ruleset/part-table.ts'
import { type HealthCheck, healthChecks } from './health-checks.ts'
import type { ServiceRules } from './service-rules.ts'

/** Totals over all Services, for metrics and health checks. */
export interface Tally {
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
export const emptyTally: Tally = { noLocalEndpoints: { internal: 0, external: 0 }, healthChecks: new Map() }

/** Returns the totals after applying the Service changes to `before`. */
export function tallyAfterChanges(before: Tally, changes: readonly PartChange<ServiceRules>[]): Tally {
  const noLocalEndpoints = { ...before.noLocalEndpoints }
  let checks: Map<string, HealthCheck> | undefined
  for (const change of changes) {
    countNoLocal(change.before, -1, noLocalEndpoints)
    countNoLocal(change.after, 1, noLocalEndpoints)
    const oldChecks = checksOf(change.before)
    const newChecks = checksOf(change.after)
    if (oldChecks.size + newChecks.size === 0) continue
    checks ??= new Map(before.healthChecks)
    for (const key of oldChecks.keys()) checks.delete(key)
    for (const [key, check] of newChecks) checks.set(key, check)
  }
  return { noLocalEndpoints, healthChecks: checks ?? before.healthChecks }
}

const noChecks: ReadonlyMap<string, HealthCheck> = new Map()

function checksOf(service: ServiceRules | undefined): ReadonlyMap<string, HealthCheck> {
  const hasHealthCheck = service?.ports.some((port) => port.facts.healthCheckNodePort !== undefined)
  return service === undefined || !hasHealthCheck ? noChecks : healthChecks(service.ports)
}

function countNoLocal(
  service: ServiceRules | undefined,
  sign: 1 | -1,
  sums: { internal: number; external: number },
): void {
  for (const { endpoints } of service?.ports ?? []) {
    if (endpoints.hasEndpoints && !endpoints.hasInternal) sums.internal += sign
    if (endpoints.hasEndpoints && !endpoints.hasExternal) sums.external += sign
  }
}
