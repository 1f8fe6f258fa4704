// Tracks the timers of one custom (user-written) DNS plugin, so that they can all be canceled when it is closed.

import type { Ports } from '../chain/ports.ts'

/**
 * Wraps `ports.schedule`, the server's `setTimeout`, which returns a function that cancels the timer. `close` cancels
 * the pending timers, and makes later calls of `schedule` do nothing.
 *
 * @param onRejected - receives the rejection of an async callback. A synchronous exception is not caught here.
 */
export function createOwnTimers(
  ports: Pick<Ports, 'schedule'>,
  onRejected: (cause: unknown) => void,
): Pick<Ports, 'schedule'> & { close(): void } {
  const pendingCancels = new Set<() => void>()
  let isClosed = false
  return {
    schedule(delayMs, callback) {
      if (isClosed) return () => {}
      const cancel = (): void => {
        pendingCancels.delete(cancel)
        cancelUnderlyingTimer()
      }
      const cancelUnderlyingTimer = ports.schedule(delayMs, () => {
        pendingCancels.delete(cancel)
        Promise.resolve(callback()).catch(onRejected)
      })
      pendingCancels.add(cancel)
      return cancel
    },
    close() {
      isClosed = true
      for (const cancel of pendingCancels) cancel()
    },
  }
}
