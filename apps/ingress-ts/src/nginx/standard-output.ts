// A path at which nginx can open this process's standard output. `/dev/stdout` cannot be opened when it is a socket, as
// under systemd, or a pipe of another user; a FIFO then relays the lines.

import { execFileSync } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { closeSync, constants, openSync, readdirSync, rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { startProgram } from '@kubewire/daemon-kit/internal'

let relay: string | undefined

/** Points the path in the run directory at this process. May be called again after another controller has replaced it. */
export function linkStandardOutput(runDir: string): string {
  const path = join(runDir, 'logs/stdout')
  if (!canOpenForWriting('/dev/stdout')) relay ??= startRelay(join(runDir, 'logs'))
  rmSync(path, { force: true })
  symlinkSync(relay ?? '/dev/stdout', path)
  return path
}

/** Returns the name of the FIFO. */
function startRelay(directory: string): string {
  // A FIFO without a reader belongs to a controller that has exited.
  for (const old of readdirSync(directory))
    if (old.startsWith('relay-') && !canOpenForWriting(join(directory, old)))
      rmSync(join(directory, old), { force: true })

  const name = `relay-${randomUUID()}`
  const path = join(directory, name)
  execFileSync('mkfifo', ['-m', '600', path])
  // Stays open, so the relay ends only after both this process and nginx have.
  openSync(path, 'r+')
  const reader = openSync(path, 'r')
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
