// A progress line on standard error, for commands that take longer than a second. Nothing is written unless standard
// error is a terminal.

import { escapeLine } from '@kubewire/kube-model'

/** The terminal and the clock, which tests replace. */
export interface ProgressPorts {
  readonly isTerminal: boolean
  readonly write: (text: string) => void
  readonly nowMs: () => number
}

/** A single line that is overwritten in place. */
export interface ProgressLine {
  /**
   * Shows `text`, but not in the first second or within 100 ms of the last update. `showsAtOnce` bypasses both limits.
   */
  show(text: string, showsAtOnce?: boolean): void
  /** Erases the line. Call it before writing anything else. */
  clear(): void
}

const initialDelayMs = 1000
const minIntervalMs = 100

/** Creates a progress line. Its initial delay of one second starts now. */
export function createProgressLine({ isTerminal, write, nowMs }: ProgressPorts): ProgressLine {
  const createdAtMs = nowMs()
  let lastShownAtMs = 0
  let isShown = false
  return {
    show(text, showsAtOnce = false) {
      const now = nowMs()
      if (!isTerminal) return
      const isTooSoon = now - createdAtMs < initialDelayMs || now - lastShownAtMs < minIntervalMs
      if (isTooSoon && !showsAtOnce) return
      lastShownAtMs = now
      isShown = true
      // Return to the start of the line and erase it. The text is cut so that it does not wrap on an 80-column
      // terminal.
      write(`\r\u001b[K${escapeLine(text).slice(0, 78)}`)
    },
    clear() {
      if (isShown) write('\r\u001b[K')
      isShown = false
    },
  }
}
