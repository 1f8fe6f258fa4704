// Inspects nginx processes through /proc: lists a master's workers, detects a failed reload, and waits for or kills a
// master. Used to supervise nginx, to limit its old workers, and to take it over from a previous controller.

import { readdirSync, readFileSync } from 'node:fs'
import { systemClock } from '@kubewire/daemon-kit'
import { isResourceExhaustion } from '@kubewire/daemon-kit/internal'

/**
 * Polls until a process that is not a child of the controller has exited. A zombie counts as exited, because its
 * process title is empty. The real exit status is unavailable, so this resolves to a fixed text for the log.
 */
export async function waitForExit(pid: number): Promise<string> {
  // The title is `undefined` while the controller is short of file descriptors or memory, so polling continues.
  const readTitle = (): string | undefined => undefinedOnError(() => readProcessTitle(pid))
  while (readTitle() !== '') await systemClock.sleep(200)
  return 'not there any more'
}

/** Kills a master and its workers, which are in the process group that the master leads. */
export function killProcessGroup(pid: number): void {
  try {
    process.kill(-pid, 'SIGKILL')
  } catch {
    // The processes have already exited.
  }
}

/** Returns the workers of a master. nginx marks an exiting worker in its process title (ngx_process_cycle.c). */
export function listWorkers(master: number): readonly { readonly pid: number; readonly isExiting: boolean }[] {
  return listChildPids(master).flatMap((pid) => {
    const title = readProcessTitle(pid)
    return title.startsWith('nginx: worker') ? { pid, isExiting: title.includes('is shutting down') } : []
  })
}

/**
 * Reports whether a master has a worker that accepts connections or is about to. Returns `undefined` if /proc cannot be
 * read right now.
 */
export function hasWorker(master: number): boolean | undefined {
  // Every live child counts, except the cache processes and exiting workers. A newly forked worker still has the
  // master's title.
  const isWorker = (title: string): boolean => title !== '' && !/^nginx: cache|is shutting down/.test(title)
  return undefinedOnError(() => listChildPids(master).some((pid) => isWorker(readProcessTitle(pid))))
}

/**
 * Returns a function that reports whether the master has abandoned a reload: it is waiting for signals again, and has
 * forked no new child. Call `createReloadFailureCheck` before sending SIGHUP, so that it records the existing children.
 *
 * /proc/PID/wchan names the kernel function in which a process sleeps, which is a `sigsuspend` for an idle master. The
 * returned function always reports false if the kernel hides `wchan`.
 */
export function createReloadFailureCheck(master: number): () => boolean {
  const earlierChildren = undefinedOnError(() => listChildPids(master)) ?? []
  const isIdle = (): boolean => readOrEmpty(`/proc/${master}/wchan`).includes('sigsuspend')
  const hasNewChild = (): boolean => listChildPids(master).some((pid) => !earlierChildren.includes(pid))
  const hasGivenUp = (): boolean => isIdle() && !hasNewChild()
  return () => undefinedOnError(hasGivenUp) === true
}

/** Returns the PIDs of a master's children. nginx forks from its main thread, so only that task is read. */
export function listChildPids(pid: number): readonly number[] {
  const listed = tryRead(`/proc/${pid}/task/${pid}/children`)
  if (listed !== undefined) return listed.split(' ').filter(Boolean).map(Number)
  // Fall back to scanning /proc on a kernel without CONFIG_PROC_CHILDREN.
  const isChild = (name: string): boolean => readOrEmpty(`/proc/${name}/status`).includes(`\nPPid:\t${pid}\n`)
  return readdirSync('/proc').flatMap((name) => (/^\d+$/.test(name) && isChild(name) ? Number(name) : []))
}

/** Returns the process title, such as `nginx: worker process`, or an empty string if the process has exited. */
export function readProcessTitle(pid: number): string {
  return readOrEmpty(`/proc/${pid}/cmdline`)
}

/**
 * Reads a file, or returns `undefined` if that fails. Throws if the controller is short of file descriptors or memory,
 * which must not be mistaken for the exit of the inspected process.
 */
function tryRead(file: string): string | undefined {
  try {
    return readFileSync(file, 'utf8')
  } catch (error) {
    if (isResourceExhaustion(error)) throw error
    return undefined
  }
}

/** Like `tryRead`, but returns an empty string if the file cannot be read. */
export function readOrEmpty(file: string): string {
  return tryRead(file) ?? ''
}

function undefinedOnError<T>(read: () => T): T | undefined {
  try {
    return read()
  } catch {
    return undefined
  }
}
