// Removes what an earlier proxy left, but only once its replacement is in the kernel. Old rules that stay may take
// packets before the new ones do, so a removal that fails is retried and shows in a metric.

import type { RuleBackend } from './kernel/rule-backend.ts'
import type { Shared } from './shared.ts'

/** One removal, retried every `syncPeriod` until it succeeds. */
export interface LeftoverRemoval {
  /** Resolves when the first attempt has ended. Further calls start nothing. */
  start(): Promise<void>
  /** Resolves when an attempt has succeeded. */
  readonly done: Promise<void>
}

/** @param remove - resolves to the errors */
export function createLeftoverRemoval(
  remove: () => Promise<readonly string[]>,
  { options: { configuration, log, shutdown }, clock, metrics }: Shared,
): LeftoverRemoval {
  let first: Promise<void> | undefined
  let onDone = (): void => {}
  const done = new Promise<void>((resolve) => {
    onDone = resolve
  })
  const attempt = async (): Promise<void> => {
    if (shutdown.signal.aborted) return
    const errors = await remove().catch((error: unknown) => [String(error)])
    if (errors.length === 0) return onDone()
    metrics.leftoverFailures.inc()
    log.warn('Failed to remove the leftovers of another proxy mode; retrying', { err: errors.join('; ') })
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
