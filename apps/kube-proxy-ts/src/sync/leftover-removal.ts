// Schedules the removal of leftovers: the rules that a previous proxy left in another mode or iptables variant. The
// removal runs only after the new rules are installed. Remaining old rules may match packets before the new ones do, so
// a failed removal is retried and counted in a metric.

import { type CleanupFailure, mayLeaveActiveRules, toCleanupFailures } from '../kernel/cleanup-table.ts'
import type { RuleBackend } from '../kernel/rule-backend.ts'
import type { ProxyContext } from '../proxy-context.ts'

/** A removal that is retried every `syncPeriod` until it succeeds. */
export interface LeftoverRemoval {
  /** Starts the removal, and resolves when the first attempt has ended. Later calls return the same promise. */
  start(): Promise<void>
  /** Resolves when no old rule can match a packet any more. Retries continue while chains without jumps remain. */
  readonly oldRulesInactive: Promise<void>
}

const activeMessage = 'Failed to remove the leftovers of another proxy mode; retrying'
const unreferencedMessage =
  'Removed the jumps of another proxy mode, but not its unused KUBE- chains; they stay until the table can be read or the node reboots'

/**
 * Retries `remove`, which resolves to what it could not remove. A failure is logged only if it differs from the
 * previous one. The metric counts each logged failure, and also repeated ones while old rules may still match packets.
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
    const isActive = mayLeaveActiveRules(failures)
    if (!isActive) onOldRulesInactive()
    if (failures.length === 0) return
    const err = [...new Set(failures.map(({ reason }) => reason))].join('; ')
    const isNewError = err !== loggedError
    if (isActive || isNewError) metrics.leftoverRemovalFailures.inc()
    if (isNewError) log.warn(isActive ? activeMessage : unreferencedMessage, { err })
    loggedError = err
    void clock.sleep(configuration.syncPeriodMs, shutdown.signal).then(attempt)
  }
  return { oldRulesInactive, start: () => (firstAttempt ??= attempt()) }
}

/**
 * Wraps the iptables or nftables backend, so that its first successful `apply` of the new rules starts the removal and
 * waits for the first attempt. The proxy therefore does not report a sync before it has tried to remove the old rules.
 */
export function withLeftoverRemoval(backend: RuleBackend, removal: LeftoverRemoval): RuleBackend {
  return {
    ...backend,
    async apply(built, options, isFullSync) {
      const written = await backend.apply(built, options, isFullSync)
      await removal.start()
      return written
    },
  }
}
