// Signals are only noted, so that what the demo made is removed in order; a second one changes nothing.

import { once } from 'node:events'

/** The first signal to this process, as something to ask and something to wait for. */
export interface UntilSignal {
  /** Aborts with the name of the signal. */
  readonly signal: AbortSignal
  /** Resolves with its name. */
  readonly signalled: Promise<string>
  /** Gives the signals their ordinary meaning back. */
  forget(): void
}

/** Resolves with the reason, also if the signal has already aborted. */
export async function whenAborted(signal: AbortSignal): Promise<string> {
  if (!signal.aborted) await once(signal, 'abort')
  return String(signal.reason)
}

/** Listens from now on. */
export function untilSignal(): UntilSignal {
  const controller = new AbortController()
  const names = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const
  const listener = (name: NodeJS.Signals): void => controller.abort(name)
  for (const name of names) process.on(name, listener)
  return {
    signal: controller.signal,
    signalled: whenAborted(controller.signal),
    forget: () => {
      for (const name of names) process.removeListener(name, listener)
    },
  }
}
