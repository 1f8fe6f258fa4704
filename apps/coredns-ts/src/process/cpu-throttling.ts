// Warns the operator when the container's CPU limit keeps delaying responses. main.ts starts the check.

import type { Log } from '@kubewire/daemon-kit'

/** Under a small CPU limit every startup is throttled, so a single throttled minute does not indicate a problem. */
const minutesInARow = 3

/**
 * Logs a single warning once the container has been throttled in each of three consecutive minutes.
 *
 * @param readCount - returns `nr_throttled` from the cgroup's `cpu.stat`, the number of scheduler periods in which the
 * container used up its CPU quota, or `undefined` if it is unreadable. If the first read fails, nothing is watched.
 */
export function watchThrottling(readCount: () => number | undefined, log: Pick<Log, 'warn'>): void {
  let previousCount = readCount()
  if (previousCount === undefined) return
  let throttledMinutes = 0
  const timer = setInterval(() => {
    const currentCount = readCount()
    const wasThrottled = currentCount !== undefined && previousCount !== undefined && currentCount > previousCount
    previousCount = currentCount
    throttledMinutes = wasThrottled ? throttledMinutes + 1 : 0
    if (throttledMinutes < minutesInARow) return
    clearInterval(timer)
    log.warn(
      `The CPU limit has delayed answers in each of the last ${minutesInARow} minutes. ` +
        'Remove resources.limits.cpu from this container, and keep its CPU request.',
    )
  }, 60_000)
  timer.unref()
}
