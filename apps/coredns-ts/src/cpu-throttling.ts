// Tells the operator when the CPU limit keeps delaying answers. Source: Linux cgroup-v2.rst and sched-bwc.rst, cpu.stat.

import type { Log } from '@kubewire/daemon-kit'

/** Every start is throttled under a small limit, so one minute says nothing. */
const minutesInARow = 3

/** How many periods this process's cgroup has been throttled in; `undefined` if that cannot be read. */
export function throttledPeriods(readText: (path: string) => string): number | undefined {
  const membership = readText('/proc/self/cgroup')
  const v1Path = /^\d+:(?:[^:\n]*,)?cpu(?:,[^:\n]*)?:(.*)$/m.exec(membership)?.[1]
  const root = v1Path === undefined ? '/sys/fs/cgroup' : '/sys/fs/cgroup/cpu'
  const path = v1Path ?? /^0::(.*)$/m.exec(membership)?.[1] ?? ''
  // A container without a cgroup namespace reads the host's path here, but has its own cgroup mounted as the root.
  const statistics = readText(`${root}${path}/cpu.stat`) || readText(`${root}/cpu.stat`)
  const count = /^nr_throttled (\d+)$/m.exec(statistics)?.[1]
  return count === undefined ? undefined : Number(count)
}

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
