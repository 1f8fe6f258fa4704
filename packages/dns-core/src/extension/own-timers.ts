// The timers of one running plugin, which end with it.

import type { Ports } from '../chain/plugin.ts'

/** After `close`, no callback runs, and new timers are ignored. `onRejected` gets the failure of an async callback. */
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
