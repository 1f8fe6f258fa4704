// Processes that a test knows only by their id. Any of them may end between two calls, so none is checked before it is used.

import { readFileSync } from 'node:fs'

/** A file of a process in /proc, such as `cmdline`. It is empty once the process is gone. */
export function readProc(pid: number, file: string): string {
  return unlessGone(() => readFileSync(`/proc/${pid}/${file}`, 'utf8')) ?? ''
}

/** Kills a process, unless it is gone. */
export function killIfAlive(pid: number): void {
  unlessGone(() => process.kill(pid, 'SIGKILL'))
}

function unlessGone<T>(use: () => T): T | undefined {
  try {
    return use()
  } catch (error) {
    if (['ENOENT', 'ESRCH'].includes((error as NodeJS.ErrnoException).code ?? '')) return undefined
    throw error
  }
}
