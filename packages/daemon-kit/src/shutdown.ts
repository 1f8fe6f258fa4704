// Graceful shutdown for the daemons. Resources are closed in the reverse order of their registration, each with a time
// limit.

import type { Log } from './log.ts'

/** Coordinates the shutdown of a process. Create one with `createShutdown`. */
export interface Shutdown {
  /** Aborts when the first signal arrives or `begin` is called. */
  readonly signal: AbortSignal
  /**
   * Registers a close function, with a name for log messages. Close functions run in reverse order of registration. One
   * that is registered after the shutdown has finished runs immediately.
   */
  defer(name: string, close: () => Promise<void> | void): void
  /** Starts the shutdown. Further calls have no effect, nor do signals while the shutdown is in progress. */
  begin(reason: string): void
  /** Resolves with the reason for the shutdown once every close function has finished or timed out. */
  readonly done: Promise<string>
}

/** Options of `createShutdown`. */
export interface ShutdownOptions {
  /** The signals that start the shutdown. Defaults to `SIGINT` and `SIGTERM`. An empty list installs no handlers. */
  readonly signals?: readonly NodeJS.Signals[]
  /** The time limit for each close function. Defaults to 5 seconds. */
  readonly limitMs?: number
  readonly log?: Pick<Log, 'info' | 'warn'>
}

/**
 * Creates a shutdown coordinator and installs its signal handlers.
 *
 * @example
 * const shutdown = createShutdown({ log })
 * shutdown.defer('metrics', () => endpoints.close())
 * await shutdown.done
 */
export function createShutdown(options: ShutdownOptions = {}): Shutdown {
  const { signals = ['SIGINT', 'SIGTERM'], limitMs = 5000, log } = options
  const controller = new AbortController()
  const closers: { readonly name: string; readonly close: () => Promise<void> | void }[] = []
  let hasFinished = false
  let finish: (reason: string) => void = () => {}
  const done = new Promise<string>((resolve) => {
    finish = resolve
  })
  const closeAll = async (reason: string): Promise<void> => {
    for (let next = closers.pop(); next !== undefined; next = closers.pop()) {
      await closeWithin(next.name, next.close, limitMs, log)
    }
    hasFinished = true
    for (const name of signals) process.removeListener(name, onSignal)
    finish(reason)
  }
  const begin = (reason: string): void => {
    if (controller.signal.aborted) return
    log?.info(`shutting down: ${reason}`)
    controller.abort(reason)
    void closeAll(reason)
  }
  const onSignal = (name: NodeJS.Signals): void => begin(name)
  for (const name of signals) process.on(name, onSignal)
  return {
    signal: controller.signal,
    done,
    begin,
    defer: (name, close) => {
      // After a signal during startup, resources may be opened when the shutdown is already over. They must not keep
      // the process alive.
      if (hasFinished) void closeWithin(name, close, limitMs, log)
      else closers.push({ name, close })
    },
  }
}

/** Waits up to `limitMs` for a close function, without cancelling it. A timeout or an error is logged, not thrown. */
async function closeWithin(
  name: string,
  close: () => Promise<void> | void,
  limitMs: number,
  log: ShutdownOptions['log'],
): Promise<void> {
  let timer: NodeJS.Timeout | undefined
  const limit = new Promise<'timeout'>((resolve) => {
    timer = setTimeout(() => resolve('timeout'), limitMs)
  })
  try {
    const result = await Promise.race([Promise.resolve().then(close), limit])
    if (result === 'timeout') log?.warn(`${name} did not close within ${limitMs} ms`)
  } catch (error) {
    log?.warn(`${name} did not close: ${error instanceof Error ? error.message : String(error)}`)
  } finally {
    clearTimeout(timer)
  }
}
