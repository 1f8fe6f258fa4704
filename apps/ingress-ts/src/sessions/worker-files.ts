// `sessions/` in the run directory. Each worker that watches its sessions has a file there, named by its process ID, and removes
// it when its last client has gone (lua/kubewire/session_watch.lua).

import { existsSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'

/** Whether a worker watches its sessions. One without Lua does not, nor one of an earlier release. */
export function isWatching(directory: string, pid: number): boolean {
  return existsSync(join(directory, String(pid)))
}

/** The workers that have ended with clients since the last call. It removes their files. */
export function takeCrashedWorkers(directory: string): readonly number[] {
  const crashed: number[] = []
  try {
    for (const name of readdirSync(directory)) {
      // The file is looked for again, because a worker may have removed it and exited since the directory was read.
      if (!/^\d+$/.test(name) || isRunning(Number(name)) || !existsSync(join(directory, name))) continue
      rmSync(join(directory, name), { force: true, recursive: true })
      crashed.push(Number(name))
    }
  } catch {
    // For example, no descriptor is free. The files stay, so a later call finds them.
  }
  return crashed
}

/** Whether a process exists. This needs no descriptor. */
export function isRunning(pid: number): boolean {
  return existsSync(`/proc/${pid}`)
}
