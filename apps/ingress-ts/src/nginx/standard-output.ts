// Lets nginx write its access log to the controller's standard output, through the symlink `logs/stdout` in nginx's run
// directory. The link normally points to `/dev/stdout`. That path cannot be opened if standard output is a socket, as
// under systemd, or another user's pipe. The link then points to a FIFO, which `cat` copies to standard output.

import { execFileSync } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { closeSync, constants, openSync, readdirSync, rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { startProgram } from '@kubewire/daemon-kit/internal'

/** The name of this process's FIFO in `logs/`, once one has been needed. */
let fifoName: string | undefined

/**
 * Creates the link and returns its path. Call it again if another controller process that uses the same `runDir` may
 * have replaced the link.
 */
export function linkStandardOutput(runDir: string): string {
  const path = join(runDir, 'logs/stdout')
  if (!canOpenForWriting('/dev/stdout')) fifoName ??= startRelay(join(runDir, 'logs'))
  rmSync(path, { force: true })
  symlinkSync(fifoName ?? '/dev/stdout', path)
  return path
}

/** Creates a FIFO in `directory`, starts `cat` on it, and returns the FIFO's name. */
function startRelay(directory: string): string {
  // Remove the FIFOs that earlier controllers left behind. They have no reader, so they cannot be opened for writing.
  for (const old of readdirSync(directory))
    if (old.startsWith('relay-') && !canOpenForWriting(join(directory, old)))
      rmSync(join(directory, old), { force: true })

  const name = `relay-${randomUUID()}`
  const path = join(directory, name)
  execFileSync('mkfifo', ['-m', '600', path])
  // Keep the FIFO open for writing and never close it, so that `cat` sees the end of its input only after both the
  // controller and nginx have exited. `r+` is used because a write-only open would block until there is a reader.
  openSync(path, 'r+')
  const reader = openSync(path, 'r')
  // The error callback is empty because a failure to start also shows as `undefined`, which is handled below.
  const child = startProgram('cat', [], { stdio: [reader, 'inherit', 'ignore'], detached: true }, () => {})
  closeSync(reader)
  if (child === undefined) throw new Error("cat could not be started to relay nginx's log")
  child.unref()
  return name
}

function canOpenForWriting(path: string): boolean {
  try {
    closeSync(openSync(path, constants.O_WRONLY | constants.O_APPEND | constants.O_NONBLOCK))
    return true
  } catch {
    return false
  }
}
