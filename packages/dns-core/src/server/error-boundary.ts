// Catches unexpected exceptions in plugins and in the daemon's callbacks, so that the server keeps running. Each one is
// counted, and at most one a second is logged.

import type { Ports } from '../chain/ports.ts'

/** Catches exceptions of callbacks. `where` names the listener, upstream or object in the log line. @beta */
export interface ErrorBoundary {
  /** Counts an exception that the caller caught, and logs it unless another was logged within the last second. */
  report(where: string, cause: unknown): void
  /**
   * Wraps a callback so that its synchronous exceptions are reported instead of thrown. `cleanUp` runs after such an
   * exception, and is not guarded itself.
   */
  guard<A extends unknown[]>(where: string, callback: (...args: A) => void, cleanUp?: () => void): (...args: A) => void
}

const logIntervalMs = 1000

/**
 * Creates a boundary that reports exceptions as CoreDNS reports Go panics: in the log and in `coredns_panics_total`.
 *
 * @beta
 */
export function createErrorBoundary(ports: Pick<Ports, 'log' | 'metrics' | 'nowMs'>): ErrorBoundary {
  let lastLoggedAtMs = Number.NEGATIVE_INFINITY
  let suppressed = 0
  const report: ErrorBoundary['report'] = (where, cause) => {
    ports.metrics.add('coredns_panics_total', [])
    // `Math.abs` keeps a clock that was set back from suppressing the log until it catches up.
    if (Math.abs(ports.nowMs() - lastLoggedAtMs) < logIntervalMs) {
      suppressed++
      return
    }
    const reason = cause instanceof Error ? cause.message : String(cause)
    const suppressedNote = suppressed === 0 ? '' : ` (${suppressed} earlier errors were not logged)`
    lastLoggedAtMs = ports.nowMs()
    suppressed = 0
    ports.log('error', `Recovered from panic in server: "${where}" ${reason}${suppressedNote}`)
  }
  return {
    report,
    guard:
      (where, callback, cleanUp) =>
      (...args) => {
        try {
          callback(...args)
        } catch (cause) {
          report(where, cause)
          cleanUp?.()
        }
      },
  }
}
