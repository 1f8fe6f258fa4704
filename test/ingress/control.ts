import { readFileSync } from 'node:fs'
import { join } from 'node:path'

/** The arguments with which curl reaches the control socket of a run directory, as the controller does. */
export function controlArguments(runDir: string): string[] {
  const token = readFileSync(join(runDir, 'control/token'), 'utf8')
  return ['--unix-socket', join(runDir, 'control/control.sock'), '-H', `Authorization: Bearer ${token}`]
}
