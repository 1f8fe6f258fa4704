// Waits for a state of the cluster.

import { poll } from '../harness/poll.ts'

/** Repeats `check` until it stops throwing. After the time limit, its last error is the failure. */
export async function eventually<T>(check: () => Promise<T>, limitSeconds = 180): Promise<T> {
  const attempt = async (): Promise<T> => check()
  const [result] = await poll(
    () => Promise.allSettled([attempt()]),
    ([{ status }]) => status === 'fulfilled',
    { limitMs: limitSeconds * 1000, intervalMs: 1500 },
  )
  if (result.status === 'rejected') throw result.reason
  return result.value
}
