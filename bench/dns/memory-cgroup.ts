// Enforced memory and CPU limits for one program: children of the cgroups that this process is in.

import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/** A cgroup with a limit. */
export interface MemoryCgroup {
  /** Words that run the command after them inside it. */
  readonly prefix: readonly string[]
  remove(): void
}

/** Needs root and, with cgroup v2, the controllers enabled for children. */
export function createMemoryCgroup(name: string, limitMiB: number, millicores?: number): MemoryCgroup {
  const own = readFileSync('/proc/self/cgroup', 'utf8')
  const dirs = new Set<string>()
  const remove = (): void => {
    for (const dir of dirs) if (existsSync(dir)) rmdirSync(dir)
  }
  const limit = (controller: string, v1File: string, value: number): void => {
    const v1 = new RegExp(`^\\d+:(?:.*,)?${controller}(?:,.*)?:(.*)`, 'm').exec(own)?.[1]
    const dir = join(
      '/sys/fs/cgroup',
      v1 === undefined ? (/^0::(.*)/m.exec(own)?.[1] ?? '') : `${controller}${v1}`,
      name,
    )
    try {
      if (!dirs.has(dir)) mkdirSync(dir)
      dirs.add(dir)
      writeFileSync(join(dir, v1 === undefined ? `${controller}.max` : v1File), String(value))
    } catch (cause) {
      remove()
      throw new Error(`cannot set a ${controller} limit in ${dir}; pass limit=0 to run without one`, { cause })
    }
  }
  limit('memory', 'memory.limit_in_bytes', limitMiB * 2 ** 20)
  // Microseconds of each period, which is 100 ms by default.
  if (millicores !== undefined) limit('cpu', 'cpu.cfs_quota_us', millicores * 100)
  return {
    prefix: [...dirs].flatMap((dir) => ['sh', '-c', 'echo $$ > "$0" && exec "$@"', join(dir, 'cgroup.procs')]),
    remove,
  }
}
