// Reads `sessions/` in the run directory, for `startSessions`. An nginx worker that re-authorizes its open sessions
// with the controller has a file there, named after its PID. It removes the file when its last client has gone
// (lua/kubewire/session_watch.lua), so a leftover file indicates a crash.

import { existsSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'

/** Reports whether a worker re-authorizes its sessions. Workers without Lua, and those of earlier releases, do not. */
export function reauthorizesSessions(directory: string, pid: number): boolean {
  return existsSync(join(directory, String(pid)))
}

/**
 * Returns the PIDs of the workers that have exited with open connections since the last call, and removes their files.
 */
export function takeCrashedWorkers(directory: string): readonly number[] {
  const crashed: number[] = []
  try {
    for (const name of readdirSync(directory)) {
      if (!/^\d+$/.test(name) || isRunning(Number(name))) continue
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
export function isRunning(pid: number): boolean {
  return existsSync(`/proc/${pid}`)
}
