// The memory limit of this process.

import { totalmem } from 'node:os'

/** The cgroup's limit in bytes, divided among the workers; `undefined` when there is none. */
export function memoryLimitBytes(workers: number): number | undefined {
  // Without a limit, Node returns undefined, 0 or a huge number, depending on its version.
  const limit = process.constrainedMemory()
  return limit > 0 && limit < totalmem() ? limit / workers : undefined
}
