// Schedules the removal of leftovers: the rules that a previous proxy left in another mode or iptables variant. The
// removal runs only after the new rules are installed. Remaining old rules may match packets before the new ones do, so
// a failed removal is retried and counted in a metric.

import type { Clock } from '@kubewire/daemon-kit'
import { type CleanupFailure, mayLeaveActiveRules, toCleanupFailures } from '../kernel/cleanup-table.ts'
import type { RuleBackend } from '../kernel/rule-backend.ts'
import type { ProxyContext } from '../proxy-context.ts'

/** A removal that is retried every `syncPeriod` until it succeeds, or only permanent failures remain. */
export interface LeftoverRemoval {
  /** Starts the removal, and resolves when the first attempt has ended. Later calls return the same promise. */
  start(): Promise<void>
  /** Resolves when no old rule that the proxy may read can match a packet. */
  readonly oldRulesInactive: Promise<void>
}

const activeMessage = 'Failed to remove the leftovers of another proxy mode; retrying'
const unreferencedMessage =
  'Removed the jumps of another proxy mode, but not its unused KUBE- chains; the next start tries again'
const abandonedMessage = 'Deactivated the rules of another proxy mode, but did not remove its unused chains; retrying'
const inUseMessage = 'A rule still uses an ipset of IPVS mode; retrying in each sync period'
const deniedMessage = 'Not permitted to look for the leftovers of another proxy mode; the next start tries again'

/** Unused chains do no harm, whereas each abandoned read takes seconds of CPU time. */
const periodsAfterAbandonedRead = 4

/**
 * Retries `remove`, which resolves to what it could not remove. A failure is logged only if it differs from the
 * previous one. The metric counts every failed attempt, unless only ipsets that are in use remain.
 */
export function createLeftoverRemoval(
  remove: () => Promise<readonly CleanupFailure[]>,
  { options: { configuration, log, shutdown }, clock, metrics }: ProxyContext,
): LeftoverRemoval {
  let firstAttempt: Promise<void> | undefined
  let onOldRulesInactive = (): void => {}
  const oldRulesInactive = new Promise<void>((resolve) => {
    onOldRulesInactive = resolve
  })
  let loggedError = ''
  const attempt = async (): Promise<void> => {
    if (shutdown.signal.aborted) return
    const failures = await remove().catch(toCleanupFailures)
    const areInactive = failures.every(({ isUnreferenced, isDenied }) => isUnreferenced || isDenied)
    const isLastAttempt = areInactive && !failures.some(({ isAbandoned }) => isAbandoned)
    if (areInactive) onOldRulesInactive()
    if (failures.length === 0) return
    const err = [...new Set(failures.map(({ reason }) => reason))].join('; ')
    const isWaitingForSets = failures.every(({ isInUse }) => isInUse)
    if (!isWaitingForSets) metrics.leftoverRemovalFailures.inc()
    if (isLastAttempt) return log.warn(mayLeaveActiveRules(failures) ? deniedMessage : unreferencedMessage, { err })
    const retryMessage = areInactive ? abandonedMessage : activeMessage
    if (err !== loggedError) log.warn(isWaitingForSets ? inUseMessage : retryMessage, { err })
    loggedError = err
    const periods = areInactive ? periodsAfterAbandonedRead : 1
    void clock.sleep(periods * configuration.syncPeriodMs, shutdown.signal).then(attempt)
  }
  return { oldRulesInactive, start: () => (firstAttempt ??= attempt()) }
}

/** Enough to remove the leftovers of a small cluster, whose first reported sync then has only the new rules. */
const maxFirstSyncWaitMs = 1000

/**
 * Wraps the iptables or nftables backend, so that its first successful `apply` of the new rules starts the removal and
 * waits briefly for it. Later calls do not wait.
 */
export function withLeftoverRemoval(backend: RuleBackend, removal: LeftoverRemoval, clock: Clock): RuleBackend {
  let hasStarted = false
  return {
    ...backend,
    async apply(...args) {
      const written = await backend.apply(...args)
      if (hasStarted) return written
      hasStarted = true
      const waiting = new AbortController()
      await Promise.race([removal.start(), clock.sleep(maxFirstSyncWaitMs, waiting.signal)])
      waiting.abort()
      return written
    },
  }
}
