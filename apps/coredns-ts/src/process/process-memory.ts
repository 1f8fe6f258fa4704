// Reads the memory limit, which `createProcessServices` divides among caches and buffers.

import { totalmem } from 'node:os'

/** Returns one worker's share of the cgroup memory limit in bytes, or `undefined` if there is no limit. */
export function workerMemoryLimitBytes(workerCount: number): number | undefined {
  // Without a limit, Node returns undefined, 0 or a huge number, depending on its version.
  const limit = process.constrainedMemory()
  return limit > 0 && limit < totalmem() ? limit / workerCount : undefined
}
