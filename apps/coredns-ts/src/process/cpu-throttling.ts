// Warns the operator when the container's CPU limit keeps delaying responses. main.ts starts the check.

import type { Log } from '@kubewire/daemon-kit'

/** Under a small CPU limit every startup is throttled, so a single throttled minute does not indicate a problem. */
const minutesInARow = 3

/** Logs one warning once the count of throttled periods has risen in each of three minutes in a row. */
export function watchThrottling(readCount: () => number | undefined, log: Pick<Log, 'warn'>): void {
  let last = readCount()
  if (last === undefined) return
  let minutes = 0
  const timer = setInterval(() => {
    const current = readCount()
    const wasThrottled = current !== undefined && last !== undefined && current > last
    last = current
    minutes = wasThrottled ? minutes + 1 : 0
    if (minutes < minutesInARow) return
    clearInterval(timer)
    log.warn(
      `The CPU limit has delayed answers in each of the last ${minutesInARow} minutes. ` +
        'Remove resources.limits.cpu from this container, and keep its CPU request.',
    )
  }, 60_000)
  timer.unref()
}
