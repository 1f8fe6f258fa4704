// Tracks the timers of one custom plugin, so that define-plugin.ts can cancel them when the plugin is closed.

import type { Ports } from '../chain/ports.ts'

/**
 * Wraps `ports.schedule`. After `close`, no callback runs and new timers are ignored. `onRejected` receives the
 * rejection of an async callback.
 */
export function createOwnTimers(
  ports: Pick<Ports, 'schedule'>,
  onRejected: (cause: unknown) => void,
): Pick<Ports, 'schedule'> & { close(): void } {
  const pending = new Set<() => void>()
  let isClosed = false
  return {
    schedule(delayMs, callback) {
      if (isClosed) return () => {}
      const cancel = (): void => {
        pending.delete(cancel)
        stop()
      }
      const stop = ports.schedule(delayMs, () => {
        pending.delete(cancel)
        Promise.resolve(callback()).catch(onRejected)
      })
      pending.add(cancel)
      return cancel
    },
    close() {
      isClosed = true
      for (const cancel of pending) cancel()
    },
  }
}
