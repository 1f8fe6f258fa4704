// Restores this controller's links in the run directory before it restarts nginx. Another controller process may have
// taken over, replaced the links and exited. nginx would then block forever on opening that controller's log FIFO
// (standard-output.ts).

import type { Log } from '@kubewire/daemon-kit'
import { linkLua } from './link-lua.ts'
import { linkStandardOutput } from './standard-output.ts'

/** Recreates the links to the Lua code and to standard output. A failure is only logged. */
export function restoreLinks(runDir: string, luaDirectory: string, log: Log): void {
  try {
    linkLua(runDir, luaDirectory, true)
    linkStandardOutput(runDir)
  } catch (error) {
    log.warn('failed to restore the links in the run directory, starting nginx anyway', { error: String(error) })
  }
}
