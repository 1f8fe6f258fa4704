// Detects that another process has changed individual proxy rules in the kernel. It periodically runs an audit, which
// compares the kernel's rules with those that the proxy installed. The canary chains (canary.ts) are not enough,
// because they detect only a flush of a whole table.

import type { Clock } from '@kubewire/daemon-kit'

export interface ForeignChangesOptions {
  /** Runs one comparison, and resolves to a description of the difference, or `undefined` if there is none. */
  readonly audit: () => Promise<string | undefined>
  readonly periodMs: number
  /** The time until the first audit. The default is `periodMs`. */
  readonly firstDelayMs?: number
  readonly clock: Clock
  readonly signal: AbortSignal
  /** Called with the description when the kernel's rules differ from the installed ones. */
  readonly onDifference: (difference: string) => void
  readonly onProblem: (message: string) => void
}

/** Runs the audit once per period until the signal aborts. */
export async function watchForeignChanges(options: ForeignChangesOptions): Promise<void> {
  const { audit, periodMs, firstDelayMs = periodMs, clock, signal, onDifference, onProblem } = options
  for (let delayMs = firstDelayMs; ; delayMs = periodMs) {
    await clock.sleep(delayMs, signal)
    if (signal.aborted) return
    try {
      const difference = await audit()
      if (difference !== undefined && !signal.aborted) onDifference(difference)
    } catch (error) {
      onProblem(
        `Failed to audit the installed rules; retrying later: ${error instanceof Error ? error.message : String(error)}`,
      )
    }
  }
}
