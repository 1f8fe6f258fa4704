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
  const names = existsSync(directory) ? readdirSync(directory) : []
  // The file is looked for again, because a worker may have removed it and exited since the directory was read.
  const crashed = names
    .filter((name) => /^\d+$/.test(name) && !existsSync(`/proc/${name}`))
    .filter((name) => existsSync(join(directory, name)))
  for (const name of crashed) rmSync(join(directory, name), { force: true, recursive: true })
  return crashed.map(Number)
}
