// Signal handlers that a daemon installs first. Without a listener, SIGUSR1 opens Node's debugger, SIGUSR2 terminates
// the process, and PID 1 of a container never receives SIGTERM. The Go programs that the daemons replace ignore
// SIGUSR1 and SIGUSR2.

import { createRequire } from 'node:module'
import { constants } from 'node:os'

/** Ignores SIGUSR1 and SIGUSR2, and exits on SIGINT or SIGTERM unless the signal has another listener. */
export function installDefaultSignalHandlers(): void {
  for (const signal of ['SIGUSR1', 'SIGUSR2'] as const) process.on(signal, () => {})
  for (const signal of ['SIGINT', 'SIGTERM'] as const)
    process.on(signal, () => {
      // A count of 1 means that this is the only listener. 128 plus the signal number is the shell's convention.
      if (process.listenerCount(signal) === 1) process.exit(process.exitCode ?? 128 + constants.signals[signal])
    })
  // A SIGUSR1 that arrived while Node loaded the program has opened the debugger, or is about to. The second call
  // covers the latter case.
  closeUnwantedDebugger()
  setImmediate(closeUnwantedDebugger)
}

/** Closes Node's debugger unless it was requested with `--inspect`. */
function closeUnwantedDebugger(): void {
  const nodeFlags = [...process.execArgv, process.env['NODE_OPTIONS'] ?? '']
  if (!process.features.inspector || nodeFlags.some((flags) => flags.includes('--inspect'))) return
  // The module is loaded only after the check above, because loading it throws if Node was built without the inspector.
  const inspector = createRequire(import.meta.url)('node:inspector') as typeof import('node:inspector')
  if (inspector.url() !== undefined) inspector.close()
}
