// Periodically runs the backend's audit, which compares the kernel's rules with those that the proxy installed. This
// detects individual rules that another process changed, whereas the canary chains detect only a flush of a whole
// table. With iptables, each audit checks only a few chains, in rotation. Started by `watchKernel`.

import type { Clock } from '@kubewire/daemon-kit'

export interface ForeignChangesOptions {
  /** Checks the next chains, and resolves to a description of the difference, or `undefined` if there is none. */
  readonly audit: () => Promise<string | undefined>
  readonly periodMs: number
  readonly clock: Clock
  readonly signal: AbortSignal
  /** Called with the description when the kernel's rules differ from the installed ones. */
  readonly onFound: (what: string) => void
  readonly onProblem: (message: string) => void
}

/** Runs the audit once per period until the signal aborts. */
export async function watchForeignChanges(options: ForeignChangesOptions): Promise<void> {
  const { audit, periodMs, clock, signal, onFound, onProblem } = options
  for (;;) {
    await clock.sleep(periodMs, signal)
    if (signal.aborted) return
    try {
      const difference = await audit()
      if (difference !== undefined && !signal.aborted) onFound(difference)
    } catch (error) {
      onProblem(
        `Failed to audit the installed rules; retrying later: ${error instanceof Error ? error.message : String(error)}`,
      )
    }
  }
}
