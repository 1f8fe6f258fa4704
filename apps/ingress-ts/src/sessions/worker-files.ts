// Reads the marker files that nginx workers create in `directory`, each named after the worker's PID. A marker shows
// that the worker re-authorizes its sessions: it polls the controller to learn whether its open requests and
// connections are still allowed. A worker that is shutting down removes its marker when its last client has gone
// (lua/kubewire/session_watch.lua), so a marker without a process indicates a crash.

import { existsSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'

/** Reports whether a worker re-authorizes its sessions. One without Lua, or from an older controller, does not. */
export function reauthorizesSessions(directory: string, pid: number): boolean {
  return existsSync(join(directory, String(pid)))
}

/**
 * Returns the PIDs of the workers that have exited with open connections since the last call, and removes their files.
 */
export function collectCrashedWorkers(directory: string): readonly number[] {
  const crashed: number[] = []
  try {
    for (const name of readdirSync(directory)) {
      if (!/^\d+$/.test(name) || isProcessRunning(Number(name))) continue
      // The worker may have removed its file and exited normally since the directory was read.
      if (!existsSync(join(directory, name))) continue
      rmSync(join(directory, name), { force: true, recursive: true })
      crashed.push(Number(name))
    }
  } catch {
    // The controller may be out of file descriptors, for example. The files remain, so a later call finds them.
  }
  return crashed
}

/** Reports whether a process exists. The check works even when no file descriptor is free. */
export function isProcessRunning(pid: number): boolean {
  return existsSync(`/proc/${pid}`)
}
