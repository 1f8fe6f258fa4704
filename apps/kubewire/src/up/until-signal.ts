// Catches SIGINT, SIGTERM and SIGHUP, so that `kubewire up` and `kubewire ui` can shut down in order. Signals after the
// first are ignored.

import { once } from 'node:events'

/** The first signal that the process receives, as an AbortSignal and as a promise. */
export interface ShutdownSignal {
  /** Aborts with the signal's name as the reason. */
  readonly signal: AbortSignal
  /** Resolves with the signal's name. */
  readonly signalled: Promise<string>
  /** Removes the handlers, which restores the default behaviour of the signals. */
  removeHandlers(): void
}

/** Resolves with the abort reason, immediately if the signal has already aborted. */
export async function whenAborted(signal: AbortSignal): Promise<string> {
  if (!signal.aborted) await once(signal, 'abort')
  return String(signal.reason)
}

/** Installs the signal handlers. */
export function watchShutdownSignals(): ShutdownSignal {
  const controller = new AbortController()
  const names = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const
  const listener = (name: NodeJS.Signals): void => controller.abort(name)
  for (const name of names) process.on(name, listener)
  return {
    signal: controller.signal,
    signalled: whenAborted(controller.signal),
    removeHandlers: () => {
      for (const name of names) process.removeListener(name, listener)
    },
  }
}
