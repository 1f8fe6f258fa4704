// Removes what an earlier proxy left, but only once its replacement is in the kernel. Old rules that stay may take
// packets before the new ones do, so a removal that fails is retried and shows in a metric.

import { failedRemoval, type Leftover, mayBeActive } from '../kernel/cleanup-table.ts'
import type { RuleBackend } from '../kernel/rule-backend.ts'
import type { Shared } from '../shared.ts'

/** One removal, retried every `syncPeriod` until it succeeds. */
export interface LeftoverRemoval {
  /** Resolves when the first attempt has ended. Further calls start nothing. */
  start(): Promise<void>
  /** Resolves when no old rule can match a packet any more. */
  readonly done: Promise<void>
}

const activeMessage = 'Failed to remove the leftovers of another proxy mode; retrying'
const unreferencedMessage =
  'Removed the jumps of another proxy mode, but not its unused KUBE- chains; they stay until the table can be read or the node reboots'

/** Logs each cause once. Rules that may still be active count as a failure at every attempt. */
export function createLeftoverRemoval(
  remove: () => Promise<readonly Leftover[]>,
  { options: { configuration, log, shutdown }, clock, metrics }: Shared,
): LeftoverRemoval {
  let first: Promise<void> | undefined
  let onDone = (): void => {}
  const done = new Promise<void>((resolve) => {
    onDone = resolve
  })
  let reported = ''
  const attempt = async (): Promise<void> => {
    if (shutdown.signal.aborted) return
    const leftovers = await remove().catch(failedRemoval)
    const isActive = mayBeActive(leftovers)
    if (!isActive) onDone()
    if (leftovers.length === 0) return
    const err = [...new Set(leftovers.map(({ reason }) => reason))].join('; ')
    if (isActive || err !== reported) metrics.leftoverFailures.inc()
    if (err !== reported) log.warn(isActive ? activeMessage : unreferencedMessage, { err })
    reported = err
    void clock.sleep(configuration.syncPeriodMs, shutdown.signal).then(attempt)
  }
  return { done, start: () => (first ??= attempt()) }
}

/** A back end whose first successful sync ends with the removal, so that a synced proxy's own rules serve the node. */
export function removingAfterApply(backend: RuleBackend, removal: LeftoverRemoval): RuleBackend {
  return {
    ...backend,
    async apply(built, options, isFull) {
      const written = await backend.apply(built, options, isFull)
      await removal.start()
      return written
    },
  }
}
