// The CPU time and memory of a process and its descendants, from /proc.

import { readdirSync, readFileSync } from 'node:fs'

/** The user and system time of a process and its descendants, including those that have exited. */
export function cpuMs(pid: number): number {
  return sum(processTree(pid).map((member) => ownCpuMs(member) + exitedChildrenCpuMs(member)))
}

/** The run time of the threads of one process. `schedstat` counts nanoseconds, and `stat` only ticks of 10 ms. */
export function ownCpuMs(pid: number): number {
  return sum(readForEachThread(pid, 'schedstat').map((text) => Number(text.split(' ')[0]) / 1e6))
}

/** The RSS of a process without children. Otherwise the sum of the PSS, which counts shared pages once. */
export function residentMiB(pid: number): number {
  return processTree(pid).length === 1 ? memoryMiB(pid, 'Rss') : pssMiB(pid)
}

/** The PSS of a process and its descendants. */
export function pssMiB(pid: number): number {
  return sum(processTree(pid).map((member) => memoryMiB(member, 'Pss')))
}

/** The memory of a process and its descendants that the kernel cannot reclaim: their PSS without file pages. */
export function anonymousMiB(pid: number): number {
  return sum(processTree(pid).map((member) => memoryMiB(member, 'Pss_Anon') + memoryMiB(member, 'Pss_Shmem')))
}

/** One field of `smaps_rollup`, for one process. */
function memoryMiB(pid: number, field: 'Rss' | 'Pss' | 'Pss_Anon' | 'Pss_Shmem'): number {
  const [, kiB = 0] = new RegExp(`^${field}: +([0-9]+) kB`, 'm').exec(readProc(`${pid}/smaps_rollup`)) ?? []
  return Number(kiB) / 1024
}

/** `cutime` and `cstime` of proc_pid_stat(5). */
function exitedChildrenCpuMs(pid: number): number {
  const stat = readProc(`${pid}/stat`)
  const fieldsAfterName = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  return 10 * sum(fieldsAfterName.slice(13, 15).map(Number))
}

/** A process and its descendants. */
export function processTree(pid: number): number[] {
  const children = readForEachThread(pid, 'children').flatMap((text) => text.match(/[0-9]+/g) ?? [])
  return [pid, ...children.map(Number).flatMap(processTree)]
}

function readForEachThread(pid: number, file: string): string[] {
  return unlessExited(() => readdirSync(`/proc/${pid}/task`), []).map((id) => readProc(`${pid}/task/${id}/${file}`))
}

function readProc(path: string): string {
  return unlessExited(() => readFileSync(`/proc/${path}`, 'utf8'), '')
}

/** A child process may exit while its files are being read. */
function unlessExited<T>(read: () => T, empty: T): T {
  try {
    return read()
  } catch (error) {
    if (error instanceof Error && 'code' in error && (error.code === 'ENOENT' || error.code === 'ESRCH')) return empty
    throw error
  }
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0)
}
